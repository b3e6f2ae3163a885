//! A replica on a simulated disk, step by step: when requests are acknowledged, and which are
//! rejected.

mod age;
mod append_time;
mod cluster;
mod commit_mark;
mod committed;
mod compaction;
mod copies;
mod deadlines;
mod deletion;
mod duplicate;
mod empty_logs;
mod fetch;
mod follower;
mod gaps;
mod in_sync;
mod lag;
mod leadership;
mod mirrored;
mod produce;
mod readers;
mod recorded_deletions;
mod rejection;
mod reservations;
mod storage;
mod support;
mod tier;
mod transactions;
mod transfers;
mod waiting;

use std::sync::Arc;

use bytes::Bytes;
use headwater_log::sim::SimDisk;
use headwater_log::{
    FileCache, Journal, JournalLimits, Log, LogConfig, LogEnv, MarkStore, Now, PartitionKey,
};
use headwater_record::{
    Batch, BatchBuilder, Compression, LeaderEpoch, Offset, ProducerIdentity, Record,
};
use uuid::Uuid;

use super::*;
use crate::ids::BrokerId;
use crate::metadata::ClockRepair;
use crate::metadata::{Durability, Reservation};
use crate::step::Ticket;

const START_MS: i64 = 1_700_000_000_000;

struct Harness {
    disk: Arc<SimDisk>,
    replica: Replica,
    now: Now,
    storage_full: bool,
    wall_clock_suspect: bool,
    lease_expired: bool,
    within_lease_grace_period: bool,
    partition_epoch: u32,
    /// The ISR that the replica last proposed.
    proposed: Option<IsrProposal>,
    /// The reservation that the replica last proposed.
    reserved: Option<Reservation>,
    next_ticket: u64,
}

fn config(durability: Durability) -> ReplicaConfig {
    ReplicaConfig {
        durability,
        message_bytes_max: 1 << 20,
        stamps_append_time: false,
        read_only: None,
        timestamp_ahead_ms_max: 3_600_000,
        timestamp_age_ms_max: None,
        min_in_sync: 1,
        background_sync_ms: 10_000,
        uses_reserve: false,
        starts_at_snapshot: false,
        reserved_offsets_min: 16,
        has_recovery_point: false,
        tiering: false,
        local_retention_ms: None,
        local_retention_bytes: None,
        log: LogConfig {
            segment_bytes: 1 << 20,
            segment_ms: 86_400_000,
            retention_ms: None,
            retention_bytes: None,
            index_interval_bytes: 4096,
            producers_max: 1_000,
            producer_share: None,
            compaction: None,
        },
    }
}

impl Harness {
    fn new(durability: Durability) -> Harness {
        let mut harness = Harness::open(Arc::new(SimDisk::new(7)), config(durability));
        harness.step([lead()]);
        harness
    }

    /// Opens the replica as a starting broker does. It has no role yet.
    fn open(disk: Arc<SimDisk>, config: ReplicaConfig) -> Harness {
        let marks = Arc::new(MarkStore::open(disk.clone(), 1).unwrap());
        let files = Arc::new(FileCache::new(16));
        let (journal, _) = Journal::open(disk.clone(), &marks, 1, JournalLimits::SMALL, 1).unwrap();
        let env = LogEnv {
            disk: disk.clone(),
            marks,
            journal: Arc::new(journal),
            files,
        };
        let key = PartitionKey {
            topic: Uuid::from_u128(1),
            index: 0,
        };
        let now = Now {
            monotonic_ms: 0,
            wall_ms: START_MS,
        };
        let (log, _) = Log::open(&env, key, config.log.clone(), now, false).unwrap();
        Harness {
            disk,
            replica: Replica::new(log, config),
            now,
            storage_full: false,
            wall_clock_suspect: false,
            lease_expired: false,
            within_lease_grace_period: false,
            partition_epoch: 0,
            proposed: None,
            reserved: None,
            next_ticket: 0,
        }
    }

