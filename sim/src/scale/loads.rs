//! Skewed loads for the balancer.

use headwater_core::metadata::Image;
use headwater_core::placement::{LoadReport, LoadReports, ReplicaLoad};

use crate::rng::Rng;

/// Returns reports in which the partitions of every fifth leader are ten times as large and busy.
pub(super) fn skewed_reports(image: &Image) -> LoadReports {
    let empty = LoadReport {
        requested_ms: 0,
        free_bytes: 1 << 50,
        replicas: Default::default(),
    };
    let mut reports: LoadReports = image.brokers().map(|it| (it.id, empty.clone())).collect();
    let mut rng = Rng::new(1);
    for (key, partition) in image.all_partitions() {
        let is_hot = partition.leader.is_some_and(|id| id.0.is_multiple_of(5));
        let size_bytes = rng.below(if is_hot { 10 << 30 } else { 1 << 30 });
        for id in &partition.replicas {
            let is_leader = partition.leader == Some(*id);
            let load = ReplicaLoad {
                size_bytes,
                leader_bytes_per_second: u64::from(is_leader) * size_bytes / 1_000,
            };
            let report = reports.get_mut(id).expect("the broker is registered");
            report.replicas.insert(key, load);
        }
    }
    reports
}
