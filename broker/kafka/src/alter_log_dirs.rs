//! `AlterReplicaLogDirs`. A broker has one data directory, so a valid request changes nothing.

use std::collections::BTreeMap;

use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::NAME_BYTES_MAX;
use headwater_kafka::ErrorCode;
use headwater_kafka::messages::alter_replica_log_dirs::{
    AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult,
};
use headwater_kafka::messages::{AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse};

use super::error::to_failure;
use super::{Caller, names};

pub(super) fn alter(
    caller: &Caller,
    request: &AlterReplicaLogDirsRequest,
) -> AlterReplicaLogDirsResponse {
    let broker = &caller.broker;
    let image = caller.broker.image();
    let own = broker
        .authorize(&caller.principal, Action::Alter, Resource::Cluster)
        .map(|()| broker.log_dir())
        .map_err(|error| to_failure(caller, &error).0);
    let mut codes: BTreeMap<&str, BTreeMap<i32, i16>> = BTreeMap::new();
    for dir in &request.dirs {
        for topic in &dir.topics {
            let id = names::any_topic(caller, &image, &topic.name).map(|it| it.id);
            for &index in &topic.partitions {
                let key = id
                    .zip(u32::try_from(index).ok())
                    .map(|(id, index)| id.partition(PartitionIdx(index)));
                let code = match &own {
                    Err(code) => *code,
                    Ok(_) if topic.name.len() > NAME_BYTES_MAX => {
                        ErrorCode::InvalidTopicException.into()
                    }
                    Ok(own) if own.path != *dir.path => ErrorCode::LogDirNotFound.into(),
                    Ok(own) if key.is_some_and(|key| own.sizes.contains_key(&key)) => 0,
                    Ok(_) if key.is_some_and(|key| image.partition(key).is_some()) => {
                        ErrorCode::ReplicaNotAvailable.into()
                    }
                    Ok(_) => ErrorCode::UnknownTopicOrPartition.into(),
                };
                codes.entry(&topic.name).or_default().insert(index, code);
            }
        }
    }
    let partition = |(partition_index, error_code)| AlterReplicaLogDirPartitionResult {
        partition_index,
        error_code,
    };
    let results = codes
        .into_iter()
        .map(|(name, codes)| AlterReplicaLogDirTopicResult {
            topic_name: name.into(),
            partitions: codes.into_iter().map(partition).collect(),
        });
    AlterReplicaLogDirsResponse {
        results: results.collect(),
        ..Default::default()
    }
}
