//! An open mark file: tracks which slot pair belongs to which partition, and which slot of each
//! pair may be overwritten.

use super::CommitMark;
use super::slot::{Mark, SLOT_BYTES};
use crate::{DiskFile, PartitionKey};
use headwater_record::Offset;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

/// The first slots of 64 pairs fill one page and their second slots the next, so losing a page
/// never loses a whole pair.
const PAGE_BYTES: u64 = 4096;
pub(super) const PAIRS_PER_PAGE: u64 = PAGE_BYTES / SLOT_BYTES as u64;

/// Unit of file growth: a page of first slots plus its page of second slots.
pub(super) const PAGE_PAIR_BYTES: u64 = 2 * PAGE_BYTES;

/// Returns the file position of a slot. `side` is 0 or 1.
pub(super) fn slot_position(pair: u64, side: u8) -> u64 {
    let (page, index) = (pair / PAIRS_PER_PAGE, pair % PAIRS_PER_PAGE);
    page * PAGE_PAIR_BYTES + u64::from(side) * PAGE_BYTES + index * SLOT_BYTES as u64
}

/// An open mark file. Invariant: in each slot pair in use, the slot named by `durable_side` is
/// durable, and it is not overwritten until the other slot is durable too.
pub(super) struct Shard {
    pub(super) file: Arc<dyn DiskFile>,
    entries: BTreeMap<PartitionKey, Entry>,
    /// Pairs whose slots are durably zero.
    free_pairs: Vec<u64>,
    /// Capacity of the file, in pairs.
    pair_count: u64,
    /// Number of writes so far. Each write is identified by the value of this counter after it;
    /// `Entry::unsynced_write` and `cleared` store such write numbers.
    write_count: u64,
    /// Partitions with an unsynced mark. May contain duplicates and removed partitions.
    dirty: Vec<PartitionKey>,
    /// Pairs that were zeroed, each with the number of the write that did so. A pair becomes free
    /// once that write is synced.
    cleared: Vec<(u64, u64)>,
    /// Synced end offsets that could not be written because the disk was full. An entry is dropped
    /// when any later mark of its partition is written.
    pub(super) deferred: BTreeMap<PartitionKey, Offset>,
}

struct Entry {
    pair: u64,
    synced_end: Offset,
    committed: CommitMark,
    durable_side: Option<u8>,
    /// Number of the last write that no sync has covered yet.
    unsynced_write: Option<u64>,
}

impl Entry {
    fn writable_side(&self) -> u8 {
        self.durable_side.map_or(0, |side| 1 - side)
    }
}

impl Shard {
    /// Wraps a file that has space for `pairs` slot pairs. No pair is used until it is registered
    /// with `adopt` or `adopt_free`.
    pub(super) fn new(file: Arc<dyn DiskFile>, pairs: u64) -> Shard {
        Shard {
            file,
            entries: BTreeMap::new(),
            free_pairs: Vec::new(),
            pair_count: pairs,
            write_count: 0,
            dirty: Vec::new(),
            cleared: Vec::new(),
            deferred: BTreeMap::new(),
        }
    }

    /// Registers a mark that is already durable in the file.
    pub(super) fn adopt(&mut self, mark: &Mark, pair: u64, side: u8) {
        let entry = Entry {
            pair,
            synced_end: mark.synced_end,
            committed: mark.committed,
            durable_side: Some(side),
            unsynced_write: None,
        };
        let previous = self.entries.insert(mark.key, entry);
        assert!(previous.is_none(), "a partition has one pair of slots");
    }

    pub(super) fn adopt_free(&mut self, pair: u64) {
        self.free_pairs.push(pair);
    }

    pub(super) fn get(&self, key: PartitionKey) -> Option<Offset> {
        self.entries.get(&key).map(|entry| entry.synced_end)
    }

    pub(super) fn committed(&self, key: PartitionKey) -> CommitMark {
        let entry = self.entries.get(&key);
        entry.map(|entry| entry.committed).unwrap_or_default()
    }

