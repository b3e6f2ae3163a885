//! The in-memory state of a coordinator's groups: the persisted part, and the volatile part that a
//! restart loses.

use std::collections::BTreeMap;
use std::collections::btree_map::Range;
use std::num::{NonZeroI64, NonZeroU64};

use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};

use super::assignor::Assignor;
use super::baseline::Baseline;
use super::classic::Generation;
use super::key::{GroupEpoch, InstanceId, MemberId};
use super::limits::{CLIENT_BYTES_MAX, OFFSETS_PER_RECORD_MAX};
use super::queue::StoredPartition;
use super::subscription::Subscription;
use crate::coordinator::Ledger;
use crate::ids::{PartitionIdx, TopicId};
use crate::names::GroupKey;

/// The group protocol, which determines where partitions are assigned.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GroupKind {
    /// The coordinator assigns partitions.
    Consumer,
    /// The group leader assigns partitions, see [`super::classic`].
    Classic,
    /// Like `Consumer`, after a member of Kafka's consumer protocol has joined. Members of all protocols
    /// may join it.
    Mixed,
    /// Workers share all partitions, see [`super::queue`].
    Queue,
}

/// A group's committed position in a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CommittedOffset {
    /// The next record to be read.
    pub offset: Offset,
    /// Leader epoch of the last processed record, if the consumer knows it.
    pub leader_epoch: Option<LeaderEpoch>,
    /// An opaque string from the consumer.
    pub metadata: Box<str>,
    /// A negative number that a Kafka client committed, such as -2 for the log start. `offset` is then 0.
    pub sentinel: Option<NonZeroI64>,
    /// If a mirror copied this offset from its source, the metadata revision at which that round of
    /// copying (the checkpoint) started. `None` for a client's commit.
    pub checkpoint: Option<NonZeroU64>,
    /// Set by the coordinator, for a client's commit in a mirrored topic.
    pub baseline: Option<Baseline>,
}

impl CommittedOffset {
    /// An offset without a leader epoch or metadata.
    pub fn at(offset: Offset) -> CommittedOffset {
        CommittedOffset {
            offset,
            leader_epoch: None,
            metadata: Box::default(),
            sentinel: None,
            checkpoint: None,
            baseline: None,
        }
    }
}

/// A member's client, used only to describe the group.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Client {
    pub id: String,
    /// The peer address of the connection.
    pub address: String,
    /// A Kafka consumer's `client.rack`.
    pub rack: Option<String>,
}

impl Client {
    pub(super) fn bytes(&self) -> usize {
        self.id.len() + self.address.len() + self.rack.as_ref().map_or(0, String::len)
    }

    /// Truncates the strings to their size limit. That is harmless, because they are only
    /// displayed.
    pub(super) fn truncated(mut self) -> Client {
        for text in [&mut self.id, &mut self.address]
            .into_iter()
            .chain(&mut self.rack)
        {
            text.truncate(text.floor_char_boundary(CLIENT_BYTES_MAX));
        }
        self
    }
}

/// A member's ownership of a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Ownership {
    /// The epoch since which the member has owned the partition continuously.
    pub(super) since: GroupEpoch,
    /// The epoch at which the partition was revoked. No other member gets the partition until this
    /// member acknowledges that epoch or a later one.
    pub(super) revoked: Option<GroupEpoch>,
}

impl Ownership {
    pub(super) fn granted(since: GroupEpoch) -> Ownership {
        Ownership {
            since,
            revoked: None,
        }
    }
}

/// The protocol of a member whose partitions the coordinator assigns.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum MemberProtocol {
    Grpc,
    /// See [`super::consumer`].
    Consumer {
        /// The static member has stopped, and another may take over its instance id.
        is_away: bool,
    },
    /// A classic member, with the name of the assignor that it prefers.
    Classic(String),
}

