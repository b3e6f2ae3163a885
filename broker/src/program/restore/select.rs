//! Selects the cluster to restore among those in a bucket.

use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use headwater_tier::{Store, Tier, bucket};
use uuid::Uuid;

use super::{CACHE, SourceMetadata};
use crate::runtime::clock::format_timestamp;

/// Selects the cluster to restore. `requested_cluster` is the user's choice.
///
/// A cluster that another one has adopted is fenced and cannot be restored. The exception is a
/// fence written by `resumed_cluster`, the new cluster of the unfinished restore that is being
/// resumed.
pub(super) async fn select_cluster(
    store: &Arc<dyn Store>,
    url: &str,
    requested_cluster: Option<Uuid>,
    resumed_cluster: Option<Uuid>,
) -> anyhow::Result<Uuid> {
    let clusters = bucket::clusters(&**store)
        .await
        .with_context(|| format!("listing {url}"))?;
    ensure!(
        !clusters.is_empty(),
        "there is no cluster in {url}: check --from, which is the old cluster's tier.url with its prefix"
    );
    let mut clusters_in_bucket = Vec::new();
    for cluster in clusters {
        if requested_cluster.is_none_or(|requested_cluster| requested_cluster == cluster) {
            clusters_in_bucket.push(Candidate::read(store, cluster).await?);
        }
    }
    if let Some(requested_cluster) = requested_cluster {
        let Some(candidate) = clusters_in_bucket.first() else {
            bail!(
                "there is no cluster {requested_cluster} in {url}; omit --cluster to list the clusters"
            );
        };
        if let Some(adopter) = candidate.other_adopter(resumed_cluster) {
            bail!("cluster {requested_cluster} was adopted by cluster {adopter}: restore that one");
        }
        ensure!(
            candidate.is_restorable(),
            "cluster {requested_cluster} has no metadata snapshot and no topic in {url}: there is nothing to restore"
        );
        return Ok(requested_cluster);
    }
    let mut candidates = clusters_in_bucket.iter().filter(|candidate| {
        candidate.is_restorable() && candidate.other_adopter(resumed_cluster).is_none()
    });
    match (candidates.next(), candidates.next()) {
        (Some(one), None) => Ok(one.cluster),
        (None, _) => bail!(
            "nothing in {url} can be restored:\n{}",
            format_candidates(&clusters_in_bucket)
        ),
        (Some(_), Some(_)) => bail!(
            "there are several clusters in {url}; choose one with --cluster:\n{}",
            format_candidates(&clusters_in_bucket)
        ),
    }
}

/// A cluster in a bucket.
struct Candidate {
    cluster: Uuid,
    fenced_by: Option<String>,
    source: Option<SourceMetadata>,
}

impl Candidate {
    async fn read(store: &Arc<dyn Store>, cluster: Uuid) -> anyhow::Result<Candidate> {
        let tier = Tier::new(store.clone(), cluster, CACHE);
        let fenced_by = tier.fenced_by(cluster).await;
        Ok(Candidate {
            cluster,
            fenced_by: fenced_by
                .with_context(|| format!("checking for a fence on cluster {cluster}"))?,
            source: SourceMetadata::find(&**store, cluster).await?,
        })
    }

    fn other_adopter(&self, own_cluster: Option<Uuid>) -> Option<&String> {
        let own_cluster = own_cluster.map(|it| it.to_string());
        self.fenced_by
            .as_ref()
            .filter(|it| Some(*it) != own_cluster.as_ref())
    }

    fn is_restorable(&self) -> bool {
        self.source.is_some()
    }
}

/// Formats one line per cluster.
fn format_candidates(candidates: &[Candidate]) -> String {
    let line = |candidate: &Candidate| {
        let Candidate {
            cluster,
            fenced_by,
            source,
        } = candidate;
        let adopted = fenced_by
            .as_ref()
            .map_or_else(String::new, |by| format!(", adopted by {by}"));
        match source {
            None => format!("  {cluster}: no snapshot, no topics{adopted}"),
            Some(source) => {
                let topics = source.image.topics().count();
                let snapshot = match source.snapshot {
                    None => "no snapshot".to_owned(),
                    Some((revision, None)) => format!("newest snapshot at revision {revision}"),
                    Some((revision, Some(ms))) => {
                        format!(
                            "newest snapshot {} at revision {revision}",
                            format_timestamp(ms)
                        )
                    }
                };
                format!("  {cluster}: {topics} topics, {snapshot}{adopted}")
            }
        }
    };
    candidates.iter().map(line).collect::<Vec<_>>().join("\n")
}
