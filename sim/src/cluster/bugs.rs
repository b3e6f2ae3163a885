//! Planted bugs are deliberate defects that can be switched on, to prove that the checks notice
//! them. This module lists which simulation or test finds each one.

use headwater_log::planted::Bug;

use super::Profile::{
    self, Balance, Clocks, Compaction, Disasters, Losses, Mirrors, Queues, Replication, Tier,
    Transactions, Transfers,
};

/// The bugs that the simulator must find, each with a profile and a seed that has found it. The
/// seed is only a hint: after any change of timing, the same seed simulates different events.
pub const SIMULATED: &[(Bug, Profile, u64)] = &[
    (Bug::HighWatermarkAhead, Replication, 546_850_269_338),
    (Bug::DivergenceIgnored, Replication, 446_349_148_808),
    (Bug::SessionIgnored, Replication, 741_090_059_524),
    (Bug::ServesAtOnce, Replication, 321_546_563_562),
    (Bug::ResumesBehind, Replication, 440_514_613_043),
    (Bug::ReportedAddressKept, Replication, 966_219_277_266),
    (Bug::RecipientUnchecked, Replication, 682_135_741_289),
    (Bug::ForwardedOutcomeAssumed, Replication, 534_897_304_422),
    (Bug::ConnectionShared, Replication, 929_096_923_530),
    (Bug::MarkOutlivesReplica, Replication, 881_242_658_985),
    (Bug::MoveTrustsStoredIsr, Replication, 477_107_212_164),
    (Bug::AnyMessageRenewsSession, Replication, 588_823_537_483),
    (Bug::GroupResponseUncommitted, Replication, 207_401_687_743),
    (Bug::GroupAnyConnection, Replication, 355_087_345_191),
    (Bug::GroupGrantUnreleased, Replication, 11_266_760_562),
    (Bug::GroupReleaseUnconfirmed, Replication, 153_537_361_038),
    (Bug::GroupAddedIsNowhere, Replication, 61_777_114_607),
    (Bug::GroupStartEarly, Replication, 36_142_944_826),
    (Bug::GroupRewriteForgets, Replication, 143_779_678_664),
    (Bug::GroupTimersForgotten, Replication, 997_288_882_605),
    (Bug::CommitConditionIgnored, Replication, 186_142_434_934),
    (Bug::RepeatUsesNewPartitions, Replication, 942_217_036_220),
    (Bug::ClassicCommitUnchecked, Replication, 988_031_265_032),
    (Bug::ClassicGenerationUnwritten, Replication, 46_387_680_771),
    (Bug::DropBeforeHead, Tier, 1),
    (Bug::SkipVerify, Tier, 1),
    (Bug::SkipVerifyManifest, Tier, 1),
    (Bug::HeadOfAnyEpoch, Tier, 544_499_591_941),
    (Bug::HeadOfAnyParent, Tier, 131_525_784_431),
    (Bug::ReuseUpload, Tier, 233),
    (Bug::SweepByListing, Tier, 4),
    (Bug::SweepForgetsReplaced, Tier, 4),
    (Bug::SweepForgetsUploads, Tier, 771_525_706_708),
    (Bug::SweepForgetsGrace, Tier, 9_218),
    (Bug::ManifestTaken, Tier, 4_652),
    (Bug::PageTwice, Tier, 12),
    (Bug::UploadFromStart, Tier, 216_457_777_420),
    (Bug::ManifestGap, Tier, 318_941_573_474),
    (Bug::RejectedLeavesGap, Tier, 258_427_173_765),
    (Bug::RetainCountsTwice, Tier, 319_613_256_708),
    (Bug::RetainCountsGone, Tier, 202_035_915_597),
    (Bug::ReadSkipsCrc, Tier, 359_518_153_775),
    (Bug::UploadUnsynced, Tier, 4_036),
    (Bug::StartNotDurable, Tier, 749_316_307_379),
    (Bug::FenceIgnored, Tier, 753_186_343_659),
    (Bug::FrameUnsynced, Replication, 2_285),
    (Bug::CheckpointUnsynced, Replication, 308_186_498_854),
    (Bug::LeaseIgnored, Tier, 457_909_353_040),
    (Bug::RetiredOwnerIsForeign, Tier, 763_557_830_063),
    (
        Bug::TombstoneRemovalIgnoresAbsent,
        Compaction,
        515_512_759_901,
    ),
    (Bug::TombstoneRemovalFromStored, Compaction, 1_000_005),
    (Bug::TombstoneAgeIgnored, Compaction, 669_036_764_650),
    (Bug::LastRecordRemoved, Compaction, 742_215_013_775),
    (Bug::FillerNotSplit, Compaction, 424_605_130_511),
    (Bug::SegmentNameReused, Compaction, 885_765_717_367),
    (Bug::ReplacedSegmentUnlinkedEarly, Compaction, 1_000_003),
    (Bug::FillerDropsProducer, Compaction, 849_964_841_016),
    (
        Bug::ConsumerUnseenStaysRevoking,
        Compaction,
        358_086_716_607,
    ),
    (Bug::NoVerification, Transactions, 3_000_001),
    (Bug::MarkerSerialIgnored, Transactions, 507_642_416_920),
    (Bug::StableBeforeCommit, Transactions, 3_000_001),
    (
        Bug::SnapshotKeepsLaterTransactions,
        Transactions,
        13_778_182_064,
    ),
    (Bug::AbortsOfOneSegment, Transactions, 3_000_001),
    (Bug::MissingAbortIndexIsEmpty, Transactions, 18_035_906_646),
    (Bug::MarkerErasedEarly, Transactions, 3_000_002),
    (Bug::UploadUnstable, Transactions, 3_000_004),
    (Bug::OffsetsSerialIgnored, Transactions, 397_555_847_017),
    (
        Bug::RewriteForgetsTransactions,
        Transactions,
        614_217_933_595,
    ),
    (Bug::CoordinatorIgnoresLoss, Transactions, 111_323_236_654),
    (Bug::RestoreDropsDefaults, Disasters, 34_909_277_729),
    (Bug::RecoveryIgnoresBucket, Disasters, 93_809_766_568),
    (Bug::RestoreTakesNewestOffsets, Disasters, 222_832_886_702),
    (Bug::UntilTrustsAppendTime, Disasters, 602_840_894_911),
    (Bug::RecoveryReusesSchemaIds, Disasters, 227_910_320_993),
    (Bug::SchemaSkipsRecheck, Disasters, 2),
    (Bug::ManifestPrecedesSchemas, Disasters, 837_225_733_212),
    (Bug::MirrorKeepsProducer, Mirrors, 10),
    (Bug::MirrorIgnoresAborts, Mirrors, 20),
    (Bug::MirrorClampsOffsets, Mirrors, 745_902_049_040),
    (Bug::MirrorSkipsOverlap, Mirrors, 9_500_003_004),
    (Bug::ReadOnlyWritesMarker, Mirrors, 50),
    (Bug::MirrorAppendsAfterPromotion, Mirrors, 779_833_228_208),
    (Bug::MirrorOverwritesCommit, Mirrors, 302_076_334_697),
    (Bug::MirrorTrustsOffsets, Mirrors, 550_480_484_276),
    (Bug::QueueRespondsBeforeCommit, Queues, 1),
    (Bug::QueueDoneBeforeDeadLetter, Queues, 5),
    (Bug::QueueRewriteForgetsRanges, Queues, 1),
    (Bug::QueueAcceptsStaleReceipt, Queues, 717_207_089_460),
    (Bug::QueueFreesKeyBeforeCommit, Queues, 1),
    (Bug::QueueIgnoresUnreadKeys, Queues, 1),
    (Bug::QueueIgnoresDeliveryTime, Queues, 1),
    (Bug::TransferChecksumIgnored, Transfers, 398_511_971_319),
    (Bug::TransferNeverTimesOut, Transfers, 30),
    (Bug::TransferReferencedEarly, Transfers, 1),
    (Bug::TransferOrphansKept, Transfers, 1),
    (Bug::OffsetLimitIgnored, Losses, 874_006_298_077),
    (Bug::ConflictingLogLeads, Losses, 911_483_742_241),
    (Bug::LossLeavesNoGap, Losses, 787_989_446_042),
    (Bug::FollowerIgnoresLoss, Losses, 417_439_697_791),
    (Bug::CommitIgnoresLoss, Losses, 835_811_398_057),
    (Bug::DeletionUnrecorded, Losses, 585_032_522_145),
    (Bug::ClockTrustedAtStart, Clocks, 1),
    (Bug::FutureDatesKept, Clocks, 1),
    (Bug::BalancerWithoutThreshold, Balance, 1),
];

