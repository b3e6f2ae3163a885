//! The transaction coordinator, with the groups as a participant.

use headwater_record::{LeaderEpoch, Offset};

use crate::group::testing::{Consumer, join, key, offset, partition, settle};
use crate::group::{
    self, CommitCondition, CommitInTransaction, Progress, Rejection, Topology, TransactionMember,
    VerifiedTransaction,
};
use crate::groups_topic::testing::Harness;
use crate::groups_topic::{GroupConfig, Input};
use crate::limits::GROUPS_TOPIC_PARTITIONS;
use crate::names::TransactionalId;
use crate::step::Ticket;
use crate::transaction::TransactionOutcome::{Abort, Commit};
use crate::transaction::limits::*;
use crate::transaction::*;

const V1: EndProtocol = EndProtocol::V1 { serial: None };
const V2: EndProtocol = EndProtocol::V2 { fresh_id: Some(99) };
const GROUP: &str = "billing";

fn id(name: &str) -> TransactionalId {
    TransactionalId::new("default", name).unwrap()
}

fn harness() -> Harness {
    Harness::new(&[("orders", 2)])
}

fn at_epoch(epoch: i16) -> Producer {
    Producer { id: 7, epoch }
}

fn receipt(serial: Serial) -> Receipt {
    let marker = Position {
        epoch: LeaderEpoch(1),
        offset: Offset::new(9),
    };
    Receipt {
        marker,
        serial,
        commits: None,
    }
}

fn init(current: Option<Producer>) -> Request {
    Request::Init {
        id: id("till"),
        timeout_ms: 10_000,
        current,
        fresh_id: 7,
    }
}

fn add_partitions(producer: Producer, adds: bool, participant: Participant) -> Request {
    let transaction = TransactionRef {
        id: id("till"),
        adds,
    };
    Request::AddPartitions {
        transaction,
        producer,
        participants: vec![participant],
    }
}

fn orders(index: u32) -> Participant {
    Participant::Partition(partition(1, index))
}

fn end(producer: Producer, outcome: TransactionOutcome, protocol: EndProtocol) -> Request {
    Request::End {
        id: id("till"),
        producer,
        outcome,
        protocol,
    }
}

impl Harness {
    fn submit(&mut self, request: Request) -> Ticket {
        self.last_ticket += 1;
        let ticket = Ticket(self.last_ticket);
        self.run(vec![Input::Transaction { ticket, request }]);
        ticket
    }

    fn result(&mut self, ticket: Ticket) -> Option<Result<Response, TransactionError>> {
        self.take_response(ticket).map(|result| match result {
            Ok(group::Response::Transaction(response)) => Ok(response),
            Err(Rejection::Transaction(error)) => Err(error),
            other => panic!("{other:?}"),
        })
    }

    /// Completes the calls so far, and returns the decisions among them.
    fn complete_calls(&mut self) -> Vec<Decision> {
        let mut decisions = Vec::new();
        for call in std::mem::take(&mut self.calls) {
            let result = match call.target.clone() {
                CallTarget::Marker(_, decision, _) => {
                    decisions.push(decision);
                    Ok(Response::Marked(Some(receipt(decision.serial))))
                }
                CallTarget::Coordinator(_, request) => {
                    let ticket = self.submit(request);
                    self.result(ticket).unwrap()
                }
            };
            self.run(vec![Input::CallCompleted(Box::new(CallResult {
                call,
                result,
            }))]);
        }
        decisions
    }

    fn call(&mut self, request: Request) -> Result<Response, TransactionError> {
        let ticket = self.submit(request);
        self.complete_calls();
        self.result(ticket).unwrap()
    }

    fn producer(&mut self, request: Request) -> Producer {
        match self.call(request) {
            Ok(Response::Producer(producer)) => producer,
            other => panic!("{other:?}"),
        }
    }

    fn serial(&mut self, producer: Producer, participant: Participant) -> Serial {
        match self.call(add_partitions(producer, true, participant)) {
            Ok(Response::PartitionsAdded(serial, _)) => serial,
            other => panic!("{other:?}"),
        }
    }

    fn add_offsets(&mut self, producer: Producer) -> VerifiedTransaction {
        let participant = Participant::Offsets(key(GROUP).partition(GROUPS_TOPIC_PARTITIONS));
        VerifiedTransaction {
            id: id("till"),
            producer_id: producer.id,
            serial: self.serial(producer, participant),
        }
    }

