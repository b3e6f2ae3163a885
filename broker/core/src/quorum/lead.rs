//! The leader role: replicates the log and advances the commit index.

use std::collections::{BTreeMap, BTreeSet};

use super::contact::Contact;
use super::entry::Payload;
use super::message::Body;
use super::transfer::Transfer;
use super::{Context, Quorum, Role};
use crate::ids::BrokerId;
use crate::limits::{
    QUORUM_APPEND_BYTES_MAX, QUORUM_BEAT_MS, QUORUM_INSTALL_MS, QUORUM_SESSION_MS,
};

/// The volatile state of a leader.
pub(super) struct Leading {
    pub(super) since_ms: u64,
    /// Index of this term's no-op entry. Committing it commits all earlier entries.
    pub(super) begun: u64,
    pub(super) followers: BTreeMap<BrokerId, Follower>,
    /// Time of the last proposal to fence or retire each broker.
    pub(super) judged_ms: BTreeMap<BrokerId, u64>,
    /// Time of the last proposal to raise the feature level.
    pub(super) raise_proposed_ms: Option<u64>,
    pub(super) transfer: Option<Transfer>,
    /// The target of the last transfer that timed out, and the time of the timeout.
    pub(super) failed_transfer: Option<(BrokerId, u64)>,
}

/// The leader's replication state for one follower.
pub(super) struct Follower {
    /// The highest index known to match the leader's log.
    pub(super) has: u64,
    /// The next index to send.
    next: u64,
    /// The commit index last sent.
    told: u64,
    sent_ms: Option<u64>,
    /// Send time of a snapshot that is not yet acknowledged.
    installing_since_ms: Option<u64>,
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
        let Role::Leader(leading) = &self.role else {
            return BTreeMap::new();
        };
        let progress = |id: BrokerId| {
            let (responded_ms, has) = match id == self.own {
                true => (Some(context.now_ms), Some(self.committed)),
                false => {
                    let has = leading.followers.get(&id).map(|follower| follower.has);
                    (self.responded_ms(id), has.filter(|has| *has > 0))
                }
            };
            let lag = has.map(|has| self.committed.saturating_sub(has));
            (id, Progress { responded_ms, lag })
        };
        self.log.voters().all().into_iter().map(progress).collect()
    }

    pub(super) fn lead(&mut self, context: &Context) {
        let begun = self.log.push(self.ballot.term(), Payload::Begin);
        self.leader = Some(self.own);
        self.role = Role::Leader(Leading {
            since_ms: context.now_ms,
            begun: begun.index,
            followers: BTreeMap::new(),
            judged_ms: BTreeMap::new(),
            raise_proposed_ms: None,
            transfer: None,
            failed_transfer: None,
        });
    }

    /// Handles a follower's response to an append or snapshot.
    pub(super) fn appended(
        &mut self,
        context: &Context,
        from: BrokerId,
        term: u64,
        has: u64,
        is_refused: bool,
    ) {
        if term > self.ballot.term() {
            return self.enter(context, term);
        }
        let Role::Leader(leading) = &mut self.role else {
            return;
        };
        let Some(follower) = leading.followers.get_mut(&from) else {
            return;
        };
        if term < self.ballot.term() {
            return;
        }
        if !is_refused {
            follower.has = follower.has.max(has);
            follower.next = follower.next.max(has + 1);
            follower.installing_since_ms = None;
        } else if follower.installing_since_ms.is_none() {
            // This may go below an earlier acknowledgement, because the follower's disk may have
            // been restored from an old copy.
            follower.has = follower.has.min(has);
            follower.next = has + 1;
        }
    }

    /// Advances the commit index to what a majority has persisted, provided that includes an entry
    /// of the current term. Entries of earlier terms could still be overwritten (section 5.4.2 of
    /// the Raft paper).
    pub(super) fn commit(&mut self) {
        let Role::Leader(leading) = &self.role else {
            return;
        };
        let has = |broker: BrokerId| match leading.followers.get(&broker) {
            _ if broker == self.own => self.log.last().index,
            Some(follower) => follower.has,
            None => 0,
        };
        let reached = self.log.voters().reached(has);
        if reached >= leading.begun {
            self.committed = self.committed.max(reached);
        }
    }

    /// Sends missing entries and periodic heartbeats to all other brokers.
    pub(super) fn spread(&mut self, context: &Context) {
        let Role::Leader(leading) = &self.role else {
            return;
        };
        let mut others: BTreeSet<BrokerId> = self.image.brokers().map(|broker| broker.id).collect();
        others.extend(self.log.voters().all());
        // Include retired brokers that still run, so that they learn of their retirement.
        let is_heard = |id: &&BrokerId| {
            let heard_ms = self.contacts.get(id).and_then(Contact::heard_ms);
            heard_ms.is_some_and(|ms| context.now_ms.saturating_sub(ms) < QUORUM_SESSION_MS)
        };
        others.extend(leading.followers.keys().filter(is_heard));
        others.remove(&self.own);
        for to in others {
            if let Some(body) = self.next_for(context, to) {
                self.send(context, to, self.ballot.term(), body);
            }
        }
    }

    fn next_for(&mut self, context: &Context, to: BrokerId) -> Option<Body> {
        let Role::Leader(leading) = &mut self.role else {
            return None;
        };
        let last = self.log.last();
        let follower = leading.followers.entry(to).or_insert(Follower {
            has: 0,
            // Optimistic: the response corrects it.
            next: last.index + 1,
            told: 0,
            sent_ms: None,
            installing_since_ms: None,
        });
        let now_ms = context.now_ms;
        let is_over = |since_ms: Option<u64>, after_ms: u64| {
            since_ms.is_none_or(|since_ms| now_ms.saturating_sub(since_ms) >= after_ms)
        };
        let beats = is_over(follower.sent_ms, QUORUM_BEAT_MS);
        let waits = !is_over(follower.installing_since_ms, QUORUM_INSTALL_MS)
            && follower.installing_since_ms.is_some();
        let has_news = follower.next <= last.index || follower.told < self.committed;
        if !beats && (waits || !has_news) {
            return None;
        }
        follower.sent_ms = Some(now_ms);
        let previous = self.log.position(follower.next - 1);
        let previous = if waits { Some(last) } else { previous };
        let Some(previous) = previous else {
            follower.installing_since_ms = Some(now_ms);
            return Some(Body::Install(self.log.snapshot(self.applied, &self.image)));
        };
        let entries = self
            .log
            .entries_from(previous.index + 1, QUORUM_APPEND_BYTES_MAX);
        if !waits {
            follower.next += entries.len() as u64;
            follower.told = self.committed;
        }
        Some(Body::Append {
            previous,
            entries,
            committed: self.committed,
        })
    }
}
