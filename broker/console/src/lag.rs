//! Computes a group's total lag and its trend, so that all pages show them in the same way.

use headwater_broker_service::facade::PartitionView;
use headwater_broker_service::peer::replica_service::TopicLag;
use headwater_broker_service::runtime::limits::GROUP_SAMPLE_INTERVAL;
use headwater_settings::LagTotal;
use maud::{Markup, html};

use crate::format::{age, count, rate};
use crate::layout::badge;

#[derive(Clone, Copy)]
pub(super) struct Lag {
    pub(super) records: LagTotal,
    pub(super) age_ms: LagTotal,
    /// The change of the lag, in records per second.
    pub(super) growth: Option<f64>,
}

impl Lag {
    /// Combines the sampled lags of a group's topics. Without any sample, every field is unknown.
    pub(super) fn sampled(topics: &[TopicLag]) -> Lag {
        let total = |known, unknown_count| LagTotal {
            known,
            unknown_count,
        };
        let records = LagTotal::sum(
            topics
                .iter()
                .map(|it| total(it.records, it.unknown_records)),
        );
        Lag {
            records,
            age_ms: LagTotal::max(topics.iter().map(|it| total(it.age_ms, it.unknown_ages))),
            growth: records.value().and(topics.iter().map(|it| it.growth).sum()),
        }
    }

    pub(super) fn current(partitions: &[PartitionView]) -> Lag {
        let lags = || partitions.iter().map(|it| it.lag.as_ref().ok());
        Lag {
            records: LagTotal::sum(lags().map(|it| it?.records)),
            age_ms: LagTotal::max(lags().map(|it| it?.age_ms)),
            growth: None,
        }
    }

    /// Renders three table cells: the lag in records, the lag in time, and the trend.
    pub(super) fn cells(&self) -> Markup {
        html! {
            td .number { (self.records.format(count)) }
            td .number { (self.age_ms.format(age)) }
            td { (self.trend()) }
        }
    }

    pub(super) fn trend(&self) -> Markup {
        // If the oldest unread record is younger than the sampling interval, the group is keeping
        // up. Its lag then varies only with the timing of its commits, so do not show that
        // variation as a trend.
        let is_short = self.age_ms.is_complete()
            && u128::from(self.age_ms.known) < GROUP_SAMPLE_INTERVAL.as_millis();
        match (self.records.value(), self.growth) {
            (None, _) => badge("", "unknown"),
            (Some(0), _) => badge("good", "caught up"),
            (_, None) => badge("", "no history"),
            _ if is_short => badge("good", "keeping up"),
            (_, Some(growth)) if growth > 0.0 => {
                html! { (badge("critical", "growing")) " " small { "by " (rate(growth)) "/s" } }
            }
            (Some(records), Some(growth)) if growth < 0.0 => html! {
                (badge("good", "shrinking")) " " small {
                    "by " (rate(-growth)) "/s"
                    @if self.records.is_complete() { ", about " (count((records as f64 / -growth / 60.0).ceil() as u64)) " min to go" }
                }
            },
            _ => badge("warning", "unchanged"),
        }
    }
}
