//! Converts Kafka's acknowledgement batches to ranges that have one outcome each.

use headwater_core::group::queue::{AcknowledgedRange, Outcome};
use headwater_record::Offset;

/// Maximum number of ranges in one request. A single byte of the request can become a range, which
/// takes far more memory.
const RANGES_MAX: usize = 100_000;

/// An acknowledgement batch, as both ShareFetch and ShareAcknowledge carry it.
pub(super) struct Batch<'a> {
    pub(super) first_offset: i64,
    pub(super) last_offset: i64,
    /// The acknowledgement types: either one for all offsets, or one for each offset.
    pub(super) types: &'a [i8],
}

#[derive(PartialEq, Debug, thiserror::Error)]
pub(super) enum BatchError {
    #[error("the offsets of acknowledgement_batches must ascend from 0, without overlaps")]
    Offsets,
    #[error("acknowledge_types needs one entry, or one for each offset")]
    TypeCount,
    #[error("acknowledge_types has {0}; give 0 to 3, or 4 with is_renew_ack")]
    Type(i8),
    #[error("a request acknowledges at most {RANGES_MAX} ranges; lower max.poll.records")]
    TooMany,
}

/// Parses the partitions of one request.
pub(super) struct RangeParser {
    is_renewal: bool,
    capacity: usize,
}

impl RangeParser {
    pub(super) fn new(is_renewal: bool) -> RangeParser {
        RangeParser {
            is_renewal,
            capacity: RANGES_MAX,
        }
    }

    pub(super) fn parse<'a>(
        &mut self,
        batches: impl Iterator<Item = Batch<'a>>,
    ) -> Result<Vec<AcknowledgedRange>, BatchError> {
        let mut ranges: Vec<AcknowledgedRange> = Vec::new();
        for Batch {
            first_offset,
            last_offset,
            types,
        } in batches
        {
            let previous_end = ranges.last().map_or(Offset::ZERO, |it| it.offsets.end);
            let (mut start, end) = Offset::from_i64(first_offset)
                .zip(last_offset.checked_add(1).and_then(Offset::from_i64))
                .filter(|(start, end)| previous_end <= *start && start < end)
                .ok_or(BatchError::Offsets)?;
            let offsets_per_type = match types.len() as u64 {
                1 => end.since(start),
                count if count == end.since(start) => 1,
                _ => return Err(BatchError::TypeCount),
            };
            for &kind in types {
                let end = start.plus(offsets_per_type);
                let outcome = self.outcome(kind)?;
                match ranges.last_mut() {
                    Some(it) if (it.offsets.end, it.outcome) == (start, outcome) => {
                        it.offsets.end = end
                    }
                    _ => {
                        self.capacity = self.capacity.checked_sub(1).ok_or(BatchError::TooMany)?;
                        ranges.push(AcknowledgedRange::new(start..end, outcome));
                    }
                }
                start = end;
            }
        }
        Ok(ranges)
    }

    fn outcome(&self, kind: i8) -> Result<Outcome, BatchError> {
        match kind {
            0 | 1 => Ok(Outcome::Accept),
            2 => Ok(Outcome::Release),
            3 => Ok(Outcome::Reject),
            4 if self.is_renewal => Ok(Outcome::Renew),
            _ => Err(BatchError::Type(kind)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(first_offset: i64, last_offset: i64, types: &[i8]) -> Batch<'_> {
        Batch {
            first_offset,
            last_offset,
            types,
        }
    }

    #[test]
    fn adjacent_offsets_with_one_outcome_become_one_range() {
        let batches = [
            batch(0, 4, &[1]),
            batch(5, 7, &[0, 2, 2]),
            batch(9, 9, &[2]),
        ];
        let ranges = RangeParser::new(false).parse(batches.into_iter()).unwrap();
        let ranges: Vec<_> = ranges
            .iter()
            .map(|it| (it.offsets.start.get()..it.offsets.end.get(), it.outcome))
            .collect();
        assert_eq!(
            ranges,
            [
                (0..6, Outcome::Accept),
                (6..8, Outcome::Release),
                (9..10, Outcome::Release)
            ]
        );
    }

    #[test]
    fn the_limit_of_ranges_covers_all_partitions_of_a_request() {
        let mut parser = RangeParser::new(false);
        let types = [1, 2].repeat(RANGES_MAX / 2);
        let mut count = |batch| parser.parse([batch].into_iter()).map(|it| it.len());
        assert_eq!(
            count(batch(1, RANGES_MAX as i64, &types[..])),
            Ok(RANGES_MAX)
        );
        assert_eq!(count(batch(0, 0, &types[..1])), Err(BatchError::TooMany));
    }
}
