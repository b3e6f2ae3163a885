//! Runs the command line, for the test programs `commands` in `tests/cli` and `cli` in `cli/tests`.

mod authenticated_broker;
mod broker;
mod cluster;
mod pair;
mod run;
mod shell;

pub use authenticated_broker::{AuthenticatedBroker, SECRET};
pub use broker::{Broker, interrupt, quickstart};
pub use cluster::{Cluster, choose_ports};
pub use pair::{Pair, add_source};
pub use run::{Run, program, program_path, run, run_to_completion, run_with_input};
pub use shell::Shell;
