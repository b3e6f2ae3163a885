//! Gaps: the ranges of offsets that a partition has skipped after a loss of records or a restore.

use std::collections::BTreeMap;
use std::ops::Range;

use headwater_proto::v1;

use super::Admin;
use crate::error::Error;

/// The gaps in a topic's partitions. The default has none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TopicGaps {
    by_partition: BTreeMap<i32, Vec<Range<i64>>>,
}

impl TopicGaps {
    fn from_wire(gaps: Vec<v1::Gap>) -> TopicGaps {
        let mut by_partition = BTreeMap::<_, Vec<_>>::new();
        for gap in gaps {
            let ranges = by_partition.entry(gap.partition).or_default();
            ranges.push(gap.start_offset..gap.end_offset);
        }
        TopicGaps { by_partition }
    }

    /// Returns a partition's gaps, in ascending order.
    pub fn of(&self, partition: i32) -> &[Range<i64>] {
        self.by_partition.get(&partition).map_or(&[], Vec::as_slice)
    }

    /// Returns the number of a partition's `offsets` that lie in no gap.
    pub fn count_outside(&self, partition: i32, offsets: Range<i64>) -> u64 {
        let count = |start: i64, end: i64| end.max(start).abs_diff(start);
        let gaps = self.of(partition).iter();
        let overlaps =
            gaps.map(|gap| count(gap.start.max(offsets.start), gap.end.min(offsets.end)));
        overlaps.fold(count(offsets.start, offsets.end), u64::saturating_sub)
    }
}

impl Admin {
    /// Returns the gaps that losses and restores have left in a topic. A gap is a range of offsets
    /// without records. To count the records between two offsets, subtract the gaps from their
    /// difference.
    pub async fn topic_gaps(&self, topic: &str) -> Result<TopicGaps, Error> {
        let name = topic.to_owned();
        let request = self.transport().unary_request(v1::GetTopicRequest { name });
        let response =
            self.unwrap_response(self.transport().topic_service().get_topic(request).await)?;
        Ok(TopicGaps::from_wire(response.gaps))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_overlap_with_the_partitions_own_gaps_is_subtracted() {
        let gaps = [(0, 10, 100), (0, 110, 200), (1, 0, 5)];
        let gaps = gaps.map(|(partition, start_offset, end_offset)| v1::Gap {
            partition,
            start_offset,
            end_offset,
        });
        let gaps = TopicGaps::from_wire(gaps.into());
        for (partition, start, end, count) in [
            (0, 0, 203, 23),
            (0, 50, 150, 10),
            (0, 20, 30, 0),
            (0, 203, 0, 0),
            (1, 0, 203, 198),
            (2, 0, 203, 203),
        ] {
            assert_eq!(gaps.count_outside(partition, start..end), count);
        }
    }
}
