//! A restore or a recovery leaves the groups' offsets in a file, and the broker commits them when
//! it next starts. This module reads and writes that file.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::Path;

use headwater_log::{Disk, PartitionKey};
use headwater_record::Offset;
use prost::Message as _;

use super::backup::GroupOffsets;
use super::mirrored::LOWEST_SERIAL;
use super::state::CommittedOffset;
use crate::ids::Revision;
use crate::metadata::{Image, WireError};
use crate::names::GroupKey;
use crate::pb::group as pb;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RestoredOffsets {
    /// The offsets to commit. They replace the stored ones.
    pub groups: Vec<GroupOffsets>,
    /// The revision of the recovered metadata. If the broker starts with older metadata, the
    /// recovery was abandoned, and these offsets do not apply.
    pub revision: Revision,
    /// Whether to rewind the offsets that are on the surviving disk but not in `groups`. They are
    /// moved back to the log start, so that their groups process the input again. That is needed if
    /// the output of those groups may be lost.
    pub rewinds_others: bool,
}

impl RestoredOffsets {
    pub const FILE: &str = "restored-groups";
    /// The file's name until it is complete.
    pub const NEW_FILE: &str = "restored-groups.new";

    /// Writes the file atomically and durably.
    pub fn write(&self, disk: &dyn Disk) -> io::Result<()> {
        let file = disk.open(Path::new(Self::NEW_FILE), true)?;
        file.truncate(0)?;
        file.write_at(&[&self.encode()], 0)?;
        file.sync()?;
        disk.rename(Path::new(Self::NEW_FILE), Path::new(Self::FILE))?;
        disk.sync_dir(Path::new(""))
    }

    /// Reads the file. Returns `None` if it is missing, or does not apply to the metadata in
    /// `image`.
    pub fn read(disk: &dyn Disk, image: &Image) -> io::Result<Option<RestoredOffsets>> {
        let file = match disk.open(Path::new(Self::FILE), false) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            file => file?,
        };
        let bytes = file.read_vec(file.len()? as usize, 0)?;
        let restored = RestoredOffsets::decode(&bytes).map_err(io::Error::other)?;
        Ok((restored.revision <= image.revision()).then_some(restored))
    }

    /// Removes the file durably. If it reappeared after a crash, it would undo later commits.
    pub fn remove(disk: &dyn Disk) -> io::Result<()> {
        disk.remove_file(Path::new(Self::FILE))?;
        disk.sync_dir(Path::new(""))
    }

    /// Returns the commits to make before any client connects. `stored` has the groups in the log
    /// on the surviving disk, and `logs` has the range of offsets of each open partition.
    ///
    /// Each offset is clamped to its log. An offset beyond the log end would skip new records. An
    /// offset below the log start would make a client apply its reset
    /// policy, which often jumps to the end.
    ///
    /// Offsets that a mirror has copied get the lowest serial, so that the mirror's next checkpoint
    /// replaces them. A queue keeps only its start offsets.
    pub fn into_commits(
        self,
        stored: Vec<GroupOffsets>,
        logs: &BTreeMap<PartitionKey, Range<Offset>>,
    ) -> Vec<GroupOffsets> {
        let mut commits: BTreeMap<GroupKey, BTreeMap<PartitionKey, CommittedOffset>> =
            BTreeMap::new();
        let queues = stored.iter().chain(&self.groups).filter(|it| it.is_queue);
        let queues: BTreeSet<_> = queues.map(|it| it.key.clone()).collect();
        for GroupOffsets {
            key,
            is_queue,
            offsets,
        } in stored
        {
            for (partition, committed) in offsets {
                let limit = match logs.get(&partition) {
                    Some(log) if self.rewinds_others => log.start,
                    Some(log) => log.end,
                    None => committed.offset,
                };
                if committed.offset > limit || committed.checkpoint.is_some() || is_queue {
                    let offset = committed.offset.min(limit);
                    commits
                        .entry(key.clone())
                        .or_default()
                        .insert(partition, committed.moved_to(offset));
                }
            }
        }
        for GroupOffsets { key, offsets, .. } in self.groups {
            let within_log = offsets.into_iter().map(|(partition, committed)| {
                let offset = committed.offset;
                let offset = logs
                    .get(&partition)
                    .map_or(offset, |log| offset.min(log.end).max(log.start));
                (partition, committed.moved_to(offset))
            });
            commits.entry(key).or_default().extend(within_log);
        }
        for committed in commits.values_mut().flat_map(BTreeMap::values_mut) {
            committed.checkpoint = committed.checkpoint.and(Some(LOWEST_SERIAL));
        }
        let groups = commits.into_iter().map(|(key, offsets)| GroupOffsets {
            is_queue: queues.contains(&key),
            key,
            offsets: offsets.into_iter().collect(),
        });
        groups.collect()
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let message = pb::RestoredOffsets {
            groups: GroupOffsets::write_all(&self.groups),
            revision: self.revision.0,
            rewinds_others: self.rewinds_others,
        };
        message.encode_to_vec()
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<RestoredOffsets, WireError> {
        let message = pb::RestoredOffsets::decode(bytes)?;
        Ok(RestoredOffsets {
            groups: GroupOffsets::read_all(message.groups)?,
            revision: Revision(message.revision),
            rewinds_others: message.rewinds_others,
        })
    }
}

