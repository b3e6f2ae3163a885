//! A group can commit at a mirror's source, and in the mirror's copy. To tell which side has moved,
//! a client's commit in a mirrored topic keeps a *baseline*: the last offset that both sides shared.

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::sync::Arc;

use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::coordinator::GroupCoordinator;
use super::mirrored::MirroredOffset;
use super::state::{Change, CommittedOffset};
use super::topology::{ReadOnly, Topology};
use crate::ids::{PartitionIdx, TopicId};
use crate::names::GroupKey;

/// The last offset that a group had both here and at a mirror's source. The number is the offset
/// plus 2, so that an `Option<Baseline>` adds only 8 bytes to each committed offset.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Baseline(NonZeroU64);

impl Baseline {
    /// The group committed here before the mirror had copied any offset.
    pub const NO_OFFSET: Baseline = Baseline(NonZeroU64::MIN);

    pub fn at(offset: Offset) -> Baseline {
        Baseline(
            NonZeroU64::MIN
                .saturating_add(1)
                .saturating_add(offset.get()),
        )
    }

    pub fn offset(self) -> Option<Offset> {
        self.0.get().checked_sub(2).map(Offset::new)
    }

    /// Decodes the stored form, in which a negative number is [`Baseline::NO_OFFSET`].
    pub fn from_i64(number: i64) -> Baseline {
        Offset::from_i64(number).map_or(Baseline::NO_OFFSET, Baseline::at)
    }

    pub fn to_i64(self) -> i64 {
        self.offset().map_or(-1, Offset::to_i64)
    }
}

/// The side on which a group's offset has changed since both sides last agreed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ChangedSide {
    /// The offsets are equal.
    Neither,
    /// The source's offset applies, even if it is lower.
    Source,
    /// The group has moved to this cluster, and its offset here applies.
    Local,
    /// A conflict, which only an operator can resolve.
    Both,
}

impl ChangedSide {
    /// Compares a stored offset with the source's. `stores_baselines` is false below feature level
    /// 14, where a client's commit that differs from the source may hide a change on either side.
    pub fn of(
        stored: Option<&CommittedOffset>,
        source: &MirroredOffset,
        stores_baselines: bool,
    ) -> ChangedSide {
        let Some(stored) = stored else {
            return ChangedSide::Source;
        };
        let local = stored.sentinel.is_none().then_some(stored.offset);
        if local == Some(source.offset) {
            return ChangedSide::Neither;
        }
        match stored.baseline {
            _ if stored.is_copy() => ChangedSide::Source,
            Some(it) if it == Baseline::at(source.offset) => ChangedSide::Local,
            // A commit without a baseline was made while the topic was not mirrored. An adoption
            // hands the topic to the source, and with it such offsets.
            None if source.replaces_own && (stores_baselines || stored.offset < source.offset) => {
                ChangedSide::Source
            }
            _ => ChangedSide::Both,
        }
    }
}

impl CommittedOffset {
    /// Whether this is an offset that a mirror's source had, and that no client has moved since.
    pub fn is_copy(&self) -> bool {
        let is_at_baseline =
            self.sentinel.is_none() && self.baseline == Some(Baseline::at(self.offset));
        self.checkpoint.is_some() || is_at_baseline
    }

    pub(super) fn with_baseline(&self, baseline: Option<Baseline>) -> CommittedOffset {
        CommittedOffset {
            baseline,
            ..self.clone()
        }
    }
}

impl GroupCoordinator<'_> {
    /// Returns the baseline for a client's commit that is about to replace the stored offset.
    pub(super) fn next_baseline(
        &self,
        key: &GroupKey,
        partition: PartitionKey,
    ) -> Option<Baseline> {
        let topology = &self.state.topology;
        let cause = topology.read_only.get(&TopicId(partition.topic))?;
        let group = self.state.groups.get(key);
        match group.and_then(|it| it.committed(partition)) {
            _ if topology.is_below_gaps_level => None,
            Some(stored) if stored.checkpoint.is_none() => stored.baseline,
            _ if *cause != ReadOnly::Mirrored => None,
            Some(copy) => Some(Baseline::at(copy.offset)),
            None => Some(Baseline::NO_OFFSET),
        }
    }

    /// Stores offsets that differ from the stored ones only in their baselines. Unlike a commit,
    /// this leaves the group's retention period and its pending offsets alone.
    pub(super) fn write_baselines(
        &mut self,
        key: &GroupKey,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) {
        let mut topics: BTreeMap<TopicId, Vec<_>> = BTreeMap::new();
        for (partition, offset) in offsets {
            let offsets = topics.entry(TopicId(partition.topic)).or_default();
            offsets.push((PartitionIdx(partition.index), Some(offset)));
        }
        for (topic, offsets) in topics {
            let initial_partitions = self.initial_partitions(key, topic);
            for change in Change::offsets(topic, initial_partitions, &offsets) {
                self.write(key, change);
            }
        }
    }

    /// Removes the baselines in writable topics. After a promotion, the former source may copy this
    /// cluster's offsets, so a later mirror must not compare with what the two shared before.
    pub(super) fn drop_ended_baselines(&mut self) {
        let topology = &self.state.topology;
        let mut ended = Vec::new();
        for (key, group) in self.state.groups.after(None) {
            let offsets: Vec<_> = group
                .offsets()
                .filter(|(partition, it)| {
                    it.baseline.is_some() && topology.is_writable(TopicId(partition.topic))
                })
                .map(|(partition, it)| (partition, it.with_baseline(None)))
                .collect();
            if !offsets.is_empty() {
                ended.push((key.clone(), offsets));
            }
        }
        for (key, offsets) in ended {
            self.write_baselines(&key, offsets);
        }
    }

    pub(crate) fn update_topology(&mut self, topology: Arc<Topology>) {
        let before = &self.state.topology.read_only;
        let has_writable =
            *before != topology.read_only && before.iter().any(|(id, _)| topology.is_writable(*id));
        self.state.set_topology(topology);
        if has_writable {
            self.drop_ended_baselines();
        }
    }
}
