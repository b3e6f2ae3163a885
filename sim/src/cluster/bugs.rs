//! The bugs that can be planted.

use headwater_log::planted::Bug;

/// The bugs that any seed can find, with their command-line names.
pub const BUGS: &[(&str, Bug)] = &[
    ("high-watermark-ahead", Bug::HighWatermarkAhead),
    ("divergence-ignored", Bug::DivergenceIgnored),
    ("joins-behind", Bug::JoinsBehind),
    ("session-ignored", Bug::SessionIgnored),
    ("serves-at-once", Bug::ServesAtOnce),
    ("resumes-behind", Bug::ResumesBehind),
    ("reported-address-kept", Bug::ReportedAddressKept),
    ("recipient-unchecked", Bug::RecipientUnchecked),
    ("forwarded-outcome-assumed", Bug::ForwardedOutcomeAssumed),
    ("connection-shared", Bug::ConnectionShared),
    ("late-registration-accepted", Bug::LateRegistrationAccepted),
    (
        "bootstrap-with-old-incarnation",
        Bug::BootstrapWithOldIncarnation,
    ),
    ("mark-outlives-replica", Bug::MarkOutlivesReplica),
    ("bounds-sent-once", Bug::BoundsSentOnce),
    ("durability-change-ignored", Bug::DurabilityChangeIgnored),
    ("move-trusts-stored-isr", Bug::MoveTrustsStoredIsr),
    ("live-copies-ignored", Bug::LiveCopiesIgnored),
    ("vote-unwritten", Bug::VoteUnwritten),
    ("stale-fetch-after-move", Bug::StaleFetchAfterMove),
    (
        "delete-records-on-leader-only",
        Bug::DeleteRecordsOnLeaderOnly,
    ),
    (
        "removed-voter-does-not-campaign",
        Bug::RemovedVoterDoesNotCampaign,
    ),
    ("any-message-renews-session", Bug::AnyMessageRenewsSession),
    (
        "truncation-below-start-ignored",
        Bug::TruncationBelowStartIgnored,
    ),
    ("group-response-uncommitted", Bug::GroupResponseUncommitted),
    ("group-any-connection", Bug::GroupAnyConnection),
    ("group-grant-unreleased", Bug::GroupGrantUnreleased),
    ("group-release-unconfirmed", Bug::GroupReleaseUnconfirmed),
    ("group-commit-unchecked", Bug::GroupCommitUnchecked),
    ("group-added-is-nowhere", Bug::GroupAddedIsNowhere),
    ("group-start-early", Bug::GroupStartEarly),
    ("group-rewrite-forgets", Bug::GroupRewriteForgets),
    ("group-timers-forgotten", Bug::GroupTimersForgotten),
    ("classic-commit-unchecked", Bug::ClassicCommitUnchecked),
    (
        "classic-generation-unwritten",
        Bug::ClassicGenerationUnwritten,
    ),
    ("drop-before-head", Bug::DropBeforeHead),
    ("skip-verify", Bug::SkipVerify),
    ("skip-verify-manifest", Bug::SkipVerifyManifest),
    ("head-of-any-epoch", Bug::HeadOfAnyEpoch),
    ("head-of-any-parent", Bug::HeadOfAnyParent),
    ("reuse-upload", Bug::ReuseUpload),
    ("sweep-by-listing", Bug::SweepByListing),
    ("sweep-forgets-replaced", Bug::SweepForgetsReplaced),
    ("sweep-forgets-uploads", Bug::SweepForgetsUploads),
    ("sweep-forgets-grace", Bug::SweepForgetsGrace),
    ("sweep-at-once", Bug::SweepAtOnce),
    ("owner-ignored", Bug::OwnerIgnored),
    ("owner-of-any-epoch", Bug::OwnerOfAnyEpoch),
    ("manifest-taken", Bug::ManifestTaken),
    ("page-twice", Bug::PageTwice),
    ("upload-from-start", Bug::UploadFromStart),
    ("manifest-gap", Bug::ManifestGap),
    ("rejected-leaves-gap", Bug::RejectedLeavesGap),
    ("retain-counts-twice", Bug::RetainCountsTwice),
    ("retain-counts-gone", Bug::RetainCountsGone),
    ("read-skips-crc", Bug::ReadSkipsCrc),
    ("upload-unsynced", Bug::UploadUnsynced),
    ("start-not-durable", Bug::StartNotDurable),
    ("fence-ignored", Bug::FenceIgnored),
    ("frame-unsynced", Bug::FrameUnsynced),
    ("checkpoint-unsynced", Bug::CheckpointUnsynced),
    ("lease-ignored", Bug::LeaseIgnored),
    ("sweep-held-up", Bug::SweepHeldUp),
    ("sweep-forgets-abandoned", Bug::SweepForgetsAbandoned),
    ("tier-start-ignored", Bug::TierStartIgnored),
    ("retired-owner-is-foreign", Bug::RetiredOwnerIsForeign),
    ("unknown-epoch-keeps-log", Bug::UnknownEpochKeepsLog),
];

