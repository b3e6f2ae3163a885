//! Logs messages about records that may be lost or delivered twice. These must be visible even in a
//! program that has not set up logging, so they go to standard error if `tracing` has no
//! subscriber.

use std::fmt;
use std::io::Write as _;

use tracing::subscriber::NoSubscriber;

/// Logs a warning. Use it if records may be delivered again.
pub(crate) fn warn(message: fmt::Arguments<'_>) {
    if has_subscriber() {
        tracing::warn!("{message}");
    } else {
        print(message);
    }
}

/// Logs an error. Use it if records may not have been stored: by default, the `EnvFilter` of
/// `tracing` hides all lower levels.
pub(crate) fn error(message: fmt::Arguments<'_>) {
    if has_subscriber() {
        tracing::error!("{message}");
    } else {
        print(message);
    }
}

fn has_subscriber() -> bool {
    tracing::dispatcher::get_default(|it| !it.is::<NoSubscriber>())
}

/// Unlike `eprintln`, this does not panic if standard error is closed.
fn print(message: fmt::Arguments<'_>) {
    let line = format!("headwater: {message}\n");
    drop(std::io::stderr().write_all(line.as_bytes()));
}
