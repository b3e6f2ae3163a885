//! The binary `headwater`. Its code is a library, so that `tests/cli` can link it with the quickstart's features.

fn main() -> std::process::ExitCode {
    headwater_cli::main()
}
