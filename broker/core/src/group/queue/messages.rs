//! Requests to queues, and their responses.

use std::ops::Range;

use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};

use super::epochs::RecentEpochs;
use super::fetch::{Position, Read};
use crate::group::consumer;
use crate::group::key::MemberId;
use crate::ids::TopicId;

/// A request to a queue. `Heartbeat`, `Subscribe` and `Reset` create the queue if it is missing.
/// The responses `Consumer`, `Partitions` and `Done` are variants of the general response of
/// groups.
#[derive(Clone, Debug)]
pub enum Request {
    /// Kafka's ShareGroupHeartbeat, which has a member, an epoch, a client and topics. The response is `Consumer`.
    Heartbeat(Box<consumer::Heartbeat>),
    /// Adds topics to the queue. The response is `Done`.
    Subscribe(Vec<TopicId>),
    /// Sets start offsets, and drops those partitions' locks and counts. The queue must have no
    /// members. The response is `Partitions`.
    Reset(Vec<(PartitionKey, Offset)>),
    /// The response is [`Response::Topics`].
    Topics,
    /// The response is [`Response::Positions`].
    Positions(Vec<PartitionKey>),
    /// Like `Positions`, but waits until a position changes so that a reader at the known position
    /// would miss records, as after a release. Newly produced records do not end the wait.
    Watch {
        known: Vec<(PartitionKey, Position)>,
        wait_ms: u32,
    },
    /// Sets the start offset if the partition has none. The response is [`Response::Positions`].
    Start {
        partition: PartitionKey,
        offset: Offset,
        /// The epoch of the leader that resolved the offset.
        leader_epoch: LeaderEpoch,
        epochs: RecentEpochs,
    },
    /// The response is [`Response::Positions`].
    Align(Align),
    /// The response is [`Response::Acquired`]. It does not wait for the commit of acknowledgements.
    Acquire(Box<Acquire>),
    /// Applies each entry whole or not at all. Entries of one partition cost least when they are
    /// adjacent. The response is `Partitions`, once the changes are committed.
    Acknowledge(Vec<Acknowledgement>),
    /// Releases the locks of a [`Holder::session`]. The response is `Done`.
    CloseSession(u64),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Response {
    Topics(Vec<TopicId>),
    /// In request order.
    Positions(Vec<Position>),
    Acquired {
        /// In ascending order. Empty if the read was outdated, or had no available record.
        ranges: Vec<AcquiredRange>,
        lock_duration_ms: u32,
        next: Position,
    },
}

/// Limits a partition's state to the offsets that the leader's log still has.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Align {
    pub partition: PartitionKey,
    /// The leader epoch of the position that the broker saw. If the partition has another one by
    /// now, the request has no effect.
    pub previous: Option<LeaderEpoch>,
    pub leader_epoch: LeaderEpoch,
    pub log_start: Offset,
    /// The offset at which the epoch `previous` ends in the leader's log, or the high watermark if
    /// `previous` is `None`. From this offset on, the log may have other records than the queue has
    /// read. Ignored if `previous` equals `leader_epoch`.
    pub end: Offset,
    /// The leader's recent epochs. Ignored if `previous` equals `leader_epoch`.
    pub epochs: RecentEpochs,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Holder {
    /// Only the owner may acknowledge. It is a Kafka client's member id. For other clients, it is random
    /// for each acquisition, and part of the receipts.
    pub owner: MemberId,
    /// Random for each share session or stream.
    pub session: u64,
}

/// Locks the available records of a read.
#[derive(Clone, Debug)]
pub struct Acquire {
    pub partition: PartitionKey,
    pub holder: Holder,
    pub read: Read,
    pub records_max: u32,
    /// Whether `records_max` may be exceeded up to the end of a batch.
    pub completes_batch: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AcquiredRange {
    pub offsets: Range<Offset>,
    /// 1 for the first delivery.
    pub delivery_count: u32,
}

#[derive(Clone, Debug)]
pub struct Acknowledgement {
    pub partition: PartitionKey,
    pub owner: MemberId,
    /// In ascending order, without overlaps.
    pub ranges: Vec<AcknowledgedRange>,
}

#[derive(Clone, Debug)]
pub struct AcknowledgedRange {
    pub offsets: Range<Offset>,
    pub outcome: Outcome,
    /// Replaces the queue's backoff after a release.
    pub delay_ms: Option<u32>,
    /// The message of the dead letter that a release or a rejection may cause.
    pub reason: String,
}

impl AcknowledgedRange {
    pub fn new(offsets: Range<Offset>, outcome: Outcome) -> AcknowledgedRange {
        AcknowledgedRange {
            offsets,
            outcome,
            delay_ms: None,
            reason: String::new(),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// The record is done. Kafka's acknowledgement type for a gap, an offset without a record, also
    /// maps to this.
    Accept,
    /// Delivers the record again, unless it has reached the delivery limit.
    Release,
    Reject,
    Renew,
    /// No worker has seen the record. It is available at once, and the delivery does not count.
    Return,
}

/// The number of a partition's records in each state. Records below `end` that are in none of these
/// states are done.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PartitionStatus {
    /// The first unfinished offset, or `end`.
    pub start: Offset,
    /// The first offset that was never delivered.
    pub end: Offset,
    pub available: u64,
    pub delayed: u64,
    pub acquired: u64,
    pub archiving: u64,
    /// This and the following counts start at 0 with each coordinator, and after a reset.
    pub redeliveries: u64,
    pub dead_letters: u64,
    /// Failed records of a queue without a dead-letter topic.
    pub discarded: u64,
    /// Unfinished offsets that retention or compaction removed from the log.
    pub removed: u64,
    /// Set while dead letters cannot be written.
    pub dead_letter_error: Option<String>,
}

impl PartitionStatus {
    pub fn unfinished(&self) -> u64 {
        self.available + self.delayed + self.acquired + self.archiving
    }

    /// Returns the number of offsets that are not done, in a log with these offsets.
    pub fn backlog(&self, log: Range<Offset>) -> u64 {
        self.unfinished() + log.end.get().saturating_sub(self.end.max(log.start).get())
    }
}
