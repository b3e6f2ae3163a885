//! Metrics of mirrors.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use headwater_mirror::MirrorMetrics as Sample;
use parking_lot::Mutex;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;

use super::Registrar;

type Labels = [(&'static str, String); 1];

/// This broker's part of each mirror, as of the last sample.
#[derive(Clone, Debug)]
pub struct MirrorMetrics {
    fetched_bytes: Family<Labels, Counter>,
    unchecked_overlaps: Family<Labels, Counter>,
    lag_offsets: Family<Labels, Gauge>,
    lag_seconds: Family<Labels, Gauge>,
    stopped_partitions: Family<Labels, Gauge>,
    checkpoint_age_seconds: Family<Labels, Gauge>,
    /// The names of the mirrors that currently have metric series.
    names: Arc<Mutex<Vec<String>>>,
}

impl MirrorMetrics {
    pub(super) fn register(registrar: &mut Registrar<'_>) -> MirrorMetrics {
        MirrorMetrics {
            fetched_bytes: registrar.add_bytes(
                "mirror_fetched",
                "Bytes of batches that this broker has fetched from a mirror's source",
            ),
            unchecked_overlaps: registrar.add(
                "mirror_unchecked_overlaps",
                "Times that a copy continued although the source had removed its last record",
            ),
            lag_offsets: registrar.add(
                "mirror_lag_offsets",
                "Offsets that remain to be copied to this broker's leaders; absent if unknown",
            ),
            lag_seconds: registrar.add_seconds(
                "mirror_lag",
                "Time since this broker's leaders last had all source records; absent if unknown",
                Family::default(),
            ),
            stopped_partitions: registrar.add(
                "mirror_stopped_partitions",
                "Partitions led by this broker whose copy is paused, has failed or is retrying",
            ),
            checkpoint_age_seconds: registrar.add_seconds(
                "mirror_checkpoint_age",
                "Age of the last copied group offsets; only on the quorum's leader",
                Family::default(),
            ),
            names: Arc::default(),
        }
    }

    /// Replaces all metric series with the values of `samples`. `now_ms` is Unix time.
    pub(crate) fn update(&self, samples: &[Sample], now_ms: i64) {
        let mut names = self.names.lock();
        for name in names.drain(..) {
            if samples.iter().all(|it| it.mirror != name) {
                self.set(&name, None, now_ms);
            }
        }
        for sample in samples {
            self.set(&sample.mirror, Some(sample), now_ms);
            names.push(sample.mirror.clone());
        }
    }

    /// Sets a mirror's series from its sample, and removes those for which the sample has no value.
    fn set(&self, name: &str, sample: Option<&Sample>, now_ms: i64) {
        let labels = &[("mirror", name.to_owned())];
        for (family, total) in [
            (&self.fetched_bytes, sample.map(|it| it.fetched_bytes)),
            (
                &self.unchecked_overlaps,
                sample.map(|it| it.unchecked_overlaps),
            ),
        ] {
            match total {
                Some(total) => family
                    .get_or_create(labels)
                    .inner()
                    .store(total, Ordering::Relaxed),
                None => _ = family.remove(labels),
            }
        }
        let count = |count: u64| i64::try_from(count).unwrap_or(i64::MAX);
        let age = |time_ms: i64| now_ms.saturating_sub(time_ms).max(0) / 1_000;
        for (family, value) in [
            (&self.lag_offsets, sample.and_then(|it| it.lag).map(count)),
            (
                &self.lag_seconds,
                sample.and_then(|it| it.caught_up_time_ms).map(age),
            ),
            (
                &self.stopped_partitions,
                sample.map(|it| count(it.stopped_partitions)),
            ),
            (
                &self.checkpoint_age_seconds,
                sample.and_then(|it| it.checkpoint_time_ms).map(age),
            ),
        ] {
            match value {
                Some(value) => _ = family.get_or_create(labels).set(value),
                None => _ = family.remove(labels),
            }
        }
    }
}
