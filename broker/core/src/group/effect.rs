//! The vocabulary of a coordinator: what it is told, and what follows.

use std::sync::Arc;

use headwater_log::PartitionKey;
use headwater_record::{Batch, Offset};

use super::assignor::Assignor;
use super::classic;
use super::description::GroupDescription;
use super::key::{GroupEpoch, GroupKey, InstanceId, MemberId};
pub use super::refusal::Refusal;
use super::state::{Client, CommittedOffset};
use super::subscription::Subscription;
use super::topology::Topology;
use crate::replica::Ticket;

/// What a coordinator is told.
#[derive(Debug)]
pub enum Input {
    /// Somebody asks something of one group.
    Request {
        /// For the answer.
        ticket: Ticket,
        /// The group.
        group: GroupKey,
        /// What is asked.
        request: Request,
    },
    /// Somebody asks for groups.
    List {
        /// For the answer, [`Answer::Groups`].
        ticket: Ticket,
        /// Only groups of this namespace.
        namespace: Option<String>,
        /// Only groups behind this one, by key.
        after: Option<GroupKey>,
        /// At most so many.
        max: usize,
    },
    /// Somebody does not wait any more for the answer to a request: the connection has gone.
    GivenUp(Ticket),
    /// Everything below the high watermark of the groups partition is committed.
    Committed(Offset),
    /// Topics have come, gone or grown.
    Topology(Arc<Topology>),
    /// Time has passed.
    Tick,
}

/// What can be asked of a group.
#[derive(Clone, Debug)]
pub enum Request {
    /// Join the group, return to it, or change a subscription. Answered with [`Answer::Joined`].
    Join(Box<Join>),
    /// A sign of life. What the assignment `caller.epoch` and those before it took away is given up.
    /// Answered with [`Answer::Heartbeat`].
    Heartbeat(Caller),
    /// Leave the group; everything is given up. Answered with [`Answer::Done`].
    Leave(Caller),
    /// Commit offsets. Answered with [`Answer::Partitions`], each judged alone.
    Commit {
        /// The member that reads the partitions. `None`: somebody from outside; the group must have no
        /// members then, and is made if it is not there.
        by: Option<Caller>,
        /// Where the group is.
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    },
    /// Look where the group is. Answered with [`Answer::Offsets`].
    FetchOffsets {
        /// In these partitions; `None`: in all that have an offset.
        partitions: Option<Vec<PartitionKey>>,
    },
    /// Forget offsets. Answered with [`Answer::Partitions`], each judged alone.
    DeleteOffsets(Vec<PartitionKey>),
    /// Something that a member of a classic group asks. Answered with [`Answer::Classic`], perhaps much later.
    Classic(classic::Request),
    /// Look at the group. Answered with [`Answer::Group`].
    Describe,
    /// Delete the group with its offsets. Answered with [`Answer::Done`].
    Delete,
}

/// See [`Request::Join`]. Who joins again with the same id keeps its partitions, and ends its earlier connection.
#[derive(Clone, Debug)]
pub struct Join {
    /// Its id: the same each time that it returns, and nobody else's.
    pub member: MemberId,
    /// The latest assignment that it has taken over; 0 of a new member.
    pub epoch: GroupEpoch,
    /// Its static name. Another member that has it is replaced: its partitions go to this one at once.
    pub instance: Option<InstanceId>,
    /// For those who look at the group.
    pub client: Client,
    /// What it wants to read.
    pub subscription: Subscription,
    /// How it wants partitions to be divided. What most members want counts.
    pub assignor: Assignor,
    /// It is removed when it gave no sign of life for so long.
    pub session_timeout_ms: u32,
    /// It is removed when it does not give up a partition within so long.
    pub rebalance_timeout_ms: u32,
}

/// A member that speaks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Caller {
    /// Its id.
    pub member: MemberId,
    /// Its static name.
    pub instance: Option<InstanceId>,
    /// What [`Answer::Joined`] said on this connection.
    pub joined: GroupEpoch,
    /// The latest assignment that it has taken over. Once it names one, it has given up all that this and earlier ones
    /// took away.
    pub epoch: GroupEpoch,
}

/// What a member reads from now on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Assignment {
    /// Its number.
    pub epoch: GroupEpoch,
    /// All partitions of the member, sorted.
    pub partitions: Vec<PartitionKey>,
}

/// What was asked for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Answer {
    /// The member is in the group.
    Joined {
        /// Tells this connection from earlier ones, see [`Caller::joined`].
        joined: GroupEpoch,
        /// What it reads.
        assignment: Assignment,
        /// Of these partitions, those that it has had without a break since the epoch with which it came: it may go on
        /// where it was. All others begin at the committed offset.
        kept: Vec<PartitionKey>,
    },
    /// The member is alive. A new assignment, if there is one behind the epoch that it named.
    Heartbeat(Option<Assignment>),
    /// It is done.
    Done,
    /// One result for each partition of the request, in its order.
    Partitions(Vec<Result<(), Refusal>>),
    /// Where the group is: one for each partition of the request, in its order.
    Offsets(Vec<(PartitionKey, Progress)>),
    /// The group.
    Group(Box<GroupDescription>),
    /// Groups by key.
    Groups(Vec<GroupDescription>),
    /// What a member of a classic group asked for.
    Classic(classic::Answer),
}

/// How far a group is in a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Progress {
    /// It goes on here.
    Committed(CommittedOffset),
    /// It has not begun. The reader's policy says where it does, by default at the log's end. The reader commits that
    /// place before it reads: who takes over from it would else find another end, and skip what lies between.
    Nowhere,
    /// It has not begun, and the partition was added after it had begun to read the topic: it begins at the first
    /// record.
    Added,
}

impl Progress {
    /// Where it goes on, if it has begun.
    pub fn committed(self) -> Option<CommittedOffset> {
        match self {
            Progress::Committed(committed) if committed.sentinel.is_none() => Some(committed),
            Progress::Committed(_) | Progress::Nowhere | Progress::Added => None,
        }
    }

    /// The progress for a gRPC member. Kafka's sentinel for the log start keeps its meaning, and any other means no offset.
    pub fn without_sentinel(self) -> Progress {
        const EARLIEST: i64 = -2;
        match &self {
            Progress::Committed(committed) => match committed.sentinel {
                None => self,
                Some(EARLIEST) => Progress::Added,
                Some(_) => Progress::Nowhere,
            },
            Progress::Nowhere | Progress::Added => self,
        }
    }
}

/// What follows from a turn.
#[derive(Debug)]
pub enum Output {
    /// Append this batch to the groups partition, at this offset or not at all. It has less than 16 MiB.
    Append {
        /// Where the log has to end.
        at: Offset,
        /// What to append.
        batch: Batch,
    },
    /// A request is answered.
    Answer(Ticket, Result<Answer, Refusal>),
    /// A member has a new assignment. Who holds its connection lets it know, by a heartbeat in its name.
    Assigned {
        /// The group.
        group: GroupKey,
        /// The member.
        member: MemberId,
        /// The assignment's number.
        epoch: GroupEpoch,
    },
    /// Everything below is in later records again: move the log start here.
    MoveStart(Offset),
}
