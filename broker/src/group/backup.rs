//! Backs up committed offsets to the tier.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_core::group::{GroupDescription, GroupOffsets};
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_tier::bucket::Snapshot;
use tokio::time::{Instant, timeout};

use super::parts::MonitorParts;
use crate::runtime::limits::GROUP_BACKUP_TIMEOUT;

/// The file in which a restore saves the committed offsets, so that the broker can commit them when
/// it first starts.
pub(crate) const RESTORED_OFFSETS_FILE: &str = "restored-groups";

/// The time and content of the last backup of each local coordinator.
#[derive(Default)]
pub(super) struct Backup {
    written: BTreeMap<u32, (Instant, Bytes)>,
}

impl Backup {
    /// Writes each coordinator's offsets if they have changed, at most once per snapshot interval.
    pub(super) async fn write(&mut self, parts: &MonitorParts, groups: &[GroupDescription]) {
        let Some(tier) = parts
            .tier
            .as_ref()
            .filter(|tier| !tier.state.has_lost_ownership())
        else {
            return;
        };
        // Without a lease, another broker may already be the coordinator, and only the current
        // coordinator may write the backup.
        if !parts.session.has_lease(parts.clock.now().monotonic_ms) {
            return;
        }
        let image = parts.metadata.image();
        let is_leader_of = |partition: u32| {
            let topic = image.groups_topic();
            let key = topic.map(|topic| topic.partition(PartitionIdx(partition)));
            let partition = key.and_then(|key| image.partition(key));
            partition.is_some_and(|partition| partition.leader == Some(parts.metadata.own_id()))
        };
        self.written.retain(|&partition, _| is_leader_of(partition));
        let mut coordinators: BTreeMap<u32, Vec<GroupOffsets>> = BTreeMap::new();
        for group in groups {
            let partition = group.summary.key.partition(GROUPS_TOPIC_PARTITIONS);
            coordinators
                .entry(partition.0)
                .or_default()
                .push(group.into());
        }
        // Also back up a coordinator whose last group was deleted.
        for partition in self.written.keys() {
            coordinators.entry(*partition).or_default();
        }
        coordinators.retain(|&partition, _| is_leader_of(partition));
        for (partition, offsets) in coordinators {
            let bytes = Bytes::from(GroupOffsets::encode(&offsets));
            let is_due = self.written.get(&partition).is_none_or(|(at, written)| {
                at.elapsed() >= tier.settings.snapshot_interval && *written != bytes
            });
            if !is_due {
                continue;
            }
            let snapshot = Snapshot {
                revision: parts.clock.now().wall_ms.unsigned_abs(),
                image: bytes.clone(),
            };
            let put = tier.tier.put_offset_snapshot(partition, &snapshot);
            match timeout(GROUP_BACKUP_TIMEOUT, put).await {
                Ok(Ok(())) => drop(self.written.insert(partition, (Instant::now(), bytes))),
                // Store failures are reported as tier findings.
                Ok(Err(error)) => {
                    tracing::debug!(%error, partition, "cannot back up group offsets to the tier")
                }
                Err(_) => return,
            }
        }
    }
}
