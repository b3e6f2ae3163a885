//! Native groups: a partition has one owner.
//!
//! A paused or disconnected member cannot know that it has lost a partition, so two members may
//! read one. The member with the older assignment must then be out of the group.

use std::collections::BTreeMap;

use headwater_core::group::{GroupEpoch, MemberId};
use headwater_log::PartitionKey;

use super::Sequence;

/// A member that reads a partition.
#[derive(Clone, Debug)]
pub(in super::super) struct Reader {
    pub(in super::super) member: MemberId,
    pub(in super::super) join_epoch: GroupEpoch,
    /// The latest assignment that included the partition.
    pub(in super::super) epoch: GroupEpoch,
    /// The time at which the coordinator sent that assignment.
    pub(in super::super) assigned: Sequence,
}

#[derive(Debug, Default)]
pub(super) struct OwnershipCheck {
    readers: BTreeMap<PartitionKey, Vec<Reader>>,
    /// Sessions that were replaced, or lost a partition without releasing it, with the time from
    /// which their requests must be rejected.
    fenced: BTreeMap<(MemberId, GroupEpoch), Sequence>,
    /// The epoch of each member's last join.
    joins: BTreeMap<MemberId, GroupEpoch>,
}

impl OwnershipCheck {
    pub(super) fn acquire(&mut self, partition: PartitionKey, new: &Reader) {
        self.release(partition, &new.member);
        let readers = self.readers.entry(partition).or_default();
        for other in readers.iter() {
            assert!(
                other.epoch != new.epoch,
                "{partition:?} has two readers in one epoch: {other:?} and {new:?}"
            );
            let (older, newer) = if other.epoch < new.epoch {
                (other, new)
            } else {
                (new, other)
            };
            let session = (older.member.clone(), older.join_epoch);
            let since = self.fenced.entry(session).or_insert(newer.assigned);
            *since = newer.assigned.min(*since);
        }
        readers.push(new.clone());
    }

    pub(super) fn release(&mut self, partition: PartitionKey, member: &MemberId) {
        if let Some(readers) = self.readers.get_mut(&partition) {
            readers.retain(|reader| reader.member != *member);
        }
    }

    /// Records a join, which fences the member's previous session.
    pub(super) fn on_joined(&mut self, member: &MemberId, epoch: GroupEpoch, now: Sequence) {
        if let Some(previous) = self
            .joins
            .insert(member.clone(), epoch)
            .filter(|it| *it < epoch)
        {
            self.fenced.entry((member.clone(), previous)).or_insert(now);
        }
    }

    /// Checks a session whose request reached the broker at `arrived` and succeeded.
    pub(super) fn check_accepted(&self, session: &(MemberId, GroupEpoch), arrived: Sequence) {
        assert!(
            self.fenced.get(session).is_none_or(|&it| it > arrived),
            "{session:?} is accepted, although it was replaced or another member reads its partitions"
        );
    }
}
