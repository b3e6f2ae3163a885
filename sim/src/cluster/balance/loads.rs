//! The sizes and rates that the brokers report. They are drawn from the seed, because the real logs
//! of a run are all small and alike.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Image, Impairment};
use headwater_core::placement::{LoadReport, ReplicaLoad};
use headwater_log::PartitionKey;

use crate::cluster::scenario::{BALANCER_DELAY_MS, BalanceScenario};
use crate::rng::Rng;

const MIB: u64 = 1 << 20;
/// A few of the largest partitions fill a disk of this size.
const DISK_BYTES_MIN: u64 = 48 << 30;
const NOISE_PER_MILLE: u64 = 5;
/// The noise repeats, and each of its patterns outlasts the balancer's delay. So only the threshold
/// can keep it from causing moves.
const NOISE_PATTERN_MS: u64 = 3 * BALANCER_DELAY_MS;
const NOISE_PATTERN_COUNT: u64 = 3;
pub(super) const NOISE_PERIOD_MS: u64 = NOISE_PATTERN_MS * NOISE_PATTERN_COUNT;

/// The load of all partitions at one time.
#[derive(Clone, Copy)]
pub(super) struct Workload {
    pub(super) scenario: BalanceScenario,
    /// Each generation has unrelated loads.
    pub(super) generation: u64,
    /// `None` for the load without noise.
    pub(super) time_ms: Option<u64>,
}

impl Workload {
    pub(super) fn partition(self, key: PartitionKey) -> ReplicaLoad {
        let id = key.topic.as_u64_pair().1 ^ u64::from(key.index) << 32;
        let mut rng = Rng::new(self.scenario.seed ^ id ^ self.generation << 48);
        let size_bytes = *rng.choose(&[0, 1, 4, 4, 16, 16, 64]) * rng.within(32, 96) * MIB;
        let rate = *rng.choose(&[0, 0, 1, 1, 10]) * rng.within(1, 8) * MIB;
        let Some(time_ms) = self.time_ms else {
            return ReplicaLoad {
                size_bytes,
                leader_bytes_per_second: rate,
            };
        };
        let mut rng = Rng::new(rng.bits() ^ (time_ms / NOISE_PATTERN_MS % NOISE_PATTERN_COUNT));
        let mut with_noise = |value: u64| {
            value * rng.within(1_000 - NOISE_PER_MILLE, 1_000 + NOISE_PER_MILLE) / 1_000
        };
        ReplicaLoad {
            size_bytes: with_noise(size_bytes),
            leader_bytes_per_second: with_noise(rate),
        }
    }

    pub(super) fn capacity_bytes(self, broker: BrokerId) -> u64 {
        let mut rng = Rng::new(self.scenario.seed ^ u64::from(broker.0) << 40);
        DISK_BYTES_MIN * rng.within(1, self.scenario.disk_factor_max)
    }

    pub(super) fn disk_bytes(self, image: &Image, broker: BrokerId) -> u64 {
        let partitions = image.all_partitions();
        let hosted = partitions.filter(|(_, it)| it.replicas.contains(&broker));
        hosted.map(|(key, _)| self.partition(key).size_bytes).sum()
    }

    /// Returns the report of a broker whose own, possibly stale, image is `image`.
    pub(super) fn report(self, image: &Image, broker: BrokerId, requested_ms: u64) -> LoadReport {
        let partitions = image.all_partitions();
        let hosted = partitions.filter(|(_, it)| it.replicas.contains(&broker));
        let replicas = hosted.map(|(key, partition)| {
            let mut load = self.partition(key);
            load.leader_bytes_per_second *= u64::from(partition.leader == Some(broker));
            (key, load)
        });
        let impairment = image.broker(broker).and_then(|it| it.impairment);
        let free_bytes = match impairment {
            Some(Impairment::DiskFull) => 0,
            _ => (self.capacity_bytes(broker)).saturating_sub(self.disk_bytes(image, broker)),
        };
        LoadReport {
            requested_ms,
            free_bytes,
            replicas: replicas.collect(),
        }
    }
}
