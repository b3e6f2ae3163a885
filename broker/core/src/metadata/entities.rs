//! The entities in a metadata image: cluster, brokers, topics, partitions and producers.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use headwater_log::{Log, LogView, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};

use super::bounds::OffsetBounds;
use super::impairment::Impairment;
use super::mirror::MirrorLink;
use super::replacement::Replacement;
use super::tier::TierHead;
use super::topic_config::{Durability, TopicConfig};
use crate::ids::{
    BrokerEpoch, BrokerId, ClusterId, IncarnationId, PartitionIdx, Peer, ProducerId, Revision,
    StorageId, TopicId,
};
use crate::names::TopicName;
use crate::shared_vec::SharedVec;

/// The identity of a formed cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cluster {
    pub id: ClusterId,
    /// Data directory of the broker that registered first.
    pub first_storage: StorageId,
}

/// A registered broker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Broker {
    /// Never reused.
    pub id: BrokerId,
    /// The id of the broker's data directory.
    pub storage: StorageId,
    /// The broker's stable DNS name.
    pub node_name: String,
    /// The broker's software version.
    pub version: String,
    /// Identifies the current registration.
    pub epoch: BrokerEpoch,
    /// The newest confirmed incarnation id.
    pub incarnation: IncarnationId,
    /// The highest feature level that the broker supports.
    pub feature_level_max: u32,
    /// `host:port` by listener name.
    pub addresses: BTreeMap<String, String>,
    /// The broker's failure domain, or empty if unknown.
    pub rack: String,
    /// A fenced broker cannot lead or join an ISR, because its session expired or it has not opened
    /// its partitions yet. The only broker of a cluster is never fenced.
    pub fenced: bool,
    pub admin_state: AdminState,
    /// As last reported by the broker. Survives restarts.
    pub impairment: Option<Impairment>,
    /// Revision of the broker's last confirmation of an incarnation, or 0.
    pub confirmed_revision: Revision,
    /// Revision of the confirmation before that. Confirmations are a minute apart, so the broker
    /// has applied all settings up to this revision, and has synced what they require.
    pub synced_revision: Revision,
    /// Number of replicas on the broker, derived from the topics.
    pub replica_count: usize,
}

/// A broker's administrative state, set by an operator. Survives restarts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum AdminState {
    /// Leads partitions and accepts new replicas.
    #[default]
    Active,
    /// The broker leads a partition only if no other replica can, and accepts new replicas only if
    /// there are too few other brokers. Its replicas stay in sync.
    Drained,
    /// Being decommissioned: drained, and never accepts new replicas. It is retired once it holds
    /// none and is not a voter.
    Leaving,
}

impl Broker {
    /// Whether replicas may be moved to this broker.
    pub fn accepts_replicas(&self) -> bool {
        !self.fenced && self.admin_state == AdminState::Active && !self.is_impaired()
    }

    /// Whether the broker has reported an ongoing fault.
    pub fn is_impaired(&self) -> bool {
        self.impairment.is_some_and(Impairment::is_active)
    }

    /// Returns the broker's id and current registration epoch.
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
    /// Unix time in milliseconds from which another broker may take the token.
    pub expire_time_ms: i64,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Topic {
    pub id: TopicId,
    pub name: TopicName,
    /// The settings that override the defaults.
    pub config: TopicConfig,
    /// Number of replicas per partition. If reassignments have given the partitions different
    /// replica counts, this is the smallest count.
    pub replication_factor: u32,
    /// Whether the default minimum ISR is two rather than one, see [`Topic::min_in_sync`].
    pub default_min_in_sync_is_two: bool,
    /// Indexed by partition number.
    pub partitions: SharedVec<Partition>,
    /// Unix time in milliseconds.
    pub create_time_ms: i64,
    /// Revision of the topic's last change, not counting leader changes.
    pub revision: Revision,
    /// Revision at which the durability last changed from `replicated` to `fsync`, or 0.
    pub fsync_revision: Revision,
    /// Whether clients' writes are rejected. Always set while a mirror copies into the topic, until
    /// the topic is promoted.
    pub is_read_only: bool,
    pub link: Option<Arc<MirrorLink>>,
    /// Set once another topic has taken this topic's name. A mirror then deletes this topic.
    pub replacement: Option<Arc<Replacement>>,
}

impl Topic {
    /// Returns every partition with its storage key.
    pub fn keyed_partitions(&self) -> impl Iterator<Item = (PartitionKey, &Partition)> {
        let keys = (0..).map(|index| self.id.partition(PartitionIdx(index)));
        keys.zip(&self.partitions)
    }

