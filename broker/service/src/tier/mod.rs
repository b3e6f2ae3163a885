//! The broker's side of tiered storage: the store, and the host on which the driver of
//! `headwater-tier` runs.

mod hedge;
mod host;
mod monitored;
mod replica;
pub(crate) mod settings;
pub mod store;

use std::path::Path;
use std::sync::Arc;

use anyhow::ensure;
use headwater_core::ids::ClusterId;
use headwater_tier::{
    CacheLimits, FenceWatch, RequestKind, Store, StoreError, StoreErrorKind, Tier, TierState,
    TransferStore,
};
use tokio::sync::Semaphore;

pub use host::{HostParts, drive};

use self::settings::Tier as Settings;
use crate::runtime::limits::{
    TIER_PROBE_TIMEOUT, TIER_READ_AHEADS_MAX, TIER_READS_MAX, TIER_SILENCE_TOLERATED,
};
use crate::tier::monitored::MonitoredStore;
use crate::tier::store::{StoreMetrics, StoreOptions};

/// Manifests, manifest pages and segment footers get 1/`META_CACHE_DIVISOR` of the cache. Record
/// data gets the rest.
const META_CACHE_DIVISOR: u64 = 4;

/// The tier of this broker.
pub struct BrokerTier {
    /// Reads and writes the tier's objects.
    pub tier: Arc<Tier>,
    /// Reads and writes the objects of replication through the bucket.
    pub transfers: TransferStore,
    pub settings: Settings,
    /// The store's URL, with secrets redacted.
    pub url: String,
    /// Whether the tier is on the same disk as the data directory.
    pub shares_disk: bool,
    /// Whether only this broker can reach the tier. It is then used only for partitions with a
    /// single replica.
    pub is_private: bool,
    /// Tracks whether this process owns the tier's objects, whether another process or cluster has
    /// taken them over, and whether a restored cluster has placed a hold on them to prevent their
    /// deletion.
    pub fence: Arc<FenceWatch>,
    /// Health and progress, for reporting.
    pub state: Arc<TierState>,
    /// Limits concurrent reads from the tier. The limit is separate from that of other work, so
    /// that a consumer of old data blocks nothing else.
    pub read_permits: Semaphore,
    /// Limits the tasks that read ahead, which would pile up on a store that hangs.
    pub read_ahead_permits: Arc<Semaphore>,
}

impl BrokerTier {
    /// Opens the store and probes its capabilities. A cluster that has data starts even if the
    /// probe fails: local data stays readable and writable, and segments stay on disk until the
    /// store accepts them.
    ///
    /// # Errors
    /// If the cluster is new and the store is unusable until an operator changes it or `tier.url`.
    pub async fn open(
        settings: &Settings,
        data_dir: &Path,
        cluster: ClusterId,
        metrics: &StoreMetrics,
    ) -> anyhow::Result<Arc<BrokerTier>> {
        let credentials = settings.credentials_dir.as_deref();
        let options = StoreOptions::default();
        let store = store::open(&settings.url, credentials, data_dir, &options, metrics)?;
        let meta_bytes = settings.cache_bytes / META_CACHE_DIVISOR;
        let limits = CacheLimits {
            chunk_bytes: settings.cache_bytes - meta_bytes,
            meta_bytes,
        };
        let state = Arc::new(TierState::default());
        let store: Arc<dyn Store> = Arc::new(MonitoredStore::new(
            store,
            Some(state.clone()),
            TIER_SILENCE_TOLERATED,
        ));
        let transfer_store: Arc<dyn Store> = match &settings.transfer_url {
            None => store.clone(),
            Some(url) => Arc::new(MonitoredStore::new(
                store::open(url, credentials, data_dir, &options, metrics)?,
                None,
                TIER_SILENCE_TOLERATED,
            )),
        };
        let tier = BrokerTier {
            transfers: TransferStore::new(transfer_store, cluster.0),
            shares_disk: store::shares_disk(&settings.url, data_dir),
            is_private: store::is_private(&settings.url, data_dir),
            url: store::redacted(&settings.url),
            fence: Arc::default(),
            state,
            read_permits: Semaphore::new(TIER_READS_MAX),
            read_ahead_permits: Arc::new(Semaphore::new(TIER_READ_AHEADS_MAX)),
            tier: Arc::new(Tier::new(store, cluster.0, limits)),
            settings: settings.clone(),
        };
        // Treat a hanging store as unavailable.
        let probed = tokio::time::timeout(TIER_PROBE_TIMEOUT, tier.probe())
            .await
            .unwrap_or_else(|_| {
                let detail = format!("no response within {} s", TIER_PROBE_TIMEOUT.as_secs());
                let error =
                    StoreError::new(StoreErrorKind::Unavailable, "probe", &tier.url, detail);
                tier.state.record_failure(
                    RequestKind::Write,
                    &error,
                    crate::runtime::clock::wall_ms(),
                );
                Err(error)
            });
        if let Err(error) = probed {
            let error_text = store::with_remedy(&error);
            ensure!(!error.is_permanent() || has_data(data_dir), error_text);
            tracing::warn!(
                url = tier.url,
                error = error_text,
                "the tier's object store is unavailable"
            );
        }
        tracing::info!(
            url = tier.url,
            eager = tier.shares_disk,
            "tiered storage is enabled"
        );
        Ok(Arc::new(tier))
    }

    /// Names the store of the transfer objects, without secrets, and the setting that selects it.
    pub(crate) fn transfer_location(&self) -> String {
        match &self.settings.transfer_url {
            Some(url) => format!("{} (tier.transfer_url)", store::redacted(url)),
            None => format!("{} (tier.url)", self.url),
        }
    }

    /// Probes the store for the capabilities that the tier needs.
    async fn probe(&self) -> Result<(), StoreError> {
        let (store, cluster) = (self.tier.store(), self.tier.cluster());
        let probed = store::probe(store, cluster).await;
        self.state.record_probe(&probed);
        probed
    }
}

/// Returns whether the broker has run on this directory before. The first startup creates the
/// metadata only after opening the tier.
fn has_data(data_dir: &Path) -> bool {
    data_dir.join("metadata").exists()
}
