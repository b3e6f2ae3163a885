//! The state of a group member that uses `Poll`. The client keeps it between calls, as a cursor.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use prost::Message;
use uuid::Uuid;

use crate::cursor::{self, CursorKind, InvalidCursor};
use crate::group::{CommitCondition, GroupEpoch, Join, MemberId};
use crate::limits::POLL_PARTITIONS_MAX;
use crate::names::GroupKey;

/// The next offset to read in an assigned partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Position {
    /// The position must be looked up: it is the committed offset, or else the start position.
    Unknown,
    Committed(Offset),
    Advanced(Offset),
    /// The position was beyond the log end and has been moved back, so the next commit may lower
    /// the group's offset.
    Rewound(Offset),
}

impl Position {
    fn offset(self) -> Option<Offset> {
        match self {
            Position::Unknown => None,
            Position::Committed(it) | Position::Advanced(it) | Position::Rewound(it) => Some(it),
        }
    }

    /// Returns the offset to commit with `condition`. Returns `None` if this position needs no
    /// commit, or needs one with another condition.
    fn uncommitted(self, condition: CommitCondition) -> Option<Offset> {
        match (self, condition) {
            (Position::Advanced(offset), CommitCondition::NotBehind)
            | (Position::Rewound(offset), CommitCondition::Always) => Some(offset),
            _ => None,
        }
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PollCursor {
    group_checksum: u32,
    pub(super) member: MemberId,
    /// A checksum of the topics and timeouts of the last join. `None` before the first join.
    join_checksum: Option<u32>,
    pub(super) join_epoch: GroupEpoch,
    /// The epoch of the assignment in `positions`.
    pub(super) epoch: GroupEpoch,
    pub(super) positions: BTreeMap<PartitionKey, Position>,
    /// A rotating counter that selects the partition to read first, so that no partition is
    /// starved.
    turn: u32,
    /// The mean size of the last response's records, or 0.
    record_bytes: u32,
}

impl PollCursor {
    /// The cursor of a member that has not joined.
    pub fn new(group: &GroupKey, member: MemberId) -> PollCursor {
        PollCursor {
            group_checksum: group_checksum(group),
            member,
            join_checksum: None,
            join_epoch: GroupEpoch::default(),
            epoch: GroupEpoch::default(),
            positions: BTreeMap::new(),
            turn: 0,
            record_bytes: 0,
        }
    }

    pub fn member(&self) -> &MemberId {
        &self.member
    }

    /// Returns the epochs of the member's join and of its assignment.
    pub fn epochs(&self) -> (GroupEpoch, GroupEpoch) {
        (self.join_epoch, self.epoch)
    }

    /// Returns the assigned partitions, sorted.
    pub fn partitions(&self) -> impl Iterator<Item = PartitionKey> {
        self.positions.keys().copied()
    }

    /// Returns the known positions, in the order in which the next response should take records.
    pub fn reads(&self) -> Vec<(PartitionKey, Offset)> {
        let known = |(key, it): (&PartitionKey, &Position)| Some((*key, it.offset()?));
        let mut reads: Vec<_> = self.positions.iter().filter_map(known).collect();
        let first = self.turn as usize % reads.len().max(1);
        reads.rotate_left(first);
        reads
    }

    /// Estimates how many bytes a read needs to return `count` records, from the record size in the
    /// last response. The estimate keeps a call from reading records that it cannot return.
    pub fn bytes_for(&self, count: usize) -> usize {
        match self.record_bytes as usize {
            0 => usize::MAX,
            bytes => count.saturating_mul(bytes + bytes / 4),
        }
    }

    /// Notes that a response was sent. `record_bytes` is the mean size of its records, or 0 if it
    /// carried stored batches instead of decoded records.
    pub fn record_response(&mut self, record_bytes: usize) {
        self.turn = self.turn.wrapping_add(1);
        self.record_bytes = u32::try_from(record_bytes).unwrap_or(u32::MAX);
    }

    /// Moves a partition's position to `next`: after a read, or because the position was outside
    /// the log.
    pub fn move_to(&mut self, key: PartitionKey, next: Offset) {
        let Some(position) = self.positions.get_mut(&key) else {
            return;
        };
        *position = match (*position, position.offset()) {
            (Position::Rewound(_), _) => Position::Rewound(next),
            (_, Some(offset)) if next < offset => Position::Rewound(next),
            (_, Some(offset)) if next > offset => Position::Advanced(next),
            (unchanged, _) => unchanged,
        };
    }

    /// Forgets the positions of the selected partitions, so that they are neither committed nor
    /// returned to the client.
    pub fn forget(&mut self, is_selected: impl Fn(PartitionKey) -> bool) {
        for (_, position) in self.positions.iter_mut().filter(|it| is_selected(*it.0)) {
            *position = Position::Unknown;
        }
    }

    pub(super) fn set(&mut self, key: PartitionKey, position: Position) {
        self.positions.entry(key).and_modify(|it| *it = position);
    }

    pub(super) fn unknown_positions(&self) -> impl Iterator<Item = PartitionKey> {
        let unknown = self.positions.iter().filter(|it| it.1.offset().is_none());
        unknown.map(|(key, _)| *key)
    }

    pub(super) fn uncommitted(&self, condition: CommitCondition) -> Vec<(PartitionKey, Offset)> {
        let due = |(key, it): (&PartitionKey, &Position)| Some((*key, it.uncommitted(condition)?));
        self.positions.iter().filter_map(due).collect()
    }

    pub(super) fn mark_committed(&mut self, condition: CommitCondition) {
        for (key, offset) in self.uncommitted(condition) {
            self.set(key, Position::Committed(offset));
        }
    }

    pub(super) fn has_joined_with(&self, join: &Join) -> bool {
        self.join_checksum == Some(join_checksum(join))
    }

    pub(super) fn record_join(&mut self, join: &Join, join_epoch: GroupEpoch) {
        self.join_checksum = Some(join_checksum(join));
        self.join_epoch = join_epoch;
    }

    pub fn to_bytes(&self) -> Bytes {
        let mut encoded = Encoded {
            group_checksum: self.group_checksum,
            member: self.member.to_string(),
            join_checksum: self.join_checksum,
            join_epoch: self.join_epoch.0,
            epoch: self.epoch.0,
            turn: self.turn,
            record_bytes: self.record_bytes,
            ..Encoded::default()
        };
        let positions: Vec<_> = self.positions.iter().collect();
        for topic in positions.chunk_by(|a, b| a.0.topic == b.0.topic) {
            let id = topic.first().map(|(key, _)| key.topic.into_bytes());
            encoded.topic_ids.extend(id.into_iter().flatten());
            encoded.partition_counts.push(topic.len() as u32);
        }
        for (key, position) in positions {
            let state = match position {
                Position::Unknown => 0,
                Position::Committed(_) => 1,
                Position::Advanced(_) => 2,
                Position::Rewound(_) => 3,
            };
            encoded.partitions.push(key.index << 2 | state);
            let offset = position.offset().unwrap_or_default();
            encoded.offsets.push(offset.to_i64());
        }
        cursor::encode(CursorKind::Poll, &encoded)
    }

    pub fn from_bytes(group: &GroupKey, bytes: &[u8]) -> Result<PollCursor, InvalidCursor> {
        let encoded: Encoded = cursor::decode(CursorKind::Poll, bytes)?;
        if encoded.group_checksum != group_checksum(group) {
            return Err(InvalidCursor::OtherGroup);
        }
        if encoded.partitions.len() > POLL_PARTITIONS_MAX {
            return Err(InvalidCursor::TooManyPartitions);
        }
        let (ids, _) = encoded.topic_ids.as_chunks();
        let counts = ids.iter().zip(encoded.partition_counts);
        let topics = counts.flat_map(|(id, count)| (0..count).map(|_| Uuid::from_bytes(*id)));
        let mut positions = BTreeMap::new();
        for ((partition, offset), topic) in
            encoded.partitions.iter().zip(encoded.offsets).zip(topics)
        {
            let offset = Offset::from_i64(offset).ok_or(InvalidCursor::Malformed)?;
            let position = match partition & 3 {
                0 => Position::Unknown,
                1 => Position::Committed(offset),
                2 => Position::Advanced(offset),
                _ => Position::Rewound(offset),
            };
            let index = partition >> 2;
            positions.insert(PartitionKey { topic, index }, position);
        }
        Ok(PollCursor {
            group_checksum: encoded.group_checksum,
            member: MemberId::new(&encoded.member).map_err(|_| InvalidCursor::Malformed)?,
            join_checksum: encoded.join_checksum,
            join_epoch: GroupEpoch(encoded.join_epoch),
            epoch: GroupEpoch(encoded.epoch),
            positions,
            turn: encoded.turn,
            record_bytes: encoded.record_bytes,
        })
    }
}

fn group_checksum(group: &GroupKey) -> u32 {
    cursor::checksum(group.to_string().as_bytes())
}

fn join_checksum(join: &Join) -> u32 {
    let topics = join.subscription.topics().iter().map(|it| it.as_str());
    let text = format!(
        "{} {}",
        join.session_timeout_ms,
        topics.collect::<Vec<_>>().join(" ")
    );
    cursor::checksum(text.as_bytes())
}

/// The wire form of a cursor. It holds the positions in packed arrays, and not in a message each,
/// so that decoding a forged cursor cannot allocate many messages.
#[derive(Message)]
struct Encoded {
    #[prost(fixed32, tag = "1")]
    group_checksum: u32,
    #[prost(string, tag = "2")]
    member: String,
    #[prost(fixed32, optional, tag = "3")]
    join_checksum: Option<u32>,
    #[prost(uint64, tag = "4")]
    join_epoch: u64,
    #[prost(uint64, tag = "5")]
    epoch: u64,
    /// 16 bytes for each topic.
    #[prost(bytes = "vec", tag = "6")]
    topic_ids: Vec<u8>,
    /// For each topic, the number of its entries in `partitions` and `offsets`.
    #[prost(uint32, repeated, tag = "7")]
    partition_counts: Vec<u32>,
    /// For each partition, its index times four, plus a number for the variant of its [`Position`].
    #[prost(uint32, repeated, tag = "8")]
    partitions: Vec<u32>,
    #[prost(int64, repeated, tag = "9")]
    offsets: Vec<i64>,
    #[prost(uint32, tag = "10")]
    turn: u32,
    #[prost(uint32, tag = "11")]
    record_bytes: u32,
}
