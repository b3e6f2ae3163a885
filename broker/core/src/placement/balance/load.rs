//! The brokers' reports of their disk use and traffic.

use std::collections::BTreeMap;

use headwater_log::{Now, PartitionKey};

use crate::ids::BrokerId;
use crate::metadata::Image;

/// An older report counts as missing.
const REPORT_AGE_MS_MAX: u64 = 60_000;

/// The latest report of each broker that has responded.
pub type LoadReports = BTreeMap<BrokerId, LoadReport>;

/// One broker's measurement of itself.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LoadReport {
    /// Time of the request, on the monotonic clock of the broker that collects the reports.
    pub requested_ms: u64,
    /// Free space above the level at which the broker rejects records.
    pub free_bytes: u64,
    /// Every replica that the broker hosts, including empty ones.
    pub replicas: BTreeMap<PartitionKey, ReplicaLoad>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ReplicaLoad {
    /// Bytes on the local disk.
    pub size_bytes: u64,
    /// Average traffic with clients as the partition's leader. A former leader may report a rate
    /// that decays while that of the new leader rises, because the two are added.
    pub leader_bytes_per_second: u64,
}

/// The load of a cluster whose live brokers have all reported recently.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Loads {
    pub(super) disks: BTreeMap<BrokerId, Disk>,
    /// A partition has the size of its largest replica. A new replica can start smaller than the
    /// others, and its broker must not appear to have space for more.
    partitions: BTreeMap<PartitionKey, ReplicaLoad>,
    /// The sizes that the brokers have measured.
    replica_sizes: BTreeMap<(BrokerId, PartitionKey), u64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Disk {
    /// The replicas' bytes plus the free space, so other files make the disk smaller.
    pub(super) capacity_bytes: u64,
    pub(super) free_bytes: u64,
}

impl Disk {
    pub(super) fn used_bytes(self) -> u64 {
        self.capacity_bytes - self.free_bytes
    }
}

/// The measured use of one disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DiskUse {
    pub broker: BrokerId,
    pub used_percent: u32,
    pub percent_above_mean: u32,
}

/// A live broker's report is missing, stale or incomplete.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("broker {broker} has not reported its current disk use")]
pub struct UnknownLoad {
    pub broker: BrokerId,
}

impl Loads {
    /// Combines the reports of the live brokers.
    ///
    /// # Errors
    /// Fails if a live broker has no recent report, or has an online replica of a partition whose
    /// size no broker has reported.
    pub fn new(image: &Image, reports: &LoadReports, now: Now) -> Result<Loads, UnknownLoad> {
        let mut disks = BTreeMap::new();
        let mut partitions: BTreeMap<PartitionKey, ReplicaLoad> = BTreeMap::new();
        let mut replica_sizes = BTreeMap::new();
        let is_recent = |report: &&LoadReport| {
            now.monotonic_ms.saturating_sub(report.requested_ms) <= REPORT_AGE_MS_MAX
        };
        for broker in image.brokers().filter(|it| !it.fenced).map(|it| it.id) {
            let report = reports.get(&broker).filter(is_recent);
            let report = report.ok_or(UnknownLoad { broker })?;
            let mut capacity_bytes = report.free_bytes;
            for (key, replica) in &report.replicas {
                capacity_bytes = capacity_bytes.saturating_add(replica.size_bytes);
                replica_sizes.insert((broker, *key), replica.size_bytes);
                let partition = partitions.entry(*key).or_default();
                partition.size_bytes = partition.size_bytes.max(replica.size_bytes);
                partition.leader_bytes_per_second = partition
                    .leader_bytes_per_second
                    .saturating_add(replica.leader_bytes_per_second);
            }
            let disk = Disk {
                capacity_bytes,
                free_bytes: report.free_bytes,
            };
            disks.insert(broker, disk);
        }
        let unreported = image
            .all_partitions()
            .filter(|(key, _)| !partitions.contains_key(key));
        for (_, partition) in unreported {
            let is_online = |id: &&BrokerId| {
                disks.contains_key(*id)
                    && partition.isr.contains(id)
                    && !partition.offline.contains(id)
            };
            if let Some(&broker) = partition.replicas.iter().find(is_online) {
                return Err(UnknownLoad { broker });
            }
        }
        Ok(Loads {
            disks,
            partitions,
            replica_sizes,
        })
    }

    /// Returns the fullest disk of all live brokers, whatever moves are planned or in progress.
    pub fn fullest_disk(&self) -> Option<DiskUse> {
        let share = |used: f64, capacity: f64| used / capacity.max(1.0);
        let used = |disk: &Disk| disk.used_bytes() as f64;
        let capacity = |disk: &Disk| disk.capacity_bytes as f64;
        let disks = self.disks.values();
        let mean = share(disks.clone().map(used).sum(), disks.map(capacity).sum());
        let shares = self
            .disks
            .iter()
            .map(|(id, it)| (*id, share(used(it), capacity(it))));
        let (broker, fullest) = shares.max_by(|one, other| one.1.total_cmp(&other.1))?;
        (mean > 0.0).then(|| DiskUse {
            broker,
            used_percent: (fullest * 100.0) as u32,
            percent_above_mean: ((fullest / mean - 1.0) * 100.0).round() as u32,
        })
    }

    pub(super) fn replica_size(&self, broker: BrokerId, key: PartitionKey) -> Option<u64> {
        self.replica_sizes.get(&(broker, key)).copied()
    }

    /// Returns the size of a partition's largest replica, or `None` if no live broker has one.
    pub fn size_bytes(&self, key: PartitionKey) -> Option<u64> {
        self.partition(key).map(|load| load.size_bytes)
    }

    pub(super) fn partition(&self, key: PartitionKey) -> Option<ReplicaLoad> {
        self.partitions.get(&key).copied()
    }
}
