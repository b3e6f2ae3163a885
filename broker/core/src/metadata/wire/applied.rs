//! The persisted form of a command's result.

use std::ops::Range;

use headwater_conversions::{message, values};
use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use super::{Proto, WireError, malformed};
use crate::ids::{BrokerId, ProducerId};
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
        DisruptionTokenChanged SecurityChanged CleanupPauseChanged GroupSettingsChanged
        MirrorChanged OffsetsReserved FindingsCleared ClockReported SchemasChanged;
    details:
    Err(rejected) => Kind::Rejection(rejected.into()),
    Ok(Applied::BrokerRegistered(registration)) => Kind::BrokerRegistered(registration.to_proto()),
    Ok(Applied::TopicCreated { id }) => Kind::TopicCreated(id.to_proto()),
    Ok(Applied::TopicUpdated { id, config_changed, added_partitions }) => {
        Kind::TopicUpdated(pb::TopicUpdated {
            id: id.to_proto(),
            config_changed: *config_changed,
            partitions_before: added_partitions.start,
            partitions_after: added_partitions.end,
        })
    },
    Ok(Applied::TopicDeleted { id, partition_count }) => {
        Kind::TopicDeleted(pb::TopicDeleted { id: id.to_proto(), partitions: *partition_count })
    },
    Ok(Applied::TopicDeletionConfirmed { was_last_confirmation }) => {
        Kind::TopicDeletionConfirmed(*was_last_confirmation)
    },
    Ok(Applied::ProducerIds(ids)) => Kind::ProducerIds(ids.to_proto()),
    Ok(Applied::NamedProducer(producer)) => Kind::NamedProducer(producer.to_proto()),
    Ok(Applied::TierHeads(results)) => Kind::TierHeads(results.to_proto()),
    Ok(Applied::IsrChanges(results)) => Kind::IsrChanges(results.to_proto()),
    Ok(Applied::FeatureLevelRaised { level }) => Kind::FeatureLevelRaised(*level),
    Ok(Applied::SchemaIdReserved(id)) => Kind::SchemaIdReserved(id.to_proto()),
}

pub(super) fn read_result(message: Option<Kind>) -> Result<Result<Applied, Rejected>, WireError> {
    let applied = match message.ok_or_else(|| malformed("result", "absent"))? {
        Kind::Rejection(rejection) => return Ok(Err(rejection.read())),
        Kind::Effect(number) => read_effect(number)?,
        Kind::BrokerRegistered(registered) => {
            Applied::BrokerRegistered(Proto::from_proto(registered)?)
        }
        Kind::TopicCreated(id) => Applied::TopicCreated {
            id: Proto::from_proto(id)?,
        },
        Kind::TopicUpdated(updated) => Applied::TopicUpdated {
            id: Proto::from_proto(updated.id)?,
            config_changed: updated.config_changed,
            added_partitions: updated.partitions_before..updated.partitions_after,
        },
        Kind::TopicDeleted(deleted) => Applied::TopicDeleted {
            id: Proto::from_proto(deleted.id)?,
            partition_count: deleted.partitions,
        },
        Kind::TopicDeletionConfirmed(was_last_confirmation) => Applied::TopicDeletionConfirmed {
            was_last_confirmation,
        },
        Kind::ProducerIds(ids) => Applied::ProducerIds(Proto::from_proto(ids)?),
        Kind::NamedProducer(producer) => Applied::NamedProducer(Proto::from_proto(producer)?),
        Kind::TierHeads(results) => Applied::TierHeads(Proto::from_proto(results)?),
        Kind::IsrChanges(results) => Applied::IsrChanges(Proto::from_proto(results)?),
        Kind::FeatureLevelRaised(level) => Applied::FeatureLevelRaised { level },
        Kind::SchemaIdReserved(id) => Applied::SchemaIdReserved(Proto::from_proto(id)?),
    };
    Ok(Ok(applied))
}

message!(BrokerRegistration => BrokerRegistered {
    broker => broker,
    epoch => epoch,
    rolled_back => rolled_back,
    led_partitions => led_partitions,
});

values! {
    (PartitionKey, LeaderEpoch) => pb::LedPartition:
        |(key, epoch)| pb::LedPartition { partition: key.to_proto(), leader_epoch: epoch.0 },
        |led| Ok((Proto::from_proto(led.partition)?, LeaderEpoch(led.leader_epoch)));
}

message!(Range<ProducerId> => ProducerIds { start => start, end => end });

message!(TierHeadResults => PartitionResults { committed => accepted, rejected => rejected });

message!(IsrChangeResults => PartitionResults { changed => accepted, rejected => rejected });

/// The reason that one item of a command was rejected.
trait ItemError: Copy {
    fn encode(self) -> (PartitionError, Option<u64>);
    fn read(error: PartitionError, detail: Option<u64>) -> Option<Self>;
}

impl<E: ItemError> Proto<pb::PartitionRejection> for (PartitionKey, E) {
    fn to_proto(&self) -> pb::PartitionRejection {
        let (error, detail) = self.1.encode();
        pb::PartitionRejection {
            partition: self.0.to_proto(),
            error: error.into(),
            detail,
        }
    }

    fn from_proto(item: pb::PartitionRejection) -> Result<Self, WireError> {
        let error = PartitionError::try_from(item.error).ok();
        let error = error.and_then(|error| E::read(error, item.detail));
        let error = error.ok_or_else(|| malformed("rejection", &item))?;
        Ok((Proto::from_proto(item.partition)?, error))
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
