//! Keeps the order of each key. One rule does that: a record is available only if no earlier record
//! may have its key. Earlier records count until their end is committed.
//!
//! The coordinator never reads the log, and stores no keys. It learns them from the reads that
//! brokers offer, and again after a failover. Until then, a record may have any key.

use crc_fast::CrcAlgorithm;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::fetch::Read;
use super::partition::{Partition, RecordState, Run};

/// The CRC-32C of a record's key. Two keys with the same hash merely wait for each other. Brokers of
/// different versions compare their hashes, so the function must never change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct KeyHash(pub u32);

impl KeyHash {
    /// Stands for a record without a key. An empty key is a key.
    pub const NONE: KeyHash = KeyHash(0);

    pub fn of(key: Option<&[u8]>) -> KeyHash {
        let hash = |key| (crc_fast::checksum(CrcAlgorithm::Crc32Iscsi, key) as u32).max(1);
        key.map_or(KeyHash::NONE, |key| KeyHash(hash(key)))
    }
}

/// The key for which most records of a partition wait.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BusiestKey {
    /// The offset of the key's first unfinished record.
    pub offset: Offset,
    /// The number of unfinished records behind that one.
    pub waiting: u64,
}

/// What the coordinator knows of the key of a run's records.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RunKey {
    Unread,
    /// The log lost the record before its key was read. It is never delivered again, but a worker
    /// may still hold it.
    Unreadable,
    Known(KeyHash),
}

impl RunKey {
    /// Returns the key if the record is known to have one. Such a run has a single record.
    pub(super) fn ordered(self) -> Option<KeyHash> {
        match self {
            RunKey::Known(key) if key != KeyHash::NONE => Some(key),
            _ => None,
        }
    }
}

/// A record that is done, but not yet in the committed part of the coordinator's log. A successor
/// could deliver it again, so it still holds back its key.
#[derive(PartialEq, Eq, Debug)]
struct FinishedKey {
    /// `None` if the key was never read.
    key: Option<KeyHash>,
    /// The end of the write that has the record as done. `None` until the end of the step.
    written_end: Option<Offset>,
}

#[derive(Debug, Default)]
pub(super) struct KeyOrder {
    finished: Vec<FinishedKey>,
    /// The keys of all unfinished records and of `finished`, sorted. [`KeyOrder::update`] derives this
    /// field and those below.
    held: Vec<KeyHash>,
    /// Whether one of those records has an unknown key.
    holds_all: bool,
    pub(super) first_unread: Option<Offset>,
}

impl KeyOrder {
    pub(super) fn bytes(&self) -> usize {
        size_of::<KeyOrder>() + size_of_val(&*self.finished) + size_of_val(&*self.held)
    }

    /// Whether a new record with this key must wait.
    pub(super) fn holds(&self, key: KeyHash) -> bool {
        self.holds_all || self.held.binary_search(&key).is_ok()
    }

    /// Notes that the partition skips offsets that it has never read. A successor may read a replica
    /// that still has their records, so they hold back every key until the skip is committed.
    pub(super) fn finish_unread_key(&mut self) {
        let unread = FinishedKey {
            key: None,
            written_end: None,
        };
        if self.finished.last() != Some(&unread) {
            self.finished.push(unread);
        }
        self.holds_all = true;
    }

    /// Lowers the number of records that the partition may admit. Finished keys count against it, so
    /// that they stay bounded while commits stall.
    pub(super) fn limit(&self, capacity: u64) -> u64 {
        if self.holds_all {
            return 0;
        }
        capacity.saturating_sub(self.finished.len() as u64)
    }

    /// Notes a write of the partition. Returns whether a key waits for its commit.
    pub(super) fn mark_written(&mut self, written_end: Offset) -> bool {
        let unwritten = self.finished.iter_mut().rev();
        let mut has_keys = false;
        for finished in unwritten.take_while(|it| it.written_end.is_none()) {
            finished.written_end = Some(written_end);
            has_keys = true;
        }
        has_keys
    }

    pub(super) fn free_committed(&mut self, high_watermark: Offset) {
        let is_committed = |end| end <= high_watermark;
        self.finished
            .retain(|it| !it.written_end.is_some_and(is_committed));
        self.finished.shrink_to(2 * self.finished.len());
    }

