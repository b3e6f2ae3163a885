//! A bucket may hold several clusters. This module reads the facts about each one that are needed
//! to choose which to restore.

use uuid::Uuid;

use super::Lineage;
use crate::error::TierError;
use crate::tier::Tier;
use crate::{bucket, keys};

/// A cluster in a bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Candidate {
    pub cluster: Uuid,
    /// The cluster's name and ancestry. `None` if that object is damaged or missing.
    pub lineage: Option<Lineage>,
    pub is_lineage_damaged: bool,
    /// The revision of its newest snapshot, even of a damaged one.
    pub revision: Option<u64>,
    /// Whether it has a snapshot or a topic object. An unfinished restore has neither.
    pub has_metadata: bool,
    pub adopter: Option<String>,
    pub holders: Vec<Uuid>,
}

impl Candidate {
    /// Reads every cluster in the bucket of `tier`.
    pub async fn read_all(tier: &Tier) -> Result<Vec<Candidate>, TierError> {
        let mut candidates = Vec::new();
        for cluster in bucket::clusters(tier.store()).await? {
            candidates.push(Candidate::read(tier, cluster).await?);
        }
        Ok(candidates)
    }

    async fn read(tier: &Tier, cluster: Uuid) -> Result<Candidate, TierError> {
        let (lineage, is_lineage_damaged) = match tier.lineage(cluster).await {
            Err(TierError::Damaged { .. }) => (None, true),
            lineage => (lineage?, false),
        };
        let revision = tier.highest_number(&format!("{cluster}/metadata/")).await?;
        let has_metadata = revision.is_some() || {
            let topics = bucket::topics(tier.store(), cluster).await?;
            topics
                .iter()
                .any(|(_, newest)| newest.value.is_some() || !newest.skipped.is_empty())
        };
        let holds = tier.holds(cluster).await?;
        Ok(Candidate {
            cluster,
            lineage,
            is_lineage_damaged,
            revision,
            has_metadata,
            adopter: tier.fenced_by(cluster).await?,
            holders: holds
                .iter()
                .filter_map(|hold| keys::uuid(&hold.holder))
                .collect(),
        })
    }

    pub fn name(&self) -> Option<&str> {
        self.lineage.as_ref()?.name.as_deref()
    }

    pub fn parent(&self) -> Option<Uuid> {
        self.lineage.as_ref()?.parent
    }

    pub fn is_drill(&self) -> bool {
        self.lineage
            .as_ref()
            .is_some_and(|lineage| lineage.parameters.drill)
    }

    /// Whether this cluster was restored from `other`. Older versions did not record a cluster's
    /// parent. But a restore also writes a marker (a hold or a fence) that keeps the old cluster
    /// from deleting its objects. So such a marker from this cluster on `other` counts as evidence
    /// too.
    pub(super) fn descends_from(&self, other: &Candidate) -> bool {
        self.parent() == Some(other.cluster)
            || self
                .lineage
                .as_ref()
                .is_some_and(|lineage| lineage.predecessors.contains_key(&other.cluster))
            || other.holders.contains(&self.cluster)
            || other.adopter == Some(self.cluster.to_string())
    }

    /// Whether this cluster has replaced `other`, and `other` has written no snapshot since. This
    /// cluster must also have written a snapshot of its own, because until then the bucket may have
    /// only some of its topics.
    pub fn succeeds(&self, other: &Candidate) -> bool {
        let seen = self
            .lineage
            .as_ref()
            .and_then(|lineage| lineage.predecessors.get(&other.cluster));
        self.revision.is_some() && seen.is_some_and(|seen| other.revision <= *seen)
    }
}
