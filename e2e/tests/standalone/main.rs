//! A single broker process, with real clients and tools.
#![allow(clippy::print_stderr, reason = "the tests print their measurements")]

mod container;
mod disk_full;
mod flights;
mod groups;
mod growth;
mod grpcurl;
mod idle_connections;
mod installation;
mod kill;
mod python;
