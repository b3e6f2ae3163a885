//! The memory budget for transfer objects, which carry replicated batches through the bucket.

use bytes::Bytes;
use headwater_core::security::PrincipalName;

use super::pool::{Pool, Reservation, Tenant};

/// The memory budget of transfer objects. Uploads and downloads count as two tenants of the pool
/// for fetch responses, so a broker without transfers sets no memory aside for them. If an upload
/// gets no memory, its records are sent to the follower directly, under another budget.
#[derive(Clone)]
pub struct TransferBudget {
    pool: Pool,
    uploads: Tenant,
    downloads: Tenant,
}

struct ReservedBytes {
    bytes: Bytes,
    _memory: Vec<Reservation>,
}

impl AsRef<[u8]> for ReservedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl TransferBudget {
    pub(super) fn new(pool: Pool) -> TransferBudget {
        // A real namespace cannot contain parentheses, so these names are unique.
        let [uploads, downloads] =
            ["(uploads)", "(downloads)"].map(|it| Some(PrincipalName::of_namespace(it)));
        TransferBudget {
            pool,
            uploads,
            downloads,
        }
    }

    pub(crate) fn try_take_upload(&self, bytes: usize) -> Option<Reservation> {
        self.pool.try_take(&self.uploads, bytes)
    }

    /// Waits for `bytes`. Returns `None` if they can never fit.
    pub(crate) async fn take_download(&self, bytes: usize) -> Option<Reservation> {
        if bytes > self.pool.capacity(&self.downloads) {
            return None;
        }
        Some(self.pool.take(&self.downloads, bytes).await)
    }

    /// Keeps `memory` until the last slice of `bytes` is dropped.
    pub(crate) fn attach(bytes: Bytes, memory: Vec<Reservation>) -> Bytes {
        Bytes::from_owner(ReservedBytes {
            bytes,
            _memory: memory,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_download_is_limited_and_counts_until_its_last_batch_is_dropped() {
        let pool = Pool::new(64);
        let budget = TransferBudget::new(pool.clone());
        assert!(budget.take_download(49).await.is_none());
        let memory = budget.take_download(48).await.unwrap();
        let batch = TransferBudget::attach(vec![0; 48].into(), vec![memory]).slice(..1);
        assert!(budget.try_take_upload(17).is_none());
        drop(batch);
        assert_eq!(pool.used(), 0);
    }
}
