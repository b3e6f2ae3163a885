//! Checks that every transaction has a single outcome: the same for its producer, in each partition
//! and in its group.
//!
//! Lost records permit two exceptions. A committed transaction may be aborted in a partition that
//! has lost its marker, and in any partition if its coordinator has lost the decision. But a
//! transaction must never commit unless its producer has requested that. A transaction is exempt
//! from the checks only if version 1 of the protocol cannot tell a late request from a current one.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::ops::Range;

use headwater_core::coordinator;
use headwater_core::ids::PartitionIdx;
use headwater_core::transaction::{Decision, Producer, Serial, TransactionOutcome};
use headwater_log::PartitionKey;
use headwater_record::{Marker, Offset};

use super::losses::KnownLosses;
use crate::cluster::check::Exemption;
use crate::cluster::check::TransactionChange;
use crate::cluster::clients::BatchId;
use crate::cluster::faults::Fault;
use crate::cluster::simulation::Simulation;

/// The serial of the marker with which a leader aborts a transaction that has no owner.
const ORPHAN_SERIAL: u64 = 0;

/// A transaction as its producer sees it.
#[derive(Debug)]
pub(super) struct Transaction {
    pub(super) job: usize,
    pub(super) producer: Producer,
    /// The offsets of the job's input.
    pub(super) copied: Option<Range<Offset>>,
    /// The serial under which the group holds its offset.
    pub(super) offsets_serial: Option<Serial>,
    /// The place in the group coordinator's log where this transaction's offset commit is stored.
    offset_records: Option<CoordinatorRecords>,
    /// Whether the producer has asked for a commit. All its batches are then acknowledged.
    pub(super) may_commit: bool,
    outcome: Option<TransactionOutcome>,
    records: CoordinatorRecords,
}

/// Locates some records in the history of a coordinator's log.
#[derive(Clone, Copy, Debug)]
pub(in crate::cluster) struct CoordinatorRecords {
    partition: PartitionIdx,
    /// The number of times that the log had lost records before these were written.
    earlier_losses: usize,
    /// The log's committed end at a time when all of these records were committed.
    end: Offset,
}

/// The outcome that a coordinator decided for a transaction, taken from the first marker that it
/// sent for that transaction. A marker names its transaction by a serial number.
#[derive(Clone, Copy)]
struct SentDecision {
    outcome: TransactionOutcome,
    records: CoordinatorRecords,
    /// The number of transactions that had started when the marker was sent.
    transaction_count: usize,
}

