//! Decides on the compaction passes of one partition, and tracks their steps and commits.

use std::sync::Arc;

use headwater_core::compaction::CompactionPermit;
use headwater_log::planted::{self, Bug};
use headwater_log::{Now, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use super::{Action, Policy, backoff_ms};
use crate::commit::CommitJob;
use crate::compact::{
    CompactJob, CompactionPolicy, PASS_TIME_UNKNOWN, Pass, Position, Rewrite, StepOutput, Survey,
    SurveyJob,
};
use crate::error::TierError;
use crate::limits::{
    COMPACTION_ATTEMPTS_MAX, DAMAGED_PASS_RETRY_MS, PASS_IDLE_MS_MAX, SURVEY_INTERVAL_MS_MIN,
};
use crate::manifest::Head;

/// The progress of compaction in one partition's objects.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CompactionStatus {
    /// Below this offset, each key has at most one record.
    pub first_dirty_offset: Offset,
    /// Tombstones below this offset may be removed.
    pub tombstone_removal_offset: Offset,
    /// Size of the objects that no pass has covered.
    pub dirty_bytes: u64,
    /// The wall-clock time at the end of the last pass, if known.
    pub last_pass_ms: Option<i64>,
    /// A batch that cannot be decoded. All later tombstones stay.
    pub first_unreadable: Option<Offset>,
    /// The cause of the last failure, while passes keep failing.
    pub error: Option<String>,
}

/// The compaction state of one partition during one leader epoch.
#[derive(Debug)]
pub struct Compactor {
    key: PartitionKey,
    leader_epoch: LeaderEpoch,
    head: Option<Head>,
    policy: Option<CompactionPolicy>,
    is_wall_clock_suspect: bool,
    /// The latest survey, which may be of an earlier head.
    survey: Option<(SurveyJob, Survey)>,
    is_surveying: bool,
    wants_permit: bool,
    /// Until the first pass, an unreadable batch is tried again: this process may have more memory.
    has_started_pass: bool,
    /// The pass that has steps left.
    pass: Option<ActivePass>,
    /// The manifest that the running step reads, and the ids of its objects.
    step: Option<(u64, Vec<Uuid>)>,
    /// The output of the last step, until it is part of the head.
    uncommitted: Option<(Rewrite, CommitState)>,
    /// The last proposed head that replaces no entries.
    appending_head: Option<Head>,
    consecutive_failures: u32,
    retry_at_ms: u64,
    error: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CommitState {
    Ready,
    Writing,
    Proposed(Head),
}

#[derive(Debug)]
struct ActivePass {
    shared: Arc<Pass>,
    position: Position,
    /// Failed attempts of the step at `position`.
    failed_attempts: u32,
    idle_since_ms: u64,
}

impl Drop for ActivePass {
    fn drop(&mut self) {
        self.shared.cancel();
    }
}

impl Compactor {
    pub(super) fn new(key: PartitionKey, epoch: LeaderEpoch, head: Option<Head>) -> Compactor {
        Compactor {
            key,
            leader_epoch: epoch,
            head,
            policy: None,
            is_wall_clock_suspect: false,
            survey: None,
            is_surveying: false,
            wants_permit: false,
            has_started_pass: false,
            pass: None,
            step: None,
            uncommitted: None,
            appending_head: None,
            consecutive_failures: 0,
            retry_at_ms: 0,
            error: None,
        }
    }

    /// Returns the next survey or step. Call it after [`Partition::plan`](super::Partition::plan).
    /// `new_uuid` must return random UUIDs.
    pub fn plan(
        &mut self,
        now: Now,
        new_uuid: &mut dyn FnMut() -> Uuid,
        acquire: &dyn Fn() -> Option<CompactionPermit>,
    ) -> Option<Action> {
        self.wants_permit = false;
        let (policy, head) = (self.policy?, self.head?);
        let is_busy = self.is_running() || self.uncommitted.is_some();
        if is_busy || now.monotonic_ms < self.retry_at_ms {
            return None;
        }
        if self.pass.is_none() {
            if self.needs_survey(policy, now) {
                self.is_surveying = true;
                return Some(Action::Survey(SurveyJob {
                    key: self.key,
                    head,
                    config: policy.config,
                    now,
                }));
            }
            self.start_pass(policy, head, now, new_uuid, acquire);
        }
        let pass = self.pass.as_ref()?;
        let job = CompactJob {
            key: self.key,
            leader_epoch: self.leader_epoch,
            pass: pass.shared.clone(),
            manifest: head.number,
            position: pass.position,
            first_object_id: new_uuid(),
        };
        self.step = Some((head.number, job.object_ids().collect()));
        Some(Action::Compact(job))
    }