/// The bugs that only the seeds with compaction and shared groups can find.
pub const COMPACTION_BUGS: &[(&str, Bug)] = &[
    ("erase-end-ignores-absent", Bug::EraseEndIgnoresAbsent),
    ("erase-end-from-stored", Bug::EraseEndFromStored),
    ("tombstone-age-ignored", Bug::TombstoneAgeIgnored),
    ("filler-not-split", Bug::FillerNotSplit),
    ("segment-name-reused", Bug::SegmentNameReused),
    (
        "replaced-segment-unlinked-early",
        Bug::ReplacedSegmentUnlinkedEarly,
    ),
    ("filler-drops-producer", Bug::FillerDropsProducer),
    ("consumer-epoch-releases", Bug::ConsumerEpochReleases),
    (
        "consumer-unseen-stays-revoking",
        Bug::ConsumerUnseenStaysRevoking,
    ),
];

/// The bugs that only the seeds with transactions can find.
pub const TRANSACTION_BUGS: &[(&str, Bug)] = &[
    ("no-enrolment", Bug::NoEnrolment),
    ("enrolment-serial-ignored", Bug::EnrolmentSerialIgnored),
    ("marker-serial-ignored", Bug::MarkerSerialIgnored),
    ("stable-before-commit", Bug::StableBeforeCommit),
    (
        "snapshot-keeps-later-transactions",
        Bug::SnapshotKeepsLaterTransactions,
    ),
    ("aborts-of-one-segment", Bug::AbortsOfOneSegment),
    (
        "missing-abort-index-is-empty",
        Bug::MissingAbortIndexIsEmpty,
    ),
    ("marker-erased-early", Bug::MarkerErasedEarly),
    ("upload-unstable", Bug::UploadUnstable),
    ("pending-offsets-ignored", Bug::PendingOffsetsIgnored),
    ("offsets-serial-ignored", Bug::OffsetsSerialIgnored),
    (
        "rewrite-forgets-transactions",
        Bug::RewriteForgetsTransactions,
    ),
    ("markers-before-decision", Bug::MarkersBeforeDecision),
    ("lost-marker-ignored", Bug::LostMarkerIgnored),
    ("coordinator-ignores-loss", Bug::CoordinatorIgnoresLoss),
];

/// The bugs that only the seeds with disasters can find.
pub const DISASTER_BUGS: &[(&str, Bug)] = &[
    ("restore-drops-defaults", Bug::RestoreDropsDefaults),
    ("recovery-ignores-bucket", Bug::RecoveryIgnoresBucket),
    (
        "restore-takes-newest-offsets",
        Bug::RestoreTakesNewestOffsets,
    ),
    ("until-trusts-append-time", Bug::UntilTrustsAppendTime),
];
