//! A leader's part in transactions.

use super::*;
use crate::names::TransactionalId;
use crate::replica::{Output, Rejection};
use crate::transaction::TransactionOutcome::{Abort, Commit};
use crate::transaction::limits::{CALL_TIMEOUT_MS, INHERITED_CHECK_MS, OWNER_CHECK_MS};
use crate::transaction::*;

fn transactional(harness: &mut Harness, epoch: i16, base_sequence: i32) -> Append {
    let batch = batch_of(
        1,
        Some(ProducerIdentity {
            id: 7,
            epoch,
            base_sequence,
        }),
    );
    let id = TransactionalId::new("default", "till").unwrap();
    Append {
        transaction: Some(TransactionRole::Records(TransactionRef { id, adds: true })),
        ..harness.request(batch.with_transactional(true))
    }
}

fn marker(epoch: i16, serial: u64) -> Append {
    Append::marker(
        &Decision {
            producer: Producer { id: 7, epoch },
            serial: Serial(serial),
            outcome: Commit,
        },
        None,
    )
}

fn calls(outputs: Vec<Output>) -> Vec<Call> {
    let call = |output| match output {
        Output::Call(call) => Some(call),
        _ => None,
    };
    outputs.into_iter().filter_map(call).collect()
}

fn completed(call: Call, response: Response) -> Input {
    let result = Ok(response);
    Input::CallCompleted(Box::new(CallResult { call, result }))
}

fn errors(responses: Vec<(u64, Result<Outcome, Rejection>)>) -> Vec<Option<Rejection>> {
    responses
        .into_iter()
        .map(|(_, result)| result.err())
        .collect()
}

/// A leader with one committed record.
fn leader() -> Harness {
    let mut harness = Harness::new(Durability::Fsync);
    let plain = harness.request(batch_of(1, None));
    harness.append(plain);
    harness.sync();
    harness
}

/// Sends a transaction's first batch, and returns its verification request.
fn begin(harness: &mut Harness, base_sequence: i32) -> Call {
    let append = transactional(harness, 0, base_sequence);
    calls(harness.step([Input::Append(append)])).remove(0)
}

pub(super) fn open(harness: &mut Harness, base_sequence: i32, serial: u64) {
    let call = begin(harness, base_sequence);
    harness.step([completed(
        call,
        Response::PartitionsAdded(Serial(serial), None),
    )]);
    assert_eq!(errors(harness.sync()), [None]);
}

#[test]
fn batches_wait_for_one_verification_and_are_unstable_until_their_marker_is_committed() {
    let mut harness = leader();
    let call = begin(&mut harness, 0);
    let second = transactional(&mut harness, 0, 1);
    assert_eq!(calls(harness.step([Input::Append(second)])), []);
    assert_eq!(harness.replica.log().end(), Offset::new(1));
    harness.step([completed(call, Response::PartitionsAdded(Serial(5), None))]);
    assert_eq!(errors(harness.sync()), [None, None]);
    harness.storage_full = true;
    assert!(harness.append(marker(1, 5)).is_empty());
    assert!(
        harness.append(marker(1, 5)).is_empty(),
        "a repetition waits too"
    );
    assert_eq!(harness.replica.last_stable_offset(), Offset::new(1));
    assert_eq!(errors(harness.sync()), [None, None]);
    assert_eq!(harness.replica.last_stable_offset(), Offset::new(4));

    harness.storage_full = false;
    let zombie = transactional(&mut harness, 0, 2);
    assert_eq!(
        errors(harness.append(zombie)),
        [Some(Rejection::Fenced { current_epoch: 1 })]
    );
    let conditional = Append {
        expected_offset: Some(Offset::new(3)),
        ..harness.request(batch_of(1, None))
    };
    harness.append(conditional);
    assert_eq!(
        errors(harness.sync()),
        [None],
        "the expected offset ignores markers"
    );
}

