//! The checker. It records everything that is committed, and panics when a broker contradicts it.

mod applied_losses;
mod compaction;
mod copies;
mod counts;
mod exemptions;
mod health;
mod history;
mod liveness;
mod metadata;
mod progress;
mod recovery;
mod replicas;
mod transactions;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::Image;
use headwater_core::quorum::Voters;
use headwater_log::PartitionKey;
use headwater_record::Offset;

pub(super) use self::compaction::ReplicaAudit;
pub use self::counts::Counts;
pub(super) use self::exemptions::Exemption;
use self::health::Health;
pub(super) use self::history::{
    CompactionHistory, History, Isolation, TransactionChange, records_of,
};
use self::liveness::Progress;
use super::machine::MachineId;
pub(super) use transactions::check_open_transactions;

#[derive(Default)]
pub(super) struct Checker {
    /// The newest image that any broker has.
    pub(super) image: Arc<Image>,
    /// The voters of the newest leader, committed or not.
    pub(super) voters: Voters,
    /// The last time at which the voters changed, or a decommission was requested.
    pub(super) membership_changed_ms: u64,
    /// For each broker, the time until which it may be waiting for a call to another broker, because
    /// the network has lost or delayed that call.
    pub(super) calls_disturbed_until_ms: BTreeMap<MachineId, u64>,
    /// Each broker's voters, and the time since which it has known them.
    known_voters: BTreeMap<BrokerId, (Voters, u64)>,
    /// The machine whose metadata is damaged, until it has rejoined the quorum.
    pub(super) amnesiac: Option<MachineId>,
    /// Images by the index of their last applied entry.
    images: BTreeMap<u64, Arc<Image>>,
    /// Each broker's applied index and metadata image at the time when the checker last compared
    /// that image. Most steps of a broker change neither value, and the checker then skips the
    /// comparison.
    compared_images: BTreeMap<BrokerId, (u64, Arc<Image>)>,
    /// The highest committed index at each time.
    committed_at: BTreeMap<u64, u64>,
    /// The quorum's leader in each term.
    quorum_leaders: BTreeMap<u64, BrokerId>,
    /// Topics whose creation was reported as failed for certain.
    pub(super) rejected_topics: BTreeSet<TopicId>,
    /// The start and end of each allocated block of producer ids.
    pub(super) producer_id_blocks: BTreeMap<i64, i64>,
    pub(super) histories: BTreeMap<PartitionKey, History>,
    progress: Progress,
    health: Health,
    pub(super) counts: Counts,
}

impl Checker {
    /// Resets the checker after a disaster has destroyed the cluster. Returns the histories of the
    /// old cluster's partitions.
    pub(super) fn reset(&mut self) -> BTreeMap<PartitionKey, History> {
        let old = std::mem::take(self);
        self.counts = old.counts;
        old.histories
    }

    /// Returns the quorum's most recent leader.
    pub(super) fn quorum_leader(&self) -> Option<BrokerId> {
        self.quorum_leaders.values().next_back().copied()
    }

    pub(super) fn history(&mut self, key: PartitionKey) -> &mut History {
        self.histories.entry(key).or_default()
    }

    pub(super) fn was_deleted(&self, topic: TopicId) -> bool {
        let has_existed = self.histories.keys().any(|key| key.topic == topic.0);
        has_existed && self.image.topic_by_id(topic).is_none()
    }

    pub(super) fn committed_end(&self, key: PartitionKey) -> Offset {
        self.histories.get(&key).map_or(Offset::ZERO, |it| it.end)
    }

    /// Returns the partitions of user topics.
    pub(super) fn user_partitions(&self) -> Vec<PartitionKey> {
        let groups_topic = self.image.groups_topic();
        let keys = self.image.all_partitions().map(|(key, _)| key);
        keys.filter(|key| Some(TopicId(key.topic)) != groups_topic)
            .collect()
    }
}
