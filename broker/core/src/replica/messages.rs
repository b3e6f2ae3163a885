//! Inputs, outputs and errors of a replica.

use std::sync::Arc;

use headwater_log::compact::Update;
use headwater_log::{AppendedBatch, EpochJob, LogError, StartJob};
use headwater_record::{Batch, LeaderEpoch, Offset};

use super::fetch::{Diverged, Fetch, FetchedRecords};
use super::rejection::read_only_remedy;
use super::{PipelinePosition, ReplicaConfig};
use crate::ids::{BrokerId, Peer};
use crate::metadata::{OffsetBounds, Reservation};
use crate::offset_reuse::UncleanElection;
use crate::step::Ticket;
use crate::transaction::{Call, CallResult, Decision, Receipt, TransactionError, TransactionRef};

/// Identifies a produce stream for the lifetime of the process.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct OrderStream(pub u64);

/// A batch's position in its produce stream. The batch is appended only if the batch at the
/// previous position of the same window was appended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Order {
    pub stream: OrderStream,
    /// Identifies a run of batches in which one rejection also rejects all later batches. The
    /// client increments it after it has handled a failure.
    pub window: u32,
    /// Counts the batches of (stream, partition, window) from 0.
    pub position: u64,
}

/// The condition for acknowledging an append.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Acks {
    /// As soon as the batch is written.
    None,
    /// Once the leader has stored it as the durability class requires.
    Leader,
    /// Once all in-sync replicas have stored it, and the ISR has its minimum size.
    All,
}

/// The rule for recognizing a batch with a known sequence as a retry. A batch that does not match
/// is rejected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DuplicateMatch {
    /// The bytes are identical.
    SameBytes,
    /// The records are identical, except for timestamps that the broker filled in when it built the
    /// batch.
    SameRecords {
        /// The arrival time that the broker filled in.
        arrived_ms: i64,
    },
    /// The first and last sequences match, whatever the bytes. Some clients change the timestamps
    /// when they retry a batch.
    SameSequences,
}

/// A batch's part in a transaction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TransactionRole {
    /// The batch has records of this transaction.
    Records(TransactionRef),
    /// The batch is a transaction marker from a coordinator. The receipt tells where the producer's
    /// previous marker was stored, so that the leader can detect the loss of that marker.
    Marker(Option<Receipt>),
    /// The batch is a marker for a transaction that no coordinator owns. The marker is rejected if
    /// the transaction has meanwhile gained a batch beyond this offset.
    OrphanMarker(Offset, Option<Receipt>),
}

/// The writer of a batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Origin {
    /// A producer or a coordinator of this cluster.
    Local,
    /// A mirror. The batch keeps its base offset. It may lack records at some offsets, or be a
    /// filler that only takes up offsets. The source has already applied the rules on sizes, keys
    /// and timestamps.
    Mirror,
}

/// A verified batch to be appended.
#[derive(Debug)]
pub struct Append {
    pub ticket: Ticket,
    /// The batch to append. If it is from a producer, `Batch::verify_produced` checks it.
    pub batch: Batch,
    pub origin: Origin,
    pub acks: Acks,
    /// Append only if the log ends here.
    pub expected_offset: Option<Offset>,
    /// Position in a produce stream.
    pub order: Option<Order>,
    /// The rule for recognizing an idempotent producer's retry.
    pub duplicate_match: DuplicateMatch,
    /// The batch's position among its producer's outstanding batches. If the partition has no state
    /// for the producer, this decides whether the producer may resume with this batch.
    pub pipeline: PipelinePosition,
    pub transaction: Option<TransactionRole>,
}

impl Append {
    /// Builds the append of a batch that a mirror has converted.
    pub fn mirrored(batch: Batch) -> Append {
        Append {
            ticket: Ticket(0),
            batch,
            origin: Origin::Mirror,
            acks: Acks::All,
            expected_offset: None,
            order: None,
            duplicate_match: DuplicateMatch::SameBytes,
            pipeline: PipelinePosition::Unknown,
            transaction: None,
        }
    }