    /// Returns the number of replicas per partition once all moves are complete.
    pub fn final_replica_count(&self) -> usize {
        self.partitions
            .first()
            .map_or(0, |partition| partition.final_replicas().len())
    }

    /// Whether the replication factor and every partition's replica count equal `factor`.
    pub fn has_replication_factor(&self, factor: u32) -> bool {
        let matches_factor =
            |partition: &Partition| partition.final_replicas().len() == factor as usize;
        self.replication_factor == factor && self.partitions.iter().all(matches_factor)
    }

    pub(super) fn durability(&self, default: Durability) -> Durability {
        if self.config.kafka.requires_fsync() {
            Durability::Fsync
        } else {
            self.config.durability.unwrap_or(default)
        }
    }

    /// Returns the minimum ISR size for committing records.
    ///
    /// The default is two for a topic with three or more replicas, and otherwise one. While the
    /// replication factor is being raised, the default stays at one until every partition has two
    /// in-sync replicas. A minimum set by a Kafka client is capped at the replication factor.
    pub fn min_in_sync(&self) -> u32 {
        let default_min = 1 + u32::from(self.default_min_in_sync_is_two);
        let min = self.config.min_in_sync_replicas.unwrap_or(default_min);
        if self.config.kafka.caps_min_in_sync() {
            min.min(self.replication_factor)
        } else {
            min
        }
    }

    /// Updates each partition's eligible leader replicas after the minimum ISR size may have
    /// changed. If an ISR now meets the minimum, the leader can commit records that former ISR
    /// members do not have, so those replicas are no longer eligible.
    pub(super) fn apply_min_in_sync(&mut self) {
        let min_in_sync = self.min_in_sync();
        for partition in self.partitions.iter_mut() {
            partition.change(|partition| partition.set_isr(partition.isr.clone(), min_in_sync));
        }
    }

    /// Raises the default minimum ISR to two once every partition of a topic with three or more
    /// replicas has two in sync.
    pub(super) fn update_default_min_in_sync(&mut self) {
        // Every ISR change calls this, so the usual case must not visit the partitions.
        if self.default_min_in_sync_is_two {
            return;
        }
        let has_two_in_sync = |partition: &Partition| partition.isr.len() > 1;
        let has_three_replicas = self.final_replica_count() > 2 && self.replication_factor > 2;
        self.default_min_in_sync_is_two =
            has_three_replicas && self.partitions.iter().all(has_two_in_sync);
    }
}

/// A partition's replicas, leader and ISR.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Partition {
    /// The preferred leader comes first. Empty only in a restored image before its first broker has
    /// registered.
    pub replicas: Vec<BrokerId>,
    /// The target replicas of a move in progress, otherwise empty. Once all are in sync, the other
    /// replicas are removed.
    pub moving_to: Vec<BrokerId>,
    /// The replicas before the move began. Empty if there is no move, or if it began below feature
    /// level 8.
    pub moving_from: Vec<BrokerId>,
    pub leader: Option<BrokerId>,
    pub leader_epoch: LeaderEpoch,
    /// In-sync replicas, sorted by id. The last member stays even if it is not live, because it has
    /// all committed records.
    pub isr: Vec<BrokerId>,
    /// Eligible leader replicas (ELR), sorted by id. These replicas left the ISR while the ISR was
    /// too small to commit records, so each still has all committed records and may lead if no
    /// in-sync replica is live.
    pub eligible: Vec<BrokerId>,
    /// Replicas whose logs are damaged or cannot be opened, sorted by id. They cannot join the ISR
    /// until their brokers bring them online.
    pub offline: Vec<BrokerId>,
    /// Replicas that have reported damage, whether or not they are offline. Sorted by id.
    pub damaged: Vec<BrokerId>,
    /// Replicas that had all committed records until their disks may have lost writes, with the log
    /// end that each has reported. The log end is reset to `None` whenever the replica's broker
    /// starts, until the broker reports it again.
    ///
    /// If no replica is known to have all committed records, the election waits until these
    /// replicas and all other live replicas have reported, and then picks the replica with the
    /// longest log.
    pub last_known: BTreeMap<BrokerId, Option<LogEnd>>,
    /// The latest leader epoch whose leader was missing previously committed records when it took
    /// over, or 0 if that has never happened.
    pub loss_epoch: LeaderEpoch,
    /// The partition epoch. Bumped on every change of leader, replicas or ISR, and when a replica's
    /// broker is fenced, registers or is unfenced.
    pub epoch: u32,
    /// The committed tier head, or `None` if nothing was ever tiered.
    pub tier: Option<TierHead>,
    /// The offsets that the partition's leaders may have used. A partition that was created below
    /// feature level 14 has `None`, until a leader first reserves offsets or the partition loses
    /// records at level 14 or above.
    pub bounds: Option<Arc<OffsetBounds>>,
}

