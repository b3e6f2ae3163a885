//! Invariants between the replicas and the tier: every retained record is local or tiered, a head
//! reflects only durable state, and retention deletes no more than its limits allow.

use std::collections::BTreeMap;

use headwater_core::metadata::Partition;
use headwater_core::node::PublishedState;
use headwater_core::replica::Replica;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use headwater_tier::{Head, Retention};

use super::{History, TierCheck};
use crate::cluster::machine::MachineId;

/// The extremes that any replica of a partition has reached.
#[derive(Default)]
pub(super) struct ReplicaFacts {
    durable_start: Offset,
    /// A first head starts at the first local segment, even if that start is not durable yet.
    local_start: Offset,
    /// Records below were committed and synced.
    durable_end: Offset,
    /// The earliest wall time at which a log reached each end offset.
    appended_ms: BTreeMap<Offset, i64>,
    /// The latest wall time at which a driver has planned. Clocks may jump back.
    wall_ms_max: i64,
    /// Retention by size also counts a leader's uncommitted records.
    uncommitted_bytes_max: u64,
    /// The limits that a leader may have applied. A job can outlive a change of settings.
    pub(super) retentions: Vec<Retention>,
}

impl ReplicaFacts {
    pub(super) fn check_head(&self, head: Head, parent: Option<Head>) {
        let inherited_start = parent.map_or(self.local_start, |it| it.start);
        let (start, end) = (self.durable_start.max(inherited_start), self.durable_end);
        assert!(head.end <= end, "{head:?} exceeds the durable end {end}");
        assert!(
            head.start <= start,
            "{head:?} exceeds the durable log start {start}"
        );
    }
}

impl TierCheck {
    pub(in crate::cluster::tier) fn on_settings(
        &mut self,
        key: PartitionKey,
        retention: Retention,
    ) {
        let retentions = &mut self.partitions.entry(key).or_default().replicas.retentions;
        if !retentions.contains(&retention) {
            retentions.push(retention);
        }
    }

    /// Checks a state that a replica has published.
    pub(in crate::cluster::tier) fn on_replica(
        &mut self,
        (id, key): (MachineId, PartitionKey),
        partition: &Partition,
        state: &PublishedState,
        wall_ms: i64,
    ) {
        let (view, head) = (&state.view, partition.tier);
        let facts = &mut self.partitions.entry(key).or_default().replicas;
        let appended_ms = facts.appended_ms.entry(view.end()).or_insert(wall_ms);
        *appended_ms = wall_ms.min(*appended_ms);
        let (start, local_start) = (view.log_start(), view.local_start());
        assert!(
            local_start <= start || head.is_some_and(|head| local_start <= head.end),
            "{id} has {start}..{local_start} of {key:?} neither locally nor in {head:?}"
        );
        let is_leader = state.serving_epoch == Some(partition.leader_epoch);
        assert!(
            !is_leader || head.is_none_or(|head| head.start.min(state.synced_end) <= start),
            "{id} serves {key:?} from {start}, below {head:?}"
        );
    }

    /// Records the state of a replica at the time when a driver plans.
    pub(in crate::cluster::tier) fn on_view(
        &mut self,
        key: PartitionKey,
        replica: &Replica,
        wall_ms: i64,
    ) {
        let facts = &mut self.partitions.entry(key).or_default().replicas;
        let (log, high_watermark) = (replica.log(), replica.high_watermark());
        facts.durable_start = facts.durable_start.max(log.durable_log_start());
        facts.local_start = facts.local_start.max(log.local_start());
        facts.durable_end = facts.durable_end.max(high_watermark.min(log.synced_end()));
        facts.wall_ms_max = facts.wall_ms_max.max(wall_ms);
        let (view, mut position, mut bytes) = (log.view(), high_watermark, 0);
        while position < log.end()
            && let Ok(slice) = view.read(position, log.end(), 1 << 20)
        {
            (position, bytes) = (slice.next_offset, bytes + slice.bytes.len() as u64);
        }
        facts.uncommitted_bytes_max = facts.uncommitted_bytes_max.max(bytes);
    }

    /// Checks that retention may delete the records below `start` at `wall_ms`.
    pub(in crate::cluster::tier) fn on_retention(
        &self,
        history: History<'_>,
        key: PartitionKey,
        start: Offset,
        wall_ms: i64,
    ) {
        assert!(
            !self.is_cleanup_paused,
            "retention runs while the cleanup is paused"
        );
        let facts = &self.partitions[&key].replicas;
        let kept_bytes = history.bytes_from(start) + facts.uncommitted_bytes_max;
        let appended_ms = facts.appended_ms.range(start..).map(|(_, ms)| *ms).min();
        let age_ms =
            appended_ms.map_or(0, |ms| (wall_ms.max(facts.wall_ms_max) - ms).max(0) as u64);
        let allows = |retention: &Retention| {
            retention.bytes.is_some_and(|bytes| kept_bytes >= bytes)
                || retention.ms.is_some_and(|ms| age_ms >= ms)
        };
        assert!(
            facts.retentions.iter().any(allows),
            "{:?} deletes records of {age_ms} ms below {start}, and keeps {kept_bytes} bytes",
            facts.retentions
        );
    }
}
