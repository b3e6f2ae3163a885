//! Every transaction has one outcome: for its producer, in each partition and in its group.
//!
//! A transaction is exempt if its coordinator's log may have lost records, or if version 1 of the
//! protocol cannot tell a late request from a current one.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::ops::Range;

use headwater_core::group;
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::transaction::{Decision, Producer, Serial, TransactionOutcome};
use headwater_log::PartitionKey;
use headwater_record::{Marker, Offset};

use crate::cluster::check::TransactionChange;
use crate::cluster::clients::BatchId;
use crate::cluster::faults::Fault;
use crate::cluster::simulation::Simulation;

/// The serial of the marker with which a leader aborts a transaction that has no owner.
const ORPHAN_SERIAL: u64 = 0;

/// A transaction as its producer sees it.
#[derive(Debug)]
pub(super) struct Transaction {
    job: usize,
    coordinator: PartitionIdx,
    pub(super) producer: Producer,
    /// The offsets of the job's input.
    pub(super) copied: Option<Range<Offset>>,
    /// The serial under which the group holds its offset.
    pub(super) offsets_serial: Option<Serial>,
    /// Whether the producer has asked for a commit. All its batches are then acknowledged.
    pub(super) may_commit: bool,
    outcome: Option<TransactionOutcome>,
}

impl Transaction {
    pub(super) fn new(
        job: usize,
        coordinator: PartitionIdx,
        producer: Producer,
        copied: Option<Range<Offset>>,
    ) -> Transaction {
        Transaction {
            job,
            coordinator,
            producer,
            copied,
            offsets_serial: None,
            may_commit: false,
            outcome: None,
        }
    }
}

#[derive(Default)]
pub(super) struct Ledger {
    pub(super) transactions: Vec<Transaction>,
    pub(super) owners: BTreeMap<BatchId, usize>,
    /// Batches that were in flight at an abort which kept the epoch. They may join the next transaction.
    pub(super) unfenced: BTreeSet<BatchId>,
    /// For a producer id and epoch, the first transaction that has had a late request.
    exempt_after: BTreeMap<(i64, i16), usize>,
    /// The outcome in the markers that coordinators have sent, by producer id and serial.
    decisions: BTreeMap<(i64, Serial), TransactionOutcome>,
    /// The producer ids and serials whose marker a group has confirmed.
    pub(super) ended_offsets: BTreeSet<(i64, Serial)>,
    /// The highest serial that a partition's leader has received for a producer id.
    enrolments: BTreeMap<(i64, PartitionKey), Serial>,
}

impl Ledger {
    /// Exempts the later transactions that have the same epoch.
    pub(super) fn exempt_successors(&mut self, number: usize) {
        let Producer { id, epoch } = self.transactions[number].producer;
        let first = self.exempt_after.entry((id, epoch)).or_insert(number);
        *first = number.min(*first);
    }

    pub(super) fn record_enrolment(&mut self, producer_id: i64, key: PartitionKey, serial: Serial) {
        let highest = self.enrolments.entry((producer_id, key)).or_insert(serial);
        *highest = serial.max(*highest);
    }
}

impl Simulation {
    fn may_coordinator_have_lost(&mut self, partition: PartitionIdx) -> bool {
        let key = group::partition_key(&self.check.image, partition);
        key.is_some_and(|key| self.check.history(key).may_have_lost())
    }

    fn is_exempt(&mut self, number: usize) -> bool {
        let ledger = &self.transactions.ledger;
        let Transaction {
            producer,
            coordinator,
            ..
        } = ledger.transactions[number];
        let first = ledger.exempt_after.get(&(producer.id, producer.epoch));
        first.is_some_and(|first| *first < number) || self.may_coordinator_have_lost(coordinator)
    }

    /// Checks that all markers of a serial agree, whichever coordinator sends them.
    pub(super) fn check_decision(&mut self, coordinator: PartitionIdx, decision: Decision) {
        let decisions = &mut self.transactions.ledger.decisions;
        let earlier = decisions.insert((decision.producer.id, decision.serial), decision.outcome);
        assert!(
            earlier.is_none_or(|it| it == decision.outcome)
                || self.may_coordinator_have_lost(coordinator),
            "{decision:?} contradicts an earlier marker"
        );
    }

    /// Fails unless the coordinator may have forgotten the marker of the offsets that it has accepted.
    pub(super) fn check_late_offsets(&mut self, coordinator: PartitionIdx) {
        assert!(
            self.may_coordinator_have_lost(coordinator)
                || self.scenario.faults.contains(&Fault::ClockJump),
            "{coordinator:?} accepts offsets of a transaction that has ended, so they hang"
        );
    }

