//! The check that finds each planted bug.

use headwater_log::planted::Bug;

use super::Profile::{self, Compaction, Disasters, Replication, Tier, Transactions};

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
    (Bug::ConnectionShared, Replication, 2_197),
    (Bug::MarkOutlivesReplica, Replication, 7_460),
    (Bug::MoveTrustsStoredIsr, Replication, 7_339),
    (Bug::AnyMessageRenewsSession, Replication, 997),
    (Bug::GroupResponseUncommitted, Replication, 806_751_587_176),
    (Bug::GroupAnyConnection, Replication, 748_195_839_581),
    (Bug::GroupGrantUnreleased, Replication, 945_972_689_402),
    (Bug::GroupReleaseUnconfirmed, Replication, 966_031_838_607),
    (Bug::GroupAddedIsNowhere, Replication, 6_723),
    (Bug::GroupStartEarly, Replication, 743_996_304_234),
    (Bug::GroupRewriteForgets, Replication, 302_241_856_739),
    (Bug::GroupTimersForgotten, Replication, 414),
    (Bug::CommitConditionIgnored, Replication, 683_981_135_575),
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
    (Bug::HeadOfAnyEpoch, Tier, 831_012_591_332),
    (Bug::HeadOfAnyParent, Tier, 7_369),
    (Bug::ReuseUpload, Tier, 233),
    (Bug::SweepByListing, Tier, 4),
    (Bug::SweepForgetsReplaced, Tier, 4),
    (Bug::SweepForgetsUploads, Tier, 2_406),
    (Bug::SweepForgetsGrace, Tier, 9_218),
    (Bug::ManifestTaken, Tier, 4_652),
    (Bug::PageTwice, Tier, 12),
    (Bug::UploadFromStart, Tier, 665_902_939_482),
    (Bug::ManifestGap, Tier, 2_406),
    (Bug::RejectedLeavesGap, Tier, 1_243),
    (Bug::RetainCountsTwice, Tier, 6_563),
    (Bug::RetainCountsGone, Tier, 54),
    (Bug::ReadSkipsCrc, Tier, 4),
    (Bug::UploadUnsynced, Tier, 4_036),
    (Bug::StartNotDurable, Tier, 4_036),
    (Bug::FenceIgnored, Tier, 862_291_988_440),
    (Bug::FrameUnsynced, Replication, 2_285),
    (Bug::CheckpointUnsynced, Replication, 9_647),
    (Bug::LeaseIgnored, Tier, 978_682_082_200),
    (Bug::RetiredOwnerIsForeign, Tier, 2_003),
    (Bug::TombstoneRemovalIgnoresAbsent, Compaction, 1_000_011),
    (Bug::TombstoneRemovalFromStored, Compaction, 1_000_005),
    (Bug::TombstoneAgeIgnored, Compaction, 1_000_031),
    (Bug::LastRecordRemoved, Compaction, 573_308_027_315),
    (Bug::FillerNotSplit, Compaction, 1_000_009),
    (Bug::SegmentNameReused, Compaction, 13),
    (Bug::ReplacedSegmentUnlinkedEarly, Compaction, 1_000_003),
    (Bug::FillerDropsProducer, Compaction, 1_000_003),
    (Bug::ConsumerUnseenStaysRevoking, Compaction, 1_243),
    (Bug::NoVerification, Transactions, 3_000_001),
    (Bug::MarkerSerialIgnored, Transactions, 3_000_003),
    (Bug::StableBeforeCommit, Transactions, 3_000_001),
    (Bug::SnapshotKeepsLaterTransactions, Transactions, 3_000_001),
    (Bug::AbortsOfOneSegment, Transactions, 3_000_001),
    (Bug::MissingAbortIndexIsEmpty, Transactions, 3_000_009),
    (Bug::MarkerErasedEarly, Transactions, 3_000_002),
    (Bug::UploadUnstable, Transactions, 3_000_004),
    (Bug::OffsetsSerialIgnored, Transactions, 3_000_003),
    (Bug::RewriteForgetsTransactions, Transactions, 3_000_001),
    (Bug::CoordinatorIgnoresLoss, Transactions, 371),
    (Bug::RestoreDropsDefaults, Disasters, 310_535_208_685),
    (Bug::RecoveryIgnoresBucket, Disasters, 710_507_943_302),
    (Bug::RestoreTakesNewestOffsets, Disasters, 660_620_915_496),
    (Bug::UntilTrustsAppendTime, Disasters, 810_016_555_901),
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
