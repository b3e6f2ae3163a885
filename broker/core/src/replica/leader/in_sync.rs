//! The leader's view of the ISR and of each follower's progress.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use crate::ids::{BrokerId, Peer};
use crate::limits::{REPLICA_JOIN_MS_MAX, REPLICA_LAG_MS_MAX};
use crate::monitor::FollowerLag;

/// Tracks the progress of the live followers. Progress is valid only for one broker registration
/// and for the current leader epoch. A follower that has not reported yet counts as having stored
/// nothing.
///
/// While an ISR proposal is pending, commits wait both for the followers being added and for those
/// being removed. So whether or not the proposal is accepted, every member of the ISR in the
/// metadata has all committed records.
#[derive(Debug, Default)]
pub(super) struct IsrTracker {
    /// The partition epoch in the metadata.
    partition_epoch: u32,
    followers: BTreeMap<Peer, Follower>,
    /// The pending ISR proposal, which is based on `partition_epoch`.
    proposed: Option<Vec<Peer>>,
}

#[derive(Clone, Copy, Debug)]
struct Follower {
    /// Whether the metadata lists the follower in the ISR.
    is_member: bool,
    /// Whether the follower keeps up well enough that commits wait for it even before it is in the
    /// ISR. Without this, under constant load the high watermark would stay ahead of the follower,
    /// and it could never join.
    is_joining: bool,
    /// Whether a fetch has shown that the follower's log is a prefix of the leader's. Until then it
    /// must not join, not even if the leader's log is empty.
    has_fetched: bool,
    /// The follower has stored everything below this offset.
    stored_end: Offset,
    /// The offset that the follower must reach next: the leader's log end at the monotonic time
    /// `target_since_ms`. The follower's lag is the time for which it has not reached this offset.
    target_end: Offset,
    target_since_ms: u64,
    /// Time at which `stored_end` last advanced, or tracking began.
    last_progress_ms: u64,
}

impl IsrTracker {
    /// Updates the ISR and the live followers from the metadata. Followers with an unchanged
    /// registration keep their progress.
    pub(super) fn update(
        &mut self,
        partition_epoch: u32,
        members: &[Peer],
        followers: &[Peer],
        log_end: Offset,
        now_ms: u64,
    ) {
        if partition_epoch != self.partition_epoch {
            self.partition_epoch = partition_epoch;
            self.proposed = None;
        }
        let previous = std::mem::take(&mut self.followers);
        for peer in members.iter().chain(followers) {
            let untracked_follower = Follower {
                is_member: false,
                is_joining: false,
                has_fetched: false,
                stored_end: Offset::ZERO,
                target_end: log_end,
                target_since_ms: now_ms,
                last_progress_ms: now_ms,
            };
            let mut follower = previous.get(peer).copied().unwrap_or(untracked_follower);
            // A follower that has left the ISR must prove again that it keeps up.
            follower.is_joining &= !follower.is_member;
            follower.is_member = members.contains(peer);
            self.followers.insert(*peer, follower);
        }
    }

    pub(super) fn partition_epoch(&self) -> u32 {
        self.partition_epoch
    }

    /// Returns the ISR size according to the metadata, including the leader.
    pub(super) fn isr_size(&self) -> usize {
        let members = self
            .followers
            .values()
            .filter(|follower| follower.is_member);
        members.count() + 1
    }

    /// Records that a follower has stored everything below `end`, and returns whether it is a
    /// candidate to join the ISR. The report is ignored unless `peer` is the current registration
    /// of a live follower.
    pub(super) fn record_progress(
        &mut self,
        peer: Peer,
        end: Offset,
        log_end: Offset,
        now_ms: u64,
    ) -> bool {
        let Some(follower) = self.followers.get_mut(&peer) else {
            return false;
        };
        if end > follower.stored_end {
            follower.last_progress_ms = now_ms;
        }
        follower.has_fetched = true;
        follower.stored_end = end.max(follower.stored_end);
        follower.update_target(log_end, now_ms);
        follower.is_joining && !follower.is_member
    }

    /// Whether the broker is a live replica under this registration.
    pub(super) fn contains(&self, peer: Peer) -> bool {
        self.followers.contains_key(&peer)
    }

    /// Returns the followers that are in the ISR or may join it at any moment (Kafka's maximal
    /// ISR).
    pub(super) fn effective_isr(&self) -> impl Iterator<Item = Peer> {
        self.effective_isr_progress().map(|(peer, _)| *peer)
    }

    fn effective_isr_progress(&self) -> impl Iterator<Item = (&Peer, &Follower)> {
        let is_proposed = |peer: &Peer| {
            self.proposed
                .iter()
                .flatten()
                .any(|proposed| proposed == peer)
        };
        self.followers.iter().filter(move |(peer, follower)| {
            follower.is_member || follower.is_joining || is_proposed(peer)
        })
    }

    /// Returns the minimum stored end over the effective ISR and `leader_end`.
    pub(super) fn min_stored_end(&self, leader_end: Offset) -> Offset {
        self.effective_isr_progress()
            .fold(leader_end, |min, (_, follower)| {
                min.min(follower.stored_end)
            })
    }

