//! Stops the old cluster from deleting objects that the new one references: with a fence if they
//! are adopted, otherwise with a hold.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use headwater_tier::limits::ADOPT_WAIT_MS;
use headwater_tier::recovery::{BucketScan, RestorePlan};
use headwater_tier::{TierError, VerifyDepth};
use tokio::time::Instant;
use uuid::Uuid;

use super::directory::Directory;
use super::{Progress, Restore, Step, release};

/// Maximum length of the chain of adoptions to follow: an adopter may itself have been adopted.
const ADOPTIONS_FOLLOWED_MAX: usize = 64;

/// Maximum time for a new hold to appear in the store's listing.
const HOLD_LISTING_TIMEOUT: Duration = Duration::from_secs(60);

/// Interval between checks of the listing.
const HOLD_LISTING_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A bucket scan whose objects are protected from deletion.
pub(super) struct ProtectedScan {
    /// The new broker's directory, marked as unfinished.
    pub(super) directory: Directory,
    pub(super) plan: RestorePlan,
    /// Clusters that delete nothing while the new cluster's hold exists.
    pub(super) held_clusters: Vec<Uuid>,
}

impl Restore {
    /// Writes the fence, waits until the old cluster must have seen it or stopped, and scans the
    /// bucket.
    pub(super) async fn fence_and_scan(&self, depth: VerifyDepth) -> anyhow::Result<ProtectedScan> {
        let plan = self.plan(None).await?;
        self.check_may_adopt(&plan.scan).await?;
        let directory = self.begin_directory()?;
        self.stop_if_requested(Step::Fence)?;
        let cluster = self.old_tier.cluster();
        match self.new_tier.put_fence(cluster).await {
            Err(TierError::Fenced { adopter: by }) => {
                bail!("cluster {cluster} was adopted by cluster {by}: restore that one")
            }
            put => put.with_context(|| format!("fencing cluster {cluster}"))?,
        }
        // Check for holds again after writing the fence. A concurrent restore checks for a fence
        // after writing its hold, so at least one of the two sees the other.
        self.check_no_other_holds().await?;
        let holds = self.hold_all(&plan.scan).await?;
        self.wait_after_fence().await;
        let plan = self.plan(Some(depth)).await?;
        Ok(ProtectedScan {
            directory,
            plan,
            held_clusters: holds.into_iter().collect(),
        })
    }

    /// Places a hold on the old cluster's objects and scans the bucket.
    pub(super) async fn hold_and_scan(&self, depth: VerifyDepth) -> anyhow::Result<ProtectedScan> {
        let directory = self.begin_directory()?;
        self.stop_if_requested(Step::Hold)?;
        let cluster = self.old_tier.cluster();
        self.place_hold(cluster).await?;
        if let Some(by) = self.old_tier.fenced_by(cluster).await? {
            self.new_tier
                .release_hold(cluster, self.new_tier.cluster())
                .await
                .with_context(|| format!("releasing the hold on cluster {cluster}"))?;
            bail!("cluster {cluster} was adopted by cluster {by}: restore that one");
        }
        let mut holds = BTreeSet::from([cluster]);
        loop {
            let plan = self.plan(Some(depth)).await?;
            // If the old cluster was itself restored, its manifests may reference objects of a
            // third cluster. If the scan led to a new hold, scan again, because those objects were
            // not yet protected during this scan.
            let before = holds.len();
            holds.extend(self.hold_all(&plan.scan).await?);
            if holds.len() == before {
                return Ok(ProtectedScan {
                    directory,
                    plan,
                    held_clusters: holds.into_iter().collect(),
                });
            }
        }
    }

    /// Checks that the old cluster's objects can be adopted.
    pub(super) async fn check_may_adopt(&self, scan: &BucketScan) -> anyhow::Result<()> {
        if let Some(object) = scan.first_unreadable() {
            bail!(
                "cluster {} cannot be adopted: {object} is missing or damaged, and the objects \
                 that it references would be deleted; recover it from the bucket's versions, or \
                 restore without --adopt, which deletes none of that cluster's objects",
                self.old_tier.cluster()
            );
        }
        self.check_no_other_holds().await
    }

