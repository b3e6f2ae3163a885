//! The benchmark scenarios and their targets. Scenario ids are the keys of `results.json`.

mod deciding;
mod more;

use crate::metrics::Metric;
use crate::scenario::Scenario;
use crate::systems::{PacedLoad, Records};

pub(crate) use deciding::DECIDING;
pub(crate) use more::MORE;

pub(crate) const HEADWATER: &str = "Headwater, replicated";

pub(crate) const KAFKA: &str = "Kafka";
const NATS: &str = "NATS";
pub(crate) const HEADWATER_SYNCED: &str = "Headwater, fsync";

/// Columns of throughput scenarios.
const THROUGHPUT: &[Metric] = &[
    Metric::CpuUsPerRecord,
    Metric::MibPerSecond,
    Metric::RecordsPerSecond,
    Metric::P50Us,
    Metric::P99Us,
    Metric::ResidentMib,
    Metric::ProportionalMib,
];

/// Columns of latency scenarios.
const LATENCY: &[Metric] = &[
    Metric::P50Us,
    Metric::P99Us,
    Metric::P999Us,
    Metric::RecordsPerSecond,
    Metric::CpuUsPerRecord,
    Metric::ResidentMib,
];

/// Columns of fan-out scenarios.
const DELIVERY: &[Metric] = &[
    Metric::CpuMsPerMibDelivered,
    Metric::CpuUsPerRecord,
    Metric::RecordsPerSecond,
    Metric::P50Us,
    Metric::P99Us,
    Metric::P999Us,
    Metric::ResidentMib,
];

/// The load of the scenario `fan-out`.
const FAN_OUT: PacedLoad = PacedLoad {
    records: Records {
        count: 50_000,
        bytes: 1 << 10,
    },
    per_second: 5_000,
    warm_up: 30_000,
    readers: 8,
    linger_ms: 5,
};

/// Returns all scenarios in run order.
pub(crate) fn all() -> impl Iterator<Item = &'static Scenario> {
    DECIDING.iter().chain(MORE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_matches_the_whole_id_or_a_prefix_before_a_dash() {
        let named = |name| all().filter(|one| one.is_named(name)).count();
        assert_eq!(
            (
                named("failover"),
                named("fsync"),
                named("fsync-one-partition"),
                named("f")
            ),
            (1, 3, 1, 0)
        );
    }
}