    fn context(&self) -> StepContext {
        StepContext {
            now: self.now,
            storage_full: self.storage_full,
            wall_clock_suspect: self.wall_clock_suspect,
            clock_repair: ClockRepair::NONE,
            lease_expired: self.lease_expired,
            within_lease_grace_period: self.within_lease_grace_period,
        }
    }

    fn step(&mut self, inputs: impl IntoIterator<Item = Input>) -> Vec<Output> {
        let outputs = self.replica.step(&self.context(), inputs);
        let publishes = |output: &Output| matches!(output, Output::Publish);
        assert!(
            !outputs.iter().skip(1).any(publishes),
            "the view is published before any response"
        );
        outputs
    }

    /// Runs one append, and the epochs file job if needed. Returns the immediate responses.
    fn append(&mut self, append: Append) -> Vec<(u64, Result<Outcome, Rejection>)> {
        let mut outputs = self.step([Input::Append(append)]);
        while let Some(epoch) = outputs.iter().find_map(|output| match output {
            Output::StartEpoch(job) => {
                job.run().unwrap();
                Some(job.epoch)
            }
            _ => None,
        }) {
            outputs = self.step([Input::EpochStarted(epoch)]);
        }
        responses(outputs)
    }

    fn sync(&mut self) -> Vec<(u64, Result<Outcome, Rejection>)> {
        let Some(job) = self.replica.take_sync_job() else {
            return Vec::new();
        };
        job.run().unwrap();
        responses(self.step([Input::Synced(job.end)]))
    }

    fn request(&mut self, batch: Batch) -> Append {
        self.next_ticket += 1;
        let ticket = Ticket(self.next_ticket);
        Append {
            ticket,
            batch,
            acks: Acks::All,
            expected_offset: None,
            origin: Origin::Local,
            order: None,
            duplicate_match: DuplicateMatch::SameBytes,
            pipeline: PipelinePosition::Unknown,
            transaction: None,
        }
    }
}

fn lead() -> Input {
    Input::Lead {
        has_intact_peer: false,
        offsets: Default::default(),
        unclean: None,
        successors: None,
        epoch: LeaderEpoch(1),
        partition_epoch: 0,
        in_sync: Vec::new(),
        followers: Vec::new(),
        absent: Vec::new(),
    }
}

fn responses(outputs: Vec<Output>) -> Vec<(u64, Result<Outcome, Rejection>)> {
    let response = |output| match output {
        Output::Complete(ticket, result) => Some((ticket.0, result)),
        _ => None,
    };
    outputs.into_iter().filter_map(response).collect()
}

