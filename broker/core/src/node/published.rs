//! The state that a partition publishes to its readers, which never wait for its writer.

use headwater_log::LogView;
use headwater_record::{LeaderEpoch, Offset};

use crate::group::PartitionEnd;
use crate::ids::Revision;
use crate::replica::{CompactionStatus, LogMatch, Replica, UnverifiedLeader};
use crate::role::Role;

/// A snapshot of a partition for readers.
pub struct PublishedState {
    /// The log as of the last step that changed it.
    pub view: LogView,
    /// A reader between this offset and the log start has missed no record, because those offsets
    /// lie in a gap. It continues at the log start. Only a leader knows the gaps.
    pub lowest_position: Offset,
    /// Readers may see the records below this offset.
    pub high_watermark: Offset,
    /// See [`Replica::commit_mark`].
    pub commit_mark: Offset,
    /// Readers of committed records may see those below this offset.
    pub last_stable_offset: Offset,
    /// Whether the log remembers any transaction.
    pub has_transactions: bool,
    /// The producer id of the open transaction that holds back `last_stable_offset`.
    pub blocking_producer: Option<i64>,
    /// All records below this offset are synced to the disk.
    pub synced_end: Offset,
    /// The epoch in which this broker leads; `None` if it does not.
    pub leading_epoch: Option<LeaderEpoch>,
    /// Like `leading_epoch`, but set only once the high watermark may be served to readers.
    pub serving_epoch: Option<LeaderEpoch>,
    /// The epoch of the replica's role, as leader or follower.
    pub role_epoch: LeaderEpoch,
    /// For a follower, how its log compares with the leader's in `role_epoch`.
    pub log_match: LogMatch,
    /// For a follower with records above its high watermark, the monotonic time since which that
    /// has not advanced. The shard sets it.
    pub uncommitted_since_ms: Option<u64>,
    /// While a transaction is open, the monotonic time since which the last stable offset has not
    /// advanced. The shard sets it.
    pub unstable_since_ms: Option<u64>,
    /// Set while the replica leads but no other replica has confirmed its log, which may be a stale
    /// copy.
    pub unverified: Option<UnverifiedLeader>,
    /// See [`Replica::is_recovering`].
    pub is_recovering: bool,
    /// Bytes on disk.
    pub size_bytes: u64,
    /// Bytes appended since the log was opened, as leader or follower.
    pub appended_bytes: u64,
    /// Segments on disk.
    pub segment_count: usize,
    /// All records below this offset are in sealed segments.
    pub sealed_end: Offset,
    pub compaction: CompactionStatus,
    /// See [`Replica::stopped_revision`].
    pub stopped_revision: Option<Revision>,
}

impl PublishedState {
    /// Returns the log's end if this broker leads. Unlike the high watermark, it covers the records
    /// that were acknowledged with `acks=1`.
    pub fn leader_end(&self) -> Option<PartitionEnd> {
        let has_records = self.view.log_start() < self.view.end();
        Some(PartitionEnd {
            offset: if has_records {
                self.view.end()
            } else {
                Offset::ZERO
            },
            leader_epoch: self.serving_epoch?,
        })
    }

    pub fn of(replica: &Replica, role: &Role) -> PublishedState {
        let log = replica.log();
        let view = replica.view();
        let bounds = match role {
            Role::Lead { offsets, .. } => offsets.bounds.as_deref(),
            Role::Follow { .. } => None,
        };
        let log_start = view.log_start();
        PublishedState {
            view,
            lowest_position: bounds.map_or(log_start, |it| it.lowest_position(log_start)),
            high_watermark: replica.high_watermark(),
            commit_mark: replica.commit_mark(),
            last_stable_offset: replica.last_stable_offset(),
            has_transactions: !log.transactions().is_empty(),
            blocking_producer: log
                .transactions()
                .oldest_first()
                .next()
                .filter(|open| open.first_offset <= replica.last_stable_offset())
                .map(|open| open.producer_id),
            synced_end: log.synced_end(),
            leading_epoch: role.leading_epoch(),
            serving_epoch: replica.leader_epoch(),
            role_epoch: role.epoch(),
            log_match: replica.log_match(),
            uncommitted_since_ms: None,
            unstable_since_ms: None,
            unverified: replica.unverified_leader(),
            is_recovering: replica.is_recovering(),
            size_bytes: log.size_bytes(),
            appended_bytes: log.appended_bytes(),
            segment_count: log.segment_count(),
            sealed_end: log.sealed_end(),
            compaction: replica.compaction_status(),
            stopped_revision: replica.stopped_revision(),
        }
    }
}
