//! Bugs that can be enabled at run time, to prove that the simulator finds them (feature
//! `planted`).
//!
//! Each bug has one call site per safeguard that it disables, where it either replaces a value with
//! a wrong one ([`substitute`]) or skips a step ([`unless`]). These calls have no effect without the
//! feature, or while the bug is not planted.

/// A plausible bug that the simulator must detect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// Local copies are deleted as soon as their segment is eligible for upload.
    DropBeforeHead,
    /// A restore drops the cluster's topic defaults.
    RestoreDropsDefaults,
    /// A restore or a quorum recovery skips no schema ids.
    RecoveryReusesSchemaIds,
    /// A new version of a subject is stored although another one has arrived since its check.
    SchemaSkipsRecheck,
    /// A registration takes the next schema id, without a committed reservation.
    SchemaIdUnreserved,
    /// A segment enters a manifest before the bucket has the schemas of its records.
    ManifestPrecedesSchemas,
    /// A quorum recovery takes only manifests from the bucket.
    RecoveryIgnoresBucket,
    /// A restore takes the newest committed offsets, even if the output that the groups produced
    /// before them is lost.
    RestoreTakesNewestOffsets,
    /// A restore to a point in time takes a follower's append times as exact.
    UntilTrustsAppendTime,
    /// An uploaded object is not read back.
    SkipVerify,
    /// A manifest or page is not read back.
    SkipVerifyManifest,
    /// The metadata does not check a head's leader epoch.
    HeadOfAnyEpoch,
    /// The metadata does not check a head's parent or number.
    HeadOfAnyParent,
    /// A failed upload is retried under the same key.
    ReuseUpload,
    /// Garbage collection deletes listed objects even if a manifest references them.
    SweepByListing,
    /// Garbage collection may delete objects that a recently replaced head references.
    SweepForgetsReplaced,
    /// Garbage collection may delete objects that are being uploaded.
    SweepForgetsUploads,
    /// Garbage collection deletes the pages of a manifest that is being written.
    SweepForgetsPages,
    /// Garbage collection deletes the segments of a commit whose outcome is unknown.
    SweepForgetsAbandoned,
    /// A new leader keeps a log start below the start of the tier.
    TierStartIgnored,
    /// Garbage collection ignores the grace period of new objects.
    SweepForgetsGrace,
    /// A new leader starts deleting immediately.
    SweepAtOnce,
    /// A delayed garbage collection continues with its stale plan.
    SweepHeldUp,
    /// A process does not check whether another process has taken over the tier's objects.
    OwnerIgnored,
    /// A process takes over a tier's objects from a process that was started later than itself.
    OwnerOfAnyEpoch,
    /// A process keeps using a tier's objects although their recorded owner is unknown to its
    /// cluster's metadata.
    OwnerOfAnyHistory,
    /// A broker treats its possibly stale metadata as current.
    LeaseIgnored,
    /// A manifest whose number is already taken is treated as written.
    ManifestTaken,
    /// Two pages of one manifest have the same key.
    PageTwice,
    /// An upload reads only the data above the log start.
    UploadFromStart,
    /// A stale index is trusted if the segment has the same length.
    TrustOldIndex,
    /// Uploads are added to a manifest in any order.
    ManifestGap,
    /// After an upload is rejected, the following segments are still uploaded, which leaves a gap.
    RejectedLeavesGap,
    /// Retention counts data twice if it is both local and in the tier.
    RetainCountsTwice,
    /// Retention counts a partly deleted page in full.
    RetainCountsGone,
    /// Retention counts bytes twice if two objects overlap.
    RetainCountsOverlap,
    /// Batches read from the tier are not verified.
    ReadSkipsCrc,
    /// Unsynced data is uploaded.
    UploadUnsynced,
    /// The tier acts on a log start that is not yet durable.
    StartNotDurable,
    /// A process keeps writing to the tier without checking whether its cluster has been fenced
    /// there.
    FenceIgnored,
    /// A journal frame is treated as durable before it is synced.
    FrameUnsynced,
    /// A checkpoint frees frames whose segments it has not synced.
    CheckpointUnsynced,
    /// The high watermark does not wait for followers.
    HighWatermarkAhead,
    /// A follower keeps records that diverge from its leader's.
    DivergenceIgnored,
    /// A follower is proposed for the ISR before it has all committed records.
    JoinsBehind,
    /// A leader keeps acknowledging after its lease has expired.
    SessionIgnored,
    /// A new leader publishes a high watermark below offsets that readers have already seen.
    ServesAtOnce,
    /// An unknown producer resumes with a batch whose predecessor is not stored.
    ResumesBehind,
    /// A fetch that a broker sent before its replica was moved away counts for the empty replica
    /// that is later moved back to it, and a removed replica is deleted without confirmation.
    StaleFetchAfterMove,
    /// A follower keeps the records below the leader's local start, although the leader knows none
    /// of their epochs.
    UnknownEpochKeepsLog,
    /// Deleting records succeeds as soon as the leader has stored the new log start.
    DeleteRecordsOnLeaderOnly,
    /// A follower ignores a truncation below its local start, and so never rejoins the ISR.
    TruncationBelowStartIgnored,
    /// Replicas stay eligible after the ISR has regained its minimum size.
    EligibleOutlivesCommits,
    /// A replica that may have lost writes in a restart becomes eligible.
    LostWritesStayEligible,
    /// A repaired replica returns under the leader epoch in which it reported its discarded log.
    RepairKeepsEpoch,
    /// A move of a partition removes in-sync replicas before any of the new replicas has reported,
    /// so the brokers of the new replicas may all be down.
    MoveTrustsStoredIsr,
    /// An unclean election picks a leader without comparing the logs that the running brokers have.
    LiveCopiesIgnored,
    /// The owner object of a retired broker is attributed to a copy of the cluster.
    RetiredOwnerIsForeign,
    /// Requests also keep a broker unfenced, although they do not show that it can receive.
    AnyMessageRenewsSession,
    /// An address that a broker once reported overrides its later registrations.
    ReportedAddressKept,
    /// A broker accepts a stream that is meant for the previous owner of its address.
    RecipientUnchecked,
    /// A forwarded batch whose stream broke is reported as not stored.
    ForwardedOutcomeAssumed,
    /// Forwarded batches share a connection with the followers' fetches.
    ConnectionShared,
    /// A delayed registration displaces the broker's next process.
    LateRegistrationAccepted,
    /// A single broker bootstraps a quorum with the incarnation of its start.
    BootstrapWithOldIncarnation,
    /// A replica's files are deleted while its sync mark is being written.
    MarkOutlivesReplica,
    /// A leader does not repeat a high watermark that its follower has ignored.
    BoundsSentOnce,
    /// A topic counts as synced as soon as its durability is `fsync`.
    DurabilityChangeIgnored,
    /// Quorum votes are not persisted.
    VoteUnwritten,
    /// A voter stops campaigning as soon as its log has the entry that removes it.
    RemovedVoterDoesNotCampaign,
    /// The quorum's leader commits an entry of an earlier term once a majority has it.
    CommitsEarlierTerm,
    /// A voter compares only the lengths of the logs, and not their last terms.
    VoteComparesLength,
    /// During a change of voters, a majority of the incoming voters suffices.
    OutgoingVotersIgnored,
    /// Group responses do not wait for their records to be committed.
    GroupResponseUncommitted,
    /// Requests on a member's superseded connections are accepted.
    GroupAnyConnection,
    /// A member is assigned a partition that another member has not released.
    GroupGrantUnreleased,
    /// Any heartbeat is treated as releasing the partitions being revoked from a member.
    GroupReleaseUnconfirmed,
    /// Offset commits of members are not validated.
    GroupCommitUnchecked,
    /// A partition that was added to a topic later is treated as having no committed offset,
    /// instead of as a new partition.
    GroupAddedIsNowhere,
    /// The log start of a groups partition advances before all groups are rewritten.
    GroupStartEarly,
    /// Committed offsets are omitted from the rewrite.
    GroupRewriteForgets,
    /// A member that goes silent around a coordinator restart never times out.
    GroupTimersForgotten,
    /// A former member of a classic group can still commit.
    ClassicCommitUnchecked,
    /// A classic group's generation is sent to its members before it is persisted.
    ClassicGenerationUnwritten,
    /// Tombstones are removed without waiting for the replicas outside the ISR. A replica that has
    /// missed tombstones then keeps its log, instead of copying the partition again.
    TombstoneRemovalIgnoresAbsent,
    /// A tombstone is removed as soon as every replica has stored it and the leader has compacted it.
    TombstoneRemovalFromStored,
    /// A tombstone is removed without waiting for the delete retention time after the pass.
    TombstoneAgeIgnored,
    /// The tombstone removal offset passes the last record of the log.
    LastRecordRemoved,
    /// A follower whose log ends inside the leader's filler appends nothing.
    FillerNotSplit,
    /// A compacted segment takes the name of the segment that it replaces.
    SegmentNameReused,
    /// A replaced segment is unlinked while a view still holds it.
    ReplacedSegmentUnlinkedEarly,
    /// The filler for a live producer's batch has no producer id.
    FillerDropsProducer,
    /// Garbage collection ignores the objects that a compaction pass has not committed yet.
    SweepForgetsCompacted,
    /// A read from the tier returns all of a filler that begins in the previous entry.
    TierFillerOverlaps,
    /// A pass over the tier continues after the output of a step was not committed.
    TierPassSkipsStep,
    /// A leader appends a transaction's first batch without asking the coordinator.
    NoVerification,
    /// A leader appends a transactional batch because the coordinator has confirmed that the
    /// transaction is open, although the log already has the marker that ends the transaction.
    VerificationSerialIgnored,
    /// A leader writes a marker again, and so ends the producer's next transaction.
    MarkerSerialIgnored,
    /// The last stable offset passes a transaction whose marker is not committed.
    StableBeforeCommit,
    /// A producer snapshot that is wound back keeps the transactions that were opened later.
    SnapshotKeepsLaterTransactions,
    /// A read considers only the markers in its own segment.
    AbortsOfOneSegment,
    /// A segment without an abort index counts as having no aborts.
    MissingAbortIndexIsEmpty,
    /// Compaction removes a marker that another replica still needs.
    MarkerErasedEarly,
    /// A segment is uploaded while one of its transactions is open.
    UploadUnstable,
    /// A fetch of stable offsets ignores pending ones.
    PendingOffsetsIgnored,
    /// A group accepts offsets of a transaction that has ended.
    OffsetsSerialIgnored,
    /// A rewrite of the groups log omits transactions.
    RewriteForgetsTransactions,
    /// Markers are sent before the decision is committed.
    MarkersBeforeDecision,
    /// After a transaction's marker was lost, its records stay open, and get the outcome of the
    /// producer's next transaction.
    LostMarkerIgnored,
    /// A coordinator continues with its producer ids and members after its log has lost records.
    CoordinatorIgnoresLoss,
    /// A Kafka consumer's new epoch releases its revoked partitions.
    ConsumerEpochReleases,
    /// A partition that was granted and revoked between two heartbeats waits for a report.
    ConsumerUnseenStaysRevoking,
    /// A retried produce request maps its keys to partitions with the topic's current partition
    /// count, instead of the count that the first attempt used.
    RepeatUsesNewPartitions,
    /// A delayed `Poll` moves a committed offset back.
    CommitConditionIgnored,
    /// A `Poll` releases partitions before its client knows that they are revoked.
    PollReleasesEarly,
    /// A mirrored batch keeps the source's producer id.
    MirrorKeepsProducer,
    /// A mirror copies aborted batches.
    MirrorIgnoresAborts,
    /// A mirror's checkpoint clamps group offsets to the copied records, instead of waiting until
    /// all topics have been copied that far.
    MirrorClampsOffsets,
    /// A mirror resumes without comparing its last record with the source.
    MirrorSkipsOverlap,
    /// A read-only partition writes the marker of a transaction that has no batch in it.
    ReadOnlyWritesMarker,
    /// A leader accepts mirrored batches in any state of the topic.
    MirrorAppendsAfterPromotion,
    /// A mirror's checkpoint replaces an offset that a client has committed.
    MirrorOverwritesCommit,
    /// A mirror's checkpoint counts a partition as copied by its end offset alone, although its
    /// records may differ from the source's.
    MirrorTrustsOffsets,
    /// A queue confirms an acknowledgement before it is committed.
    QueueRespondsBeforeCommit,
    /// A queue marks a failed record as done, although the record was not written to the
    /// dead-letter topic.
    QueueDoneBeforeDeadLetter,
    /// A rewrite of the coordinator's log keeps only a queue's start offsets, and drops the states
    /// of its records.
    QueueRewriteForgetsRanges,
    /// A worker whose delivery of a record has ended can still acknowledge the record, although
    /// another worker now holds it.
    QueueAcceptsStaleReceipt,
    /// A queue keeps the state of offsets whose records were lost, although new records reuse those
    /// offsets.
    QueueIgnoresLoss,
    /// An ordered queue delivers a key's next record before the end of the previous one is
    /// committed.
    QueueFreesKeyBeforeCommit,
    /// After a failover, an ordered queue delivers records although it has not yet read the keys of
    /// earlier unfinished ones.
    QueueIgnoresUnreadKeys,
    /// A queue ignores the delivery time of a record that must also wait for its key.
    QueueIgnoresDeliveryTime,
    /// A follower accepts a transfer object (batches that are replicated through the bucket)
    /// without comparing its checksum.
    TransferChecksumIgnored,
    /// A fetch waits for a transfer object without a timeout.
    TransferNeverTimesOut,
    /// A fetch response tells a follower to take its batches from a transfer object that the
    /// follower is still downloading.
    TransferReferencedEarly,
    /// A fetch response tells a follower to take batches from a transfer object that was filled in
    /// an earlier leader epoch.
    TransferOfEarlierEpoch,
    /// The transfer objects of a broker's earlier processes are never deleted.
    TransferOrphansKept,
    /// A leader appends beyond the range of offsets that the metadata quorum has reserved for it.
    OffsetLimitIgnored,
    /// After a partition has lost records, its new leader keeps records at offsets where an earlier
    /// leader had committed different records.
    ConflictingLogLeads,
    /// After a partition has lost records, new records reuse the offsets of the lost records,
    /// instead of skipping those offsets.
    LossLeavesNoGap,
    /// After a partition has lost records, a follower keeps its compacted log, although the lost
    /// records caused compaction to remove older records from that log.
    FollowerIgnoresLoss,
    /// A request to delete records succeeds, although the metadata does not store the new log
    /// start.
    DeletionUnrecorded,
    /// A transaction commits although a partition or a group that it wrote to has lost records.
    CommitIgnoresLoss,
    /// A starting broker does not compare its wall clock with the last known time.
    ClockTrustedAtStart,
    /// Times that a wrong clock has stored stay in the future.
    FutureDatesKept,
    /// The balancer moves replicas and leaders for any improvement, however small.
    BalancerWithoutThreshold,
}

