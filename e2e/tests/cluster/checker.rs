//! Checks the records read against the producers' acknowledgements.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use bytes::Bytes;
use headwater_client::{ConsumerRecord, Error, RecordMetadata};
use headwater_e2e::History;

/// The outcomes of all sent records. Each key has a single producer, which numbers its records.
#[derive(Default)]
pub(crate) struct Promises {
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
fn numbered(record: &ConsumerRecord) -> Option<(&str, u64)> {
    let value = std::str::from_utf8(record.value.as_ref()?).ok()?;
    let (key, number) = value.split_once('/')?;
    let whole = record.key.as_deref() == Some(key.as_bytes());
    whole.then_some((key, number.parse().ok()?))
}

impl Promises {
    /// Records the outcome of a send and the time at which it was known.
    pub(crate) fn settle(
        &mut self,
        value: Bytes,
        outcome: Result<RecordMetadata, Error>,
        at: Instant,
    ) {
        match outcome {
            Ok(metadata) => {
                let offset = metadata.offset.expect("acks are enabled");
                self.history.acked(metadata.partition, offset, value);
                self.acked_at
                    .entry(metadata.partition)
                    .or_default()
                    .push(at);
            }
            Err(error) => self.failed.push(format!("{value:?} has failed: {error}")),
        }
    }

    /// Merges another producer's outcomes into this one.
    pub(crate) fn merge(&mut self, other: Promises) {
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
    pub(crate) fn faults(&self, read: &[ConsumerRecord]) -> Vec<String> {
        let mut faults = self.failed.clone();
        faults.extend(self.history.faults(read));
        let mut last: HashMap<&str, (u32, u64)> = HashMap::new();
        for record in read {
            let place = format!("{}/{}", record.partition, record.offset);
            let Some((key, number)) = numbered(record) else {
                faults.push(format!("no producer sent the record at {place}"));
                continue;
            };
            let before = last.insert(key, (record.partition, number));
            let Some((partition, before)) = before else {
                continue;
            };
            if partition != record.partition {
                faults.push(format!("{key} is in partition {partition}, and at {place}"));
            } else if number < before {
                faults.push(format!(
                    "{key}/{number} at {place} comes after {key}/{before}"
                ));
            }
        }
        faults
    }

    /// For each of `moments`, returns the longest gap between a partition's acknowledgements, among
    /// the gaps that ended between that moment and the next.
    pub(crate) fn silences(&self, moments: &[Instant]) -> Vec<Duration> {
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

    fn promised(acked: &[(u64, &str, u64)], start: Instant) -> Promises {
        let mut promises = Promises::default();
        for (offset, key, number) in acked {
            let metadata = RecordMetadata {
                topic: Arc::from("t"),
                partition: 0,
                offset: Some(*offset),
                append_time_ms: 0,
                duplicate: false,
            };
            let at = start + Duration::from_secs(*offset);
            promises.settle(value(key, *number), Ok(metadata), at);
        }
        promises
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
    fn check(acked: &[(u64, &str, u64)], found: &[(&str, u64)], faults: &[&str]) {
        let said = promised(acked, Instant::now()).faults(&read(found));
        assert_eq!(said.len(), faults.len(), "{said:#?}");
        for (said, part) in said.iter().zip(faults) {
            assert!(said.contains(part), "{said} does not contain {part}");
        }
    }

    #[test]
    fn a_true_history_has_no_faults() {
        let acked = [(0, "a", 0), (1, "b", 0), (2, "a", 1)];
        check(&acked, &[("a", 0), ("b", 0), ("a", 1)], &[]);
    }

    #[test]
    fn a_lost_record_is_seen() {
        check(&[(0, "a", 0), (1, "a", 1)], &[("a", 0)], &["is lost"]);
    }

    #[test]
    fn a_doubled_record_is_seen() {
        let acked = [(0, "a", 0), (2, "a", 1)];
        check(&acked, &[("a", 0), ("a", 0), ("a", 1)], &["and again"]);
    }

    #[test]
    fn swapped_records_are_seen_even_if_they_were_acked_so() {
        let acked = [(0, "a", 1), (1, "a", 0)];
        let behind = "a/0 at 0/1 comes after a/1";
        check(&acked, &[("a", 1), ("a", 0)], &[behind]);
    }

    #[test]
    fn a_record_that_was_not_acknowledged_is_a_fault() {
        let mut promises = Promises::default();
        promises.settle(value("a", 0), Err(Error::Closed), Instant::now());
        assert_eq!(promises.faults(&[]).len(), 1);
    }

    #[test]
    fn a_silence_belongs_to_the_moment_before_its_end() {
        let start = Instant::now();
        let promises = promised(
            &[(1, "a", 0), (2, "a", 1), (9, "a", 2), (10, "a", 3)],
            start,
        );
        let moments = [3, 9].map(|seconds| start + Duration::from_secs(seconds));
        let seconds = |silence: Duration| silence.as_secs();
        let silences = promises.silences(&moments).into_iter().map(seconds);
        assert_eq!(silences.collect::<Vec<_>>(), [0, 7]);
    }
}
