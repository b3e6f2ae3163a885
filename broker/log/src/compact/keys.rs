//! The newest offset of each key in the dirty part of a log.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hash, Hasher};

use headwater_record::{Batch, Offset};
use siphasher::sip128::SipHasher13;

use super::CompactionLimits;

/// Bytes per bucket of the table: a digest, an offset and a control byte.
const BUCKET_BYTES: usize = size_of::<(Digest, u32)>() + 1;

/// A keyed 128-bit hash of a record's key.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Digest([u8; 16]);

impl Hash for Digest {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(u128::from_le_bytes(self.0) as u64);
    }
}

/// Passes a digest through, since it is a hash already.
#[derive(Default)]
struct DigestHasher(u64);

impl Hasher for DigestHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, _: &[u8]) {
        unreachable!("a digest is hashed as one u64");
    }

    fn write_u64(&mut self, value: u64) {
        self.0 = value;
    }
}

/// Maps keys to their newest offset, within a memory limit.
pub struct KeyMap {
    hasher: SipHasher13,
    /// Offsets are relative to `base`.
    offsets: HashMap<Digest, u32, BuildHasherDefault<DigestHasher>>,
    keys_max: usize,
    pub(super) decoded_bytes_max: usize,
    base: Offset,
    pub(super) end: Offset,
    pub(super) is_full: bool,
    /// The offset of the last record that was mapped. It need not be just below `end`, because a
    /// batch of a mirrored topic may end with offsets that have no record.
    pub(super) last_record: Option<Offset>,
}

impl KeyMap {
    /// Creates a map for the records from `start` on. `secret` must be random, so that a producer
    /// cannot choose two keys with one digest.
    pub fn new(start: Offset, limits: &CompactionLimits, secret: u128) -> KeyMap {
        // The table has a power of two of buckets and fills 7/8 of them. While it grows, the
        // previous table of half the size exists too.
        let buckets = (limits.map_bytes / 3 * 2 / BUCKET_BYTES).max(8);
        KeyMap {
            hasher: SipHasher13::new_with_key(&secret.to_le_bytes()),
            offsets: HashMap::default(),
            keys_max: (1 << buckets.ilog2()) / 8 * 7,
            decoded_bytes_max: limits.decoded_bytes_max,
            base: start,
            end: start,
            is_full: false,
            last_record: None,
        }
    }

    /// Returns the offset below which all keys are mapped. In a full map, it may be inside a batch.
    pub fn end(&self) -> Offset {
        self.end
    }

    /// Returns whether a key did not fit. Further batches are ignored.
    pub fn is_full(&self) -> bool {
        self.is_full
    }

    /// Adds the keys of the next batch, skipping those below [`KeyMap::end`]. A batch that cannot
    /// be decoded adds none, so its records replace no others.
    pub fn add(&mut self, batch: &Batch) {
        let header = batch.header();
        if self.is_full || header.end_offset() <= self.end {
            return;
        }
        if header.is_control() {
            return self.skip_to(header.end_offset());
        }
        if let Ok(decoded) = batch.decode(self.decoded_bytes_max) {
            let start = self.end;
            for record in decoded.keys().filter(|record| record.offset >= start) {
                self.last_record = Some(record.offset);
                if record
                    .key
                    .is_some_and(|key| !self.insert(key, record.offset))
                {
                    self.is_full = true;
                    self.end = record.offset;
                    return;
                }
            }
        } else {
            self.last_record = Some(header.last_offset());
        }
        self.end = header.end_offset();
    }

    /// Advances the end of the mapped offsets to `end`, past offsets that have no readable keys.
    /// Does nothing if the map is full.
    pub fn skip_to(&mut self, end: Offset) {
        if !self.is_full {
            self.end = self.end.max(end);
        }
    }

    fn insert(&mut self, key: &[u8], offset: Offset) -> bool {
        if self.offsets.is_empty() {
            self.base = offset;
        }
        let Ok(relative) = u32::try_from(offset.since(self.base)) else {
            return false;
        };
        let digest = self.digest(key);
        if self.offsets.len() < self.keys_max {
            self.offsets.insert(digest, relative);
            return true;
        }
        // `insert` would grow a full table even for a known key.
        let known = self.offsets.get_mut(&digest);
        known.map(|newest| *newest = relative).is_some()
    }

    /// Returns whether the key has a mapped record after `offset`.
    pub(super) fn is_replaced(&self, key: &[u8], offset: Offset) -> bool {
        let newest = self.offsets.get(&self.digest(key));
        newest.is_some_and(|relative| self.base.plus(u64::from(*relative)) > offset)
    }

    fn digest(&self, key: &[u8]) -> Digest {
        Digest(self.hasher.hash(key).as_bytes())
    }
}
