//! `Metadata` and `DescribeCluster`: partition leaders and broker addresses.

use headwater_broker_service::facade::TopicPlan;
use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::net::KAFKA_LISTENER;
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
use uuid::Uuid;

use super::address::Address;
use super::assignments::broker_ids;
use super::error::{failure, to_failure};
use super::fetch::parse_epoch;
use super::operations::{cluster_operations, topic_operations};
use super::{Caller, distinct, names, offsets_topic};

/// The node id of the single broker that clients see in proxy mode. Every real broker reports the
/// same id, so a client notices no change when it reconnects to a different broker.
const PROXY_NODE_ID: i32 = 0;

/// The first version of `Metadata` in which Kafka accepts topic ids.
const TOPIC_IDS_VERSION: i16 = 12;

/// The endpoint types of `DescribeCluster`.
const BROKERS: i8 = 1;
const CONTROLLERS: i8 = 2;

impl Caller {
    /// Returns the node id under which the client knows this broker.
    pub(super) fn node_id(&self) -> i32 {
        if self.is_proxied() {
            PROXY_NODE_ID
        } else {
            self.broker.id().0 as i32
        }
    }

    /// Whether the client sees the cluster as one proxy broker. False in a single-broker cluster,
    /// where it sees the real broker.
    pub(super) fn is_proxied(&self) -> bool {
        self.is_proxy && self.broker.image().brokers().count() > 1
    }

    /// Parses the leader epoch known to the client. A proxied client receives no epochs, and
    /// librdkafka then sends 0, so the value is ignored.
    pub(super) fn leader_epoch(&self, requested: i32) -> Option<LeaderEpoch> {
        parse_epoch(requested).filter(|_| !self.is_proxied())
    }

    /// Returns a broker's address for this client: the connection's advertised address for this
    /// broker, the registered address for others.
    pub(super) fn address_of(&self, image: &Image, id: BrokerId) -> Option<Address> {
        if id == self.broker.id() {
            Some(self.advertised_address.clone())
        } else {
            Address::parse(image.broker(id)?.addresses.get(KAFKA_LISTENER)?)
        }
    }

    /// Lists the brokers with their addresses for this client.
    fn brokers(&self, include_fenced: bool) -> Vec<DescribeClusterBroker> {
        let entry = |broker_id, address: Address| DescribeClusterBroker {
            broker_id,
            host: address.host.into(),
            port: address.port.into(),
            ..Default::default()
        };
        if self.is_proxied() {
            return vec![entry(PROXY_NODE_ID, self.advertised_address.clone())];
        }
        let image = self.broker.image();
        let own_id = self.broker.id();
        image
            .brokers()
            .filter_map(|broker| {
                Some(DescribeClusterBroker {
                    rack: (!broker.rack.is_empty()).then(|| broker.rack.clone().into()),
                    is_fenced: broker.fenced && broker.id != own_id,
                    ..entry(broker.id.0 as i32, self.address_of(&image, broker.id)?)
                })
            })
            .filter(|broker| include_fenced || !broker.is_fenced)
            .collect()
    }

    /// Returns the cluster's UUID in Kafka's format: 22 characters of Base64.
    fn cluster_id(&self) -> Str {
        self.broker.kafka_cluster_id().into()
    }
}

