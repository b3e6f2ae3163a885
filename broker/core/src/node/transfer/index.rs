//! Remembers which batches each of a leader's recent transfer objects holds. This index exists only
//! in memory.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::{LeaderEpoch, Offset};

use super::messages::{ObjectRange, Offer};
use crate::ids::BrokerId;
use crate::limits::{TRANSFER_LIFETIME_MS, TRANSFER_TIMEOUT_MS};
use crate::node::PublishedState;

#[derive(Default)]
pub(super) struct Index {
    pub(super) tails: BTreeMap<PartitionKey, Tail>,
    /// The recent transfer objects, by sequence number.
    pub(super) objects: BTreeMap<u64, Object>,
    pub(super) next_sequence: u64,
}

/// The recent batches of one partition that are in transfer objects.
pub(super) struct Tail {
    history: History,
    /// The offset at which the next flush starts. Earlier records that are not in `extents` are
    /// sent directly.
    pub(super) flushed_end: Offset,
    /// The locations of the partition's batches in transfer objects, in offset order.
    pub(super) extents: VecDeque<Extent>,
}

/// Identifies one version of a log's contents. The record at an offset cannot change while the
/// leader epoch and the log's generation (its number of truncations) stay the same.
#[derive(Debug, PartialEq, Eq)]
struct History {
    leader_epoch: Option<LeaderEpoch>,
    generation: u64,
}

impl History {
    fn of(published: &PublishedState) -> History {
        History {
            leader_epoch: published.leading_epoch,
            generation: published.view.generation(),
        }
    }
}

/// Consecutive batches of one partition in one object.
pub(super) struct Extent {
    pub(super) offsets: Range<Offset>,
    pub(super) range: ObjectRange,
    pub(super) followers: Vec<BrokerId>,
}

pub(super) struct Object {
    pub(super) flushed_ms: u64,
    pub(super) is_uploaded: bool,
    /// The offer for each follower.
    pub(super) offers: BTreeMap<BrokerId, FollowerOffer>,
}

#[derive(Debug)]
pub(super) struct FollowerOffer {
    pub(super) offer: Offer,
    /// The number of [`Extent`]s in the object that are meant for this follower.
    pub(super) extent_count: usize,
}

impl Index {
    /// Returns the sequence number below which no follower needs an object.
    pub(super) fn first_needed(&self) -> u64 {
        *self.objects.keys().next().unwrap_or(&self.next_sequence)
    }

    /// Forgets old objects and their extents.
    pub(super) fn expire(&mut self, now_ms: u64) {
        self.objects
            .retain(|_, it| !it.has_age(TRANSFER_LIFETIME_MS, now_ms));
        for tail in self.tails.values_mut() {
            tail.extents
                .retain(|it| self.objects.contains_key(&it.range.sequence));
        }
    }

    /// Returns the index entry for a partition's recently packed batches. Returns `None` if the
    /// entry is outdated, because the leader epoch has changed or the log was truncated after the
    /// batches were packed.
    pub(super) fn tail(
        &mut self,
        key: PartitionKey,
        published: &PublishedState,
    ) -> Option<&mut Tail> {
        self.tails.get_mut(&key).filter(|it| it.matches(published))
    }
}

impl Tail {
    pub(super) fn new(published: &PublishedState, start: Offset) -> Tail {
        Tail {
            history: History::of(published),
            flushed_end: start,
            extents: VecDeque::new(),
        }
    }

    pub(super) fn matches(&self, published: &PublishedState) -> bool {
        let history = History::of(published);
        planted::substitute(Bug::TransferOfEarlierEpoch, self.history == history, true)
    }
}

impl Object {
    pub(super) fn is_overdue(&self, now_ms: u64) -> bool {
        self.has_age(TRANSFER_TIMEOUT_MS, now_ms)
    }

    fn has_age(&self, age_ms: u64, now_ms: u64) -> bool {
        planted::substitute(
            Bug::TransferNeverTimesOut,
            self.flushed_ms + age_ms <= now_ms,
            false,
        )
    }
}
