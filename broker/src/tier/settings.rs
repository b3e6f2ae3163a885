//! The `tier.*` settings, which `config` parses.

use std::path::PathBuf;
use std::time::Duration;

/// Object storage for sealed segments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tier {
    /// Where it is.
    pub url: String,
    /// Directory with credentials as files.
    pub credentials_dir: Option<PathBuf>,
    /// Segments that are uploaded at once.
    pub upload_concurrency: usize,
    /// Memory for what is read.
    pub cache_bytes: u64,
    /// How often uploaded segments are committed.
    pub commit_interval: Duration,
    /// How long an object that nothing names stays.
    pub gc_grace: Duration,
    /// How often each partition is swept.
    pub gc_interval: Duration,
    /// How often changed metadata is written.
    pub snapshot_interval: Duration,
    /// How long sealed segments may wait for their upload before that is a finding; always
    /// [`crate::limits::TIER_BACKLOG_TOLERATED`], but for tests.
    pub backlog_tolerated: Duration,
    /// How long requests may fail before that is a finding; always
    /// [`crate::limits::TIER_FAILING_TOLERATED`], but for tests.
    pub failing_tolerated: Duration,
}
