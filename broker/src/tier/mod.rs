//! The tier of this broker: the store, the task that drives what `headwater-tier` decides, and what is known of both.

mod deleted;
mod driver;
mod read_ahead;
mod replaced;
mod segment;
pub(crate) mod settings;
mod snapshots;
mod state;
pub mod store;
mod watched;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::ensure;
use headwater_core::ids::ClusterId;
use headwater_core::metadata::{Image, TierHead};
use headwater_tier::{
    CacheLimits, FenceWatch, Head, Members, Owner, Store, StoreError, StoreErrorKind, Tier,
    TierError,
};
use tokio::sync::Semaphore;

pub use driver::{Driver, DriverParts};
pub use read_ahead::ReadAhead;
pub use state::{Side, TierFacts, TierState};

use self::settings::Tier as Settings;
use crate::limits::{TIER_PROBE_TIMEOUT, TIER_READS_MAX};
use crate::tier::store::{StoreMetrics, StoreOptions};
use crate::tier::watched::Watched;

/// Part of the cache that is for manifests, pages and footers.
const META_PARTS: u64 = 4;

/// The tier of this broker.
pub struct BrokerTier {
    /// Reads and writes it.
    pub tier: Tier,
    /// What it was set up with.
    pub settings: Settings,
    /// Where it is, without anything secret.
    pub url: String,
    /// It is on the disk of the data directory.
    pub eager: bool,
    /// No other broker reaches it: it is for partitions that no other one holds.
    pub is_private: bool,
    /// Whether this process has taken it over, and another one or another cluster since, or holds what is in it.
    pub fence: FenceWatch,
    /// How it does.
    pub state: Arc<TierState>,
    /// Reads at once, apart from all else: a cold reader holds up no other work.
    pub reads: Semaphore,
    /// What is read ahead of readers.
    pub read_ahead: ReadAhead,
    /// Whether the store was found to be what a tier needs. Until then nothing is written to it.
    probed: AtomicBool,
}

impl BrokerTier {
    /// Asks the store for what the tier relies on. Whatever it says, a cluster that has data is served: what is on the disk
    /// can be read and written, and segments stay there until the store takes them.
    ///
    /// # Errors
    /// When the cluster is new, and its store cannot be a tier's until somebody changes it or `tier.url`.
    pub async fn open(
        settings: &Settings,
        data_dir: &Path,
        cluster: ClusterId,
        metrics: &StoreMetrics,
    ) -> anyhow::Result<Arc<BrokerTier>> {
        let credentials = settings.credentials_dir.as_deref();
        let options = StoreOptions::default();
        let store = store::open(&settings.url, credentials, data_dir, &options, metrics)?;
        let meta_bytes = settings.cache_bytes / META_PARTS;
        let limits = CacheLimits {
            chunk_bytes: settings.cache_bytes - meta_bytes,
            meta_bytes,
        };
        let state = Arc::new(TierState::default());
        let store: Arc<dyn Store> = Arc::new(Watched::new(store, state.clone()));
        let tier = BrokerTier {
            eager: store::shares_disk(&settings.url, data_dir),
            is_private: store::is_private(&settings.url, data_dir),
            url: store::redacted(&settings.url),
            fence: FenceWatch::default(),
            state,
            reads: Semaphore::new(TIER_READS_MAX),
            read_ahead: ReadAhead::new(limits.chunk_bytes),
            probed: AtomicBool::new(false),
            tier: Tier::new(store, cluster.0, limits),
            settings: settings.clone(),
        };
        // A store that hangs is as good as one that is down.
        let probed = tokio::time::timeout(TIER_PROBE_TIMEOUT, tier.probe()).await;
        let probed = probed.unwrap_or_else(|_| {
            let detail = format!("no answer within {} s", TIER_PROBE_TIMEOUT.as_secs());
            let error = StoreError::new(StoreErrorKind::Unavailable, "try", &tier.url, detail);
            tier.state
                .failed(Side::Write, &error, crate::clock::wall_ms());
            Err(error)
        });
        if let Err(error) = probed {
            let error_text = store::explained(&error);
            ensure!(!error.is_lasting() || has_data(data_dir), error_text);
            tracing::warn!(
                url = tier.url,
                error = error_text,
                "the tier does not answer"
            );
        }
        tracing::info!(
            url = tier.url,
            eager = tier.eager,
            "sealed segments go to the tier"
        );
        Ok(Arc::new(tier))
    }

    /// Asks the store for what the tier relies on.
    pub(crate) async fn probe(&self) -> Result<(), StoreError> {
        let (store, cluster) = (self.tier.store(), self.tier.cluster());
        let probed = store::probe(store, cluster).await;
        self.state.tried(&probed);
        if probed.is_ok() {
            self.probed.store(true, Ordering::Relaxed);
        }
        probed
    }

    /// Takes the objects over from whichever process of this broker wrote them before.
    pub(crate) async fn take_over(&self, own: Owner) -> Result<(), StoreError> {
        match self.fence.take_over(&self.tier, own).await {
            Ok(()) => {}
            Err(TierError::Store(error)) => return Err(error),
            Err(error) if self.state.gives_up(&error) => {}
            Err(error) => tracing::warn!(%error, "the tier was not taken over; trying again later"),
        }
        Ok(())
    }

    /// Whether the store was found to be what a tier needs.
    pub(crate) fn is_probed(&self) -> bool {
        self.probed.load(Ordering::Relaxed)
    }

    /// Whether it may be written to: the store was found to be what a tier needs, and the objects were taken over.
    pub(crate) fn is_ready(&self) -> bool {
        self.is_probed() && self.fence.is_owner()
    }
}

/// Whether the data directory is of a cluster that has served: a start makes the metadata after it has opened the tier.
fn has_data(data_dir: &Path) -> bool {
    data_dir.join("metadata").exists()
}

/// What the metadata say of the brokers.
pub(crate) fn members(image: &Image, confirmed_ms: u64) -> Members {
    let epochs = image.brokers().map(|broker| (broker.id.0, broker.epoch.0));
    Members {
        confirmed_ms,
        revision: image.revision().0,
        epochs: epochs.collect(),
        next_broker: image.next_broker().0,
    }
}

/// The metadata's head in the words of the tier.
pub fn head(head: TierHead) -> Head {
    let TierHead {
        number,
        leader_epoch,
        start,
        end,
    } = head;
    Head {
        number,
        leader_epoch,
        start,
        end,
    }
}

/// The tier's head in the words of the metadata.
pub(crate) fn metadata_head(head: Head) -> TierHead {
    let Head {
        number,
        leader_epoch,
        start,
        end,
    } = head;
    TierHead {
        number,
        leader_epoch,
        start,
        end,
    }
}
