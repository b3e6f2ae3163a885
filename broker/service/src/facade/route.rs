//! Routes partitions to their local or remote leader.

use headwater_core::ids::{BrokerId, PartitionIdx, TopicId};
use headwater_core::metadata::Topic;
use headwater_core::peer::{Destination, Router};
use headwater_log::PartitionKey;

use super::{Broker, CLIENT_LISTENER};
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::storage::partition::read::{Isolation, PartitionRef};
use crate::storage::partition::route::{RemotePartition, Route};

impl Broker {
    pub(super) fn router(&self) -> Router {
        Router {
            own_id: self.identity.broker_id,
            can_forward: self.can_forward(),
        }
    }

    pub(super) fn route(
        &self,
        topic: &Topic,
        partition: i32,
        is_direct: bool,
    ) -> Result<Route, BrokerError> {
        let index = index_of(topic, partition)?;
        let key = topic.id.partition(index);
        let leader = topic.partitions[index.0 as usize].leader;
        let handle = self.registry.get(key);
        let remote = |leader| RemotePartition {
            topic: topic.name.as_str().into(),
            key,
            leader,
            follower_rack: None,
            isolation: Isolation::default(),
        };
        let destination = self.router().route(leader, handle.is_some(), is_direct);
        match (destination, handle) {
            (Destination::Local, Some(handle)) => Ok(Route::Local(PartitionRef {
                topic: topic.name.as_str().into(),
                partition: index.0,
                handle,
                follower_rack: None,
                isolation: Isolation::default(),
            })),
            (Destination::Forward(leader), _) => Ok(Route::Remote(remote(leader))),
            (Destination::Redirect(leader), _) => Err(self.not_leader_error(&remote(leader))),
            (Destination::Local | Destination::Offline, _) => Err(BrokerError::PartitionOffline {
                topic: topic.name.to_string(),
                partition: index.0,
            }),
        }
    }

    /// Looks up a partition, authorises `action` on its topic and returns the route to its leader.
    pub fn authorized_route(
        &self,
        principal: &Principal,
        action: Action,
        topic: &str,
        partition: i32,
    ) -> Result<Route, BrokerError> {
        let image = self.image();
        let topic = self.topic(&image, principal, action, topic)?;
        self.route_for(principal, topic, partition)
    }

    /// Returns the route to a partition of an already authorised topic. A client that connects to
    /// leaders directly gets an error with the leader's address instead of a remote route.
    pub fn route_for(
        &self,
        principal: &Principal,
        topic: &Topic,
        partition: i32,
    ) -> Result<Route, BrokerError> {
        self.route(topic, partition, principal.is_direct())
    }

    fn not_leader_error(&self, remote: &RemotePartition) -> BrokerError {
        BrokerError::NotLeader {
            topic: remote.topic.to_string(),
            partition: remote.key.index,
            leader: remote.leader,
            address: self.client_address(remote.leader),
        }
    }

    /// Returns a partition of an already authorised topic, if this broker leads it.
    pub fn partition_of(&self, topic: &Topic, partition: i32) -> Result<PartitionRef, BrokerError> {
        match self.route(topic, partition, true)? {
            Route::Local(partition) => Ok(partition),
            Route::Remote(remote) => Err(self.not_leader_error(&remote)),
        }
    }

    /// Returns a broker's client address, or an empty string if it is unknown.
    pub fn client_address(&self, broker: BrokerId) -> String {
        if broker == self.identity.broker_id {
            return self.advertised_address.clone();
        }
        let image = self.image();
        let addresses = image.broker(broker).map(|broker| &broker.addresses);
        addresses
            .and_then(|addresses| addresses.get(CLIENT_LISTENER))
            .cloned()
            .unwrap_or_default()
    }

    /// Returns a partition of which this broker has a replica.
    pub fn partition_by_key(&self, key: PartitionKey) -> Option<PartitionRef> {
        Some(PartitionRef {
            topic: self.topic_of(key)?.into(),
            partition: key.index,
            handle: self.registry.get(key)?,
            follower_rack: None,
            isolation: Isolation::default(),
        })
    }

