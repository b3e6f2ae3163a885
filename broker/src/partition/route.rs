//! The location of a partition's leader: this broker or a remote one.

use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_log::PartitionKey;

use super::read::{Bounds, PartitionRef};
use crate::error::BrokerError;

/// Where a partition is served.
#[derive(Clone)]
pub enum Route {
    /// By this broker.
    Here(PartitionRef),
    /// By another one.
    At(Elsewhere),
}

/// A partition that another broker leads.
#[derive(Clone)]
pub struct Elsewhere {
    /// `namespace/name`.
    pub topic: Arc<str>,
    /// The partition.
    pub key: PartitionKey,
    /// Who leads it.
    pub leader: BrokerId,
}

impl Route {
    /// The partition's topic, `namespace/name`.
    pub fn topic(&self) -> &Arc<str> {
        match self {
            Route::Here(partition) => &partition.topic,
            Route::At(elsewhere) => &elsewhere.topic,
        }
    }

    /// The partition.
    pub fn key(&self) -> PartitionKey {
        match self {
            Route::Here(partition) => partition.handle.key,
            Route::At(elsewhere) => elsewhere.key,
        }
    }

    /// Refuses a reader that means another topic of this name; empty means any.
    pub fn check_topic(&self, id: &str) -> Result<(), BrokerError> {
        let present = self.key().topic;
        if id.is_empty() || id == present.to_string() {
            return Ok(());
        }
        Err(BrokerError::TopicReplaced {
            topic: self.topic().to_string(),
            id: present,
        })
    }

    /// The partition's offsets, if they are known here.
    pub fn bounds(&self) -> Option<Bounds> {
        match self {
            Route::Here(partition) => partition.bounds().ok(),
            Route::At(_) => None,
        }
    }
}
