//! Verifies that every object referenced by a head exists and is intact.

use std::ops::Range;

use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::error::TierError;
use crate::manifest::{Entry, Head};
use crate::store::StoreErrorKind;
use crate::tier::Tier;

/// The thoroughness of a verification.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VerifyDepth {
    /// Checks existence and length, with one small request per object.
    Length,
    /// Reads all bytes and verifies their checksums.
    Checksum,
}

/// A missing or damaged object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectProblem {
    pub object: String,
    /// The offsets that are unreadable as a result.
    pub range: Range<Offset>,
    pub kind: ProblemKind,
    pub detail: String,
}

/// Categories of problems with an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemKind {
    /// The object does not exist.
    Missing,
    /// Its length differs from the manifest's.
    Length,
    /// Its contents fail verification.
    Checksum,
    /// The store request failed.
    Unreadable,
}

impl ObjectProblem {
    /// Converts an error that affects the records in `range`.
    pub fn from_error(error: &TierError, range: Range<Offset>) -> ObjectProblem {
        problem(error, range)
    }
}

impl Tier {
    /// Returns the entries of a head, or the problem that makes them unreadable.
    pub async fn entries_to_verify(
        &self,
        key: PartitionKey,
        head: Head,
    ) -> Result<Vec<Entry>, ObjectProblem> {
        let lost = |error: TierError| problem(&error, head.start..head.end);
        // Bypass the cache, which would hide objects missing from the store.
        self.evict_manifest(key, head.number);
        let manifest = self.manifest(key, head.number).await.map_err(lost)?;
        for page in &manifest.pages {
            self.evict_page(page);
        }
        self.entries(&manifest).await.map_err(lost)
    }

    /// Verifies one object, bypassing the cache.
    pub async fn verify_entry(
        &self,
        key: PartitionKey,
        entry: &Entry,
        depth: VerifyDepth,
    ) -> Option<ObjectProblem> {
        let object = entry.object_key(key);
        let range = entry.start..entry.end;
        let report = |kind, detail: String| {
            Some(ObjectProblem {
                object: object.clone(),
                range: range.clone(),
                kind,
                detail,
            })
        };
        match self.store().stat(&object).await {
            Err(error) if error.kind == StoreErrorKind::NotFound => {
                return report(ProblemKind::Missing, "the object is missing".to_owned());
            }
            Err(error) => return report(ProblemKind::Unreadable, error.to_string()),
            Ok(meta) if meta.size_bytes != entry.object_bytes() => {
                let (got, expected) = (meta.size_bytes, entry.object_bytes());
                return report(
                    ProblemKind::Length,
                    format!("{got} bytes instead of {expected}"),
                );
            }
            Ok(_) => {}
        }
        if depth == VerifyDepth::Length {
            return None;
        }
        match self.verify_object(key, entry).await {
            Ok(()) => None,
            Err(error) => {
                let ObjectProblem { kind, detail, .. } = problem(&error, range.clone());
                report(kind, detail)
            }
        }
    }
}

fn problem(error: &TierError, range: Range<Offset>) -> ObjectProblem {
    let (object, kind) = match error {
        TierError::Unverified { object, .. } => (object.clone(), ProblemKind::Checksum),
        TierError::Damaged { object, detail } if detail == "is missing" => {
            (object.clone(), ProblemKind::Missing)
        }
        TierError::Damaged { object, .. } | TierError::DataLoss { object, .. } => {
            (object.clone(), ProblemKind::Checksum)
        }
        TierError::Store(store) => (store.key.clone(), ProblemKind::Unreadable),
        _ => (String::new(), ProblemKind::Unreadable),
    };
    ObjectProblem {
        object,
        range,
        kind,
        detail: error.to_string(),
    }
}