/// The persistent state of a member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Membership {
    pub(super) protocol: MemberProtocol,
    pub(super) instance: Option<InstanceId>,
    pub(super) client: Client,
    pub(super) subscription: Subscription,
    /// `None` if the member has no preference.
    pub(super) assignor: Option<Assignor>,
    pub(super) session_timeout_ms: u32,
    pub(super) rebalance_timeout_ms: u32,
    /// Epoch of the latest join. Distinguishes the current connection from earlier ones.
    pub(super) join_epoch: GroupEpoch,
    /// Epoch of the current assignment.
    pub(super) epoch: GroupEpoch,
    /// All partitions that the member may still be consuming, including revoked ones.
    pub(super) owned: BTreeMap<PartitionKey, Ownership>,
}

impl Membership {
    pub(super) fn is_classic(&self) -> bool {
        matches!(self.protocol, MemberProtocol::Classic(_))
    }

    /// Returns the owned partitions that are not revoked.
    pub(super) fn assigned(&self) -> impl Iterator<Item = PartitionKey> {
        self.owned
            .iter()
            .filter(|(_, ownership)| ownership.revoked.is_none())
            .map(|(key, _)| *key)
    }

    /// Returns the revoked partitions that are not yet released.
    pub(super) fn revoking(&self) -> impl Iterator<Item = PartitionKey> {
        self.owned
            .iter()
            .filter(|(_, ownership)| ownership.revoked.is_some())
            .map(|(key, _)| *key)
    }

    fn bytes(&self) -> usize {
        let instance = self
            .instance
            .as_ref()
            .map_or(0, |instance| instance.as_str().len());
        let protocol = match &self.protocol {
            MemberProtocol::Classic(name) => name.len(),
            MemberProtocol::Grpc | MemberProtocol::Consumer { .. } => 0,
        };
        let strings = protocol + instance + self.client.bytes();
        MEMBER_BYTES + strings + self.subscription.bytes() + self.owned.len() * OWNERSHIP_BYTES
    }
}

/// A member's persistent and volatile state.
#[derive(Debug)]
pub(super) struct Member {
    pub(super) membership: Membership,
    /// Monotonic time of the last heartbeat or other request.
    pub(super) last_heartbeat_ms: u64,
    /// Monotonic time since which the member has had unreleased revoked partitions.
    pub(super) revoking_since_ms: Option<u64>,
    /// Kafka members only: the latest epoch that a consumer has sent, or whose assignment a classic
    /// member was sent. `None` until then, also after a change of coordinator.
    pub(super) known_epoch: Option<GroupEpoch>,
}

/// A group's state for one topic.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct GroupTopic {
    /// The topic's partition count when the group first subscribed. Partitions added later are
    /// consumed from their first record.
    pub(super) initial_partitions: u32,
    pub(super) offsets: BTreeMap<PartitionIdx, CommittedOffset>,
    /// For a queue, the state of the records in each partition. A partition that has a start offset
    /// but no entry here has not been read since that offset was set.
    pub(super) queue: BTreeMap<PartitionIdx, StoredPartition>,
    /// Wall-clock time at which a check found that no member uses the topic. A commit or an
    /// assignment clears it.
    pub(super) abandoned_since_ms: Option<i64>,
}

impl GroupTopic {
    fn bytes(&self) -> usize {
        let queue = self.queue.values().map(StoredPartition::bytes);
        TOPIC_BYTES
            + self
                .offsets
                .values()
                .map(offset_bytes)
                .chain(queue)
                .sum::<usize>()
    }

    /// Replaces a partition's state, and returns the bytes of memory added and freed.
    fn set(
        &mut self,
        partition: PartitionIdx,
        offset: Option<CommittedOffset>,
        queue: Option<StoredPartition>,
    ) -> (usize, usize) {
        let bytes = |offset: &Option<_>, queue: &Option<_>| {
            offset.as_ref().map_or(0, offset_bytes)
                + queue.as_ref().map_or(0, StoredPartition::bytes)
        };
        let added = bytes(&offset, &queue);
        let freed = bytes(
            &self.offsets.remove(&partition),
            &self.queue.remove(&partition),
        );
        self.offsets.extend(offset.map(|it| (partition, it)));
        self.queue.extend(queue.map(|it| (partition, it)));
        (added, freed)
    }
}

