//! Why requests are refused: one table for clients, metrics, logs and documents.

use std::time::Duration;

/// What sort of refusal it is. Each protocol has codes of its own for these.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fault {
    /// The request can never be accepted.
    Invalid,
    /// The caller has not shown who they are.
    Unauthenticated,
    /// The caller may not do this.
    Denied,
    /// What is named is not there.
    NotFound,
    /// What should be new is there.
    AlreadyExists,
    /// Something else was faster, or came before.
    Conflict,
    /// The state of the cluster does not allow it.
    Precondition,
    /// An offset is not there to be read or deleted.
    OutOfRange,
    /// A bound was reached.
    Limit,
    /// Not now, or not here.
    Unavailable,
    /// Records are damaged or missing.
    DataLoss,
    /// Nobody knows whether it was done.
    Unknown,
}

/// Whether the same request may succeed later.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Again {
    /// Never.
    No,
    /// By itself, within moments.
    Soon,
    /// Once somebody has made room.
    Later,
    /// After something else has happened.
    After(&'static str),
}

macro_rules! reasons {
    ($($reason:ident $name:literal $fault:ident $again:expr, $means:literal, $remedy:literal;)*) => {
        /// Why a request was refused. Reasons never change their meaning; new ones may be added.
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
        pub enum Reason {
            $(#[doc = $means] $reason,)*
        }

        impl Reason {
            /// All of them, in the order of the documents.
            pub const ALL: &[Reason] = &[$(Reason::$reason),*];

            /// The reason of a name, if this version knows it.
            pub fn of_name(name: &str) -> Option<Reason> {
                Reason::ALL.iter().copied().find(|reason| reason.name() == name)
            }

            /// What clients, metrics and logs go by.
            pub fn name(self) -> &'static str {
                match self { $(Reason::$reason => $name,)* }
            }

            /// What sort of refusal it is.
            pub fn fault(self) -> Fault {
                match self { $(Reason::$reason => Fault::$fault,)* }
            }

            /// Whether the same request may succeed later.
            pub fn again(self) -> Again {
                match self { $(Reason::$reason => $again,)* }
            }

            /// What it means, for the documents.
            pub fn means(self) -> &'static str {
                match self { $(Reason::$reason => $means,)* }
            }

            /// What to do, where the facts alone do not say it; may be empty.
            pub fn remedy(self) -> &'static str {
                match self { $(Reason::$reason => $remedy,)* }
            }
        }
    };
}

use Again::{After, Later, No, Soon};

