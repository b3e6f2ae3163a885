//! Releases a hold. A cluster restored from a tier places a hold on the old cluster's objects to
//! stop their deletion. After the release, the old cluster may again delete objects that only the
//! new cluster references.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use headwater_settings::shell_word;
use headwater_tier::Tier;
use uuid::Uuid;

use super::{CACHE, RestoreOptions, open_store};

/// Identifies the hold to release.
pub struct ReleaseOptions {
    /// The old cluster's `tier.url`.
    pub from: String,
    /// Directory with credential files, like the setting `tier.credentials_dir`.
    pub credentials_dir: Option<PathBuf>,
    /// The cluster whose objects are held.
    pub cluster: Uuid,
    /// The cluster that was restored from them.
    pub holder: Uuid,
}

/// Releases a hold. Must run within a Tokio runtime.
///
/// # Errors
/// If a store request fails, or there is no such hold. The message then lists the existing holds.
pub async fn release_hold(options: ReleaseOptions) -> anyhow::Result<()> {
    let ReleaseOptions {
        from,
        credentials_dir,
        cluster,
        holder,
    } = options;
    let store = open_store(&from, credentials_dir.as_deref(), Path::new("")).await?;
    let tier = Tier::new(store, cluster, CACHE);
    let released = tier
        .release_hold(cluster, holder)
        .await
        .with_context(|| format!("releasing the hold of cluster {holder}"))?;
    if released {
        return Ok(());
    }
    let holds = tier.holds(cluster).await;
    let holds = holds.with_context(|| format!("listing the holds on cluster {cluster}"))?;
    let holders: Vec<&str> = holds.iter().map(|hold| hold.holder.as_str()).collect();
    if holders.is_empty() {
        bail!("there is no hold on the objects of cluster {cluster}")
    } else {
        bail!(
            "cluster {holder} does not hold the objects of cluster {cluster}; holders: {}",
            holders.join(", ")
        )
    }
}

/// Returns the command that releases a hold.
pub(super) fn release_command(options: &RestoreOptions, cluster: Uuid, holder: &str) -> String {
    let mut command = format!(
        "headwater tier release --from {}",
        shell_word(&options.from)
    );
    if let Some(dir) = &options.credentials_dir {
        let dir = dir.display().to_string();
        command.push_str(&format!(" --credentials-dir {}", shell_word(&dir)));
    }
    command.push_str(&format!(" --cluster {cluster} --holder {holder}"));
    command
}
