//! The tier's status, for health checks, metrics and `tier status`.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use headwater_log::PartitionKey;

use crate::store::with_remedy;
use crate::{CompactionStatus, Failure, Hold, StoreError, TierError};

/// Maximum number of partition errors kept for reporting. Further ones are only logged.
const PARTITION_ERRORS_MAX: usize = 100;

/// The tier's status. Updated by the tier's users and read by the reporting APIs.
#[derive(Default)]
pub struct TierState(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    status: TierStatusSnapshot,
    /// The compacted partitions that this broker leads.
    compaction: BTreeMap<PartitionKey, CompactionStatus>,
    /// Success of one kind of request does not clear another's failure.
    requests: BTreeMap<RequestKind, RequestHistory>,
    /// Whether the store has ever passed the capability probe. Nothing is written until it has.
    is_probed: bool,
    /// The store returned a permanent error, so the capability probe must run again.
    needs_probe: bool,
    /// Monotonic time since which the bucket lacks committed offsets of this broker's groups.
    offsets_pending_since_ms: Option<u64>,
}

#[derive(Default)]
struct RequestHistory {
    failing_since_ms: Option<i64>,
    last_request_ms: i64,
}

impl Inner {
    /// Returns the start of the oldest current failure.
    fn failing_since_ms(&self) -> Option<i64> {
        let histories = self.requests.values();
        histories.filter_map(|it| it.failing_since_ms).min()
    }
}

/// A kind of store request, whose health is tracked separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RequestKind {
    /// Read, stat and list.
    Read,
    /// Write and delete.
    Write,
    /// Multipart upload. Clouds have separate permissions for it, and proxies have size limits.
    Multipart,
}

/// Sealed segments that are not yet in the tier.
#[derive(Clone, Copy, Debug, Default)]
pub struct Backlog {
    pub bytes: u64,
    pub segments: u64,
    /// Append time of the newest record in the oldest segment.
    pub since_ms: Option<i64>,
    /// The total size of the segments that cannot be uploaded yet, and so are not part of the
    /// backlog.
    pub active_bytes: u64,
}

/// The recent rates of a store that is slower than the producers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shortfall {
    pub uploaded_bytes_per_second: u64,
    /// The rate at which the data that awaits upload grows. Never zero.
    pub growth_bytes_per_second: u64,
}

impl Backlog {
    pub(crate) fn plus(self, other: Backlog) -> Backlog {
        Backlog {
            bytes: self.bytes + other.bytes,
            active_bytes: self.active_bytes + other.active_bytes,
            segments: self.segments + other.segments,
            since_ms: self.since_ms.into_iter().chain(other.since_ms).min(),
        }
    }
}

/// The partitions with a change that has not reached the tier within the recovery point, the
/// configured maximum delay.
#[derive(Clone, Copy, Debug)]
pub struct MissedRecoveryPoint {
    pub partition_count: usize,
    /// The partition with the oldest such change.
    pub oldest: PartitionKey,
    /// Time of that change, in milliseconds since the Unix epoch.
    pub since_ms: i64,
}

/// A snapshot of the tier's status.
#[derive(Clone, Debug, Default)]
pub struct TierStatusSnapshot {
    /// Time of the last successful request, in milliseconds since the Unix epoch.
    pub last_success_ms: Option<i64>,
    /// Start of the current failure, if requests are failing.
    pub failing_since_ms: Option<i64>,
    /// The last error and its time.
    pub last_error: Option<(String, i64)>,
    /// The reason why the store failed the last capability probe.
    pub unusable_reason: Option<String>,
    /// The cluster that has adopted this cluster's objects.
    pub fenced_by: Option<String>,
    /// Whether another process of this cluster has taken ownership of the objects.
    pub superseded: bool,
    /// Holds placed by clusters that were restored from this cluster's objects and still read them.
    /// Nothing is deleted from the tier while a hold exists.
    pub holds: Vec<Hold>,
    /// Partitions that cannot be uploaded, with the reason.
    pub blocked: BTreeMap<PartitionKey, Failure>,
    /// Number of segments being uploaded or waiting for their manifest, for each partition that has
    /// any.
    pub uploading: BTreeMap<PartitionKey, usize>,
    /// Bytes of sealed segments that are not yet in the tier.
    pub backlog_bytes: u64,
    /// Number of sealed segments that are not yet in the tier.
    pub backlog_segments: u64,
    /// Append time of the newest record in the oldest segment that awaits upload, in milliseconds
    /// since the Unix epoch.
    pub backlog_since_ms: Option<i64>,
    pub shortfall: Option<Shortfall>,
    pub missed_recovery_point: Option<MissedRecoveryPoint>,
    /// Whether the upload of a metadata snapshot is later than the recovery point (the configured
    /// maximum delay) allows.
    pub is_snapshot_overdue: bool,
    /// Whether the backup of committed offsets is later than the recovery point allows.
    pub is_offset_backup_overdue: bool,
    /// Unreferenced objects that the last garbage collections left, because of the grace period or
    /// a hold.
    pub garbage_objects: u64,
}

