//! Decisions about traffic between brokers: addresses, connections, routing and forwarding.

mod addresses;
mod contact;
mod discovery;
mod receiver;
mod route;
mod sender;
mod traffic;

pub use addresses::{AddressBook, INTERNAL_LISTENER, is_recipient};
pub use contact::{ContactMonitor, ProbeResult, QuorumConnectivity, in_quorum};
pub use discovery::Discovery;
pub use receiver::{AppendReceiver, ClosedStream, request_memory_bytes};
pub use route::{Destination, Router};
pub use sender::{AppendSender, ForwardRequest};
pub use traffic::TrafficClass;