impl Partition {
    /// Returns the log end by which a replica is ranked in an election that may lose records. If
    /// elected, the replica would truncate the records that disagree with the leader epochs in the
    /// metadata, so those records do not count. Returns `None` if the metadata has no epochs.
    pub fn agreed_end(&self, view: &LogView, commit_mark: Offset) -> Option<LogEnd> {
        let bounds = self
            .bounds
            .as_deref()
            .filter(|it| it.epochs.last().is_some())?;
        let committed = commit_mark.max(view.local_start());
        Some(LogEnd {
            leader_epoch: None,
            offset: bounds.agreed_end(view.epochs(), view.end(), committed),
        })
    }

    /// Returns the number of `offsets`, not counting those in gaps (the ranges that were skipped
    /// after losses of records).
    pub fn count_outside_gaps(&self, offsets: Range<Offset>) -> u64 {
        match &self.bounds {
            Some(bounds) => bounds.count_outside_gaps(offsets),
            None => offsets.end.get().saturating_sub(offsets.start.get()),
        }
    }

    /// Returns the ranges of offsets that were skipped after losses of records, in ascending order.
    pub fn gaps(&self) -> impl Iterator<Item = Range<Offset>> {
        let gaps = self.bounds.iter().flat_map(|bounds| &bounds.gaps);
        gaps.map(|gap| gap.start..gap.end)
    }

    /// Returns the replicas that the partition has once any move is complete.
    pub fn final_replicas(&self) -> &[BrokerId] {
        if self.moving_to.is_empty() {
            &self.replicas
        } else {
            &self.moving_to
        }
    }

    /// Returns whether every replica could read the tier. A private tier is one broker's directory.
    pub fn may_use_tier(&self, is_tier_private: bool) -> bool {
        !is_tier_private || self.replicas.len() == 1
    }
}

/// The end of a replica's log, ordered by leader epoch and then by offset. If log A has a greater
/// `LogEnd` than log B, then A has all of B's committed records.
///
/// There is one exception. Suppose that B's replica has led in a later epoch than A's last, and
/// committed records of earlier epochs without appending any of its own. B's `LogEnd` then does not
/// show that later epoch, and A may lack those records.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct LogEnd {
    /// The last leader epoch in the log, or `None` if nothing was ever written.
    pub leader_epoch: Option<LeaderEpoch>,
    /// The log end offset.
    pub offset: Offset,
}

impl LogEnd {
    /// Returns the current end of `log`.
    pub fn of(log: &Log) -> LogEnd {
        LogEnd {
            leader_epoch: log.last_epoch(),
            offset: log.end(),
        }
    }
}

/// Marks a deleted topic that may still have replicas on disks or objects in the tier.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DeletedTopic {
    pub name: TopicName,
    pub partition_count: u32,
    /// Brokers that have not yet confirmed the removal of their replicas. Can be empty only if
    /// `tiered` is set, because the marker is otherwise dropped.
    pub pending_brokers: BTreeSet<BrokerId>,
    /// Whether the tier may still hold objects.
    pub tiered: bool,
    /// Tier heads by partition index. Empty unless `tiered`.
    pub heads: BTreeMap<u32, TierHead>,
}

/// A producer with a stable name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NamedProducer {
    pub id: ProducerId,
    /// The latest epoch.
    pub epoch: i16,
    /// Unix time in milliseconds at which the producer last requested an epoch, or 0 if the cluster
    /// was below feature level 3 at the time.
    pub last_used_ms: i64,
}

/// Cluster-wide defaults for topics.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TopicDefaults {
    /// Partition count of a topic that is created without one.
    pub partition_count: u32,
    /// Default values for all topic settings that the proposing broker knows. For a setting that is
    /// absent, each broker uses its local configuration.
    pub config: TopicConfig,
}
