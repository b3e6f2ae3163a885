//! Opens and instruments the object store that `tier.url` names.
//!
//! The store is a stack of wrappers, outermost first:
//!
//! - `metered` limits concurrency and records metrics.
//! - `reloading` opens the store, and reopens it when its credentials change.
//! - At the bottom is either the file store, or opendal with a timeout per attempt and retries.
//!
//! `clouds/response.rs` classifies a cloud's responses.

pub mod check;
#[cfg(feature = "clouds")]
mod clouds;
#[cfg(not(feature = "clouds"))]
#[path = "store/clouds/absent.rs"]
mod clouds;
mod credentials;
mod disk;
mod metered;
mod metrics;
mod probe;
mod reloading;
#[cfg(test)]
mod tests;
mod url;

#[cfg(feature = "clouds")]
pub(crate) use clouds::aws_identity;
pub use headwater_tier::store::with_remedy;
pub use metrics::StoreMetrics;
pub use probe::{probe, probe_multipart};
pub use url::redacted;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use headwater_tier::store::Store;
use opendal::layers::{RetryLayer, TimeoutLayer};
use opendal::{Operator, services};

use credentials::Credentials;
use metered::MeteredStore;
use reloading::ReloadingStore;
use url::StoreUrl;

/// Part size of a multipart upload: the minimum that S3 and Google accept. With at most 10,000
/// parts, this limits an object to 50 GB.
pub(crate) const PART_BYTES: usize = 5 << 20;

/// Timeouts, retries and concurrency limits for the store, per broker.
#[derive(Clone, Debug)]
pub struct StoreOptions {
    /// Timeout for one attempt of one request.
    pub attempt_timeout: Duration,
    /// Maximum number of retries of a request. When a multipart upload is closed, the parts still
    /// in flight and the completion request share one such budget.
    pub retries_max: usize,
    /// Backoff before the first retry. It doubles, with jitter, up to `retry_delay_max`.
    pub retry_delay_min: Duration,
    /// Maximum backoff before a retry.
    pub retry_delay_max: Duration,
    /// Maximum number of concurrent read, list and stat requests. It exceeds what consumers' reads
    /// and read-ahead can use together, so that they cannot delay the requests that verify uploads.
    pub reads_max: usize,
    /// Maximum concurrent writes and deletions. Separate from reads, so that uploads never block
    /// consumers.
    pub writes_max: usize,
    /// Part size of a multipart upload.
    pub part_bytes: usize,
    /// Maximum parts of one object in flight. Two more are buffered in memory.
    pub parts_in_flight_max: usize,
    /// Interval between checks of the credential files for changes.
    pub credentials_check_interval: Duration,
}

impl Default for StoreOptions {
    fn default() -> StoreOptions {
        StoreOptions {
            attempt_timeout: Duration::from_secs(30),
            retries_max: 4,
            retry_delay_min: Duration::from_millis(200),
            retry_delay_max: Duration::from_secs(10),
            reads_max: 128,
            writes_max: 64,
            part_bytes: PART_BYTES,
            parts_in_flight_max: 2,
            credentials_check_interval: Duration::from_secs(10),
        }
    }
}

/// Returns the store that `url` (setting `tier.url`) names. It is opened lazily by the first
/// request, within a runtime. If that fails, requests return the error until a later attempt
/// succeeds.
///
/// With `credentials_dir` (setting `tier.credentials_dir`), credentials are read from the files
/// there and reloaded when they change. Otherwise they come from the environment or the cloud's own
/// providers.
///
/// # Errors
/// If the URL is invalid.
pub fn open(
    url: &str,
    credentials_dir: Option<&Path>,
    data_dir: &Path,
    options: &StoreOptions,
    metrics: &StoreMetrics,
) -> anyhow::Result<Arc<dyn Store>> {
    let store_url = StoreUrl::parse(url)?;
    let store = ReloadingStore::new(store_url, credentials_dir, data_dir, options, metrics);
    Ok(Arc::new(MeteredStore::new(
        Arc::new(store),
        options,
        metrics,
    )))
}

/// Validates a store URL.
pub fn validate_url(url: &str) -> anyhow::Result<()> {
    StoreUrl::parse(url).map(drop)
}

/// Validates the setting `tier.transfer_url`.
pub fn validate_transfer_url(url: &str) -> Result<(), String> {
    match StoreUrl::parse(url) {
        Ok(StoreUrl::Fs { dir: None } | StoreUrl::Memory) => {
            Err("is private to one broker; name a store that all brokers reach".to_owned())
        }
        Ok(_) => Ok(()),
        Err(error) => Err(format!("{error:#}").replace("tier.url", "tier.transfer_url")),
    }
}

/// Returns the directory that `url` names, if it names one explicitly.
pub fn directory(url: &str) -> Option<PathBuf> {
    match StoreUrl::parse(url) {
        Ok(StoreUrl::Fs { dir }) => dir,
        _ => None,
    }
}

/// Returns whether only this broker can reach the tier: it is inside the data directory, or in
/// memory.
pub fn is_private(url: &str, data_dir: &Path) -> bool {
    match StoreUrl::parse(url) {
        Ok(StoreUrl::Fs { dir: None } | StoreUrl::Memory) => true,
        Ok(StoreUrl::Fs { dir: Some(dir) }) => dir.starts_with(data_dir),
        _ => false,
    }
}

/// Returns whether the tier is on the same device as the data directory. A directory that does not
/// exist yet counts as on the device of its nearest ancestor.
pub fn shares_disk(url: &str, data_dir: &Path) -> bool {
    use std::os::unix::fs::MetadataExt as _;
    let device = |path: &Path| std::fs::metadata(path).map(|metadata| metadata.dev()).ok();
    match StoreUrl::parse(url) {
        Ok(StoreUrl::Fs { dir: None }) => true,
        Ok(StoreUrl::Fs { dir: Some(dir) }) => {
            let tier = dir.ancestors().find_map(device);
            tier.is_some() && tier == device(data_dir)
        }
        _ => false,
    }
}

/// Builds an opendal operator for the store, with timeout and retry layers.
fn operator(
    url: &StoreUrl,
    credentials: Option<&Credentials>,
    options: &StoreOptions,
    metrics: &StoreMetrics,
) -> anyhow::Result<Operator> {
    let operator = match url {
        StoreUrl::Fs { .. } | StoreUrl::Memory => Operator::new(services::Memory::default())?,
        _ => clouds::operator(url, credentials)?,
    };
    let retries = metrics.retries.clone();
    Ok(operator
        .layer(
            TimeoutLayer::new()
                .with_timeout(options.attempt_timeout)
                .with_io_timeout(options.attempt_timeout),
        )
        .layer(
            RetryLayer::new()
                .with_jitter()
                .with_max_times(options.retries_max)
                .with_min_delay(options.retry_delay_min)
                .with_max_delay(options.retry_delay_max)
                .with_notify(move |event: opendal::layers::RetryEvent<'_>| {
                    retries.inc();
                    tracing::debug!(
                        operation = %event.op,
                        attempt = event.attempt,
                        reason = event.err.message(),
                        "retrying an object store request"
                    );
                }),
        ))
}