    /// Checks an outcome that `witness` reports.
    pub(super) fn check_outcome(
        &mut self,
        number: usize,
        outcome: TransactionOutcome,
        witness: &str,
    ) {
        let is_exempt = self.is_exempt(number);
        let transaction = &mut self.transactions.ledger.transactions[number];
        let is_possible = transaction.may_commit || outcome == TransactionOutcome::Abort;
        assert!(
            is_exempt || (is_possible && transaction.outcome.is_none_or(|it| it == outcome)),
            "transaction {number} has the outcome {outcome:?} for {witness}: {transaction:?}"
        );
        if transaction.outcome.replace(outcome).is_none() {
            self.check.counts.count(match outcome {
                _ if is_exempt => "transactions: exempt",
                TransactionOutcome::Commit => "transactions: committed",
                TransactionOutcome::Abort => "transactions: aborted",
            });
        }
    }

    pub(in crate::cluster) fn check_transaction_change(
        &mut self,
        key: PartitionKey,
        change: TransactionChange,
    ) {
        self.note(format_args!("{key:?} has {change:?}"));
        match change {
            TransactionChange::Opened { batch, last_serial } => {
                self.check_enrolled(key, batch, last_serial)
            }
            TransactionChange::Ended(marker, batches) => {
                for batch in batches {
                    self.check_marker(key, &marker, batch);
                }
                if marker.serial == ORPHAN_SERIAL {
                    self.check
                        .counts
                        .count("transactions: orphans aborted after a loss");
                }
            }
        }
    }

    /// Whether a loss may have removed the batch's marker, or its transaction at the coordinator.
    fn may_be_orphan(&mut self, key: PartitionKey, batch: BatchId) -> bool {
        let ledger = &self.transactions.ledger;
        let coordinator = ledger.transactions[ledger.owners[&batch]].coordinator;
        self.check.history(key).may_have_lost() || self.may_coordinator_have_lost(coordinator)
    }

    /// Checks that a coordinator owes the partition a marker for the batch.
    fn check_enrolled(&mut self, key: PartitionKey, batch: BatchId, last_serial: u64) {
        let ledger = &self.transactions.ledger;
        let producer = ledger.transactions[ledger.owners[&batch]].producer;
        let enrolled = ledger.enrolments.get(&(producer.id, key)).copied();
        assert!(
            enrolled > Some(Serial(last_serial)) || self.may_be_orphan(key, batch),
            "{batch:?} hangs in {key:?}: its enrolment is {enrolled:?}, and serial {last_serial} has ended"
        );
    }

    fn check_marker(&mut self, key: PartitionKey, marker: &Marker, batch: BatchId) {
        if self.may_be_orphan(key, batch) {
            return;
        }
        assert!(
            marker.serial != ORPHAN_SERIAL,
            "{batch:?} is aborted as an orphan in {key:?}, without a loss"
        );
        let ledger = &self.transactions.ledger;
        if !ledger.unfenced.contains(&batch) {
            self.check_outcome(ledger.owners[&batch], marker.outcome, &format!("{key:?}"));
        }
    }

    /// Checks that the committed transactions of each finished job have copied every offset below its
    /// group's position once, and in order.
    pub(in crate::cluster) fn check_copies(&mut self) {
        for job in 0..self.transactions.jobs.len() {
            let Some(source) = self.copy_source(job) else {
                continue;
            };
            let transactions = self.transactions.ledger.transactions.iter().enumerate();
            let numbers: Vec<usize> = transactions
                .filter(|(_, it)| it.job == job)
                .map(|(number, _)| number)
                .collect();
            if self.may_coordinator_have_lost(source.group.partition(GROUPS_TOPIC_PARTITIONS))
                || numbers.iter().any(|it| self.is_exempt(*it))
            {
                self.check.counts.count("transactions: exempt copies");
                continue;
            }
            let end = self.check_copied_ranges(&numbers);
            let position = self.transactions.instances[self.transactions.jobs[job].newest].position;
            assert_eq!(
                position,
                Some(end),
                "the offset of {} differs from its output",
                source.group
            );
            self.check
                .counts
                .count("transactions: copies that equal their input");
        }
    }

    /// Returns the end of the copied offsets.
    fn check_copied_ranges(&mut self, numbers: &[usize]) -> Offset {
        let mut committed = Vec::new();
        for &number in numbers {
            let ledger = &self.transactions.ledger;
            let transaction = &ledger.transactions[number];
            let serial = transaction
                .offsets_serial
                .map(|it| (transaction.producer.id, it));
            if let Some(&outcome) = serial.and_then(|it| ledger.decisions.get(&it)) {
                self.check_outcome(number, outcome, "its group");
            }
            let transaction = &self.transactions.ledger.transactions[number];
            if transaction.outcome == Some(TransactionOutcome::Commit) {
                committed.extend(transaction.copied.clone().map(|it| (number, it)));
            }
        }
        committed
            .into_iter()
            .fold(Offset::ZERO, |end, (number, copied)| {
                assert_eq!(copied.start, end, "transaction {number} copies {copied:?}");
                copied.end
            })
    }
}
