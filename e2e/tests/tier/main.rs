//! Tiered storage with real brokers and a real S3 server.
//!
//! Tests that need all flights of 2013 read the file that `HEADWATER_FLIGHTS` names.
#![allow(clippy::print_stderr, reason = "the tests print their measurements")]

mod clouds;
mod credentials;
mod damage;
mod flights;
mod full_disk;
mod harness;
mod kills;
mod lineage;
mod outage;
mod recovery_point;
mod restore;
mod round_trip;
mod throughput;