impl CommittedOffset {
    /// Returns this commit, moved to `offset`. If the offset changes, the leader epoch and the
    /// metadata are dropped, because they describe the old position. For example, Kafka Streams
    /// keeps its stream time in the metadata, and would discard the repeated records as late.
    pub fn moved_to(self, offset: Offset) -> CommittedOffset {
        if offset == self.offset {
            return self;
        }
        CommittedOffset {
            checkpoint: self.checkpoint,
            ..CommittedOffset::at(offset)
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_log::sim::SimDisk;

    use super::*;
    use crate::ids::PartitionIdx;
    use crate::metadata::testing::topic_id;

    fn groups(offsets: &[(&str, u64)]) -> Vec<GroupOffsets> {
        let group = |&(name, offset): &(&str, u64)| {
            let committed = CommittedOffset {
                offset: Offset::new(offset),
                leader_epoch: None,
                metadata: "".into(),
                sentinel: None,
                checkpoint: None,
                baseline: None,
            };
            GroupOffsets {
                key: GroupKey::new("shop", name).unwrap(),
                is_queue: false,
                offsets: vec![(topic_id(1).partition(PartitionIdx(0)), committed)],
            }
        };
        offsets.iter().map(group).collect()
    }

    fn restored(revision: u64, rewinds_others: bool) -> RestoredOffsets {
        RestoredOffsets {
            groups: groups(&[("a", 5), ("b", 15)]),
            revision: Revision(revision),
            rewinds_others,
        }
    }

    #[test]
    fn every_offset_ends_up_within_its_log() {
        let logs = [(
            topic_id(1).partition(PartitionIdx(0)),
            Offset::new(10)..Offset::new(20),
        )]
        .into();
        let stored = groups(&[("b", 30), ("c", 17), ("d", 30)]);
        assert_eq!(
            restored(0, false).into_commits(stored.clone(), &logs),
            groups(&[("a", 10), ("b", 15), ("d", 20)])
        );
        assert_eq!(
            restored(0, true).into_commits(stored, &logs),
            groups(&[("a", 10), ("b", 15), ("c", 10), ("d", 10)])
        );
    }

    #[test]
    fn mirrored_offsets_stay_mirrored_with_the_lowest_serial() {
        let mirrored = |offsets, serial| {
            let mut groups = groups(offsets);
            for group in &mut groups {
                group.offsets[0].1.checkpoint = std::num::NonZeroU64::new(serial);
            }
            groups
        };
        let key = topic_id(1).partition(PartitionIdx(0));
        let logs = [(key, Offset::ZERO..Offset::new(20))].into();
        let restored = RestoredOffsets {
            groups: mirrored(&[("a", 25)], 900),
            ..restored(0, false)
        };
        let restored = RestoredOffsets::decode(&restored.encode()).unwrap();
        assert_eq!(
            restored.into_commits(mirrored(&[("b", 7), ("c", 30)], 900), &logs),
            mirrored(&[("a", 20), ("b", 7), ("c", 20)], 1)
        );
    }

    #[test]
    fn the_file_of_an_abandoned_recovery_has_no_effect() {
        let disk = SimDisk::new(1);
        for (revision, expected) in [(0, Some(restored(0, true))), (1, None)] {
            restored(revision, true).write(&disk).unwrap();
            assert_eq!(
                RestoredOffsets::read(&disk, &Image::default()).unwrap(),
                expected
            );
        }
    }
}
