//! Logs warnings about lost work. They must be visible even in a program that has not set up
//! logging.

use std::fmt;
use std::io::Write as _;

use tracing::subscriber::NoSubscriber;

/// Logs through `tracing`, or to standard error if the program has no subscriber.
pub(crate) fn warn(message: fmt::Arguments<'_>) {
    if tracing::dispatcher::get_default(|it| it.is::<NoSubscriber>()) {
        // Unlike `eprintln`, this does not panic if standard error is closed.
        let line = format!("headwater: {message}\n");
        drop(std::io::stderr().write_all(line.as_bytes()));
    } else {
        tracing::warn!("{message}");
    }
}
