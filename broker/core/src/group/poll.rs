//! Turns one `Poll` call into the same coordinator requests that any gRPC member sends (ADR 49).
//!
//! A call commits the positions in the client's [`PollCursor`], renews the session, and adopts the
//! current assignment. It commits offsets and releases partitions only as far as that cursor
//! confirms them. So it is safe if a call is repeated, or arrives after later calls.

mod cursor;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

pub use self::cursor::PollCursor;
use self::cursor::Position;
use super::{
    Assignment, Caller, CommitCondition, CommittedOffset, GroupEpoch, Join, Progress, Rejection,
    Request, Response,
};

/// Maximum number of joins in one call. A delayed call of the same member can fence the first join,
/// so the call tries again. Without a limit, two members with the same id would fence each other
/// forever.
const JOINS_MAX: u32 = 2;

/// The position at which a group starts in a partition without a committed offset.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Start {
    /// The start position that the `Poll` request specifies.
    Requested,
    /// The log start, because the partition was added after the group subscribed.
    Earliest,
}

/// The next action of a call.
#[derive(Debug)]
pub enum PollStep {
    /// Send this to the coordinator, and pass the result to [`PollCall::on_result`].
    Request(Request),
    /// Look up these positions, and pass those that are found to [`PollCall::on_resolved`].
    Resolve(Vec<(PartitionKey, Start)>),
    /// Read at the cursor's positions. Then respond, or [renew](PollCall::renew) the session.
    Read,
    /// Respond without records: the client must confirm a revocation, or the member has left.
    Respond,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Phase {
    Join,
    Commit(CommitCondition),
    Heartbeat,
    Leave,
    FetchOffsets,
    Resolve(Vec<(PartitionKey, Start)>),
    /// Commits the start positions that were just looked up. Without this commit, a repeated call
    /// would look them up again, and could start at a later log end.
    CommitStart(Vec<(PartitionKey, Offset)>),
    Read,
    Respond,
}

#[derive(Debug)]
pub struct PollCall {
    pub cursor: PollCursor,
    join: Join,
    is_leaving: bool,
    /// The assignment epoch in the cursor that the client sent. The client has seen all revocations
    /// up to this epoch, so heartbeats may release those partitions.
    confirmed_epoch: GroupEpoch,
    phase: Phase,
    join_count: u32,
    has_heartbeat: bool,
    has_expired: bool,
    was_replaced: bool,
}

impl PollCall {
    /// The cursor's member id and epoch replace those in `join`.
    pub fn new(cursor: PollCursor, join: Join, is_leaving: bool) -> PollCall {
        let mut call = PollCall {
            confirmed_epoch: cursor.epoch,
            cursor,
            join,
            is_leaving,
            phase: Phase::Join,
            join_count: 0,
            has_heartbeat: false,
            has_expired: false,
            was_replaced: false,
        };
        if call.cursor.has_joined_with(&call.join) {
            call.phase = call.commit_phase();
        }
        call
    }

    /// Whether the member was no longer in the group, so that its positions were not committed.
    pub fn has_expired(&self) -> bool {
        self.has_expired
    }

    /// Whether another call had joined with the member's id.
    pub fn was_replaced(&self) -> bool {
        self.was_replaced
    }

    /// Returns the request that leaves the group again, if this call has joined it. It is used when
    /// a member's first call fails.
    pub fn undo_join(&self) -> Option<Request> {
        (self.join_count > 0).then(|| Request::Leave(self.caller(self.confirmed_epoch)))
    }

    /// Whether the client must confirm a new assignment. The call must then not wait for records,
    /// because another member may be waiting for that confirmation.
    pub fn is_reassigned(&self) -> bool {
        self.cursor.epoch != self.confirmed_epoch
    }

