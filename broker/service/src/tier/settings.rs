//! The `tier.*` settings, which `config` parses.

use std::path::PathBuf;
use std::time::Duration;

/// Object storage for sealed segments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tier {
    pub url: String,
    /// The store for transfer objects, if that is not the one of `url`.
    pub transfer_url: Option<String>,
    /// Directory with credentials as files.
    pub credentials_dir: Option<PathBuf>,
    /// Maximum number of concurrent segment uploads.
    pub upload_concurrency: usize,
    /// Size of the read cache.
    pub cache_bytes: u64,
    /// Interval between commits of uploaded segments.
    pub commit_interval: Duration,
    /// Minimum time for which an object is kept after it has become unreferenced.
    pub gc_grace: Duration,
    /// Interval between garbage collections of each partition.
    pub gc_interval: Duration,
    /// Minimum interval between metadata snapshots.
    pub snapshot_interval: Duration,
    /// Time within which a committed record should reach the tier.
    pub recovery_point: Option<Duration>,
    /// Time that sealed segments may wait for upload before a finding is raised. Always
    /// [`crate::runtime::limits::TIER_BACKLOG_TOLERATED`], except in tests.
    pub backlog_tolerated: Duration,
    /// Time that store requests may fail before a finding is raised. Always
    /// [`crate::runtime::limits::TIER_FAILING_TOLERATED`], except in tests.
    pub failing_tolerated: Duration,
}

impl Tier {
    /// Returns the age at which an active segment rolls: half of the recovery point, the time
    /// within which records must reach the tier. The other half is left for the sync, the upload
    /// and the commit.
    pub fn segment_age_max(&self) -> Option<Duration> {
        self.recovery_point.map(|it| it / 2)
    }

    /// Shortens the interval at which segments are checked to what the recovery point needs.
    pub fn check_interval(&self, configured: Duration) -> Duration {
        self.recovery_point
            .map_or(configured, |it| configured.min(it / 4))
    }
}