    fn stage(
        &mut self,
        transaction: &VerifiedTransaction,
        member: Option<TransactionMember>,
        position: u64,
    ) -> Result<(), Rejection> {
        let commit = CommitInTransaction {
            transaction: transaction.clone(),
            member,
            offsets: vec![(partition(1, 1), offset(position))],
        };
        match self.request(GROUP, group::Request::CommitInTransaction(Box::new(commit)))? {
            group::Response::Partitions(mut results) => results.remove(0),
            other => panic!("{other:?}"),
        }
    }

    fn change_topology(&mut self, change: impl FnOnce(&mut Topology)) {
        let mut topology = Topology::clone(&self.topology);
        change(&mut topology);
        self.set_topology(topology);
    }

    fn set_loss_epoch(&mut self, participant: Participant, epoch: u32) {
        self.change_topology(|it| _ = it.loss_epochs.insert(participant, LeaderEpoch(epoch)));
    }

    fn progress(&mut self, requires_stable: bool) -> Progress {
        let partitions = Some(vec![partition(1, 1)]);
        match self.request(
            GROUP,
            group::Request::FetchOffsets {
                partitions,
                requires_stable,
            },
        ) {
            Ok(group::Response::Offsets(mut offsets)) => offsets.remove(0).1,
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn markers_follow_the_committed_decision_and_the_response_follows_the_markers() {
    let mut harness = harness();
    let producer = harness.producer(init(None));
    let serial = harness.serial(producer, orders(0));
    assert_eq!(harness.serial(producer, orders(1)), serial);
    harness.commits_paused = true;
    let ticket = harness.submit(end(producer, Commit, V2));
    assert_eq!(harness.calls, []);
    harness.commits_paused = false;
    harness.advance(1);
    assert_eq!(harness.result(ticket), None);
    let decision = Decision {
        producer: at_epoch(1),
        serial,
        outcome: Commit,
    };
    assert_eq!(harness.complete_calls(), [decision; 2]);
    assert_eq!(
        harness.result(ticket),
        Some(Ok(Response::Producer(at_epoch(1))))
    );
    assert!(harness.serial(at_epoch(1), orders(0)) > serial);
}

#[test]
fn a_successor_sends_the_markers_again_until_they_are_committed() {
    let mut harness = harness();
    let producer = harness.producer(init(None));
    harness.serial(producer, orders(0));
    harness.submit(end(producer, Commit, V1));
    harness.calls.clear();
    harness.restart();
    let (call, result) = (harness.calls.remove(0), Err(TransactionError::Unavailable));
    harness.run(vec![Input::CallCompleted(Box::new(CallResult {
        call,
        result,
    }))]);
    let ending = harness.submit(end(producer, Commit, V1));
    let next = harness.submit(add_partitions(producer, true, orders(0)));
    harness.advance(MARKERS_WAIT_MS);
    assert_eq!(
        harness.result(ending),
        Some(Ok(Response::Producer(producer)))
    );
    assert_eq!(
        harness.result(next),
        Some(Err(TransactionError::StillEnding))
    );
    assert_eq!(std::mem::take(&mut harness.calls).len(), 1);
    harness.advance(CALL_TIMEOUT_MS);
    assert_eq!(harness.complete_calls().len(), 1);
    harness.advance(CALL_TIMEOUT_MS);
    assert_eq!(harness.calls, []);
}

#[test]
fn a_late_end_does_not_end_the_next_transaction() {
    let mut harness = harness();
    let first = harness.producer(init(None));
    harness.serial(first, orders(0));
    let second = harness.producer(end(first, Commit, V2));
    assert_eq!(harness.producer(end(first, Commit, V2)), second);
    assert_eq!(
        harness.call(end(first, Abort, V2)),
        Err(TransactionError::Fenced)
    );
    let serial = harness.serial(second, orders(0));
    assert_eq!(
        harness.call(end(first, Commit, V2)),
        Err(TransactionError::Fenced)
    );

    let v1 = EndProtocol::V1 {
        serial: Some(serial),
    };
    assert_eq!(harness.producer(end(second, Commit, v1)), second);
    harness.serial(second, orders(0));
    assert_eq!(
        harness.call(end(second, Commit, v1)),
        Err(TransactionError::StaleEnd)
    );
}

#[test]
fn only_version_2_adds_implicitly_and_an_empty_transaction_can_only_abort() {
    let mut harness = harness();
    let producer = harness.producer(init(None));
    assert_eq!(
        harness.call(add_partitions(producer, false, orders(0))),
        Err(TransactionError::PartitionNotAdded)
    );
    for (outcome, protocol) in [(Commit, V1), (Abort, V1), (Commit, V2)] {
        assert_eq!(
            harness.call(end(producer, outcome, protocol)),
            Err(TransactionError::InvalidState)
        );
    }
    assert_eq!(harness.producer(end(producer, Abort, V2)), at_epoch(1));
}

#[test]
fn a_new_instance_aborts_the_transaction_and_the_zombie_cannot_recover() {
    let mut harness = harness();
    let zombie = harness.producer(init(None));
    harness.serial(zombie, orders(0));
    let ticket = harness.submit(init(None));
    let decisions = harness.complete_calls();
    assert_eq!(
        (decisions[0].producer, decisions[0].outcome),
        (at_epoch(1), Abort)
    );
    assert_eq!(
        harness.result(ticket),
        Some(Ok(Response::Producer(at_epoch(2))))
    );
    for request in [
        init(Some(zombie)),
        add_partitions(zombie, true, orders(0)),
        end(zombie, Commit, V1),
        end(zombie, Abort, V2),
    ] {
        assert_eq!(harness.call(request), Err(TransactionError::Fenced));
    }
}

#[test]
fn the_timeout_survives_a_restart_and_its_producer_can_continue() {
    let mut harness = harness();
    let producer = harness.producer(init(None));
    harness.serial(producer, orders(0));
    harness.advance(9_000);
    harness.restart();
    harness.advance(999);
    assert_eq!(harness.calls, []);
    harness.advance(1);
    assert_eq!(harness.complete_calls()[0].outcome, Abort);
    assert_eq!(
        harness.call(end(producer, Commit, V2)),
        Err(TransactionError::Aborted)
    );
    assert_eq!(harness.producer(end(producer, Abort, V2)), at_epoch(1));
    assert_eq!(harness.producer(init(Some(producer))), at_epoch(1));
}

#[test]
fn a_producer_gets_a_new_id_when_its_epochs_run_out() {
    for times_out in [false, true] {
        let mut harness = harness();
        harness.producer(init(None));
        let inits = (0..EPOCH_MAX as u64).map(|n| Input::Transaction {
            ticket: Ticket(1_000 + n),
            request: init(None),
        });
        harness.run(inits.collect());
        let last = at_epoch(EPOCH_MAX);
        harness.serial(last, orders(0));
        harness.advance(if times_out { 10_000 } else { 0 });
        let ticket = harness.submit(end(last, Abort, V2));
        assert_eq!(harness.complete_calls()[0].producer, at_epoch(i16::MAX));
        let next = Producer { id: 99, epoch: 0 };
        assert_eq!(harness.result(ticket), Some(Ok(Response::Producer(next))));
        assert_eq!(harness.producer(end(last, Abort, V2)), next);
    }
}

#[test]
fn pending_offsets_apply_only_with_the_commit_and_late_ones_are_rejected() {
    let mut harness = harness();
    let mut producer = harness.producer(init(None));
    for (outcome, position) in [(Commit, 5), (Abort, 9)] {
        let transaction = harness.add_offsets(producer);
        let before = harness.progress(true);
        harness.stage(&transaction, None, position).unwrap();
        harness.restart();
        assert_eq!(
            (harness.progress(true), harness.progress(false)),
            (Progress::Pending, before)
        );
        producer = harness.producer(end(producer, outcome, V2));
        harness.restart();
        assert_eq!(
            harness.stage(&transaction, None, 20),
            Err(TransactionError::PartitionNotAdded.into())
        );
        assert_eq!(harness.progress(true), Progress::Committed(offset(5)));
    }
}

#[test]
fn a_member_that_has_lost_the_partition_cannot_commit_it_and_a_later_commit_wins() {
    let mut harness = harness();
    let producer = harness.producer(init(None));
    let transaction = harness.add_offsets(producer);
    let mut first = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    let member = Some(TransactionMember::Grpc {
        id: first.caller.member.clone(),
        epoch: first.caller.epoch,
    });
    harness.stage(&transaction, member.clone(), 5).unwrap();
    let mut second = Consumer::join(&mut harness, GROUP, join("b", &["orders"]));
    settle(&mut harness, &mut [&mut first, &mut second]);
    assert_eq!(second.assigned, [partition(1, 1)]);
    assert!(matches!(
        harness.stage(&transaction, member, 6),
        Err(Rejection::NotAssigned { .. })
    ));
    second.commit(&mut harness, partition(1, 1), 30).unwrap();
    harness.restart();
    harness.producer(end(producer, Commit, V2));
    assert_eq!(harness.progress(true), Progress::Committed(offset(30)));
}

#[test]
fn pending_offsets_without_an_owner_are_discarded() {
    let mut harness = harness();
    let lost = VerifiedTransaction {
        id: id("till"),
        producer_id: 7,
        serial: Serial(3),
    };
    harness.stage(&lost, None, 5).unwrap();
    let end = harness.log_end();
    for _ in 0..2 {
        harness.advance(OWNER_CHECK_MS);
        harness.complete_calls();
    }
    assert_eq!(harness.progress(true), Progress::NoOffset);
    assert_eq!(harness.log_end(), end.plus(2), "a barrier precedes the end");
}

#[test]
fn a_rewrite_keeps_transactions_and_pending_offsets() {
    let config = GroupConfig {
        rewrite_threshold_bytes: 0,
        ..GroupConfig::default()
    };
    let mut harness = Harness::with_config(&[("orders", 2)], config);
    harness.verify_rewrites = true;
    let producer = harness.producer(init(None));
    let transaction = harness.add_offsets(producer);
    harness.stage(&transaction, None, 5).unwrap();
    let written_end = harness.log_end();
    while harness.log_start < written_end {
        let offsets = vec![(partition(1, 0), offset(1))];
        harness
            .request(
                "other",
                group::Request::Commit {
                    caller: None,
                    offsets,
                    condition: CommitCondition::Always,
                },
            )
            .unwrap();
    }
    harness.restart();
    assert_eq!(harness.add_offsets(producer), transaction);
    harness.producer(end(producer, Commit, V2));
    assert_eq!(harness.progress(true), Progress::Committed(offset(5)));
}

#[test]
fn idle_ids_make_space_for_new_ones_and_expire() {
    let config = GroupConfig {
        state_bytes_max: MEMORY_DIVISOR * 4_000,
        ..GroupConfig::default()
    };
    let mut harness = Harness::with_config(&[], config);
    let named = |n: i64| Request::Init {
        id: id(&n.to_string()),
        timeout_ms: 1,
        current: None,
        fresh_id: n,
    };
    let rejected = (0..).find(|n| harness.call(named(*n)).is_err()).unwrap();
    assert_eq!(
        harness.call(named(rejected)),
        Err(TransactionError::MemoryLimitExceeded { bytes_max: 4_000 })
    );
    harness.advance(ID_IDLE_MS_MIN as u64);
    harness.producer(named(rejected));
    assert_eq!(
        harness.call(Request::Describe(id("0"))),
        Err(TransactionError::NotFound)
    );
    harness.advance(ID_RETENTION_MS as u64);
    assert_eq!(harness.coordinator.memory_bytes(), 0);
}

#[test]
fn a_successor_returns_the_receipt_of_a_partitions_last_marker() {
    let mut harness = harness();
    let producer = harness.producer(init(None));
    let stored = Some(receipt(harness.serial(producer, orders(0))));
    harness.producer(end(producer, Commit, V1));
    harness.restart();
    for (participant, expected) in [(orders(0), stored), (orders(1), None)] {
        let response = harness.call(add_partitions(producer, true, participant));
        assert!(
            matches!(response, Ok(Response::PartitionsAdded(_, receipt)) if receipt == expected)
        );
    }
    harness.submit(end(producer, Abort, V1));
    assert!(
        matches!(harness.calls[0].target, CallTarget::Marker(.., receipt) if receipt == stored)
    );
}

#[test]
fn a_loss_retires_the_producer_id_and_keeps_a_decision() {
    for outcome in [Abort, Commit] {
        let mut harness = harness();
        let producer = harness.producer(init(None));
        harness.serial(producer, orders(0));
        if outcome == Commit {
            harness.submit(end(producer, Commit, V1));
            harness.calls.clear();
        }
        let mut replay = harness.replay(Offset::ZERO);
        replay.mark_loss();
        harness.restart_from(replay);
        assert_eq!(harness.complete_calls()[0].outcome, outcome);
        for request in [
            add_partitions(producer, true, orders(0)),
            init(Some(producer)),
        ] {
            assert_eq!(harness.call(request), Err(TransactionError::Fenced));
        }
        let new = Request::Init {
            id: id("till"),
            timeout_ms: 10_000,
            current: None,
            fresh_id: 8,
        };
        assert_eq!(harness.producer(new), Producer { id: 8, epoch: 0 });
    }
}

#[test]
fn a_commit_becomes_an_abort_after_a_participants_loss_and_the_producer_continues() {
    let offsets = Participant::Offsets(key(GROUP).partition(GROUPS_TOPIC_PARTITIONS));
    for (protocol, lost) in [(V1, orders(0)), (V2, orders(0)), (V2, offsets)] {
        let mut harness = harness();
        let producer = harness.producer(init(None));
        harness.serial(producer, orders(0));
        let transaction = harness.add_offsets(producer);
        harness.stage(&transaction, None, 5).unwrap();
        harness.set_loss_epoch(lost, 3);
        // After the loss, the participant is added to the transaction again, as its new leader
        // would request.
        harness.serial(producer, lost);
        harness.restart();

        harness.commits_paused = true;
        let ticket = harness.submit(end(producer, Commit, protocol));
        assert_eq!(harness.result(ticket), None);
        harness.commits_paused = false;
        harness.advance(1);
        let rejected = Err(TransactionError::RecordsLost);
        assert_eq!(harness.result(ticket), Some(rejected.clone()));
        assert_eq!(harness.complete_calls()[0].outcome, Abort);
        assert_eq!(harness.progress(true), Progress::NoOffset);
        harness.restart();
        assert_eq!(harness.call(end(producer, Commit, protocol)), rejected);

        let next = harness.producer(end(producer, Abort, protocol));
        harness.serial(next, lost);
        let last = harness.producer(end(next, Commit, protocol));
        assert_eq!(harness.producer(end(next, Commit, protocol)), last);
    }
}

#[test]
fn a_commit_waits_until_the_election_of_a_leaderless_participant_shows_whether_records_are_lost() {
    for (loss_epoch, outcome) in [(0, Commit), (3, Abort)] {
        let mut harness = harness();
        let producer = harness.producer(init(None));
        harness.serial(producer, orders(0));
        harness.change_topology(|it| _ = it.leaderless.insert(orders(0), ()));
        let busy = Err(TransactionError::StillEnding);
        assert_eq!(harness.call(end(producer, Commit, V2)), busy);

        harness.change_topology(|it| _ = it.leaderless.remove(&orders(0)));
        harness.set_loss_epoch(orders(0), loss_epoch);
        harness.submit(end(producer, Commit, V2));
        assert_eq!(harness.complete_calls()[0].outcome, outcome);
    }
}

#[test]
fn a_commit_ignores_earlier_losses_and_those_of_other_partitions() {
    let mut harness = harness();
    let producer = harness.producer(init(None));
    harness.set_loss_epoch(orders(0), 3);
    harness.serial(producer, orders(0));
    harness.set_loss_epoch(orders(1), 4);
    harness.submit(end(producer, Commit, V2));
    assert_eq!(harness.complete_calls()[0].outcome, Commit);
}

#[test]
fn a_loss_after_the_decision_does_not_change_it() {
    let mut harness = harness();
    let producer = harness.producer(init(None));
    harness.serial(producer, orders(0));
    harness.submit(end(producer, Commit, V1));
    harness.set_loss_epoch(orders(0), 3);
    assert_eq!(harness.producer(end(producer, Commit, V1)), producer);
}

#[test]
fn a_participant_that_was_added_below_the_feature_level_has_no_loss_epoch() {
    let mut harness = harness();
    harness.change_topology(|it| it.is_below_gaps_level = true);
    harness.set_loss_epoch(orders(0), 3);
    let producer = harness.producer(init(None));
    harness.serial(producer, orders(0));
    harness.change_topology(|it| it.is_below_gaps_level = false);
    harness.set_loss_epoch(orders(0), 4);
    harness.restart();
    assert_eq!(harness.producer(end(producer, Commit, V2)), at_epoch(1));
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::PendingOffsetsIgnored,
        pending_offsets_apply_only_with_the_commit_and_late_ones_are_rejected,
    );
    planted::assert_found(
        Bug::CommitIgnoresLoss,
        a_commit_becomes_an_abort_after_a_participants_loss_and_the_producer_continues,
    );
    planted::assert_found(
        Bug::MarkersBeforeDecision,
        markers_follow_the_committed_decision_and_the_response_follows_the_markers,
    );
}

#[test]
fn a_coordinator_reports_only_the_pending_offsets_that_it_has_received_itself() {
    let mut harness = harness();
    let producer = harness.producer(init(None));
    let assert_received = |harness: &mut Harness, expected| {
        let response = harness.call(Request::HasReceivedOffsets(producer.id));
        assert_eq!(response, Ok(Response::HasReceivedOffsets(expected)));
    };
    let transaction = harness.add_offsets(producer);
    for position in [5, 6] {
        harness.restart();
        assert_received(&mut harness, false);
        harness.stage(&transaction, None, position).unwrap();
        assert_received(&mut harness, true);
    }
    harness.producer(end(producer, Commit, V2));
    assert_received(&mut harness, false);
}
