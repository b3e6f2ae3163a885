//! The persisted form of a classic group's generation. Protobuf tags must not change;
//! `docs/internals/format/groups.md` describes them.

use std::collections::BTreeMap;

use headwater_log::PartitionKey;
use uuid::Uuid;

use super::generation::{Generation, GenerationMember, MemberInfo};
use super::messages::MemberAssignment;
use crate::coordinator::record::topic_id;
use crate::group::key::{InstanceId, MemberId};
use crate::group::record::{epoch, invalid_key, read_topics};
use crate::group::state::Client;
use crate::group::subscription::Subscription;
use crate::ids::PartitionIdx;
use crate::metadata::WireError;
use crate::pb::group as pb;

pub(in crate::group) fn generation_message(generation: &Generation) -> pb::Generation {
    pb::Generation {
        epoch: generation.epoch.0,
        protocol_type: generation.protocol_type.clone(),
        protocol: generation.protocol.clone(),
        leader: generation.leader.to_string(),
        members: generation.members.iter().map(member_message).collect(),
    }
}

fn member_message((id, member_state): (&MemberId, &GenerationMember)) -> pb::ClassicMember {
    let mut partitions: BTreeMap<Uuid, Vec<u32>> = BTreeMap::new();
    for partition in &member_state.assignment.partitions {
        let indexes = partitions.entry(partition.topic).or_default();
        indexes.push(partition.index);
    }
    let partitions = partitions.into_iter();
    let partitions = partitions.map(|(topic, partitions)| pb::TopicPartitions {
        topic: topic.as_bytes().to_vec(),
        partitions,
    });
    let profile = &member_state.info;
    let topics = profile.subscription.topics().iter();
    pb::ClassicMember {
        id: id.to_string(),
        instance_id: profile.instance.as_ref().map(ToString::to_string),
        client_id: profile.client.id.clone(),
        client_address: profile.client.address.clone(),
        client_rack: profile.client.rack.clone(),
        topics: topics.map(|name| name.as_str().to_owned()).collect(),
        session_timeout_ms: profile.session_timeout_ms,
        rebalance_timeout_ms: profile.rebalance_timeout_ms,
        metadata: member_state.metadata.clone(),
        assignment: member_state.assignment.bytes.clone(),
        partitions: partitions.collect(),
    }
}

pub(in crate::group) fn read_generation(message: pb::Generation) -> Result<Generation, WireError> {
    let members = message.members.into_iter().map(read_member);
    let generation = Generation {
        epoch: epoch(message.epoch)?,
        protocol_type: message.protocol_type,
        protocol: message.protocol,
        leader: MemberId::new(&message.leader).map_err(invalid_key)?,
        members: members.collect::<Result<_, _>>()?,
    };
    if generation.members.contains_key(&generation.leader) {
        Ok(generation)
    } else {
        Err(WireError::Malformed(format!(
            "the generation's leader {:?} is not one of its members",
            generation.leader
        )))
    }
}

fn read_member(message: pb::ClassicMember) -> Result<(MemberId, GenerationMember), WireError> {
    let mut partitions: Vec<PartitionKey> = Vec::new();
    for entry in message.partitions {
        let topic = topic_id(&entry.topic)?;
        let keys = entry.partitions.into_iter();
        partitions.extend(keys.map(|index| topic.partition(PartitionIdx(index))));
    }
    let instance = message.instance_id.as_deref().map(InstanceId::new);
    let profile = MemberInfo {
        instance: instance.transpose().map_err(invalid_key)?,
        client: Client {
            id: message.client_id,
            address: message.client_address,
            rack: message.client_rack,
        },
        session_timeout_ms: message.session_timeout_ms,
        rebalance_timeout_ms: message.rebalance_timeout_ms,
        subscription: Subscription::from_topics(read_topics(&message.topics)?)
            .map_err(|error| WireError::Malformed(error.to_string()))?,
    };
    let member_state = GenerationMember {
        info: profile,
        metadata: message.metadata,
        assignment: MemberAssignment {
            bytes: message.assignment,
            partitions,
        },
    };
    Ok((
        MemberId::new(&message.id).map_err(invalid_key)?,
        member_state,
    ))
}