    /// Applies the rule to `runs`: each run that could be delivered becomes `Available` or `Blocked`.
    /// The caller must then remove the runs that are done.
    pub(super) fn update(&mut self, runs: &mut [Run]) -> Option<BusiestKey> {
        self.note_finished(runs);
        self.holds_all = self.finished.iter().any(|it| it.key.is_none());
        self.first_unread = None;
        // Each entry has the index of its run. A finished key has none, so it sorts first.
        let mut keyed: Vec<(KeyHash, Option<u32>)> = Vec::with_capacity(runs.len());
        keyed.extend(self.finished.iter().filter_map(|it| Some((it.key?, None))));
        for (index, run) in (0..).zip(&mut *runs) {
            let is_blocked = match run.key {
                _ if run.state == RecordState::Done => continue,
                RunKey::Known(KeyHash::NONE) => false,
                RunKey::Known(key) => {
                    keyed.push((key, Some(index)));
                    self.holds_all
                }
                RunKey::Unread => {
                    let holds = planted::substitute(Bug::QueueIgnoresUnreadKeys, true, false);
                    if holds {
                        self.first_unread.get_or_insert(run.offsets.start);
                        self.holds_all = true;
                    }
                    holds
                }
                RunKey::Unreadable => {
                    self.holds_all |= run.is_locked();
                    false
                }
            };
            run.set_blocked(is_blocked);
        }
        keyed.sort_unstable();
        self.held.clear();
        let mut busiest: Option<BusiestKey> = None;
        for chain in keyed.chunk_by(|a, b| a.0 == b.0) {
            self.held.extend(chain.first().map(|(key, _)| *key));
            for index in chain.iter().skip(1).filter_map(|(_, index)| *index) {
                let run = runs.get_mut(index as usize).expect("the index is a run's");
                assert_eq!(run.len(), 1, "records with a key share a run");
                run.set_blocked(true);
            }
            let mut indexes = chain.iter().filter_map(|(_, index)| *index);
            let head = indexes.next().and_then(|it| runs.get(it as usize));
            let waiting = indexes.count() as u64;
            if let Some(head) = head.filter(|_| waiting > busiest.map_or(0, |it| it.waiting)) {
                let offset = head.offsets.start;
                busiest = Some(BusiestKey { offset, waiting });
            }
        }
        self.held.shrink_to(2 * self.held.len());
        busiest
    }

    fn note_finished(&mut self, runs: &[Run]) {
        if planted::substitute(Bug::QueueFreesKeyBeforeCommit, false, true) {
            return;
        }
        for run in runs.iter().filter(|it| it.state == RecordState::Done) {
            if run.key == RunKey::Unread || run.key.ordered().is_some() {
                self.finished.push(FinishedKey {
                    key: run.key.ordered(),
                    written_end: None,
                });
            }
        }
    }
}

impl Run {
    fn set_blocked(&mut self, is_blocked: bool) {
        match self.state {
            RecordState::Available if is_blocked => self.state = RecordState::Blocked,
            RecordState::Blocked if !is_blocked => self.state = RecordState::Available,
            _ => {}
        }
    }
}

impl Partition {
    /// Adopts the queue's current setting.
    pub(super) fn set_ordered(&mut self, is_ordered: bool) {
        if self.order.is_some() == is_ordered {
            return;
        }
        self.order = is_ordered.then(Box::default);
        for run in &mut self.runs {
            run.key = RunKey::Unread;
            run.set_blocked(false);
        }
        self.settle();
    }

    /// Takes the unread keys of unfinished records from a read.
    pub(super) fn learn_keys(&mut self, read: &Read) {
        if self
            .order
            .as_ref()
            .is_none_or(|it| it.first_unread.is_none())
        {
            return;
        }
        let mut keys = read.keyed_offsets().peekable();
        for mut rest in std::mem::take(&mut self.runs) {
            while rest.key == RunKey::Unread
                && let Some((offset, key)) = keys.next_if(|it| it.0 < rest.offsets.end)
            {
                if offset < rest.offsets.start {
                    continue;
                }
                if rest.offsets.start < offset {
                    self.runs.push(Run {
                        offsets: rest.offsets.start..offset,
                        ..rest.clone()
                    });
                }
                rest.offsets.start = offset.plus(1);
                self.runs.push(Run {
                    offsets: offset..rest.offsets.start,
                    key: RunKey::Known(key),
                    ..rest.clone()
                });
            }
            if !rest.offsets.is_empty() {
                self.runs.push(rest);
            }
        }
        self.settle();
    }
}