/// Upper bounds on the memory that one item uses, excluding its strings. Each bound is larger than
/// the item's encoded size and close to its measured memory use.
const GROUP_BYTES: usize = 640;
const TOPIC_BYTES: usize = 320;
const MEMBER_BYTES: usize = 768;
const OWNERSHIP_BYTES: usize = 80;
const OFFSET_BYTES: usize = 96;

fn offset_bytes(offset: &CommittedOffset) -> usize {
    OFFSET_BYTES + offset.metadata.len()
}

#[derive(Debug)]
pub(super) struct Group {
    pub(super) kind: GroupKind,
    pub(super) epoch: GroupEpoch,
    /// Wall-clock time at which the group became empty. `None` while it has members, and until a
    /// timer notices that it has none.
    pub(super) empty_since_ms: Option<i64>,
    pub(super) members: BTreeMap<MemberId, Box<Member>>,
    pub(super) topics: BTreeMap<TopicId, GroupTopic>,
    /// Classic groups only: the latest generation with a complete assignment.
    pub(super) generation: Option<Box<Generation>>,

    /// End offset of the group's last record. Responses about the group wait until it is committed.
    pub(super) written_end: Offset,
    /// The coordinator's topology version when the group's assignment was last computed. `None` if
    /// a new assignment is needed.
    pub(super) assigned_topology_version: Option<u64>,
    /// Target owners of the partitions that are not yet released. Not persisted: recomputed after a
    /// restart.
    pub(super) next_owners: BTreeMap<PartitionKey, MemberId>,
    /// Monotonic time at which the group's timer fires.
    pub(super) timer_deadline_ms: Option<u64>,
    /// Monotonic time of the next check for abandoned topics.
    pub(super) topic_check_ms: u64,
}

/// One change to a group. It holds complete values, never deltas, so the last change to an item
/// wins.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Change {
    Group {
        kind: GroupKind,
        epoch: GroupEpoch,
        empty_since_ms: Option<i64>,
    },
    GroupDeleted,
    Generation(Box<Generation>),
    Member(MemberId, Membership),
    MemberRemoved(MemberId),
    /// Offsets that are not listed are unchanged. `None` deletes an offset.
    Topic {
        topic: TopicId,
        initial_partitions: u32,
        offsets: Vec<(PartitionIdx, Option<CommittedOffset>)>,
    },
    TopicAbandoned {
        topic: TopicId,
        since_ms: i64,
    },
    TopicRemoved(TopicId),
    /// Stores a queue's state in one partition, which includes the partition's start offset.
    QueuePartition(PartitionKey, StoredPartition),
}

impl Change {
    /// Sets a group's own fields, excluding members and topics.
    pub(super) fn group(kind: GroupKind, epoch: GroupEpoch, empty_since_ms: Option<i64>) -> Change {
        Change::Group {
            kind,
            epoch,
            empty_since_ms,
        }
    }

    /// Registers a topic that is new to the group.
    pub(super) fn topic(topic: TopicId, initial_partitions: u32) -> Change {
        Change::Topic {
            topic,
            initial_partitions,
            offsets: Vec::new(),
        }
    }

