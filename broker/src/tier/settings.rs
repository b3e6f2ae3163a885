//! The `tier.*` settings, which `config` parses.

use std::path::PathBuf;
use std::time::Duration;

/// Object storage for sealed segments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tier {
    pub url: String,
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
    /// Time that sealed segments may wait for upload before a finding is raised. Always
    /// [`crate::runtime::limits::TIER_BACKLOG_TOLERATED`], except in tests.
    pub backlog_tolerated: Duration,
    /// Time that store requests may fail before a finding is raised. Always
    /// [`crate::runtime::limits::TIER_FAILING_TOLERATED`], except in tests.
    pub failing_tolerated: Duration,
}
