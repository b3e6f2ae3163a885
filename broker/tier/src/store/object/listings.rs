//! Caches open listings, to resume them on stores that cannot start a listing after a key.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use opendal::Lister;

/// Maximum number of paused listings in the cache. It matches the number of listings that a broker
/// runs concurrently.
const LISTINGS_KEPT: usize = 16;

/// One open listing per prefix, each paused after a full page. Without this cache, every page would
/// have to list all earlier keys again to find its starting point.
#[derive(Default)]
pub(super) struct ListingCache(Mutex<VecDeque<Listing>>);

pub(super) struct Listing {
    pub(super) prefix: String,
    /// The last key returned.
    pub(super) last_key: String,
    pub(super) lister: Lister,
}

impl ListingCache {
    /// Removes the cached listing of this prefix. Returns it only if it was paused at exactly the
    /// key `after`.
    pub(super) fn take(&self, prefix: &str, after: Option<&str>) -> Option<Lister> {
        let mut listings = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let at = listings
            .iter()
            .position(|listing| listing.prefix == prefix)?;
        let listing = listings.remove(at)?;
        (Some(listing.last_key.as_str()) == after).then_some(listing.lister)
    }

    pub(super) fn insert(&self, listing: Listing) {
        let mut listings = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        listings.truncate(LISTINGS_KEPT - 1);
        listings.push_front(listing);
    }
}
