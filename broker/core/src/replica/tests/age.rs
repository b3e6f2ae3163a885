//! The limit on the age of produced records.

use super::*;

fn leader_with_age_limit() -> Harness {
    let limited = ReplicaConfig {
        timestamp_age_ms_max: Some(1_000),
        ..config(Durability::Replicated)
    };
    let mut harness = Harness::open(Arc::new(SimDisk::new(7)), limited);
    harness.step([lead()]);
    harness
}

#[test]
fn a_record_without_a_timestamp_is_never_too_old() {
    let mut builder = BatchBuilder::new(Compression::None);
    let record = Record {
        timestamp_ms: -1,
        ..Record::default()
    };
    builder.push(&record).unwrap();
    let mut harness = leader_with_age_limit();
    let request = harness.request(builder.build().unwrap());
    assert_eq!(appended_range(&harness.append(request)[0].1), (0, 0, false));
}

#[test]
fn a_stored_batch_is_still_recognised_after_it_has_become_too_old() {
    let mut harness = leader_with_age_limit();
    let mut append = |age_ms, base_sequence| {
        harness.now.wall_ms = START_MS + age_ms;
        let producer = ProducerIdentity {
            id: 9,
            epoch: 0,
            base_sequence,
        };
        let request = harness.request(batch_of(1, Some(producer)));
        harness.append(request).remove(0).1
    };
    assert_eq!(appended_range(&append(1_000, 0)), (0, 0, false));
    assert_eq!(appended_range(&append(1_001, 0)), (0, 0, true));
    let expected = Rejection::TimestampBehind {
        timestamp_ms: START_MS,
        behind_ms_max: 1_000,
    };
    assert_eq!(append(1_001, 1), Err(expected));
}
