//! The leader role: replicates the log and advances the commit index.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::planted::{self, Bug};

use super::entry::Payload;
use super::message::Body;
use super::peer_timestamps::PeerTimestamps;
use super::propose::Speculation;
use super::transfer::Transfer;
use super::{Context, Quorum, Role};
use crate::ids::BrokerId;
use crate::limits::{
    QUORUM_APPEND_BYTES_MAX, QUORUM_HEARTBEAT_MS, QUORUM_INSTALL_MS, QUORUM_SESSION_MS,
};
use crate::metadata::MetadataError;

/// The volatile state of a leader.
#[derive(Clone, Debug)]
pub(super) struct LeaderState {
    pub(super) elected_at_ms: u64,
    /// Index of this term's no-op entry. Committing it commits all earlier entries.
    pub(super) term_start_index: u64,
    pub(super) followers: BTreeMap<BrokerId, Follower>,
    /// Time of the last proposal to fence or retire each broker.
    pub(super) removal_proposed_ms: BTreeMap<BrokerId, u64>,
    /// Index of the last entry that fenced each broker before its session had expired.
    pub(super) early_fence_indexes: BTreeMap<BrokerId, u64>,
    /// The image after the last command that this leader appended.
    pub(super) speculation: Option<Speculation>,
    pub(super) transfer: Option<Transfer>,
    /// The target of the last transfer that timed out, and the time of the timeout.
    pub(super) failed_transfer: Option<(BrokerId, u64)>,
}

/// The leader's replication state for one follower.
#[derive(Clone, Debug)]
pub(super) struct Follower {
    /// The highest index known to match the leader's log.
    pub(super) match_index: u64,
    /// The next index to send.
    next_index: u64,
    /// The commit index last sent.
    sent_commit_index: u64,
    pub(super) last_sent_ms: Option<u64>,
    /// Send time of a snapshot that is not yet acknowledged.
    pub(super) snapshot_sent_ms: Option<u64>,
    /// Send time of the last snapshot that the follower requested.
    requested_snapshot_sent_ms: Option<u64>,
}

/// A voter's progress as seen by the leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Progress {
    /// Arrival of the voter's last response, by the leader's monotonic clock.
    pub responded_ms: Option<u64>,
    /// Number of committed entries that the voter lacks. `None` until it has acknowledged an entry
    /// to this leader.
    pub lag: Option<u64>,
}

impl Quorum {
    pub(super) fn progress(&self, context: &Context) -> BTreeMap<BrokerId, Progress> {
        let Role::Leader(leader_state) = &self.role else {
            return BTreeMap::new();
        };
        let progress = |id: BrokerId| {
            let (responded_ms, match_index) = if id == self.id {
                (Some(context.now_ms), Some(self.commit_index))
            } else {
                let match_index = leader_state
                    .followers
                    .get(&id)
                    .map(|follower| follower.match_index);
                (
                    self.responded_ms(id),
                    match_index.filter(|match_index| *match_index > 0),
                )
            };
            let lag = match_index.map(|match_index| self.commit_index.saturating_sub(match_index));
            (id, Progress { responded_ms, lag })
        };
        self.log.voters().all().into_iter().map(progress).collect()
    }

    pub(super) fn become_leader(&mut self, context: &Context) {
        let noop = self.log.push(self.hard_state.term(), Payload::Noop);
        self.leader = Some(self.id);
        self.role = Role::Leader(LeaderState {
            elected_at_ms: context.now_ms,
            term_start_index: noop.index,
            followers: BTreeMap::new(),
            removal_proposed_ms: BTreeMap::new(),
            early_fence_indexes: BTreeMap::new(),
            speculation: None,
            transfer: None,
            failed_transfer: None,
        });
    }

    /// Handles a follower's response to an append or snapshot.
    pub(super) fn handle_append_response(
        &mut self,
        context: &Context,
        from: BrokerId,
        term: u64,
        match_index: u64,
        is_rejected: bool,
    ) {
        if term > self.hard_state.term() {
            return self.enter_term(context, term);
        }
        let Role::Leader(leader_state) = &mut self.role else {
            return;
        };
        let Some(follower) = leader_state.followers.get_mut(&from) else {
            return;
        };
        if term < self.hard_state.term() {
            return;
        }
        if !is_rejected {
            // In response to a snapshot, a follower reports its own commit index. That can be
            // beyond the end of this log, if most brokers' disks were restored from old copies.
            // Ignore such a response.
            if match_index > self.log.last().index {
                return;
            }
            follower.match_index = follower.match_index.max(match_index);
            follower.next_index = follower.next_index.max(match_index + 1);
            follower.snapshot_sent_ms = None;
        } else if follower.snapshot_sent_ms.is_none() || match_index >= self.log.start().index {
            // A follower that has reached the log's start needs no snapshot. If it was sent one,
            // its response was lost.
            follower.snapshot_sent_ms = None;
            // `match_index` may drop below a previously acknowledged index, because the follower's
            // disk may have been restored from an old copy.
            follower.match_index = follower.match_index.min(match_index);
            follower.next_index = match_index.saturating_add(1);
        }
    }

