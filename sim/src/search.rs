//! Searches for a seed that exposes a planted bug.

use std::collections::BTreeSet;

use headwater_log::planted::Bug;

/// Every planted bug must be found within this many seeds.
const SEEDS_TO_FIND_MAX: u64 = 100;

/// Returns the seed at which to start the search, for bugs that few seeds expose. An outdated entry
/// only costs time.
fn first_seed(bug: Bug) -> u64 {
    match bug {
        Bug::HeadOfAnyParent => 15,
        Bug::SweepForgetsUploads => 57,
        Bug::SweepAtOnce => 11,
        Bug::PageTwice => 40,
        Bug::RetainCountsTwice => 8,
        Bug::StartNotDurable => 96,
        Bug::GroupAnyConnection => 8,
        Bug::GroupCommitUnchecked => 10,
        Bug::GroupStartEarly => 19,
        Bug::GroupRewriteForgets => 10,
        Bug::GroupTimersForgotten => 22,
        Bug::ClassicCommitUnchecked => 12,
        Bug::ClassicGenerationUnwritten => 15,
        _ => 1,
    }
}

/// Asserts that each bug fails a seed which passes without it.
pub(crate) fn assert_all_found(
    bugs: &[(&str, Bug)],
    failure: impl Fn(u64, Option<Bug>) -> Option<String>,
) {
    let find = |&(name, bug): &(&str, Bug)| {
        let first = first_seed(bug);
        let mut seeds = (first..=SEEDS_TO_FIND_MAX).chain(1..first);
        let found = seeds.find(|&seed| failure(seed, Some(bug)).is_some());
        found.unwrap_or_else(|| panic!("{name} was not found"))
    };
    for seed in bugs.iter().map(find).collect::<BTreeSet<u64>>() {
        assert_eq!(failure(seed, None), None, "seed {seed}");
    }
}
