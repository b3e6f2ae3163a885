//! Tests of `Producer::flush_within`.

use super::*;

#[tokio::test]
async fn a_flush_counts_its_pending_and_then_its_failed_records() {
    let fake = FakeBroker::start(1).await;
    let config = one_record_per_batch().batches_in_flight_max(1);
    let producer = fake.client().producer(config).unwrap();
    fake.set_faults(vec![fatal("READ_ONLY"); 150]);
    send_one(&producer, "rejected").await.unwrap_err();
    fake.hold_acks(true);
    drop(send_all(&producer, &record_values(200)).await);
    let result = producer.flush_within(Duration::from_millis(10)).await;
    assert!(
        matches!(result, Err(Error::FlushTimeout { pending: 200, .. })),
        "{result:?}"
    );

    fake.hold_acks(false);
    let error = producer.flush_within(Duration::MAX).await.unwrap_err();
    assert_eq!(error.reason(), "READ_ONLY");
    let Error::RecordsFailed {
        records, failures, ..
    } = error
    else {
        panic!("{error:?}");
    };
    assert_eq!((records, failures.len()), (150, 100));
    assert_eq!((&*failures[0].topic, failures[0].partition), ("t", 0));
    producer.flush_within(Duration::ZERO).await.unwrap();
}
