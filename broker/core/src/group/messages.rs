//! Requests to groups, and their responses.

use headwater_log::PartitionKey;

use super::assignor::Assignor;
use super::description::GroupDescription;
use super::key::{GroupEpoch, InstanceId, MemberId};
use super::mirrored::CommitMirrored;
use super::pending::VerifiedTransaction;
pub use super::rejection::Rejection;
use super::state::{Client, CommittedOffset};
use super::subscription::Subscription;
use super::{classic, consumer, queue};
use crate::names::GroupKey;
use crate::step::Ticket;
use crate::transaction::{self, Call};

/// A request to a group.
#[derive(Clone, Debug)]
pub enum Request {
    /// Joins or rejoins the group, or changes the subscription. The response is [`Response::Joined`].
    Join(Box<Join>),
    /// Renews the session and releases all partitions revoked up to `caller.epoch`. The response is
    /// [`Response::Heartbeat`].
    Heartbeat(Caller),
    /// Leaves the group and releases all partitions. The response is [`Response::Done`].
    Leave(Caller),
    /// Commits offsets, validating each separately. The response is [`Response::Partitions`].
    Commit {
        /// The member that owns the partitions. `None` for a commit from outside the group, which
        /// must then be empty and is created if missing.
        caller: Option<Caller>,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
        condition: CommitCondition,
    },
    /// The response is [`Response::Partitions`].
    CommitInTransaction(Box<CommitInTransaction>),
    /// Commits the offsets that a mirror has copied. Pass the response to
    /// [`CommitMirrored::accepted`].
    CommitMirrored(CommitMirrored),
    /// Fetches committed offsets. The response is [`Response::Offsets`].
    FetchOffsets {
        /// `None` selects all partitions that have an offset.
        partitions: Option<Vec<PartitionKey>>,
        /// Report [`Progress::Pending`] instead of an offset that a transaction may replace.
        requires_stable: bool,
    },
    /// Deletes offsets, validating each separately. The response is [`Response::Partitions`].
    DeleteOffsets(Vec<PartitionKey>),
    /// A request of the classic protocol. The response is [`Response::Classic`] and may be long
    /// delayed.
    Classic(classic::Request),
    /// A request of Kafka's consumer protocol. The response is [`Response::Consumer`].
    Consumer(Box<consumer::Heartbeat>),
    Queue(queue::Request),
    /// The response is [`Response::Group`].
    Describe,
    /// Deletes the group and its offsets. The response is [`Response::Done`].
    Delete,
}

/// `Poll` calls need not share a connection, so a member's commits can arrive out of order. This
/// condition keeps a delayed commit from overwriting a newer commit. An offset that fails the
/// condition gets [`Rejection::OffsetSuperseded`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommitCondition {
    Always,
    /// Commit only if the group has no higher offset in the partition.
    NotBehind,
    /// Commit only if the group has no offset in the partition.
    First,
}

/// See [`Request::Join`]. A member that rejoins with the same id keeps its partitions and fences
/// its previous connection.
#[derive(Clone, Debug)]
pub struct Join {
    /// Unique to the member and stable across reconnects.
    pub member: MemberId,
    /// Epoch of the latest assignment that the member has applied, or 0 for a new member.
    pub epoch: GroupEpoch,
    /// Instance id of a static member. The member replaces the previous holder of the id and
    /// inherits its partitions immediately.
    pub instance: Option<InstanceId>,
    /// Used only to describe the group.
    pub client: Client,
    pub subscription: Subscription,
    /// The preferred assignor. The group uses the one that most members prefer.
    pub assignor: Assignor,
    /// The member is removed after this long without a heartbeat.
    pub session_timeout_ms: u32,
    /// The member is removed if it does not release a revoked partition within this time.
    pub rebalance_timeout_ms: u32,
}

/// Offsets that take effect if their transaction commits.
#[derive(Clone, Debug)]
pub struct CommitInTransaction {
    pub transaction: VerifiedTransaction,
    /// Without a member, the offsets are accepted even while the group has members, as in Kafka.
    pub member: Option<TransactionMember>,
    pub offsets: Vec<(PartitionKey, CommittedOffset)>,
}

