//! The effects of accepted commands, which the async shell acts on.

use std::ops::Range;

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use super::entities::NamedProducer;
use super::in_sync::InSyncResults;
use super::tier::TierHeadResults;
use crate::ids::{BrokerEpoch, BrokerId, ProducerId, TopicId};

/// The effect of an accepted command. Further details are in the image.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Applied {
    /// The command changed nothing.
    NoChange,
    ClusterFormed,
    /// A broker registered, or was already registered.
    BrokerRegistered(Registered),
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
        added: Range<u32>,
    },
    /// A topic was deleted. Brokers with replicas close them, remove the directory and confirm.
    TopicDeleted {
        id: TopicId,
        /// The topic's partition count.
        partitions: u32,
    },
    /// A broker or the tier has removed its data of a deleted topic.
    TopicDeletionConfirmed {
        /// Whether this was the last confirmation, so that the deleted-topic marker was dropped.
        last: bool,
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
    /// The broker lost its leaderships, which moved to other replicas where possible.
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
    InSync(InSyncResults),
    /// Log ends were recorded. Partitions that now have all required reports got a leader.
    LogEndsReported,
    /// Faulty replicas yielded leadership or ISR membership, went offline or recovered.
    ReplicasReported,
    /// The broker's impairment was set or cleared.
    ImpairmentSet,
    /// The broker again leads the partitions whose preferred replica it is.
    LeadershipReclaimed,
    /// Partitions have the leaders that an administrator requested.
    LeadersElected,
    RackSet,
    /// The disruption token was taken or returned.
    DisruptionTokenChanged,
}

/// The result of a broker's registration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Registered {
    pub broker: BrokerId,
    pub epoch: BrokerEpoch,
    /// The broker does not know the incarnation on record: its disk was restored from an older
    /// copy, and acknowledged writes may be missing.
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
            Applied::InSync(results) => !results.changed.is_empty(),
            _ => true,
        }
    }
}
