//! Logs lost work. The messages must be visible even in a program that has not set up
//! logging.

use std::fmt;
use std::io::Write as _;

use tracing::subscriber::NoSubscriber;

/// For records that may be delivered again.
pub(crate) fn warn(message: fmt::Arguments<'_>) {
    if has_subscriber() {
        tracing::warn!("{message}");
    } else {
        print(message);
    }
}

/// For records that may not be stored. By default, `EnvFilter` passes only this level.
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