#[cfg(feature = "planted")]
mod choice {
    use super::Bug;
    use std::cell::Cell;

    thread_local! {
        static PLANTED: Cell<Option<Bug>> = const { Cell::new(None) };
    }

    /// Plants a bug for the current thread, or removes it with `None`.
    pub fn plant(bug: Option<Bug>) {
        PLANTED.set(bug);
    }

    /// Asserts that `test` panics while the bug is planted.
    pub fn assert_found(bug: Bug, test: fn()) {
        plant(Some(bug));
        let result = std::panic::catch_unwind(test);
        plant(None);
        assert!(result.is_err(), "the test passes with {bug:?}");
    }

    /// Returns `right`, or `wrong` if this bug is planted.
    pub fn substitute<T>(bug: Bug, right: T, wrong: T) -> T {
        if PLANTED.get() == Some(bug) {
            wrong
        } else {
            right
        }
    }

    /// Runs `step`, unless this bug is planted.
    pub fn unless<E>(bug: Bug, step: impl FnOnce() -> Result<(), E>) -> Result<(), E> {
        if PLANTED.get() == Some(bug) {
            Ok(())
        } else {
            step()
        }
    }
}

#[cfg(feature = "planted")]
pub use choice::{assert_found, plant, substitute, unless};

/// Returns `right`: bugs cannot be planted without the feature.
#[cfg(not(feature = "planted"))]
#[inline(always)]
pub fn substitute<T>(_: Bug, right: T, _: T) -> T {
    right
}

/// Runs `step`: bugs cannot be planted without the feature.
#[cfg(not(feature = "planted"))]
#[inline(always)]
pub fn unless<E>(_: Bug, step: impl FnOnce() -> Result<(), E>) -> Result<(), E> {
    step()
}
