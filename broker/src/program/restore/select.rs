//! Selects the cluster to restore among those in a bucket, or explains why the user must choose.

use std::collections::BTreeSet;

use anyhow::{Context as _, bail, ensure};
use headwater_tier::Tier;
use headwater_tier::lineage::{Candidate, Choice, NoChoice, RestoreParameters, Search};
use headwater_tier::recovery::SourceMetadata;
use uuid::Uuid;

use super::RestoreOptions;
use crate::runtime::clock::format_timestamp;

/// Maximum number of clusters that an error message lists. On Kubernetes, the message must fit into
/// a status condition of the `Cluster` resource.
const CLUSTERS_LISTED_MAX: usize = 64;

/// The error of an optional restore that has nothing to restore. The new cluster may start empty.
#[derive(Debug, thiserror::Error)]
#[error("the bucket has no cluster of this name")]
pub(crate) struct FirstStart;

/// Selects the old cluster to restore from. `new_tier` is the tier of the new cluster, and
/// `requested_cluster` is the user's choice, if any.
pub(super) async fn select_cluster(
    new_tier: &Tier,
    url: &str,
    options: &RestoreOptions,
    requested_cluster: Option<Uuid>,
) -> anyhow::Result<(Uuid, Choice)> {
    let candidates = Candidate::read_all(new_tier)
        .await
        .with_context(|| format!("listing {url}"))?;
    let new_cluster = new_tier.cluster();
    ensure!(
        !candidates
            .iter()
            .any(|candidate| candidate.cluster == new_cluster && candidate.has_metadata),
        "the new cluster's id {new_cluster} is already in use in {url}; start again with an empty \
         data directory, and on Kubernetes without the Cluster's internal Secret"
    );
    let search = match &options.managed {
        Some(target) => target.search.clone(),
        None => Search {
            new_cluster,
            parameters: RestoreParameters {
                cluster: requested_cluster,
                excluded: BTreeSet::new(),
                until_ms: options.until_ms,
                adopt: options.adopt,
                drill: options.drill,
            },
            ..Search::default()
        },
    };
    let choice = match search.choose(&candidates) {
        Ok(choice) => choice,
        Err(_) if candidates.is_empty() => bail!(
            "there is no cluster in {url}: check --from, which is the old cluster's tier.url with its prefix"
        ),
        Err(reason) => {
            let list = format_candidates(new_tier, &candidates).await;
            bail!("{}:\n{list}", explain(&reason, &search, url))
        }
    };
    let Some(source) = choice.lineage.parent else {
        new_tier
            .put_lineage(&choice.lineage)
            .await
            .with_context(|| format!("writing the cluster's name to {url}"))?;
        bail!(FirstStart);
    };
    Ok((source, choice))
}

fn explain(reason: &NoChoice, search: &Search, url: &str) -> String {
    match reason {
        NoChoice::NotFound(cluster) => {
            format!("there is no cluster {cluster} in {url}; choose one with --cluster")
        }
        NoChoice::Adopted { cluster, adopter } => {
            format!("cluster {cluster} was adopted by cluster {adopter}: restore that one")
        }
        NoChoice::NothingRestorable => match search.parameters.cluster {
            Some(cluster) if search.parameters.excluded.is_empty() => format!(
                "cluster {cluster} has no metadata snapshot and no topic in {url}: there is nothing to restore"
            ),
            _ => format!("nothing in {url} can be restored"),
        },
        NoChoice::Ambiguous(clusters) if search.name.is_some() => {
            let ids: Vec<String> = clusters
                .iter()
                .take(CLUSTERS_LISTED_MAX)
                .map(Uuid::to_string)
                .collect();
            format!(
                "each of the clusters {} in {url} may have records that the others lack; list all \
                 but one in spec.restoreFrom.exclude",
                ids.join(", ")
            )
        }
        NoChoice::Ambiguous(_) => {
            format!("there are several clusters in {url}; choose one with --cluster")
        }
        NoChoice::Unnamed => format!(
            "{url} has a cluster without a name, which may be this one; restore it with \
             spec.restoreFrom.clusterId, or start empty with another spec.tier.prefix"
        ),
    }
}

/// Formats one line per cluster.
async fn format_candidates(tier: &Tier, candidates: &[Candidate]) -> String {
    let mut lines = Vec::new();
    for candidate in candidates.iter().take(CLUSTERS_LISTED_MAX) {
        let mut facts = vec![describe_metadata(tier, candidate.cluster).await];
        facts.extend(candidate.name().map(|name| format!("named {name}")));
        facts.extend(
            candidate
                .parent()
                .map(|parent| format!("restored from {parent}")),
        );
        facts.extend(candidate.is_drill().then(|| "a drill".to_owned()));
        facts.extend(
            candidate
                .is_lineage_damaged
                .then(|| "name and ancestry damaged".to_owned()),
        );
        let successor = candidates.iter().find(|other| other.succeeds(candidate));
        facts.extend(
            match (&candidate.adopter, successor, candidate.holders.first()) {
                (Some(adopter), ..) => Some(format!("adopted by {adopter}")),
                (None, Some(successor), _) => Some(format!("succeeded by {}", successor.cluster)),
                (None, None, holder) => holder.map(|holder| format!("held by {holder}")),
            },
        );
        lines.push(format!("  {}: {}", candidate.cluster, facts.join(", ")));
    }
    if let more @ 1.. = candidates.len().saturating_sub(CLUSTERS_LISTED_MAX) {
        lines.push(format!("  and {more} more"));
    }
    lines.join("\n")
}

async fn describe_metadata(tier: &Tier, cluster: Uuid) -> String {
    let source = match SourceMetadata::find(tier.store(), cluster).await {
        Ok(Some(source)) => source,
        Ok(None) => return "no snapshot, no topics".to_owned(),
        Err(error) => return error.to_string(),
    };
    let snapshot = match source.snapshot {
        None => "no snapshot".to_owned(),
        Some(snapshot) => {
            let revision = snapshot.revision;
            match snapshot.written_ms {
                None => format!("newest snapshot at revision {revision}"),
                Some(ms) => format!(
                    "newest snapshot {} at revision {revision}",
                    format_timestamp(ms)
                ),
            }
        }
    };
    format!("{} topics, {snapshot}", source.image.topics().count())
}
