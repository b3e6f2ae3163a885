//! Opens and closes a shard's partitions, and changes their roles.

use headwater_log::planted::{self, Bug};
use headwater_log::{Log, LogEnv, LogError, PartitionKey, RecoveryReport};
use headwater_record::Offset;

use super::commit_wait::CommitWait;
use super::{ReplicaSlot, Shard, ShardHost};
use crate::replica::{Input, Replica, ReplicaConfig};
use crate::role::Role;

/// The range of a partition that is in the tier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TieredRange {
    /// First offset in the tier.
    pub start: Offset,
    /// Offset after the last one in the tier.
    pub end: Offset,
    /// The tier is compacted below this offset.
    pub first_dirty_offset: Offset,
    /// Whether the tier is on the same disk, so that local copies only waste space.
    pub eager_local_deletion: bool,
}

impl From<TieredRange> for Input {
    fn from(range: TieredRange) -> Input {
        Input::Tiered {
            start: range.start,
            end: range.end,
            first_dirty_offset: range.first_dirty_offset,
            eager_local_deletion: range.eager_local_deletion,
        }
    }
}

/// A request to open a replica, creating its log if necessary.
pub struct OpenReplica {
    pub key: PartitionKey,
    pub config: ReplicaConfig,
    pub role: Role,
    pub tiered: Option<TieredRange>,
    /// Whether the broker shut down cleanly, so that no recovery is needed.
    pub was_clean_shutdown: bool,
}

impl<H: ShardHost> Shard<H> {
    /// Opens a replica and publishes its state. Blocking.
    pub fn open(
        &mut self,
        request: OpenReplica,
        publisher: H::Publisher,
    ) -> Result<RecoveryReport, LogError> {
        let (replica, report) = self
            .open_replica(&request)
            .inspect_err(|_| self.host.publish(&publisher, None))?;
        let key = request.key;
        let slot = ReplicaSlot {
            replica,
            role: request.role.clone(),
            last_fetches: self.early_fetches.remove(&key).unwrap_or_default().1,
            publisher,
            inbox: Vec::new(),
            sync_wanted: false,
            commit_wait: CommitWait::default(),
            stable_wait: CommitWait::default(),
        };
        self.slots.insert(key, Box::new(slot));
        if let Some(tiered) = request.tiered {
            self.push_input(key, tiered.into());
        }
        self.push_input(key, request.role.into());
        self.replay_fetches(key);
        if self.storage.has_failed() {
            self.push_input(key, Input::StopWrites);
        }
        self.step_replicas();
        self.publish(key);
        Ok(report)
    }

    fn open_replica(&self, request: &OpenReplica) -> Result<(Replica, RecoveryReport), LogError> {
        let (env, now) = (self.storage.env(), self.host.now());
        let (key, config) = (request.key, &request.config.log);
        let open = || Log::open(env, key, config.clone(), now, request.was_clean_shutdown);
        let (mut log, report) = self.storage.with_reserve(open)?;
        if let Some(tiered) = request.tiered.filter(|_| report.start_lost) {
            // The log start offset was lost with its damaged file. The tier still has records older
            // than the local segments, so restore the log start from the tier.
            log.restore_start(tiered.start)?.run()?;
        }
        Ok((Replica::new(log, request.config.clone()), report))
    }

    /// Makes a replica leader or follower. The change is published immediately, because followers
    /// wait for a new leader.
    pub fn change_role(&mut self, key: PartitionKey, role: Role) {
        let Some(slot) = self.slots.get_mut(&key) else {
            return;
        };
        if slot.role.is_equivalent(&role) {
            return;
        }
        let before = std::mem::replace(&mut slot.role, role.clone());
        if let Some(leader) = before.leader() {
            self.host.stop_fetching(leader, key);
        }
        self.push_input(key, role.into());
        self.replay_fetches(key);
        self.step_replicas();
        self.publish(key);
    }

    /// Closes a replica and completes its pending requests. Its files are in use until
    /// [`ShardHost::on_files_released`].
    pub fn close(&mut self, key: PartitionKey) {
        self.has_closed = true;
        self.push_input(key, Input::StopWrites);
        self.step_replicas();
        if let Some(slot) = self.slots.remove(&key) {
            if let Some(leader) = slot.role.leader() {
                self.host.stop_fetching(leader, key);
            }
            self.host.publish(&slot.publisher, None);
            self.next_round.retain(|other| *other != key);
            // A replica that is reopened may lead in the epoch that these fetches wait for.
            if !slot.last_fetches.is_empty() {
                let now_ms = self.host.now().monotonic_ms;
                self.early_fetches.insert(key, (now_ms, slot.last_fetches));
            }
        }
    }

    /// Releases the files of closed partitions once the syncer is idle. A late write of a deleted
    /// replica's sync mark would make its successor, which starts empty, count as damaged.
    pub(super) fn release_files(&mut self) {
        let is_idle = !self.is_round_running
            && !planted::substitute(Bug::MarkOutlivesReplica, self.mark_write_pending, false);
        if self.has_closed && (is_idle || self.storage.has_failed()) {
            self.has_closed = false;
            self.host.on_files_released();
        }
    }

    /// Rejects all further requests.
    pub fn begin_stop(&mut self) {
        self.is_stopping = true;
    }

    /// Whether the shard is stopping and has completed all requests.
    pub fn is_drained(&self) -> bool {
        self.is_stopping && !self.is_round_running && self.replies.is_empty()
    }

    /// Syncs and closes all logs and the journal. Returns the first error. Blocking.
    pub fn close_all(&mut self) -> Result<(), LogError> {
        let mut result = Ok(());
        for slot in std::mem::take(&mut self.slots).into_values() {
            self.host.publish(&slot.publisher, None);
            if !self.storage.has_failed() {
                result = result.and(slot.replica.close());
            }
        }
        result?;
        let LogEnv { journal, marks, .. } = self.storage.env();
        if !self.storage.has_failed() {
            journal.close(self.index, marks)?;
        }
        marks.sync(self.index)
    }
}