/// The member that has read up to the offsets. It must still own their partitions (KIP-447).
#[derive(Clone, Debug)]
pub enum TransactionMember {
    Kafka(classic::Caller),
    Grpc {
        id: MemberId,
        /// The epoch of the assignment under which the records were read.
        epoch: GroupEpoch,
    },
}

/// Identifies the member that sends a request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Caller {
    pub member: MemberId,
    /// Set for static members.
    pub instance: Option<InstanceId>,
    /// The join epoch that [`Response::Joined`] returned on this connection.
    pub join_epoch: GroupEpoch,
    /// Epoch of the latest assignment that the member has applied. Sending it releases all
    /// partitions revoked up to that epoch.
    pub epoch: GroupEpoch,
}

/// The partitions that a member consumes as of an epoch.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Assignment {
    pub epoch: GroupEpoch,
    /// All partitions of the member, sorted.
    pub partitions: Vec<PartitionKey>,
}

/// The response to a successful request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Response {
    Joined {
        /// Distinguishes this connection from earlier ones, see [`Caller::join_epoch`].
        join_epoch: GroupEpoch,
        assignment: Assignment,
        /// The assigned partitions that the member has owned continuously since the epoch in its
        /// join request. The member may keep its read position in these partitions, and must start
        /// all others at the committed offset.
        retained: Vec<PartitionKey>,
    },
    /// Carries the current assignment if it is newer than the epoch that the member sent.
    Heartbeat(Option<Assignment>),
    Done,
    /// One result per partition, in request order.
    Partitions(Vec<Result<(), Rejection>>),
    /// One entry per partition, in request order.
    Offsets(Vec<(PartitionKey, Progress)>),
    Group(Box<GroupDescription>),
    /// Sorted by key.
    Groups(Vec<GroupDescription>),
    /// The response to a classic request.
    Classic(classic::Response),
    Consumer(consumer::HeartbeatResponse),
    Queue(queue::Response),
    Transaction(transaction::Response),
}

/// A group's position in a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Progress {
    /// Consumption resumes at this offset.
    Committed(CommittedOffset),
    /// No offset is committed. The consumer's reset policy picks the start, by default the log end.
    /// The consumer commits that position before reading. Otherwise the partition's next owner
    /// would start at a later log end and skip the records in between.
    NoOffset,
    /// No offset is committed, and the partition was added after the group first subscribed to the
    /// topic. Consumption starts at the first record.
    NewPartition,
    /// A transaction that has not ended has an offset for the partition.
    Pending,
}

impl Progress {
    /// Returns the committed offset, unless there is none or it is a sentinel.
    pub fn committed(self) -> Option<CommittedOffset> {
        match self {
            Progress::Committed(committed) if committed.sentinel.is_none() => Some(committed),
            Progress::Committed(_)
            | Progress::NoOffset
            | Progress::NewPartition
            | Progress::Pending => None,
        }
    }

    /// Converts a sentinel offset, which only Kafka clients commit, for a gRPC member. Kafka's
    /// sentinel for the log start (-2) becomes `NewPartition`, which also starts at the first
    /// record. Any other sentinel becomes `NoOffset`.
    pub fn without_sentinel(self) -> Progress {
        const EARLIEST: i64 = -2;
        match &self {
            Progress::Committed(committed) => match committed.sentinel.map(i64::from) {
                None => self,
                Some(EARLIEST) => Progress::NewPartition,
                Some(_) => Progress::NoOffset,
            },
            Progress::NoOffset | Progress::NewPartition | Progress::Pending => self,
        }
    }
}

/// The groups' part of [`groups_topic::Output`](crate::groups_topic::Output).
pub(crate) enum Output {
    Response(Ticket, Result<Response, Rejection>),
    Assigned {
        group: GroupKey,
        member: MemberId,
        epoch: GroupEpoch,
    },
    Call(Call),
    DeadLetters(queue::DeadLetterCall),
}