reasons! {
    InvalidField "INVALID_FIELD" Invalid No,
        "a field is wrong; the message names it, the limit and the remedy", "";
    InvalidRequest "INVALID_REQUEST" Invalid No,
        "the bytes of the request are not what the API defines", "";
    RequestTooLarge "REQUEST_TOO_LARGE" Limit No,
        "the request has more bytes than the broker takes at once", "send less at once";
    InvalidName "INVALID_NAME" Invalid No,
        "the name of a topic, group or producer is not allowed", "";
    InvalidBatch "INVALID_BATCH" Invalid No,
        "the bytes are not one whole RecordBatch v2, or the records do not make one", "";
    InvalidConfig "INVALID_CONFIG" Invalid No,
        "a topic's setting is out of its range", "";
    RecordTooLarge "RECORD_TOO_LARGE" Invalid No,
        "the batch is larger than the topic's `message_bytes_max`",
        "send smaller batches, or raise the topic's message_bytes_max";
    TimestampAhead "TIMESTAMP_AHEAD" Invalid No,
        "a record's timestamp is too far ahead of the broker's clock",
        "check the producer's clock, or raise the topic's timestamp_ahead_ms_max";
    ControlBatch "CONTROL_BATCH" Invalid No,
        "only brokers write control batches", "";
    TransactionalBatch "TRANSACTIONAL_BATCH" Invalid No,
        "transactions are not supported", "";
    TopicNotFound "TOPIC_NOT_FOUND" NotFound No,
        "the topic does not exist; `nearest` suggests names", "";
    TopicReplaced "TOPIC_REPLACED" NotFound No,
        "the topic was deleted and created again; `topic_id` is the present one",
        "its offsets begin anew: choose where to start";
    PartitionNotFound "PARTITION_NOT_FOUND" NotFound No,
        "the topic has fewer partitions", "";
    PartitionOffline "PARTITION_OFFLINE" Unavailable Soon,
        "the partition's log could not be opened; GetHealth says why", "";
    NotLeader "NOT_LEADER" Unavailable Soon,
        "this broker does not lead the partition; `leader` and `leader_address` name the one that does, if it is known", "";
    OffsetMismatch "OFFSET_MISMATCH" Conflict No,
        "`expected_offset` is not the next offset; `actual_offset` is", "";
    OrderBroken "ORDER_BROKEN" Conflict After("in a higher window"),
        "an earlier batch of the same window was refused",
        "resolve the first failure, then go on in a higher window";
    Fenced "FENCED" Precondition No,
        "a newer epoch of the same producer has written", "";
    OutOfOrderSequence "OUT_OF_ORDER_SEQUENCE" Precondition No,
        "a sequence number was skipped, or repeated beyond the window of 16 batches", "";
    SequenceReused "SEQUENCE_REUSED" Precondition No,
        "the same sequence number came with other records", "";
    UnknownProducer "UNKNOWN_PRODUCER" Precondition No,
        "the partition has no state of this producer and the sequence is not 0", "";
    TooManyProducers "TOO_MANY_PRODUCERS" Limit Later,
        "too many producers were active in the partition lately", "";
    TooManyUnacked "TOO_MANY_UNACKED" Limit Soon,
        "one producer has more than 16 unacknowledged batches in the partition", "";
    CreditExceeded "CREDIT_EXCEEDED" Limit After("on a new stream"),
        "a produce stream sent more than its credit; the stream ends", "";
    NotEnoughReplicas "NOT_ENOUGH_REPLICAS" Unavailable Soon,
        "fewer replicas are in sync than the topic demands", "";
    TopicExists "TOPIC_EXISTS" AlreadyExists No,
        "a topic of that name exists", "";
    TopicNameCollides "TOPIC_NAME_COLLIDES" Precondition No,
        "a Kafka client could not tell the name from another topic's", "";
    TopicIdUsed "TOPIC_ID_USED" Conflict After("with a new id"),
        "the id is, or was, another topic's", "";
    PartitionsShrink "PARTITIONS_SHRINK" Precondition No,
        "a topic cannot have fewer partitions than before", "";
    RevisionMismatch "REVISION_MISMATCH" Conflict After("after a refresh"),
        "somebody else has changed it; read it again", "";
    LimitExceeded "LIMIT_EXCEEDED" Limit No,
        "a limit of the cluster is reached; the message names it and the remedy", "";
    NotEnoughBrokers "NOT_ENOUGH_BROKERS" Precondition No,
        "the topic asks for more replicas than there are brokers", "";
    LastCopy "LAST_COPY" Precondition No,
        "a broker that is down has the last complete copy of a partition", "";
    StorageFull "STORAGE_FULL" Limit Later,
        "free space is below the low water mark",
        "delete records or topics, shorten retention, or grow the volume; GetHealth says what waits for the tier";
    StorageFailed "STORAGE_FAILED" Unavailable After("after a restart"),
        "a write or sync failed; the broker stops", "";
    OutcomeUnknown "OUTCOME_UNKNOWN" Unknown After("only with a producer id"),
        "the batch was written, but whether it is kept is not known", "";
    OffsetOutOfRange "OFFSET_OUT_OF_RANGE" OutOfRange No,
        "the offset cannot be read; `log_start_offset` and `high_watermark` are the bounds", "";
    DataLoss "DATA_LOSS" DataLoss No,
        "exactly `from_offset` to `to_offset` cannot be read",
        "the rest of the partition can be read; go on after the range";
    ReadFailed "READ_FAILED" Unavailable No,
        "the disk gave an error", "";
    FencedLeaderEpoch "FENCED_LEADER_EPOCH" Precondition After("after a refresh"),
        "the reader knows an older leadership",
        "the reader's metadata is old; refresh it";
    UnknownLeaderEpoch "UNKNOWN_LEADER_EPOCH" Precondition After("after a refresh"),
        "the reader knows a newer leadership",
        "this broker has not heard of that leadership yet";
    TierUnavailable "TIER_UNAVAILABLE" Unavailable Soon,
        "the records are in the tier alone, and its store does not answer",
        "records on the broker's disk can be read all the same; try again";
    TierManifestDamaged "TIER_MANIFEST_DAMAGED" DataLoss No,
        "the tier's list of a partition's objects is lost; `object` names it",
        "restore the object from a copy, or delete the records below the local start";
    TierNotConfigured "TIER_NOT_CONFIGURED" Precondition No,
        "the cluster has no tier; the broker's setting `tier.url` names one", "";
    NotCoordinator "NOT_COORDINATOR" Unavailable Soon,
        "another broker coordinates the group, or this one is still reading its records; `leader` and `leader_address` name the other one", "";
    GroupNotFound "GROUP_NOT_FOUND" NotFound No,
        "there is no such group, or it was deleted some time after its last commit", "";
    GroupNotEmpty "GROUP_NOT_EMPTY" Precondition After("once its members have left"),
        "only the members of a group may change it", "";
    TopicSubscribed "TOPIC_SUBSCRIBED" Precondition After("once its members have left"),
        "members of the group read the topic", "";
    UnknownMember "UNKNOWN_MEMBER" Precondition After("after joining again"),
        "the member has left the group, or was silent or busy for too long", "";
    MemberReplaced "MEMBER_REPLACED" Precondition No,
        "the member has joined again on another stream, or another one has taken over its static name", "";
    GroupProtocolMismatch "GROUP_PROTOCOL_MISMATCH" Precondition After("once its members have left"),
        "the members of the group divide partitions in a way that this one does not know", "";
    RebalanceInProgress "REBALANCE_IN_PROGRESS" Precondition After("after joining again"),
        "the members of a Kafka client's group are asked to join again", "";
    StaleGeneration "STALE_GENERATION" Precondition After("after joining again"),
        "the members of a Kafka client's group have met again without this one", "";
    StaleAssignment "STALE_ASSIGNMENT" Precondition No,
        "others had the partition since the member read it", "";
    NotAssigned "NOT_ASSIGNED" Precondition No,
        "the partition is not assigned to the member", "";
    Draining "DRAINING" Unavailable Soon,
        "the broker is about to stop", "";
    Denied "DENIED" Denied No,
        "the caller may not do this", "";
    ClusterNotFormed "CLUSTER_NOT_FORMED" Unavailable After("once it is formed"),
        "the data directory belongs to no cluster", "";
    ClusterAlreadyFormed "CLUSTER_ALREADY_FORMED" Precondition No,
        "the data directory belongs to a cluster already", "";
    DisruptionUnsafe "DISRUPTION_UNSAFE" Precondition After("once all replicas are in sync"),
        "the broker may not stop now, because another broker is down or a partition needs its replica", "";
    BrokerNotFound "BROKER_NOT_FOUND" NotFound No,
        "no broker has that id", "";
    BrokerRetired "BROKER_RETIRED" Precondition No,
        "the data directory was a broker that has left the cluster for good", "";
    BrokerEpochStale "BROKER_EPOCH_STALE" Conflict No,
        "the broker has registered again since", "";
    BrokerTooOld "BROKER_TOO_OLD" Precondition After("after an upgrade"),
        "the broker's program is older than the cluster's feature level", "";
    FeatureLevelTooLow "FEATURE_LEVEL_TOO_LOW" Precondition After("after an upgrade"),
        "the cluster's feature level does not have this yet", "";
    FeatureLevelUnknown "FEATURE_LEVEL_UNKNOWN" Precondition After("after an upgrade"),
        "not every broker knows the feature level", "";
    NodeNameTaken "NODE_NAME_TAKEN" Precondition No,
        "another data directory is registered under that node name", "";
    NotTheFirstStorage "NOT_THE_FIRST_STORAGE" Precondition No,
        "the cluster was formed with another data directory", "";
    NotRestoredFrom "NOT_RESTORED_FROM" Precondition No,
        "the cluster was not restored from the one that is named", "";
    QuorumLost "QUORUM_LOST" Unavailable Soon,
        "the brokers that decide on the metadata have no leader; records can be written and read all the same",
        "bring the brokers back that are down: more than half of those that vote are needed";
    ChangeUnknown "CHANGE_UNKNOWN" Unknown After("after a look at what is there"),
        "the quorum's leader was lost while it had the change", "";
    SecretWrong "SECRET_WRONG" Unauthenticated No,
        "internal listener: the call does not carry the cluster's secret", "";
    RoleUnknown "ROLE_UNKNOWN" Unauthenticated No,
        "internal listener: `headwater-role` is missing or unknown", "";
    NotServing "NOT_SERVING" Unavailable Soon,
        "internal listener: the broker is not formed, or opens its log", "";
    WrongStorage "WRONG_STORAGE" Precondition No,
        "internal listener: `FormCluster` names another data directory", "";
    DiskNotEmpty "DISK_NOT_EMPTY" Precondition No,
        "internal listener: the data directory belongs to no cluster and is not empty", "";
    WrongCluster "WRONG_CLUSTER" Precondition No,
        "internal listener: the data directory belongs to another cluster", "";
}

impl Reason {
    /// How soon the same request may be tried again, if it may succeed by itself.
    pub fn retry_after(self) -> Option<Duration> {
        match self.again() {
            Soon => Some(Duration::from_millis(100)),
            Later => Some(Duration::from_secs(5)),
            No | After(_) => None,
        }
    }
}

/// The facts of a refusal by name, for programs.
pub type Facts = Vec<(&'static str, String)>;
