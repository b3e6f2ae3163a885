//! The replication, quorum and group bugs that can be planted.

use headwater_log::planted::Bug;

/// Every bug with its command-line name.
pub const BUGS: &[(&str, Bug)] = &[
    ("high-watermark-ahead", Bug::HighWatermarkAhead),
    ("divergence-ignored", Bug::DivergenceIgnored),
    ("joins-behind", Bug::JoinsBehind),
    ("session-ignored", Bug::SessionIgnored),
    ("serves-at-once", Bug::ServesAtOnce),
    ("resumes-behind", Bug::ResumesBehind),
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
];
