//! What members of classic groups ask, and what they are told.

use bytes::Bytes;
use headwater_log::PartitionKey;

use crate::group::effect::Refusal;
use crate::group::key::{GroupEpoch, InstanceId, MemberId};
use crate::group::state::{Client, CommittedOffset};
use crate::group::subscription::Subscription;

/// The number of a generation as Kafka's clients have it: the lower 31 bits of the group's epoch. They only compare it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct GenerationId(pub i32);

impl From<GroupEpoch> for GenerationId {
    fn from(epoch: GroupEpoch) -> GenerationId {
        GenerationId((epoch.0 & 0x7fff_ffff) as i32)
    }
}

/// What a member of a classic group asks.
#[derive(Clone, Debug)]
pub enum Request {
    /// Join the group, or join it again. Answered with [`Answer::Joined`] once all others have joined too, which may
    /// take minutes.
    Join {
        /// What the member says.
        join: Box<Join>,
        /// The id that it gets if it needs one: nobody has ever had it.
        new_id: MemberId,
    },
    /// Get an assignment, or give all members theirs. Answered with [`Answer::Synced`] once the leader has done so.
    Sync(Box<Sync>),
    /// A sign of life. Answered with [`Answer::Done`].
    Heartbeat(Caller),
    /// Some members leave. Answered with [`Answer::Left`].
    Leave(Vec<Leaver>),
    /// Commit offsets. Answered with [`Answer::Committed`].
    Commit {
        /// Who has read that far.
        by: Caller,
        /// Where the group is.
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    },
}

/// See [`Request::Join`].
#[derive(Clone, Debug)]
pub struct Join {
    /// Its id, if it was given one.
    pub member: Option<MemberId>,
    /// Its static name. Who had it before is replaced, and this member has its assignment at once.
    pub instance: Option<InstanceId>,
    /// For those who look at the group.
    pub client: Client,
    /// It is removed when it gave no sign of life for so long.
    pub session_timeout_ms: u32,
    /// It is removed when it does not join again within so long of being asked to.
    pub rebalance_timeout_ms: u32,
    /// What sort of members they are: `consumer`, `connect`.
    pub protocol_type: String,
    /// The ways of dividing that it knows, the best first.
    pub protocols: Vec<Protocol>,
    /// The topics that its metadata names, as far as somebody could read it.
    pub subscription: Subscription,
    /// A new member without a static name is first given an id, and joins again with it: then none is left behind by a
    /// client that does not hear its first answer.
    pub id_first: bool,
    /// It understands [`Joined::skip_assignment`].
    pub can_skip_assignment: bool,
}

/// A way of dividing partitions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Protocol {
    /// Its name.
    pub name: String,
    /// What the leader has to know of the member.
    pub metadata: Bytes,
}

/// A member that speaks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Caller {
    /// Its id.
    pub member: MemberId,
    /// Its static name.
    pub instance: Option<InstanceId>,
    /// The generation that it joined last.
    pub generation: GenerationId,
}

/// See [`Request::Sync`].
#[derive(Clone, Debug)]
pub struct Sync {
    /// Who asks.
    pub by: Caller,
    /// What it believes that [`Joined::protocol_type`] was.
    pub protocol_type: Option<String>,
    /// What it believes that [`Joined::protocol`] was.
    pub protocol: Option<String>,
    /// Of the leader: what each member gets.
    pub assignments: Vec<(MemberId, Assigned)>,
}

/// What a member gets.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Assigned {
    /// As the leader has written it.
    pub bytes: Bytes,
    /// The partitions that it names, as far as somebody could read it.
    pub partitions: Vec<PartitionKey>,
}

/// A member that leaves.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Leaver {
    /// It says so itself.
    Member {
        /// Its id.
        id: MemberId,
        /// Its static name.
        instance: Option<InstanceId>,
    },
    /// Whoever has this static name: somebody else removes it.
    Instance(InstanceId),
}

/// What members of classic groups are told.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Answer {
    /// The member has an id now. It joins again with it.
    IdGiven(MemberId),
    /// The member is in the group.
    Joined(Box<Joined>),
    /// The member's assignment.
    Synced(Synced),
    /// It is done.
    Done,
    /// One result for each member that leaves, in the order of the request.
    Left(Vec<Result<(), Refusal>>),
    /// One result for each partition of the request, in its order.
    Committed(Vec<Result<(), Refusal>>),
}

/// A member has joined a generation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Joined {
    /// Its id.
    pub member: MemberId,
    /// The generation.
    pub generation: GenerationId,
    /// What sort of members they are.
    pub protocol_type: String,
    /// How partitions are divided.
    pub protocol: String,
    /// Who divides them.
    pub leader: MemberId,
    /// Everything is divided already: the member leads the group, but must not divide again.
    pub skip_assignment: bool,
    /// For the leader: all members.
    pub members: Vec<JoinedMember>,
}

/// A member as the leader sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct JoinedMember {
    /// Its id.
    pub id: MemberId,
    /// Its static name.
    pub instance: Option<InstanceId>,
    /// What it said for the protocol.
    pub metadata: Bytes,
}

/// A member has its assignment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Synced {
    /// What sort of members they are.
    pub protocol_type: String,
    /// How partitions were divided.
    pub protocol: String,
    /// As the leader has written it.
    pub assignment: Bytes,
}