/// The bugs that few or no seeds reach, so that a test or the model checker must find them. They
/// are grouped by the source file of that test.
pub const TESTED: &[(&str, &[Bug])] = &[
    (
        "broker/core/src/group/poll/tests.rs",
        &[Bug::PollReleasesEarly],
    ),
    (
        "broker/core/src/group/queue/tests/lifecycle.rs",
        &[Bug::QueueIgnoresLoss],
    ),
    (
        "broker/core/src/group/tests/consumer.rs",
        &[Bug::ConsumerEpochReleases],
    ),
    (
        "broker/core/src/group/tests/offsets.rs",
        &[Bug::GroupCommitUnchecked],
    ),
    (
        "broker/core/src/transaction/tests.rs",
        &[Bug::PendingOffsetsIgnored, Bug::MarkersBeforeDecision],
    ),
    (
        "broker/core/src/metadata/image/tests/schemas.rs",
        &[Bug::SchemaIdUnreserved],
    ),
    (
        "broker/core/src/metadata/image/tests/safety.rs",
        &[Bug::DurabilityChangeIgnored],
    ),
    (
        "broker/core/src/metadata/image/tests/stale_isr.rs",
        &[Bug::LiveCopiesIgnored],
    ),
    (
        "broker/core/src/node/tests.rs",
        &[
            Bug::LateRegistrationAccepted,
            Bug::BootstrapWithOldIncarnation,
        ],
    ),
    (
        "broker/core/src/replica/tests/readers.rs",
        &[Bug::BoundsSentOnce],
    ),
    (
        "broker/core/src/replica/tests/tier.rs",
        &[Bug::TierStartIgnored],
    ),
    (
        "broker/core/src/replica/tests/transactions.rs",
        &[Bug::VerificationSerialIgnored, Bug::LostMarkerIgnored],
    ),
    (
        "broker/core/src/replica/tests/transfers.rs",
        &[Bug::TransferOfEarlierEpoch],
    ),
    ("broker/log/tests/log/damage.rs", &[Bug::TrustOldIndex]),
    (
        "broker/tier/src/partition/tests.rs",
        &[
            Bug::SweepForgetsPages,
            Bug::SweepAtOnce,
            Bug::SweepForgetsAbandoned,
        ],
    ),
    (
        "broker/tier/tests/tier/compaction/faults.rs",
        &[
            Bug::SweepForgetsCompacted,
            Bug::TierFillerOverlaps,
            Bug::TierPassSkipsStep,
        ],
    ),
    ("broker/tier/tests/tier/gc.rs", &[Bug::SweepHeldUp]),
    (
        "broker/tier/tests/tier/owner.rs",
        &[
            Bug::OwnerIgnored,
            Bug::OwnerOfAnyEpoch,
            Bug::OwnerOfAnyHistory,
        ],
    ),
    (
        "broker/tier/tests/tier/retention.rs",
        &[Bug::RetainCountsOverlap],
    ),
    (
        "sim/model/src/quorum/tests.rs",
        &[
            Bug::VoteUnwritten,
            Bug::RemovedVoterDoesNotCampaign,
            Bug::CommitsEarlierTerm,
            Bug::VoteComparesLength,
            Bug::OutgoingVotersIgnored,
        ],
    ),
    (
        "sim/model/src/replica/tests.rs",
        &[
            Bug::JoinsBehind,
            Bug::StaleFetchAfterMove,
            Bug::UnknownEpochKeepsLog,
            Bug::DeleteRecordsOnLeaderOnly,
            Bug::TruncationBelowStartIgnored,
            Bug::EligibleOutlivesCommits,
            Bug::LostWritesStayEligible,
            Bug::RepairKeepsEpoch,
        ],
    ),
];

