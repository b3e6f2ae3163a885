//! Records a running cluster's name in its lineage, the object in the bucket that holds its name
//! and ancestry. That object may be missing if the cluster was created before lineages existed, or
//! before it had a tier.

use anyhow::Context as _;
use headwater_tier::lineage::Lineage;
use headwater_tier::{Tier, TierError};
use uuid::Uuid;

use super::{CACHE, open_store};
use crate::config::Settings;

/// Stores the name from `declared` in the cluster's lineage, and returns the result. The other
/// fields of `declared` are used only if the bucket has no readable lineage.
pub(crate) async fn name_cluster(
    settings: &Settings,
    cluster: Uuid,
    declared: Lineage,
) -> anyhow::Result<Lineage> {
    let tier = settings.tier.as_ref().context("tier.url is not set")?;
    let store = open_store(
        &tier.url,
        tier.credentials_dir.as_deref(),
        &settings.data_dir,
    )
    .await?;
    let tier = Tier::new(store, cluster, CACHE);
    let lineage = match tier.lineage(cluster).await {
        Ok(Some(stored)) if stored.name == declared.name => return Ok(stored),
        Ok(Some(stored)) => Lineage {
            name: declared.name,
            ..stored
        },
        Ok(None) | Err(TierError::Damaged { .. }) => declared,
        Err(error) => return Err(error.into()),
    };
    tier.put_lineage(&lineage).await?;
    Ok(lineage)
}
