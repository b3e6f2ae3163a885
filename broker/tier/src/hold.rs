//! Holds: another cluster was restored from this cluster's objects and references them. While a
//! hold exists, this cluster uploads and reads as usual, but deletes no object of a topic.

use uuid::Uuid;

use crate::error::TierError;
use crate::limits::LIST_PAGE_SIZE;
use crate::store::{ListedObject, StoreErrorKind};
use crate::tier::Tier;
use crate::{frame, keys, wire};

const HOLD: [u8; 4] = *b"HWTL";

/// A hold by a cluster that references another cluster's objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hold {
    /// Id of the restored cluster, taken from the hold object's key. A key without a valid cluster
    /// id still counts as a hold.
    pub holder: String,
    /// Creation time by the store's clock, in milliseconds since the Unix epoch.
    pub since_ms: Option<i64>,
}

impl Tier {
    /// Lists the holds on `cluster`'s objects. This needs a listing, because the holders are not
    /// known in advance.
    pub async fn holds(&self, cluster: Uuid) -> Result<Vec<Hold>, TierError> {
        let prefix = keys::hold_prefix(cluster);
        let listed = self.store().list(&prefix, None, LIST_PAGE_SIZE).await?;
        let hold = |ListedObject { key, meta }: ListedObject| Hold {
            holder: key.strip_prefix(&prefix).unwrap_or(&key).to_owned(),
            since_ms: meta.modified_ms,
        };
        Ok(listed.into_iter().map(hold).collect())
    }

    /// Places a hold on `cluster`'s objects on behalf of this tier's cluster. Idempotent.
    pub async fn put_hold(&self, cluster: Uuid) -> Result<(), TierError> {
        let message = wire::Hold {
            cluster: self.cluster().into(),
        };
        let key = keys::hold(cluster, self.cluster());
        let put = self
            .store()
            .put_if_absent(&key, frame::encode(HOLD, &message));
        match put.await {
            Err(error) if error.kind == StoreErrorKind::Exists => Ok(()),
            put => Ok(put?),
        }
    }

    /// Returns whether this cluster's hold on `cluster` appears in a listing, and is thus visible
    /// to others.
    pub async fn is_hold_listed(&self, cluster: Uuid) -> Result<bool, TierError> {
        let key = keys::hold(cluster, self.cluster());
        let listed = self.store().list(&key, None, 1).await?;
        Ok(listed.iter().any(|listed| listed.key == key))
    }

    /// Releases `holder`'s hold on `cluster`'s objects. Returns whether there was one.
    pub async fn release_hold(&self, cluster: Uuid, holder: Uuid) -> Result<bool, TierError> {
        let key = keys::hold(cluster, holder);
        match self.store().stat(&key).await {
            Err(error) if error.kind == StoreErrorKind::NotFound => return Ok(false),
            stat => drop(stat?),
        }
        self.store().delete(&key).await?;
        Ok(true)
    }
}
