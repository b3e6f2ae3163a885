//! Metrics of the traffic between zones. Each transfer is counted by only one broker, so the sum
//! over all brokers is correct.

use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::Image;
use headwater_log::PartitionKey;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;

use super::Registrar;

/// Indexed by [`TrafficCause`].
pub(crate) const CAUSE_LABELS: [&str; 5] = [
    "replication",
    "reassignment",
    "forwarding",
    "produce",
    "fetch",
];

#[derive(Clone, Copy, Debug)]
pub(crate) enum TrafficCause {
    Replication,
    Reassignment,
    Forwarding,
    Produce,
    Fetch,
}

type ByCause<T> = [T; CAUSE_LABELS.len()];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct CauseLabel {
    cause: &'static str,
}

/// Counters of the bytes sent between zones. Each is looked up by its labels only once, so that a
/// request takes no lock.
#[derive(Clone, Debug)]
pub struct CrossZoneMetrics {
    crossed: Arc<ByCause<Counter>>,
    unknown: Arc<ByCause<Counter>>,
}

#[derive(Clone, Copy)]
pub(crate) struct ZoneBytes {
    pub(crate) crossed: ByCause<u64>,
    pub(crate) unknown: ByCause<u64>,
}

impl CrossZoneMetrics {
    pub(super) fn register(registrar: &mut Registrar<'_>) -> CrossZoneMetrics {
        let mut add = |name, help| {
            let family: Family<CauseLabel, Counter> = registrar.add_bytes(name, help);
            Arc::new(CAUSE_LABELS.map(|cause| family.get_or_create(&CauseLabel { cause }).clone()))
        };
        CrossZoneMetrics {
            crossed: add(
                "cross_zone",
                "Bytes of records transferred between different racks, by cause",
            ),
            unknown: add(
                "unknown_zone",
                "Bytes of records whose sender or receiver has no known rack, by cause",
            ),
        }
    }

    /// Counts batches that a leader sends. Batches for a new replica count as reassignment traffic
    /// until it is in sync.
    pub fn observe_replication(
        &self,
        image: &Image,
        leader: BrokerId,
        follower: BrokerId,
        key: PartitionKey,
        bytes: usize,
    ) {
        let is_new_replica = image.partition(key).is_some_and(|it| {
            it.moving_to.contains(&follower)
                && !it.moving_from.contains(&follower)
                && !it.isr.contains(&follower)
        });
        let cause = if is_new_replica {
            TrafficCause::Reassignment
        } else {
            TrafficCause::Replication
        };
        self.observe(
            cause,
            [leader, follower].map(|id| rack_of(image, id)),
            bytes,
        );
    }

    /// Counts a transfer between two racks. An empty name means that the rack is unknown.
    pub(crate) fn observe(&self, cause: TrafficCause, [own, other]: [&str; 2], bytes: usize) {
        if own.is_empty() || other.is_empty() {
            self.unknown[cause as usize].inc_by(bytes as u64);
        } else if own != other {
            self.crossed[cause as usize].inc_by(bytes as u64);
        }
    }

    pub(crate) fn totals(&self) -> ZoneBytes {
        ZoneBytes {
            crossed: self.crossed.each_ref().map(Counter::get),
            unknown: self.unknown.each_ref().map(Counter::get),
        }
    }
}

impl ZoneBytes {
    pub(crate) fn since(&self, earlier: &ZoneBytes) -> ZoneBytes {
        ZoneBytes {
            crossed: std::array::from_fn(|cause| self.crossed[cause] - earlier.crossed[cause]),
            unknown: std::array::from_fn(|cause| self.unknown[cause] - earlier.unknown[cause]),
        }
    }
}

pub(crate) fn rack_of(image: &Image, broker: BrokerId) -> &str {
    image.broker(broker).map_or("", |it| &it.rack)
}
