use uuid::Uuid;

use super::*;
use crate::limits::TRANSFER_INTERVAL_MS;

const KIB: usize = 1 << 10;
const ORDERS: TopicId = TopicId(Uuid::from_u128(1));
const CLICKS: TopicId = TopicId(Uuid::from_u128(2));

/// The bytes that a producer sends per flush interval, and the age of their first record.
#[derive(Clone, Copy)]
struct Sent {
    bytes: usize,
    age_ms: i64,
}

#[derive(Clone, Copy)]
struct Producer {
    topic: TopicId,
    direct: Sent,
    through_bucket: Sent,
}

const fn producer(direct: (usize, i64), through_bucket: (usize, i64)) -> Producer {
    const fn sent((kib, age_ms): (usize, i64)) -> Sent {
        Sent {
            bytes: kib * KIB,
            age_ms,
        }
    }
    Producer {
        topic: ORDERS,
        direct: sent(direct),
        through_bucket: sent(through_bucket),
    }
}

const TUNED: Producer = producer((340, 50), (340, 250));
/// Like Java's default producer, it has too little in flight to keep its rate through the bucket. Its
/// timestamps are a day old, so only its small flushes show that.
const SMALL_BATCHES: Producer = producer((340, 86_400_000), (80, 86_400_000));
/// Like idempotent librdkafka with many partitions, it keeps its rate through the bucket, but its
/// records queue in the producer.
const QUEUEING: Producer = producer((340, 5), (340, 900));

#[derive(Default)]
struct Leader {
    holds: Holds,
    config: PackerConfig,
    now_ms: u64,
}

impl Leader {
    /// Replicates to two followers. Returns each producer's milliseconds on the bucket's path.
    fn run(&mut self, seconds: u64, producers: &[Producer]) -> Vec<u64> {
        let mut waited_ms = vec![0; producers.len()];
        for _ in 0..seconds * 1_000 / TRANSFER_INTERVAL_MS {
            self.now_ms += TRANSFER_INTERVAL_MS;
            let now = Now {
                monotonic_ms: self.now_ms,
                wall_ms: self.now_ms as i64,
            };
            let mut packed = Vec::new();
            for (index, it) in producers.iter().enumerate() {
                if self.holds.packs(it.topic, &self.config, self.now_ms) {
                    waited_ms[index] += TRANSFER_INTERVAL_MS;
                    packed.push(it);
                } else {
                    let timestamp_ms = Some(now.wall_ms.saturating_sub(it.direct.age_ms));
                    self.holds.on_sent(
                        it.topic,
                        2 * it.direct.bytes,
                        timestamp_ms,
                        &self.config,
                        now,
                    );
                }
            }
            let is_uploaded = self
                .config
                .pays(packed.iter().map(|it| 2 * it.through_bucket.bytes).sum());
            for it in packed {
                let Sent { bytes, age_ms } = it.through_bucket;
                let timestamp_ms = now.wall_ms.saturating_sub(age_ms);
                let flushed = Flushed {
                    bytes,
                    timestamp_ms,
                    is_uploaded,
                };
                self.holds.on_flushed(it.topic, flushed, &self.config, now);
                self.holds
                    .on_sent(it.topic, 2 * bytes, None, &self.config, now);
            }
        }
        waited_ms
    }

    fn held(&mut self) -> Vec<TopicId> {
        self.holds.held_topics(&self.config, self.now_ms)
    }
}

#[test]
fn a_limited_producer_hardly_ever_waits_for_the_bucket() {
    for producer in [SMALL_BATCHES, QUEUEING] {
        let mut leader = Leader::default();
        assert!(leader.run(10, &[producer])[0] <= 3_000);
        assert_eq!(leader.held(), [ORDERS]);
        assert!(leader.run(3_600, &[producer])[0] <= 18_000);
    }
}

#[test]
fn other_producers_keep_the_bucket() {
    let at_full_speed = producer((10_000, 300), (3_000, 1_500));
    let with_slow_clock = producer((340, 2_050), (340, 2_250));
    let with_event_times = producer((340, 60_000), (340, 70_000));
    let with_extreme_times = producer((340, i64::MIN), (340, i64::MAX));
    for producer in [
        TUNED,
        at_full_speed,
        with_slow_clock,
        with_event_times,
        with_extreme_times,
    ] {
        let mut leader = Leader::default();
        leader.run(2, &[producer]);
        assert_eq!(leader.run(60, &[producer]), [60_000]);
        assert_eq!(leader.held(), []);
    }
}

#[test]
fn a_hold_concerns_only_its_topic() {
    let producers = [
        QUEUEING,
        Producer {
            topic: CLICKS,
            ..TUNED
        },
    ];
    let mut leader = Leader::default();
    leader.run(10, &producers);
    assert_eq!(leader.run(30, &producers), [0, 30_000]);
    assert_eq!(leader.held(), [ORDERS]);
}

#[test]
fn one_stall_starts_no_hold() {
    let mut leader = Leader::default();
    leader.run(5, &[TUNED]);
    leader.run(1, &[QUEUEING]);
    assert_eq!(leader.run(10, &[TUNED]), [10_000]);
}

#[test]
fn traffic_that_falls_by_itself_is_not_reported_and_saves_again_when_it_returns() {
    let mut leader = Leader::default();
    leader.run(5, &[TUNED]);
    leader.run(1, &[producer((340, 5), (200, 100))]);
    leader.run(2, &[producer((340, 5), (140, 100))]);
    leader.run(6, &[producer((10, 5), (10, 100))]);
    assert_eq!(leader.held(), []);
    assert!(leader.run(10, &[TUNED])[0] >= 8_000);
}

#[test]
fn bursts_with_a_trickle_between_them_keep_the_bucket() {
    for trickle_seconds in [4, 5] {
        let mut leader = Leader::default();
        leader.run(5, &[TUNED]);
        for _ in 0..10 {
            leader.run(trickle_seconds, &[producer((20, 50), (20, 100))]);
            assert!(leader.run(4, &[TUNED])[0] >= 2_000);
            assert_eq!(leader.held(), []);
        }
    }
}

#[test]
fn a_hold_is_reported_also_while_its_producer_pauses() {
    let mut leader = Leader::default();
    leader.run(10, &[SMALL_BATCHES]);
    leader.run(10, &[]);
    assert_eq!(leader.held(), [ORDERS]);
}

#[test]
fn the_bucket_returns_once_the_producer_is_tuned() {
    let mut leader = Leader::default();
    leader.run(3_600, &[SMALL_BATCHES]);
    leader.run(16 * 60, &[TUNED]);
    assert_eq!(leader.run(60, &[TUNED]), [60_000]);
    assert_eq!(leader.held(), []);
}