#[test]
fn a_marker_that_overtakes_the_verification_rejects_the_batch() {
    let mut harness = leader();
    let call = begin(&mut harness, 0);
    harness.append(marker(0, 5));
    harness.step([completed(call, Response::PartitionsAdded(Serial(5), None))]);
    let rejected = Rejection::Transaction(TransactionError::PartitionNotAdded);
    assert_eq!(errors(harness.sync()), [None, Some(rejected)]);
    assert_eq!(harness.replica.log().transactions().open_count(), 0);
}

#[test]
fn a_read_only_leader_names_its_epoch_only_for_a_marker_that_it_skips() {
    let mut harness = leader();
    open(&mut harness, 0, 5);
    mirrored::make_read_only(&mut harness, None);
    for (serial, expected) in [(5, None), (6, harness.replica.log().epoch_at(Offset::ZERO))] {
        let (_, outcome) = harness.append(marker(0, serial)).remove(0);
        assert!(
            matches!(outcome, Ok(Outcome::Marked { skipped_in, .. }) if skipped_in == expected),
            "{outcome:?}"
        );
        assert_eq!(harness.replica.log().end(), Offset::new(3));
    }
}

#[test]
fn a_late_copy_of_a_skipped_marker_does_not_end_the_next_transaction() {
    let mark = |harness: &mut Harness, serial, previous| {
        let transaction = Some(TransactionRole::Marker(previous));
        let mut responses = harness.append(Append {
            transaction,
            ..marker(0, serial)
        });
        match responses.remove(0).1 {
            Ok(Outcome::Marked { receipt, .. }) => receipt,
            other => panic!("{other:?}"),
        }
    };
    let writable = || Input::Configure(config(Durability::Replicated));
    for has_earlier_marker in [false, true] {
        let mut harness = leader();
        harness.step([writable()]);
        let earlier = has_earlier_marker
            .then(|| mark(&mut harness, 4, None))
            .flatten();
        mirrored::make_read_only(&mut harness, None);
        let skipped = mark(&mut harness, 5, earlier);
        assert!(earlier.is_none_or(|it| it.marker == skipped.unwrap().marker));
        harness.step([writable()]);
        let call = begin(&mut harness, 0);
        harness.step([completed(
            call,
            Response::PartitionsAdded(Serial(6), skipped),
        )]);
        mark(&mut harness, 5, earlier);
        assert_eq!(harness.replica.log().transactions().open_count(), 1);
    }
}

#[test]
fn a_read_only_leader_skips_no_marker_while_a_batch_awaits_its_verification() {
    let mut harness = leader();
    let call = begin(&mut harness, 0);
    mirrored::make_read_only(&mut harness, None);
    let unavailable = Rejection::Transaction(TransactionError::Unavailable);
    assert_eq!(errors(harness.append(marker(0, 5))), [Some(unavailable)]);
    harness.step([completed(call, Response::PartitionsAdded(Serial(5), None))]);
    assert_eq!(errors(harness.append(marker(0, 5))), [None]);
    assert_eq!(harness.replica.log().end(), Offset::new(1));
}

#[test]
fn neither_a_late_marker_nor_a_plain_batch_enters_the_next_transaction() {
    let mut harness = leader();
    open(&mut harness, 0, 5);
    harness.append(marker(0, 5));
    harness.sync();
    open(&mut harness, 1, 6);
    let (_, repeated) = harness.append(marker(0, 5)).remove(0);
    assert!(matches!(repeated, Ok(Outcome::Marked { offset, .. }) if offset.get() == 2));
    let plain = harness.request(batch_of(
        1,
        Some(ProducerIdentity {
            id: 7,
            epoch: 0,
            base_sequence: 2,
        }),
    ));
    assert_eq!(
        errors(harness.append(plain)),
        [Some(Rejection::Transaction(TransactionError::InvalidState))]
    );
    assert_eq!(harness.replica.last_stable_offset(), Offset::new(3));
}

#[test]
fn a_verification_times_out_and_its_late_result_is_ignored() {
    let mut harness = leader();
    let late = begin(&mut harness, 0);
    assert!(harness.replica.needs_tick());
    harness.now.monotonic_ms += CALL_TIMEOUT_MS;
    let unavailable = Rejection::Transaction(TransactionError::Unavailable);
    assert_eq!(
        errors(responses(harness.step([Input::Tick]))),
        [Some(unavailable)]
    );
    begin(&mut harness, 0);
    harness.step([completed(late, Response::PartitionsAdded(Serial(5), None))]);
    assert_eq!(harness.replica.log().end(), Offset::new(1));
}

