//! Describes an upload backlog, and estimates when it will fill the disk.

use std::time::Duration;

use headwater_settings::format_bytes;
use headwater_tier::TierStatusSnapshot;

use super::super::Broker;

impl Broker {
    pub(super) fn describe_backlog(
        &self,
        status: &TierStatusSnapshot,
        waited: Option<Duration>,
    ) -> String {
        let oldest = waited.map(|it| format!(", the oldest for {}", rough_time(it.as_secs())));
        let waiting = format!(
            "{} sealed segments, {} MiB, are waiting for upload{}",
            status.backlog_segments,
            status.backlog_bytes >> 20,
            oldest.unwrap_or_default()
        );
        let Some(shortfall) = status.shortfall else {
            return waiting;
        };
        let uploaded = shortfall.uploaded_bytes_per_second;
        let growth = shortfall.growth_bytes_per_second;
        if growth == 0 {
            return format!("{waiting}; no upload has finished recently");
        }
        format!(
            "{waiting}; producers write {}/s, but the store takes {}/s, so the disk will be full in about {}",
            format_bytes(uploaded + growth),
            format_bytes(uploaded),
            rough_time(self.seconds_until_full(growth))
        )
    }

    /// Estimates when the disk will be full. `led_growth` is the growth of the upload backlog, in
    /// bytes per second, in the partitions that this broker leads. The partitions that it follows
    /// upload to the same object store, so their backlog is assumed to grow alike.
    fn seconds_until_full(&self, led_growth: u64) -> u64 {
        let image = self.image();
        let low_bytes = self.storage.limits().low_bytes;
        let mut room = self.storage.space().free_bytes.saturating_sub(low_bytes) as f64;
        let mut replica_count = 0.0_f64;
        let mut led_count = 0.0_f64;
        for handle in self.registry.handles() {
            let head = image.partition(handle.key).and_then(|it| it.tier);
            let Some((head, published)) = head.zip(handle.published()) else {
                continue;
            };
            replica_count += 1.0;
            led_count += f64::from(published.leading_epoch.is_some());
            // Count local segments that are already uploaded as free space, because the broker
            // deletes them when the disk fills up.
            let (start, end) = (published.view.local_start(), published.view.end());
            let count = |end| image.count_outside_gaps(handle.key, start..end) as f64;
            room += published.size_bytes as f64 * count(head.end.min(end)) / count(end).max(1.0);
        }
        (room * led_count.max(1.0) / replica_count.max(1.0) / led_growth as f64) as u64
    }
}

fn rough_time(seconds: u64) -> String {
    match seconds {
        ..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        7_200..172_800 => format!("{} h", seconds / 3_600),
        _ => format!("{} days", seconds / 86_400),
    }
}
