//! Reduces each decoded record to a fixed-size digest, so that the source's records can be compared
//! with their copies.

use std::hash::Hash;

use headwater_record::{Batch, Offset, StoredRecord};
use siphasher::sip128::{Hasher128, SipHasher13};

use crate::error::MirrorError;
use crate::limits::DECODED_BYTES_MAX;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct RecordDigest {
    pub(crate) offset: Offset,
    pub(crate) key: u128,
    /// A hash of the timestamp, the value and the headers.
    contents: u64,
    /// Whether compaction may remove the record even if no later record has its key. That holds for
    /// a tombstone, and for a record without a key.
    pub(crate) is_removable: bool,
}

impl RecordDigest {
    pub(crate) fn of(StoredRecord { offset, record }: StoredRecord) -> RecordDigest {
        let mut hasher = SipHasher13::new();
        record.key.hash(&mut hasher);
        let key = hasher.finish128().as_u128();
        (record.timestamp_ms, &record.value).hash(&mut hasher);
        for header in &record.headers {
            (&header.name, &header.value).hash(&mut hasher);
        }
        RecordDigest {
            offset,
            key,
            contents: hasher.finish128().h1,
            is_removable: record.key.is_none() || record.value.is_none(),
        }
    }
}

/// Passes the digest of each record to `visit`. Blocking.
pub(crate) fn visit_records(
    batch: &Batch,
    mut visit: impl FnMut(RecordDigest),
) -> Result<(), MirrorError> {
    let offset = batch.header().base_offset;
    let error = |source| MirrorError::Batch { offset, source };
    for record in batch.iter_records(DECODED_BYTES_MAX).map_err(error)? {
        visit(RecordDigest::of(record.map_err(error)?));
    }
    Ok(())
}
