//! The binary `headwater`. Its code is in a library, so that `tests/cli` can build the same program
//! with only the quickstart's features.

fn main() -> std::process::ExitCode {
    headwater_cli::main()
}