/// Describes the brokers and the requested topics.
pub(super) async fn metadata(
    caller: &Caller,
    version: i16,
    request: MetadataRequest,
) -> MetadataResponse {
    let with_operations = request.include_topic_authorized_operations;
    let mut topics = Vec::new();
    match request.topics {
        // In version 0 an empty list means all topics.
        Some(requested) if version > 0 || !requested.is_empty() => {
            let has_ids = requested.iter().any(|topic| !topic.topic_id.is_nil());
            if has_ids && version >= TOPIC_IDS_VERSION {
                // If any topic is requested by id, Kafka ignores all names.
                let ids = requested.iter().map(|topic| topic.topic_id);
                let ids = distinct(ids.filter(|id| !id.is_nil()).collect(), |id| *id);
                topics.extend(ids.into_iter().map(|id| by_id(caller, id)));
            } else if has_ids || requested.iter().any(|topic| topic.name.is_none()) {
                return error_response(version, requested);
            } else {
                let names = requested.into_iter().filter_map(|topic| topic.name);
                for name in distinct(names.collect(), Str::clone) {
                    topics.push(by_name(caller, name, request.allow_auto_topic_creation).await);
                }
            }
        }
        _ => {
            let all = caller
                .broker
                .list_topics(&caller.principal, "", "", usize::MAX);
            let descriptions = all.iter().map(|topic| {
                let name = names::to_kafka(caller, &topic.name);
                describe_topic(caller, topic, name.into())
            });
            topics.extend(descriptions);
        }
    }
    for topic in &mut topics {
        let Some(name) = &topic.name else { continue };
        topic.is_internal = names::is_internal(name);
        if with_operations {
            topic.topic_authorized_operations = topic_operations(caller, name);
        }
    }
    let broker = |broker: DescribeClusterBroker| MetadataResponseBroker {
        node_id: broker.broker_id,
        host: broker.host,
        port: broker.port,
        rack: broker.rack,
    };
    let mut response = MetadataResponse {
        brokers: caller.brokers(false).into_iter().map(broker).collect(),
        cluster_id: Some(caller.cluster_id()),
        controller_id: caller.node_id(),
        topics,
        ..Default::default()
    };
    if request.include_cluster_authorized_operations {
        response.cluster_authorized_operations = cluster_operations(caller);
    }
    response
}

/// Kafka's response to a topic without a name, or to an id in a version that does not support ids.
fn error_response(version: i16, requested: Vec<MetadataRequestTopic>) -> MetadataResponse {
    let code = if version < TOPIC_IDS_VERSION {
        ErrorCode::InvalidRequest
    } else {
        ErrorCode::UnknownServerError
    };
    let topic = |topic: MetadataRequestTopic| MetadataResponseTopic {
        error_code: code.into(),
        name: Some(topic.name.unwrap_or_default()),
        topic_id: topic.topic_id,
        ..Default::default()
    };
    MetadataResponse {
        topics: requested.into_iter().map(topic).collect(),
        ..Default::default()
    }
}

fn by_id(caller: &Caller, topic_id: Uuid) -> MetadataResponseTopic {
    let image = caller.broker.image();
    if let Some(topic) = offsets_topic::by_id(caller, &image, topic_id) {
        return describe_topic(caller, topic, offsets_topic::NAME.into());
    }
    match names::topic_by_id(caller, &image, topic_id) {
        Ok(topic) => describe_topic(caller, topic, names::to_kafka(caller, &topic.name).into()),
        Err(_) => MetadataResponseTopic {
            error_code: ErrorCode::UnknownTopicId.into(),
            topic_id,
            ..Default::default()
        },
    }
}

/// Describes one topic, creating it first if it is missing and auto-creation applies.
async fn by_name(caller: &Caller, name: Str, wants_creation: bool) -> MetadataResponseTopic {
    let (broker, image) = (&caller.broker, caller.broker.image());
    if let Some(topic) = offsets_topic::by_name(caller, &image, &name) {
        return describe_topic(caller, topic, name);
    }
    let is_reserved = names::is_internal(&name) || &*name == names::METADATA_TOPIC;
    let topic = match names::topic(caller, &image, Action::Describe, &name) {
        Ok(topic) => Ok(topic.clone()),
        Err(error @ BrokerError::TopicNotFound { .. }) if wants_creation && !is_reserved => {
            if caller.settings.topics.auto_create {
                auto_create(caller, &name).await
            } else {
                if let Ok(missing) = names::from_kafka(caller, &image, &name) {
                    broker.report_missing_topic(&missing);
                }
                Err(error)
            }
        }
        Err(error) => Err(error),
    };
    match topic {
        Ok(topic) => describe_topic(caller, &topic, name),
        Err(error) => MetadataResponseTopic {
            error_code: to_failure(caller, &error).0,
            name: Some(name),
            ..Default::default()
        },
    }
}

