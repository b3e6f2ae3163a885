//! The leader epoch history of a log, used to detect divergence and to validate the epochs of
//! batches.

use crate::files::FieldReader;
use crate::frame::{frame, unframe};
use headwater_record::{LeaderEpoch, Offset};
use std::ops::Range;

const MAGIC: [u8; 4] = *b"HWEP";

/// Leader epochs with their start offsets. Both strictly increase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Epochs {
    entries: Vec<(LeaderEpoch, Offset)>,
}

impl Epochs {
    pub fn last(&self) -> Option<LeaderEpoch> {
        self.entries.last().map(|&(epoch, _)| epoch)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Records that `epoch` starts at `start`. Removes any epoch that started at or after `start`,
    /// since it has no records.
    pub fn begin(&mut self, epoch: LeaderEpoch, start: Offset) {
        assert!(
            self.last() < Some(epoch),
            "leader epochs must increase: {:?} then {epoch:?}",
            self.last()
        );
        self.truncate(start);
        self.entries.push((epoch, start));
    }

    /// Returns the epoch of the batch at `offset`, or `None` before the first epoch.
    pub fn at(&self, offset: Offset) -> Option<LeaderEpoch> {
        self.entry_at(offset).map(|(epoch, _)| epoch)
    }

    pub(crate) fn entry_at(&self, offset: Offset) -> Option<(LeaderEpoch, Offset)> {
        let next_index = self.entries.partition_point(|&(_, start)| start <= offset);
        self.entries.get(next_index.checked_sub(1)?).copied()
    }

    /// Returns the epochs that overlap a range, with their start offsets. The first may start
    /// before the range.
    pub(crate) fn covering(&self, offsets: Range<Offset>) -> Vec<(LeaderEpoch, Offset)> {
        let next_index = self
            .entries
            .partition_point(|&(_, start)| start <= offsets.start);
        self.entries
            .iter()
            .skip(next_index.saturating_sub(1))
            .take_while(|&&(_, start)| start < offsets.end)
            .copied()
            .collect()
    }

    /// Returns the largest epoch at or below `epoch` and its end offset: the start of the next
    /// epoch, or `end` if there is none.
    pub fn end_of(&self, epoch: LeaderEpoch, end: Offset) -> Option<(LeaderEpoch, Offset)> {
        let next_index = self
            .entries
            .partition_point(|&(entry_epoch, _)| entry_epoch <= epoch);
        let (entry_epoch, _) = self.entries.get(next_index.checked_sub(1)?)?;
        let epoch_end = self
            .entries
            .get(next_index)
            .map_or(end, |&(_, start)| start);
        Some((*entry_epoch, epoch_end))
    }

    /// Returns the start offset of the first epoch.
    pub fn start(&self) -> Option<Offset> {
        self.entries.first().map(|&(_, start)| start)
    }

    /// Returns whether any epoch starts at or above `offset`.
    pub(crate) fn any_starts_at_or_above(&self, offset: Offset) -> bool {
        self.entries
            .last()
            .is_some_and(|&(_, start)| start >= offset)
    }

    /// Removes the epochs that start at or above `end`.
    pub fn truncate(&mut self, end: Offset) {
        let kept = self.entries.partition_point(|&(_, start)| start < end);
        self.entries.truncate(kept);
    }

    /// Removes the epochs that start above `end`. Keeps one that starts exactly at `end` and has no
    /// records yet.
    pub(crate) fn truncate_above(&mut self, end: Offset) {
        let kept = self.entries.partition_point(|&(_, start)| start <= end);
        self.entries.truncate(kept);
    }

    /// Removes the epochs that end at or below `offset`.
    pub fn remove_below(&mut self, offset: Offset) {
        let next_index = self.entries.partition_point(|&(_, start)| start <= offset);
        self.entries.drain(..next_index.saturating_sub(1));
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut payload = Vec::with_capacity(self.entries.len() * 12);
        for (epoch, start) in &self.entries {
            payload.extend_from_slice(&epoch.0.to_le_bytes());
            payload.extend_from_slice(&start.get().to_le_bytes());
        }
        frame(MAGIC, &payload)
    }

    /// Returns `None` unless the bytes are exactly an output of [`Epochs::encode`].
    pub(crate) fn decode(bytes: &[u8]) -> Option<Epochs> {
        let mut fields = FieldReader(unframe(MAGIC, bytes).ok()?);
        let mut entries = Vec::new();
        while !fields.is_empty() {
            entries.push((LeaderEpoch(fields.u32()?), fields.offset()?));
        }
        Epochs::from_entries(&entries)
    }

    /// Appends the epochs that `other` has for offsets at or above `from`, skipping any that are
    /// not newer than the last epoch here. Existing entries are never changed.
    pub fn extend(&mut self, other: &Epochs, from: Offset) {
        let first = other.at(from).map(|epoch| (epoch, from));
        let later = other
            .entries
            .iter()
            .copied()
            .filter(|&(_, start)| first.is_none() || start > from);
        for (epoch, start) in first.into_iter().chain(later) {
            if self.last() < Some(epoch) {
                self.entries.push((epoch, start));
            }
        }
    }

    /// Returns the last `count` epochs.
    pub fn newest(&self, count: usize) -> Epochs {
        let skipped = self.entries.len().saturating_sub(count);
        Epochs {
            entries: self.entries.iter().skip(skipped).copied().collect(),
        }
    }

    /// Returns the epochs with their start offsets.
    pub fn entries(&self) -> &[(LeaderEpoch, Offset)] {
        &self.entries
    }

    /// Builds a history from epochs and their start offsets. Returns `None` unless both strictly
    /// increase.
    pub fn from_entries(entries: &[(LeaderEpoch, Offset)]) -> Option<Epochs> {
        entries
            .iter()
            .zip(entries.iter().skip(1))
            .all(|(before, after)| before.0 < after.0 && before.1 < after.1)
            .then(|| Epochs {
                entries: entries.to_vec(),
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn epochs(entries: &[(u32, u64)]) -> Epochs {
        let mut epochs = Epochs::default();
        for &(epoch, start) in entries {
            epochs.begin(LeaderEpoch(epoch), Offset::new(start));
        }
        epochs
    }

    #[test]
    fn an_epoch_ends_where_the_next_begins() {
        let epochs = epochs(&[(1, 0), (3, 10), (4, 25)]);
        let end_of = |epoch| epochs.end_of(LeaderEpoch(epoch), Offset::new(40));
        assert_eq!(end_of(0), None);
        assert_eq!(end_of(1), Some((LeaderEpoch(1), Offset::new(10))));
        assert_eq!(end_of(2), Some((LeaderEpoch(1), Offset::new(10))));
        assert_eq!(end_of(3), Some((LeaderEpoch(3), Offset::new(25))));
        assert_eq!(end_of(9), Some((LeaderEpoch(4), Offset::new(40))));
        assert_eq!(epochs.at(Offset::new(9)), Some(LeaderEpoch(1)));
        assert_eq!(epochs.at(Offset::new(10)), Some(LeaderEpoch(3)));
    }

    #[test]
    fn a_range_is_covered_from_the_epoch_that_it_begins_in() {
        let epochs = epochs(&[(1, 0), (3, 10), (4, 25)]);
        let covering = |range: Range<u64>| -> Vec<u32> {
            let range = Offset::new(range.start)..Offset::new(range.end);
            epochs
                .covering(range)
                .into_iter()
                .map(|(LeaderEpoch(epoch), _)| epoch)
                .collect()
        };
        assert_eq!(covering(0..10), [1]);
        assert_eq!(covering(9..11), [1, 3]);
        assert_eq!(covering(10..25), [3]);
        assert_eq!(covering(12..90), [3, 4]);
        assert_eq!(covering(30..90), [4]);
        assert_eq!(covering(0..0), []);
    }

    #[test]
    fn extend_appends_epochs_from_the_given_offset() {
        let mut known = epochs(&[(1, 0), (2, 10)]);
        known.extend(&epochs(&[(2, 12), (4, 20)]), Offset::new(15));
        assert_eq!(known, epochs(&[(1, 0), (2, 10), (4, 20)]));
        known.extend(&epochs(&[(3, 18), (7, 30)]), Offset::new(40));
        assert_eq!(known, epochs(&[(1, 0), (2, 10), (4, 20), (7, 40)]));
        known.remove_below(Offset::new(20));
        assert_eq!(known.at(Offset::new(19)), None);
        assert_eq!(known.at(Offset::new(39)), Some(LeaderEpoch(4)));
    }

    #[test]
    fn non_increasing_epochs_are_rejected() {
        let entries = [
            (LeaderEpoch(2), Offset::new(0)),
            (LeaderEpoch(2), Offset::new(5)),
        ];
        assert_eq!(Epochs::from_entries(&entries), None);
    }

    #[test]
    fn an_epoch_without_records_is_replaced_by_the_next() {
        assert_eq!(
            epochs(&[(1, 0), (2, 10), (3, 10)]),
            epochs(&[(1, 0), (3, 10)])
        );
    }

    #[test]
    fn any_bit_flip_or_truncation_is_detected() {
        let original = epochs(&[(1, 0), (3, 10)]);
        let bytes = original.encode();
        assert_eq!(Epochs::decode(&bytes), Some(original));
        for at in 0..bytes.len() {
            assert_eq!(Epochs::decode(bytes.get(..at).unwrap_or_default()), None);
            for bit in 0..8 {
                let mut damaged = bytes.clone();
                if let Some(byte) = damaged.get_mut(at) {
                    *byte ^= 1 << bit;
                }
                assert_eq!(Epochs::decode(&damaged), None, "byte {at} bit {bit}");
            }
        }
    }
}