    fn needs_survey(&self, policy: CompactionPolicy, now: Now) -> bool {
        self.survey.as_ref().is_none_or(|(job, survey)| {
            let age_ms = now.monotonic_ms.saturating_sub(job.now.monotonic_ms);
            let may_have_aged = survey.young_bytes > 0 && age_ms >= SURVEY_INTERVAL_MS_MIN;
            Some(job.head) != self.head || job.config != policy.config || may_have_aged
        })
    }

    fn start_pass(
        &mut self,
        policy: CompactionPolicy,
        head: Head,
        now: Now,
        new_uuid: &mut dyn FnMut() -> Uuid,
        acquire: &dyn Fn() -> Option<CompactionPermit>,
    ) {
        let Some((_, survey)) = &mut self.survey else {
            return;
        };
        let (config, progress) = (policy.config, &mut survey.progress);
        if !self.is_wall_clock_suspect {
            progress.raise_tombstone_removal_offset(
                progress.local_tombstone_removal_offset(now, config.delete_retention_ms),
            );
        } else if config.lag_ms_min > 0 {
            return;
        }
        let unreadable = progress.unreadable_within(survey.backlog.end);
        let may_be_unblocked =
            survey.is_unreadable_gone || (unreadable.is_some() && !self.has_started_pass);
        if !may_be_unblocked && !config.is_pass_due(progress, &survey.backlog, now) {
            (self.consecutive_failures, self.error) = (0, None);
            return;
        }
        let Some(permit) = acquire() else {
            self.wants_permit = true;
            return;
        };
        self.has_started_pass = true;
        let start = progress.first_dirty_offset.max(head.start);
        let (dirty, secret) = (start..survey.backlog.end, new_uuid().as_u128());
        self.pass = Some(ActivePass {
            shared: Arc::new(Pass::new(
                policy,
                permit,
                dirty,
                progress.tombstone_removal_offset,
                secret,
            )),
            position: Position::Mapping(start),
            failed_attempts: 0,
            idle_since_ms: now.monotonic_ms,
        });
    }

    /// Records the result of a survey. `jitter` is a random number.
    pub fn on_surveyed(
        &mut self,
        job: SurveyJob,
        result: Result<Survey, TierError>,
        now: Now,
        jitter: u64,
    ) {
        self.is_surveying = false;
        match result {
            Ok(survey) => self.survey = Some((job, survey)),
            Err(error) => self.back_off(&error.to_string(), now, jitter),
        }
    }

    /// Records the result of a step.
    pub fn on_step_finished(
        &mut self,
        result: Result<StepOutput, TierError>,
        now: Now,
        jitter: u64,
    ) {
        self.step = None;
        let Some(pass) = &mut self.pass else { return };
        pass.idle_since_ms = now.monotonic_ms;
        match result {
            Ok(output) => {
                self.uncommitted = output.rewrite.map(|it| (it, CommitState::Ready));
                match output.next {
                    Some(position) => {
                        pass.position = position;
                        pass.failed_attempts = 0;
                    }
                    None => self.pass = None,
                }
            }
            Err(error) => {
                pass.failed_attempts += 1;
                let is_given_up = pass.failed_attempts >= COMPACTION_ATTEMPTS_MAX;
                self.back_off(&error.to_string(), now, jitter);
                if is_given_up {
                    self.cancel();
                }
                // Each new pass reads everything up to the damage again.
                if is_given_up && error.is_stored_damage() {
                    self.retry_at_ms = now.monotonic_ms + DAMAGED_PASS_RETRY_MS;
                }
            }
        }
    }

    /// Returns whether a pass is due but another one has the broker's permit.
    pub fn wants_permit(&self) -> bool {
        self.wants_permit
    }

    /// Returns whether the passing of time alone can create work.
    pub fn depends_on_time(&self) -> bool {
        let has_work = |(_, survey): &(SurveyJob, Survey)| {
            let dirty_bytes = survey.backlog.dirty_bytes + survey.young_bytes;
            dirty_bytes > 0 || survey.progress.first_tombstone.is_some()
        };
        self.consecutive_failures > 0 || self.survey.as_ref().is_some_and(has_work)
    }

    /// Releases the permit of a pass that cannot continue, as on a broker without a quorum.
    pub fn cancel_if_idle(&mut self, now: Now) {
        let is_idle = |pass: &ActivePass| pass.idle_since_ms + PASS_IDLE_MS_MAX < now.monotonic_ms;
        if self.step.is_none() && self.pass.as_ref().is_some_and(is_idle) {
            self.pass = None;
        }
    }

    /// Returns `None` unless the partition is compacted and has a head.
    pub fn status(&self) -> Option<CompactionStatus> {
        self.policy.and(self.head)?;
        let unknown = Survey::default();
        let survey = self.survey.as_ref().map_or(&unknown, |(_, survey)| survey);
        Some(CompactionStatus {
            first_dirty_offset: survey.progress.first_dirty_offset,
            tombstone_removal_offset: survey.progress.tombstone_removal_offset,
            dirty_bytes: survey.backlog.dirty_bytes + survey.young_bytes,
            last_pass_ms: survey.progress.last_pass_ms,
            first_unreadable: survey.progress.first_unreadable,
            error: self.error.clone(),
        })
    }