    /// Builds the append of a transaction's marker.
    pub fn marker(decision: &Decision, previous: Option<Receipt>) -> Append {
        Append {
            ticket: Ticket(0),
            // The leader sets the time.
            batch: decision.marker().to_batch(0),
            origin: Origin::Local,
            acks: Acks::All,
            expected_offset: None,
            order: None,
            duplicate_match: DuplicateMatch::SameBytes,
            pipeline: PipelinePosition::Unknown,
            transaction: Some(TransactionRole::Marker(previous)),
        }
    }
}

/// An input to a replica.
#[derive(Debug)]
pub enum Input {
    Append(Append),
    /// A produce stream has ended, so its ordering state can be dropped.
    StreamClosed(OrderStream),
    /// An [`Output::StartEpoch`] is durable.
    EpochStarted(LeaderEpoch),
    /// A sync job has finished: the log is durable below this offset.
    Synced(Offset),
    /// This broker leads the partition. The input is repeated within a leader epoch whenever the
    /// partition epoch, a replica's registration or the partition's offset bounds change.
    Lead {
        /// Never decreases.
        epoch: LeaderEpoch,
        /// The partition epoch in the metadata, on which ISR proposals are based.
        partition_epoch: u32,
        /// The other in-sync replicas, according to the metadata.
        in_sync: Vec<Peer>,
        /// The live replicas that are not in sync.
        followers: Vec<Peer>,
        /// The assigned replicas that are neither in sync nor live.
        absent: Vec<BrokerId>,
        /// The other in-sync and eligible replicas, except on brokers that are fenced and leaving.
        /// `None` below the feature level at which a leader can resign.
        successors: Option<Vec<BrokerId>>,
        /// Whether another in-sync replica has no recorded damage. Always false below feature level 13.
        has_intact_peer: bool,
        /// Set if the tier's head was committed before the last unclean election, and no other
        /// replica is in sync or eligible. The leader must then check whether its log conflicts
        /// with the tier.
        unclean: Option<UncleanElection>,
        offsets: OffsetRules,
    },
    /// Another broker leads the partition.
    Follow {
        /// Never decreases.
        epoch: LeaderEpoch,
        /// The last leader epoch that started with a loss of committed records, as after an unclean
        /// election. Commit marks recorded in earlier epochs are invalid.
        loss_epoch: LeaderEpoch,
        /// This broker is no longer a replica of the partition. It keeps its log until the leader
        /// has confirmed that it has those records.
        is_leaving: bool,
        /// This replica is in sync or eligible.
        is_electable: bool,
    },
    /// A follower has sent a fetch to this leader.
    FetchReceived {
        follower: Peer,
        /// The requested position and the follower's progress.
        fetch: Fetch,
    },
    /// The leader responded to [`Output::Fetch`] with records.
    Replicate(FetchedRecords),
    /// The leader responded that this follower's log diverges from its own.
    Diverged(Diverged),
    /// The topic's settings have changed.
    Configure(ReplicaConfig),
    /// Advances the log start.
    DeleteRecords {
        ticket: Ticket,
        /// The new log start, or `None` for the high watermark.
        before: Option<Offset>,
    },
    /// An [`Output::MoveStart`] is durable. Carries its log start.
    StartMoved(Offset),
    /// The partition's tier head. Sent when the log is opened and whenever a new head is committed.
    /// If the role changes at the same time, this input comes first. Local copies below `end` may
    /// be deleted.
    Tiered {
        /// First offset in the tier.
        start: Offset,
        /// Offset after the last one in the tier.
        end: Offset,
        /// The tier is compacted below this offset, so the local copies there must go.
        first_dirty_offset: Offset,
        /// Delete local copies immediately, because the tier is on the same disk.
        eager_local_deletion: bool,
    },
    /// Advances the log start for retention, which the tier's planner computes over both the local
    /// disk and the tier. Ignored if `start` is beyond the high watermark, or if this broker is not
    /// the leader.
    ApplyRetention {
        /// The new log start. Has no effect unless it is above the current one.
        start: Offset,
    },
    /// A result of the pass from [`super::Replica::start_pass`].
    Compacted(Box<Update>),
    /// The result of an [`Output::Call`].
    CallCompleted(Box<CallResult>),
    /// Drives segment rolling, background sync, and total or local retention.
    Tick,
    /// Stops all writes, because storage has failed or the partition is being closed.
    StopWrites,
}