    /// Returns the next action. It stays the same until its result is passed in, so a failed
    /// request can be retried.
    pub fn step(&self) -> PollStep {
        let commit = |offsets: &[(PartitionKey, Offset)], condition| Request::Commit {
            caller: Some(self.caller(self.cursor.epoch)),
            offsets: offsets
                .iter()
                .map(|(key, offset)| (*key, CommittedOffset::at(*offset)))
                .collect(),
            condition,
        };
        PollStep::Request(match &self.phase {
            Phase::Join => Request::Join(Box::new(Join {
                member: self.cursor.member.clone(),
                epoch: self.confirmed_epoch,
                ..self.join.clone()
            })),
            Phase::Commit(condition) => commit(&self.cursor.uncommitted(*condition), *condition),
            Phase::Heartbeat => Request::Heartbeat(self.caller(self.confirmed_epoch)),
            Phase::Leave => Request::Leave(self.caller(self.confirmed_epoch)),
            Phase::FetchOffsets => Request::FetchOffsets {
                partitions: Some(self.cursor.unknown_positions().collect()),
                requires_stable: true,
            },
            Phase::CommitStart(offsets) => commit(offsets, CommitCondition::First),
            Phase::Resolve(starts) => return PollStep::Resolve(starts.clone()),
            Phase::Read => return PollStep::Read,
            Phase::Respond => return PollStep::Respond,
        })
    }

    /// Advances the call with the result of a request. If the call cannot handle a rejection, it
    /// returns the rejection and stays at the same step.
    pub fn on_result(&mut self, result: Result<Response, Rejection>) -> Result<(), Rejection> {
        self.phase = match (self.phase.clone(), result) {
            (_, Err(rejection)) => self.on_rejection(rejection)?,
            (Phase::Join, Ok(Response::Joined { join_epoch, .. })) => self.on_joined(join_epoch),
            (Phase::Commit(condition), Ok(Response::Partitions(results))) => {
                results.into_iter().try_for_each(ignore_if_outdated)?;
                self.cursor.mark_committed(condition);
                self.commit_phase()
            }
            (Phase::Heartbeat, Ok(Response::Heartbeat(assignment))) => {
                self.on_heartbeat(assignment)
            }
            (Phase::Leave, Ok(Response::Done)) => Phase::Respond,
            (Phase::FetchOffsets, Ok(Response::Offsets(offsets))) => self.on_offsets(offsets),
            (Phase::CommitStart(offsets), Ok(Response::Partitions(results))) => {
                for ((key, offset), result) in offsets.into_iter().zip(results) {
                    if result.is_ok() {
                        self.cursor.set(key, Position::Committed(offset));
                    }
                    ignore_if_outdated(result)?;
                }
                Phase::Read
            }
            // The response does not match the request. It may come from another broker, so return
            // an error instead of panicking.
            (_, Ok(_)) => return Err(Rejection::NotCoordinator),
        };
        Ok(())
    }

    pub fn on_resolved(&mut self, offsets: Vec<(PartitionKey, Offset)>) {
        self.phase = if offsets.is_empty() {
            Phase::Read
        } else {
            Phase::CommitStart(offsets)
        };
    }

    /// Continues with a heartbeat, after a read has found no records.
    pub fn renew(&mut self) {
        self.phase = Phase::Heartbeat;
    }

    fn caller(&self, epoch: GroupEpoch) -> Caller {
        Caller {
            member: self.cursor.member.clone(),
            instance: None,
            join_epoch: self.cursor.join_epoch,
            epoch,
        }
    }

    fn commit_phase(&self) -> Phase {
        let conditions = [CommitCondition::Always, CommitCondition::NotBehind];
        let is_due = |condition: &CommitCondition| !self.cursor.uncommitted(*condition).is_empty();
        match conditions.into_iter().find(is_due) {
            Some(condition) => Phase::Commit(condition),
            None if self.is_leaving => Phase::Leave,
            None => Phase::Heartbeat,
        }
    }