#[test]
fn a_transaction_is_aborted_only_after_all_coordinators_have_confirmed_that_they_do_not_own_it() {
    for (owned_count, grows, is_aborted) in [(0, false, true), (1, false, false), (0, true, false)]
    {
        let mut harness = leader();
        open(&mut harness, 0, 5);
        assert_eq!(calls(harness.step([Input::Tick])), []);
        harness.now.monotonic_ms += OWNER_CHECK_MS;
        let first = calls(harness.step([Input::Tick])).into_iter();
        let confirming =
            calls(harness.step(first.map(|call| completed(call, Response::Owned(false, None)))));
        assert_eq!(confirming.len(), 16);
        if grows {
            let append = transactional(&mut harness, 0, 1);
            harness.append(append);
        }
        let result = |(n, call)| completed(call, Response::Owned(n < owned_count, None));
        harness.step(confirming.into_iter().enumerate().map(result));
        harness.sync();
        assert_eq!(
            harness.replica.last_stable_offset() == Offset::new(3),
            is_aborted
        );
    }
}

/// Returns a leader whose log has a marker, and two batches of a transaction. The first of the two
/// batches is damaged.
fn leader_with_replayed_damage(absent: Vec<BrokerId>, has_intact_peer: bool) -> Harness {
    let mut harness = Harness::new(Durability::Fsync);
    harness.append(marker(0, 1));
    harness.sync();
    open(&mut harness, 0, 5);
    let second = transactional(&mut harness, 0, 1);
    harness.append(second);
    harness.sync();
    let key = harness.replica.log().key();
    let disk = harness.disk.clone();
    drop(harness);
    // The first recovery raises the sync mark to the log end.
    drop(Harness::open(disk.clone(), config(Durability::Fsync)));
    let segment = format!("topics/{}/0/{:020}.log", key.topic, 0);
    let first_batch = marker(0, 1).batch.bytes().len() as u64;
    disk.corrupt(std::path::Path::new(&segment), first_batch + 62, 0);

    let mut harness = Harness::open(disk, config(Durability::Fsync));
    harness.step([Input::Lead {
        has_intact_peer,
        offsets: Default::default(),
        unclean: None,
        successors: None,
        epoch: LeaderEpoch(2),
        partition_epoch: 0,
        in_sync: Vec::new(),
        followers: Vec::new(),
        absent,
    }]);
    let damaged = Offset::new(1)..Offset::new(2);
    assert_eq!(harness.replica.log().unreplayed(), Some(damaged));
    harness
}

#[test]
fn a_leader_that_has_replayed_damage_leaves_idempotent_batches_to_an_intact_replica() {
    for (has_intact_peer, has_producer, is_written) in [
        (true, true, false),
        (true, false, true),
        (false, true, true),
    ] {
        let mut harness = leader_with_replayed_damage(Vec::new(), has_intact_peer);
        let producer = has_producer.then_some(ProducerIdentity {
            id: 8,
            epoch: 0,
            base_sequence: 0,
        });
        let append = harness.request(batch_of(1, producer));
        harness.append(append);
        assert_eq!(harness.end(), 3 + u64::from(is_written));
    }
}

#[test]
fn a_leader_that_has_replayed_damage_writes_no_abort_for_other_replicas() {
    for (absent, is_written) in [(vec![BrokerId(2)], false), (Vec::new(), true)] {
        let mut harness = leader_with_replayed_damage(absent, false);
        harness.append(Append::marker(
            &Decision {
                producer: Producer { id: 7, epoch: 0 },
                serial: Serial(5),
                outcome: Abort,
            },
            None,
        ));
        assert_eq!(harness.end(), 3 + u64::from(is_written));
    }
}