/// Returns the name for the command line, such as `skip-verify`.
pub fn name(bug: Bug) -> String {
    let mut name = String::new();
    for letter in format!("{bug:?}").chars() {
        if letter.is_uppercase() && !name.is_empty() {
            name.push('-');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name
}

pub fn all() -> impl Iterator<Item = Bug> {
    let tested = TESTED.iter().flat_map(|(_, bugs)| *bugs).copied();
    SIMULATED.iter().map(|(bug, ..)| *bug).chain(tested)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(path: &str) -> String {
        std::fs::read_to_string(format!("{}/../{path}", env!("CARGO_MANIFEST_DIR"))).expect(path)
    }

    #[test]
    fn every_planted_bug_has_one_check() {
        let source = read("broker/log/src/planted.rs");
        let (_, body) = source.split_once("pub enum Bug {\n").unwrap();
        let lines = body.lines().map(str::trim).take_while(|line| *line != "}");
        let mut declared: Vec<&str> = lines.filter(|line| !line.starts_with("//")).collect();
        let mut listed: Vec<String> = all().map(|bug| format!("{bug:?},")).collect();
        declared.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, declared);
    }

    #[test]
    fn each_listed_file_plants_its_bugs() {
        for (path, bugs) in TESTED {
            let source = read(path);
            for bug in *bugs {
                assert!(source.contains(&format!("Bug::{bug:?}")), "{path}: {bug:?}");
            }
        }
    }
}
