//! Recognizing a batch with a known sequence as a retry.

use headwater_record::Retained;

use super::follower::{empty_replica, fetch_response};
use super::*;

const ARRIVED_MS: i64 = START_MS + 20;

/// Builds a batch from values and timestamps, where `None` means the arrival time.
pub(super) fn build(
    records: &[(&'static str, Option<i64>)],
    arrived_ms: i64,
) -> (Batch, DuplicateMatch) {
    let producer = ProducerIdentity {
        id: 9,
        epoch: 0,
        base_sequence: 0,
    };
    let mut builder = BatchBuilder::new(Compression::Lz4).producer(producer);
    for &(value, timestamp_ms) in records {
        let record = Record {
            value: Some(Bytes::from_static(value.as_bytes())),
            timestamp_ms: timestamp_ms.unwrap_or(arrived_ms),
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    let duplicate_match = DuplicateMatch::SameRecords { arrived_ms };
    (builder.build().unwrap(), duplicate_match)
}

/// Appends `first`, then returns the result of a second batch with the same sequences.
fn append_again(
    first: &[(&'static str, Option<i64>)],
    (batch, duplicate_match): (Batch, DuplicateMatch),
) -> Result<(u64, u64, bool), Rejection> {
    let mut harness = Harness::new(Durability::Replicated);
    let mut send = |batch, duplicate_match| {
        let request = Append {
            duplicate_match,
            ..harness.request(batch)
        };
        harness.append(request).remove(0).1
    };
    let (stored_first, _) = build(first, START_MS);
    send(batch_of(3, None), DuplicateMatch::SameBytes).unwrap();
    send(stored_first, DuplicateMatch::SameBytes).unwrap();
    let result = send(batch, duplicate_match);
    result.clone().map(|_| appended_range(&result))
}

#[test]
fn records_that_differ_only_in_arrival_time_are_a_retry() {
    let records = [("a", None), ("b", Some(7)), ("c", None)];
    assert_eq!(
        append_again(&records, build(&records, ARRIVED_MS)),
        Ok((3, 5, true))
    );
}

#[test]
fn different_records_or_sender_timestamps_are_not_a_retry() {
    let reused = Err(Rejection::SequenceReused { base_sequence: 0 });
    let first = [("a", None), ("b", Some(7))];
    let check =
        |records: &[_]| assert_eq!(append_again(&first, build(records, ARRIVED_MS)), reused);
    check(&[("a", None), ("z", Some(7))]);
    check(&[("a", None), ("b", Some(8))]);
    check(&[("a", None), ("b", None)]);
    check(&[("a", None)]);
    let (batch, _) = build(&first, ARRIVED_MS);
    assert_eq!(
        append_again(&first, (batch, DuplicateMatch::SameBytes)),
        reused
    );
}

#[test]
fn a_retry_whose_timestamps_may_change_is_matched_by_sequences_only() {
    let first = [("a", None), ("b", None)];
    let batch_for = |records| (build(records, ARRIVED_MS).0, DuplicateMatch::SameSequences);
    let other = [("a", Some(1)), ("z", None)];
    assert_eq!(append_again(&first, batch_for(&other)), Ok((3, 4, true)));
    let shorter = append_again(&first, batch_for(&other[..1]));
    assert_eq!(shorter, Err(Rejection::SequenceReused { base_sequence: 0 }));
}

#[test]
fn a_retry_of_a_compacted_batch_is_matched_by_sequences_only() {
    let records = [("a", None), ("b", None), ("c", None)];
    let original = |count| build(&records[..count], START_MS).0;
    let filler = |count: usize| {
        let offsets = Offset::ZERO..Offset::new(count as u64);
        Batch::filler(offsets, LeaderEpoch(1), original(count).header().producer)
    };
    let decoded = original(3).decode(1 << 20).unwrap();
    let Ok(Retained::Some(filtered)) = decoded.retain(|it| it.offset.get() == 1) else {
        panic!("one of three records remains");
    };
    let filtered = filtered.stamped(Offset::ZERO, LeaderEpoch(1));
    for (count, compacted) in [(3, filtered), (3, filler(3)), (1, filler(1))] {
        let mut replica = empty_replica();
        let fetch = replica.follow(1);
        replica.run(Input::Replicate(FetchedRecords {
            batches: [compacted].into(),
            ..fetch_response(&empty_replica(), fetch, 0).unwrap()
        }));
        replica.lead(2, &[]);
        let mut send = |(batch, duplicate_match)| {
            let request = Append {
                duplicate_match,
                ..replica.request(batch)
            };
            replica.run(Input::Append(request)).1.remove(0).1
        };
        for retry in [
            (original(count), DuplicateMatch::SameBytes),
            build(&records[..count], ARRIVED_MS),
        ] {
            assert_eq!(appended_range(&send(retry)), (0, count as u64 - 1, true));
        }
        let reused = Rejection::SequenceReused { base_sequence: 0 };
        assert_eq!(send(build(&records[..2], START_MS)), Err(reused));
    }
}

#[test]
fn a_new_producer_that_lost_its_first_batch_must_resend() {
    let mut harness = Harness::new(Durability::Replicated);
    let producer = ProducerIdentity {
        id: 9,
        epoch: 0,
        base_sequence: 3,
    };
    let mut send = |duplicate_match| {
        let request = Append {
            duplicate_match,
            ..harness.request(batch_of(1, Some(producer)))
        };
        harness.append(request).remove(0).1
    };
    let (expected, got) = (0, 3);
    assert_eq!(
        send(DuplicateMatch::SameSequences),
        Err(Rejection::OutOfOrder { expected, got })
    );
    assert_eq!(
        send(DuplicateMatch::SameBytes),
        Err(Rejection::UnknownProducer)
    );
}

#[test]
fn a_second_batch_does_not_overtake_a_first_rejected_by_the_producer_limit() {
    let mut config = config(Durability::Replicated);
    config.log.producers_max = 1;
    let mut harness = Harness::open(Arc::new(SimDisk::new(1)), config);
    harness.step([lead()]);
    let mut send = |after_ms, id, base_sequence| {
        harness.now.wall_ms += after_ms;
        let mut responses = harness.append_idempotent(id, base_sequence, PipelinePosition::Unknown);
        responses.remove(0).1.map(drop)
    };
    // The state of producer 5 expires when producer 6 writes. The partition must then assume that
    // any lower id, such as 4, may have expired too.
    assert_eq!((send(0, 5, 0), send(3_600_000, 6, 0)), (Ok(()), Ok(())));
    let full = Err(Rejection::TooManyProducers { max: 1 });
    assert_eq!((send(0, 4, 0), send(0, 4, 1)), (full.clone(), full));
}

#[test]
fn an_unknown_kafka_producer_resumes_only_with_its_oldest_batch() {
    let mut harness = Harness::new(Durability::Replicated);
    let mut send = |pipeline| harness.append_idempotent(9, 3, pipeline).remove(0).1;
    assert_eq!(
        send(PipelinePosition::Behind),
        Err(Rejection::UnknownProducer)
    );
    assert_eq!(
        appended_range(&send(PipelinePosition::Resent)),
        (0, 0, false)
    );
    assert_eq!(
        appended_range(&send(PipelinePosition::Behind)),
        (0, 0, true)
    );
}

#[test]
fn a_batch_with_a_cursor_follows_lost_batches_but_no_later_one() {
    let mut harness = Harness::new(Durability::Replicated);
    let mut send = |base_sequence| {
        let producer = ProducerIdentity {
            id: 9,
            epoch: 0,
            base_sequence,
        };
        let request = Append {
            pipeline: PipelinePosition::Resent,
            ..harness.request(batch_of(1, Some(producer)))
        };
        harness.append(request).remove(0).1
    };
    assert_eq!(appended_range(&send(i32::MAX - 5)), (0, 0, false));
    assert_eq!(appended_range(&send(7)), (1, 1, false));
    assert_eq!(appended_range(&send(7)), (1, 1, true));
    for got in [3, i32::MAX] {
        assert_eq!(send(got), Err(Rejection::OutOfOrder { expected: 8, got }));
    }
}
