//! Backs up committed offsets. See `docs/internals/format/groups.md`.
//!
//! A restore cannot always use the newest backup: it needs one for which the tier has all records
//! that were written before the backup. That backup may be a day old or older. The bucket therefore
//! keeps a history of backups, which gets sparser with age.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::coordinator::coordinator_of;
use headwater_core::group::{Backup, GroupOffsets, LogEnds};
use headwater_core::ids::{BrokerId, PartitionIdx};
use headwater_core::metadata::{Image, RECOVERY_LEVEL};
use headwater_record::Offset;

use crate::bucket::{self, Newest, SNAPSHOT_BYTES_MAX};
use crate::error::TierError;
use crate::store::list_all;
use crate::tier::Tier;
use crate::{frame, keys, wire};

const MAGIC: [u8; 4] = *b"HWTG";

/// Backups are thinned out to one per time window, and older backups have longer windows. A
/// window's length is at most the age of its backups divided by this number. For example, backups
/// that are 4 hours old have windows of at most one hour.
const WINDOWS_PER_AGE: u64 = 4;

/// All groups of each coordinator that responded, by partition of the groups topic.
pub type GroupListings = BTreeMap<u32, Vec<GroupOffsets>>;

/// Backs up the offsets of one broker's coordinators.
///
/// In each round, the caller lists the coordinators' groups, and [`OffsetBackups::select`] drops the
/// coordinators that need no new backup. If any are left, the caller reads the log ends and calls
/// [`OffsetBackups::write`]. It must hold the broker's lease from the quorum meanwhile.
#[derive(Default)]
pub struct OffsetBackups {
    /// The last backup that was written for each coordinator. A backup also lists the offset at
    /// which each partition's log ended. That list is dropped from memory once the tier has all
    /// records up to those offsets.
    written: BTreeMap<u32, Backup>,
}

impl OffsetBackups {
    /// Removes from `listings` the coordinators that need no new backup. If one of this broker's
    /// coordinators is missing from `listings`, its last backup is still remembered, so that a
    /// later round can compare the offsets with it.
    pub fn select(&mut self, listings: &mut GroupListings, image: &Image, own_id: BrokerId) {
        let is_own = |partition| coordinator_of(image, PartitionIdx(partition)) == Some(own_id);
        self.written.retain(|&partition, _| is_own(partition));
        listings
            .retain(|&partition, groups| is_own(partition) && self.may_be_due(partition, groups));
    }

    /// Whether the listings have offsets that the bucket lacks.
    pub fn has_changes(&self, listings: &GroupListings) -> bool {
        let mut listings = listings.iter();
        listings.any(|(&partition, groups)| self.is_changed(partition, groups))
    }

    fn is_changed(&self, partition: u32, groups: &[GroupOffsets]) -> bool {
        match self.written.get(&partition) {
            Some(written) => written.groups != groups,
            None => !groups.is_empty(),
        }
    }

    fn may_be_due(&self, partition: u32, groups: &[GroupOffsets]) -> bool {
        let written = self.written.get(&partition);
        self.is_changed(partition, groups) || written.is_some_and(|it| it.log_ends.is_some())
    }

    /// Writes the backups that are due. `log_ends` must have been read after `listings`. After an
    /// error or a cancellation, the next round writes the rest.
    pub async fn write(
        &mut self,
        tier: &Tier,
        image: &Image,
        listings: GroupListings,
        log_ends: LogEnds,
        wall_ms: i64,
    ) -> Result<(), TierError> {
        let log_ends = Arc::new(log_ends);
        let mut due = Vec::new();
        for (partition, groups) in listings {
            if let Some(written) = self.written.get_mut(&partition)
                && written.groups == groups
                && written
                    .log_ends
                    .as_ref()
                    .is_none_or(|old| !is_outdated(old, &log_ends))
            {
                written.log_ends.take_if(|old| is_uploaded(old, image));
                continue;
            }
            // Omit the log ends while any broker runs an older version. Such a broker reports no
            // log ends, and keeps only two backups.
            let log_ends = image
                .supports_feature_level(RECOVERY_LEVEL)
                .then(|| log_ends.clone());
            due.push((partition, Backup { groups, log_ends }));
        }
        let writes = due.into_iter().map(|(partition, backup)| async move {
            let put = tier.put_offset_backup(partition, &backup, wall_ms.unsigned_abs());
            put.await.map(|()| (partition, backup))
        });
        let mut result = Ok(());
        for written in futures::future::join_all(writes).await {
            match written {
                Ok((partition, backup)) => drop(self.written.insert(partition, backup)),
                Err(error) => result = Err(error),
            }
        }
        result
    }
}

/// Whether a backup must be written again although its offsets are unchanged. `old` has the log
/// ends that the backup lists, and `new` the current ones. A restore prefers a backup whose log
/// ends the tier has reached. After a leader change or a truncation, for example, the tier may
/// never get the records up to `old`.
fn is_outdated(old: &LogEnds, new: &LogEnds) -> bool {
    old.partitions
        .iter()
        .any(|(key, old)| match (old, new.partitions.get(key)) {
            (_, Some(None)) => false,
            (Some(old), Some(Some(new))) => {
                new.leader_epoch != old.leader_epoch || new.offset < old.offset
            }
            (None, _) | (_, None) => true,
        })
}

fn is_uploaded(ends: &LogEnds, image: &Image) -> bool {
    ends.partitions.iter().all(|(key, end)| {
        let head = image.partition(*key).and_then(|partition| partition.tier);
        end.is_some_and(|end| end.offset <= head.map_or(Offset::ZERO, |head| head.end))
    })
}

