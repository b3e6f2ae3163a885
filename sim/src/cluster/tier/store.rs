//! A process's connection to the shared store, which delays, loses and corrupts requests and
//! responses.

use std::ops::Range;

use async_trait::async_trait;
use bytes::{Bytes, BytesMut};
use headwater_log::crc32c;
use headwater_tier::{ListedObject, ObjectMeta, ObjectWriter, Store, StoreError, StoreErrorKind};

use super::TierWorld;
use super::faults::TierFault;
use super::runtime::{Runtime, SPEEDUP};
use crate::cluster::simulation::Simulation;

/// Maximum delay of a request's effect. Below the shortest grace period, like a real store's
/// request timeout.
pub(super) const LATE_MS_MAX: u64 = 40_000 / SPEEDUP;

/// Maximum age of a stale listing, by the store's clock.
const LISTING_LAG_MS_MAX: u64 = 600_000;

#[derive(Clone)]
pub(super) struct StoreClient {
    pub(super) runtime: Runtime,
    /// Identifies the client in the trace.
    pub(super) name: String,
}

impl StoreClient {
    fn is_down(&self) -> bool {
        self.runtime.now_ms() < self.runtime.rates(|rates| rates.outage_until_ms)
    }

    /// Sends a request. `effect` runs when it arrives, if it does, and receives the store's time.
    async fn request<T: Send + 'static>(
        &self,
        action: &'static str,
        key: &str,
        effect: impl FnOnce(&mut TierWorld, &str, u64) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let (runtime, name, object) = (&self.runtime, self.name.clone(), key.to_owned());
        let arrive = move |simulation: &mut Simulation| {
            simulation.note(format_args!("{name} sends {action} {object}"));
            let now_ms = simulation.store_now_ms();
            effect(simulation.tier_world(), &object, now_ms)
        };
        let mut latency_ms = runtime.within(1, 12);
        let kind = if self.is_down() || runtime.injects(TierFault::StoreRequestLost) {
            StoreErrorKind::Unavailable
        } else if runtime.injects(TierFault::StoreThrottled) {
            StoreErrorKind::Throttled
        } else if runtime.injects(TierFault::StoreResponseLost) {
            drop(runtime.call(latency_ms, arrive).await);
            StoreErrorKind::Unavailable
        } else if runtime.injects(TierFault::StoreRequestLate) {
            let late_ms = runtime.within(50, LATE_MS_MAX);
            runtime.after(late_ms, |simulation| drop(arrive(simulation)));
            StoreErrorKind::Unavailable
        } else {
            if runtime.injects(TierFault::StoreSlow) {
                latency_ms += runtime.within(50, 400);
            }
            let result = runtime.call(latency_ms, arrive).await;
            runtime.sleep(runtime.within(0, 4)).await;
            return result;
        };
        runtime.sleep(runtime.within(1, 100)).await;
        Err(StoreError::new(kind, action, key, "injected fault"))
    }

    /// Returns the bytes as they arrive at the store.
    fn transmit(&self, bytes: Bytes) -> Bytes {
        if !bytes.is_empty() && self.runtime.injects(TierFault::CorruptWrite) {
            flip_bit(&self.runtime, &bytes)
        } else {
            bytes
        }
    }
}

pub(super) fn flip_bit(runtime: &Runtime, bytes: &[u8]) -> Bytes {
    flip_bits(runtime, bytes, 0b1)
}

/// Returns a copy of `bytes` in which one random byte is XORed with a random rotation of `mask`.
fn flip_bits(runtime: &Runtime, bytes: &[u8], mask: u8) -> Bytes {
    let mut bytes = BytesMut::from(bytes);
    let bit = runtime.random(|rng| rng.below(8 * bytes.len() as u64));
    bytes[bit as usize / 8] ^= mask.rotate_left((bit % 8) as u32);
    bytes.freeze()
}