fn batch_of(count: usize, producer: Option<ProducerIdentity>) -> Batch {
    let mut builder = BatchBuilder::new(Compression::None);
    if let Some(producer) = producer {
        builder = builder.producer(producer);
    }
    for index in 0..count {
        let value = Some(Bytes::from(format!("value {index}")));
        let record = Record {
            value,
            timestamp_ms: START_MS,
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    builder.build().unwrap()
}

fn appended_range(result: &Result<Outcome, Rejection>) -> (u64, u64, bool) {
    match result {
        Ok(Outcome::Appended {
            appended,
            duplicate,
            ..
        }) => (
            appended.base_offset.get(),
            appended.last_offset.get(),
            *duplicate,
        ),
        other => panic!("expected an append, got {other:?}"),
    }
}

#[test]
fn with_fsync_nothing_is_acknowledged_or_visible_before_the_sync() {
    let mut harness = Harness::new(Durability::Fsync);
    let request = harness.request(batch_of(3, None));
    assert!(harness.append(request).is_empty());
    assert_eq!(harness.replica.high_watermark(), Offset::ZERO);
    let responses = harness.sync();
    assert_eq!(responses.len(), 1);
    assert_eq!(appended_range(&responses[0].1), (0, 2, false));
    assert_eq!(harness.replica.high_watermark(), Offset::new(3));
}

#[test]
fn a_sync_acknowledges_only_what_it_covered() {
    let mut harness = Harness::new(Durability::Fsync);
    let first = harness.request(batch_of(1, None));
    harness.append(first);
    let job = harness.replica.take_sync_job().unwrap();
    let second = harness.request(batch_of(1, None));
    harness.append(second);
    job.run().unwrap();
    let responses = responses(harness.step([Input::Synced(job.end)]));
    assert_eq!(
        responses
            .iter()
            .map(|(ticket, _)| *ticket)
            .collect::<Vec<_>>(),
        [1]
    );
    assert_eq!(
        harness.sync().len(),
        1,
        "the second was written while the first was synced"
    );
}

#[test]
fn with_replicated_durability_the_write_suffices_and_a_sync_follows() {
    let mut harness = Harness::new(Durability::Replicated);
    let request = harness.request(batch_of(2, None));
    assert_eq!(appended_range(&harness.append(request)[0].1), (0, 1, false));
    let wants_sync = |outputs: Vec<Output>| {
        outputs
            .iter()
            .any(|output| matches!(output, Output::NeedSync))
    };
    harness.now.monotonic_ms += 9_999;
    assert!(!wants_sync(harness.step([Input::Tick])));
    harness.now.monotonic_ms += 1;
    assert!(wants_sync(harness.step([Input::Tick])));
}

#[test]
fn a_retry_of_an_unsynced_batch_also_waits_for_the_sync() {
    let mut harness = Harness::new(Durability::Fsync);
    let producer = ProducerIdentity {
        id: 9,
        epoch: 0,
        base_sequence: 0,
    };
    for _ in 0..2 {
        let request = harness.request(batch_of(2, Some(producer)));
        assert!(harness.append(request).is_empty());
    }
    let responses = harness.sync();
    let outcomes: Vec<_> = responses
        .iter()
        .map(|(_, result)| appended_range(result))
        .collect();
    assert_eq!(outcomes, [(0, 1, false), (0, 1, true)]);
    assert_eq!(harness.replica.log().end(), Offset::new(2), "stored once");
}

#[test]
fn producer_sequences_and_epochs_are_enforced() {
    let mut harness = Harness::new(Durability::Replicated);
    let at = |id, epoch, base_sequence| {
        Some(ProducerIdentity {
            id,
            epoch,
            base_sequence,
        })
    };
    let mut send = |batch| {
        let request = harness.request(batch);
        harness.append(request).remove(0).1
    };
    assert_eq!(
        send(batch_of(1, at(9, 0, 5))),
        Err(Rejection::UnknownProducer)
    );
    send(batch_of(2, at(9, 0, 0))).unwrap();
    let gap = Rejection::OutOfOrder {
        expected: 2,
        got: 4,
    };
    assert_eq!(send(batch_of(1, at(9, 0, 4))), Err(gap));
    send(batch_of(1, at(9, 1, 0))).unwrap();
    assert_eq!(
        send(batch_of(1, at(9, 0, 2))),
        Err(Rejection::Fenced { current_epoch: 1 })
    );
}

#[test]
fn a_conditional_append_needs_the_offset_unless_it_is_a_retry() {
    let mut harness = Harness::new(Durability::Replicated);
    let producer = Some(ProducerIdentity {
        id: 9,
        epoch: 0,
        base_sequence: 0,
    });
    let mut send = |batch, expected| {
        let mut request = harness.request(batch);
        request.expected_offset = Some(Offset::new(expected));
        harness.append(request).remove(0).1
    };
    let mismatch = Rejection::OffsetMismatch {
        expected: Offset::new(1),
        actual: Offset::ZERO,
    };
    assert_eq!(send(batch_of(1, None), 1), Err(mismatch));
    assert_eq!(
        appended_range(&send(batch_of(1, producer), 0)),
        (0, 0, false)
    );
    assert_eq!(
        appended_range(&send(batch_of(1, producer), 0)),
        (0, 0, true)
    );
    let mismatch = Rejection::OffsetMismatch {
        expected: Offset::ZERO,
        actual: Offset::new(1),
    };
    assert_eq!(
        send(batch_of(1, None), 0),
        Err(mismatch),
        "without identity it is a mismatch"
    );
}

#[test]
fn a_rejection_fails_the_rest_of_the_window_and_responses_stay_in_order() {
    let mut harness = Harness::new(Durability::Fsync);
    let stream = OrderStream(1);
    let send = |harness: &mut Harness, window, position, batch| {
        let mut request = harness.request(batch);
        request.order = Some(Order {
            stream,
            window,
            position,
        });
        harness.append(request)
    };
    let unknown_producer = Some(ProducerIdentity {
        id: 9,
        epoch: 0,
        base_sequence: 5,
    });
    assert!(send(&mut harness, 0, 0, batch_of(1, None)).is_empty());
    assert!(
        send(&mut harness, 0, 1, batch_of(1, unknown_producer)).is_empty(),
        "the rejection waits in the queue"
    );
    assert!(send(&mut harness, 0, 2, batch_of(1, None)).is_empty());
    assert!(send(&mut harness, 1, 0, batch_of(1, None)).is_empty());
    let responses = harness.sync();
    let results: Vec<_> = responses
        .into_iter()
        .map(|(_, result)| result.map(|_| ()))
        .collect();
    let rejected = [Err(Rejection::UnknownProducer), Err(Rejection::OrderBroken)];
    assert_eq!(results[0], Ok(()));
    assert_eq!(results[1..3], rejected);
    assert_eq!(results[3], Ok(()), "a higher window is accepted");
    assert_eq!(harness.replica.log().end(), Offset::new(2));
}

#[test]
fn batches_over_the_topics_limits_are_rejected_before_any_write() {
    let mut harness = Harness::new(Durability::Replicated);
    let mut small = config(Durability::Replicated);
    small.message_bytes_max = 100;
    harness.step([Input::Configure(small)]);
    let request = harness.request(batch_of(50, None));
    let response = harness.append(request).remove(0).1;
    assert!(
        matches!(response, Err(Rejection::TooLarge { max: 100, .. })),
        "{response:?}"
    );
    harness.now.wall_ms = START_MS - 3_600_001;
    let request = harness.request(batch_of(1, None));
    let response = harness.append(request).remove(0).1;
    assert!(
        matches!(response, Err(Rejection::TimestampAhead { .. })),
        "{response:?}"
    );
    harness.now.wall_ms = START_MS;
    harness.storage_full = true;
    let request = harness.request(batch_of(1, None));
    assert_eq!(
        harness.append(request).remove(0).1,
        Err(Rejection::StorageFull)
    );
    assert_eq!(harness.replica.log().end(), Offset::ZERO);
}

#[test]
fn too_few_replicas_reject_acks_all_and_hold_the_high_watermark() {
    let mut harness = Harness::new(Durability::Replicated);
    let mut strict = config(Durability::Replicated);
    strict.min_in_sync = 2;
    harness.step([Input::Configure(strict)]);
    let request = harness.request(batch_of(1, None));
    let rejected = Rejection::NotEnoughReplicas { in_sync: 1, min: 2 };
    assert_eq!(harness.append(request).remove(0).1, Err(rejected));
    let mut request = harness.request(batch_of(1, None));
    request.acks = Acks::Leader;
    harness.append(request).remove(0).1.unwrap();
    assert_eq!(harness.replica.high_watermark(), Offset::ZERO);
}

#[test]
fn consecutive_batches_get_the_same_transient_error_and_succeed_in_order_later() {
    let mut harness = Harness::new(Durability::Replicated);
    let mut settings = config(Durability::Replicated);
    settings.min_in_sync = 2;
    harness.step([Input::Configure(settings.clone())]);
    let send = |harness: &mut Harness, base_sequence| {
        let producer = ProducerIdentity {
            id: 7,
            epoch: 0,
            base_sequence,
        };
        let mut request = harness.request(batch_of(1, Some(producer)));
        request.duplicate_match = DuplicateMatch::SameSequences;
        harness.append(request).remove(0).1
    };
    let rejected = Rejection::NotEnoughReplicas { in_sync: 1, min: 2 };
    for sequence in 0..3 {
        assert_eq!(send(&mut harness, sequence), Err(rejected.clone()));
    }
    settings.min_in_sync = 1;
    harness.step([Input::Configure(settings)]);
    for sequence in 0..3 {
        send(&mut harness, sequence).unwrap();
    }
    assert_eq!(harness.replica.log().end(), Offset::new(3));
}

#[test]
fn a_storage_failure_makes_outcomes_unknown_and_blocks_appends() {
    let mut harness = Harness::new(Durability::Fsync);
    let request = harness.request(batch_of(1, None));
    harness.append(request);
    let job = harness.replica.take_sync_job().unwrap();
    let failed = responses(harness.step([Input::StopWrites]));
    assert_eq!(failed, [(1, Err(Rejection::OutcomeUnknown))]);
    assert!(
        responses(harness.step([Input::Synced(job.end)])).is_empty(),
        "a late sync is ignored"
    );
    let request = harness.request(batch_of(1, None));
    assert_eq!(
        harness.append(request).remove(0).1,
        Err(Rejection::StorageFailed)
    );
}

#[test]
fn delete_records_completes_once_the_new_start_is_durable() {
    let mut harness = Harness::new(Durability::Replicated);
    let request = harness.request(batch_of(5, None));
    harness.append(request);
    let delete = |harness: &mut Harness, before: Option<u64>| {
        harness.next_ticket += 1;
        let ticket = Ticket(harness.next_ticket);
        harness.step([Input::DeleteRecords {
            ticket,
            before: before.map(Offset::new),
        }])
    };
    let above = Rejection::AboveHighWatermark {
        requested: Offset::new(6),
        high_watermark: Offset::new(5),
    };
    assert_eq!(responses(delete(&mut harness, Some(6))), [(2, Err(above))]);
    let start = |outputs: Vec<Output>| {
        outputs.into_iter().find_map(|output| match output {
            Output::MoveStart(job) => Some(job),
            _ => None,
        })
    };
    let unsynced = start(delete(&mut harness, Some(3)));
    assert!(
        unsynced.is_none(),
        "the log start must not pass the synced end"
    );
    let sync = harness.replica.take_sync_job().unwrap();
    sync.run().unwrap();
    let job = start(harness.step([Input::Synced(sync.end)])).expect("the log start moves");
    job.run().unwrap();
    let done = responses(harness.step([Input::StartMoved(job.log_start)]));
    assert_eq!(done, [(3, Ok(Outcome::StartMoved(Offset::new(3))))]);
    assert_eq!(harness.replica.log().log_start(), Offset::new(3));
    let again = responses(delete(&mut harness, Some(2)));
    assert_eq!(
        again,
        [(4, Ok(Outcome::StartMoved(Offset::new(3))))],
        "it never goes back"
    );
}

#[test]
fn an_acknowledged_record_is_already_readable() {
    for durability in [Durability::Fsync, Durability::Replicated] {
        let mut harness = Harness::new(durability);
        let first = harness.request(batch_of(1, None));
        harness.append(first);
        harness.sync();
        let append = harness.request(batch_of(1, None));
        let mut outputs = harness.step([Input::Append(append)]);
        if let Some(job) = harness.replica.take_sync_job() {
            job.run().unwrap();
            outputs = match durability {
                Durability::Fsync => harness.step([Input::Synced(job.end)]),
                Durability::Replicated => outputs,
            };
        }
        let position_of = |wanted: fn(&Output) -> bool| outputs.iter().position(wanted);
        let published = position_of(|output| matches!(output, Output::Publish)).unwrap();
        let completed = position_of(|output| matches!(output, Output::Complete(..))).unwrap();
        assert!(published < completed, "{durability:?}");
    }
}
