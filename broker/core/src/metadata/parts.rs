//! What an image consists of.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::Log;
use headwater_record::{LeaderEpoch, Offset};

use super::impairment::Impairment;
use super::tier::TierHead;
use super::topic_config::TopicConfig;
use crate::ids::{
    BrokerEpoch, BrokerId, ClusterId, IncarnationId, Peer, ProducerId, Revision, StorageId, TopicId,
};
use crate::names::TopicName;

/// What was formed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cluster {
    /// Its id.
    pub id: ClusterId,
    /// Data directory of the broker that registered first.
    pub first_storage: StorageId,
}

/// A broker that has registered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Broker {
    /// Its id, never reused.
    pub id: BrokerId,
    /// Its data directory.
    pub storage: StorageId,
    /// Its stable name.
    pub node_name: String,
    /// Version of the program.
    pub version: String,
    /// Number of its registration.
    pub epoch: BrokerEpoch,
    /// The newest incarnation id that is confirmed.
    pub incarnation: IncarnationId,
    /// The highest feature level that it knows.
    pub feature_level_max: u32,
    /// Where it can be reached, `host:port` by the name of the listener.
    pub addresses: BTreeMap<String, String>,
    /// What it shares with brokers that fail together with it; empty if that is not known.
    pub rack: String,
    /// It leads nothing and is in sync nowhere: it is not heard, or has not opened its partitions yet.
    /// Never so while it is the only broker.
    pub fenced: bool,
    /// What the people who run the cluster have it do.
    pub duty: Duty,
    /// As the broker last reported it. It outlives restarts.
    pub impairment: Option<Impairment>,
    /// Replicas that it holds. Follows from the topics.
    pub replicas: usize,
}

/// What a broker is there for, as the people who run the cluster say. It outlives restarts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Duty {
    /// It leads partitions and takes new replicas.
    #[default]
    Full,
    /// It leads only what no other replica can, and takes new replicas only where there are too few brokers without it. Its
    /// replicas stay in sync.
    Drained,
    /// As drained, and it never takes new replicas. Once it holds none and does not vote in the quorum, it is retired.
    Leaving,
}

impl Broker {
    /// Whether replicas may move to it.
    pub fn takes_replicas(&self) -> bool {
        !self.fenced && self.duty == Duty::Full && !self.is_impaired()
    }

    /// Whether it has reported a fault that still lasts.
    pub fn is_impaired(&self) -> bool {
        self.impairment.is_some_and(Impairment::is_active)
    }

    /// The broker under its present registration.
    pub fn peer(&self) -> Peer {
        Peer {
            broker: self.id,
            epoch: self.epoch,
        }
    }
}

/// The quorum's permission for one broker to stop. A cluster has at most one. The holder leads only partitions that no other
/// replica can lead. The token ends when it is returned or any broker is fenced, the holder included.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DisruptionToken {
    /// The holder.
    pub broker: BrokerId,
    /// From this time on another broker may take the token, in milliseconds since the epoch.
    pub expire_time_ms: i64,
}

/// A topic.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Topic {
    /// Its id.
    pub id: TopicId,
    /// Its name.
    pub name: TopicName,
    /// Its own settings.
    pub config: TopicConfig,
    /// Replicas of each partition. If reassignments have made the partitions differ, the smallest number.
    pub replication_factor: u32,
    /// By the cluster's rule two replicas have to be in sync, see [`Topic::min_in_sync`].
    pub two_in_sync: bool,
    /// Its partitions, by number.
    pub partitions: Vec<Partition>,
    /// When it was created, in milliseconds since the epoch.
    pub create_time_ms: i64,
    /// The image's revision of its last change, leaders not counted.
    pub revision: Revision,
}

impl Topic {
    /// How many brokers hold each partition, or are to once nothing moves.
    pub fn replicas(&self) -> usize {
        let first = self.partitions.first();
        first.map_or(0, |partition| partition.final_replicas().len())
    }

    /// Whether the factor and every partition's number of replicas are this one.
    pub fn has_factor(&self, factor: u32) -> bool {
        let has = |partition: &Partition| partition.final_replicas().len() == factor as usize;
        self.replication_factor == factor && self.partitions.iter().all(has)
    }

    /// How many replicas have to be in sync for anything to be committed. A topic that does not say
    /// goes by the cluster's rule: two where there are three replicas or more, else one. While it grows
    /// the old number holds, until each of its partitions has two in sync. A minimum from a Kafka client is capped at the
    /// replication factor.
    pub fn min_in_sync(&self) -> u32 {
        let rule = 1 + u32::from(self.two_in_sync);
        let min = self.config.min_in_sync_replicas.unwrap_or(rule);
        match self.config.kafka.caps_min_in_sync() {
            true => min.min(self.replication_factor),
            false => min,
        }
    }

