//! Recognizing a batch with a known sequence as a retry.

use super::*;

const ARRIVED_MS: i64 = START_MS + 20;

/// Builds a batch from values and timestamps, where `None` means the arrival time.
fn built(records: &[(&'static str, Option<i64>)], arrived_ms: i64) -> (Batch, DuplicateIf) {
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
    let duplicate_if = DuplicateIf::SameRecords { arrived_ms };
    (builder.build().unwrap(), duplicate_if)
}

/// Appends `first`, then returns the result of a second batch with the same sequences.
fn second(
    first: &[(&'static str, Option<i64>)],
    (batch, duplicate_if): (Batch, DuplicateIf),
) -> Result<(u64, u64, bool), Refusal> {
    let mut bench = Bench::new(Durability::Replicated);
    let mut send = |batch, duplicate_if| {
        let request = Append {
            duplicate_if,
            ..bench.request(batch)
        };
        bench.append(request).remove(0).1
    };
    let (stored_first, _) = built(first, START_MS);
    send(batch_of(3, None), DuplicateIf::SameBytes).unwrap();
    send(stored_first, DuplicateIf::SameBytes).unwrap();
    let result = send(batch, duplicate_if);
    result.clone().map(|_| stored(&result))
}

#[test]
fn records_that_differ_by_the_time_of_arrival_are_a_retry() {
    let of = [("a", None), ("b", Some(7)), ("c", None)];
    assert_eq!(second(&of, built(&of, ARRIVED_MS)), Ok((3, 5, true)));
}

#[test]
fn other_records_and_other_times_of_the_sender_are_no_retry() {
    let reused = Err(Refusal::SequenceReused { base_sequence: 0 });
    let first = [("a", None), ("b", Some(7))];
    let check = |records: &[_]| assert_eq!(second(&first, built(records, ARRIVED_MS)), reused);
    check(&[("a", None), ("z", Some(7))]);
    check(&[("a", None), ("b", Some(8))]);
    check(&[("a", None), ("b", None)]);
    check(&[("a", None)]);
    let (batch, _) = built(&first, ARRIVED_MS);
    assert_eq!(second(&first, (batch, DuplicateIf::SameBytes)), reused);
}

#[test]
fn a_sender_that_may_change_its_batch_is_held_to_its_sequences_alone() {
    let first = [("a", None), ("b", None)];
    let of = |records| (built(records, ARRIVED_MS).0, DuplicateIf::SameSequences);
    let other = [("a", Some(1)), ("z", None)];
    assert_eq!(second(&first, of(&other)), Ok((3, 4, true)));
    let shorter = second(&first, of(&other[..1]));
    assert_eq!(shorter, Err(Refusal::SequenceReused { base_sequence: 0 }));
}

#[test]
fn a_new_producer_that_has_lost_its_first_batch_sends_it_again() {
    let mut bench = Bench::new(Durability::Replicated);
    let producer = ProducerIdentity {
        id: 9,
        epoch: 0,
        base_sequence: 3,
    };
    let mut send = |duplicate_if| {
        let request = Append {
            duplicate_if,
            ..bench.request(batch_of(1, Some(producer)))
        };
        bench.append(request).remove(0).1
    };
    let (expected, got) = (0, 3);
    assert_eq!(
        send(DuplicateIf::SameSequences),
        Err(Refusal::OutOfOrder { expected, got })
    );
    assert_eq!(send(DuplicateIf::SameBytes), Err(Refusal::UnknownProducer));
}

#[test]
fn a_second_batch_does_not_overtake_a_first_that_found_no_room() {
    let mut config = config(Durability::Replicated);
    config.log.producers_max = 1;
    let mut bench = Bench::open(Arc::new(SimDisk::new(1)), config);
    bench.turn([lead()]);
    let mut send = |after_ms, id, base_sequence| {
        bench.now.wall_ms += after_ms;
        let producer = ProducerIdentity {
            id,
            epoch: 0,
            base_sequence,
        };
        let request = Append {
            duplicate_if: DuplicateIf::SameSequences,
            ..bench.request(batch_of(1, Some(producer)))
        };
        bench.append(request).remove(0).1.map(drop)
    };
    // Producer 5 expires, so any lower id may have expired too.
    assert_eq!((send(0, 5, 0), send(3_600_000, 6, 0)), (Ok(()), Ok(())));
    let full = Err(Refusal::TooManyProducers { max: 1 });
    assert_eq!((send(0, 4, 0), send(0, 4, 1)), (full.clone(), full));
}

#[test]
fn an_unknown_kafka_producer_resumes_only_with_its_oldest_batch() {
    let mut bench = Bench::new(Durability::Replicated);
    let producer = ProducerIdentity {
        id: 9,
        epoch: 0,
        base_sequence: 3,
    };
    let mut send = |pipeline| {
        let request = Append {
            duplicate_if: DuplicateIf::SameSequences,
            pipeline,
            ..bench.request(batch_of(1, Some(producer)))
        };
        bench.append(request).remove(0).1
    };
    assert_eq!(
        send(PipelinePosition::Behind),
        Err(Refusal::UnknownProducer)
    );
    assert_eq!(stored(&send(PipelinePosition::Resent)), (0, 0, false));
    assert_eq!(stored(&send(PipelinePosition::Behind)), (0, 0, true));
}
