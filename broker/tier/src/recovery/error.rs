//! Errors of a restore or a recovery.

use headwater_core::metadata::{MetadataError, Rejected, WireError};
use headwater_log::{LogError, PartitionKey};
use uuid::Uuid;

use crate::{Head, TierError};

#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    #[error("{action}")]
    Tier { action: String, source: TierError },
    #[error("cluster {0} no longer has a metadata snapshot or a topic")]
    NoMetadata(Uuid),
    #[error(
        "the metadata of cluster {cluster} at revision {revision} cannot be read; if a newer \
         release wrote it, restore with that one"
    )]
    UnreadableMetadata {
        cluster: Uuid,
        revision: u64,
        source: WireError,
    },
    #[error("the metadata stored for cluster {0} belongs to another cluster")]
    ForeignMetadata(Uuid),
    #[error("the newest manifest of {0:?} is not a valid head: {1:?}")]
    InvalidHead(PartitionKey, Head),
    #[error("writing the groups' offsets")]
    Offsets(#[source] std::io::Error),
    #[error(transparent)]
    Rejected(#[from] Rejected),
    #[error(transparent)]
    Metadata(#[from] MetadataError),
    #[error(transparent)]
    Log(#[from] LogError),
}

/// Returns a function that adds the failed action to an error.
pub(super) fn during(action: impl Into<String>) -> impl FnOnce(TierError) -> RecoveryError {
    |source| RecoveryError::Tier {
        action: action.into(),
        source,
    }
}
