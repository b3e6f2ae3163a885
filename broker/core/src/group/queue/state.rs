//! The volatile state of a coordinator's queues: loaded partitions, timers and waiting requests.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::fetch::Position;
use super::messages::PartitionStatus;
use super::partition::Partition;
use super::record::StoredPartition;
use crate::coordinator::Ledger;
use crate::group::coordinator::GroupCoordinator;
use crate::group::messages::Response;
use crate::group::state::{Change, Group, GroupKind};
use crate::ids::{PartitionIdx, TopicId};
use crate::metadata::QueueSettings;
use crate::names::GroupKey;
use crate::step::Ticket;

/// A partition in one queue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Slot {
    pub(super) group: GroupKey,
    pub(super) partition: PartitionKey,
}

impl Slot {
    pub(super) fn new(group: &GroupKey, partition: PartitionKey) -> Slot {
        Slot {
            group: group.clone(),
            partition,
        }
    }
}

/// The next time at which a partition must end a lock or a delay, store a lock, or write dead letters.
/// Timers sort by that time.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Timer {
    pub(super) due_ms: u64,
    pub(super) slot: Slot,
}

#[derive(Debug)]
pub(super) struct DeferredResponse {
    pub(super) ticket: Ticket,
    pub(super) group: GroupKey,
    pub(super) response: Response,
}

/// A waiting [`Request::Watch`](super::Request::Watch).
#[derive(Debug)]
pub(super) struct Watch {
    pub(super) group: GroupKey,
    pub(super) partitions: Vec<PartitionKey>,
    deadline_ms: u64,
}

#[derive(Debug, Default)]
pub(in crate::group) struct Queues {
    pub(super) partitions: BTreeMap<Slot, Partition>,
    pub(super) timers: BTreeSet<Timer>,
    /// The partitions that the current step has touched. At the end of the step, they are written
    /// and their watches are woken.
    pub(super) touched: BTreeSet<Slot>,
    /// Responses that wait for the end of the step, when its changes are written to the log.
    pub(super) deferred: Vec<DeferredResponse>,
    /// The partitions that free keys once the coordinator's log is committed up to an offset, in the
    /// order of those offsets.
    pub(super) freeing_keys: VecDeque<(Offset, Slot)>,
    watches: BTreeMap<Ticket, Watch>,
    pub(super) watch_deadlines: BTreeSet<(u64, Ticket)>,
    /// For each partition, the watches on it, each with the position that its reader last saw.
    pub(super) watchers: BTreeMap<Slot, BTreeMap<Ticket, Position>>,
    pub(super) last_attempt: u64,
    pub(in crate::group) ledger: Ledger,
}

impl Queues {
    pub(in crate::group) fn pending_tickets(&self) -> impl Iterator<Item = Ticket> {
        self.watches.keys().copied()
    }

    pub(super) fn remove_timer(&mut self, due_ms: u64, slot: &Slot) {
        let slot = slot.clone();
        let was_scheduled = self.timers.remove(&Timer { due_ms, slot });
        assert!(was_scheduled, "a partition's timer is not scheduled");
    }

    pub(super) fn add_watch(
        &mut self,
        ticket: Ticket,
        group: &GroupKey,
        known: &[(PartitionKey, Position)],
        deadline_ms: u64,
    ) {
        for (partition, position) in known {
            self.watchers
                .entry(Slot::new(group, *partition))
                .or_default()
                .insert(ticket, *position);
        }
        let group = group.clone();
        let partitions = known.iter().map(|(partition, _)| *partition).collect();
        self.watches.insert(
            ticket,
            Watch {
                group,
                partitions,
                deadline_ms,
            },
        );
        self.watch_deadlines.insert((deadline_ms, ticket));
    }

    pub(super) fn remove_watch(&mut self, ticket: Ticket) -> Option<Watch> {
        let watch = self.watches.remove(&ticket)?;
        self.watch_deadlines.remove(&(watch.deadline_ms, ticket));
        for partition in &watch.partitions {
            let slot = Slot::new(&watch.group, *partition);
            if let Some(watchers) = self.watchers.get_mut(&slot) {
                watchers.remove(&ticket);
                if watchers.is_empty() {
                    self.watchers.remove(&slot);
                }
            }
        }
        Some(watch)
    }