impl TierState {
    pub fn status(&self) -> TierStatusSnapshot {
        self.lock().status.clone()
    }

    /// Returns `None` unless this broker compacts the partition's objects.
    pub fn compaction(&self, key: PartitionKey) -> Option<CompactionStatus> {
        self.lock().compaction.get(&key).cloned()
    }

    /// Returns some of the partitions whose compaction fails or cannot decode a batch.
    pub fn stuck_compactions(&self) -> Vec<(PartitionKey, CompactionStatus)> {
        let inner = self.lock();
        let statuses = inner.compaction.iter();
        statuses
            .filter(|(_, status)| status.error.is_some() || status.first_unreadable.is_some())
            .take(PARTITION_ERRORS_MAX)
            .map(|(key, status)| (*key, status.clone()))
            .collect()
    }

    pub(crate) fn set_compaction(&self, statuses: BTreeMap<PartitionKey, CompactionStatus>) {
        self.lock().compaction = statuses;
    }

    /// Records a successful request.
    pub fn record_success(&self, request_kind: RequestKind, wall_ms: i64) {
        let mut inner = self.lock();
        inner.status.last_success_ms = Some(wall_ms);
        let history = inner.requests.entry(request_kind).or_default();
        history.last_request_ms = wall_ms;
        if history.failing_since_ms.take().is_some() {
            inner.status.failing_since_ms = inner.failing_since_ms();
            if inner.status.failing_since_ms.is_none() {
                tracing::info!("requests to the object store are succeeding again");
            }
        }
    }

    /// Records a failed request.
    pub fn record_failure(&self, request_kind: RequestKind, error: &StoreError, wall_ms: i64) {
        let mut inner = self.lock();
        inner.needs_probe |= error.is_permanent();
        if inner.status.failing_since_ms.is_none() {
            tracing::warn!(
                %error,
                "requests to the object store are failing; segments stay on the disk"
            );
        }
        let history = inner.requests.entry(request_kind).or_default();
        history.last_request_ms = wall_ms;
        history.failing_since_ms.get_or_insert(wall_ms);
        inner.status.failing_since_ms = inner.failing_since_ms();
        inner.status.last_error = Some((error.to_string(), wall_ms));
    }

    /// Returns whether store requests are failing.
    pub fn is_failing(&self) -> bool {
        self.lock().status.failing_since_ms.is_some()
    }

    /// Returns a failing request kind that has had no request for `idle_ms`. Only a probe can show
    /// whether it has recovered.
    pub(crate) fn idle_failing_kind(&self, idle_ms: i64, wall_ms: i64) -> Option<RequestKind> {
        let inner = self.lock();
        inner.requests.iter().find_map(|(&request_kind, history)| {
            let is_idle = wall_ms.saturating_sub(history.last_request_ms) >= idle_ms;
            (is_idle && history.failing_since_ms.is_some()).then_some(request_kind)
        })
    }

    /// Returns whether a store that is not failing has sent no response for `idle_ms`.
    pub(crate) fn is_silent(&self, idle_ms: u64, wall_ms: i64) -> bool {
        let status = &self.lock().status;
        let is_old = |success_ms: i64| wall_ms.abs_diff(success_ms) >= idle_ms;
        status.failing_since_ms.is_none() && status.last_success_ms.is_some_and(is_old)
    }

    /// Returns whether the store has passed the capability probe.
    pub(crate) fn is_probed(&self) -> bool {
        self.lock().is_probed
    }

    /// Returns whether the capability probe must run again.
    pub(crate) fn needs_probe(&self) -> bool {
        self.lock().needs_probe
    }

