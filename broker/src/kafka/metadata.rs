//! `Metadata` and `DescribeCluster`: who leads what, and where to connect.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Image, Partition, Topic};
use headwater_kafka::messages::describe_cluster::DescribeClusterBroker;
use headwater_kafka::messages::metadata::{
    MetadataRequestTopic, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use headwater_kafka::messages::{
    DescribeClusterRequest, DescribeClusterResponse, MetadataRequest, MetadataResponse,
};
use headwater_kafka::{ErrorCode, Str};
use headwater_record::LeaderEpoch;

use super::address::Address;
use super::error::told;
use super::fetch::epoch;
use super::{Caller, distinct, names};
use crate::auth::{Action, Resource};
use crate::error::BrokerError;
use crate::facade::TopicPlan;
use crate::peers::KAFKA_LISTENER;

/// The number of the one broker that clients know who reach the cluster by one address. The same from each real broker, so
/// that nothing changes when a connection leads to another one.
const DOOR: i32 = 0;

impl Caller {
    /// The number under which the client knows this broker.
    pub(super) fn node_id(&self) -> i32 {
        match self.sees_one() {
            true => DOOR,
            false => self.broker.identity.broker_id.0 as i32,
        }
    }

    /// Whether one broker is the whole cluster to the client. Where there is but one it is that one.
    pub(super) fn sees_one(&self) -> bool {
        self.is_door && self.broker.image().brokers().count() > 1
    }

    /// The epoch of a partition's leader as the client knows it. Where one broker is the whole cluster it is told of none, and
    /// librdkafka says 0 then.
    pub(super) fn leader_epoch(&self, asked: i32) -> Option<LeaderEpoch> {
        epoch(asked).filter(|_| !self.sees_one())
    }

    /// Where the client reaches a broker: this one as it did just now, others as they have registered.
    pub(super) fn address_of(&self, image: &Image, id: BrokerId) -> Option<Address> {
        match id == self.broker.identity.broker_id {
            true => Some(self.address.clone()),
            false => Address::read(image.broker(id)?.addresses.get(KAFKA_LISTENER)?),
        }
    }

    /// The brokers that serve, and where the client reaches them.
    fn brokers(&self) -> Vec<(i32, Address)> {
        if self.sees_one() {
            return vec![(DOOR, self.address.clone())];
        }
        let image = self.broker.image();
        let own = self.broker.identity.broker_id;
        let serve = image
            .brokers()
            .filter(|broker| !broker.fenced || broker.id == own);
        let reached = serve
            .filter_map(|broker| Some((broker.id.0 as i32, self.address_of(&image, broker.id)?)));
        reached.collect()
    }
}

/// The brokers, and the topics that were asked for.
pub(super) async fn metadata(
    caller: &Caller,
    version: i16,
    request: MetadataRequest,
) -> MetadataResponse {
    let mut topics = Vec::new();
    match request.topics {
        // In version 0 an empty list meant all.
        Some(asked) if version > 0 || !asked.is_empty() => {
            for topic in distinct(asked, |topic| name_of(topic).ok_or(topic.topic_id)) {
                topics.push(one(caller, topic, request.allow_auto_topic_creation).await);
            }
        }
        _ => {
            let all = caller
                .broker
                .list_topics(&caller.principal, "", "", usize::MAX);
            let shown = all.iter().map(|topic| {
                let name = names::shown(caller, &topic.name);
                described(caller, topic, name.into())
            });
            topics.extend(shown);
        }
    }
    MetadataResponse {
        brokers: caller
            .brokers()
            .into_iter()
            .map(|(id, address)| MetadataResponseBroker {
                node_id: id,
                host: address.host.into(),
                port: address.port.into(),
                rack: None,
            })
            .collect(),
        cluster_id: Some(caller.broker.identity.cluster_id.to_string().into()),
        controller_id: caller.node_id(),
        topics,
        ..Default::default()
    }
}

/// `None` if the topic is asked for by its id. Java's client leaves the name empty then.
fn name_of(asked: &MetadataRequestTopic) -> Option<Str> {
    let is_meant = |name: &Str| !name.is_empty() || asked.topic_id.is_nil();
    asked.name.clone().filter(is_meant)
}

/// One topic, created if it is not there and may be.
async fn one(
    caller: &Caller,
    asked: MetadataRequestTopic,
    may_create: bool,
) -> MetadataResponseTopic {
    let image = caller.broker.image();
    let Some(name) = name_of(&asked) else {
        return match names::topic_by_id(caller, &image, asked.topic_id) {
            Ok(topic) => described(caller, topic, names::shown(caller, &topic.name).into()),
            Err(_) => MetadataResponseTopic {
                error_code: ErrorCode::UnknownTopicId.into(),
                topic_id: asked.topic_id,
                ..Default::default()
            },
        };
    };
    let create = may_create && caller.broker.settings.topics.auto_create;
    let topic = match names::topic(caller, &image, Action::Describe, &name) {
        Ok(topic) => Ok(topic.clone()),
        Err(BrokerError::TopicNotFound { .. }) if create => created(caller, &name).await,
        Err(error) => Err(error),
    };
    match topic {
        Ok(topic) => described(caller, &topic, name),
        Err(error) => MetadataResponseTopic {
            error_code: told(caller, &error).0,
            name: Some(name),
            ..Default::default()
        },
    }
}

/// A topic as the broker's settings want it. Another client may have been faster.
async fn created(caller: &Caller, name: &str) -> Result<Topic, BrokerError> {
    let (broker, principal) = (&caller.broker, &caller.principal);
    let name = names::meant(caller, &broker.image(), name)?.to_string();
    let plan = TopicPlan {
        name: name.clone(),
        partitions: None,
        replication_factor: None,
        config: Default::default(),
    };
    let created = broker.create_topic(principal, plan, false).await;
    created.or_else(|error| broker.get_topic(principal, &name).map_err(|_| error))
}

fn described(caller: &Caller, topic: &Topic, name: Str) -> MetadataResponseTopic {
    let partitions = topic.partitions.iter().zip(0..);
    let led = match caller.sees_one() {
        true => led_here,
        false => led,
    };
    MetadataResponseTopic {
        name: Some(name),
        topic_id: topic.id.0,
        partitions: partitions
            .map(|(partition, index)| led(partition, index))
            .collect(),
        ..Default::default()
    }
}

fn led(partition: &Partition, partition_index: i32) -> MetadataResponsePartition {
    let ids = |brokers: &[BrokerId]| brokers.iter().map(|broker| broker.0 as i32).collect();
    // Without a leader there is no epoch to go by either.
    let (error_code, leader_id, leader_epoch) = match partition.leader {
        Some(leader) => (0, leader.0 as i32, partition.leader_epoch.0 as i32),
        None => (ErrorCode::LeaderNotAvailable.into(), -1, -1),
    };
    MetadataResponsePartition {
        error_code,
        partition_index,
        leader_id,
        leader_epoch,
        replica_nodes: ids(&partition.replicas),
        isr_nodes: ids(&partition.isr),
        offline_replicas: ids(&partition.offline),
    }
}

/// The same for a client that knows one broker. Without epochs: whoever asks about them has to ask the true leader.
fn led_here(partition: &Partition, partition_index: i32) -> MetadataResponsePartition {
    let true_one = led(partition, partition_index);
    let has_leader = partition.leader.is_some();
    MetadataResponsePartition {
        leader_id: if has_leader { DOOR } else { -1 },
        leader_epoch: -1,
        replica_nodes: vec![DOOR],
        isr_nodes: vec![DOOR],
        offline_replicas: Vec::new(),
        ..true_one
    }
}

/// The cluster as a whole.
pub(super) fn cluster(
    caller: &Caller,
    request: &DescribeClusterRequest,
) -> DescribeClusterResponse {
    let (broker, principal) = (&caller.broker, &caller.principal);
    if let Err(error) = broker.authorize(principal, Action::Describe, Resource::Cluster) {
        let (error_code, error_message) = told(caller, &error);
        return DescribeClusterResponse {
            error_code,
            error_message,
            ..Default::default()
        };
    }
    DescribeClusterResponse {
        endpoint_type: request.endpoint_type,
        cluster_id: caller.broker.identity.cluster_id.to_string().into(),
        controller_id: caller.node_id(),
        brokers: caller
            .brokers()
            .into_iter()
            .map(|(id, address)| DescribeClusterBroker {
                broker_id: id,
                host: address.host.into(),
                port: address.port.into(),
                rack: None,
            })
            .collect(),
        ..Default::default()
    }
}
