//! Replication through the bucket: runs a broker's [`Packer`], which packs batches into objects,
//! and sends the requests to the object store.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use headwater_core::ids::Peer;
use headwater_core::limits::{
    TRANSFER_INTERVAL_MS, TRANSFER_SWEEP_INTERVAL_MS, TRANSFER_TIMEOUT_MS,
};
use headwater_core::metadata::RECOVERY_LEVEL;
use headwater_core::node::transfer::{
    Flush, Offer, Packer, PackerConfig, Sweep, Upload, uses_bucket,
};
use headwater_tier::StoreError;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};

use crate::peer::ImageSource;
use crate::runtime::clock::Clock;
use crate::runtime::limits::TRANSFER_IDLE_SWEEP_INTERVAL;
use crate::runtime::memory::TransferBudget;
use crate::runtime::metrics::TransferMetrics;
use crate::runtime::task::spawn;
use crate::storage::partition::registry::Registry;
use crate::tier::BrokerTier;

pub struct TransferParts {
    pub registration: Peer,
    /// The tier that carries the transfers. All brokers must be able to reach it.
    pub tier: Arc<BrokerTier>,
    pub image: ImageSource,
    pub registry: Arc<Registry>,
    pub clock: Clock,
    pub memory: TransferBudget,
    pub metrics: TransferMetrics,
}

/// A broker's state for replication through the bucket. The streams to its followers and from its
/// leaders share it.
pub struct Transfers {
    pub(super) parts: TransferParts,
    pub(crate) packer: Arc<Packer>,
    /// Notified when a stream needs transfers. It wakes the task that ticks the packer, which
    /// sleeps while the packer is inactive.
    pub(super) needed: Notify,
    /// Signals a change in the packer, so that the replication sessions poll it again.
    pub(super) changed: watch::Sender<()>,
    /// The error of the last attempt to delete old transfer objects. It is set only while a topic
    /// replicates through the bucket. The tier's own error state cannot hold it, because the next
    /// successful upload clears that state.
    pub(crate) sweep_error: Mutex<Option<StoreError>>,
}

impl Transfers {
    pub fn new(parts: TransferParts) -> Arc<Transfers> {
        Arc::new(Transfers {
            packer: Packer::new(parts.registration, PackerConfig::default()),
            parts,
            needed: Notify::new(),
            changed: watch::Sender::default(),
            sweep_error: Mutex::default(),
        })
    }

    /// Runs until `stopped` completes.
    pub fn run(self: Arc<Self>, stopped: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            tokio::select! {
                () = stopped => {}
                () = self.tick_while_active() => {}
                () = self.sweep_periodically() => {}
            }
        })
    }

    async fn tick_while_active(self: &Arc<Self>) {
        let TransferParts {
            image,
            registry,
            clock,
            metrics,
            ..
        } = &self.parts;
        let mut ticks = interval(Duration::from_millis(TRANSFER_INTERVAL_MS));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            while !self.packer.is_active() {
                self.needed.notified().await;
                ticks.reset();
            }
            ticks.tick().await;
            let lookup = |key| registry.get(key)?.published();
            if let Some(flush) = self.packer.tick(clock.now().monotonic_ms, &image(), lookup) {
                let transfers = self.clone();
                drop(tokio::task::spawn_blocking(move || transfers.flush(flush)).await);
            }
            self.changed.send_replace(());
            metrics.fallbacks.inc_by(self.packer.take_fallback_count());
        }
    }

    /// Starts the upload of each object as soon as it is packed. Blocking.
    fn flush(self: Arc<Self>, mut flush: Flush) {
        let mut memory = Vec::new();
        let mut lacks_memory = false;
        while let Some(Upload { object, bytes }) = flush.next_upload(|bytes| {
            let reserved = self.parts.memory.try_take_upload(bytes);
            lacks_memory |= reserved.is_none();
            memory.extend(reserved);
            !lacks_memory
        }) {
            let bytes = TransferBudget::attach(bytes, std::mem::take(&mut memory));
            spawn(self.clone().upload(Upload { object, bytes }));
        }
        self.parts
            .metrics
            .memory_shortages
            .inc_by(lacks_memory.into());
    }

    async fn upload(self: Arc<Self>, upload: Upload) {
        let TransferParts {
            tier,
            clock,
            metrics,
            ..
        } = &self.parts;
        let sequence = upload.object.sequence;
        let result = if tier.state.has_lost_ownership() {
            Err("the tier is read-only for this broker".to_owned())
        } else {
            let put = tier.tier.put_transfer(upload);
            // The packer times out the upload on its own, so nothing is reported here. This timeout
            // only frees the object's memory.
            let Ok(result) = timeout(Duration::from_millis(TRANSFER_TIMEOUT_MS), put).await else {
                return;
            };
            result.map_err(|error| error.to_string())
        };
        metrics.uploads.inc_by(result.is_ok().into());
        self.packer
            .on_uploaded(sequence, result, clock.now().monotonic_ms);
        self.changed.send_replace(());
    }

    /// Downloads the byte range of an object that the leader has offered. It needs no timeout: if
    /// the download is late, the leader releases the object, which cancels it.
    pub(super) async fn download(&self, offer: &Offer) -> Result<Bytes, String> {
        let size = offer.bytes.len();
        let memory = self.parts.memory.take_download(size).await;
        let memory =
            memory.ok_or_else(|| format!("{size} bytes exceed its memory for downloads"))?;
        let read = self.parts.tier.tier.read_transfer(offer).await;
        let bytes = read.map_err(|error| error.to_string())?;
        self.parts.metrics.downloads.inc();
        Ok(TransferBudget::attach(bytes, vec![memory]))
    }

    async fn sweep_periodically(&self) {
        let tier = &self.parts.tier;
        let mut idle_until = Instant::now();
        loop {
            sleep(Duration::from_millis(TRANSFER_SWEEP_INTERVAL_MS)).await;
            let image = (self.parts.image)();
            let is_used = image.topics().any(uses_bucket);
            if image.feature_level() < RECOVERY_LEVEL
                || tier.state.has_lost_ownership()
                || (!is_used && Instant::now() < idle_until)
            {
                *self.sweep_error.lock() = None;
                continue;
            }
            idle_until = Instant::now();
            let sweep = Sweep::new(&self.packer, &image);
            let listed = tier.tier.sweep_transfers(&sweep).await;
            if !is_used {
                match &listed {
                    Ok(0) => idle_until += TRANSFER_IDLE_SWEEP_INTERVAL,
                    Ok(_) => {}
                    Err(error) => tracing::info!(%error, "cannot sweep transfer objects"),
                }
            }
            *self.sweep_error.lock() = listed.err().filter(|_| is_used);
        }
    }
}
