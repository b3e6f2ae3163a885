//! Committed offsets on their way into the tier, and back from there into a cluster that was restored.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::Context as _;
use bytes::Bytes;
use headwater_core::group::{Answer, GroupDescription, GroupOffsets, Request};
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_tier::bucket::Snapshot;
use tokio::time::{Instant, timeout};

use crate::auth::Principal;
use crate::facade::Broker;
use crate::limits::GROUP_BACKUP_TIMEOUT;

/// Where a restore leaves the offsets for the first start.
pub(crate) const RESTORED: &str = "restored-groups";

/// What the tier has of each coordinator here.
#[derive(Default)]
pub(super) struct Backup {
    written: BTreeMap<u32, (Instant, Bytes)>,
}

impl Backup {
    /// Writes what has changed, each coordinator's at most once in a while.
    pub(super) async fn write(&mut self, broker: &Broker, groups: &[GroupDescription]) {
        let Some(tier) = broker
            .tier
            .as_ref()
            .filter(|tier| !tier.state.is_given_up())
        else {
            return;
        };
        // What another broker coordinates by now is for that one to write; and this one may not know yet.
        if !broker.session.has_lease(broker.clock.now().monotonic_ms) {
            return;
        }
        let image = broker.image();
        let leads = |partition: u32| {
            let topic = image.groups_topic();
            let key = topic.map(|topic| topic.partition(PartitionIdx(partition)));
            let partition = key.and_then(|key| image.partition(key));
            partition.is_some_and(|partition| partition.leader == Some(broker.identity.broker_id))
        };
        self.written.retain(|&partition, _| leads(partition));
        let mut coordinators: BTreeMap<u32, Vec<GroupOffsets>> = BTreeMap::new();
        for group in groups {
            let partition = group.summary.key.partition(GROUPS_TOPIC_PARTITIONS);
            coordinators
                .entry(partition.0)
                .or_default()
                .push(group.into());
        }
        // Of a coordinator whose last group has gone, too.
        for partition in self.written.keys() {
            coordinators.entry(*partition).or_default();
        }
        coordinators.retain(|&partition, _| leads(partition));
        for (partition, offsets) in coordinators {
            let bytes = Bytes::from(GroupOffsets::encode(&offsets));
            let is_due = self.written.get(&partition).is_none_or(|(at, written)| {
                at.elapsed() >= tier.settings.snapshot_interval && *written != bytes
            });
            if !is_due {
                continue;
            }
            let snapshot = Snapshot {
                revision: broker.clock.now().wall_ms.unsigned_abs(),
                image: bytes.clone(),
            };
            let put = tier.tier.put_groups(partition, &snapshot);
            match timeout(GROUP_BACKUP_TIMEOUT, put).await {
                Ok(Ok(())) => drop(self.written.insert(partition, (Instant::now(), bytes))),
                // What ails the store is a finding of the tier.
                Ok(Err(error)) => {
                    tracing::debug!(%error, partition, "offsets are not in the tier yet")
                }
                Err(_) => return,
            }
        }
    }
}

/// Commits the offsets that a restore has left, before any client is there.
pub(crate) async fn take_restored(broker: &Broker) -> anyhow::Result<()> {
    let path = broker.settings.data_dir.join(RESTORED);
    let Some(bytes) = read(&path)? else {
        return Ok(());
    };
    let shown = path.display();
    let groups = GroupOffsets::decode(&bytes).with_context(|| format!("reading {shown}"))?;
    let count = groups.len();
    broker.groups.is_restoring.store(true, Ordering::Release);
    for GroupOffsets { key, offsets } in groups {
        let commit = Request::Commit { by: None, offsets };
        loop {
            let committed = broker
                .ask_group(&Principal::operator(), &key, commit.clone())
                .await;
            match committed {
                Ok(Answer::Partitions(_)) => break,
                Err(error) if error.reason().retry_after().is_some() => {
                    tracing::info!(%error, group = key.as_str(), "its offsets are committed again");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
                other => {
                    drop(other.with_context(|| format!("restoring the offsets of group {key}"))?)
                }
            }
        }
    }
    broker.groups.is_restoring.store(false, Ordering::Release);
    tracing::info!(groups = count, "the offsets of groups are restored");
    std::fs::remove_file(&path).with_context(|| format!("removing {shown}"))
}

fn read(path: &Path) -> anyhow::Result<Option<Vec<u8>>> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| format!("reading {}", path.display())),
    }
}
