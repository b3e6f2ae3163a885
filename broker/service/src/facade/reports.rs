//! Reports on the whole cluster, shared by all protocols.
//!
//! Each broker knows only its own part, and requests the rest from the other brokers through the
//! public API. The reports therefore use that API's response types.

mod health;
mod overview;
mod partitions;
mod quorum;
mod retention;
mod security;
mod settings;
mod tier;
mod zones;

pub use self::quorum::QuorumView;
pub use self::zones::ZoneReport;
use super::Broker;

/// Queries all brokers and merges their responses.
#[derive(Clone, Copy)]
pub struct Reports<'a> {
    broker: &'a Broker,
}

impl Broker {
    pub fn reports(&self) -> Reports<'_> {
        Reports { broker: self }
    }
}
