//! Invariants, checked against what members received and what they did.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::group::{GroupEpoch, MemberId};
use headwater_log::PartitionKey;
use uuid::Uuid;

/// A group's index and a partition.
pub(super) type Share = (usize, PartitionKey);

/// A member's identity from one join to the next.
pub(super) type Session = (MemberId, GroupEpoch);

/// A step counter over all coordinators.
pub(super) type Turn = u64;

/// A member that reads a partition.
#[derive(Clone, Debug)]
struct Reader {
    session: Session,
    /// The latest assignment that included the partition, and the step that saw the request for it.
    epoch: GroupEpoch,
    turn: Turn,
}

/// A commit of one partition. Commits are numbered in the order in which members sent them.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Acknowledged {
    pub(super) number: u64,
    pub(super) offset: u64,
}

/// The records of a partition that a group has read, from its first position up to `to`.
#[derive(Clone, Copy, Debug)]
struct Covered {
    to: u64,
}

/// The state of the invariant checks.
#[derive(Debug, Default)]
pub(super) struct Check {
    failure: Option<String>,
    readers: BTreeMap<Share, Vec<Reader>>,
    /// Members that lost a partition without releasing it, with the step from which they must be
    /// out of the group.
    removed: BTreeMap<Session, Turn>,
    acknowledged: BTreeMap<Share, Acknowledged>,
    covered: BTreeMap<Share, Covered>,
    /// Partitions that were added after their group had started reading the topic.
    added: BTreeSet<Share>,
}

impl Check {
    pub(super) fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    /// Records a failure. Only the first is kept.
    pub(super) fn fail(&mut self, text: String) {
        self.failure.get_or_insert(text);
    }

    /// Records that a member reads a partition under an assignment.
    pub(super) fn reads(&mut self, share: Share, session: &Session, epoch: GroupEpoch, turn: Turn) {
        let readers = self.readers.entry(share).or_default();
        readers.retain(|reader| reader.session.0 != session.0);
        let new = Reader {
            session: session.clone(),
            epoch,
            turn,
        };
        for other in readers.iter() {
            let (out, by) = match other.epoch.cmp(&epoch) {
                std::cmp::Ordering::Less => (other, &new),
                std::cmp::Ordering::Greater => (&new, other),
                std::cmp::Ordering::Equal => {
                    let text = format!(
                        "{share:?} has two readers in epoch {epoch}: {other:?} and {new:?}"
                    );
                    self.failure.get_or_insert(text);
                    return;
                }
            };
            let turn = self.removed.entry(out.session.clone()).or_insert(by.turn);
            *turn = by.turn.min(*turn);
        }
        readers.push(new);
    }

    /// Records that a member has stopped reading a partition.
    pub(super) fn gives_up(&mut self, share: Share, member: &MemberId) {
        if let Some(readers) = self.readers.get_mut(&share) {
            readers.retain(|reader| reader.session.0 != *member);
        }
    }

    /// Checks that a member whose request succeeded in step `turn` had not been removed.
    pub(super) fn heard(&mut self, session: &Session, turn: Turn) {
        if self
            .removed
            .get(session)
            .is_some_and(|removed| *removed < turn)
        {
            self.fail(format!(
                "{session:?} is still in its group in turn {turn}, and others read its partitions"
            ));
        }
    }

    /// Returns the last acknowledged commit of a partition.
    pub(super) fn acknowledged(&self, share: Share) -> Acknowledged {
        self.acknowledged.get(&share).copied().unwrap_or_default()
    }

    /// Records an acknowledged commit.
    pub(super) fn acknowledge(&mut self, share: Share, commit: Acknowledged) {
        let last = self.acknowledged.entry(share).or_default();
        if commit.number > last.number {
            *last = commit;
        }
    }

    /// Checks a fetched commit against `least`, which was acknowledged before the request.
    pub(super) fn finds(&mut self, share: Share, number: u64, least: Acknowledged) {
        if number < least.number {
            self.fail(format!(
                "commit {least:?} of {share:?} was acknowledged, and commit {number} is what is left"
            ));
        }
    }

    /// Whether any member of the group has started reading the topic.
    pub(super) fn knows(&self, group: usize, topic: Uuid) -> bool {
        self.covered
            .keys()
            .rev()
            .any(|(known, partition)| *known == group && partition.topic == topic)
    }

    /// Records that a partition was added to a topic that the group reads.
    pub(super) fn adds(&mut self, share: Share) {
        self.added.insert(share);
    }

    /// Checks that a member that starts reading at `at` skips no records.
    pub(super) fn begins(&mut self, share: Share, at: u64) {
        let first = if self.added.contains(&share) { 0 } else { at };
        let covered = self.covered.entry(share).or_insert(Covered { to: first });
        if at > covered.to {
            let to = covered.to;
            self.fail(format!("records {to} to {at} of {share:?} are skipped"));
        }
    }

    /// Records that a member has processed all records from its position up to `to`.
    pub(super) fn processes(&mut self, share: Share, to: u64) {
        let covered = self.covered.entry(share).or_insert(Covered { to });
        covered.to = covered.to.max(to);
    }

    /// Checks the final state: one live reader, at the end, with everything committed.
    pub(super) fn ends(&mut self, share: Share, end: u64, readers: &[(MemberId, u64)]) {
        let committed = self.acknowledged(share).offset;
        match readers {
            [(_, next)] if *next == end && committed == end => {}
            _ => self.fail(format!(
                "{share:?} ends at {end}, {committed} is committed, and its readers are {readers:?}"
            )),
        }
    }
}
