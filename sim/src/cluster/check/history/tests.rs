//! The sequences that the history accepts from an idempotent producer.

use bytes::Bytes;
use headwater_record::{BatchBuilder, Compression, ProducerIdentity, Record};

use super::*;

const PRODUCER: i64 = 7;

/// Returns a batch of one record, whose value is its [`BatchId`].
fn batch(offset: u64, id: i64, base_sequence: i32) -> Batch {
    let identity = ProducerIdentity {
        id,
        epoch: 0,
        base_sequence,
    };
    let value = [id.to_be_bytes(), i64::from(base_sequence).to_be_bytes()].concat();
    let record = Record {
        value: Some(Bytes::from(value)),
        ..Record::default()
    };
    let mut builder = BatchBuilder::new(Compression::None).producer(identity);
    builder.push(&record).unwrap();
    let batch = builder.build().unwrap();
    batch.stamped(Offset::new(offset), LeaderEpoch(1))
}

/// Returns a history of three batches: [`PRODUCER`]'s sequences 0 and 1 at offsets 0 and 1, and
/// another producer's batch at offset 2. Disk damage has destroyed the batch at `offset`.
fn history_destroyed_at(offset: u64) -> History {
    let mut history = History::default();
    history.commit(MachineId(0), batch(0, PRODUCER, 0));
    history.commit(MachineId(0), batch(1, PRODUCER, 1));
    history.commit(MachineId(0), batch(2, PRODUCER + 1, 0));
    let damage = Offset::new(offset)..Offset::new(offset + 1);
    history.destroyed.push(damage);
    history
}

/// Commits a batch from [`PRODUCER`]. The history is told that this is the producer's oldest
/// unacknowledged batch, so the producer has no earlier batch to resend.
fn resume(history: &mut History, sequence: i32) {
    let batch = batch(history.end.get(), PRODUCER, sequence);
    history.allow_resume(&batch);
    history.commit(MachineId(0), batch);
}

#[test]
fn a_producer_whose_last_batch_is_destroyed_may_resume_after_a_lost_one() {
    let mut history = history_destroyed_at(1);
    resume(&mut history, 3);
    resume(&mut history, 4);
}

/// Loses [`PRODUCER`]'s sequences 1 to `last`. The next leader then commits a late copy of sequence 1.
fn history_with_late_copy(last: i32) -> History {
    let mut history = History::default();
    for sequence in 0..=last {
        history.commit(MachineId(0), batch(sequence as u64, PRODUCER, sequence));
    }
    history.gaps.may_reuse_offsets = true;
    history.check_gap(Offset::new(1)..history.end);
    history.truncate(Offset::new(1), Offset::ZERO);
    history.commit(MachineId(1), batch(1, PRODUCER, 1));
    history
}

#[test]
fn a_producer_may_skip_lost_batches_after_a_late_copy_of_an_earlier_one() {
    resume(&mut history_with_late_copy(2), 3);
}

#[test]
#[should_panic(expected = "out of order at 2")]
fn a_late_copy_of_the_last_lost_batch_excuses_no_gap() {
    resume(&mut history_with_late_copy(1), 3);
}

/// Resumes after `count` batches that were acknowledged with `acks=1` and never committed.
fn resume_after_uncommitted(count: i32) {
    let mut history = History::default();
    history.commit(MachineId(0), batch(0, PRODUCER, 0));
    let acknowledged = BTreeSet::from_iter(0..=count + 1);
    history
        .acknowledged_sequences
        .insert(PRODUCER, acknowledged);
    resume(&mut history, count + 1);
}

#[test]
fn a_producer_may_resume_after_losing_all_batches_that_its_state_holds() {
    resume_after_uncommitted(16);
}

#[test]
#[should_panic(expected = "out of order at 1")]
fn fewer_uncommitted_batches_excuse_no_gap() {
    resume_after_uncommitted(15);
}

#[test]
#[should_panic(expected = "out of order at 4")]
fn a_destroyed_batch_excuses_only_one_gap() {
    let mut history = history_destroyed_at(1);
    resume(&mut history, 3);
    resume(&mut history, 5);
}

#[test]
#[should_panic(expected = "out of order at 3")]
fn a_destroyed_batch_lets_no_batch_overtake_an_unacknowledged_one() {
    history_destroyed_at(1).commit(MachineId(0), batch(3, PRODUCER, 3));
}

#[test]
#[should_panic(expected = "out of order at 3")]
fn an_earlier_destroyed_batch_excuses_no_gap() {
    resume(&mut history_destroyed_at(0), 3);
}

#[test]
#[should_panic(expected = "out of order at 3")]
fn a_destroyed_batch_of_another_producer_excuses_no_gap() {
    resume(&mut history_destroyed_at(2), 3);
}
