//! The store requests for transfer objects, which carry replicated batches through the bucket. No
//! manifest references a transfer object, so the rules that protect tiered objects (ownership and
//! holds) do not apply.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::try_join_all;
use headwater_core::node::transfer::{Expired, ObjectId, Offer, Packer, Sweep, Upload};
use uuid::Uuid;

use crate::limits::{LIST_PAGE_SIZE, TRANSFER_DELETIONS_MAX};
use crate::{Store, StoreError, keys};

/// One cluster's transfer objects, in the tier's store or in another one.
pub struct TransferStore {
    store: Arc<dyn Store>,
    cluster: Uuid,
}

impl TransferStore {
    pub fn new(store: Arc<dyn Store>, cluster: Uuid) -> TransferStore {
        TransferStore { store, cluster }
    }

    /// Needs no verification: if the stored bytes were wrong, followers would reject them by their
    /// checksum.
    pub async fn put(&self, upload: Upload) -> Result<(), StoreError> {
        let key = keys::transfer(self.cluster, upload.object);
        self.store.put(&key, upload.bytes).await
    }

    /// Downloads the part of a transfer object that a leader has offered to this follower. The
    /// caller must verify the checksum.
    pub async fn read(&self, offer: &Offer) -> Result<Bytes, StoreError> {
        let key = keys::transfer(self.cluster, offer.object);
        let range = offer.bytes.start as u64..offer.bytes.end as u64;
        self.store.read(&key, range).await
    }

    /// Deletes the objects of this process that no follower needs any more. After an error, the
    /// next call continues with the remaining ones.
    pub async fn delete_expired(&self, packer: &Packer) -> Result<(), StoreError> {
        let Expired { leader, sequences } = packer.take_expired();
        for first in sequences.clone().step_by(TRANSFER_DELETIONS_MAX) {
            let chunk = (first..sequences.end).take(TRANSFER_DELETIONS_MAX);
            let objects = chunk.map(|sequence| ObjectId { leader, sequence });
            let deleted = self.delete(objects.collect()).await;
            deleted.inspect_err(|_| packer.on_deletion_failed(first))?;
        }
        Ok(())
    }

    /// Lists transfer objects, and deletes those that `sweep` selects.
    pub async fn sweep(&self, sweep: &Sweep) -> Result<(), StoreError> {
        let prefix = keys::transfer_prefix(self.cluster, sweep.scope());
        let mut after = None::<String>;
        loop {
            let listing = self.store.list(&prefix, after.as_deref(), LIST_PAGE_SIZE);
            let mut page = listing.await?;
            for chunk in page.chunks(TRANSFER_DELETIONS_MAX) {
                let objects = chunk
                    .iter()
                    .filter_map(|it| keys::parse_transfer(self.cluster, &it.key))
                    .filter(|it| sweep.deletes(*it))
                    .collect();
                self.delete(objects).await?;
            }
            if page.len() < LIST_PAGE_SIZE {
                return Ok(());
            }
            after = page.pop().map(|it| it.key);
        }
    }

    async fn delete(&self, objects: Vec<ObjectId>) -> Result<(), StoreError> {
        let delete = |object| async move {
            self.store
                .delete(&keys::transfer(self.cluster, object))
                .await
        };
        try_join_all(objects.into_iter().map(delete)).await?;
        Ok(())
    }
}
