//! Errors of tier operations.

use std::ops::Range;

use headwater_log::LogError;
use headwater_record::Offset;

use crate::store::StoreError;

/// The error of a failed tier operation.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TierError {
    /// A store request failed. A retry may succeed.
    #[error("object store: {0}")]
    Store(#[from] StoreError),
    /// The records existed but are unreadable: their object is missing, truncated or altered.
    #[error("records {}..{} are lost: object {object} {detail}", range.start, range.end)]
    DataLoss {
        /// Exactly the offsets that cannot be served.
        range: Range<Offset>,
        object: String,
        detail: String,
    },
    /// A manifest or page is missing or fails verification, so the objects that it references
    /// cannot be found.
    #[error("object {object} {detail}")]
    Damaged { object: String, detail: String },
    /// The offset is not in the tier.
    #[error("offset {requested} is outside the tier's range {start}..{end}")]
    NotInTier {
        requested: Offset,
        /// First offset in the tier.
        start: Offset,
        /// Offset after the last one in the tier.
        end: Offset,
    },
    /// An object read back differs from what was written, so it is not used.
    #[error("object {object} was written and reads back differently: {detail}")]
    Unverified { object: String, detail: String },
    /// The local segment is unreadable or damaged, so it is not uploaded.
    #[error("local segment: {0}")]
    Local(#[from] LogError),
    /// A deletion was delayed so long that its safety checks may be stale.
    #[error("the deletion was delayed for {delay_ms} ms and was aborted")]
    Delayed { delay_ms: u64 },
    /// The compaction pass that the job belongs to has ended.
    #[error("the compaction pass was cancelled")]
    Cancelled,
    /// The job was planned in an earlier leader epoch of its partition.
    #[error("the leader epoch has ended before the job started")]
    LeaderEpochEnded,
    /// Another cluster has adopted this cluster's objects.
    #[error("the objects of this cluster were adopted by cluster {adopter}; the tier is read only")]
    Fenced {
        /// Id of the adopting cluster, as recorded in the fence object.
        adopter: String,
    },
    /// Another process of this cluster has taken ownership of the objects.
    #[error(
        "another process of this cluster has taken ownership of its objects; the tier is read \
         only"
    )]
    Superseded,
    /// The quorum has not recently confirmed that this broker still leads its partitions, so
    /// another leader may have committed newer heads.
    #[error("the quorum has not confirmed this broker's leadership for {unconfirmed_ms} ms")]
    Unconfirmed { unconfirmed_ms: u64 },
    /// Another process has taken ownership under a broker epoch that the local metadata has not
    /// reached. It is not yet known whether that process belongs to this cluster or to a diverged
    /// copy of it.
    #[error(
        "broker {broker} has taken ownership of the objects under epoch {epoch}, which this \
         broker's metadata has not reached yet"
    )]
    UnknownOwner { broker: u32, epoch: u64 },
    /// Another cluster was restored from this cluster's objects and holds them.
    #[error("the objects of this cluster are held by cluster {holder}; nothing is deleted")]
    Held {
        /// The restored cluster, or one of them if there are several.
        holder: String,
    },
}

impl TierError {
    /// Returns whether an object that a manifest references is missing or altered.
    pub(crate) fn is_stored_damage(&self) -> bool {
        matches!(self, TierError::DataLoss { .. } | TierError::Damaged { .. })
    }
}

impl TierError {
    /// Whether a store request failed, so that the error says nothing about the object.
    pub fn is_store_failure(&self) -> bool {
        matches!(self, TierError::Store(error) if error.kind != crate::StoreErrorKind::NotFound)
    }
}
