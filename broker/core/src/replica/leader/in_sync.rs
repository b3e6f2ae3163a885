//! The in-sync set, and how far each follower has got.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use crate::ids::{BrokerId, Peer};
use crate::limits::{REPLICA_JOIN_MS_MAX, REPLICA_LAG_MS_MAX};
use crate::monitor::FollowerLag;

/// The live replicas beside the leader, each under one registration and this leadership alone. One that
/// has not reported yet has stored nothing, as far as is known.
///
/// Who was asked into the in-sync set counts as a member until the metadata has answered, and so does
/// who is asked out of it: whichever set the metadata has, all of it has what is committed.
#[derive(Default)]
pub(super) struct InSync {
    /// As the metadata has it.
    partition_epoch: u32,
    followers: BTreeMap<Peer, Follower>,
    /// The set that the metadata was asked for, after that partition epoch.
    asked: Option<Vec<Peer>>,
}

#[derive(Clone, Copy)]
struct Follower {
    /// In sync, as the metadata has it.
    is_member: bool,
    /// It keeps pace, so the leader waits for it already: else it would never have all that is
    /// committed while records come.
    joins: bool,
    /// Everything below is stored there.
    stored_end: Offset,
    /// Where the leader's log ended at some time, and when that was by the monotonic clock.
    due_end: Offset,
    due_since_ms: u64,
    /// When `stored_end` last rose, or the leader began to track it.
    progress_ms: u64,
}

impl InSync {
    /// What the metadata has. Who stays under the same registration keeps its progress.
    pub(super) fn change(
        &mut self,
        partition_epoch: u32,
        members: &[Peer],
        followers: &[Peer],
        log_end: Offset,
        now_ms: u64,
    ) {
        if partition_epoch != self.partition_epoch {
            self.partition_epoch = partition_epoch;
            self.asked = None;
        }
        let known = std::mem::take(&mut self.followers);
        for peer in members.iter().chain(followers) {
            let new = Follower {
                is_member: false,
                joins: false,
                stored_end: Offset::ZERO,
                due_end: log_end,
                due_since_ms: now_ms,
                progress_ms: now_ms,
            };
            let mut follower = known.get(peer).copied().unwrap_or(new);
            // Who has left the set has to keep pace again.
            follower.joins &= !follower.is_member;
            follower.is_member = members.contains(peer);
            self.followers.insert(*peer, follower);
        }
    }

    /// The partition epoch that the leader knows.
    pub(super) fn partition_epoch(&self) -> u32 {
        self.partition_epoch
    }

    /// How many replicas are in sync as the metadata has it, the leader included.
    pub(super) fn count(&self) -> usize {
        let members = self.followers.values().filter(|known| known.is_member);
        members.count() + 1
    }

    /// A broker has stored everything below `end`. Ignored unless it is live under this very
    /// registration. Returns whether it may have to be asked for.
    pub(super) fn stored(&mut self, peer: Peer, end: Offset, log_end: Offset, now_ms: u64) -> bool {
        let Some(follower) = self.followers.get_mut(&peer) else {
            return false;
        };
        if end > follower.stored_end {
            follower.progress_ms = now_ms;
        }
        follower.stored_end = end.max(follower.stored_end);
        follower.look(log_end, now_ms);
        follower.joins && !follower.is_member
    }

    /// Whether the broker is a live replica under this registration.
    pub(super) fn has(&self, peer: Peer) -> bool {
        self.followers.contains_key(&peer)
    }

    /// The followers that are in the ISR, or may be at any moment.
    pub(super) fn counted(&self) -> impl Iterator<Item = Peer> {
        self.counted_progress().map(|(peer, _)| *peer)
    }

    fn counted_progress(&self) -> impl Iterator<Item = (&Peer, &Follower)> {
        let is_asked = |peer: &Peer| self.asked.iter().flatten().any(|asked| asked == peer);
        let followers = self.followers.iter();
        followers.filter(move |(peer, known)| known.is_member || known.joins || is_asked(peer))
    }

    /// Everything below is stored on all who count; the leader itself has stored up to `own_end`.
    pub(super) fn least_stored_end(&self, own_end: Offset) -> Offset {
        let counted = self.counted_progress();
        counted.fold(own_end, |least, (_, known)| least.min(known.stored_end))
    }