    /// Splits one topic's offsets into changes that each fit in a record.
    pub(super) fn offsets(
        topic: TopicId,
        initial_partitions: u32,
        offsets: &[(PartitionIdx, Option<CommittedOffset>)],
    ) -> impl Iterator<Item = Change> {
        offsets
            .chunks(OFFSETS_PER_RECORD_MAX)
            .map(move |offsets| Change::Topic {
                topic,
                initial_partitions,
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
            written_end: Offset::ZERO,
            assigned_topology_version: None,
            next_owners: BTreeMap::new(),
            timer_deadline_ms: None,
            topic_check_ms: 0,
        }
    }

    /// Returns the number of records needed to describe the group.
    fn record_count(&self) -> usize {
        let queue_topics = self
            .topics
            .values()
            .take_while(|_| self.kind == GroupKind::Queue);
        let queue_partitions: usize = queue_topics.map(|topic| topic.queue.len()).sum();
        1 + queue_partitions
            + self.members.len()
            + self.topics.len()
            + usize::from(self.generation.is_some())
    }

    /// Returns the static member with this instance id.
    pub(super) fn member_with_instance_id(&self, instance: &InstanceId) -> Option<&MemberId> {
        let has_instance = |member: &Member| member.membership.instance.as_ref() == Some(instance);
        self.members
            .iter()
            .find(|(_, member)| has_instance(member))
            .map(|(id, _)| id)
    }

    /// Returns the changes that recreate the group.
    pub(super) fn changes(&self) -> Vec<Change> {
        let mut changes = vec![Change::group(self.kind, self.epoch, self.empty_since_ms)];
        for (&topic, state) in &self.topics {
            // Write no offset record for a partition that has queue state, because the queue's
            // state record already includes the offset. An offset record would be harmful:
            // replaying it clears the queue's state, which would be lost if the log ended between
            // the two records.
            let offsets: Vec<_> = state
                .offsets
                .iter()
                .filter(|(partition, _)| !state.queue.contains_key(partition))
                .map(|(partition, offset)| (*partition, Some(offset.clone())))
                .collect();
            changes.push(Change::topic(topic, state.initial_partitions));
            changes.extend(Change::offsets(topic, state.initial_partitions, &offsets));
            changes.extend(
                state
                    .queue
                    .iter()
                    .map(|(index, it)| Change::QueuePartition(topic.partition(*index), it.clone())),
            );
            let since_ms = state.abandoned_since_ms;
            changes.extend(since_ms.map(|since_ms| Change::TopicAbandoned { topic, since_ms }));
        }
        let members = self.members.iter();
        changes.extend(
            members.map(|(id, member)| Change::Member(id.clone(), member.membership.clone())),
        );
        changes.extend(self.generation.clone().map(Change::Generation));
        changes
    }

    /// Applies a change and returns the bytes of memory added and freed.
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
                // Only a non-empty classic group has a generation.
                let generation_ended = kind != GroupKind::Classic || empty_since_ms.is_some();
                let ended = self.generation.take_if(|_| generation_ended);
                (0, ended.map_or(0, |generation| generation.bytes()))
            }
            Change::Generation(generation) => {
                self.kind = GroupKind::Classic;
                self.epoch = self.epoch.max(generation.epoch);
                self.empty_since_ms = None;
                self.resume_topics(generation.partitions());
                let bytes = generation.bytes();
                let before = self.generation.replace(generation);
                (bytes, before.map_or(0, |before| before.bytes()))
            }
            Change::Member(id, membership) => {
                self.epoch = self.epoch.max(membership.epoch).max(membership.join_epoch);
                self.empty_since_ms = None;
                self.resume_topics(membership.owned.keys());
                let bytes = membership.bytes();
                match self.members.get_mut(&id) {
                    Some(member) => {
                        let before = std::mem::replace(&mut member.membership, membership);
                        (bytes, before.bytes())
                    }
                    None => {
                        let member = Member {
                            membership,
                            last_heartbeat_ms: 0,
                            revoking_since_ms: None,
                            known_epoch: None,
                        };
                        self.members.insert(id, Box::new(member));
                        (bytes, 0)
                    }
                }
            }
            Change::MemberRemoved(id) => {
                let member = self.members.remove(&id);
                (0, member.map_or(0, |member| member.membership.bytes()))
            }
            Change::Topic {
                topic,
                initial_partitions,
                offsets,
            } => {
                let is_new = !self.topics.contains_key(&topic);
                let (mut added, mut freed) = (if is_new { TOPIC_BYTES } else { 0 }, 0);
                let topic = self.topics.entry(topic).or_default();
                topic.initial_partitions = initial_partitions;
                topic.abandoned_since_ms = None;
                for (partition, offset) in offsets {
                    let bytes = topic.set(partition, offset, None);
                    added += bytes.0;
                    freed += bytes.1;
                }
                (added, freed)
            }
            Change::TopicAbandoned { topic, since_ms } => {
                if let Some(topic) = self.topics.get_mut(&topic) {
                    topic.abandoned_since_ms = Some(since_ms);
                }
                (0, 0)
            }
            Change::TopicRemoved(topic) => {
                let topic = self.topics.remove(&topic);
                (0, topic.map_or(0, |topic| topic.bytes()))
            }
            Change::QueuePartition(key, stored) => {
                self.kind = GroupKind::Queue;
                let is_new = !self.topics.contains_key(&TopicId(key.topic));
                let topic = self.topics.entry(TopicId(key.topic)).or_default();
                let offset = CommittedOffset::at(stored.start());
                let (added, freed) = topic.set(PartitionIdx(key.index), Some(offset), Some(stored));
                (added + if is_new { TOPIC_BYTES } else { 0 }, freed)
            }
            Change::GroupDeleted => (0, 0),
        }
    }
}