fn lead(harness: &mut Harness, epoch: u32) {
    harness.step([Input::Lead {
        has_intact_peer: false,
        offsets: Default::default(),
        unclean: None,
        successors: None,
        epoch: LeaderEpoch(epoch),
        partition_epoch: 0,
        in_sync: Vec::new(),
        followers: Vec::new(),
        absent: Vec::new(),
    }]);
    let plain = harness.request(batch_of(1, None));
    harness.append(plain);
    harness.sync();
}

pub(super) fn end(
    harness: &mut Harness,
    serial: u64,
    outcome: TransactionOutcome,
    previous: Option<Receipt>,
) -> Option<Receipt> {
    let producer = Producer { id: 7, epoch: 0 };
    let serial = Serial(serial);
    harness.append(Append::marker(
        &Decision {
            producer,
            serial,
            outcome,
        },
        previous,
    ));
    match harness.sync().remove(0).1 {
        Ok(Outcome::Marked { receipt, .. }) => receipt,
        other => panic!("{other:?}"),
    }
}

/// Runs one transaction for each of `outcomes` on a separate leader, numbering them from 1. Returns
/// the receipt for the last transaction's marker.
fn receipt_after(outcomes: &[TransactionOutcome]) -> Option<Receipt> {
    let mut harness = leader();
    let mut receipt = None;
    for (serial, outcome) in (1..).zip(outcomes) {
        open(&mut harness, serial as i32 - 1, serial);
        receipt = end(&mut harness, serial, *outcome, receipt);
    }
    receipt
}

/// A new leader with an open transaction at offset 1.
fn successor() -> Harness {
    let mut harness = leader();
    open(&mut harness, 0, 1);
    lead(&mut harness, 5);
    harness
}

/// Returns the outcome and first offset of each marker.
fn markers(harness: &Harness) -> Vec<(TransactionOutcome, Option<u64>)> {
    let slice = harness
        .replica
        .log()
        .view()
        .read(Offset::ZERO, Offset::MAX, 1 << 20);
    headwater_record::batches(slice.unwrap().bytes)
        .filter_map(|batch| batch.unwrap().marker())
        .map(|marker| (marker.outcome, marker.first_offset.map(Offset::get)))
        .collect()
}

#[test]
fn a_lost_marker_is_replaced_at_the_next_batch_marker_or_owner_check() {
    for (lost, outcome) in [
        (&[Abort][..], Abort),
        (&[Commit], Commit),
        (&[Abort, Commit], Abort),
        (&[Commit, Commit, Commit, Abort], Commit),
        // The receipt remembers only the latest consecutive commits, so the first commit here
        // counts as an abort.
        (&[Commit, Abort, Commit], Abort),
    ] {
        let receipt = receipt_after(lost);
        let replaced = (outcome, Some(1));
        let mut harness = successor();
        let call = begin(&mut harness, 1);
        harness.step([completed(
            call,
            Response::PartitionsAdded(Serial(9), receipt),
        )]);
        assert_eq!(errors(harness.sync()), [None]);
        end(&mut harness, 9, Commit, receipt);
        assert_eq!(markers(&harness), [replaced, (Commit, Some(4))], "{lost:?}");

        let mut harness = successor();
        end(&mut harness, 9, Commit, receipt);
        assert_eq!(markers(&harness), [replaced, (Commit, None)], "{lost:?}");

        let mut harness = successor();
        harness.step([Input::Tick]);
        harness.now.monotonic_ms += INHERITED_CHECK_MS;
        let call = calls(harness.step([Input::Tick])).remove(0);
        harness.step([completed(call, Response::Owned(false, receipt))]);
        assert_eq!(markers(&harness), [replaced], "{lost:?}");
    }
}

#[test]
fn a_transaction_continues_under_a_new_leader_that_has_lost_nothing() {
    let mut harness = leader();
    open(&mut harness, 0, 1);
    let receipt = end(&mut harness, 1, Abort, None);
    open(&mut harness, 1, 2);
    lead(&mut harness, 5);
    let call = begin(&mut harness, 2);
    harness.step([completed(
        call,
        Response::PartitionsAdded(Serial(2), receipt),
    )]);
    harness.sync();
    end(&mut harness, 2, Commit, receipt);
    assert_eq!(markers(&harness), [(Abort, Some(1)), (Commit, Some(3))]);
}

