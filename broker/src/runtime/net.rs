//! Protocol-independent connection handling: limits and counts connections, and closes those of
//! stalled clients that hold memory that others need.

mod accept;
mod connection;
mod listeners;

pub(crate) use accept::{ConnectionLimit, Incoming};
pub use connection::CloseHandle;
pub(crate) use connection::Connection;
pub use listeners::{INTERNAL_LISTENER, KAFKA_LISTENER, Listeners};