    fn on_rejection(&mut self, rejection: Rejection) -> Result<Phase, Rejection> {
        let has_expired = match rejection {
            Rejection::UnknownMember { .. } | Rejection::GroupNotFound { .. } => true,
            // Another `Poll` call has joined with this member id. The client is not using the
            // cursor from that call, for example because the response was lost.
            Rejection::StaleConnection { .. } => false,
            _ => return Err(rejection),
        };
        self.has_expired |= has_expired;
        self.was_replaced |= !has_expired;
        if has_expired && self.is_leaving {
            Ok(Phase::Respond)
        } else if self.has_heartbeat {
            // This call's heartbeat has already succeeded. So the rejection means that a newer call
            // of the same member has left or rejoined the group since. Do not join again, which
            // would undo that newer call.
            self.cursor.forget(|_| true);
            Ok(Phase::Respond)
        } else if self.join_count < JOINS_MAX {
            Ok(Phase::Join)
        } else {
            Err(rejection)
        }
    }

    fn on_joined(&mut self, join_epoch: GroupEpoch) -> Phase {
        self.join_count += 1;
        // A join normally gets a higher epoch than the cursor has. If it does not, the
        // coordinator's log has lost records and the coordinator is issuing old epochs again. The
        // cursor's assignment is then invalid, so discard it.
        if self.cursor.epoch >= join_epoch {
            (self.cursor.epoch, self.confirmed_epoch) = Default::default();
            self.cursor.positions.clear();
        }
        self.cursor.record_join(&self.join, join_epoch);
        self.commit_phase()
    }

    fn on_heartbeat(&mut self, assignment: Option<Assignment>) -> Phase {
        self.has_heartbeat = true;
        // A deposed coordinator may respond with an older assignment.
        if let Some(assignment) = assignment.filter(|it| it.epoch > self.cursor.epoch) {
            // Look up all positions again: between this member's previous assignment and the new
            // one, another member may have owned a partition and advanced its offset. Dropping the
            // cursor's positions is safe, because they are all committed.
            let unknown = |key: PartitionKey| (key, Position::Unknown);
            let positions: BTreeMap<_, _> =
                assignment.partitions.into_iter().map(unknown).collect();
            let is_revoked = |key: &PartitionKey| !positions.contains_key(key);
            let has_revoked = self.cursor.positions.keys().any(is_revoked);
            self.cursor.epoch = assignment.epoch;
            self.cursor.positions = positions;
            if planted::substitute(Bug::PollReleasesEarly, false, true) {
                self.confirmed_epoch = assignment.epoch;
                return Phase::Heartbeat;
            }
            if has_revoked {
                return Phase::Respond;
            }
        }
        match self.cursor.unknown_positions().next() {
            Some(_) => Phase::FetchOffsets,
            None => Phase::Read,
        }
    }

    fn on_offsets(&mut self, offsets: Vec<(PartitionKey, Progress)>) -> Phase {
        let mut starts = Vec::new();
        for (key, progress) in offsets {
            match progress.without_sentinel() {
                // Start at the group's committed offset. Store it as `Advanced`, which means that
                // this member has yet to commit it. The next call then commits the offset even if
                // no records were read.
                Progress::Committed(it) => self.cursor.set(key, Position::Advanced(it.offset)),
                Progress::NoOffset => starts.push((key, Start::Requested)),
                Progress::NewPartition => starts.push((key, Start::Earliest)),
                Progress::Pending => {}
            }
        }
        if starts.is_empty() {
            Phase::Read
        } else {
            Phase::Resolve(starts)
        }
    }
}

/// Ignores the rejection of an offset that a later commit or assignment has made obsolete.
fn ignore_if_outdated(result: Result<(), Rejection>) -> Result<(), Rejection> {
    match result {
        Err(
            Rejection::OffsetSuperseded
            | Rejection::NotAssigned { .. }
            | Rejection::StaleEpoch { .. }
            | Rejection::UnknownPartition { .. },
        ) => Ok(()),
        result => result,
    }
}