    pub(super) fn is_running(&self) -> bool {
        self.is_surveying || self.step.is_some()
    }

    pub(super) fn update_policy(&mut self, policy: &Policy) {
        let compaction = policy.compaction.filter(|_| !policy.is_cleanup_paused);
        if self.policy != compaction {
            self.cancel();
            (self.consecutive_failures, self.error, self.retry_at_ms) = (0, None, 0);
        }
        // The minimum lag was judged by a clock that may have been wrong.
        let is_clock_back = self.is_wall_clock_suspect && !policy.wall_clock_suspect;
        if is_clock_back || compaction.is_none() {
            self.survey = None;
        }
        self.policy = compaction;
        self.is_wall_clock_suspect = policy.wall_clock_suspect;
    }

    /// Adopts a new head. Returns whether it may have replaced objects.
    pub(super) fn update_head(&mut self, head: Option<Head>) -> bool {
        let previous = std::mem::replace(&mut self.head, head);
        let Some(head) = head else { return false };
        // The object at which the last pass failed may be gone.
        if previous.is_some_and(|previous| previous.start < head.start) {
            self.retry_at_ms = 0;
        }
        let is_committed =
            |(_, state): &mut (Rewrite, CommitState)| *state == CommitState::Proposed(head);
        if let Some((rewrite, _)) = self.uncommitted.take_if(is_committed) {
            (self.consecutive_failures, self.error) = (0, None);
            return !rewrite.replacements.is_empty();
        }
        if self.appending_head == Some(head) {
            return false;
        }
        // An abandoned commit has taken effect, and may have changed the entries under the pass.
        self.cancel();
        head.first_dirty_offset > Offset::ZERO
    }

    /// Returns whether a manifest is needed to give the last pass its time, from which the age of
    /// tombstones counts.
    pub(super) fn needs_pass_time(&self) -> bool {
        let lacks_time = |(job, survey): &(SurveyJob, Survey)| {
            let last_pass = survey.progress.passes.last();
            Some(job.head) == self.head
                && survey.progress.first_tombstone.is_some()
                && last_pass.is_some_and(|(_, ms)| *ms == PASS_TIME_UNKNOWN)
        };
        !self.is_wall_clock_suspect && self.survey.as_ref().is_some_and(lacks_time)
    }

    /// Returns the output that the next manifest must include.
    pub(super) fn begin_manifest(&mut self) -> Option<Rewrite> {
        let (rewrite, state) = self.uncommitted.as_mut()?;
        (*state == CommitState::Ready).then(|| {
            *state = CommitState::Writing;
            rewrite.clone()
        })
    }

    pub(super) fn on_manifest_written(&mut self, job: &CommitJob, head: Head) {
        match &mut self.uncommitted {
            Some((_, state @ CommitState::Writing)) => *state = CommitState::Proposed(head),
            _ if job.rewrite.is_none() => self.appending_head = Some(head),
            _ => {}
        }
    }

    /// Records that a manifest was not written, or that its commit was rejected or abandoned. If it
    /// had the output of a step, the pass ends, because later steps rely on that output.
    pub(super) fn on_manifest_failed(&mut self, reason: &str, now: Now, jitter: u64) {
        let is_sent = |(_, state): &(Rewrite, CommitState)| *state != CommitState::Ready;
        if self.uncommitted.as_ref().is_some_and(is_sent) {
            self.uncommitted = None;
            self.pass
                .take_if(|_| planted::substitute(Bug::TierPassSkipsStep, true, false));
            self.back_off(reason, now, jitter);
        }
    }

    /// Returns the number of the manifest whose objects the running step reads.
    pub(super) fn manifest_in_use(&self) -> Option<u64> {
        self.step.as_ref().map(|(number, _)| *number)
    }

    /// Returns the new objects that no head references yet.
    pub(super) fn objects_in_progress(&self) -> Vec<Uuid> {
        let writing = self.step.iter().flat_map(|(_, ids)| ids.iter().copied());
        let uncommitted = self.uncommitted.iter().flat_map(|(it, _)| it.object_ids());
        let ids = writing.chain(uncommitted).collect();
        planted::substitute(Bug::SweepForgetsCompacted, ids, Vec::new())
    }

    fn back_off(&mut self, reason: &str, now: Now, jitter: u64) {
        self.retry_at_ms = now.monotonic_ms + backoff_ms(self.consecutive_failures, jitter);
        self.consecutive_failures = self.consecutive_failures.saturating_add(1);
        if self.consecutive_failures >= COMPACTION_ATTEMPTS_MAX {
            self.error = Some(reason.to_owned());
        }
    }

    fn cancel(&mut self) {
        self.pass = None;
        self.uncommitted = None;
    }
}
