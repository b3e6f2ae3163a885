//! Programs of the Kafka ecosystem against a real broker, and Apache Kafka as the reference.
//!
//! These tests take too long for every change. `cargo xtask prove` installs what they need and runs them.
#![allow(clippy::print_stderr, reason = "tests print what they measured")]

mod connect;
mod cost;
mod differences;
mod job;
mod mirror;
mod servers;
mod streams;
mod suites;
mod tools;

fn is_enabled() -> bool {
    headwater_e2e::everything(", clients/kafka/install and clients/kafka/install-proofs")
}
