//! This broker's traffic of the last hour.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use headwater_boxed::boxed;
use headwater_proto::internal::v1::ZoneTraffic;
use parking_lot::Mutex;

use super::Broker;
use crate::peer::traffic_service::{BrokerLoad, LocalTraffic};
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::runtime::metrics::{CAUSE_LABELS, ZoneBytes};

pub const SAMPLE_INTERVAL_MS: i64 = 5_000;
pub const SAMPLES_MAX: usize = 720;
const SAMPLES_PER_MINUTE: usize = (60_000 / SAMPLE_INTERVAL_MS) as usize;

/// The traffic of one interval.
#[derive(Clone, Copy)]
pub(crate) struct TrafficSample {
    /// A multiple of the interval, so that the samples of different brokers can be added.
    pub(crate) end_ms: i64,
    /// In the order of `Metrics::traffic_totals`.
    pub(crate) amounts: [u64; 4],
    zones: ZoneBytes,
}

#[derive(Default)]
pub(super) struct TrafficHistory(Mutex<VecDeque<TrafficSample>>);

impl Broker {
    /// Takes a sample at the end of each interval, forever.
    #[boxed]
    pub async fn sample_traffic(self: Arc<Broker>) {
        let mut before = self.metrics.traffic_totals();
        let mut zones_before = self.metrics.cross_zone.totals();
        let mut high_watermarks = self.high_watermarks();
        loop {
            let now_ms = self.wall_ms();
            let end_ms = (now_ms.div_euclid(SAMPLE_INTERVAL_MS) + 1) * SAMPLE_INTERVAL_MS;
            // The extra millisecond keeps rounding from waking this task within the interval.
            tokio::time::sleep(Duration::from_millis(end_ms.abs_diff(now_ms) + 1)).await;
            let totals = self.metrics.traffic_totals();
            let amounts = std::array::from_fn(|index| totals[index] - before[index]);
            before = totals;
            let zone_totals = self.metrics.cross_zone.totals();
            let zones = zone_totals.since(&zones_before);
            zones_before = zone_totals;
            high_watermarks = self.sample_growth(&high_watermarks);
            self.sample_leader_traffic();
            let mut samples = self.shared.traffic.0.lock();
            if samples.len() == SAMPLES_MAX {
                samples.pop_front();
            }
            samples.push_back(TrafficSample {
                end_ms,
                amounts,
                zones,
            });
        }
    }

    /// Returns the newest samples, oldest first, and the number of open client connections.
    pub(crate) fn traffic(
        &self,
        principal: &Principal,
        count: usize,
    ) -> Result<(Vec<TrafficSample>, i64), BrokerError> {
        self.authorize(principal, Action::Describe, Resource::Cluster)?;
        let samples = self.shared.traffic.0.lock();
        let newest = samples.range(samples.len().saturating_sub(count)..);
        Ok((newest.copied().collect(), self.metrics.connections.get()))
    }
}

impl LocalTraffic for Broker {
    fn load(&self) -> Result<BrokerLoad, &'static str> {
        self.measure_load()
    }

    fn zone_traffic(&self) -> Vec<ZoneTraffic> {
        let samples = self.shared.traffic.0.lock();
        let sum = |(cause, label): (usize, &str)| {
            let crossed = samples.iter().rev().map(|it| it.zones.crossed[cause]);
            ZoneTraffic {
                cause: label.to_owned(),
                minute_bytes: crossed.clone().take(SAMPLES_PER_MINUTE).sum(),
                hour_bytes: crossed.sum(),
                unknown_hour_bytes: samples.iter().map(|it| it.zones.unknown[cause]).sum(),
            }
        };
        CAUSE_LABELS.into_iter().enumerate().map(sum).collect()
    }
}