/// The metadata that decides at which offsets a leader may append and commit. The default value
/// describes a partition that has never lost records, in a cluster below feature level 14.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OffsetRules {
    /// See [`Input::Follow`].
    pub loss_epoch: LeaderEpoch,
    /// Whether the leader appends only at offsets that the quorum has granted.
    pub must_reserve: bool,
    /// See [`crate::metadata::Partition::bounds`].
    pub bounds: Option<Arc<OffsetBounds>>,
}

/// An ISR that a leader proposes to the metadata.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IsrProposal {
    /// The proposing leader's epoch.
    pub leader_epoch: LeaderEpoch,
    /// The partition epoch that the proposal is based on. The proposal is rejected if the partition
    /// epoch has changed since.
    pub partition_epoch: u32,
    /// The ISR members other than the leader.
    pub in_sync: Vec<Peer>,
    /// See [`crate::metadata::IsrChange::resign_in_favor_of`].
    pub resign_in_favor_of: Option<Peer>,
}

/// An output of a replica step.
pub enum Output {
    /// The response to a request.
    Complete(Ticket, Result<Outcome, Rejection>),
    /// Take and run a sync job soon: a request is waiting, or the background sync is due.
    NeedSync,
    /// Run this job, then report [`Input::EpochStarted`].
    StartEpoch(EpochJob),
    /// The log start or the local start has moved. Run this job, then report [`Input::StartMoved`].
    MoveStart(StartJob),
    /// Offsets or leadership have changed: publish a new view to readers. Precedes all responses of
    /// the same step.
    Publish,
    /// Segments are waiting to be unlinked, see `Replica::reclaim`.
    NeedReclaim,
    /// Send this fetch to the leader, and repeat it until the next one replaces it.
    Fetch(Fetch),
    /// The log must be truncated, see `Replica::truncate`.
    NeedTruncate,
    /// Propose this ISR to the metadata. Repeated until a new [`Input::Lead`] arrives.
    AlterIsr(IsrProposal),
    /// Propose this request for offsets to the quorum. The replica repeats the output until an
    /// [`Input::Lead`] shows that the request was applied.
    Reserve(Reservation),
    /// Send this call, and report its result with [`Input::CallCompleted`].
    Call(Call),
    /// A write failed for a reason other than a full disk.
    StorageFailed(LogError),
}

/// The result of a successful request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// The batch is stored.
    Appended {
        appended: AppendedBatch,
        /// Whether the batch was a retry of one already stored.
        duplicate: bool,
        /// Whether the append time has replaced the timestamps of the stored records.
        has_append_time: bool,
    },
    /// The log start is durable on all in-sync replicas.
    StartMoved(Offset),
    /// The marker is stored at `offset`. The receipt tells the coordinator the marker's position.
    /// It is `None` if the marker is a repeat and the original is already deleted from the log.
    Marked {
        offset: Offset,
        receipt: Option<Receipt>,
        /// Set to the leader's epoch if the partition is read-only and the leader did not write the
        /// marker. Nothing was replicated, so no follower has confirmed that this broker still
        /// leads, and a newer leader may have batches of the transaction. The result therefore
        /// counts only once the quorum has confirmed this epoch.
        skipped_in: Option<LeaderEpoch>,
    },
}

