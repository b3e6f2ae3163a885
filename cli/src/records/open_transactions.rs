//! Finds the partitions in which an open transaction hides committed records from a read.

use headwater_client::{Client, Position};

use super::read::PartitionRange;

/// Returns a warning if a range ends at an open transaction, and not at the end of its log. A
/// failed lookup causes none, because the read itself reports that error.
pub(super) async fn warning(client: &Client, ranges: &[PartitionRange]) -> Option<String> {
    let mut blocked = Vec::new();
    for ranges in ranges.chunk_by(|a, b| a.topic == b.topic) {
        let queries = Vec::from_iter(ranges.iter().map(|it| (it.partition, Position::Latest)));
        let ends = client
            .admin()
            .list_offsets(&ranges[0].topic, &queries)
            .await;
        for (range, end) in ranges.iter().zip(ends.unwrap_or_default()) {
            if u64::try_from(end.offset) == Ok(range.end) && end.offset < end.high_watermark {
                blocked.push(range);
            }
        }
    }
    let (first, others) = blocked.split_first()?;
    let others = match others.len() {
        0 => String::new(),
        count => format!(", and likewise in {count} more"),
    };
    Some(format!(
        "the read stops at an open transaction at offset {} of {}/{}{others}; later records appear once it has ended",
        first.end, first.topic, first.partition
    ))
}
