//! Remembers the last record of each key in the source and in the copy, for as many keys as fit
//! into memory.

use std::collections::BTreeMap;

use headwater_record::Offset;

use super::reader::Side;
use crate::digest::RecordDigest;

/// Tracks the keys whose hashes lie between `start` and `end`. When the table is full, it lowers
/// `end`, and leaves the higher hashes to the next pass.
pub(super) struct KeyTable {
    start: u128,
    /// The key hash at which the next pass starts. `None` if this pass is the last.
    pub(super) end: Option<u128>,
    keys_max: usize,
    keys: BTreeMap<u128, LastValue>,
}

/// The offset of a key's last record in the source and in the copy. `None` if that record is a
/// tombstone.
#[derive(Default)]
struct LastValue {
    source: Option<Offset>,
    copy: Option<Offset>,
}

impl KeyTable {
    pub(super) fn new(start: u128, keys_max: usize) -> KeyTable {
        KeyTable {
            start,
            end: None,
            keys_max,
            keys: BTreeMap::new(),
        }
    }

    pub(super) fn insert(&mut self, side: Side, record: RecordDigest) {
        if record.key < self.start || self.end.is_some_and(|end| end <= record.key) {
            return;
        }
        let LastValue { source, copy } = self.keys.entry(record.key).or_default();
        let last = if side == Side::Source { source } else { copy };
        *last = (!record.is_removable).then_some(record.offset);
        if self.keys.len() > self.keys_max {
            self.end = self.keys.pop_last().map(|(key, _)| key);
        }
    }

    pub(super) fn remove(&mut self, key: u128) {
        self.keys.remove(&key);
    }

    /// Returns the lowest offset at which a key has its last value on one side but not on the
    /// other, and the side that has it.
    pub(super) fn first_difference(&self) -> Option<(Offset, Side)> {
        let differing = self.keys.values().filter(|it| it.source != it.copy);
        let last = differing.filter_map(|LastValue { source, copy }| {
            let side = if source > copy {
                Side::Source
            } else {
                Side::Copy
            };
            Some(((*source.max(copy))?, side))
        });
        last.min_by_key(|(offset, _)| *offset)
    }
}

#[cfg(test)]
mod tests {
    use headwater_record::{Record, StoredRecord};

    use super::*;

    fn digest(offset: u64, key: u64, value: Option<&'static str>) -> RecordDigest {
        let record = Record {
            key: Some(key.to_string().into()),
            value: value.map(Into::into),
            ..Record::default()
        };
        RecordDigest::of(StoredRecord {
            offset: Offset::new(offset),
            record,
        })
    }

    #[test]
    fn passes_over_a_small_table_find_each_missed_tombstone_once() {
        for deleted in 0..20 {
            let mut start = Some(0);
            let mut differences = Vec::new();
            while let Some(mut table) = start.map(|start| KeyTable::new(start, 3)) {
                for key in 0..20 {
                    table.insert(Side::Source, digest(key, key, Some("value")));
                    table.insert(Side::Copy, digest(key, key, Some("value")));
                    assert!(table.keys.len() <= 3);
                }
                table.insert(Side::Source, digest(20, deleted, None));
                // The source has removed this key together with its tombstone.
                table.insert(Side::Copy, digest(21, 99, Some("value")));
                table.insert(Side::Copy, digest(22, 99, None));
                differences.extend(table.first_difference());
                start = table.end;
            }
            assert_eq!(differences, [(Offset::new(deleted), Side::Copy)]);
        }
    }
}
