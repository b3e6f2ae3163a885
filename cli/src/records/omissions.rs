//! Detects that an export omits something that an import would need to restore the records.

use std::collections::HashMap;

use headwater_client::{Admin, ConsumerRecord};
use headwater_record::partition_for_key;

use super::render::RecordFormat;

/// Returns the partition to which `produce` sends a record, in a topic with `partition_count`
/// partitions. Returns `None` if the producer may choose any.
pub(crate) fn default_partition(key: Option<&[u8]>, partition_count: u32) -> Option<u32> {
    match (key, partition_count) {
        (_, ..=1) => Some(0),
        (Some(key), _) => Some(partition_for_key(key, partition_count)),
        (None, _) => None,
    }
}

/// The numbers of partitions, by full topic name.
pub(crate) type PartitionCounts = HashMap<String, u32>;

/// Stops at a topic that it cannot look up. That failure is left to the read, which can explain it or
/// wait for the topic.
pub(crate) async fn partition_counts(admin: &Admin, topics: &[String]) -> PartitionCounts {
    let mut counts = HashMap::new();
    for name in topics {
        let Ok(topic) = admin.get_topic(name).await else {
            break;
        };
        counts.insert(topic.name, topic.partitions as u32);
    }
    counts
}

/// The part of a record that an output format may lose.
pub(crate) enum Omission {
    /// `-o ndjson` has no partition. That matters if the key does not determine it: librdkafka, for
    /// example, hashes keys differently from Java and from `produce`.
    Partition { partition_counts: PartitionCounts },
    /// `-o text` does not show whether a line feed is within a value or after it.
    RecordBoundary,
}

impl Omission {
    /// Returns `None` for a format that loses nothing, or that `produce` cannot read.
    pub(crate) async fn of(
        format: &RecordFormat,
        keeps_partitions: bool,
        admin: &Admin,
        topics: &[String],
    ) -> Option<Omission> {
        match format {
            RecordFormat::Text => Some(Omission::RecordBoundary),
            RecordFormat::Ndjson if !keeps_partitions => {
                let partition_counts = partition_counts(admin, topics).await;
                Some(Omission::Partition { partition_counts })
            }
            _ => None,
        }
    }

    /// Returns a note for the user if the omission affects this record.
    pub(crate) fn note(&self, record: &ConsumerRecord) -> Option<String> {
        let (consequence, remedy) = match self {
            Omission::Partition { partition_counts } => {
                let count = partition_counts.get(&*record.topic);
                let default = count.and_then(|it| default_partition(record.key.as_deref(), *it));
                if default == Some(record.partition) {
                    return None;
                }
                (
                    "may change its partition in a copy, because -o ndjson omits the partition",
                    "if the copy has as many partitions, pass --keep-partitions to `consume` and to `produce`",
                )
            }
            Omission::RecordBoundary => {
                if !record.value.as_ref()?.contains(&b'\n') {
                    return None;
                }
                (
                    "has a line feed, so it takes several lines",
                    "-o ndjson prints one line for each record",
                )
            }
        };
        Some(format!(
            "the record at offset {} of {}/{} {consequence}; {remedy}",
            record.offset, record.topic, record.partition
        ))
    }
}
