//! The groups of one coordinator, as its records have them, and beside that what a restart may forget.

use std::collections::BTreeMap;
use std::collections::btree_map::Range;

use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};

use super::assignor::Assignor;
use super::classic::Generation;
use super::key::{GroupEpoch, GroupKey, InstanceId, MemberId};
use super::limits::{CLIENT_BYTES_MAX, OFFSETS_PER_RECORD_MAX};
use super::subscription::Subscription;
use crate::ids::{PartitionIdx, TopicId};

/// Who divides the partitions among the members of a group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GroupKind {
    /// The coordinator.
    Consumer,
    /// One of the members, see [`super::classic`].
    Classic,
}

/// The place of a group in a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CommittedOffset {
    /// The next record to be read.
    pub offset: Offset,
    /// Leader epoch of the last record that was processed, if the reader knows it.
    pub leader_epoch: Option<LeaderEpoch>,
    /// The reader's own text.
    pub metadata: Box<str>,
    /// A negative number that a Kafka client committed, such as -2 for the log start. `offset` is then 0.
    pub sentinel: Option<i64>,
}

impl CommittedOffset {
    /// An offset without a leader epoch or metadata.
    pub fn at(offset: Offset) -> CommittedOffset {
        CommittedOffset {
            offset,
            leader_epoch: None,
            metadata: Box::default(),
            sentinel: None,
        }
    }
}

/// Who a member is, for those who look at the group.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Client {
    /// What it calls itself.
    pub id: String,
    /// Where its connection comes from.
    pub address: String,
}

impl Client {
    /// The first bytes of each text: they are only looked at.
    pub(super) fn cut(mut self) -> Client {
        for text in [&mut self.id, &mut self.address] {
            text.truncate(text.floor_char_boundary(CLIENT_BYTES_MAX));
        }
        self
    }
}

/// A partition in the hands of a member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Hold {
    /// The assignment that gave it to the member, who has had it ever since.
    pub(super) since: GroupEpoch,
    /// The assignment that took it away. Nobody else gets it before the member has confirmed that
    /// assignment or a later one.
    pub(super) revoked: Option<GroupEpoch>,
}

/// What is written of a member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Membership {
    pub(super) instance: Option<InstanceId>,
    pub(super) client: Client,
    pub(super) subscription: Subscription,
    pub(super) assignor: Assignor,
    pub(super) session_timeout_ms: u32,
    pub(super) rebalance_timeout_ms: u32,
    /// When it joined last. Tells its present connection from earlier ones.
    pub(super) joined: GroupEpoch,
    /// Its present assignment.
    pub(super) epoch: GroupEpoch,
    /// Everything that it may be reading.
    pub(super) holds: BTreeMap<PartitionKey, Hold>,
}

impl Membership {
    /// What it is meant to read.
    pub(super) fn assigned(&self) -> impl Iterator<Item = PartitionKey> {
        let assigned = self.holds.iter().filter(|(_, hold)| hold.revoked.is_none());
        assigned.map(|(key, _)| *key)
    }

    /// What it has not given up yet.
    pub(super) fn revoking(&self) -> impl Iterator<Item = PartitionKey> {
        let revoking = self.holds.iter().filter(|(_, hold)| hold.revoked.is_some());
        revoking.map(|(key, _)| *key)
    }

    fn bytes(&self) -> usize {
        let instance = self
            .instance
            .as_ref()
            .map_or(0, |instance| instance.as_str().len());
        let texts = instance + self.client.id.len() + self.client.address.len();
        MEMBER_BYTES + texts + self.subscription.bytes() + self.holds.len() * HOLD_BYTES
    }
}

/// A member, and what is known of it only here and now.
#[derive(Debug)]
pub(super) struct Member {
    pub(super) kept: Membership,
    /// When it gave the last sign of life, by the monotonic clock.
    pub(super) heard_ms: u64,
    /// Since when it has had partitions that it was to give up, by the monotonic clock.
    pub(super) revoking_ms: Option<u64>,
}

/// What a group has to do with a topic.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct GroupTopic {
    /// How many partitions the topic had when the group first subscribed to it. Those that were added
    /// later are read from their first record.
    pub(super) partitions_at_first: u32,
    pub(super) offsets: BTreeMap<PartitionIdx, CommittedOffset>,
}

impl GroupTopic {
    fn bytes(&self) -> usize {
        TOPIC_BYTES + self.offsets.values().map(offset_bytes).sum::<usize>()
    }
}

/// What things take at most in memory, beside their texts. More than in a record, and about as much as measured.
const GROUP_BYTES: usize = 640;
const TOPIC_BYTES: usize = 320;
const MEMBER_BYTES: usize = 768;
const HOLD_BYTES: usize = 80;
const OFFSET_BYTES: usize = 96;

