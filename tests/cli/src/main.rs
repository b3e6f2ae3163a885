//! The program `headwater` with the quickstart's features, so that plain `cargo test` reuses the
//! quickstart's build. With `--workspace`, cargo enables all features here too.

fn main() -> std::process::ExitCode {
    headwater_cli::main()
}