    /// Records the result of a capability probe. After a transient failure, the store's usability
    /// is unknown again.
    pub fn record_probe(&self, result: &Result<(), StoreError>) {
        let permanent = result.as_ref().err().filter(|error| error.is_permanent());
        let unusable = permanent.map(with_remedy);
        let mut inner = self.lock();
        if let Some(why) = &unusable
            && inner.status.unusable_reason.is_none()
        {
            tracing::error!(
                why,
                "the object store is unusable; nothing is written to the tier"
            );
        }
        inner.status.unusable_reason = unusable;
        inner.needs_probe &= result.is_err();
        inner.is_probed |= result.is_ok();
    }

    /// Returns whether another cluster, or another process of this one, has taken ownership of the
    /// objects.
    pub fn has_lost_ownership(&self) -> bool {
        let status = &self.lock().status;
        status.fenced_by.is_some() || status.superseded
    }

    /// Returns whether `error` means that another cluster, or another process of this one, has
    /// taken ownership of the objects. If so, records it: the tier is read-only from then on.
    pub(crate) fn record_ownership_loss(&self, error: &TierError) -> bool {
        let status = &mut self.lock().status;
        match error {
            TierError::Fenced { adopter: by } => {
                if status.fenced_by.is_none() {
                    tracing::error!(
                        by,
                        "another cluster has adopted this cluster's objects; the tier is read \
                         only"
                    );
                    status.fenced_by = Some(by.clone());
                }
                true
            }
            TierError::Superseded => {
                if !status.superseded {
                    tracing::error!(
                        "another process of this cluster has taken ownership of its objects; \
                         the tier is read only"
                    );
                    status.superseded = true;
                }
                true
            }
            _ => false,
        }
    }

    /// Returns whether another cluster has a hold on this cluster's objects, which prevents their
    /// deletion.
    pub(crate) fn is_held(&self) -> bool {
        !self.lock().status.holds.is_empty()
    }

    /// Updates the holds on this cluster's objects.
    pub(crate) fn set_holds(&self, holds: Vec<Hold>) {
        let status = &mut self.lock().status;
        match (status.holds.first(), holds.first()) {
            (None, Some(hold)) => tracing::warn!(
                by = hold.holder,
                "another cluster was restored from this cluster's objects; nothing is deleted \
                 from the tier"
            ),
            (Some(_), None) => {
                tracing::info!("all holds on the tier's objects are released; deletion resumes")
            }
            _ => {}
        }
        status.holds = holds;
    }

    /// Records why a partition cannot be uploaded. `None` clears the entry.
    pub(crate) fn set_blocked(&self, key: PartitionKey, failure: Option<&Failure>) {
        let blocked = &mut self.lock().status.blocked;
        match failure {
            None => drop(blocked.remove(&key)),
            Some(failure) if blocked.len() < PARTITION_ERRORS_MAX || blocked.contains_key(&key) => {
                blocked.insert(key, failure.clone());
            }
            Some(_) => {}
        }
    }

    pub(crate) fn set_missed_recovery_point(&self, missed: Option<MissedRecoveryPoint>) {
        self.lock().status.missed_recovery_point = missed;
    }

    /// Records whether committed offsets await their backup. `now_ms` is monotonic.
    pub fn set_offsets_pending(&self, is_pending: bool, now_ms: u64) {
        let mut inner = self.lock();
        let since_ms = inner.offsets_pending_since_ms.unwrap_or(now_ms);
        inner.offsets_pending_since_ms = is_pending.then_some(since_ms);
    }

    /// Marks the metadata snapshot and the backup of offsets as overdue if they have been pending
    /// since before `due_ms`. Both arguments are monotonic times.
    pub(crate) fn set_overdue_backups(&self, snapshot_pending_since_ms: Option<u64>, due_ms: u64) {
        let is_overdue = |since_ms: Option<u64>| since_ms.is_some_and(|ms| ms < due_ms);
        let mut inner = self.lock();
        inner.status.is_snapshot_overdue = is_overdue(snapshot_pending_since_ms);
        inner.status.is_offset_backup_overdue = is_overdue(inner.offsets_pending_since_ms);
    }

    /// Updates the upload backlog.
    pub(crate) fn set_backlog(&self, backlog: Backlog, shortfall: Option<Shortfall>) {
        let status = &mut self.lock().status;
        status.shortfall = shortfall;
        status.backlog_bytes = backlog.bytes;
        status.backlog_segments = backlog.segments;
        status.backlog_since_ms = backlog.since_ms;
    }

    /// Updates the number of objects awaiting deletion, and the uploads in flight.
    pub(crate) fn set_pending(&self, garbage: u64, uploading: BTreeMap<PartitionKey, usize>) {
        let status = &mut self.lock().status;
        status.garbage_objects = garbage;
        status.uploading = uploading;
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
