//! The client against a scripted cluster on loopback.

mod calls;
mod cluster;
mod config;
mod faults;
mod managed;
mod responses;
mod security;

use std::fmt::Display;

#[track_caller]
fn assert_fails<T>(result: Result<T, impl Display>, part: &str) {
    let error = result.err().expect("an error").to_string();
    assert!(error.contains(part), "no `{part}` in: {error}");
    assert!(!error.contains(cluster::PASSWORD), "{error}");
}
