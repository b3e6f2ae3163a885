//! A partition has one owner.
//!
//! A paused or disconnected member cannot know that it has lost a partition, so two members may
//! read one. The member with the older assignment must then be out of the group.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::group::consumer::MemberEpoch;
use headwater_core::group::{GroupEpoch, MemberId};
use headwater_log::PartitionKey;

use super::Sequence;

/// A member that reads a partition.
#[derive(Clone, Debug)]
pub(in super::super) struct Reader {
    pub(in super::super) member: MemberId,
    pub(in super::super) join_epoch: GroupEpoch,
    /// The latest assignment that included the partition. A classic member does not know it.
    pub(in super::super) epoch: Option<GroupEpoch>,
    /// The time at which the coordinator sent that assignment.
    pub(in super::super) assigned: Sequence,
}

/// A member's id, and the epoch or generation of its join.
pub(super) type Session = (MemberId, GroupEpoch);

impl Reader {
    fn session(&self) -> Session {
        (self.member.clone(), self.join_epoch)
    }
}

#[derive(Debug, Default)]
pub(super) struct OwnershipCheck {
    readers: BTreeMap<PartitionKey, Vec<Reader>>,
    /// Sessions that were replaced, or lost a partition without releasing it, with the time from
    /// which their requests must be rejected.
    fenced: BTreeMap<Session, Sequence>,
    /// Sessions that have read a partition together, if it is unknown which is older. From the given
    /// time on, the requests of one of them must be rejected.
    rivals: BTreeMap<Session, BTreeMap<Session, Sequence>>,
    /// The epochs of all joins with the consumer protocol.
    consumer_joins: BTreeMap<MemberId, BTreeSet<GroupEpoch>>,
    /// The epoch of each member's last join.
    joins: BTreeMap<MemberId, GroupEpoch>,
}

impl OwnershipCheck {
    pub(super) fn acquire(&mut self, partition: PartitionKey, new: &Reader) {
        self.release(partition, &new.member);
        let readers = self.readers.entry(partition).or_default();
        for other in readers.iter() {
            if other.epoch.is_none() || new.epoch.is_none() {
                for (one, rival) in [(other, new), (new, other)] {
                    let rivals = self.rivals.entry(one.session()).or_default();
                    rivals
                        .entry(rival.session())
                        .or_insert(other.assigned.max(new.assigned));
                }
                continue;
            }
            assert!(
                other.epoch != new.epoch,
                "{partition:?} has two readers in one epoch: {other:?} and {new:?}"
            );
            let (older, newer) = if other.epoch < new.epoch {
                (other, new)
            } else {
                (new, other)
            };
            let since = self.fenced.entry(older.session()).or_insert(newer.assigned);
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

    pub(super) fn on_consumer_joined(&mut self, member: &MemberId, epoch: GroupEpoch) {
        self.consumer_joins
            .entry(member.clone())
            .or_default()
            .insert(epoch);
    }

    /// Returns the session of a Kafka client that sends this generation or member epoch.
    pub(super) fn kafka_session(&self, member: &MemberId, epoch: i32) -> Session {
        let join_epoch = match self.consumer_joins.get(member) {
            Some(joins) => {
                let latest = joins.range(..=group_epoch(MemberEpoch(epoch))).next_back();
                latest.copied().unwrap_or_default()
            }
            None => GroupEpoch(epoch as u64),
        };
        (member.clone(), join_epoch)
    }

    /// Checks a session whose request reached the broker at `arrived` and succeeded.
    pub(super) fn check_accepted(&mut self, session: &Session, arrived: Sequence) {
        assert!(
            self.fenced.get(session).is_none_or(|&it| it > arrived),
            "{session:?} is accepted, although it was replaced or another member reads its partitions"
        );
        for (rival, &since) in self.rivals.get(session).into_iter().flatten() {
            if since < arrived {
                self.fenced.entry(rival.clone()).or_insert(since);
            }
        }
    }
}

/// The epochs of a run are too small to wrap around.
pub(in super::super) fn group_epoch(epoch: MemberEpoch) -> GroupEpoch {
    GroupEpoch(epoch.0 as u64 - 1)
}