#[test]
fn without_a_receipt_a_new_producer_epoch_aborts_the_open_transaction() {
    let mut harness = successor();
    let append = transactional(&mut harness, 1, 0);
    let call = calls(harness.step([Input::Append(append)])).remove(0);
    harness.step([completed(call, Response::PartitionsAdded(Serial(9), None))]);
    assert_eq!(markers(&harness), [(Abort, Some(1))]);

    let mut harness = successor();
    harness.append(marker(2, 9));
    assert_eq!(markers(&harness), [(Abort, Some(1)), (Commit, None)]);
}

#[test]
fn a_late_copy_of_a_lost_marker_does_not_end_the_next_transaction() {
    let mut harness = leader();
    lead(&mut harness, 5);
    let call = begin(&mut harness, 0);
    harness.step([completed(
        call,
        Response::PartitionsAdded(Serial(9), receipt_after(&[Commit])),
    )]);
    harness.append(marker(0, 1));
    assert_eq!(markers(&harness), [(Abort, None)]);
}

#[test]
fn a_new_leader_leaves_a_transaction_to_the_tier_after_a_loss_or_if_it_lacks_the_marker() {
    let cases = [
        (5, true, true, 2),
        (5, true, false, 2),
        (5, false, true, 2),
        (5, false, false, 2),
        (0, false, true, 0),
        (0, false, false, 2),
    ];
    for (loss_epoch, is_unclean, has_marker, local_start) in cases {
        let mut harness = leader();
        harness.run(Input::Configure(ReplicaConfig {
            tiering: true,
            ..config(Durability::Fsync)
        }));
        open(&mut harness, 0, 1);
        if has_marker {
            end(&mut harness, 1, Commit, None);
        }
        harness.run(support::follow_after_loss(5, loss_epoch));
        harness.run(Input::Tiered {
            start: Offset::ZERO,
            end: Offset::new(2),
            first_dirty_offset: Offset::ZERO,
            eager_local_deletion: false,
        });
        harness.run(Input::Lead {
            has_intact_peer: false,
            offsets: OffsetRules {
                loss_epoch: LeaderEpoch(loss_epoch),
                ..OffsetRules::default()
            },
            unclean: is_unclean.then_some(UncleanElection {
                loss_epoch: LeaderEpoch(5),
                tier_epoch: LeaderEpoch(1),
                record_epoch: Some(LeaderEpoch(1)),
            }),
            successors: None,
            epoch: LeaderEpoch(6),
            partition_epoch: 1,
            in_sync: Vec::new(),
            followers: Vec::new(),
            absent: Vec::new(),
        });
        let log = harness.replica.log();
        assert_eq!(
            (log.log_start().get(), log.local_start().get()),
            (0, local_start)
        );
    }
}

#[cfg(feature = "planted")]
#[test]
fn a_follower_waits_for_no_marker_of_a_transaction_that_is_only_in_the_tier() {
    let mut harness = leader();
    harness.run(Input::Configure(ReplicaConfig {
        tiering: true,
        ..config(Durability::Fsync)
    }));
    open(&mut harness, 0, 1);
    harness.run(Input::Tiered {
        start: Offset::ZERO,
        end: Offset::new(2),
        first_dirty_offset: Offset::new(2),
        eager_local_deletion: false,
    });
    assert_eq!(harness.replica.log().local_start(), Offset::new(2));
    let open_count = |harness: &Harness| harness.replica.log().transactions().open_count();
    assert_eq!(open_count(&harness), 1);
    harness.run(support::follow_after_loss(5, 5));
    assert_eq!(open_count(&harness), 0);
}

#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::VerificationSerialIgnored,
        a_marker_that_overtakes_the_verification_rejects_the_batch,
    );
    planted::assert_found(
        Bug::LostMarkerIgnored,
        a_lost_marker_is_replaced_at_the_next_batch_marker_or_owner_check,
    );
}
