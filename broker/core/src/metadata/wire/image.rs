//! The persisted form of an image.

use std::sync::Arc;

use prost::Message as _;

use super::admin_state::{admin_state_number, read_admin_state};
use super::impairment::{impairment_number, read_impairment};
use super::{WireError, id, malformed, producer_name, topic_name};
use headwater_record::LeaderEpoch;

use crate::ids::{
    BrokerEpoch, BrokerId, ClusterId, IncarnationId, ProducerId, Revision, StorageId,
};
use crate::limits::COUNTER_MAX;
use crate::metadata::command::FEATURE_LEVEL;
use crate::metadata::entities::{Broker, Cluster, DisruptionToken, NamedProducer};
use crate::metadata::image::Image;
use crate::metadata::tier::RestoredFrom;
use crate::names::TopicName;
use crate::pb::metadata as pb;

impl Image {
    /// Encodes the image, see `docs/format/metadata.md`. The encoding is deterministic.
    pub fn encode(&self) -> Vec<u8> {
        encode_image(self)
    }

    /// Decodes the output of [`Image::encode`], revalidating all ids, names, numbers and
    /// references.
    pub fn decode(bytes: &[u8]) -> Result<Image, WireError> {
        decode_image(bytes)
    }
}

pub(crate) fn encode_image(image: &Image) -> Vec<u8> {
    let broker = |broker: &Broker| pb::Broker {
        id: broker.id.0,
        storage: broker.storage.0.into(),
        node_name: broker.node_name.clone(),
        version: broker.version.clone(),
        epoch: broker.epoch.0,
        incarnation: broker.incarnation.0.into(),
        feature_level_max: broker.feature_level_max,
        addresses: broker.addresses.clone(),
        fenced: broker.fenced,
        admin_state: admin_state_number(broker.admin_state),
        rack: broker.rack.clone(),
        impairment: impairment_number(broker.impairment),
    };
    let message = pb::Image {
        feature_level: image.feature_level,
        revision: image.revision.0,
        cluster: image.cluster.map(|cluster| pb::Cluster {
            id: cluster.id.0.into(),
            first_storage: cluster.first_storage.0.into(),
        }),
        brokers: image.brokers().map(broker).collect(),
        retired: image
            .retired_brokers
            .iter()
            .map(|(storage, broker)| pb::RetiredBroker {
                broker: broker.0,
                storage: storage.0.into(),
            })
            .collect(),
        topics: image.topics().map(Into::into).collect(),
        deletion_markers: image.deleted_topics().map(Into::into).collect(),
        named_producers: image
            .named_producers
            .iter()
            .map(|(name, producer)| pb::NamedProducer {
                name: name.to_string(),
                id: producer.id.0,
                epoch: producer.epoch.into(),
                last_used_ms: producer.last_used_ms,
            })
            .collect(),
        next_broker: image.next_broker_id.0,
        next_producer: image.next_producer_id.0,
        first_leader_epoch: image.first_leader_epoch.0,
        restored_from: image.restored_from.map(|from| pb::RestoreSource {
            cluster: from.cluster.0.into(),
            adopted: from.adopted,
        }),
        topic_defaults: image.topic_defaults.as_ref().map(Into::into),
        groups_topic: image.groups_topic.as_deref().map(Into::into),
        disruption_token: image.disruption_token.map(|token| pb::DisruptionToken {
            broker: token.broker.0,
            time_ms: token.expire_time_ms,
        }),
    };
    message.encode_to_vec()
}