    /// Unloads the partitions whose start offsets a change is going to replace or remove.
    pub(in crate::group) fn unload(&mut self, key: &GroupKey, group: &Group, change: &Change) {
        let stored = group.offsets().map(|(partition, _)| partition);
        let partitions: Vec<_> = match change {
            Change::GroupDeleted => stored.collect(),
            Change::TopicRemoved(topic) => stored.filter(|it| it.topic == topic.0).collect(),
            Change::Topic { topic, offsets, .. } => offsets
                .iter()
                .map(|(index, ..)| topic.partition(*index))
                .collect(),
            _ => return,
        };
        for slot in partitions.into_iter().map(|it| Slot::new(key, it)) {
            if let Some(partition) = self.partitions.remove(&slot) {
                self.ledger.change(key.as_str(), 0, partition.bytes());
                if let Some(due_ms) = partition.timer_ms {
                    self.remove_timer(due_ms, &slot);
                }
            }
            self.touched.insert(slot);
        }
    }

    /// Describes each partition in which the queue has a start offset. Returns nothing if the group
    /// is not a queue.
    pub(in crate::group) fn describe(
        &self,
        key: &GroupKey,
        group: &Group,
    ) -> Vec<(PartitionKey, PartitionStatus)> {
        if group.kind != GroupKind::Queue {
            return Vec::new();
        }
        let status = |partition, start| {
            let slot = Slot::new(key, partition);
            let mut status = match self.partitions.get(&slot) {
                Some(loaded) => loaded.status.clone(),
                None => PartitionStatus {
                    start,
                    end: start,
                    ..PartitionStatus::default()
                },
            };
            status.watches = self.watchers.get(&slot).map_or(0, |it| it.len() as u64);
            status
        };
        group
            .offsets()
            .map(|(partition, it)| (partition, status(partition, it.offset)))
            .collect()
    }

    pub(in crate::group) fn check_invariants(&self) {
        assert!(self.deferred.is_empty(), "a response has outlived its step");
        assert!(
            self.timers.len() <= self.partitions.len(),
            "a timer has no partition"
        );
        assert_eq!(
            self.watches.len(),
            self.watch_deadlines.len(),
            "each watch has one deadline"
        );
    }
}

impl GroupCoordinator<'_> {
    pub(in crate::group) fn is_queue(&self, key: &GroupKey) -> bool {
        self.state
            .groups
            .get(key)
            .is_some_and(|group| group.kind == GroupKind::Queue)
    }

    pub(super) fn queue_settings(&self, key: &GroupKey) -> QueueSettings {
        self.state
            .topology
            .group_settings
            .get(key)
            .map(|it| it.queue())
            .unwrap_or_default()
    }

    /// Loads all partitions after a replay of the log, so that their locks, delays and dead letters
    /// continue.
    pub(in crate::group) fn resume_queues(&mut self) {
        let queues = self
            .state
            .groups
            .after(None)
            .filter(|(_, group)| group.kind == GroupKind::Queue);
        let slots = queues.flat_map(|(key, group)| {
            group
                .offsets()
                .map(move |(partition, _)| Slot::new(key, partition))
        });
        for slot in slots.collect::<Vec<_>>() {
            self.load_partition(&slot);
            self.state.queues.touched.insert(slot);
        }
    }

    /// Returns a partition's state, and loads it first if necessary. Returns `None` if the
    /// partition has no start offset.
    pub(super) fn load_partition(&mut self, slot: &Slot) -> Option<&mut Partition> {
        let Slot {
            group: key,
            partition,
        } = slot;
        if !self.state.queues.partitions.contains_key(slot) {
            let group = self
                .state
                .groups
                .get(key)
                .filter(|it| it.kind == GroupKind::Queue)?;
            let topic = group.topics.get(&TopicId(partition.topic))?;
            let stored = match topic.queue.get(&PartitionIdx(partition.index)) {
                Some(stored) => stored.clone(),
                None => StoredPartition::starting_at(group.committed(*partition)?.offset, None),
            };
            let mut loaded = stored.load(self.context.now, &self.queue_settings(key));
            loaded.delivery_barrier = group.written_end;
            let queues = &mut self.state.queues;
            queues.ledger.change(key.as_str(), loaded.bytes(), 0);
            queues.partitions.insert(slot.clone(), loaded);
        }
        self.state.queues.partitions.get_mut(slot)
    }

    /// Changes a partition that has a start offset. The end of the step writes it.
    pub(super) fn change_partition<T>(
        &mut self,
        slot: &Slot,
        settings: &QueueSettings,
        change: impl FnOnce(&mut Partition, u64) -> T,
    ) -> Option<T> {
        let now_ms = self.context.now.monotonic_ms;
        let partition = self.load_partition(slot)?;
        let freed = partition.bytes();
        partition.set_ordered(settings.is_ordered);
        partition.expire(settings, now_ms);
        let result = change(partition, now_ms);
        partition.settle();
        let added = partition.bytes();
        self.state
            .queues
            .ledger
            .change(slot.group.as_str(), added, freed);
        self.state.queues.touched.insert(slot.clone());
        Some(result)
    }
}