#[async_trait]
impl Store for StoreClient {
    async fn create(&self, key: &str) -> Result<Box<dyn ObjectWriter>, StoreError> {
        let object = key.to_owned();
        self.runtime.after(0, move |simulation| {
            simulation.tier_world().check.on_upload(object);
        });
        Ok(Box::new(Writer {
            client: self.clone(),
            key: key.to_owned(),
            bytes: BytesMut::new(),
        }))
    }

    async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<(), StoreError> {
        let bytes = self.transmit(bytes);
        self.request("put", key, |world, key, now_ms| {
            world.bucket.put_if_absent(key, bytes, now_ms)
        })
        .await
    }

    async fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        self.request("read", key, |world, key, _| {
            let bytes = world.bucket.read(key, range)?;
            if bytes.is_empty() || !world.runtime.injects(TierFault::CorruptRead) {
                return Ok(bytes);
            }
            world.check.corrupted_in_transit.insert(key.to_owned());
            // Another fault flips one bit of an object when it is written. If this read flipped one
            // bit too, it could undo that damage and hide it from verification. So flip two bits.
            Ok(flip_bits(&world.runtime, &bytes, 0b11))
        })
        .await
    }

    async fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        self.request("stat", key, |world, key, _| world.bucket.stat(key))
            .await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let after = after.map(str::to_owned);
        self.request("list", prefix, move |world, prefix, now_ms| {
            let mut as_of_ms = now_ms;
            if world.runtime.injects(TierFault::StaleListing) {
                as_of_ms = now_ms.saturating_sub(world.runtime.within(1, LISTING_LAG_MS_MAX));
            }
            Ok(world.bucket.list(prefix, after.as_deref(), limit, as_of_ms))
        })
        .await
    }

    async fn delete(&self, key: &str) -> Result<(), StoreError> {
        self.request("delete", key, |world, key, now_ms| {
            if world.bucket.delete(key, now_ms) {
                world.check.on_deletion(key, now_ms);
            }
            Ok(())
        })
        .await
    }
}

struct Writer {
    client: StoreClient,
    key: String,
    bytes: BytesMut,
}

impl Writer {
    /// May make a prefix of the written bytes visible later. Returns whether it will.
    fn leave_partial_object(&mut self) -> bool {
        let runtime = &self.client.runtime;
        if self.bytes.is_empty() || !runtime.injects(TierFault::PartialObject) {
            return false;
        }
        let length = runtime.within(0, self.bytes.len() as u64 - 1) as usize;
        let (key, prefix) = (
            self.key.clone(),
            self.bytes.split().freeze().slice(..length),
        );
        runtime.after(runtime.within(0, LATE_MS_MAX), move |simulation| {
            let now_ms = simulation.store_now_ms();
            simulation.tier_world().bucket.put(&key, prefix, now_ms);
        });
        true
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.leave_partial_object();
    }
}

#[async_trait]
impl ObjectWriter for Writer {
    async fn write(&mut self, bytes: Bytes) -> Result<(), StoreError> {
        self.bytes.extend_from_slice(&bytes);
        if self.client.is_down() {
            let kind = StoreErrorKind::Unavailable;
            return Err(StoreError::new(kind, "write", &self.key, "injected fault"));
        }
        Ok(())
    }

    async fn close(mut self: Box<Self>) -> Result<Option<u32>, StoreError> {
        // The store reports success for an incomplete object.
        if self.leave_partial_object() {
            return Ok(None);
        }
        let bytes = self.bytes.split().freeze();
        let bytes = self.client.transmit(bytes);
        let put = self
            .client
            .request("close", &self.key, |world, key, now_ms| {
                let checksum = (world.runtime.within(0, 1) == 0).then(|| crc32c(&bytes));
                world.bucket.put(key, bytes, now_ms);
                Ok(checksum)
            });
        put.await
    }

    async fn abort(self: Box<Self>) -> Result<(), StoreError> {
        Ok(())
    }
}
