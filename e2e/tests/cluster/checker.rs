//! Checks the records read against the producers' acknowledgements.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use bytes::Bytes;
use headwater_client::{ConsumerRecord, Error, RecordMetadata};
use headwater_e2e::History;

/// The outcomes of all sent records. Each key has a single producer, which numbers its records.
#[derive(Default)]
pub(crate) struct Checker {
    history: History,
    /// Acknowledgement times by partition.
    acked_at: BTreeMap<u32, Vec<Instant>>,
    /// Records that were not acknowledged, with their errors.
    failed: Vec<String>,
}

/// Returns the unique value of a key's record with this sequence number.
pub(crate) fn value(key: &str, number: u64) -> Bytes {
    Bytes::from(format!("{key}/{number}"))
}

/// Parses the key and sequence number from a value created by [`value`].
fn parse_value(record: &ConsumerRecord) -> Option<(&str, u64)> {
    let value = std::str::from_utf8(record.value.as_ref()?).ok()?;
    let (key, number) = value.split_once('/')?;
    let key_matches = record.key.as_deref() == Some(key.as_bytes());
    key_matches.then_some((key, number.parse().ok()?))
}

impl Checker {
    /// Records the outcome of a send and the time at which it was known.
    pub(crate) fn record_outcome(
        &mut self,
        value: Bytes,
        outcome: Result<RecordMetadata, Error>,
        at: Instant,
    ) {
        match outcome {
            Ok(metadata) => {
                let offset = metadata.offset.expect("acks are enabled");
                self.history.record_acked(metadata.partition, offset, value);
                self.acked_at
                    .entry(metadata.partition)
                    .or_default()
                    .push(at);
            }
            Err(error) => self.failed.push(format!("{value:?} has failed: {error}")),
        }
    }

    /// Merges another producer's outcomes into this one.
    pub(crate) fn merge(&mut self, other: Checker) {
        self.history.merge(other.history);
        for (partition, acked_at) in other.acked_at {
            self.acked_at.entry(partition).or_default().extend(acked_at);
        }
        self.failed.extend(other.failed);
    }

    pub(crate) fn acked_count(&self) -> usize {
        self.history.acked_count()
    }

    /// Returns the violations in `read`: failed sends, lost, moved or duplicate records, and
    /// reordering within a key. `read` must hold all records of all partitions in the order
    /// received.
    pub(crate) fn violations(&self, read: &[ConsumerRecord]) -> Vec<String> {
        let mut violations = self.failed.clone();
        violations.extend(self.history.violations(read));
        let mut last: HashMap<&str, (u32, u64)> = HashMap::new();
        for record in read {
            let position = format!("{}/{}", record.partition, record.offset);
            let Some((key, number)) = parse_value(record) else {
                violations.push(format!("no producer sent the record at {position}"));
                continue;
            };
            let before = last.insert(key, (record.partition, number));
            let Some((partition, before)) = before else {
                continue;
            };
            if partition != record.partition {
                violations.push(format!(
                    "{key} is in partition {partition}, and at {position}"
                ));
            } else if number < before {
                violations.push(format!(
                    "{key}/{number} at {position} comes after {key}/{before}"
                ));
            }
        }
        violations
    }

    /// For each time in `moments`, returns the longest gap between two consecutive acknowledgements
    /// of a partition. A gap counts toward the last of these times that is not after the gap's end.
    pub(crate) fn ack_gaps(&self, moments: &[Instant]) -> Vec<Duration> {
        let mut longest = vec![Duration::ZERO; moments.len()];
        for acked_at in self.acked_at.values() {
            let mut acked_at = acked_at.clone();
            acked_at.sort();
            for pair in acked_at.windows(2) {
                let passed = moments.partition_point(|moment| *moment <= pair[1]);
                if let Some(moment) = passed.checked_sub(1) {
                    longest[moment] = longest[moment].max(pair[1] - pair[0]);
                }
            }
        }
        longest
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    fn checker_with(acked: &[(u64, &str, u64)], start: Instant) -> Checker {
        let mut checker = Checker::default();
        for (offset, key, number) in acked {
            let metadata = RecordMetadata {
                topic: Arc::from("t"),
                partition: 0,
                offset: Some(*offset),
                append_time_ms: 0,
                duplicate: false,
            };
            let at = start + Duration::from_secs(*offset);
            checker.record_outcome(value(key, *number), Ok(metadata), at);
        }
        checker
    }

    fn read(records: &[(&str, u64)]) -> Vec<ConsumerRecord> {
        let record = |(offset, (key, number)): (usize, &(&str, u64))| ConsumerRecord {
            topic: Arc::from("t"),
            partition: 0,
            offset: offset as u64,
            timestamp_ms: 0,
            key: Some(Bytes::copy_from_slice(key.as_bytes())),
            value: Some(value(key, *number)),
            headers: Vec::new(),
        };
        records.iter().enumerate().map(record).collect()
    }

    #[track_caller]
    fn check(acked: &[(u64, &str, u64)], found: &[(&str, u64)], expected_violations: &[&str]) {
        let actual = checker_with(acked, Instant::now()).violations(&read(found));
        assert_eq!(actual.len(), expected_violations.len(), "{actual:#?}");
        for (actual, part) in actual.iter().zip(expected_violations) {
            assert!(actual.contains(part), "{actual} does not contain {part}");
        }
    }

    #[test]
    fn a_valid_history_has_no_violations() {
        let acked = [(0, "a", 0), (1, "b", 0), (2, "a", 1)];
        check(&acked, &[("a", 0), ("b", 0), ("a", 1)], &[]);
    }

    #[test]
    fn a_lost_record_is_detected() {
        check(&[(0, "a", 0), (1, "a", 1)], &[("a", 0)], &["is lost"]);
    }

    #[test]
    fn a_duplicate_record_is_detected() {
        let acked = [(0, "a", 0), (2, "a", 1)];
        check(&acked, &[("a", 0), ("a", 0), ("a", 1)], &["and again"]);
    }

    #[test]
    fn reordered_records_are_detected_even_if_acked_in_that_order() {
        let acked = [(0, "a", 1), (1, "a", 0)];
        let expected = "a/0 at 0/1 comes after a/1";
        check(&acked, &[("a", 1), ("a", 0)], &[expected]);
    }

    #[test]
    fn an_unacknowledged_record_is_a_violation() {
        let mut checker = Checker::default();
        checker.record_outcome(value("a", 0), Err(Error::Closed), Instant::now());
        assert_eq!(checker.violations(&[]).len(), 1);
    }

    #[test]
    fn a_gap_belongs_to_the_moment_before_its_end() {
        let start = Instant::now();
        let checker = checker_with(
            &[(1, "a", 0), (2, "a", 1), (9, "a", 2), (10, "a", 3)],
            start,
        );
        let moments = [3, 9].map(|seconds| start + Duration::from_secs(seconds));
        let seconds = |gap: Duration| gap.as_secs();
        let gaps = checker.ack_gaps(&moments).into_iter().map(seconds);
        assert_eq!(gaps.collect::<Vec<_>>(), [0, 7]);
    }
}