/// Creates a topic with default settings, or returns it if another client has just created it.
async fn auto_create(caller: &Caller, name: &str) -> Result<Topic, BrokerError> {
    let (broker, principal) = (&caller.broker, &caller.principal);
    let name = names::from_kafka(caller, &broker.image(), name)?.to_string();
    let plan = TopicPlan {
        name: name.clone(),
        partitions: None,
        replication_factor: None,
        assignments: Vec::new(),
        config: Default::default(),
    };
    broker
        .create_topic(principal, plan, false)
        .await
        .or_else(|error| broker.get_topic(principal, &name).map_err(|_| error))
}

fn describe_topic(caller: &Caller, topic: &Topic, name: Str) -> MetadataResponseTopic {
    let partitions = topic.partitions.iter().zip(0..);
    let image = caller.broker.image();
    let describe = if caller.is_proxied() {
        describe_proxied_partition
    } else {
        describe_partition
    };
    MetadataResponseTopic {
        name: Some(name),
        topic_id: topic.id.0,
        partitions: partitions
            .map(|(partition, index)| describe(&image, partition, index))
            .collect(),
        ..Default::default()
    }
}

pub(super) fn describe_partition(
    image: &Image,
    partition: &Partition,
    partition_index: i32,
) -> MetadataResponsePartition {
    let replicas_where = |is_listed: &dyn Fn(&BrokerId) -> bool| {
        partition
            .replicas
            .iter()
            .filter(|id| is_listed(id))
            .map(|id| id.0 as i32)
            .collect()
    };
    let is_down = |id: &BrokerId| image.broker(*id).is_none_or(|broker| broker.fenced);
    // A partition without a leader has no epoch either.
    let (error_code, leader_id, leader_epoch) = match partition.leader {
        Some(leader) => (0, leader.0 as i32, partition.leader_epoch.0 as i32),
        None => (ErrorCode::LeaderNotAvailable.into(), -1, -1),
    };
    MetadataResponsePartition {
        error_code,
        partition_index,
        leader_id,
        leader_epoch,
        replica_nodes: broker_ids(&partition.replicas),
        isr_nodes: replicas_where(&|id| partition.isr.contains(id)),
        offline_replicas: replicas_where(&|id| partition.offline.contains(id) || is_down(id)),
    }
}

/// Describes a partition for a proxied client. The leader epoch is omitted, because the client
/// would use it in `OffsetForLeaderEpoch` requests, which only the real leader can serve.
pub(super) fn describe_proxied_partition(
    image: &Image,
    partition: &Partition,
    partition_index: i32,
) -> MetadataResponsePartition {
    let actual = describe_partition(image, partition, partition_index);
    let has_leader = partition.leader.is_some();
    MetadataResponsePartition {
        leader_id: if has_leader { PROXY_NODE_ID } else { -1 },
        leader_epoch: -1,
        replica_nodes: vec![PROXY_NODE_ID],
        isr_nodes: vec![PROXY_NODE_ID],
        offline_replicas: Vec::new(),
        ..actual
    }
}

/// Describes the cluster.
pub(super) fn cluster(
    caller: &Caller,
    request: &DescribeClusterRequest,
) -> DescribeClusterResponse {
    let failure = match request.endpoint_type {
        BROKERS => None,
        CONTROLLERS => Some(failure(
            ErrorCode::MismatchedEndpointType,
            "this is a broker, and there are no separate controllers; use bootstrap.servers",
        )),
        other => Some(failure(
            ErrorCode::UnsupportedEndpointType,
            format!("endpoint_type is {other}; specify 1 for brokers"),
        )),
    };
    if let Some((error_code, error_message)) = failure {
        return DescribeClusterResponse {
            error_code,
            error_message,
            ..Default::default()
        };
    }
    let mut response = DescribeClusterResponse {
        cluster_id: caller.cluster_id(),
        controller_id: caller.node_id(),
        brokers: caller.brokers(request.include_fenced_brokers),
        ..Default::default()
    };
    if request.include_cluster_authorized_operations {
        response.cluster_authorized_operations = cluster_operations(caller);
    }
    response
}
