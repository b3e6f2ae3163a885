//! The effects of accepted commands, which the async shell acts on.

use std::ops::Range;

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use super::entities::NamedProducer;
use super::in_sync::IsrChangeResults;
use super::tier::TierHeadResults;
use crate::ids::{BrokerEpoch, BrokerId, ProducerId, TopicId};
use crate::schemas::SchemaId;

/// The effect of an accepted command. Further details are in the image.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Applied {
    /// The command changed nothing.
    NoChange,
    ClusterFormed,
    /// A broker registered, or was already registered.
    BrokerRegistered(BrokerRegistration),
    IncarnationConfirmed,
    /// A topic was created. Its replicas must open their partitions and take their roles.
    TopicCreated {
        id: TopicId,
    },
    TopicUpdated {
        id: TopicId,
        /// Whether the topic's settings changed.
        config_changed: bool,
        /// The new partitions, which are opened like those of a new topic.
        added_partitions: Range<u32>,
    },
    /// A topic was deleted. Brokers with replicas close them, remove the directory and confirm.
    TopicDeleted {
        id: TopicId,
        partition_count: u32,
    },
    /// A broker or the tier has removed its copy of a deleted topic's data.
    TopicDeletionConfirmed {
        /// Whether this was the last confirmation, so that the deleted-topic marker was dropped.
        was_last_confirmation: bool,
    },
    /// Producer ids allocated exclusively to the proposer.
    ProducerIds(Range<ProducerId>),
    /// The new id and epoch of a named producer.
    NamedProducer(NamedProducer),
    /// The results of proposed tier heads.
    TierHeads(TierHeadResults),
    /// The cluster's feature level was raised.
    FeatureLevelRaised {
        level: u32,
    },
    /// The cluster has adopted the tier objects of the cluster it was restored from.
    TierAdopted,
    /// The default topic settings changed.
    TopicDefaultsSet,
    /// The broker was fenced. Leadership of its partitions moved to other replicas where possible.
    BrokerFenced,
    /// The broker may lead and join ISRs again, and took over leaderless partitions.
    BrokerUnfenced,
    /// The broker's admin state changed.
    AdminStateChanged,
    /// The broker was removed from the cluster.
    BrokerRetired,
    /// Partitions have new target replicas.
    ReplicasReassigned,
    /// The broker was elected leader despite possible data loss.
    UncleanLeaderElected,
    /// The results of proposed ISR changes.
    IsrChanges(IsrChangeResults),
    /// Log ends were recorded. A leader was elected for each partition that now has all the reports
    /// that it needs.
    LogEndsReported,
    /// The conditions of replicas were recorded. As a result, replicas may have lost leadership,
    /// left the ISR, gone offline or come back online.
    ReplicasReported,
    /// The broker's impairment was set or cleared.
    ImpairmentSet,
    /// The broker is again the leader of the partitions for which it is the preferred replica.
    LeadershipReclaimed,
    /// Partitions have the leaders that an administrator requested.
    LeadersElected,
    RackSet,
    /// The disruption token was taken or returned.
    DisruptionTokenChanged,
    SecurityChanged,
    /// The pause of cleanup has been given an end time, or has ended.
    CleanupPauseChanged,
    GroupSettingsChanged,
    /// A mirror, a topic's link to its source, or a topic's read-only flag has changed.
    MirrorChanged,
    /// A `ReserveOffsets` command has changed the offset bounds of partitions, or has demoted a
    /// leader that reported missing committed records.
    OffsetsReserved,
    FindingsCleared,
    /// An event of a broker's wall clock was recorded.
    ClockReported,
    SchemasChanged,
    /// No other command gets this id.
    SchemaIdReserved(SchemaId),
}

/// The result of a broker's registration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokerRegistration {
    pub broker: BrokerId,
    pub epoch: BrokerEpoch,
    /// Whether the incarnation id recorded in the metadata is missing from the broker's data
    /// directory. If so, the disk was restored from an older copy, and acknowledged writes may be
    /// missing.
    pub rolled_back: bool,
    /// The partitions that the broker leads under a new epoch. Empty while it is fenced.
    pub led_partitions: Vec<(PartitionKey, LeaderEpoch)>,
}

impl Applied {
    /// Whether the image changed, which raises its revision.
    pub(super) fn changes_image(&self) -> bool {
        match self {
            Applied::NoChange => false,
            Applied::TierHeads(results) => !results.committed.is_empty(),
            Applied::IsrChanges(results) => !results.changed.is_empty(),
            _ => true,
        }
    }
}
