//! Reports on the whole cluster, which all protocols show.
//!
//! Each broker knows only its own part. It gets the other parts from the other brokers as responses
//! of the public API, so a report has the type of such a response.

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