    /// Updates the followers' targets and stops waiting for joining followers that lag.
    pub(super) fn tick(&mut self, log_end: Offset, now_ms: u64) {
        for follower in self.followers.values_mut() {
            follower.update_target(log_end, now_ms);
            follower.is_joining &=
                follower.has_fetched && !follower.is_lagging(now_ms, REPLICA_JOIN_MS_MAX);
        }
    }

    /// Stops the selected followers from joining the ISR, unless they are already proposed.
    pub(super) fn cancel_joins(&mut self, is_selected: impl Fn(Peer) -> bool) {
        for (peer, follower) in &mut self.followers {
            follower.is_joining &= !is_selected(*peer);
        }
    }

    /// Returns the ISR to propose, if it should change: without lagging members, and with followers
    /// that keep up and have all committed records. A pending proposal is returned unchanged.
    pub(super) fn propose(&mut self, committed: Offset, now_ms: u64) -> Option<Vec<Peer>> {
        if self.proposed.is_none() {
            let is_caught_up = |follower: &Follower| {
                planted::substitute(Bug::JoinsBehind, follower.stored_end >= committed, true)
            };
            let should_be_member = |follower: &Follower| {
                if follower.is_member {
                    !follower.is_lagging(now_ms, REPLICA_LAG_MS_MAX)
                } else {
                    follower.is_joining && is_caught_up(follower)
                }
            };
            let needs_change =
                |follower: &Follower| should_be_member(follower) != follower.is_member;
            if self.followers.values().any(needs_change) {
                let members = self
                    .followers
                    .iter()
                    .filter(|(_, follower)| should_be_member(follower));
                self.proposed = Some(members.map(|(peer, _)| *peer).collect());
            }
        }
        self.proposed.clone()
    }

    /// Whether the leader is waiting for a follower or for a pending proposal.
    pub(super) fn is_waiting(&self, log_end: Offset) -> bool {
        let is_behind = |follower: &Follower| follower.stored_end < log_end;
        self.proposed.is_some() || self.followers.values().any(is_behind)
    }

    /// Returns each follower's lag. A follower has a non-zero `lag_ms` only if commits wait for it:
    /// that is, if it is an ISR member, or if the ISR is below its minimum size.
    pub(super) fn lags(
        &self,
        min_in_sync: usize,
        now_ms: u64,
    ) -> impl Iterator<Item = (BrokerId, FollowerLag)> {
        let is_too_small = self.isr_size() < min_in_sync;
        self.followers.iter().map(move |(peer, follower)| {
            let is_awaited =
                (follower.is_member || is_too_small) && follower.stored_end < follower.target_end;
            let lag = FollowerLag {
                lag_ms: u64::from(is_awaited) * now_ms.saturating_sub(follower.target_since_ms),
                idle_ms: now_ms.saturating_sub(follower.last_progress_ms),
            };
            (peer.broker, lag)
        })
    }

    /// Whether a proposal is pending.
    pub(super) fn has_proposal(&self) -> bool {
        self.proposed.is_some()
    }
}

impl Follower {
    /// Sets a new target if the follower has reached the previous one. A reset to the tier's end
    /// may have left that beyond the leader's log.
    fn update_target(&mut self, log_end: Offset, now_ms: u64) {
        if self.stored_end >= self.target_end.min(log_end) {
            self.is_joining |= self.stored_end >= log_end
                || !self.is_target_older_than(now_ms, REPLICA_JOIN_MS_MAX);
            (self.target_end, self.target_since_ms) = (log_end, now_ms);
        }
    }

    fn is_lagging(&self, now_ms: u64, lag_ms_max: u64) -> bool {
        self.stored_end < self.target_end && self.is_target_older_than(now_ms, lag_ms_max)
    }

