//! Protocol-independent connection handling: limits and counts connections, and closes those of
//! stalled clients that hold memory that others need.

mod accept;
mod admission;
mod connection;
mod frames;
mod listeners;
mod open;
mod progress;
mod readers;
mod socket;
mod socket_writer;
mod transport;

pub use accept::{ConnectionLimit, Incoming};
pub use admission::{Admission, ConnectionStatus, LoginGate, UnadmittedCall};
pub use connection::CloseHandle;
pub use connection::Connection;
pub use listeners::{INTERNAL_LISTENER, KAFKA_LISTENER, Listeners};
pub use open::OpenConnections;
pub use readers::BusyReader;
pub use socket::SocketBudget;
pub use transport::RejectionHandler;
pub use transport::TlsOffer;

/// The connections that a protocol's server handles.
pub type Connections = futures::stream::BoxStream<'static, std::io::Result<Connection>>;
