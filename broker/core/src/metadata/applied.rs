//! What an accepted command has changed: what the shell acts upon.

use std::ops::Range;

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use super::in_sync::JudgedInSync;
use super::parts::NamedProducer;
use super::tier::JudgedHeads;
use crate::ids::{BrokerEpoch, BrokerId, ProducerId, TopicId};

/// What an accepted command has changed. The image holds the rest.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Applied {
    /// All was so already.
    Nothing,
    /// The cluster was formed.
    ClusterFormed,
    /// A broker is registered (also the answer where it was already).
    BrokerRegistered(Registered),
    /// The broker's incarnation is recorded.
    IncarnationConfirmed,
    /// A topic is there: its replicas open their partitions, and the leaders lead.
    TopicCreated {
        /// The topic.
        id: TopicId,
    },
    /// A topic has changed.
    TopicUpdated {
        /// The topic.
        id: TopicId,
        /// Its settings are others.
        config_changed: bool,
        /// The partitions that are new, to be opened like those of a new topic.
        added: Range<u32>,
    },
    /// A topic is gone: brokers that hold replicas close them, remove the directory, and confirm.
    TopicDeleted {
        /// The topic.
        id: TopicId,
        /// How many partitions it had.
        partitions: u32,
    },
    /// A broker's part of a deleted topic is gone, or the tier's.
    TopicDeletionConfirmed {
        /// Whether it was the last part, so that the tombstone was dropped.
        last: bool,
    },
    /// These producer ids are nobody else's.
    ProducerIds(Range<ProducerId>),
    /// A named producer has this identity from now on.
    NamedProducer(NamedProducer),
    /// New heads in the tier were judged.
    TierHeads(JudgedHeads),
    /// The cluster is at a higher feature level.
    FeatureLevelRaised {
        /// The level.
        level: u32,
    },
    /// The objects of the cluster that this one was restored from are its own now.
    TierAdopted,
    /// Other settings are in force for topics that do not say.
    TopicDefaultsSet,
    /// The broker leads nothing any more, and others do in its place where they can.
    BrokerFenced,
    /// The broker may lead and be in sync, and leads what nobody led.
    BrokerUnfenced,
    /// The broker is there for something else.
    DutyChanged,
    /// The broker is none any more.
    BrokerRetired,
    /// Partitions are to have other replicas.
    ReplicasMove,
    /// The broker leads, with what it has.
    LeadsWithLoss,
    /// New in-sync sets were judged.
    InSync(JudgedInSync),
    /// Ends of logs are known. Where they were the last that were waited for, somebody leads.
    LogEndsKnown,
    /// Faulty replicas gave way, went offline or came back.
    ReplicasReported,
    /// The broker has another impairment, or none any more.
    ImpairmentSet,
    /// The broker leads partitions again whose preferred replica it is.
    LeadershipReclaimed,
    /// Partitions have the leaders that an administrator requested.
    LeadersElected,
    /// The broker has another rack.
    RackSet,
    /// The disruption token was taken or returned.
    DisruptionTokenChanged,
}

/// A broker's registration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Registered {
    /// Its id.
    pub broker: BrokerId,
    /// Its registration.
    pub epoch: BrokerEpoch,
    /// The recorded incarnation is not among the broker's: its disk is an old copy of itself, and
    /// what it had acknowledged may be missing.
    pub rolled_back: bool,
    /// The partitions that it leads under a new epoch: none while it is fenced.
    pub led: Vec<(PartitionKey, LeaderEpoch)>,
}

impl Applied {
    /// Whether the image is another than before: its revision has risen.
    pub(super) fn changes(&self) -> bool {
        match self {
            Applied::Nothing => false,
            Applied::TierHeads(judged) => !judged.committed.is_empty(),
            Applied::InSync(judged) => !judged.changed.is_empty(),
            _ => true,
        }
    }
}
