//! Remedies for store errors.

use super::{StoreError, StoreErrorKind};

/// Formats an error as its cause, the remedy, and the store's own message.
pub fn with_remedy(error: &StoreError) -> String {
    let remedy = match error.kind {
        StoreErrorKind::Denied => {
            "the object store denies access; check the credentials, or the owner of the \
             directory, and grant reading, writing, listing and deleting below the prefix of \
             tier.url"
        }
        StoreErrorKind::NoStore => {
            "the bucket or container in tier.url does not exist; create it, or correct tier.url"
        }
        StoreErrorKind::Unsupported => {
            "the object store lacks a required feature; use another store, or a newer version of this one"
        }
        StoreErrorKind::Full => {
            "the object store is full; free space or raise its quota: uploads resume automatically"
        }
        StoreErrorKind::Throttled => "the object store is throttling requests; raise its limits",
        StoreErrorKind::Unavailable => {
            "the object store is unreachable or failing; check the endpoint in tier.url, the \
             network and the credentials"
        }
        StoreErrorKind::NotFound => {
            "the object store cannot find an object that was just written; is there a cache or another server in front of it?"
        }
        StoreErrorKind::Exists | StoreErrorKind::Other => {
            "the object store rejects requests; check the store and tier.url"
        }
    };
    format!("{remedy}: {error}")
}