fn offset_bytes(offset: &CommittedOffset) -> usize {
    OFFSET_BYTES + offset.metadata.len()
}

/// A group.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) kind: GroupKind,
    pub(super) epoch: GroupEpoch,
    /// Since when it has had no members, by the wall clock. `None` while it has some, and until a timer
    /// has seen that it has none.
    pub(super) empty_since_ms: Option<i64>,
    pub(super) members: BTreeMap<MemberId, Box<Member>>,
    pub(super) topics: BTreeMap<TopicId, GroupTopic>,
    /// Of a classic group: the members when their partitions were last divided.
    pub(super) generation: Option<Box<Generation>>,

    /// End of its last record: nobody hears of the group before that is committed.
    pub(super) written: Offset,
    /// The topology by which its partitions were divided last, counted by the coordinator. `None` if they
    /// have to be divided anew.
    pub(super) divided: Option<u64>,
    /// Who gets the partitions that others have not given up yet. A plan, not a promise: after a restart
    /// it is made anew.
    pub(super) next_owners: BTreeMap<PartitionKey, MemberId>,
    /// When to look after it, by the monotonic clock.
    pub(super) timer_ms: Option<u64>,
}

/// One change of a group. Values are whole, never differences: of several changes of one thing the last
/// counts, whichever came before.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Change {
    Group {
        kind: GroupKind,
        epoch: GroupEpoch,
        empty_since_ms: Option<i64>,
    },
    GroupDeleted,
    Generation(Box<Generation>),
    Member(MemberId, Membership),
    MemberRemoved(MemberId),
    /// Offsets that are not named stay; `None` deletes one.
    Topic {
        topic: TopicId,
        partitions_at_first: u32,
        offsets: Vec<(PartitionIdx, Option<CommittedOffset>)>,
    },
    TopicForgotten(TopicId),
}

impl Change {
    /// What there is to say of a group but for its members and topics.
    pub(super) fn group(kind: GroupKind, epoch: GroupEpoch, empty_since_ms: Option<i64>) -> Change {
        Change::Group {
            kind,
            epoch,
            empty_since_ms,
        }
    }

    /// A topic that the group has had nothing to do with so far.
    pub(super) fn topic(topic: TopicId, partitions_at_first: u32) -> Change {
        Change::Topic {
            topic,
            partitions_at_first,
            offsets: Vec::new(),
        }
    }

    /// Offsets in one topic, in records that are not too large.
    pub(super) fn offsets(
        topic: TopicId,
        partitions_at_first: u32,
        offsets: &[(PartitionIdx, Option<CommittedOffset>)],
    ) -> impl Iterator<Item = Change> {
        offsets
            .chunks(OFFSETS_PER_RECORD_MAX)
            .map(move |offsets| Change::Topic {
                topic,
                partitions_at_first,
                offsets: offsets.to_vec(),
            })
    }
}

impl Group {
    fn new() -> Group {
        Group {
            kind: GroupKind::Consumer,
            epoch: GroupEpoch::default(),
            empty_since_ms: None,
            members: BTreeMap::new(),
            topics: BTreeMap::new(),
            generation: None,
            written: Offset::ZERO,
            divided: None,
            next_owners: BTreeMap::new(),
            timer_ms: None,
        }
    }

    /// How many of its records have to be read to know it.
    fn parts(&self) -> usize {
        1 + self.members.len() + self.topics.len() + usize::from(self.generation.is_some())
    }

    /// The member with a static name.
    pub(super) fn instance(&self, instance: &InstanceId) -> Option<&MemberId> {
        let named = |member: &Member| member.kept.instance.as_ref() == Some(instance);
        let mut members = self.members.iter();
        members.find(|(_, member)| named(member)).map(|(id, _)| id)
    }

    /// Everything there is to write of it.
    pub(super) fn changes(&self) -> Vec<Change> {
        let mut changes = vec![Change::group(self.kind, self.epoch, self.empty_since_ms)];
        for (&topic, known) in &self.topics {
            let offsets = known.offsets.iter();
            let offsets: Vec<_> = offsets
                .map(|(at, offset)| (*at, Some(offset.clone())))
                .collect();
            changes.push(Change::topic(topic, known.partitions_at_first));
            changes.extend(Change::offsets(topic, known.partitions_at_first, &offsets));
        }
        let members = self.members.iter();
        changes.extend(members.map(|(id, member)| Change::Member(id.clone(), member.kept.clone())));
        changes.extend(self.generation.clone().map(Change::Generation));
        changes
    }

