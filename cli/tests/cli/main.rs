//! Black-box tests of the CLI: arguments in; stdout, stderr and exit code out.

mod api_server;
#[cfg(feature = "embedded")]
mod arguments;
#[cfg(feature = "embedded")]
mod authenticated_broker;
#[cfg(feature = "embedded")]
mod broker;
mod build_commit;
#[cfg(feature = "embedded")]
mod cluster;
#[cfg(feature = "embedded")]
mod compacted;
#[cfg(all(feature = "embedded", feature = "kubernetes"))]
mod documents;
mod golden;
#[cfg(feature = "embedded")]
mod groups;
#[cfg(feature = "embedded")]
mod input;
mod kubernetes;
#[cfg(feature = "embedded")]
mod local;
#[cfg(feature = "embedded")]
mod migrate_check;
#[cfg(feature = "embedded")]
mod mirror;
#[path = "../../../e2e/src/port.rs"]
pub mod port;
#[cfg(feature = "embedded")]
mod produce;
#[cfg(all(feature = "embedded", feature = "operator"))]
mod program_names;
#[cfg(feature = "embedded")]
mod queue_worker;
#[cfg(feature = "embedded")]
mod queues;
#[cfg(feature = "kubernetes")]
mod report;
#[cfg(feature = "embedded")]
mod restore;
#[cfg(feature = "embedded")]
mod round_trip;
#[cfg(all(feature = "embedded", feature = "schemas"))]
mod schemas;
#[cfg(feature = "embedded")]
mod security;
#[cfg(feature = "embedded")]
mod several_pods;
#[cfg(feature = "embedded")]
mod shell;
mod support;
#[cfg(feature = "embedded")]
mod tasks;
#[cfg(feature = "embedded")]
mod terminal;
mod tier;
#[cfg(feature = "embedded")]
mod transactions;
mod transport;
mod usage;