    /// The minimum ISR may have changed. Where fewer replicas suffice now, more is committed than those that left have.
    pub(super) fn apply_min_in_sync(&mut self) {
        let min_in_sync = self.min_in_sync();
        for partition in &mut self.partitions {
            partition.change(|partition| partition.set_in_sync(partition.isr.clone(), min_in_sync));
        }
    }

    /// In-sync sets have changed: it may have grown so far that the cluster's rule holds.
    pub(super) fn note_growth(&mut self) {
        let has_grown = |partition: &Partition| partition.isr.len() > 1;
        let has_three = self.replicas() > 2 && self.replication_factor > 2;
        self.two_in_sync |= has_three && self.partitions.iter().all(has_grown);
    }
}

/// Who holds and leads a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Partition {
    /// The brokers that hold it; the first is preferred as leader. Empty only in a restored image
    /// before its first broker has registered.
    pub replicas: Vec<BrokerId>,
    /// The replicas that it is to have; empty unless it moves. Once all of them are in sync the others leave.
    pub moving_to: Vec<BrokerId>,
    /// The replicas before the move began. Empty unless it moves, and for moves that began below feature level 8.
    pub moving_from: Vec<BrokerId>,
    /// Who leads it.
    pub leader: Option<BrokerId>,
    /// Number of the leadership.
    pub leader_epoch: LeaderEpoch,
    /// In-sync replicas, by id. Of those that are not live the last one stays, for it has all that is
    /// committed.
    pub isr: Vec<BrokerId>,
    /// Left the in-sync set while nothing could be committed without them, by id: each has all that is
    /// committed, and may lead if no in-sync replica is live.
    pub eligible: Vec<BrokerId>,
    /// Replicas whose logs are damaged or cannot be opened, by id. They cannot be in sync until their brokers bring them
    /// back.
    pub offline: Vec<BrokerId>,
    /// Had all that is committed until their disks may have lost some of it. If nobody has all of it any more, the one
    /// whose log reaches furthest leads, once all have told, and all others that are live: `None` until a broker has, after
    /// each of its starts.
    pub last_known: BTreeMap<BrokerId, Option<LogEnd>>,
    /// The last leadership that began without some of what was committed before; 0 if none did.
    pub loss_epoch: LeaderEpoch,
    /// Rises with every change of leader, replicas or in-sync replicas, and when a replica's broker is
    /// fenced, registers or is live again.
    pub epoch: u32,
    /// What of it is in the tier; `None` if nothing ever was.
    pub tier: Option<TierHead>,
}

impl Partition {
    /// The replicas that it has once it does not move any more.
    pub fn final_replicas(&self) -> &[BrokerId] {
        match self.moving_to.is_empty() {
            true => &self.replicas,
            false => &self.moving_to,
        }
    }
}

/// How far a log reaches. Of two replicas the one with the greater end has all committed records that the other has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct LogEnd {
    /// The last leader epoch in it; `None` if nothing was ever written.
    pub leader_epoch: Option<LeaderEpoch>,
    /// The offset of its next record.
    pub offset: Offset,
}

impl LogEnd {
    /// Where a log ends now.
    pub fn of(log: &Log) -> LogEnd {
        LogEnd {
            leader_epoch: log.last_epoch(),
            offset: log.end(),
        }
    }
}

/// A deleted topic of which replicas may still be on disks, or objects in the tier.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Tombstone {
    /// What it was called.
    pub name: TopicName,
    /// How many partitions it had.
    pub partitions: u32,
    /// Brokers that have not confirmed that theirs are gone. Empty only while `tiered`.
    pub brokers: BTreeSet<BrokerId>,
    /// Objects may be in the tier still.
    pub tiered: bool,
    /// The heads of its partitions, by number, where there were some. Empty unless `tiered`.
    pub heads: BTreeMap<u32, TierHead>,
}

/// A producer that is known by name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NamedProducer {
    /// Its id.
    pub id: ProducerId,
    /// Its newest epoch.
    pub epoch: i16,
    /// When it last asked for an epoch, in milliseconds since the epoch; 0 if that was below feature
    /// level 3.
    pub last_used_ms: i64,
}

/// What holds in a whole cluster for topics that do not say otherwise.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TopicDefaults {
    /// Partitions of a topic that is created without a count.
    pub partitions: u32,
    /// Every setting that the proposer knows. What is absent follows each broker's own settings.
    pub config: TopicConfig,
}
