//! Connections, whatever protocol they speak: accepted up to a bound, counted, and ended where a reader holds up others.

mod accept;
mod connection;
mod listeners;

pub(crate) use accept::{Incoming, Places};
pub(crate) use connection::Connection;
pub use connection::Cutoff;
pub use listeners::{INTERNAL_LISTENER, KAFKA_LISTENER, Listeners};