pub(crate) fn decode_image(bytes: &[u8]) -> Result<Image, WireError> {
    let message = pb::Image::decode(bytes)?;
    if message.feature_level > FEATURE_LEVEL {
        let (found, known) = (message.feature_level.into(), FEATURE_LEVEL.into());
        return Err(WireError::UnsupportedVersion {
            what: "feature level",
            found,
            supported_max: known,
        });
    }
    // Reject counters that are so large that they could overflow when incremented, see
    // `COUNTER_MAX`.
    let numbers = [message.next_broker, message.first_leader_epoch];
    if message.revision > u64::from(COUNTER_MAX) << 32
        || numbers.iter().any(|number| *number > COUNTER_MAX)
    {
        return Err(malformed(
            "revision, next broker and first leader epoch",
            (message.revision, numbers),
        ));
    }
    let mut image = Image {
        revision: Revision(message.revision),
        feature_level: message.feature_level,
        cluster: message.cluster.as_ref().map(read_cluster).transpose()?,
        topic_defaults: message
            .topic_defaults
            .map(pb::TopicDefaults::read)
            .transpose()?,
        next_broker_id: BrokerId(message.next_broker),
        next_producer_id: ProducerId(message.next_producer),
        first_leader_epoch: LeaderEpoch(message.first_leader_epoch),
        disruption_token: message.disruption_token.map(|token| DisruptionToken {
            broker: BrokerId(token.broker),
            expire_time_ms: token.time_ms,
        }),
        restored_from: message
            .restored_from
            .as_ref()
            .map(read_restored_from)
            .transpose()?,
        ..Image::default()
    };
    for broker in message.brokers {
        let broker = read_broker(broker)?;
        if broker.id >= image.next_broker_id || image.brokers.insert(broker.id, broker).is_some() {
            return Err(malformed(
                "broker id",
                "duplicate, or not below the next broker id",
            ));
        }
    }
    for pb::RetiredBroker { broker, storage } in message.retired {
        let storage = id("storage id", &storage, StorageId::from_slice)?;
        image.retired_brokers.insert(storage, BrokerId(broker));
    }
    for topic in message.topics {
        let name = topic_name(&topic.name)?;
        let topic = topic.read(name, &mut image.brokers)?;
        let is_duplicate_id = image
            .topic_names
            .insert(topic.id, topic.name.clone())
            .is_some();
        if is_duplicate_id
            | image
                .topics
                .insert(topic.name.clone(), Arc::new(topic))
                .is_some()
        {
            return Err(malformed("topic", "a duplicate"));
        }
    }
    if let Some(topic) = message.groups_topic {
        let topic = topic.read(TopicName::groups_topic(), &mut image.brokers)?;
        if image.topic_names.contains_key(&topic.id) {
            return Err(malformed("topic", "a duplicate"));
        }
        image.groups_topic = Some(Arc::new(topic));
    }
    for deletion_marker in message.deletion_markers {
        let (id, deletion_marker) = deletion_marker.read()?;
        image.deleted_topics.insert(id, Arc::new(deletion_marker));
    }
    for named in message.named_producers {
        let epoch =
            i16::try_from(named.epoch).map_err(|_| malformed("producer epoch", named.epoch))?;
        let producer = NamedProducer {
            id: ProducerId(named.id),
            epoch,
            last_used_ms: named.last_used_ms,
        };
        image
            .named_producers
            .insert(producer_name(&named.name)?, producer);
    }
    image.rebuild_derived();
    Ok(image)
}

fn read_cluster(message: &pb::Cluster) -> Result<Cluster, WireError> {
    Ok(Cluster {
        id: id("cluster id", &message.id, ClusterId::from_slice)?,
        first_storage: id("storage id", &message.first_storage, StorageId::from_slice)?,
    })
}

fn read_restored_from(message: &pb::RestoreSource) -> Result<RestoredFrom, WireError> {
    Ok(RestoredFrom {
        cluster: id("cluster id", &message.cluster, ClusterId::from_slice)?,
        adopted: message.adopted,
    })
}

fn read_broker(message: pb::Broker) -> Result<Broker, WireError> {
    Ok(Broker {
        id: BrokerId(message.id),
        storage: id("storage id", &message.storage, StorageId::from_slice)?,
        node_name: message.node_name,
        version: message.version,
        epoch: BrokerEpoch(message.epoch),
        incarnation: id(
            "incarnation id",
            &message.incarnation,
            IncarnationId::from_slice,
        )?,
        feature_level_max: message.feature_level_max,
        addresses: message.addresses,
        fenced: message.fenced,
        admin_state: read_admin_state(message.admin_state)?,
        rack: message.rack,
        impairment: read_impairment(message.impairment)?,
        replica_count: 0,
    })
}