impl Transaction {
    pub(super) fn new(
        job: usize,
        records: CoordinatorRecords,
        offset_records: Option<CoordinatorRecords>,
        producer: Producer,
        copied: Option<Range<Offset>>,
    ) -> Transaction {
        Transaction {
            job,
            records,
            producer,
            copied,
            offsets_serial: None,
            offset_records,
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
    decisions: BTreeMap<(i64, Serial), SentDecision>,
    /// The producer ids and serials whose marker a group has confirmed.
    pub(super) ended_offsets: BTreeMap<(i64, Serial), CoordinatorRecords>,
    /// The highest serial that a partition's leader has received for a producer id.
    verifications: BTreeMap<(i64, PartitionKey), Serial>,
    pub(super) losses: KnownLosses,
}

impl Ledger {
    /// Exempts the later transactions that have the same epoch.
    pub(super) fn exempt_successors(&mut self, number: usize) {
        let Producer { id, epoch } = self.transactions[number].producer;
        let first = self.exempt_after.entry((id, epoch)).or_insert(number);
        *first = number.min(*first);
    }

    pub(super) fn record_verification(
        &mut self,
        producer_id: i64,
        key: PartitionKey,
        serial: Serial,
    ) {
        let highest = self
            .verifications
            .entry((producer_id, key))
            .or_insert(serial);
        *highest = serial.max(*highest);
    }
}

impl Simulation {
    /// Locates the records that a coordinator has committed so far.
    pub(super) fn committed_records(&mut self, partition: PartitionIdx) -> CoordinatorRecords {
        let key = coordinator::partition_key(&self.check.image, partition);
        let history = key.map(|key| &*self.check.history(key));
        CoordinatorRecords {
            partition,
            earlier_losses: history.map_or(0, |history| history.losses.len()),
            end: history.map_or(Offset::ZERO, |history| history.end),
        }
    }

    /// Locates the records that a coordinator writes from now on.
    pub(super) fn future_records(&mut self, partition: PartitionIdx) -> CoordinatorRecords {
        CoordinatorRecords {
            end: Offset::MAX,
            ..self.committed_records(partition)
        }
    }

    fn may_be_lost(&mut self, records: CoordinatorRecords) -> bool {
        coordinator::partition_key(&self.check.image, records.partition).is_some_and(|key| {
            let history = self.check.history(key);
            let mut later = history.losses.iter().skip(records.earlier_losses);
            history.is_abandoned || later.any(|loss| loss.state_start < records.end)
        })
    }

    fn may_have_lost_decision(&mut self, number: usize) -> bool {
        self.may_be_lost(self.transactions.ledger.transactions[number].records)
    }

    fn follows_late_request(&self, number: usize) -> bool {
        let ledger = &self.transactions.ledger;
        let Producer { id, epoch } = ledger.transactions[number].producer;
        let first = ledger.exempt_after.get(&(id, epoch));
        first.is_some_and(|first| *first < number)
    }

    /// Checks that all markers of a serial agree, whichever coordinator sends them.
    pub(super) fn check_decision(&mut self, coordinator: PartitionIdx, decision: Decision) {
        let new = SentDecision {
            outcome: decision.outcome,
            records: self.committed_records(coordinator),
            transaction_count: self.transactions.ledger.transactions.len(),
        };
        let decisions = &mut self.transactions.ledger.decisions;
        let SentDecision {
            outcome, records, ..
        } = *decisions
            .entry((decision.producer.id, decision.serial))
            .or_insert(new);
        assert!(
            outcome == decision.outcome || self.may_be_lost(records),
            "{decision:?} contradicts an earlier marker"
        );
    }

    /// Fails unless the coordinator may have forgotten the marker of the offsets that it has accepted.
    pub(super) fn check_late_offsets(&mut self, marker: CoordinatorRecords) {
        assert!(
            self.may_be_lost(marker) || self.scenario.faults.contains(&Fault::ClockJump),
            "{:?} accepts offsets of a transaction that has ended, so they hang",
            marker.partition
        );
    }

    /// Checks an outcome that `witness` reports.
    pub(super) fn check_outcome(
        &mut self,
        number: usize,
        outcome: TransactionOutcome,
        witness: &str,
    ) {
        let is_exempt = self.follows_late_request(number);
        let may_differ = self.may_have_lost_decision(number);
        let coordinator = self.transactions.ledger.transactions[number]
            .records
            .partition;
        let committed_end = self.committed_records(coordinator).end;
        let ledger = &mut self.transactions.ledger;
        let transaction = &mut ledger.transactions[number];
        let must_abort = ledger.losses.must_abort(number, transaction.producer);
        assert!(
            is_exempt || may_differ || !must_abort || outcome == TransactionOutcome::Abort,
            "transaction {number} commits for {witness}, although its coordinator knew of a loss"
        );
        let is_possible = transaction.may_commit || outcome == TransactionOutcome::Abort;
        let is_same = transaction.outcome.is_none_or(|first| first == outcome);
        assert!(
            (is_possible && (is_same || Exemption::LostCoordinatorRecord.applies_if(may_differ)))
                || Exemption::LateRequestOfVersion1.applies_if(is_exempt),
            "transaction {number} has the outcome {outcome:?} for {witness}: {transaction:?}"
        );
        if transaction.outcome.replace(outcome).is_none() {
            if !may_differ && !is_exempt {
                transaction.records.end = committed_end;
            }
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
                self.check_verified(key, batch, last_serial)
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

    /// Checks that a coordinator owes the partition a marker for the batch.
    fn check_verified(&mut self, key: PartitionKey, batch: BatchId, last_serial: u64) {
        let ledger = &self.transactions.ledger;
        let producer = ledger.transactions[ledger.owners[&batch]].producer;
        let verified = ledger.verifications.get(&(producer.id, key)).copied();
        assert!(
            verified > Some(Serial(last_serial)),
            "{batch:?} hangs in {key:?}: it was verified for {verified:?}, and serial {last_serial} has ended"
        );
    }

    /// Whether a batch has become part of its producer's previous transaction. That happens on a
    /// deposed leader that has missed the previous transaction's marker. The leader still sees that
    /// transaction as open, and adds the producer's next batch to it if the producer epoch is the
    /// same. Normally the coordinator's receipt (a note of the marker's position) separates the two
    /// transactions later. If both the marker and its receipt are lost, they cannot be told apart.
    fn has_joined_predecessor(
        &mut self,
        key: PartitionKey,
        marker: &Marker,
        number: usize,
    ) -> bool {
        let ledger = &self.transactions.ledger;
        let transaction = &ledger.transactions[number];
        let decision = ledger
            .decisions
            .get(&(marker.producer_id, Serial(marker.serial)));
        decision.is_some_and(|it| it.transaction_count <= number)
            && transaction.producer.epoch == marker.producer_epoch
            && self.check.history(key).has_lost_copy_of(marker)
            && self.may_have_lost_decision(number)
    }

    fn check_marker(&mut self, key: PartitionKey, marker: &Marker, batch: BatchId) {
        let number = self.transactions.ledger.owners[&batch];
        if self
            .check
            .history(key)
            .may_have_lost_marker(batch, marker.producer_id)
        {
            self.check
                .counts
                .count("transactions: batches that have lost their marker");
            // A batch below the log start may get any outcome, because no reader sees it. Nor could
            // the leader correct the outcome: it would have to compare the deleted batch with the
            // coordinator's receipt (a note of the lost marker's position).
            let is_deleted = self.check.history(key).is_deleted(batch);
            if marker.outcome == TransactionOutcome::Abort || is_deleted {
                return;
            }
        }
        let is_unfenced = self.transactions.ledger.unfenced.contains(&batch);
        let mut records = self.transactions.ledger.transactions[number].records;
        if is_unfenced {
            records.end = Offset::MAX;
        }
        assert!(
            marker.serial != ORPHAN_SERIAL || self.may_be_lost(records),
            "{batch:?} is aborted as an orphan in {key:?}, without a loss"
        );
        if self.has_joined_predecessor(key, marker, number) {
            self.check
                .counts
                .count("transactions: batches in their predecessor after a loss");
        } else if !is_unfenced {
            self.check_outcome(number, marker.outcome, &format!("{key:?}"));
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
                .skip(self.transactions.jobs[job].first_transaction)
                .filter(|(_, it)| it.job == job)
                .map(|(number, _)| number)
                .collect();
            let start = self.transactions.jobs[job].first_position;
            let Some(end) = self.check_copied_ranges(start.unwrap_or_default(), &numbers) else {
                continue;
            };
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

    fn may_have_lost_offset(&mut self, number: usize) -> bool {
        let ledger = &self.transactions.ledger;
        let transaction = &ledger.transactions[number];
        let Some(written) = transaction.offset_records else {
            return false;
        };
        let marker = transaction
            .offsets_serial
            .and_then(|serial| ledger.ended_offsets.get(&(transaction.producer.id, serial)))
            .filter(|marker| marker.earlier_losses == written.earlier_losses);
        self.may_be_lost(marker.copied().unwrap_or(written))
    }

    /// Checks that the input ranges that a job's transactions have copied follow each other, and
    /// returns the end of the last range. A transaction is exempt if a late request or a loss of
    /// records has made its outcome unknown. Returns `None` if no commit follows the last exempt
    /// transaction, because the end is then unknown too.
    fn check_copied_ranges(&mut self, start: Offset, numbers: &[usize]) -> Option<Offset> {
        let mut end = Some(start);
        for &number in numbers {
            if self.follows_late_request(number)
                || self.may_have_lost_decision(number)
                || self.may_have_lost_offset(number)
            {
                // The outcome of this transaction is unknown, so the checks allow the next commit
                // to repeat or skip this transaction's input.
                self.check
                    .counts
                    .count("transactions: exempt from the check of copies");
                end = None;
                continue;
            }
            let ledger = &self.transactions.ledger;
            let transaction = &ledger.transactions[number];
            let serial = transaction
                .offsets_serial
                .map(|it| (transaction.producer.id, it));
            if let Some(&SentDecision { outcome, .. }) =
                serial.and_then(|it| ledger.decisions.get(&it))
            {
                self.check_outcome(number, outcome, "its group");
            }
            let transaction = &self.transactions.ledger.transactions[number];
            if let (Some(TransactionOutcome::Commit), Some(copied)) =
                (transaction.outcome, &transaction.copied)
            {
                assert!(
                    end.is_none_or(|end| end == copied.start),
                    "transaction {number} copies {copied:?} after {end:?}"
                );
                end = Some(copied.end);
            }
        }
        end
    }
}