    /// Sends a snapshot to a follower whose image has diverged. It repeats its request until it has
    /// one, so the request is ignored while this leader has committed entries left to apply.
    pub(super) fn handle_snapshot_request(
        &mut self,
        context: &Context,
        from: BrokerId,
        term: u64,
    ) -> Result<(), MetadataError> {
        let is_ready = term == self.hard_state.term() && self.is_leader_up_to_date();
        let Role::Leader(leader_state) = &mut self.role else {
            return Ok(());
        };
        let is_due = |follower: &&mut Follower| {
            let sent_ms = follower.requested_snapshot_sent_ms;
            is_ready
                && sent_ms.is_none_or(|ms| context.now_ms.saturating_sub(ms) >= QUORUM_INSTALL_MS)
        };
        if let Some(follower) = leader_state.followers.get_mut(&from).filter(is_due) {
            follower.requested_snapshot_sent_ms = Some(context.now_ms);
            let snapshot = self.log.snapshot(self.applied_index, &self.image)?;
            self.send(context, from, term, Body::InstallSnapshot(snapshot));
        }
        Ok(())
    }

    /// Whether this broker leads, and its image includes every entry that any leader has committed.
    pub(super) fn is_leader_up_to_date(&self) -> bool {
        matches!(&self.role, Role::Leader(leader_state)
            if self.applied_index >= self.commit_index.max(leader_state.term_start_index))
    }

    /// Advances the commit index to the highest index that a majority has persisted, provided that
    /// this entry is from the current term. Entries of earlier terms could still be overwritten
    /// (section 5.4.2 of the Raft paper).
    pub(super) fn advance_commit_index(&mut self) {
        let Role::Leader(leader_state) = &self.role else {
            return;
        };
        let match_index = |broker: BrokerId| match leader_state.followers.get(&broker) {
            _ if broker == self.id => self.log.last().index,
            Some(follower) => follower.match_index,
            None => 0,
        };
        let majority_index = self.log.voters().majority_value(match_index);
        let is_of_this_term = majority_index >= leader_state.term_start_index;
        if planted::substitute(Bug::CommitsEarlierTerm, is_of_this_term, true) {
            self.commit_index = self.commit_index.max(majority_index);
        }
    }

    /// Sends missing entries and periodic heartbeats to all other brokers.
    pub(super) fn replicate(&mut self, context: &Context) -> Result<(), MetadataError> {
        let Role::Leader(leader_state) = &self.role else {
            return Ok(());
        };
        let mut others: BTreeSet<BrokerId> = self.image.brokers().map(|broker| broker.id).collect();
        others.extend(self.log.voters().all());
        // Include retired brokers that still run, so that they learn of their retirement.
        let is_alive = |id: &&BrokerId| {
            self.peer_timestamps
                .get(id)
                .and_then(PeerTimestamps::received_ms)
                .is_some_and(|ms| context.now_ms.saturating_sub(ms) < QUORUM_SESSION_MS)
        };
        others.extend(leader_state.followers.keys().filter(is_alive));
        others.remove(&self.id);
        for to in others {
            if let Some(body) = self.next_message_for(context, to)? {
                self.send(context, to, self.hard_state.term(), body);
            }
        }
        Ok(())
    }

    fn next_message_for(
        &mut self,
        context: &Context,
        to: BrokerId,
    ) -> Result<Option<Body>, MetadataError> {
        let Role::Leader(leader_state) = &mut self.role else {
            return Ok(None);
        };
        let last = self.log.last();
        let follower = leader_state.followers.entry(to).or_insert(Follower {
            match_index: 0,
            // Assume that the follower is up to date. If it is not, it rejects the append and
            // `next_index` is lowered.
            next_index: last.index + 1,
            sent_commit_index: 0,
            last_sent_ms: None,
            snapshot_sent_ms: None,
            requested_snapshot_sent_ms: None,
        });
        let now_ms = context.now_ms;
        let has_elapsed = |since_ms: Option<u64>, after_ms: u64| {
            since_ms.is_none_or(|since_ms| now_ms.saturating_sub(since_ms) >= after_ms)
        };
        let heartbeat_due = has_elapsed(follower.last_sent_ms, QUORUM_HEARTBEAT_MS);
        let is_installing = !has_elapsed(follower.snapshot_sent_ms, QUORUM_INSTALL_MS)
            && follower.snapshot_sent_ms.is_some();
        let has_updates =
            follower.next_index <= last.index || follower.sent_commit_index < self.commit_index;
        if !heartbeat_due && (is_installing || !has_updates) {
            return Ok(None);
        }
        follower.last_sent_ms = Some(now_ms);
        let previous = self.log.position(follower.next_index - 1);
        let previous = if is_installing { Some(last) } else { previous };
        let Some(previous) = previous else {
            follower.snapshot_sent_ms = Some(now_ms);
            let snapshot = self.log.snapshot(self.applied_index, &self.image)?;
            return Ok(Some(Body::InstallSnapshot(snapshot)));
        };
        let entries = self
            .log
            .entries_from(previous.index + 1, QUORUM_APPEND_BYTES_MAX);
        if !is_installing {
            follower.next_index += entries.len() as u64;
            follower.sent_commit_index = self.commit_index;
        }
        Ok(Some(Body::Append {
            prev_log: previous,
            entries,
            commit_index: self.commit_index,
        }))
    }
}
