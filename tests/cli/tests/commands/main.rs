//! Black-box tests of the command line: arguments in; stdout, stderr and exit code out.
//!
//! They must pass with the quickstart's features and with all features. Tests that need Kubernetes,
//! the operator, schemas or clouds, and slow ones, are in `cli/tests/cli`.

mod arguments;
mod cluster;
mod compacted;
mod copies;
mod gaps;
mod groups;
mod input;
mod local;
mod migrate_check;
mod mirror;
mod mirror_reverse;
mod mirror_verify;
mod produce;
mod queue_worker;
mod queues;
mod restore;
mod round_trip;
mod sdk;
mod security;
mod spellings;
mod tasks;
mod terminal;
mod tier;
mod transactions;
mod transport;
mod usage;
