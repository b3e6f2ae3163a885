//! Decides which followers may use the bucket, and whether there is enough traffic to make it
//! cheaper than direct replication.

use headwater_log::PartitionKey;

use crate::ids::{BrokerId, TopicId};
use crate::limits::{
    TRANSFER_GET_COST_BYTES, TRANSFER_HOLD_MS_MIN, TRANSFER_INTERVAL_MS, TRANSFER_OBJECT_BYTES,
    TRANSFER_PUT_COST_BYTES, TRANSFER_RATE_WINDOW_MS,
};
use crate::metadata::{Image, ReplicationTransport, Topic};

/// The sizes and costs of objects, and the length of a hold. They are configurable so that the simulator can scale them down.
#[derive(Clone, Copy, Debug)]
pub struct PackerConfig {
    /// The target size of an object. The last batch may exceed it.
    pub object_bytes: usize,
    pub put_cost_bytes: usize,
    pub get_cost_bytes: usize,
    /// The time for which a topic replicates directly after the bucket has limited its producer.
    pub hold_ms_min: u64,
}

impl Default for PackerConfig {
    fn default() -> PackerConfig {
        PackerConfig {
            object_bytes: TRANSFER_OBJECT_BYTES,
            put_cost_bytes: TRANSFER_PUT_COST_BYTES,
            get_cost_bytes: TRANSFER_GET_COST_BYTES,
            hold_ms_min: TRANSFER_HOLD_MS_MIN,
        }
    }
}

impl PackerConfig {
    /// Returns the cost of one upload and its downloads, expressed in bytes of direct traffic.
    pub(super) fn cost_bytes(&self, follower_count: usize) -> usize {
        self.put_cost_bytes + follower_count * self.get_cost_bytes
    }

    /// Whether this much traffic per flush interval pays for an object with two followers.
    pub(super) fn pays(&self, bytes_per_flush: usize) -> bool {
        bytes_per_flush >= self.cost_bytes(2)
    }
}

pub fn uses_bucket(topic: &Topic) -> bool {
    topic.config.replication_transport == Some(ReplicationTransport::Bucket)
}

/// Returns the ISR members in other racks, if the topic uses the bucket.
pub(super) fn remote_followers(
    image: &Image,
    key: PartitionKey,
    leader: BrokerId,
) -> impl Iterator<Item = BrokerId> {
    let rack = move |id| {
        image
            .broker(id)
            .map(|it| &it.rack)
            .filter(|it| !it.is_empty())
    };
    let topic = image.topic_by_id(TopicId(key.topic));
    let partition = topic
        .filter(|it| uses_bucket(it))
        .and_then(|_| image.partition(key));
    let isr = partition.into_iter().flat_map(|it| it.isr.iter().copied());
    isr.filter(move |id| {
        rack(leader)
            .zip(rack(*id))
            .is_some_and(|(own, other)| own != other)
    })
}

/// Measures the traffic to followers in other racks, direct or through the bucket. Records wait for
/// a flush only while this traffic is high enough to pay for objects, so a quiet broker keeps its
/// low latency.
#[derive(Default)]
pub(super) struct RateMeter {
    window: u64,
    bytes: usize,
    /// The bytes of the last complete window.
    last_bytes: usize,
    /// The bytes of the window before that one.
    earlier_bytes: usize,
}

impl RateMeter {
    pub(super) fn add(&mut self, bytes: usize, now_ms: u64) {
        self.advance(now_ms);
        self.bytes += bytes;
    }

    /// Returns the average bytes per flush interval in the busier of the last two windows. With
    /// only the last window, one stall of a disk or producer would look like low traffic, and the
    /// backlog and the whole next window would be sent directly.
    pub(super) fn bytes_per_flush(&mut self, now_ms: u64) -> usize {
        self.advance(now_ms);
        let busiest_bytes = self.last_bytes.max(self.earlier_bytes);
        busiest_bytes / (TRANSFER_RATE_WINDOW_MS / TRANSFER_INTERVAL_MS) as usize
    }

    fn advance(&mut self, now_ms: u64) {
        let window = now_ms / TRANSFER_RATE_WINDOW_MS;
        if window > self.window {
            let elapsed = window - self.window;
            self.earlier_bytes = match elapsed {
                1 => self.last_bytes,
                2 => self.bytes,
                _ => 0,
            };
            self.last_bytes = if elapsed == 1 { self.bytes } else { 0 };
            self.bytes = 0;
            self.window = window;
        }
    }
}
