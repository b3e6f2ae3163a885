//! A single broker process, with real clients and tools.
#![allow(clippy::print_stderr, reason = "the tests print their measurements")]

mod addresses;
mod container;
mod disk_full;
mod flights;
mod groups;
mod growth;
mod grpcurl;
mod idle_connections;
mod installation;
mod kafka;
mod kill;
mod load_balancer;
#[cfg(target_os = "linux")]
mod memory;
mod open_files;
mod python;
