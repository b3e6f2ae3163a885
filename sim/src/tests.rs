//! Runs a sample of seeds. The binary runs any number.

use std::ops::ControlFlow;

use crate::bugs::BUGS;
use crate::search::assert_all_found;
use crate::{run, seeds};

/// Number of seeds that a debug build runs within seconds.
const SEEDS: u64 = 24;

fn in_parallel(count: u64, work: impl Fn(u64) + Sync) {
    seeds::each(0..count, None, work, |_, ()| ControlFlow::Continue(()));
}

#[test]
fn nothing_is_found_that_must_not_be() {
    in_parallel(SEEDS, |number| {
        let outcome = run(number + 1, None, false);
        assert_eq!(outcome.failure, None, "seed {}", outcome.seed);
    });
}

#[test]
fn a_seed_gives_the_same_trace_to_the_byte() {
    in_parallel(4, |number| {
        let seed = 1_000 + number;
        let (first, second) = (run(seed, None, true), run(seed, None, true));
        assert!(first.trace.lines() > 100);
        assert!(first.trace.text() == second.trace.text(), "seed {seed}");
        assert_eq!(first.trace.crc(), second.trace.crc());
    });
}

#[test]
fn every_planted_bug_is_found() {
    assert_all_found(BUGS, |seed, bug| run(seed, bug, false).failure);
}
