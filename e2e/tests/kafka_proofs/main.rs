//! Programs of the Kafka ecosystem against a real broker, and Apache Kafka as the reference.
//!
//! These tests take too long for every change. `cargo xtask prove` installs what they need and runs them.
#![allow(clippy::print_stderr, reason = "tests print what they measured")]

mod compaction;
mod connect;
mod debezium;
mod differences;
mod exactly_once;
mod faults;
mod frameworks;
mod job;
mod mariadb;
mod migrate_check;
mod mirror;
mod mirror_maker;
mod schemas;
mod security_tools;
mod servers;
mod streams;
mod suites;
mod tools;
mod transaction_tool;
mod versioned_store;
mod worker;

/// Panics unless both installation scripts have run.
fn require_installed() {
    let class = headwater_e2e::kafka_clients().join("streams/PricedOrders.class");
    assert!(
        class.is_file(),
        "{} is missing: run e2e/clients/kafka/install-proofs",
        class.display()
    );
}
