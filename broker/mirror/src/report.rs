//! The state of a mirror on one broker.

use headwater_core::ids::Revision;
use headwater_core::node::PublishedState;
use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct BrokerReport {
    /// The requested partitions that the broker leads.
    pub partitions: Vec<PartitionReport>,
    /// The problems that the broker's health report shows for the mirror.
    pub problems: Vec<String>,
    /// Settings, ACLs and offsets that are not copied, and pending adoptions. Only the controller reports any.
    pub ignored: Vec<String>,
    /// Unix time at which the controller's last complete checkpoint read the source.
    pub checkpoint_time_ms: Option<i64>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PartitionReport {
    pub key: PartitionKey,
    pub leader: LeaderState,
    pub progress: Progress,
}

/// The offsets of a partition's leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LeaderState {
    pub leader_epoch: LeaderEpoch,
    pub log_start: Offset,
    pub last_stable_offset: Offset,
    pub log_end: Offset,
    /// The topic's revision as this leader knows it. It is set only while the topic accepts no
    /// appends, not even from a mirror. A caller compares it with the metadata, to confirm that the
    /// leader has applied the change that stopped the appends.
    pub stopped_revision: Option<Revision>,
}

impl LeaderState {
    /// Returns `None` unless the replica leads and serves readers.
    pub fn of(state: &PublishedState) -> Option<LeaderState> {
        Some(LeaderState {
            leader_epoch: state.serving_epoch?,
            log_start: state.view.log_start(),
            last_stable_offset: state.last_stable_offset,
            log_end: state.view.end(),
            stopped_revision: state.stopped_revision,
        })
    }

    /// Whether the whole log is committed, and has no open transaction.
    pub(crate) fn is_settled(&self) -> bool {
        self.last_stable_offset == self.log_end
    }
}

/// The progress of copying one partition, as the fetcher sees it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Progress {
    /// Whether the last copied record has been checked against the source, and every fetch since
    /// then has succeeded.
    pub is_copying: bool,
    /// The source's last known high watermark.
    pub source_end: Option<Offset>,
    /// Every record that the source had at this Unix time has been fetched.
    pub caught_up_time_ms: Option<i64>,
    /// The error that is being retried.
    pub error: Option<String>,
    /// Whether the source has not responded recently, so that `source_end` may be outdated.
    pub is_stale: bool,
}

/// Sums the offsets that remain to be copied. Returns `None` unless every partition is copying,
/// and has had a recent response.
pub(crate) fn total_lag<'a>(
    mut partitions: impl Iterator<Item = Option<&'a PartitionReport>>,
) -> Option<u64> {
    let total = partitions.try_fold(0_u64, |total, report| {
        let report = report.filter(|it| it.progress.is_copying && !it.progress.is_stale)?;
        let source_end = report.progress.source_end?;
        let end = report.leader.last_stable_offset;
        Some(total.saturating_add(source_end.max(end).since(end)))
    });
    total.map(|total| total.min(Offset::MAX.get()))
}
