//! Reports a restored cluster's holds. A hold keeps an older cluster from deleting objects that the
//! restored one still references.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use headwater_tier::{Tier, TierError, bucket};
use uuid::Uuid;

use super::{RestoreOptions, release};
use crate::runtime::findings::{Finding, FindingReason, Findings};
use crate::tier::BrokerTier;

/// The first interval between checks of the holds. A hold may stay for years, so the interval grows
/// up to [`CHECK_INTERVAL_MAX`].
const CHECK_INTERVAL_MIN: Duration = Duration::from_secs(2);
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(60);

/// Raises the finding `TIER_HOLDING` for each hold until that hold is released. Only a restore
/// places holds, so no new hold can appear, and the task returns once none is left.
pub(crate) async fn report_holds(tier: Arc<BrokerTier>, findings: Findings) {
    let mut held = None;
    let mut interval = CHECK_INTERVAL_MIN;
    loop {
        match held_clusters(&tier.tier, held.clone()).await {
            Ok(clusters) => {
                let current: Vec<Finding> = clusters
                    .iter()
                    .map(|cluster| finding(&tier, *cluster))
                    .collect();
                findings.resolve(|old| {
                    old.reason == FindingReason::TierHolding && !current.contains(old)
                });
                if current.is_empty() {
                    return;
                }
                current.into_iter().for_each(|new| findings.add(new));
                held = Some(clusters);
            }
            Err(error) => tracing::debug!(%error, "cannot list this cluster's holds"),
        }
        tokio::time::sleep(interval).await;
        interval = CHECK_INTERVAL_MAX.min(2 * interval);
    }
}

async fn held_clusters(tier: &Tier, known: Option<Vec<Uuid>>) -> Result<Vec<Uuid>, TierError> {
    let clusters = match known {
        Some(known) => known,
        None => bucket::clusters(tier.store()).await?,
    };
    let mut held = Vec::new();
    for cluster in clusters {
        if cluster != tier.cluster() && tier.is_hold_listed(cluster).await? {
            held.push(cluster);
        }
    }
    Ok(held)
}

fn finding(tier: &BrokerTier, held: Uuid) -> Finding {
    let options = RestoreOptions {
        credentials_dir: tier.settings.credentials_dir.clone(),
        ..RestoreOptions::new(&tier.url, PathBuf::new())
    };
    let command = release::release_command(&options, held, &tier.tier.cluster().to_string());
    let message = format!(
        "this cluster reads restored records from the objects under {held}/ and never deletes those, \
         so expired records and deleted topics remain in the bucket; its hold keeps that cluster \
         from deleting them"
    );
    let remedy = format!(
        "once that cluster is permanently gone, or this one no longer needs its records, run `{command}`"
    );
    Finding::new(FindingReason::TierHolding, held.to_string(), message).with_remedy(remedy)
}
