//! Runs a sample of seeds.

use std::collections::BTreeMap;

use super::bugs::BUGS;
use super::run;
use crate::search::assert_all_found;

/// Number of seeds that a debug build runs within seconds.
const SEEDS: u64 = 30;

#[test]
fn groups_keep_their_promises() {
    let mut faults: BTreeMap<&str, u64> = BTreeMap::new();
    for seed in 1..=SEEDS {
        let outcome = run(seed, None, false);
        assert_eq!(outcome.failure, None, "seed {seed}");
        for (fault, count) in outcome.faults {
            *faults.entry(fault).or_default() += count;
        }
    }
    assert!(
        faults.len() >= 18,
        "faults that never struck prove nothing: {faults:#?}"
    );
}

#[test]
fn a_seed_gives_the_same_trace_to_the_byte() {
    for seed in [1_000, 1_001] {
        let (first, second) = (run(seed, None, true), run(seed, None, true));
        assert!(first.trace.lines() > 100);
        assert!(first.trace.text() == second.trace.text(), "seed {seed}");
    }
}

#[test]
fn every_planted_bug_of_groups_is_found() {
    assert_all_found(BUGS, |seed, bug| run(seed, bug, false).failure);
}
