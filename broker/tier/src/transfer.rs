//! The store requests for transfer objects, which carry replicated batches through the bucket. No
//! manifest references a transfer object, so the rules that protect tiered objects (ownership and
//! holds) do not apply.

use bytes::Bytes;
use futures::future::try_join_all;
use headwater_core::node::transfer::{Offer, Sweep, Upload};

use crate::limits::{LIST_PAGE_SIZE, TRANSFER_DELETIONS_MAX};
use crate::{StoreError, StoreErrorKind, Tier, keys};

impl Tier {
    pub async fn put_transfer(&self, upload: Upload) -> Result<(), StoreError> {
        let key = keys::transfer(self.cluster(), upload.object);
        match self.store().put_if_absent(&key, upload.bytes).await {
            // The object exists, so an earlier attempt of this request has succeeded. It needs no
            // verification: if its bytes were wrong, followers would reject them by their checksum.
            Err(error) if error.kind == StoreErrorKind::Exists => Ok(()),
            result => result,
        }
    }

    /// Downloads the part of a transfer object that a leader has offered to this follower. The
    /// caller must verify the checksum.
    pub async fn read_transfer(&self, offer: &Offer) -> Result<Bytes, StoreError> {
        let key = keys::transfer(self.cluster(), offer.object);
        self.store()
            .read(&key, offer.bytes.start as u64..offer.bytes.end as u64)
            .await
    }

    /// Deletes the objects that `sweep` selects. Returns the number of listed transfer objects.
    pub async fn sweep_transfers(&self, sweep: &Sweep) -> Result<usize, StoreError> {
        let prefix = keys::transfer_prefix(self.cluster(), sweep.scope());
        let mut after = None::<String>;
        let mut listed_count = 0;
        loop {
            let mut page = self
                .store()
                .list(&prefix, after.as_deref(), LIST_PAGE_SIZE)
                .await?;
            for chunk in page.chunks(TRANSFER_DELETIONS_MAX) {
                let mut deletions = Vec::new();
                for listed in chunk {
                    let object = keys::parse_transfer(self.cluster(), &listed.key);
                    listed_count += usize::from(object.is_some());
                    if object.is_some_and(|it| sweep.deletes(it)) {
                        deletions.push(self.store().delete(&listed.key));
                    }
                }
                try_join_all(deletions).await?;
            }
            if page.len() < LIST_PAGE_SIZE {
                return Ok(listed_count);
            }
            after = page.pop().map(|it| it.key);
        }
    }
}
