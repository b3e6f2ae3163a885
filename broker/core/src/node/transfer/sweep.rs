//! Decides which transfer objects a broker deletes. Deleting an object too early is harmless: its
//! records are then sent directly. So this needs neither a clock nor a confirmation.
//!
//! A process knows the keys of its own objects, and deletes them without a listing. Only orphans,
//! the objects of processes that have stopped, must be listed. That is done rarely, because on a
//! versioned bucket a listing also scans the delete marker of every earlier object.

use std::collections::BTreeSet;
use std::ops::Range;

use headwater_log::planted::{self, Bug};

use super::messages::ObjectId;
use super::packer::Packer;
use crate::ids::{BrokerId, Peer};
use crate::limits::{TRANSFER_LISTING_BACKOFF_SWEEPS_MAX, TRANSFER_LISTING_SWEEPS};
use crate::metadata::Image;
use crate::node::lock;

/// The number of listings after an event that may have left orphans. The second one finds the
/// uploads that were still in flight during the first.
const LISTINGS_PER_EVENT: u32 = 2;

/// Consecutive objects of this process that no follower needs any more.
pub struct Expired {
    pub leader: Peer,
    pub sequences: Range<u64>,
}

impl Packer {
    /// Returns the objects to delete now. Call it every
    /// [`TRANSFER_SWEEP_INTERVAL_MS`](crate::limits::TRANSFER_SWEEP_INTERVAL_MS).
    pub fn take_expired(&self) -> Expired {
        let state = &mut *lock(&self.state);
        let sequences = state.first_undeleted..state.index.first_needed();
        // The store may still apply an upload that has failed or timed out, even after its key was
        // deleted. So the next call returns that key again.
        let first_failed = state.first_failed_upload.take().unwrap_or(u64::MAX);
        state.first_undeleted = sequences.end.min(first_failed);
        Expired {
            leader: self.leader,
            sequences,
        }
    }

    /// Makes the next [`Packer::take_expired`] start at `sequence` again.
    pub fn on_deletion_failed(&self, sequence: u64) {
        let state = &mut *lock(&self.state);
        state.first_undeleted = state.first_undeleted.min(sequence);
    }
}

/// Decides when a broker lists the bucket for orphans: after its start, after a change among the
/// brokers that it deletes for, and otherwise once an hour.
#[derive(Default)]
pub struct SweepSchedule {
    /// The brokers at the last poll, each with whether it was fenced. Empty if another broker
    /// deletes for them, and `None` before the first poll.
    brokers: Option<Vec<(Peer, bool)>>,
    listings_due: u32,
    polls_since_listing: u32,
    /// The polls between attempts while listings fail.
    backoff_polls: Option<u32>,
}

impl SweepSchedule {
    /// Returns a sweep if one is due. Its result goes to [`SweepSchedule::on_swept`]. Call it every
    /// [`TRANSFER_SWEEP_INTERVAL_MS`](crate::limits::TRANSFER_SWEEP_INTERVAL_MS).
    pub fn poll(&mut self, packer: &Packer, image: &Image) -> Option<Sweep> {
        let sweep = Sweep::new(packer, image);
        let watched = image.brokers().filter(|_| sweep.scope().is_none());
        let brokers = Some(watched.map(|it| (it.peer(), it.fenced)).collect());
        if brokers != self.brokers {
            self.brokers = brokers;
            self.listings_due = LISTINGS_PER_EVENT;
        }
        let interval = match self.backoff_polls {
            Some(polls) => polls,
            None if self.listings_due > 0 => 1,
            None => TRANSFER_LISTING_SWEEPS,
        };
        self.polls_since_listing += 1;
        (self.polls_since_listing >= interval).then_some(sweep)
    }

    pub fn on_swept(&mut self, has_succeeded: bool) {
        self.polls_since_listing = 0;
        if has_succeeded {
            self.listings_due = self.listings_due.saturating_sub(1);
            self.backoff_polls = None;
        } else {
            let doubled = self.backoff_polls.map_or(1, |polls| polls * 2);
            self.backoff_polls = Some(doubled.min(TRANSFER_LISTING_BACKOFF_SWEEPS_MAX));
        }
    }
}

/// One pass over a listing of transfer objects. Each broker deletes its own objects. The unfenced
/// broker with the lowest id also deletes those of fenced and removed brokers.
pub struct Sweep {
    own: Peer,
    first_needed: u64,
    unfenced: BTreeSet<BrokerId>,
}

impl Sweep {
    pub fn new(packer: &Packer, image: &Image) -> Sweep {
        let unfenced = image
            .brokers()
            .filter(|it| !it.fenced)
            .map(|it| it.id)
            .collect();
        Sweep {
            own: packer.leader,
            first_needed: lock(&packer.state).index.first_needed(),
            unfenced,
        }
    }

    /// Returns whose transfer objects the sweep must list: this broker's id if it deletes only its
    /// own objects, or `None` for the objects of all brokers.
    pub fn scope(&self) -> Option<BrokerId> {
        Some(self.own.broker).filter(|own| self.unfenced.first() != Some(own))
    }

    pub fn deletes(&self, ObjectId { leader, sequence }: ObjectId) -> bool {
        if leader == self.own {
            return sequence < self.first_needed;
        }
        let is_orphan = leader.broker == self.own.broker
            || (self.scope().is_none() && !self.unfenced.contains(&leader.broker));
        planted::substitute(Bug::TransferOrphansKept, is_orphan, false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::BrokerEpoch;
    use crate::node::transfer::PackerConfig;

    /// Returns the numbers of the polls, from 1 to `count`, at which a listing is due.
    fn listings(count: u32, succeeds: bool) -> Vec<u32> {
        let leader = Peer {
            broker: BrokerId(1),
            epoch: BrokerEpoch(1),
        };
        let packer = Packer::new(leader, PackerConfig::default());
        let mut schedule = SweepSchedule::default();
        let mut due = Vec::new();
        for number in 1..=count {
            if schedule.poll(&packer, &Image::default()).is_some() {
                schedule.on_swept(succeeds);
                due.push(number);
            }
        }
        due
    }

    #[test]
    fn a_broker_lists_twice_after_its_start_and_then_hourly() {
        assert_eq!(listings(800, true), [1, 2, 362, 722]);
    }

    #[test]
    fn failed_listings_are_repeated_with_a_backoff() {
        assert_eq!(listings(100, false), [1, 2, 4, 8, 16, 32, 62, 92]);
    }
}
