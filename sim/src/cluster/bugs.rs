//! The check that finds each planted bug.

use headwater_log::planted::Bug;

use super::Profile::{
    self, Compaction, Disasters, Mirrors, Queues, Replication, Tier, Transactions, Transfers,
};

/// The bugs that the simulator must find, each with a profile and a seed that has found it. The seed
/// is only a hint, because any change of timing alters its run.
pub const SIMULATED: &[(Bug, Profile, u64)] = &[
    (Bug::HighWatermarkAhead, Replication, 546_850_269_338),
    (Bug::DivergenceIgnored, Replication, 446_349_148_808),
    (Bug::SessionIgnored, Replication, 1),
    (Bug::ServesAtOnce, Replication, 1),
    (Bug::ResumesBehind, Replication, 440_514_613_043),
    (Bug::ReportedAddressKept, Replication, 474_788_125_825),
    (Bug::RecipientUnchecked, Replication, 5_151),
    (Bug::ForwardedOutcomeAssumed, Replication, 5_285),
    (Bug::ConnectionShared, Replication, 382_533_582_230),
    (Bug::MarkOutlivesReplica, Replication, 726_852_138_725),
    (Bug::MoveTrustsStoredIsr, Replication, 7_339),
    (Bug::AnyMessageRenewsSession, Replication, 997),
    (Bug::GroupResponseUncommitted, Replication, 806_751_587_176),
    (Bug::GroupAnyConnection, Replication, 205_331_111_949),
    (Bug::GroupGrantUnreleased, Replication, 11_266_760_562),
    (Bug::GroupReleaseUnconfirmed, Replication, 966_031_838_607),
    (Bug::GroupAddedIsNowhere, Replication, 6_723),
    (Bug::GroupStartEarly, Replication, 743_996_304_234),
    (Bug::GroupRewriteForgets, Replication, 302_241_856_739),
    (Bug::GroupTimersForgotten, Replication, 414),
    (Bug::CommitConditionIgnored, Replication, 622_706_289_858),
    (Bug::RepeatUsesNewPartitions, Replication, 133_114_105_342),
    (Bug::ClassicCommitUnchecked, Replication, 211),
    (
        Bug::ClassicGenerationUnwritten,
        Replication,
        997_502_960_147,
    ),
    (Bug::DropBeforeHead, Tier, 1),
    (Bug::SkipVerify, Tier, 1),
    (Bug::SkipVerifyManifest, Tier, 1),
    (Bug::HeadOfAnyEpoch, Tier, 508_047_373_299),
    (Bug::HeadOfAnyParent, Tier, 7_369),
    (Bug::ReuseUpload, Tier, 233),
    (Bug::SweepByListing, Tier, 4),
    (Bug::SweepForgetsReplaced, Tier, 4),
    (Bug::SweepForgetsUploads, Tier, 2_406),
    (Bug::SweepForgetsGrace, Tier, 9_218),
    (Bug::ManifestTaken, Tier, 4_652),
    (Bug::PageTwice, Tier, 12),
    (Bug::UploadFromStart, Tier, 159_571_736_517),
    (Bug::ManifestGap, Tier, 2_406),
    (Bug::RejectedLeavesGap, Tier, 985_069_618_621),
    (Bug::RetainCountsTwice, Tier, 127_682_534_385),
    (Bug::RetainCountsGone, Tier, 325_786_323_494),
    (Bug::ReadSkipsCrc, Tier, 937_680_023_619),
    (Bug::UploadUnsynced, Tier, 4_036),
    (Bug::StartNotDurable, Tier, 4_036),
    (Bug::FenceIgnored, Tier, 862_291_988_440),
    (Bug::FrameUnsynced, Replication, 2_285),
    (Bug::CheckpointUnsynced, Replication, 9_647),
    (Bug::LeaseIgnored, Tier, 196_505_801_776),
    (Bug::RetiredOwnerIsForeign, Tier, 2_003),
    (
        Bug::TombstoneRemovalIgnoresAbsent,
        Compaction,
        317_769_757_363,
    ),
    (Bug::TombstoneRemovalFromStored, Compaction, 1_000_005),
    (Bug::TombstoneAgeIgnored, Compaction, 947_519_768_319),
    (Bug::LastRecordRemoved, Compaction, 573_308_027_315),
    (Bug::FillerNotSplit, Compaction, 1_000_009),
    (Bug::SegmentNameReused, Compaction, 13),
    (Bug::ReplacedSegmentUnlinkedEarly, Compaction, 1_000_003),
    (Bug::FillerDropsProducer, Compaction, 1_000_003),
    (Bug::ConsumerUnseenStaysRevoking, Compaction, 1_243),
    (Bug::NoVerification, Transactions, 3_000_001),
    (Bug::MarkerSerialIgnored, Transactions, 23_965_892_241),
    (Bug::StableBeforeCommit, Transactions, 3_000_001),
    (
        Bug::SnapshotKeepsLaterTransactions,
        Transactions,
        618_501_518_296,
    ),
    (Bug::AbortsOfOneSegment, Transactions, 3_000_001),
    (Bug::MissingAbortIndexIsEmpty, Transactions, 18_035_906_646),
    (Bug::MarkerErasedEarly, Transactions, 3_000_002),
    (Bug::UploadUnstable, Transactions, 3_000_004),
    (Bug::OffsetsSerialIgnored, Transactions, 523_153_897_844),
    (Bug::RewriteForgetsTransactions, Transactions, 3_000_001),
    (Bug::CoordinatorIgnoresLoss, Transactions, 111_323_236_654),
    (Bug::RestoreDropsDefaults, Disasters, 310_535_208_685),
    (Bug::RecoveryIgnoresBucket, Disasters, 93_809_766_568),
    (Bug::RestoreTakesNewestOffsets, Disasters, 152_456_437_351),
    (Bug::UntilTrustsAppendTime, Disasters, 579_366_848_517),
    (Bug::MirrorKeepsProducer, Mirrors, 10),
    (Bug::MirrorIgnoresAborts, Mirrors, 20),
    (Bug::MirrorClampsOffsets, Mirrors, 30),
    (Bug::MirrorSkipsOverlap, Mirrors, 49),
    (Bug::ReadOnlyWritesMarker, Mirrors, 50),
    (Bug::MirrorAppendsAfterPromotion, Mirrors, 81),
    (Bug::MirrorOverwritesCommit, Mirrors, 41),
    (Bug::QueueRespondsBeforeCommit, Queues, 1),
    (Bug::QueueDoneBeforeDeadLetter, Queues, 2),
    (Bug::QueueRewriteForgetsRanges, Queues, 3),
    (Bug::QueueAcceptsStaleReceipt, Queues, 2),
    (Bug::QueueIgnoresLoss, Queues, 5),
    (Bug::TransferChecksumIgnored, Transfers, 787_964_689_446),
    (Bug::TransferNeverTimesOut, Transfers, 15),
    (Bug::TransferReferencedEarly, Transfers, 1),
    (Bug::TransferOrphansKept, Transfers, 1),
];

/// The bugs that a test or the model plants and finds, by source file. Few seeds reach them, or none.
pub const TESTED: &[(&str, &[Bug])] = &[
    (
        "broker/core/src/group/poll/tests.rs",
        &[Bug::PollReleasesEarly],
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
