//! The persisted form of a command's result.

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use super::{WireError, id, malformed};
use crate::ids::{BrokerEpoch, BrokerId, PartitionIdx, ProducerId, TopicId};
use crate::metadata::applied::{Applied, BrokerRegistration};
use crate::metadata::in_sync::{IsrChangeRejected, IsrChangeResults};
use crate::metadata::rejected::Rejected;
use crate::metadata::tier::{TierHeadRejected, TierHeadResults};
use crate::pb::metadata as pb;
use crate::pb::metadata::PartitionError;
use crate::pb::metadata::outcome::Result as Kind;

macro_rules! results {
    (effects: $($effect:ident)*; details: $($pattern:pat => $message:expr,)*) => {
        pub(super) fn encode_result(result: &Result<Applied, Rejected>) -> Kind {
            match result {
                $(Ok(Applied::$effect) => Kind::Effect(pb::Effect::$effect.into()),)*
                $($pattern => $message,)*
            }
        }

        fn read_effect(number: i32) -> Result<Applied, WireError> {
            match pb::Effect::try_from(number) {
                $(Ok(pb::Effect::$effect) => Ok(Applied::$effect),)*
                Err(_) => Err(malformed("effect", number)),
            }
        }
    };
}

results! {
    effects: NoChange ClusterFormed IncarnationConfirmed TierAdopted TopicDefaultsSet BrokerFenced
        BrokerUnfenced AdminStateChanged BrokerRetired ReplicasReassigned UncleanLeaderElected
        LogEndsReported ReplicasReported ImpairmentSet LeadershipReclaimed LeadersElected RackSet
        DisruptionTokenChanged SecurityChanged CleanupPauseChanged;
    details:
    Err(rejected) => Kind::Rejection(rejected.into()),
    Ok(Applied::BrokerRegistered(registration)) => Kind::BrokerRegistered(registration.into()),
    Ok(Applied::TopicCreated { id }) => Kind::TopicCreated(id.0.into()),
    Ok(Applied::TopicUpdated { id, config_changed, added_partitions }) => {
        Kind::TopicUpdated(pb::TopicUpdated {
            id: id.0.into(),
            config_changed: *config_changed,
            partitions_before: added_partitions.start,
            partitions_after: added_partitions.end,
        })
    },
    Ok(Applied::TopicDeleted { id, partition_count }) => {
        Kind::TopicDeleted(pb::TopicDeleted { id: id.0.into(), partitions: *partition_count })
    },
    Ok(Applied::TopicDeletionConfirmed { was_last_confirmation }) => {
        Kind::TopicDeletionConfirmed(*was_last_confirmation)
    },
    Ok(Applied::ProducerIds(ids)) => {
        Kind::ProducerIds(pb::ProducerIds { start: ids.start.0, end: ids.end.0 })
    },
    Ok(Applied::NamedProducer(producer)) => Kind::NamedProducer(pb::NamedProducer::new("", producer)),
    Ok(Applied::TierHeads(it)) => Kind::TierHeads(pb::PartitionResults::new(&it.committed, &it.rejected)),
    Ok(Applied::IsrChanges(it)) => Kind::IsrChanges(pb::PartitionResults::new(&it.changed, &it.rejected)),
    Ok(Applied::FeatureLevelRaised { level }) => Kind::FeatureLevelRaised(*level),
}

pub(super) fn read_result(message: Option<Kind>) -> Result<Result<Applied, Rejected>, WireError> {
    let topic = |bytes: &[u8]| id("topic id", bytes, TopicId::from_slice);
    let applied = match message.ok_or_else(|| malformed("result", "absent"))? {
        Kind::Rejection(rejection) => return Ok(Err(rejection.read())),
        Kind::Effect(number) => read_effect(number)?,
        Kind::BrokerRegistered(registered) => Applied::BrokerRegistered(registered.read()?),
        Kind::TopicCreated(id) => Applied::TopicCreated { id: topic(&id)? },
        Kind::TopicUpdated(updated) => Applied::TopicUpdated {
            id: topic(&updated.id)?,
            config_changed: updated.config_changed,
            added_partitions: updated.partitions_before..updated.partitions_after,
        },
        Kind::TopicDeleted(deleted) => Applied::TopicDeleted {
            id: topic(&deleted.id)?,
            partition_count: deleted.partitions,
        },
        Kind::TopicDeletionConfirmed(was_last_confirmation) => Applied::TopicDeletionConfirmed {
            was_last_confirmation,
        },
        Kind::ProducerIds(ids) => Applied::ProducerIds(ProducerId(ids.start)..ProducerId(ids.end)),
        Kind::NamedProducer(producer) => Applied::NamedProducer(producer.read()?),
        Kind::TierHeads(results) => Applied::TierHeads(TierHeadResults {
            committed: results.read_accepted()?,
            rejected: results.read_rejected()?,
        }),
        Kind::IsrChanges(results) => Applied::IsrChanges(IsrChangeResults {
            changed: results.read_accepted()?,
            rejected: results.read_rejected()?,
        }),
        Kind::FeatureLevelRaised(level) => Applied::FeatureLevelRaised { level },
    };
    Ok(Ok(applied))
}

fn partition_message(key: &PartitionKey) -> pb::TopicPartition {
    pb::TopicPartition {
        topic: key.topic.into(),
        partition: key.index,
    }
}

fn read_partition(message: Option<&pb::TopicPartition>) -> Result<PartitionKey, WireError> {
    let message = message.ok_or_else(|| malformed("partition", "absent"))?;
    let topic = id("topic id", &message.topic, TopicId::from_slice)?;
    Ok(topic.partition(PartitionIdx(message.partition)))
}

