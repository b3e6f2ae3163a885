//! The producer under random broker faults.

use super::*;

/// Checks that under random faults every acknowledged record is stored, and that every stored
/// record appears once and in order.
#[expect(clippy::print_stdout, reason = "a failure needs its seed")]
async fn run_with_random_faults(seed: u64) {
    println!("seed {seed}");
    let mut rng = StdRng::seed_from_u64(seed);
    let fake = FakeBroker::start(3).await;
    let fault = |rng: &mut StdRng| match rng.random_range(0..100) {
        0..6 => Fault::DisconnectBeforeAppend,
        6..12 => Fault::DisconnectAfterAppend,
        12..20 => retriable("NOT_ENOUGH_REPLICAS"),
        20..23 => fatal("TIMESTAMP_AHEAD"),
        _ => Fault::None,
    };
    fake.set_faults((0..300).map(|_| fault(&mut rng)).collect::<Vec<_>>());
    let config = ProducerConfig::new().batch_bytes_max(rng.random_range(1..600));
    let producer = fake.client().producer(config).expect("valid");
    let mut deliveries = Vec::new();
    for index in 0..600 {
        let partition = rng.random_range(0..3);
        let record = ProducerRecord::new("t", format!("r{index}")).partition(partition);
        deliveries.push((
            index,
            partition,
            producer.send(record).await.expect("accepted"),
        ));
        if rng.random_bool(0.05) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }
    for (index, partition, delivery) in deliveries {
        let outcome = timeout(Duration::from_secs(60), delivery)
            .await
            .expect("in time");
        let values = fake.values(partition as usize);
        match outcome {
            Ok(metadata) => {
                let offset = metadata.offset.expect("acks all") as usize;
                assert_eq!(values[offset], format!("r{index}"));
            }
            Err(Error::OutcomeUnknown { .. }) => {}
            Err(error) => {
                assert_eq!(error.reason(), "TIMESTAMP_AHEAD");
                assert!(
                    !values.contains(&format!("r{index}")),
                    "rejected but stored"
                );
            }
        }
    }
    for partition in 0..3 {
        let numbers: Vec<u32> = fake
            .values(partition)
            .iter()
            .map(|value| value[1..].parse().expect("a number"))
            .collect();
        assert!(
            numbers.is_sorted_by(|a, b| a < b),
            "duplicated or out of order: {numbers:?}"
        );
    }
}

#[tokio::test]
async fn random_faults_neither_duplicate_nor_reorder() {
    for _ in 0..5 {
        run_with_random_faults(rand::random()).await;
    }
}

#[tokio::test]
async fn random_faults_with_a_fixed_seed() {
    run_with_random_faults(20_130_101).await;
}
