//! Requests and responses of the classic group protocol.

use bytes::Bytes;
use headwater_log::PartitionKey;

use crate::group::key::{GroupEpoch, InstanceId, MemberId};
use crate::group::messages::Rejection;
use crate::group::state::{Client, CommittedOffset};
use crate::group::subscription::Subscription;

/// The protocol type of consumers. Other members, such as Kafka Connect workers, assign resources
/// other than partitions.
pub const CONSUMER_PROTOCOL_TYPE: &str = "consumer";

/// Kafka's generation id: the lower 31 bits of the group epoch. Clients only compare it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct GenerationId(pub i32);

impl From<GroupEpoch> for GenerationId {
    fn from(epoch: GroupEpoch) -> GenerationId {
        GenerationId((epoch.0 & 0x7fff_ffff) as i32)
    }
}

/// A request from a member of a classic group.
#[derive(Clone, Debug)]
pub enum Request {
    /// Joins or rejoins the group. The [`Response::Joined`] response is sent once all members have
    /// joined, which may take minutes.
    Join {
        join: Box<JoinRequest>,
        /// A newly generated member id, which is assigned to the member if it needs one.
        new_id: MemberId,
    },
    /// Fetches the member's assignment. The leader also submits all assignments. The
    /// [`Response::Synced`] response is sent once the leader has done so.
    Sync(Box<SyncRequest>),
    /// The response is [`Response::Done`].
    Heartbeat(Caller),
    /// Removes members from the group. The response is [`Response::Left`].
    Leave(Vec<LeavingMember>),
    /// Commits offsets. The response is [`Response::Committed`].
    Commit {
        caller: Caller,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    },
}

/// See [`Request::Join`].
#[derive(Clone, Debug)]
pub struct JoinRequest {
    /// `None` until the coordinator has assigned an id.
    pub member: Option<MemberId>,
    /// Instance id of a static member. The joining member replaces any existing member with the
    /// same instance id, and immediately inherits that member's assignment.
    pub instance: Option<InstanceId>,
    /// Used only to describe the group.
    pub client: Client,
    /// The member is removed after this long without a heartbeat.
    pub session_timeout_ms: u32,
    /// The member is removed if it does not rejoin within this time after a rebalance starts.
    pub rebalance_timeout_ms: u32,
    /// For example `consumer` or `connect`.
    pub protocol_type: String,
    /// Supported assignment protocols, in order of preference.
    pub protocols: Vec<Protocol>,
    /// The topics in the member's metadata, as far as it could be decoded.
    pub subscription: Subscription,
    /// The partitions that the member keeps reading while it rejoins, as far as they could be decoded.
    pub owned: Vec<PartitionKey>,
    /// If set, a new dynamic member first receives only a member id and must rejoin with it. A
    /// client that misses the first response therefore leaves no orphaned member in the group.
    pub require_known_member_id: bool,
    /// Whether the client understands [`JoinResponse::skip_assignment`].
    pub can_skip_assignment: bool,
}

/// An assignment protocol that a member supports.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Protocol {
    pub name: String,
    /// Opaque member metadata for the leader.
    pub metadata: Bytes,
}

/// Identifies the member that sends a request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Caller {
    pub member: MemberId,
    /// Set for static members.
    pub instance: Option<InstanceId>,
    /// The generation that the member last joined.
    pub generation: GenerationId,
}

/// See [`Request::Sync`].
#[derive(Clone, Debug)]
pub struct SyncRequest {
    pub caller: Caller,
    /// The [`JoinResponse::protocol_type`] that the member expects.
    pub protocol_type: Option<String>,
    /// The [`JoinResponse::protocol`] that the member expects.
    pub protocol: Option<String>,
    /// The assignments of all members. Only the leader sets this.
    pub assignments: Vec<(MemberId, MemberAssignment)>,
}

/// The assignment of one member.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MemberAssignment {
    /// Opaque bytes from the leader.
    pub bytes: Bytes,
    /// The partitions in `bytes`, as far as they could be decoded.
    pub partitions: Vec<PartitionKey>,
}

/// Identifies a member to remove from the group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LeavingMember {
    /// The member itself is leaving.
    Member {
        id: MemberId,
        /// Set for static members.
        instance: Option<InstanceId>,
    },
    /// Another client removes the static member with this instance id.
    Instance(InstanceId),
}

/// A response to a member of a classic group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Response {
    /// The member must rejoin with this id.
    MemberIdRequired(MemberId),
    Joined(Box<JoinResponse>),
    Synced(SyncResponse),
    Done,
    /// One result per leaving member, in request order.
    Left(Vec<Result<(), Rejection>>),
    /// One result per partition, in request order.
    Committed(Vec<Result<(), Rejection>>),
}

/// The response to a successful join.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct JoinResponse {
    pub member: MemberId,
    pub generation: GenerationId,
    pub protocol_type: String,
    /// The selected assignment protocol.
    pub protocol: String,
    pub leader: MemberId,
    /// The assignment already exists, so the leader must not compute a new one.
    pub skip_assignment: bool,
    /// All members. Empty unless the recipient is the leader.
    pub members: Vec<JoinedMember>,
}

/// A member as the leader sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct JoinedMember {
    pub id: MemberId,
    /// Set for static members.
    pub instance: Option<InstanceId>,
    /// The member's metadata for the selected protocol.
    pub metadata: Bytes,
}

/// The response to a successful sync.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SyncResponse {
    pub protocol_type: String,
    /// The selected assignment protocol.
    pub protocol: String,
    /// Opaque bytes from the leader.
    pub assignment: Bytes,
    /// Set instead of `assignment` if the coordinator has assigned the partitions.
    pub partitions: Option<Vec<PartitionKey>>,
}
