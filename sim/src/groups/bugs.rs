//! The group bugs that can be planted, by name.

use headwater_log::planted::Bug;

/// Every bug, with its command-line name.
pub const BUGS: &[(&str, Bug)] = &[
    ("group-answer-uncommitted", Bug::GroupResponseUncommitted),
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