    pub(super) fn keys_of_topic(&self, topic: uuid::Uuid) -> Vec<PartitionKey> {
        self.entries
            .keys()
            .chain(self.deferred.keys())
            .filter(|key| key.topic == topic)
            .copied()
            .collect()
    }

    pub(super) fn is_dirty(&self) -> bool {
        !self.dirty.is_empty() || !self.cleared.is_empty()
    }

    /// Writes a mark to the non-durable slot of its pair.
    pub(super) fn write(&mut self, mark: &Mark) -> io::Result<()> {
        let (pair, side) = match self.entries.get(&mark.key) {
            Some(entry) => (entry.pair, entry.writable_side()),
            None => (self.allocate_pair()?, 0),
        };
        if let Err(error) = self
            .file
            .write_at(&[&mark.encode()], slot_position(pair, side))
        {
            if !self.entries.contains_key(&mark.key) {
                // Any partial write is harmless: the next partition to use the pair overwrites that
                // slot first.
                self.free_pairs.push(pair);
            }
            return Err(error);
        }
        self.write_count += 1;
        self.deferred.remove(&mark.key);
        let entry = self.entries.entry(mark.key).or_insert(Entry {
            pair,
            synced_end: mark.synced_end,
            committed: mark.committed,
            durable_side: None,
            unsynced_write: None,
        });
        entry.synced_end = mark.synced_end;
        entry.committed = mark.committed;
        if entry.unsynced_write.replace(self.write_count).is_none() {
            self.dirty.push(mark.key);
        }
        Ok(())
    }

    /// Clears the pair of a partition.
    pub(super) fn remove(&mut self, key: PartitionKey) -> io::Result<()> {
        self.deferred.remove(&key);
        let Some(entry) = self.entries.get(&key) else {
            return Ok(());
        };
        let pair = entry.pair;
        self.clear(pair)?;
        self.entries.remove(&key);
        Ok(())
    }

    /// Clears a pair. It becomes free after the next sync.
    pub(super) fn clear(&mut self, pair: u64) -> io::Result<()> {
        for side in [0, 1] {
            self.file
                .write_at(&[&[0; SLOT_BYTES]], slot_position(pair, side))?;
        }
        self.write_count += 1;
        self.cleared.push((pair, self.write_count));
        Ok(())
    }

    /// Returns the number of the last write, which a sync started now would cover.
    pub(super) fn write_count(&self) -> u64 {
        self.write_count
    }

    /// Records the success of a sync that covers all writes up to number `writes`.
    pub(super) fn synced(&mut self, writes: u64) {
        let entries = &mut self.entries;
        self.dirty.retain(|key| {
            let Some(entry) = entries.get_mut(key) else {
                return false;
            };
            match entry.unsynced_write {
                Some(number) if number > writes => true,
                Some(_) => {
                    entry.durable_side = Some(entry.writable_side());
                    entry.unsynced_write = None;
                    false
                }
                None => false,
            }
        });
        let free = &mut self.free_pairs;
        self.cleared.retain(|(pair, number)| {
            let covered = *number <= writes;
            if covered {
                free.push(*pair);
            }
            !covered
        });
    }

    /// Extends the file to hold all its pairs.
    pub(super) fn set_len(&self) -> io::Result<()> {
        let len = self.pair_count / PAIRS_PER_PAGE * PAGE_PAIR_BYTES;
        // Preallocate the space, so that a full disk can prevent adding a partition, but not
        // updating the mark of an existing one.
        self.file.allocate(len)?;
        self.file.truncate(len)
    }

    fn allocate_pair(&mut self) -> io::Result<u64> {
        if let Some(pair) = self.free_pairs.pop() {
            return Ok(pair);
        }
        self.pair_count += PAIRS_PER_PAGE;
        if let Err(error) = self.set_len() {
            self.pair_count -= PAIRS_PER_PAGE;
            return Err(error);
        }
        // Push in reverse, so that the lowest pair is allocated first and a file with few
        // partitions touches few pages.
        self.free_pairs
            .extend((self.pair_count - PAIRS_PER_PAGE..self.pair_count).rev());
        Ok(self
            .free_pairs
            .pop()
            .expect("a page of pairs was just added"))
    }
}
