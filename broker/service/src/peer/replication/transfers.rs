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
    Flush, Offer, Packer, PackerConfig, SweepSchedule, Upload, uses_bucket,
};
use headwater_tier::StoreError;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use tokio::time::{MissedTickBehavior, interval, sleep, timeout};

use crate::peer::ImageSource;
use crate::runtime::clock::Clock;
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
    /// The error of the last attempt to delete this process's objects. The tier's own error state
    /// cannot hold it, because the next successful upload clears that state.
    deletion_error: Mutex<Option<StoreError>>,
    /// The error of the last attempt to list and delete the objects of stopped processes.
    orphan_error: Mutex<Option<StoreError>>,
}

impl Transfers {
    pub fn new(parts: TransferParts) -> Arc<Transfers> {
        Arc::new(Transfers {
            packer: Packer::new(parts.registration, PackerConfig::default()),
            parts,
            needed: Notify::new(),
            changed: watch::Sender::default(),
            deletion_error: Mutex::default(),
            orphan_error: Mutex::default(),
        })
    }

    /// Runs until `stopped` completes.
    pub fn run(self: Arc<Self>, stopped: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            tokio::select! {
                () = stopped => {}
                () = self.tick_while_active() => {}
                () = self.delete_expired_periodically() => {}
                () = self.delete_orphans_periodically() => {}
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
            if let Some(flush) = self.packer.tick(clock.now(), &image(), lookup) {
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
            let put = tier.transfers.put(upload);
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
        let read = self.parts.tier.transfers.read(offer).await;
        let bytes = read.map_err(|error| error.to_string())?;
        self.parts.metrics.downloads.inc();
        Ok(TransferBudget::attach(bytes, vec![memory]))
    }

    async fn delete_expired_periodically(&self) {
        let store = &self.parts.tier.transfers;
        loop {
            self.wait_for_next_sweep().await;
            let deleted = store.delete_expired(&self.packer).await;
            self.record(&self.deletion_error, deleted);
        }
    }

    /// Runs beside the deletions by key, so that a slow listing does not delay them.
    async fn delete_orphans_periodically(&self) {
        let mut schedule = SweepSchedule::default();
        loop {
            self.wait_for_next_sweep().await;
            if let Some(sweep) = schedule.poll(&self.packer, &(self.parts.image)()) {
                let swept = self.parts.tier.transfers.sweep(&sweep).await;
                schedule.on_swept(swept.is_ok());
                self.record(&self.orphan_error, swept);
            }
        }
    }

    async fn wait_for_next_sweep(&self) {
        loop {
            sleep(Duration::from_millis(TRANSFER_SWEEP_INTERVAL_MS)).await;
            if self.may_delete() {
                return;
            }
        }
    }

    fn may_delete(&self) -> bool {
        (self.parts.image)().feature_level() >= RECOVERY_LEVEL
            && !self.parts.tier.state.has_lost_ownership()
    }

    /// Stores the result of a sweep, and logs the first of consecutive failures.
    fn record(&self, last_error: &Mutex<Option<StoreError>>, result: Result<(), StoreError>) {
        let mut last_error = last_error.lock();
        if let (Err(error), None) = (&result, &*last_error) {
            let store = self.location();
            tracing::warn!(store, %error, "cannot list or delete transfer objects");
        }
        *last_error = result.err();
    }

    /// Names the store, and the setting that selects it.
    pub(crate) fn location(&self) -> String {
        self.parts.tier.transfer_location()
    }

    /// Returns the error of the last listing or deletion, if a topic replicates through the bucket.
    pub(crate) fn sweep_error(&self) -> Option<StoreError> {
        let is_used = (self.parts.image)().topics().any(uses_bucket);
        let error = self.deletion_error.lock().clone();
        let error = error.or_else(|| self.orphan_error.lock().clone());
        error.filter(|_| is_used && self.may_delete())
    }
}
