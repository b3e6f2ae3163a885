//! Backs up committed offsets to the tier.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_core::group::{GroupDescription, GroupOffsets, coordinator_of};
use headwater_core::ids::PartitionIdx;
use headwater_tier::bucket::Snapshot;
use tokio::time::{Instant, timeout};

use super::parts::MonitorParts;
use crate::runtime::limits::GROUP_BACKUP_TIMEOUT;

/// The file in which a restore saves the committed offsets, so that the broker can commit them when
/// it first starts.
pub(crate) const RESTORED_OFFSETS_FILE: &str = "restored-groups";

/// All groups of each coordinator that responded, by partition of the groups topic.
pub(super) type Listings = BTreeMap<u32, Vec<GroupDescription>>;

/// The time and content of the last backup of each local coordinator.
#[derive(Default)]
pub(super) struct Backup {
    written: BTreeMap<u32, (Instant, Bytes)>,
}

impl Backup {
    /// Writes each coordinator's offsets if they have changed, at most once per snapshot interval.
    pub(super) async fn write(&mut self, parts: &MonitorParts, listed: &Listings) {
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
        let own_id = Some(parts.metadata.own_id());
        let is_leader_of = |partition| coordinator_of(&image, PartitionIdx(partition)) == own_id;
        self.written.retain(|&partition, _| is_leader_of(partition));
        let mut contents = self.contents(listed);
        contents.retain(|&partition, _| is_leader_of(partition));
        for (partition, bytes) in contents {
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

    /// Encodes the offsets of each listed coordinator that has groups, or had some at its last
    /// backup. A coordinator that did not respond keeps its last backup.
    fn contents(&self, listed: &Listings) -> BTreeMap<u32, Bytes> {
        listed
            .iter()
            .filter(|(partition, groups)| {
                !groups.is_empty() || self.written.contains_key(partition)
            })
            .map(|(&partition, groups)| {
                let offsets: Vec<GroupOffsets> = groups.iter().map(Into::into).collect();
                (partition, GroupOffsets::encode(&offsets).into())
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_coordinator_that_responds_can_empty_its_backup() {
        let written = |partition| (partition, (Instant::now(), Bytes::from("offsets")));
        let backup = Backup {
            written: [written(1), written(2)].into(),
        };
        let listed = [(2, Vec::new()), (3, Vec::new())].into();
        assert!(backup.contents(&listed).keys().eq(&[2]));
    }
}
