//! Runs the backups of committed offsets to the tier.

use std::sync::Arc;

use futures::future::BoxFuture;
use headwater_core::group::GroupOffsets;
use headwater_tier::{GroupListings, OffsetBackups};
use tokio::time::{MissedTickBehavior, interval, timeout};

use super::coordinators::Groups;
use super::lag::list_local_groups;
use super::parts::MonitorParts;
use crate::peer::fan_out::RemoteBrokers;
use crate::runtime::limits::GROUP_BACKUP_TIMEOUT;

/// Runs until it is dropped, or returns at once if there is no tier.
pub fn run_backups(coordinators: Arc<Groups>, parts: Arc<MonitorParts>) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let Some(tier) = &parts.tier else { return };
        // The recovery point is the time within which data must reach the tier. A backup of offsets
        // is usable only once the records written before it are uploaded, and that can take half of
        // the recovery point. So that the backups fit into the other half, back up at least four
        // times per recovery point.
        let period = tier.settings.snapshot_interval;
        let mut rounds = interval(
            tier.settings
                .recovery_point
                .map_or(period, |point| period.min(point / 4)),
        );
        rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut backups = OffsetBackups::default();
        let remote = RemoteBrokers {
            metadata: &parts.metadata,
            forwarding: parts.forwarding.as_deref(),
        };
        let set_pending = |is_pending| {
            let now_ms = parts.clock.now().monotonic_ms;
            tier.state.set_offsets_pending(is_pending, now_ms);
        };
        loop {
            rounds.tick().await;
            let mut listings: GroupListings =
                list_local_groups(&coordinators, &parts, |it| GroupOffsets::from(&it)).await;
            backups.select(
                &mut listings,
                &parts.metadata.image(),
                parts.metadata.own_id(),
            );
            set_pending(backups.has_changes(&listings));
            if listings.is_empty() {
                continue;
            }
            let log_ends = remote.all_log_ends(&*parts.replicas).await;
            let image = parts.metadata.image();
            let now = parts.clock.now();
            // Skip the backup if this broker has no lease, because another broker may already be
            // the coordinator. Also skip it if the cluster no longer owns the tier.
            if tier.state.has_lost_ownership() || !parts.session.has_lease(now.monotonic_ms) {
                continue;
            }
            let write = backups.write(&tier.tier, &image, listings, log_ends, now.wall_ms);
            // Store failures are reported as tier findings.
            match timeout(GROUP_BACKUP_TIMEOUT, write).await {
                Ok(Ok(())) => set_pending(false),
                Ok(Err(error)) => {
                    tracing::debug!(%error, "cannot back up group offsets to the tier")
                }
                Err(_) => tracing::debug!("the backup of group offsets has timed out"),
            }
        }
    })
}