    /// Fails if another cluster holds the objects: the adopter would delete objects that the holder
    /// references.
    async fn check_no_other_holds(&self) -> anyhow::Result<()> {
        let old = self.old_tier.cluster();
        let new_cluster_id = self.new_tier.cluster().to_string();
        let holds = self.old_tier.holds(old).await;
        let holds = holds.with_context(|| format!("listing the holds on cluster {old}"))?;
        let others: Vec<String> = holds
            .into_iter()
            .map(|hold| hold.holder)
            .filter(|holder| *holder != new_cluster_id)
            .collect();
        ensure!(
            others.is_empty(),
            "cluster {old} cannot be adopted: it is held by {}, which was restored from it and would lose records; if \
             that cluster is not needed any more: {}; or restore without --adopt",
            others.join(", "),
            release::release_command(
                &self.options,
                old,
                others.first().map_or("", String::as_str)
            )
        );
        Ok(())
    }

    /// Places a hold on every cluster that could delete the scanned objects, and returns those
    /// clusters.
    async fn hold_all(&self, scan: &BucketScan) -> anyhow::Result<BTreeSet<Uuid>> {
        let mut held = BTreeSet::new();
        for origin in scan.origins() {
            if let Some(cluster) = self.current_owner(origin).await?
                && cluster != self.new_tier.cluster()
                && held.insert(cluster)
            {
                self.place_hold(cluster).await?;
            }
        }
        Ok(held)
    }

    /// Returns the cluster that may delete `origin`'s objects: `origin` itself, or the last cluster
    /// in its chain of adopters. Returns `None` if a fence is unreadable.
    async fn current_owner(&self, origin: Uuid) -> anyhow::Result<Option<Uuid>> {
        let mut cluster = origin;
        for _ in 0..ADOPTIONS_FOLLOWED_MAX {
            let fenced_by = self.old_tier.fenced_by(cluster).await;
            match fenced_by.with_context(|| format!("checking for a fence on cluster {cluster}"))? {
                None => return Ok(Some(cluster)),
                Some(by) => match by.parse() {
                    Ok(by) => cluster = by,
                    Err(_) => return Ok(None),
                },
            }
        }
        bail!("the chain of adoptions that starts at cluster {origin} is too long or cyclic")
    }

    /// Writes a hold and waits until it appears in a listing, which is how the old cluster finds
    /// it.
    async fn place_hold(&self, cluster: Uuid) -> anyhow::Result<()> {
        let context = || format!("placing a hold on the objects of cluster {cluster}");
        self.new_tier
            .put_hold(cluster)
            .await
            .with_context(context)?;
        let deadline = Instant::now() + HOLD_LISTING_TIMEOUT;
        while !self
            .new_tier
            .is_hold_listed(cluster)
            .await
            .with_context(context)?
        {
            ensure!(
                Instant::now() < deadline,
                "the store does not list the hold on cluster {cluster} {} s after it was \
                 written, so that cluster would not see it; run the same command again later",
                HOLD_LISTING_TIMEOUT.as_secs()
            );
            tokio::time::sleep(HOLD_LISTING_POLL_INTERVAL).await;
        }
        Ok(())
    }

    async fn wait_after_fence(&self) {
        let wait = Duration::from_millis(ADOPT_WAIT_MS);
        let wait = self.options.testing.adopt_wait.unwrap_or(wait);
        let deadline = Instant::now() + wait;
        loop {
            let remaining = deadline.saturating_duration_since(Instant::now());
            (self.options.progress)(Progress::WaitingAfterFence { remaining });
            if remaining.is_zero() {
                return;
            }
            tokio::time::sleep(remaining.min(Duration::from_secs(1))).await;
        }
    }
}