impl Tier {
    /// Writes and verifies a backup whose key sorts after the coordinator's earlier backups. Then
    /// deletes the backups that are no longer needed.
    pub(crate) async fn put_offset_backup(
        &self,
        partition: u32,
        backup: &Backup,
        time_ms: u64,
    ) -> Result<(), TierError> {
        let cluster = self.cluster();
        let earlier = self.offset_backup_times(partition).await?;
        // The new backup must sort last, even if the previous coordinator's clock was ahead of
        // ours.
        let time_ms = earlier
            .last()
            .map_or(time_ms, |last| time_ms.max(last.saturating_add(1)));
        let message = wire::Snapshot {
            cluster: cluster.into(),
            revision: time_ms,
            image: backup.encode().into(),
        };
        let key = keys::groups(cluster, partition, time_ms);
        let bytes = frame::encode(MAGIC, &message);
        self.put(&key, bytes.clone()).await?;
        // Verify the backup. Unchanged offsets get no further backup, so a damaged one would stay
        // the newest.
        self.verify_by_read_back(&key, &bytes).await?;
        for time_ms in surplus(&earlier, time_ms) {
            self.store()
                .delete(&keys::groups(cluster, partition, time_ms))
                .await?;
        }
        Ok(())
    }

    /// Returns the times of a coordinator's backups, oldest first.
    pub(crate) async fn offset_backup_times(&self, partition: u32) -> Result<Vec<u64>, TierError> {
        let prefix = keys::groups_prefix(self.cluster(), partition);
        let objects = list_all(self.store(), &prefix).await?;
        Ok(objects
            .iter()
            .filter_map(|key| key.strip_prefix(&prefix)?.parse().ok())
            .collect())
    }

    pub(crate) async fn offset_backup(
        &self,
        partition: u32,
        time_ms: u64,
    ) -> Result<Newest<Backup>, TierError> {
        let object = keys::groups(self.cluster(), partition, time_ms);
        bucket::newest(self.store(), vec![object], SNAPSHOT_BYTES_MAX, |bytes| {
            let wire::Snapshot {
                cluster,
                revision,
                image,
            } = frame::decode(MAGIC, bytes)?;
            let snapshot = bucket::snapshot_of(self.cluster(), &cluster, revision, image)?;
            Backup::decode(&snapshot.image).map_err(|error| error.to_string())
        })
        .await
    }
}

/// Returns the backups to delete. The oldest backup and the last one of each time window are kept.
///
/// Windows get wider as their backups age. Their lengths are powers of two, and they start at
/// multiples of their length. So a wider window consists of whole earlier windows, and its last
/// backup has not been deleted.
fn surplus(times_ms: &[u64], now_ms: u64) -> Vec<u64> {
    let with_next = times_ms.iter().zip(times_ms.iter().skip(1));
    let surplus = with_next.skip(1).filter(|&(time_ms, next_ms)| {
        let window_bits = (now_ms.saturating_sub(*next_ms) / WINDOWS_PER_AGE)
            .max(1)
            .ilog2();
        time_ms >> window_bits == next_ms >> window_bits
    });
    surplus.map(|(time_ms, _)| *time_ms).collect()
}

#[cfg(test)]
mod tests {
    use headwater_core::group::PartitionEnd;
    use headwater_core::ids::{Revision, TopicId};
    use headwater_record::LeaderEpoch;

    use super::*;

    #[test]
    fn only_a_coordinator_that_had_groups_empties_its_backup() {
        let key = headwater_core::names::GroupKey::new("shop", "billing").unwrap();
        let groups = vec![GroupOffsets {
            is_queue: false,
            key,
            offsets: Vec::new(),
        }];
        let backups = OffsetBackups {
            written: [(
                2,
                Backup {
                    groups: groups.clone(),
                    log_ends: None,
                },
            )]
            .into(),
        };
        assert!(backups.may_be_due(2, &[]));
        assert!(!backups.may_be_due(2, &groups));
        assert!(!backups.may_be_due(3, &[]));
    }

    #[test]
    fn unchanged_offsets_are_written_again_only_if_their_ends_may_be_out_of_reach() {
        let ends = |end: Option<(u32, u64)>| {
            let end = end.map(|(epoch, offset)| PartitionEnd {
                offset: Offset::new(offset),
                leader_epoch: LeaderEpoch(epoch),
            });
            let key = TopicId(uuid::Uuid::nil()).partition(PartitionIdx(0));
            LogEnds {
                revision: Revision(1),
                partitions: [(key, end)].into(),
            }
        };
        for (old, new, expected) in [
            (Some((1, 5)), Some((1, 9)), false),
            (Some((1, 5)), None, false),
            (Some((1, 5)), Some((2, 9)), true),
            (Some((1, 5)), Some((1, 0)), true),
            (None, Some((1, 5)), true),
        ] {
            assert_eq!(
                is_outdated(&ends(old), &ends(new)),
                expected,
                "{old:?} {new:?}"
            );
        }
    }

    #[test]
    fn a_month_of_backups_stays_small_and_has_one_near_every_age() {
        const MINUTE_MS: u64 = 60_000;
        let mut times = Vec::new();
        let mut now_ms = 1_700_000_000_000;
        for _ in 0..30 * 24 * 60 {
            now_ms += MINUTE_MS;
            let surplus = surplus(&times, now_ms);
            times.retain(|time| !surplus.contains(time));
            times.push(now_ms);
        }
        assert!(times.len() < 70, "{}", times.len());
        assert_eq!(times.first(), Some(&(1_700_000_000_000 + MINUTE_MS)));
        for (time, next) in times.iter().zip(times.iter().skip(1)) {
            assert!(
                next - time <= MINUTE_MS + (now_ms - time) / WINDOWS_PER_AGE,
                "{times:?}"
            );
        }
    }
}