    /// Looks up a partition, authorises `action` on its topic and returns its key, regardless of
    /// its leader.
    pub fn partition_key(
        &self,
        principal: &Principal,
        action: Action,
        topic: &str,
        partition: i32,
    ) -> Result<PartitionKey, BrokerError> {
        let image = self.image();
        key_of(self.topic(&image, principal, action, topic)?, partition)
    }

    /// Looks up a partition whose replicas or leader are to change, including one of the groups
    /// topic. Replicas and leaders belong to the cluster, so no permission on the topic is needed.
    pub fn administered_partition(
        &self,
        principal: &Principal,
        topic: &str,
        partition: i32,
    ) -> Result<PartitionKey, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        let image = self.image();
        match image.groups_topic().and_then(|id| image.topic_by_id(id)) {
            Some(groups) if groups.name.as_str() == topic => key_of(groups, partition),
            _ => self.partition_key(&Principal::local(), Action::Describe, topic, partition),
        }
    }

    /// The keys of all partitions of a topic.
    pub fn partition_keys(
        &self,
        principal: &Principal,
        action: Action,
        topic: &str,
    ) -> Result<Vec<PartitionKey>, BrokerError> {
        let image = self.image();
        let topic = self.topic(&image, principal, action, topic)?;
        let partitions = 0..topic.partitions.len() as u32;
        Ok(partitions
            .map(|index| topic.id.partition(PartitionIdx(index)))
            .collect())
    }

    /// The name of a partition's topic, `namespace/name`.
    pub fn topic_of(&self, partition: PartitionKey) -> Option<String> {
        let image = self.image();
        Some(
            image
                .topic_by_id(TopicId(partition.topic))?
                .name
                .to_string(),
        )
    }

    /// Refines a `PartitionOffline` error for a partition that was resolved earlier: its topic may
    /// since have been deleted, or another broker may lead it.
    pub fn refine_offline_error(
        &self,
        partition: &PartitionRef,
        error: BrokerError,
    ) -> BrokerError {
        if !matches!(error, BrokerError::PartitionOffline { .. }) {
            return error;
        }
        let (image, key) = (self.image(), partition.handle.key);
        let Some(current) = image.partition(key) else {
            return BrokerError::TopicNotFound {
                topic: partition.topic.to_string(),
                similar_topics: Vec::new(),
            };
        };
        match current.leader {
            Some(leader) if leader != self.identity.broker_id => {
                self.not_leader_error(&RemotePartition {
                    topic: partition.topic.clone(),
                    key,
                    leader,
                    follower_rack: None,
                    isolation: Isolation::default(),
                })
            }
            _ => error,
        }
    }

    /// Returns the routes to all partitions of a topic.
    pub fn authorized_routes(
        &self,
        principal: &Principal,
        action: Action,
        topic: &str,
    ) -> Result<Vec<Route>, BrokerError> {
        let image = self.image();
        let topic = self.topic(&image, principal, action, topic)?;
        let partitions = 0..topic.partitions.len() as i32;
        partitions
            .map(|index| self.route_for(principal, topic, index))
            .collect()
    }
}

/// Returns the key of a partition of an already authorised topic.
pub fn key_of(topic: &Topic, partition: i32) -> Result<PartitionKey, BrokerError> {
    Ok(topic.id.partition(index_of(topic, partition)?))
}

fn index_of(topic: &Topic, partition: i32) -> Result<PartitionIdx, BrokerError> {
    let partition_count = topic.partitions.len() as u32;
    u32::try_from(partition)
        .ok()
        .filter(|index| *index < partition_count)
        .map(PartitionIdx)
        .ok_or_else(|| BrokerError::PartitionNotFound {
            topic: topic.name.to_string(),
            partition,
            partition_count,
        })
}