    fn is_target_older_than(&self, now_ms: u64, age_ms_max: u64) -> bool {
        now_ms.saturating_sub(self.target_since_ms) > age_ms_max
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::BrokerEpoch;

    const fn peer(broker: u32, epoch: u64) -> Peer {
        Peer {
            broker: BrokerId(broker),
            epoch: BrokerEpoch(epoch),
        }
    }

    const SECOND: Peer = peer(2, 5);
    const THIRD: Peer = peer(3, 6);

    fn at(offset: u64) -> Offset {
        Offset::new(offset)
    }

    /// An ISR received from the metadata at 0 ms, when the log ended at 10.
    fn tracker(members: &[Peer], followers: &[Peer]) -> IsrTracker {
        let mut in_sync = IsrTracker::default();
        in_sync.update(1, members, followers, at(10), 0);
        in_sync
    }

    #[test]
    fn a_leader_without_followers_is_an_isr_of_one() {
        let leader_only = IsrTracker::default();
        assert_eq!(
            (leader_only.isr_size(), leader_only.min_stored_end(at(7))),
            (1, at(7))
        );
    }

    #[test]
    fn a_follower_joins_after_the_leaders_log_has_become_shorter() {
        let mut in_sync = tracker(&[], &[SECOND]);
        assert!(in_sync.record_progress(SECOND, at(4), at(4), 60_000));
        assert_eq!(in_sync.propose(at(4), 60_000), Some(vec![SECOND]));
    }

    #[test]
    fn the_slowest_member_determines_the_stored_end() {
        let mut in_sync = tracker(&[SECOND, THIRD], &[]);
        in_sync.record_progress(SECOND, at(9), at(10), 1);
        assert_eq!(in_sync.min_stored_end(at(7)), at(0), "3 has not reported");
        in_sync.record_progress(THIRD, at(4), at(10), 1);
        assert_eq!(in_sync.min_stored_end(at(7)), at(4));
        in_sync.record_progress(THIRD, at(9), at(10), 1);
        assert_eq!(in_sync.min_stored_end(at(7)), at(7), "the leader itself");
    }

    #[test]
    fn progress_of_an_earlier_registration_is_ignored() {
        let mut in_sync = tracker(&[SECOND, THIRD], &[]);
        in_sync.record_progress(SECOND, at(9), at(10), 1);
        in_sync.record_progress(THIRD, at(9), at(10), 1);
        in_sync.update(2, &[SECOND, peer(3, 8)], &[], at(10), 2);
        in_sync.record_progress(THIRD, at(9), at(10), 3);
        assert_eq!(in_sync.min_stored_end(at(9)), at(0));
        in_sync.update(3, &[SECOND], &[], at(10), 4);
        assert_eq!(in_sync.min_stored_end(at(9)), at(9));
    }

    #[test]
    fn a_follower_joins_once_it_has_all_committed_records() {
        let mut in_sync = tracker(&[SECOND], &[THIRD]);
        in_sync.record_progress(SECOND, at(10), at(10), 1);
        assert!(!in_sync.record_progress(THIRD, at(9), at(10), 1));
        assert_eq!(in_sync.propose(at(10), 1), None);
        assert_eq!(in_sync.min_stored_end(at(10)), at(10));
        assert!(in_sync.record_progress(THIRD, at(10), at(20), 2));
        let both = Some(vec![SECOND, THIRD]);
        assert_eq!(in_sync.propose(at(10), 2), both);
        in_sync.record_progress(SECOND, at(20), at(20), 3);
        assert_eq!(
            (in_sync.isr_size(), in_sync.min_stored_end(at(20))),
            (2, at(10))
        );
        in_sync.tick(at(20), 60_000);
        assert_eq!(
            in_sync.propose(at(10), 60_000),
            both,
            "until the metadata responds"
        );
        assert_eq!(in_sync.min_stored_end(at(20)), at(10));
        in_sync.update(2, &[SECOND], &[THIRD], at(20), 60_000);
        assert_eq!(in_sync.min_stored_end(at(20)), at(20));
    }

    #[test]
    fn the_leader_waits_for_a_follower_that_keeps_up_under_load() {
        let mut in_sync = tracker(&[], &[THIRD]);
        // The follower reaches its first target offset slowly, and the second one quickly.
        assert!(!in_sync.record_progress(THIRD, at(10), at(500), 5_000));
        assert!(in_sync.record_progress(THIRD, at(500), at(520), 5_500));
        assert_eq!(in_sync.propose(at(510), 5_500), None);
        assert_eq!(in_sync.min_stored_end(at(520)), at(500));
        assert!(in_sync.record_progress(THIRD, at(510), at(530), 5_501));
        assert_eq!(in_sync.propose(at(510), 5_501), Some(vec![THIRD]));
    }

    #[test]
    fn a_follower_that_lags_before_joining_is_not_waited_for() {
        let mut in_sync = tracker(&[], &[THIRD]);
        in_sync.record_progress(THIRD, at(10), at(20), 1);
        assert_eq!(in_sync.min_stored_end(at(20)), at(10));
        in_sync.tick(at(30), 1_002);
        assert_eq!(in_sync.propose(at(20), 1_002), None);
        assert_eq!(in_sync.min_stored_end(at(20)), at(20));
    }

    #[test]
    fn a_lagging_member_is_removed_but_counts_until_then() {
        let mut in_sync = tracker(&[SECOND, THIRD], &[]);
        for peer in [SECOND, THIRD] {
            in_sync.record_progress(peer, at(10), at(10), 1);
        }
        // The partition is idle for a long time.
        in_sync.tick(at(10), 90_000);
        assert_eq!(in_sync.propose(at(10), 90_000), None);
        assert!(!in_sync.is_waiting(at(10)) && in_sync.is_waiting(at(20)));
        in_sync.tick(at(20), 91_000);
        in_sync.record_progress(SECOND, at(20), at(20), 92_000);
        assert_eq!(in_sync.propose(at(10), 101_000), None);
        assert_eq!(in_sync.propose(at(10), 101_001), Some(vec![SECOND]));
        assert!(
            in_sync.is_waiting(at(10)),
            "the metadata must confirm the change"
        );
        assert_eq!(in_sync.min_stored_end(at(20)), at(10));
        in_sync.update(2, &[SECOND], &[THIRD], at(20), 101_002);
        assert_eq!(in_sync.min_stored_end(at(20)), at(20));
    }
}
