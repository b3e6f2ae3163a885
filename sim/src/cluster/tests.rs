//! A sample of seeds.

use super::bugs::BUGS;
use super::run;
use crate::search::assert_all_found;

/// Seeds that a debug build runs within seconds.
const SEEDS: u64 = 6;

#[test]
fn clusters_keep_their_promises() {
    for seed in 1..=SEEDS {
        assert_eq!(run(seed, None, false).failure, None, "seed {seed}");
    }
}

#[test]
fn a_seed_gives_the_same_trace_to_the_byte() {
    let (first, second) = (run(1_000, None, true), run(1_000, None, true));
    assert!(first.trace.lines() > 1_000);
    assert!(first.trace.text() == second.trace.text());
}

#[test]
fn every_planted_bug_of_clusters_is_found() {
    assert_all_found(BUGS, |seed, bug| run(seed, bug, false).failure);
}
