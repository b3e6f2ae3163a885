//! A program that uses the whole public API of the SDK as released in commit `cef6a7d`. It must keep compiling.
//!
//! Each function names one type's traits, fields, variants and methods with their types. The functions are never called.

#![allow(dead_code, reason = "the type check is the test")]

use futures::Stream;
use headwater_client::{Code, ENDPOINT_DEFAULT, ENDPOINT_ENV};

macro_rules! implements {
    ($type:ty: $($bound:path),+) => {{
        fn check<T: $($bound +)+ 'static>() {}
        check::<$type>();
    }};
}

mod client;
mod records;
mod release_17bcac56;
mod release_7ea6e5f8;
mod types;

/// Stands for a value of any type.
fn any<T>() -> T {
    unreachable!()
}

/// The output of a future that may move between threads.
fn output<F: Future + Send>(_: F) -> F::Output {
    any()
}

/// An item of a stream that may move to another task.
fn item<S: Stream + Send + 'static>(_: S) -> S::Item {
    any()
}

fn code() {
    let _: tonic::Code = any::<Code>();
}

#[test]
fn constants_keep_their_values() {
    assert_eq!(ENDPOINT_DEFAULT, "localhost:7650");
    assert_eq!(ENDPOINT_ENV, "HEADWATER_ENDPOINT");
}
