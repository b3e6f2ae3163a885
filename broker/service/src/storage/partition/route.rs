//! The location of a partition's leader: this broker or a remote one.

use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_log::PartitionKey;

use super::read::{Bounds, Isolation, PartitionRef};
use crate::runtime::error::BrokerError;

/// The location of a partition's leader.
#[derive(Clone)]
pub enum Route {
    /// This broker leads the partition, or serves a consumer as its follower.
    Local(PartitionRef),
    /// Another broker leads the partition.
    Remote(RemotePartition),
}

/// A partition that another broker leads.
#[derive(Clone)]
pub struct RemotePartition {
    /// `namespace/name`.
    pub topic: Arc<str>,
    pub key: PartitionKey,
    /// The broker that requests go to. That is a follower if `follower_rack` is set.
    pub leader: BrokerId,
    /// The rack whose consumers that follower serves.
    pub follower_rack: Option<Arc<str>>,
    pub isolation: Isolation,
}

impl Route {
    /// The partition's topic, `namespace/name`.
    pub fn topic(&self) -> &Arc<str> {
        match self {
            Route::Local(partition) => &partition.topic,
            Route::Remote(remote) => &remote.topic,
        }
    }

    pub fn key(&self) -> PartitionKey {
        match self {
            Route::Local(partition) => partition.handle.key,
            Route::Remote(remote) => remote.key,
        }
    }

    pub fn isolation(&self) -> Isolation {
        match self {
            Route::Local(partition) => partition.isolation,
            Route::Remote(remote) => remote.isolation,
        }
    }

    pub fn with_isolation(self, isolation: Isolation) -> Route {
        match self {
            Route::Local(partition) => Route::Local(PartitionRef {
                isolation,
                ..partition
            }),
            Route::Remote(remote) => Route::Remote(RemotePartition {
                isolation,
                ..remote
            }),
        }
    }

    /// Returns an error if the topic does not have the expected `id`. An empty `id` matches any
    /// topic.
    pub fn check_topic(&self, id: &str) -> Result<(), BrokerError> {
        let actual = self.key().topic;
        if id.is_empty() || id == actual.to_string() {
            return Ok(());
        }
        Err(BrokerError::TopicReplaced {
            topic: self.topic().to_string(),
            id: actual,
        })
    }

    /// Returns the partition's offsets if this broker leads it and serves its readers.
    pub fn bounds(&self) -> Option<Bounds> {
        match self {
            Route::Local(partition) => partition.bounds().ok(),
            Route::Remote(_) => None,
        }
    }
}