/// The reason a request was rejected. Nothing was changed, except possibly after
/// [`Rejection::OutcomeUnknown`].
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Rejection {
    /// This broker is not the partition's leader.
    #[error("this broker does not lead the partition")]
    NotLeader,
    /// The batch exceeds the topic's size limit.
    #[error("batch of {got} bytes is larger than the topic's limit of {max}")]
    TooLarge {
        /// Size of the batch in bytes.
        got: usize,
        /// The topic's `message_bytes_max`.
        max: usize,
    },
    #[error("the topic is read-only{}", read_only_remedy(mirror))]
    ReadOnly {
        /// The name of the mirror that writes to the topic, or empty if there is none.
        mirror: String,
    },
    /// Clients cannot write control batches.
    #[error("control batches are written by brokers only")]
    ControlBatch,
    #[error("a transactional batch needs a producer and a transactional id")]
    Transactional,
    /// The batch does not fit its producer's transaction.
    #[error(transparent)]
    Transaction(TransactionError),
    /// A record is too far in the future.
    #[error(
        "record timestamp {timestamp_ms} is more than {ahead_ms_max} ms ahead of the broker's clock"
    )]
    TimestampAhead {
        /// The batch's largest timestamp.
        timestamp_ms: i64,
        /// The topic's `timestamp_ahead_ms_max`.
        ahead_ms_max: u64,
    },
    /// A record is too old. This limit requires feature level 8.
    #[error(
        "record timestamp {timestamp_ms} is more than {behind_ms_max} ms behind the broker's clock"
    )]
    TimestampBehind {
        /// The batch's smallest timestamp.
        timestamp_ms: i64,
        /// The topic's `message.timestamp.before.max.ms`.
        behind_ms_max: u64,
    },
    /// The log end is not the offset that the client expected.
    #[error("the next offset is {actual}, the request expected {expected}")]
    OffsetMismatch {
        expected: Offset,
        /// The log end offset.
        actual: Offset,
    },
    /// An earlier batch of the same window was not appended.
    #[error("an earlier batch of the same window was not appended")]
    OrderBroken,
    /// A newer epoch of the same producer has written.
    #[error("producer epoch is stale, the current one is {current_epoch}")]
    Fenced { current_epoch: i16 },
    /// A sequence number was skipped, or repeated from beyond the deduplication window.
    #[error("sequence {got} is out of order, expected {expected}")]
    OutOfOrder {
        /// The next sequence.
        expected: i32,
        /// The batch's sequence.
        got: i32,
    },
    /// The sequence was used for another batch.
    #[error("sequence {base_sequence} was used before for another batch")]
    SequenceReused {
        /// The batch's sequence.
        base_sequence: i32,
    },
    /// The partition has no state of this producer, and the sequence is not 0.
    #[error("the partition does not know this producer")]
    UnknownProducer,
    /// The partition has too many recently active producers.
    #[error("more than {max} producers wrote to the partition lately")]
    TooManyProducers { max: usize },
    /// The producer has too many unacknowledged batches.
    #[error("more than {max} unacknowledged batches of one producer")]
    TooManyUnacked { max: usize },
    /// The ISR is smaller than the topic's minimum.
    #[error("{in_sync} replicas are in sync, the topic requires {min}")]
    NotEnoughReplicas {
        in_sync: usize,
        /// The topic's `min_in_sync_replicas`.
        min: usize,
    },
    /// The disk guard rejects writes, or the disk is full.
    #[error("storage is full")]
    StorageFull,
    #[error("the namespace has reached its storage quota of {max} bytes on this broker")]
    StorageQuotaExceeded { max: usize },
    /// A delete-records request is beyond the high watermark.
    #[error("offset {requested} is above the high watermark {high_watermark}")]
    AboveHighWatermark {
        requested: Offset,
        high_watermark: Offset,
    },
    /// The data directory failed before anything was written.
    #[error("storage has failed")]
    StorageFailed,
    /// The batch may or may not survive: storage failed after it was written, another broker has
    /// taken over, or the in-sync replicas did not confirm it.
    #[error(
        "storage failed, the leader changed or too few replicas confirmed the batch in time; the \
         batch may or may not be stored"
    )]
    OutcomeUnknown,
}
