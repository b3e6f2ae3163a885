//! The errors of a mirror's tasks and operations.

use headwater_core::metadata::Rejected;
use headwater_record::{Offset, RecordError};

use crate::source::SourceError;

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum MirrorError {
    /// The request is invalid, or the metadata has changed meanwhile.
    #[error(transparent)]
    Rejected(#[from] Rejected),
    #[error(transparent)]
    Source(#[from] SourceError),
    /// This cluster cannot serve a request now.
    #[error("{0}")]
    Local(String),
    #[error("the batch at offset {offset} cannot be read: {source}")]
    Batch { offset: Offset, source: RecordError },
    /// The source's records or settings do not fit the local copy.
    #[error("{0}")]
    Mismatch(String),
}

impl MirrorError {
    pub(crate) fn is_source_unavailable(&self) -> bool {
        matches!(self, MirrorError::Source(SourceError::Unavailable(_)))
    }
}