    /// Time has passed: who has not stored what it should have by now is seen.
    pub(super) fn tick(&mut self, log_end: Offset, now_ms: u64) {
        for follower in self.followers.values_mut() {
            follower.look(log_end, now_ms);
            follower.joins &= !follower.is_late(now_ms, REPLICA_JOIN_MS_MAX);
        }
    }

    /// The set that the metadata should have, if it is another one: without members that are late, with
    /// others that keep pace and have all that is committed. Once one was asked for it is that one.
    pub(super) fn ask(&mut self, committed: Offset, now_ms: u64) -> Option<Vec<Peer>> {
        if self.asked.is_none() {
            let has_all = |known: &Follower| {
                planted::instead(Bug::JoinsBehind, known.stored_end >= committed, true)
            };
            let belongs = |known: &Follower| match known.is_member {
                true => !known.is_late(now_ms, REPLICA_LAG_MS_MAX),
                false => known.joins && has_all(known),
            };
            let is_other = |known: &Follower| belongs(known) != known.is_member;
            if self.followers.values().any(is_other) {
                let wanted = self.followers.iter().filter(|(_, known)| belongs(known));
                self.asked = Some(wanted.map(|(peer, _)| *peer).collect());
            }
        }
        self.asked.clone()
    }

    /// Whether the leader waits for a follower, or for an answer of the metadata.
    pub(super) fn is_awaited(&self, log_end: Offset) -> bool {
        let is_behind = |known: &Follower| known.stored_end < log_end;
        self.asked.is_some() || self.followers.values().any(is_behind)
    }

    /// The lag of each follower. Commits wait for members, and for all others while the set is too small.
    pub(super) fn lags(
        &self,
        min_in_sync: usize,
        now_ms: u64,
    ) -> impl Iterator<Item = (BrokerId, FollowerLag)> {
        let is_too_small = self.count() < min_in_sync;
        self.followers.iter().map(move |(peer, known)| {
            let is_awaited = (known.is_member || is_too_small) && known.stored_end < known.due_end;
            let lag = FollowerLag {
                lag_ms: u64::from(is_awaited) * now_ms.saturating_sub(known.due_since_ms),
                idle_ms: now_ms.saturating_sub(known.progress_ms),
            };
            (peer.broker, lag)
        })
    }

    /// Whether an answer of the metadata is awaited.
    pub(super) fn has_asked(&self) -> bool {
        self.asked.is_some()
    }
}

impl Follower {
    /// Gives it the next aim, if it has reached the last one.
    fn look(&mut self, log_end: Offset, now_ms: u64) {
        if self.stored_end >= self.due_end {
            self.joins |= self.stored_end >= log_end || !self.is_past(now_ms, REPLICA_JOIN_MS_MAX);
            (self.due_end, self.due_since_ms) = (log_end, now_ms);
        }
    }

    fn is_late(&self, now_ms: u64, ms_max: u64) -> bool {
        self.stored_end < self.due_end && self.is_past(now_ms, ms_max)
    }