    /// Applies a change; by how much more memory the group then takes, and by how much less.
    fn apply(&mut self, change: Change) -> (usize, usize) {
        match change {
            Change::Group {
                kind,
                epoch,
                empty_since_ms,
            } => {
                self.kind = kind;
                self.epoch = self.epoch.max(epoch);
                self.empty_since_ms = empty_since_ms;
                // Only a classic group with members has one.
                let is_over = kind != GroupKind::Classic || empty_since_ms.is_some();
                let ended = self.generation.take_if(|_| is_over);
                (0, ended.map_or(0, |generation| generation.bytes()))
            }
            Change::Generation(generation) => {
                self.kind = GroupKind::Classic;
                self.epoch = self.epoch.max(generation.epoch);
                self.empty_since_ms = None;
                let bytes = generation.bytes();
                let before = self.generation.replace(generation);
                (bytes, before.map_or(0, |before| before.bytes()))
            }
            Change::Member(id, kept) => {
                self.epoch = self.epoch.max(kept.epoch).max(kept.joined);
                self.empty_since_ms = None;
                let bytes = kept.bytes();
                match self.members.get_mut(&id) {
                    Some(member) => {
                        let before = std::mem::replace(&mut member.kept, kept);
                        (bytes, before.bytes())
                    }
                    None => {
                        let member = Member {
                            kept,
                            heard_ms: 0,
                            revoking_ms: None,
                        };
                        self.members.insert(id, Box::new(member));
                        (bytes, 0)
                    }
                }
            }
            Change::MemberRemoved(id) => {
                let member = self.members.remove(&id);
                (0, member.map_or(0, |member| member.kept.bytes()))
            }
            Change::Topic {
                topic,
                partitions_at_first,
                offsets,
            } => {
                let is_new = !self.topics.contains_key(&topic);
                let (mut more, mut less) = (if is_new { TOPIC_BYTES } else { 0 }, 0);
                let topic = self.topics.entry(topic).or_default();
                topic.partitions_at_first = partitions_at_first;
                for (partition, offset) in offsets {
                    more += offset.as_ref().map_or(0, offset_bytes);
                    let before = match offset {
                        Some(offset) => topic.offsets.insert(partition, offset),
                        None => topic.offsets.remove(&partition),
                    };
                    less += before.as_ref().map_or(0, offset_bytes);
                }
                (more, less)
            }
            Change::TopicForgotten(topic) => {
                let topic = self.topics.remove(&topic);
                (0, topic.map_or(0, |topic| topic.bytes()))
            }
            Change::GroupDeleted => (0, 0),
        }
    }
}

/// All groups of one coordinator.
#[derive(Debug, Default)]
pub(super) struct Groups {
    groups: BTreeMap<GroupKey, Group>,
    bytes: usize,
}

impl Groups {
    /// The only way in which anything that is written of a group changes. `end` is where the change's
    /// record ends.
    pub(super) fn apply(&mut self, key: &GroupKey, change: Change, end: Offset) {
        // Each record has the group's name in it.
        let name_bytes = key.as_str().len();
        if matches!(change, Change::GroupDeleted) {
            if let Some(group) = self.groups.remove(key) {
                let members = group.members.values().map(|member| member.kept.bytes());
                let topics = group.topics.values().map(GroupTopic::bytes);
                let generation = group.generation.iter().map(|generation| generation.bytes());
                self.bytes -= members.chain(topics).chain(generation).sum::<usize>();
                self.bytes -= GROUP_BYTES + group.parts() * name_bytes;
            }
            return;
        }
        if !self.groups.contains_key(key) {
            self.groups.insert(key.clone(), Group::new());
            self.bytes += GROUP_BYTES + name_bytes;
        }
        let group = self
            .groups
            .get_mut(key)
            .expect("it was made if it was not there");
        group.written = end;
        let parts = group.parts();
        let (more, less) = group.apply(change);
        self.bytes = self.bytes + more + group.parts() * name_bytes - less - parts * name_bytes;
    }

    pub(super) fn get(&self, key: &GroupKey) -> Option<&Group> {
        self.groups.get(key)
    }

    pub(super) fn get_mut(&mut self, key: &GroupKey) -> Option<&mut Group> {
        self.groups.get_mut(key)
    }

    /// Groups behind `after` by key, or all.
    pub(super) fn behind<'s>(&'s self, after: Option<&GroupKey>) -> Range<'s, GroupKey, Group> {
        use std::ops::Bound::{Excluded, Unbounded};
        self.groups
            .range::<GroupKey, _>((after.map_or(Unbounded, Excluded), Unbounded))
    }

    /// About what all of this takes in memory. Written down it takes less.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }
}
