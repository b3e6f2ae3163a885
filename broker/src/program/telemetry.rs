//! Logging to standard error, as text or JSON.

use std::io;

use tracing_subscriber::util::{SubscriberInitExt, TryInitError};

use crate::config::log_filter::parse_filter;
use crate::config::{LogFormat, Logging};

/// Installs the global subscriber that logs to standard error.
///
/// # Errors
/// When the process already has a subscriber.
pub fn init(logging: &Logging) -> Result<(), TryInitError> {
    let filter = parse_filter(&logging.level).expect("the level was parsed with the settings");
    let builder = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(io::stderr);
    match logging.format {
        LogFormat::Json => builder.json().flatten_event(true).finish().try_init(),
        LogFormat::Text => {
            use io::IsTerminal as _;
            builder
                .with_ansi(io::stderr().is_terminal())
                .finish()
                .try_init()
        }
    }
}
