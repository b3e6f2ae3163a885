//! Errors of log operations.

use headwater_record::Offset;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The error of a failed log operation.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LogError {
    /// A file system call failed.
    #[error("{action} {path}: {source}")]
    Io {
        /// The failed operation, as a verb.
        action: &'static str,
        /// Relative to the data directory.
        path: PathBuf,
        source: io::Error,
    },
    /// A file that cannot be rebuilt from others failed verification.
    #[error("{path} is damaged: {detail}")]
    Damaged {
        /// Relative to the data directory.
        path: PathBuf,
        detail: String,
    },
    /// The offset is not, or no longer, in the log.
    #[error("offset {requested} is out of range {start}..={end}")]
    OutOfRange {
        requested: Offset,
        /// Log start offset.
        start: Offset,
        /// Log end offset.
        end: Offset,
    },
    /// The offset is in the log, but only in the tier.
    #[error(
        "offset {requested} is not on this disk, where the log starts at {local_start}; read it from the tier"
    )]
    NotLocal {
        requested: Offset,
        /// Local start offset.
        local_start: Offset,
    },
    /// The records existed but can no longer be read.
    #[error("records {}..{} are damaged", range.start, range.end)]
    DataLoss {
        /// Exactly the offsets that cannot be served.
        range: Range<Offset>,
    },
    /// The batch exceeds the engine's size limit.
    #[error("batch of {got} bytes is larger than the limit of {max}")]
    TooLarge {
        /// Size of the batch, in bytes.
        got: usize,
        /// The limit, in bytes.
        max: usize,
    },
    /// The initial state (seed) given for a new log is inconsistent.
    #[error("{path} cannot be seeded: {detail}")]
    Seed {
        /// The partition's directory, relative to the data directory.
        path: PathBuf,
        detail: String,
    },
    /// The log's state is unknown after an earlier I/O error.
    #[error("the log is unusable after an earlier I/O error")]
    Failed,
}

impl LogError {
    /// Returns whether the disk is full or the quota is exceeded. The log stays usable, and the
    /// append can be retried once space is free. Always false for a failed sync, even one caused by
    /// a full disk, because a sync must never be retried.
    pub fn is_full(&self) -> bool {
        matches!(self, LogError::Io { action, source, .. } if *action != "sync" && is_full(source))
    }

    /// Returns whether a sync has failed, after which the data directory must not be used.
    pub fn is_failed_sync(&self) -> bool {
        matches!(self, LogError::Io { action: "sync", .. })
    }

    /// Returns a `map_err` closure that adds the action and path to an I/O error.
    pub(crate) fn io(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> LogError {
        let path = path.to_owned();
        move |source| LogError::Io {
            action,
            path,
            source,
        }
    }
}

/// Returns whether the error means a full disk or an exceeded quota.
pub fn is_full(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
    )
}
