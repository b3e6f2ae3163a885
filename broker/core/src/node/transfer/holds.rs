//! Detects producers that cannot work with the bucket's latency, and puts their topics on *hold*:
//! these replicate directly for a while (ADR 75).
//!
//! A producer has few requests in flight, so slow commits limit it in one of two ways. If its batches
//! cannot grow, the flushes get too small to save anything. Otherwise its records queue in the
//! producer, which shows in their timestamps.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use headwater_log::Now;

use super::policy::{PackerConfig, RateMeter, uses_bucket};
use crate::ids::TopicId;
use crate::limits::TRANSFER_RATE_WINDOW_MS;
use crate::metadata::Image;

/// Records that are this much older than usual have waited in their producer for more than the
/// commit of the previous request.
const QUEUE_MS_MAX: i64 = 400;
/// Timestamps that are further from the leader's clock are not the times at which the records were
/// sent, and so say nothing about a queue.
const SEND_AGE_MS_MAX: i64 = 5_000;
/// Fewer small flushes in a window are just the start or the end of a burst.
const SMALL_FLUSHES_MIN: usize = 3;
/// One bad window may be a stall of the store, a disk or the producer.
const BAD_WINDOWS_MIN: u32 = 2;
/// A limited producer speeds up within this time after the start of a hold, which includes the end of
/// its last commit through the bucket.
const SPEED_UP_MS: u64 = 600;
/// The time after which the rate meters show only the traffic since the start of a hold.
const CONFIRM_MS: u64 = 3 * TRANSFER_RATE_WINDOW_MS;
/// A hold that follows another one lasts this many times as long, up to the square of this factor.
/// Each attempt in between delays the producer for a few seconds, so they must be rare.
const HOLD_FACTOR: u64 = 4;

/// One topic's share of a transfer object.
#[derive(Clone, Copy, Debug)]
pub(super) struct Flushed {
    pub(super) bytes: usize,
    /// The timestamp of the first record.
    pub(super) timestamp_ms: i64,
    /// Whether the object was worth its cost. Otherwise the records have waited for nothing.
    pub(super) is_uploaded: bool,
}

/// The traffic of a leader's topics that use the bucket.
#[derive(Default)]
pub(super) struct Holds {
    /// The traffic of the topics that are not on hold.
    rate: RateMeter,
    topics: BTreeMap<TopicId, Topic>,
}

#[derive(Default)]
struct Topic {
    rate: RateMeter,
    /// The age of records that have not waited for the bucket: the producer's linger, plus the
    /// difference between the clocks.
    usual_age_ms: Option<i64>,
    window: Window,
    bad_windows: u32,
    /// The latest hold, even if it has ended. A hold that follows it soon lasts longer.
    hold: Option<Hold>,
}

#[derive(Default)]
struct Window {
    started_ms: u64,
    flushes: usize,
    small_flushes: usize,
    bytes: usize,
    /// The bytes of all responses to followers.
    sent_bytes: usize,
    total_age_ms: i64,
}

#[derive(Clone, Copy)]
struct Hold {
    started_ms: u64,
    duration_ms: u64,
    /// The bytes that must still be sent within [`SPEED_UP_MS`].
    missing_bytes: usize,
    /// Whether the direct traffic has shown that the topic could save anything.
    is_confirmed: bool,
}

impl Holds {
    /// Whether a topic's new records should wait for the next flush.
    pub(super) fn packs(&mut self, topic: TopicId, config: &PackerConfig, now_ms: u64) -> bool {
        !self.is_held(topic, config, now_ms) && config.pays(self.rate.bytes_per_flush(now_ms))
    }

    /// Counts a response to a follower in another rack. `timestamp_ms` is that of its first record,
    /// if it carries the batches itself.
    pub(super) fn on_sent(
        &mut self,
        id: TopicId,
        bytes: usize,
        timestamp_ms: Option<i64>,
        config: &PackerConfig,
        now: Now,
    ) {
        if !self.is_held(id, config, now.monotonic_ms) {
            self.rate.add(bytes, now.monotonic_ms);
        }
        let has_waited = self.packs(id, config, now.monotonic_ms);
        let topic = self.topics.entry(id).or_default();
        topic.rate.add(bytes, now.monotonic_ms);
        if let Some(hold) = &mut topic.hold {
            hold.missing_bytes = hold.missing_bytes.saturating_sub(bytes);
        }
        // A limited producer's rate may fall so far that no further flush would end the window.
        if topic.window.flushes > 0 {
            topic.window.sent_bytes += bytes;
            topic.end_window_if_due(config, now.monotonic_ms);
        }
        if let Some(timestamp_ms) = timestamp_ms.filter(|_| !has_waited) {
            let age_ms = age_ms(timestamp_ms, now);
            topic.usual_age_ms = Some((7 * topic.usual_age_ms.unwrap_or(age_ms) + age_ms) / 8);
        }
    }

    pub(super) fn on_flushed(
        &mut self,
        id: TopicId,
        flushed: Flushed,
        config: &PackerConfig,
        now: Now,
    ) {
        let topic = self.topics.entry(id).or_default();
        let age_ms = age_ms(flushed.timestamp_ms, now);
        topic.usual_age_ms.get_or_insert(age_ms);
        topic.end_window_if_due(config, now.monotonic_ms);
        let window = &mut topic.window;
        window.flushes += 1;
        window.small_flushes += usize::from(!flushed.is_uploaded);
        window.bytes += flushed.bytes;
        window.total_age_ms += age_ms;
    }

