//! A restore or a recovery leaves the groups' offsets in a file. This module commits them at the
//! first start.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use anyhow::Context as _;
use headwater_core::group::{GroupOffsets, Response, RestoredOffsets};
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::Image;
use headwater_log::{Disk, PartitionKey};
use headwater_record::Offset;
use tokio::time::{Instant, sleep};

use crate::facade::Broker;
use crate::group::{Groups, list_groups};
use crate::runtime::auth::Principal;
use crate::storage::partition::registry::Registry;

const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Maximum wait for a partition to load. After a recovery, one damaged partition must not keep the
/// broker from serving the others.
const LOAD_TIMEOUT: Duration = Duration::from_secs(60);

/// Commits the offsets left by a restore or a recovery, before any client connects.
pub(super) async fn commit_restored_offsets(
    broker: &Broker,
    coordinators: &Groups,
    registry: &Registry,
    disk: &dyn Disk,
) -> anyhow::Result<()> {
    let image = broker.image();
    let file = RestoredOffsets::FILE;
    let restored = RestoredOffsets::read(disk, &image);
    let Some(mut restored) = restored.with_context(|| format!("reading {file}"))? else {
        return Ok(());
    };
    let logs = wait_for_logs(&image, registry).await;
    let mut stored = Vec::new();
    let deadline = Instant::now() + LOAD_TIMEOUT;
    let coordinator_count = image.groups_topic().map_or(0, |_| GROUPS_TOPIC_PARTITIONS);
    for partition in (0..coordinator_count).map(PartitionIdx) {
        loop {
            if let Some(groups) = list_groups(coordinators, partition, |it| it).await {
                break stored.extend(groups.iter().map(GroupOffsets::from));
            }
            if Instant::now() >= deadline {
                tracing::error!(
                    partition = partition.0,
                    "a group coordinator does not load, so its offsets are not restored"
                );
                break restored
                    .groups
                    .retain(|group| group.key.partition(coordinator_count) != partition);
            }
            sleep(RETRY_INTERVAL).await;
        }
    }
    let groups = restored.into_commits(stored, &logs);
    let count = groups.len();
    coordinators.set_restoring(true);
    for (key, commit) in groups.into_iter().map(GroupOffsets::into_request) {
        loop {
            let committed = broker
                .group_request(&Principal::local(), &key, commit.clone())
                .await;
            match committed {
                Ok(Response::Partitions(_)) => break,
                Err(error) if error.reason().retry_after().is_some() => {
                    tracing::info!(%error, group = key.as_str(), "retrying the commit of restored offsets");
                    sleep(RETRY_INTERVAL).await;
                }
                other => {
                    drop(other.with_context(|| format!("restoring the offsets of group {key}"))?)
                }
            }
        }
    }
    coordinators.set_restoring(false);
    tracing::info!(groups = count, "restored the group offsets");
    RestoredOffsets::remove(disk).with_context(|| format!("removing {file}"))
}

/// Waits for the logs to open, and returns each one's range of offsets, including those that are
/// only in the tier.
async fn wait_for_logs(
    image: &Image,
    registry: &Registry,
) -> BTreeMap<PartitionKey, Range<Offset>> {
    let mut logs = BTreeMap::new();
    let deadline = Instant::now() + LOAD_TIMEOUT;
    for topic in image.topics() {
        for (key, partition) in topic.keyed_partitions() {
            let Some(handle) = registry.get(key) else {
                continue;
            };
            handle.publisher.wait_opened().await;
            // Wait until the partition's leader serves requests. By then the leader has replaced
            // any local records that conflict with the tier.
            let is_pending = || {
                handle
                    .published()
                    .is_some_and(|state| state.serving_epoch.is_none())
            };
            while topic.min_in_sync() == 1 && is_pending() && Instant::now() < deadline {
                sleep(RETRY_INTERVAL).await;
            }
            if let Some(state) = handle.published() {
                let start = state.view.log_start();
                let end = state.view.end();
                logs.insert(
                    key,
                    partition
                        .tier
                        .map_or(start..end, |head| start.max(head.start)..end.max(head.end)),
                );
            }
        }
    }
    logs
}