impl From<&BrokerRegistration> for pb::BrokerRegistered {
    fn from(registration: &BrokerRegistration) -> pb::BrokerRegistered {
        let led = |(key, epoch): &(PartitionKey, LeaderEpoch)| pb::LedPartition {
            partition: Some(partition_message(key)),
            leader_epoch: epoch.0,
        };
        pb::BrokerRegistered {
            broker: registration.broker.0,
            epoch: registration.epoch.0,
            rolled_back: registration.rolled_back,
            led_partitions: registration.led_partitions.iter().map(led).collect(),
        }
    }
}

impl pb::BrokerRegistered {
    fn read(&self) -> Result<BrokerRegistration, WireError> {
        let led = self.led_partitions.iter().map(|led| {
            let key = read_partition(led.partition.as_ref())?;
            Ok((key, LeaderEpoch(led.leader_epoch)))
        });
        Ok(BrokerRegistration {
            broker: BrokerId(self.broker),
            epoch: BrokerEpoch(self.epoch),
            rolled_back: self.rolled_back,
            led_partitions: led.collect::<Result<_, WireError>>()?,
        })
    }
}

/// The reason that one item of a command was rejected.
trait ItemError: Copy {
    fn encode(self) -> (PartitionError, Option<u64>);
    fn read(error: PartitionError, detail: Option<u64>) -> Option<Self>;
}

impl pb::PartitionResults {
    fn new<E: ItemError>(accepted: &[PartitionKey], rejected: &[(PartitionKey, E)]) -> Self {
        let rejection = |(key, error): &(PartitionKey, E)| {
            let (error, detail) = error.encode();
            pb::PartitionRejection {
                partition: Some(partition_message(key)),
                error: error.into(),
                detail,
            }
        };
        pb::PartitionResults {
            accepted: accepted.iter().map(partition_message).collect(),
            rejected: rejected.iter().map(rejection).collect(),
        }
    }

    fn read_accepted(&self) -> Result<Vec<PartitionKey>, WireError> {
        self.accepted.iter().map(Some).map(read_partition).collect()
    }

    fn read_rejected<E: ItemError>(&self) -> Result<Vec<(PartitionKey, E)>, WireError> {
        let read = |item: &pb::PartitionRejection| {
            let error = PartitionError::try_from(item.error).ok();
            let error = error.and_then(|error| E::read(error, item.detail));
            let error = error.ok_or_else(|| malformed("rejection", item))?;
            Ok((read_partition(item.partition.as_ref())?, error))
        };
        self.rejected.iter().map(read).collect()
    }
}

impl ItemError for TierHeadRejected {
    fn encode(self) -> (PartitionError, Option<u64>) {
        use PartitionError as Error;
        match self {
            Self::TopicDeleted => (Error::TopicDeleted, None),
            Self::NotLeader => (Error::NotLeader, None),
            Self::StaleEpoch { current } => (Error::StaleLeaderEpoch, Some(current.0.into())),
            Self::WrongParent { current } => (Error::WrongParent, current),
            Self::NumberNotIncreasing => (Error::NumberNotIncreasing, None),
            Self::OffsetsRegress => (Error::OffsetsRegress, None),
        }
    }

    fn read(error: PartitionError, detail: Option<u64>) -> Option<Self> {
        Some(match error {
            PartitionError::TopicDeleted => Self::TopicDeleted,
            PartitionError::NotLeader => Self::NotLeader,
            PartitionError::StaleLeaderEpoch => Self::StaleEpoch {
                current: LeaderEpoch(detail?.try_into().ok()?),
            },
            PartitionError::WrongParent => Self::WrongParent { current: detail },
            PartitionError::NumberNotIncreasing => Self::NumberNotIncreasing,
            PartitionError::OffsetsRegress => Self::OffsetsRegress,
            _ => return None,
        })
    }
}

impl ItemError for IsrChangeRejected {
    fn encode(self) -> (PartitionError, Option<u64>) {
        use PartitionError as Error;
        let (error, detail) = match self {
            Self::TopicDeleted => (Error::TopicDeleted, None),
            Self::NotLeader => (Error::NotLeader, None),
            Self::StaleLeaderEpoch { current } => (Error::StaleLeaderEpoch, Some(current.0)),
            Self::StalePartitionEpoch { current } => (Error::StalePartitionEpoch, Some(current)),
            Self::NotReplica { broker } => (Error::NotReplica, Some(broker.0)),
            Self::NotLive { broker } => (Error::NotLive, Some(broker.0)),
            Self::Offline { broker } => (Error::Offline, Some(broker.0)),
        };
        (error, detail.map(u64::from))
    }

    fn read(error: PartitionError, detail: Option<u64>) -> Option<Self> {
        let number = detail.and_then(|detail| u32::try_from(detail).ok());
        let broker = number.map(BrokerId);
        Some(match error {
            PartitionError::TopicDeleted => Self::TopicDeleted,
            PartitionError::NotLeader => Self::NotLeader,
            PartitionError::StaleLeaderEpoch => Self::StaleLeaderEpoch {
                current: LeaderEpoch(number?),
            },
            PartitionError::StalePartitionEpoch => Self::StalePartitionEpoch { current: number? },
            PartitionError::NotReplica => Self::NotReplica { broker: broker? },
            PartitionError::NotLive => Self::NotLive { broker: broker? },
            PartitionError::Offline => Self::Offline { broker: broker? },
            _ => return None,
        })
    }
}
