//! Errors of the metadata log and the identity file.

use std::io;
use std::path::{Path, PathBuf};

use super::rejected::Rejected;

/// The `action` of a [`MetadataError::Io`] for a failed sync.
const SYNC: &str = "sync";

/// The `action` of a [`MetadataError::Io`] for a failure to create a replacement file. Nothing has
/// been written at that point, so the error is not fatal.
pub(super) const CREATE: &str = "create";

/// A failure to read or write the metadata or the identity.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum MetadataError {
    /// The command was rejected and changed nothing.
    #[error(transparent)]
    Rejected(#[from] Rejected),
    /// An I/O error. Unless the disk is full, the backend accepts no more commands.
    #[error("{action} {}: {source}", path.display())]
    Io {
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// Acknowledged data cannot be read. The broker must not start without it.
    #[error("{} is damaged at byte {position}: {detail}; {remedy}", path.display())]
    Damaged {
        /// The file, relative to the data directory.
        path: PathBuf,
        /// Byte position at which the damage starts.
        position: u64,
        detail: String,
        remedy: &'static str,
    },
    /// The file was written by a newer version.
    #[error(
        "{} was written by a newer version: {version_kind} {found_version}, this one knows up to {max_supported_version}; start \
         that version or a newer one",
        path.display()
    )]
    UnsupportedVersion {
        /// The file, relative to the data directory.
        path: PathBuf,
        version_kind: &'static str,
        /// The version in the file.
        found_version: u64,
        /// The highest version that this build supports.
        max_supported_version: u64,
    },
    /// Metadata already exists where new metadata was to be created. `path` is relative to the data
    /// directory.
    #[error("{} already exists; use an empty data directory", path.display())]
    AlreadyExists { path: PathBuf },
    /// The metadata is known to be wrong, and no other broker can replace it.
    #[error(
        "this broker's metadata is inconsistent ({detail}); restart the broker, and if the error \
         recurs, run `headwater quorum recover`"
    )]
    Diverged { detail: String },
    /// An earlier write of the metadata or the identity failed, so the state on disk is unknown.
    #[error("the metadata accepts no changes after an earlier I/O error; restart the broker")]
    Failed,
}

impl MetadataError {
    /// Whether the disk is full, so that a retry may succeed once there is space.
    pub fn is_full(&self) -> bool {
        matches!(self, MetadataError::Io { source, .. } if is_full(source))
    }

    /// Whether the state on disk is unknown, so that nothing may be retried: a later sync could
    /// succeed even though the data is lost.
    pub fn is_fatal(&self) -> bool {
        match self {
            MetadataError::Io { action, source, .. } => match *action {
                SYNC => true,
                CREATE => false,
                _ => !is_full(source),
            },
            MetadataError::Failed | MetadataError::Diverged { .. } => true,
            _ => false,
        }
    }

    /// Returns a `map_err` adapter for a failed sync, which is never retried.
    pub(super) fn sync(path: &Path) -> impl FnOnce(io::Error) -> MetadataError + '_ {
        MetadataError::io(SYNC, path)
    }

    /// Returns a `map_err` adapter that records the action and the path.
    pub(crate) fn io<'a>(
        action: &'static str,
        path: &'a Path,
    ) -> impl FnOnce(io::Error) -> MetadataError + 'a {
        move |source| MetadataError::Io {
            action,
            path: path.to_owned(),
            source,
        }
    }
}

pub(super) fn is_full(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
    )
}
