//! The standalone `headwater-operator` binary. Releases ship a link to `headwater` under this name.

fn main() -> std::process::ExitCode {
    headwater_operator::program::main()
}
