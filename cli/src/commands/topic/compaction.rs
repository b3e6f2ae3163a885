//! The progress of compaction, as `topic describe` shows it.

use headwater_client::types::PartitionCompaction;
use serde::Serialize;

use crate::coverage::format_or_unknown;
use crate::output::columns;
use crate::timestamp::format_utc;
use crate::units::{format_bytes, format_count};

#[derive(Serialize)]
pub(super) struct CompactionView {
    compacted_end_offset: i64,
    erase_end_offset: i64,
    dirty_bytes: i64,
    last_pass_time_ms: Option<i64>,
    in_tier: bool,
    awaits_feature_level: bool,
}

impl From<PartitionCompaction> for CompactionView {
    fn from(compaction: PartitionCompaction) -> CompactionView {
        CompactionView {
            compacted_end_offset: compaction.compacted_end_offset,
            erase_end_offset: compaction.erase_end_offset,
            dirty_bytes: compaction.dirty_bytes,
            last_pass_time_ms: compaction.last_pass_time_ms,
            in_tier: compaction.in_tier,
            awaits_feature_level: compaction.awaits_feature_level,
        }
    }
}

impl CompactionView {
    /// Whether compaction has processed any records, so that the partition may have fewer records
    /// than offsets.
    pub(super) fn has_started(&self) -> bool {
        self.compacted_end_offset > 0
    }
}

/// Formats the progress of the partitions, each given with its index.
pub(super) fn table(partitions: &[(i32, &CompactionView)]) -> String {
    if partitions.iter().any(|(_, it)| it.awaits_feature_level) {
        return "Compaction waits for the feature level; `headwater cluster upgrade` raises it."
            .to_owned();
    }
    let row = |(partition, it): &(i32, &CompactionView)| {
        vec![
            partition.to_string(),
            if it.in_tier { "tier" } else { "disk" }.to_owned(),
            format_or_unknown(Some(it.compacted_end_offset), format_count),
            format_or_unknown(Some(it.erase_end_offset), format_count),
            format_or_unknown(Some(it.dirty_bytes), format_bytes),
            it.last_pass_time_ms
                .map_or_else(|| "none".to_owned(), format_utc),
        ]
    };
    let header = [
        "partition",
        "compacts",
        "first dirty offset",
        "tombstone removal offset",
        "dirty",
        "last pass",
    ];
    columns(&header, &[0, 2, 3, 4], partitions.iter().map(row))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_that_waits_for_the_feature_level_names_the_command() {
        let view = CompactionView::from(PartitionCompaction {
            awaits_feature_level: true,
            ..PartitionCompaction::default()
        });
        assert!(table(&[(0, &view)]).contains("headwater cluster upgrade"));
    }
}