    /// Returns the topics with a confirmed hold.
    pub(super) fn held_topics(&mut self, config: &PackerConfig, now_ms: u64) -> Vec<TopicId> {
        let mut ids = Vec::from_iter(self.topics.keys().copied());
        ids.retain(|id| {
            self.is_held(*id, config, now_ms) && self.hold(*id).is_some_and(|it| it.is_confirmed)
        });
        ids
    }

    /// Forgets the topics that no longer use the bucket, and thus ends their holds.
    pub(super) fn forget_other_topics(&mut self, image: &Image) {
        self.topics
            .retain(|id, _| image.topic_by_id(*id).is_some_and(uses_bucket));
    }

    fn hold(&self, id: TopicId) -> Option<Hold> {
        self.topics.get(&id)?.hold
    }

    /// Flushes also get small when the traffic falls by itself. So a hold is dropped unless the
    /// traffic returns at once on the direct path, and lasts. A later return is just the next burst.
    fn is_held(&mut self, id: TopicId, config: &PackerConfig, now_ms: u64) -> bool {
        let Some(hold) = self
            .hold(id)
            .filter(|it| now_ms < it.started_ms + it.duration_ms)
        else {
            return false;
        };
        let has_sped_up = hold.missing_bytes == 0;
        let decision_ms = if has_sped_up { CONFIRM_MS } else { SPEED_UP_MS };
        if hold.is_confirmed || now_ms < hold.started_ms + decision_ms {
            return true;
        }
        let is_confirmed = has_sped_up && self.could_save(id, config, now_ms);
        let topic = self.topics.entry(id).or_default();
        topic.hold = is_confirmed.then_some(Hold {
            is_confirmed,
            ..hold
        });
        is_confirmed
    }

    /// Whether a topic on hold has traffic, and the leader's traffic would pay for objects if no
    /// topic were on hold.
    fn could_save(&mut self, id: TopicId, config: &PackerConfig, now_ms: u64) -> bool {
        let bytes = |topic: &mut Topic| topic.rate.bytes_per_flush(now_ms);
        self.topics.get_mut(&id).map_or(0, bytes) > 0
            && config.pays(self.topics.values_mut().map(bytes).sum())
    }
}

impl Topic {
    fn end_window_if_due(&mut self, config: &PackerConfig, now_ms: u64) {
        let elapsed_ms = now_ms.saturating_sub(self.window.started_ms);
        if elapsed_ms < TRANSFER_RATE_WINDOW_MS {
            return;
        }
        let ended = std::mem::take(&mut self.window);
        self.window.started_ms = now_ms;
        let is_recent = elapsed_ms < 2 * TRANSFER_RATE_WINDOW_MS;
        let usual_age_ms = self.usual_age_ms.unwrap_or_default();
        let has_queue = ended.shows_queue(usual_age_ms, config);
        let is_bad = has_queue || ended.has_small_flushes();
        self.bad_windows = if is_recent && is_bad {
            self.bad_windows + 1
        } else {
            0
        };
        if self.bad_windows >= BAD_WINDOWS_MIN {
            // A queue proves the limit. Small flushes prove it only if the producer now sends more
            // within `SPEED_UP_MS` than it did in the whole window.
            let missing_bytes = if has_queue { 0 } else { ended.sent_bytes };
            self.start_hold(missing_bytes, config, now_ms);
        }
    }

    fn start_hold(&mut self, missing_bytes: usize, config: &PackerConfig, now_ms: u64) {
        let follows = |last: &Hold| now_ms < last.started_ms + 2 * last.duration_ms;
        let longer_ms = self
            .hold
            .filter(follows)
            .map(|it| HOLD_FACTOR * it.duration_ms);
        let duration_ms_max = HOLD_FACTOR * HOLD_FACTOR * config.hold_ms_min;
        self.bad_windows = 0;
        self.hold = Some(Hold {
            started_ms: now_ms,
            duration_ms: longer_ms.unwrap_or(config.hold_ms_min).min(duration_ms_max),
            missing_bytes,
            is_confirmed: false,
        });
    }
}

impl Window {
    fn has_small_flushes(&self) -> bool {
        self.small_flushes >= SMALL_FLUSHES_MIN && 2 * self.small_flushes > self.flushes
    }

    /// A producer that fills whole objects is exempt. It has a queue on the direct path too, because
    /// it sends as fast as it can, and it saves the most.
    fn shows_queue(&self, usual_age_ms: i64, config: &PackerConfig) -> bool {
        let fills_objects = 2 * self.bytes >= self.flushes * config.object_bytes;
        !fills_objects
            && usual_age_ms.abs() <= SEND_AGE_MS_MAX
            && self.total_age_ms / self.flushes as i64 - usual_age_ms > QUEUE_MS_MAX
    }
}

/// Clients choose the timestamps. The age is clamped, so that no sum of ages overflows.
fn age_ms(timestamp_ms: i64, now: Now) -> i64 {
    let age_ms = now.wall_ms.saturating_sub(timestamp_ms);
    age_ms.clamp(i32::MIN.into(), i32::MAX.into())
}
