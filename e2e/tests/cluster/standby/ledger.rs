//! What the drill's clients have written and read, and the final check against it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard};

use headwater_client::{ConsumerRecord, ProducerRecord};

use super::load::{INVOICES, ORDERS, PAYMENTS, PRICES, TASKS};

/// The header that identifies a record. Tombstones have it too.
pub(super) const ID_HEADER: &str = "id";

/// A record's number. Later records have higher numbers.
pub(super) type Id = usize;

/// The readable records of a cluster, by topic.
pub(super) type Contents = BTreeMap<&'static str, Vec<ConsumerRecord>>;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Outcome {
    /// The record was sent, and may or may not be stored.
    Unknown,
    Acknowledged,
    /// The record's transaction was aborted, or was never committed.
    Uncommitted,
}

#[derive(Debug)]
struct Written {
    topic: &'static str,
    key: Option<String>,
    outcome: Outcome,
}

#[derive(Default)]
pub(super) struct Ledger(Mutex<Entries>);

#[derive(Default)]
struct Entries {
    /// Indexed by [`Id`].
    written: Vec<Written>,
    /// The records that the group or the queue has received.
    received: BTreeSet<Id>,
    /// The records that have survived the failover. Saving one of them does not excuse its loss.
    kept: BTreeSet<Id>,
}

pub(super) fn id_of(record: &ConsumerRecord) -> Id {
    let header = record.headers.iter().find(|it| it.name == ID_HEADER);
    number(header.and_then(|it| it.value.as_deref()))
}

fn number(text: Option<&[u8]>) -> Id {
    str::from_utf8(text.unwrap()).unwrap().parse().unwrap()
}

fn ids(contents: &Contents) -> BTreeSet<Id> {
    contents.values().flatten().map(id_of).collect()
}

impl Ledger {
    fn entries(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap()
    }

    /// Registers a record, and returns it with its id as the value.
    pub(super) fn record(&self, topic: &'static str, key: Option<String>) -> (Id, ProducerRecord) {
        let mut entries = self.entries();
        let id = entries.written.len();
        let mut record = ProducerRecord::new(topic, id.to_string());
        record.key = key.clone().map(Into::into);
        entries.written.push(Written {
            topic,
            key,
            outcome: Outcome::Unknown,
        });
        (id, record.header(ID_HEADER, id.to_string()))
    }

    pub(super) fn set_outcome(&self, ids: &[Id], outcome: Outcome) {
        let mut entries = self.entries();
        for id in ids {
            entries.written[*id].outcome = outcome;
        }
    }

    pub(super) fn receive(&self, record: &ConsumerRecord) {
        self.entries().received.insert(id_of(record));
    }

    pub(super) fn expect_kept(&self, contents: &Contents) {
        self.entries().kept = ids(contents);
    }

    /// Returns the records of the primary that their reader has not processed, by topic. The job
    /// has processed a payment only if its invoice is on the primary too.
    pub(super) fn unprocessed(&self, primary: &Contents) -> BTreeMap<&'static str, Vec<String>> {
        let entries = self.entries();
        let invoices = primary[INVOICES].iter();
        let invoiced = invoices.map(|it| number(it.value.as_deref())).collect();
        let readers = [
            (ORDERS, &entries.received),
            (TASKS, &entries.received),
            (PAYMENTS, &invoiced),
        ];
        let mut unprocessed = BTreeMap::<_, Vec<_>>::new();
        for (topic, processed) in readers {
            for record in &primary[topic] {
                if !processed.contains(&id_of(record)) {
                    let position = format!("{}@{}", record.partition, record.offset);
                    unprocessed.entry(topic).or_default().push(position);
                }
            }
        }
        unprocessed
    }

    /// Checks that each acknowledged record is on the primary or saved, and returns the counts.
    pub(super) fn check(&self, primary: &Contents, saved: &BTreeSet<Id>) -> String {
        let entries = self.entries();
        let present = ids(primary);
        let record_count = primary.values().flatten().count();
        assert_eq!(record_count, present.len(), "a record is duplicated");
        let latest_of = |ids: &BTreeSet<Id>| -> BTreeMap<&String, Id> {
            let keyed = |id: &Id| Some((entries.written[*id].key.as_ref()?, *id));
            ids.iter().filter_map(keyed).collect()
        };
        let latest_present = latest_of(&present);
        let latest_saved = latest_of(saved);
        let mut lost = Vec::new();
        let mut acknowledged_count = 0;
        let mut compacted_count = 0;
        for (id, written) in entries.written.iter().enumerate() {
            let is_kept = entries.kept.contains(&id);
            let is_acknowledged = written.outcome == Outcome::Acknowledged;
            acknowledged_count += usize::from(is_acknowledged);
            if present.contains(&id) || is_kept {
                assert_ne!(written.outcome, Outcome::Uncommitted, "{id} is readable");
            }
            let is_due = is_kept || (is_acknowledged && !saved.contains(&id));
            if !is_due || present.contains(&id) {
                continue;
            }
            let is_replaced_in = |latest: &BTreeMap<&String, Id>| {
                let later = written.key.as_ref().and_then(|key| latest.get(key));
                written.topic == PRICES && later.is_some_and(|later| id < *later)
            };
            if is_replaced_in(&latest_present) || (!is_kept && is_replaced_in(&latest_saved)) {
                compacted_count += 1;
            } else {
                lost.push((id, written));
            }
        }
        assert!(lost.is_empty(), "{} records are lost: {lost:?}", lost.len());
        assert!(compacted_count > 0, "no record was compacted");
        format!(
            "{acknowledged_count} records acknowledged, {record_count} on the primary, {} saved, {compacted_count} compacted",
            saved.len()
        )
    }
}
