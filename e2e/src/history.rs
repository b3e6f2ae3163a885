//! A history of acknowledged writes, and a checker that compares the consumed records with it.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use bytes::Bytes;
use headwater_client::{Client, ConsumerRecord, Position};

/// Produced records by outcome. Values are unique across the whole history.
#[derive(Debug, Default)]
pub struct History {
    /// Acknowledged values by partition and offset.
    acked: BTreeMap<(u32, u64), Bytes>,
    /// One description for each offset that was acknowledged for two different writes. Each is a
    /// violation, whatever the consumer later reads.
    collisions: Vec<String>,
    /// Number of records sent with an unknown outcome.
    unknown_count: u64,
    /// After a restore or a quorum recovery, a partition skips a range of offsets (a gap). Each
    /// entry is a partition and the first offset of such a gap. A reader that reaches this offset
    /// must get its next record at a higher one.
    gap_starts: BTreeSet<(u32, u64)>,
}

impl History {
    /// Records an acknowledged write.
    pub fn record_acked(&mut self, partition: u32, offset: u64, value: Bytes) {
        if let Some(other) = self.acked.insert((partition, offset), value.clone()) {
            self.collisions.push(format!(
                "{partition}/{offset} acked for {other:?} and {value:?}"
            ));
        }
    }

    /// Records a write with an unknown outcome.
    pub fn record_unknown_outcome(&mut self) {
        self.unknown_count += 1;
    }

    /// Call this after a restore or a quorum recovery. Both make each partition skip a range of
    /// offsets (a gap). The checks then expect a gap right after each partition's last acknowledged
    /// record.
    pub fn expect_gaps(&mut self) {
        let last_offsets: BTreeMap<u32, u64> = self.acked.keys().copied().collect();
        let starts = last_offsets.into_iter();
        self.gap_starts
            .extend(starts.map(|(partition, last)| (partition, last + 1)));
    }

    pub fn acked_count(&self) -> usize {
        self.acked.len()
    }

    pub fn unknown_count(&self) -> u64 {
        self.unknown_count
    }

    /// Merges the history of another producer into this one.
    pub fn merge(&mut self, other: History) {
        for ((partition, offset), value) in other.acked {
            self.record_acked(partition, offset, value);
        }
        self.collisions.extend(other.collisions);
        self.unknown_count += other.unknown_count;
        self.gap_starts.extend(other.gap_starts);
    }

    /// Returns the violations in `read`: lost or moved acknowledged records, duplicates, and offset
    /// gaps or jumps. `read` must hold all records of all partitions in the order received.
    pub fn violations(&self, read: &[ConsumerRecord]) -> Vec<String> {
        let mut violations = self.collisions.clone();
        let mut next_offsets: HashMap<u32, u64> = HashMap::new();
        let mut position_by_value: HashMap<&[u8], (u32, u64)> = HashMap::new();
        let mut value_by_position: BTreeMap<(u32, u64), &Bytes> = BTreeMap::new();
        for record in read {
            let position = (record.partition, record.offset);
            let expected = next_offsets
                .insert(record.partition, record.offset + 1)
                .unwrap_or(0);
            if self.gap_starts.contains(&(record.partition, expected)) {
                if record.offset <= expected {
                    violations.push(format!("{position:?} was read where a gap was expected"));
                }
            } else if record.offset != expected {
                violations.push(format!(
                    "{position:?} was read where offset {expected} was expected"
                ));
            }
            let Some(value) = &record.value else {
                violations.push(format!("{position:?} has no value"));
                continue;
            };
            if let Some(first) = position_by_value.insert(value, position) {
                violations.push(format!(
                    "{value:?} is at {first:?} and again at {position:?}"
                ));
            }
            value_by_position.insert(position, value);
        }
        for (position, value) in &self.acked {
            match value_by_position.get(position) {
                None => violations.push(format!("{value:?}, acked at {position:?}, is lost")),
                Some(other) if *other != value => {
                    violations.push(format!(
                        "{value:?} was acked at {position:?}, which holds {other:?}"
                    ));
                }
                Some(_) => {}
            }
        }
        violations
    }
}

/// Reads a topic from the start to its current end, and returns the records in the order received.
pub async fn read_all(client: &Client, topic: &str) -> Vec<ConsumerRecord> {
    let consumer = client
        .consumer()
        .topic(topic, Position::Earliest)
        .until_latest(true);
    let mut consumer = consumer.build().await.expect("the topic can be read");
    let mut records = Vec::new();
    while let Some(batch) = consumer.next_batch().await.expect("the topic can be read") {
        records.extend(batch.records);
    }
    records
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    fn record(offset: u64, value: &'static str) -> ConsumerRecord {
        ConsumerRecord {
            topic: Arc::from("t"),
            partition: 0,
            offset,
            timestamp_ms: 0,
            key: None,
            value: Some(Bytes::from(value)),
            headers: Vec::new(),
        }
    }

    fn check(
        acked: &[(u64, &'static str)],
        read: &[(u64, &'static str)],
        expected_violations: &[&str],
    ) {
        let mut history = History::default();
        for (offset, value) in acked {
            history.record_acked(0, *offset, Bytes::from(*value));
        }
        let read: Vec<_> = read
            .iter()
            .map(|(offset, value)| record(*offset, value))
            .collect();
        let found = history.violations(&read);
        assert_eq!(found.len(), expected_violations.len(), "{found:?}");
        for (found, part) in found.iter().zip(expected_violations) {
            assert!(found.contains(part), "{found} does not contain {part}");
        }
    }

    #[test]
    fn a_valid_history_has_no_violations() {
        check(&[(0, "a"), (2, "c")], &[(0, "a"), (1, "b"), (2, "c")], &[]);
    }

    #[test]
    fn loss_is_detected() {
        check(&[(0, "a"), (1, "b")], &[(0, "a")], &["is lost"]);
    }

    #[test]
    fn a_duplicate_is_detected() {
        check(&[(0, "a")], &[(0, "a"), (1, "a")], &["and again"]);
    }

    #[test]
    fn a_gap_is_detected() {
        check(&[], &[(0, "a"), (2, "b")], &["was expected"]);
    }

    #[test]
    fn an_expected_gap_is_required_and_allows_no_other() {
        let mut history = History::default();
        history.record_acked(0, 0, Bytes::from("a"));
        history.expect_gaps();
        for (offsets, violation_count) in [([5, 6], 0), ([1, 2], 1), ([5, 7], 1)] {
            let read = [
                record(0, "a"),
                record(offsets[0], "b"),
                record(offsets[1], "c"),
            ];
            assert_eq!(history.violations(&read).len(), violation_count);
        }
    }

    #[test]
    fn a_moved_record_is_detected() {
        check(&[(0, "a")], &[(0, "b"), (1, "a")], &["which holds"]);
    }

    #[test]
    fn an_offset_collision_is_detected() {
        check(&[(0, "a"), (0, "b")], &[(0, "b")], &["acked for"]);
    }
}