/// All groups of one coordinator.
#[derive(Debug, Default)]
pub(super) struct Groups {
    groups: BTreeMap<GroupKey, Group>,
    pub(super) ledger: Ledger,
}

impl Groups {
    /// Applies a change. This is the only way to modify persistent group state. `end` is the offset
    /// after the change's record.
    pub(super) fn apply(&mut self, key: &GroupKey, change: Change, end: Offset) {
        // Every record contains the group name.
        let name_bytes = key.as_str().len();
        if matches!(change, Change::GroupDeleted) {
            if let Some(group) = self.groups.remove(key) {
                let members = group
                    .members
                    .values()
                    .map(|member| member.membership.bytes());
                let topics = group.topics.values().map(GroupTopic::bytes);
                let generation = group.generation.iter().map(|generation| generation.bytes());
                let parts: usize = members.chain(topics).chain(generation).sum();
                let freed = GROUP_BYTES + parts + group.record_count() * name_bytes;
                self.ledger.change(key.as_str(), 0, freed);
            }
            return;
        }
        if !self.groups.contains_key(key) {
            self.groups.insert(key.clone(), Group::new());
            self.ledger
                .change(key.as_str(), GROUP_BYTES + name_bytes, 0);
        }
        let group = self
            .groups
            .get_mut(key)
            .expect("the group was inserted above");
        group.written_end = end;
        let previous_record_count = group.record_count();
        let (added, freed) = group.apply(change);
        self.ledger.change(
            key.as_str(),
            added + group.record_count() * name_bytes,
            freed + previous_record_count * name_bytes,
        );
    }

    pub(super) fn get(&self, key: &GroupKey) -> Option<&Group> {
        self.groups.get(key)
    }

    pub(super) fn get_mut(&mut self, key: &GroupKey) -> Option<&mut Group> {
        self.groups.get_mut(key)
    }

    /// Returns the groups whose key sorts after `after`, or all groups.
    pub(super) fn after<'s>(&'s self, after: Option<&GroupKey>) -> Range<'s, GroupKey, Group> {
        use std::ops::Bound::{Excluded, Unbounded};
        self.groups
            .range::<GroupKey, _>((after.map_or(Unbounded, Excluded), Unbounded))
    }

    pub(super) fn count(&self) -> usize {
        self.groups.len()
    }

    /// Approximate memory use of all groups. The encoded form is smaller.
    pub(super) fn bytes(&self) -> usize {
        self.ledger.total()
    }
}
