//! The names and ancestry of the clusters in a bucket, which determine the one to restore.

mod candidate;
mod choice;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use uuid::Uuid;

pub use self::candidate::Candidate;
pub use self::choice::{Choice, NoChoice, Search};
use crate::error::TierError;
use crate::limits::FRAME_BYTES_MAX;
use crate::store::list_all;
use crate::tier::Tier;
use crate::{frame, keys, wire};

const LINEAGE_MAGIC: [u8; 4] = *b"HWTA";

/// A cluster's name and ancestry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lineage {
    /// `namespace/name` of the cluster's `Cluster` resource on Kubernetes.
    pub name: Option<String>,
    /// The cluster that it was restored from.
    pub parent: Option<Uuid>,
    /// The clusters that this one replaces. Each has the revision of its newest metadata snapshot
    /// at the time when it was replaced.
    pub predecessors: BTreeMap<Uuid, Option<u64>>,
    pub parameters: RestoreParameters,
}

/// The user's parameters of a restore.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RestoreParameters {
    pub cluster: Option<Uuid>,
    pub excluded: BTreeSet<Uuid>,
    pub until_ms: Option<i64>,
    pub adopt: bool,
    /// Whether the restore is only a test, called a drill. The cluster that a drill creates
    /// replaces no other, and a later restore picks it only if the user gives its id.
    pub drill: bool,
}

impl Lineage {
    fn encode(&self) -> Bytes {
        let parameters = &self.parameters;
        let predecessor = |(&cluster, &revision): (&Uuid, &Option<u64>)| wire::Predecessor {
            cluster: cluster.into(),
            revision,
        };
        let message = wire::Lineage {
            name: self.name.clone().unwrap_or_default(),
            parent: self.parent.map(Into::into),
            predecessors: self.predecessors.iter().map(predecessor).collect(),
            requested_cluster: parameters.cluster.map(Into::into),
            excluded_clusters: parameters
                .excluded
                .iter()
                .copied()
                .map(Into::into)
                .collect(),
            until_ms: parameters.until_ms,
            adopt: parameters.adopt,
            drill: parameters.drill,
        };
        frame::encode(LINEAGE_MAGIC, &message)
    }

    fn decode(bytes: &[u8]) -> Result<Lineage, String> {
        let message: wire::Lineage = frame::decode(LINEAGE_MAGIC, bytes)?;
        let predecessor =
            |stored: &wire::Predecessor| Ok((wire::uuid(&stored.cluster)?, stored.revision));
        let excluded = message.excluded_clusters.iter().map(|id| wire::uuid(id));
        Ok(Lineage {
            name: Some(message.name).filter(|name| !name.is_empty()),
            parent: message.parent.as_deref().map(wire::uuid).transpose()?,
            predecessors: message
                .predecessors
                .iter()
                .map(predecessor)
                .collect::<Result<_, String>>()?,
            parameters: RestoreParameters {
                cluster: message
                    .requested_cluster
                    .as_deref()
                    .map(wire::uuid)
                    .transpose()?,
                excluded: excluded.collect::<Result<_, _>>()?,
                until_ms: message.until_ms,
                adopt: message.adopt,
                drill: message.drill,
            },
        })
    }
}

impl Tier {
    /// Returns the newest version of `cluster`'s lineage.
    ///
    /// # Errors
    /// [`TierError::Damaged`] if it cannot be decoded. An older version is no substitute, because
    /// it may describe another restore.
    pub async fn lineage(&self, cluster: Uuid) -> Result<Option<Lineage>, TierError> {
        let prefix = keys::lineage_prefix(cluster);
        let Some(number) = self.highest_number(&prefix).await? else {
            return Ok(None);
        };
        let object = format!("{prefix}{number:020}");
        let bytes = self.store().read(&object, 0..FRAME_BYTES_MAX).await?;
        Lineage::decode(&bytes)
            .map(Some)
            .map_err(|detail| TierError::Damaged { object, detail })
    }

    /// Writes and verifies the next version of this cluster's lineage, unless it is unchanged.
    pub async fn put_lineage(&self, lineage: &Lineage) -> Result<(), TierError> {
        match self.lineage(self.cluster()).await {
            Ok(Some(stored)) if stored == *lineage => return Ok(()),
            Ok(_) | Err(TierError::Damaged { .. }) => {}
            Err(error) => return Err(error),
        }
        let prefix = keys::lineage_prefix(self.cluster());
        let number = self
            .highest_number(&prefix)
            .await?
            .unwrap_or(0)
            .saturating_add(1);
        let object = format!("{prefix}{number:020}");
        let bytes = lineage.encode();
        self.put(&object, bytes.clone()).await?;
        self.verify_by_read_back(&object, &bytes).await
    }

    pub(crate) async fn highest_number(&self, prefix: &str) -> Result<Option<u64>, TierError> {
        let listed = list_all(self.store(), prefix).await?;
        let number = |key: &String| keys::digits(key.strip_prefix(prefix)?, 20);
        Ok(listed.iter().filter_map(number).max())
    }
}