    fn is_past(&self, now_ms: u64, ms_max: u64) -> bool {
        now_ms.saturating_sub(self.due_since_ms) > ms_max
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

    /// A set of which the metadata has told at 0 ms, when the log ended at 10.
    fn in_sync(members: &[Peer], followers: &[Peer]) -> InSync {
        let mut in_sync = InSync::default();
        in_sync.change(1, members, followers, at(10), 0);
        in_sync
    }

    #[test]
    fn a_leader_alone_is_a_set_of_one() {
        let alone = InSync::default();
        assert_eq!((alone.count(), alone.least_stored_end(at(7))), (1, at(7)));
    }

    #[test]
    fn the_slowest_member_says_what_all_have_stored() {
        let mut in_sync = in_sync(&[SECOND, THIRD], &[]);
        in_sync.stored(SECOND, at(9), at(10), 1);
        assert_eq!(in_sync.least_stored_end(at(7)), at(0), "3 has not reported");
        in_sync.stored(THIRD, at(4), at(10), 1);
        assert_eq!(in_sync.least_stored_end(at(7)), at(4));
        in_sync.stored(THIRD, at(9), at(10), 1);
        assert_eq!(in_sync.least_stored_end(at(7)), at(7), "the leader itself");
    }

    #[test]
    fn what_a_broker_had_stored_before_it_registered_again_counts_for_nothing() {
        let mut in_sync = in_sync(&[SECOND, THIRD], &[]);
        in_sync.stored(SECOND, at(9), at(10), 1);
        in_sync.stored(THIRD, at(9), at(10), 1);
        in_sync.change(2, &[SECOND, peer(3, 8)], &[], at(10), 2);
        in_sync.stored(THIRD, at(9), at(10), 3);
        assert_eq!(in_sync.least_stored_end(at(9)), at(0));
        in_sync.change(3, &[SECOND], &[], at(10), 4);
        assert_eq!(in_sync.least_stored_end(at(9)), at(9));
    }

    #[test]
    fn a_follower_joins_when_it_has_all_that_is_committed_and_counts_from_then_on() {
        let mut in_sync = in_sync(&[SECOND], &[THIRD]);
        in_sync.stored(SECOND, at(10), at(10), 1);
        assert!(!in_sync.stored(THIRD, at(9), at(10), 1));
        assert_eq!(in_sync.ask(at(10), 1), None);
        assert_eq!(in_sync.least_stored_end(at(10)), at(10));
        assert!(in_sync.stored(THIRD, at(10), at(20), 2));
        let both = Some(vec![SECOND, THIRD]);
        assert_eq!(in_sync.ask(at(10), 2), both);
        in_sync.stored(SECOND, at(20), at(20), 3);
        assert_eq!(
            (in_sync.count(), in_sync.least_stored_end(at(20))),
            (2, at(10))
        );
        in_sync.tick(at(20), 60_000);
        assert_eq!(
            in_sync.ask(at(10), 60_000),
            both,
            "until there is an answer"
        );
        assert_eq!(in_sync.least_stored_end(at(20)), at(10));
        in_sync.change(2, &[SECOND], &[THIRD], at(20), 60_000);
        assert_eq!(in_sync.least_stored_end(at(20)), at(20));
    }

    #[test]
    fn the_leader_waits_for_a_follower_that_keeps_pace_while_records_come() {
        let mut in_sync = in_sync(&[], &[THIRD]);
        // It reaches where the log was after a long time, then after a short one.
        assert!(!in_sync.stored(THIRD, at(10), at(500), 5_000));
        assert!(in_sync.stored(THIRD, at(500), at(520), 5_500));
        assert_eq!(in_sync.ask(at(510), 5_500), None);
        assert_eq!(in_sync.least_stored_end(at(520)), at(500));
        assert!(in_sync.stored(THIRD, at(510), at(530), 5_501));
        assert_eq!(in_sync.ask(at(510), 5_501), Some(vec![THIRD]));
    }

    #[test]
    fn a_follower_that_falls_back_before_it_has_joined_is_not_waited_for() {
        let mut in_sync = in_sync(&[], &[THIRD]);
        in_sync.stored(THIRD, at(10), at(20), 1);
        assert_eq!(in_sync.least_stored_end(at(20)), at(10));
        in_sync.tick(at(30), 1_002);
        assert_eq!(in_sync.ask(at(20), 1_002), None);
        assert_eq!(in_sync.least_stored_end(at(20)), at(20));
    }

    #[test]
    fn a_member_that_does_not_store_what_comes_leaves_the_set_and_counts_until_then() {
        let mut in_sync = in_sync(&[SECOND, THIRD], &[]);
        for peer in [SECOND, THIRD] {
            in_sync.stored(peer, at(10), at(10), 1);
        }
        // Nothing comes for a long time.
        in_sync.tick(at(10), 90_000);
        assert_eq!(in_sync.ask(at(10), 90_000), None);
        assert!(!in_sync.is_awaited(at(10)) && in_sync.is_awaited(at(20)));
        in_sync.tick(at(20), 91_000);
        in_sync.stored(SECOND, at(20), at(20), 92_000);
        assert_eq!(in_sync.ask(at(10), 101_000), None);
        assert_eq!(in_sync.ask(at(10), 101_001), Some(vec![SECOND]));
        assert!(in_sync.is_awaited(at(10)), "the metadata has to say so");
        assert_eq!(in_sync.least_stored_end(at(20)), at(10));
        in_sync.change(2, &[SECOND], &[THIRD], at(20), 101_002);
        assert_eq!(in_sync.least_stored_end(at(20)), at(20));
    }
}
