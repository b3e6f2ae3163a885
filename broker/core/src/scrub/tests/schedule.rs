//! The rate, the interval, and progress across restarts.

use std::path::Path;

use headwater_log::LogConfig;
use headwater_log::sim::{Fault, SimOp};

use super::harness::{FAST, Harness, INTERVAL_MS, SLOW, Totals, VALUE_BYTES, batch};
use crate::limits::SCRUB_START_DELAY_MS_MAX;

#[test]
fn a_pass_verifies_each_batch_once() {
    for config in [SLOW, FAST] {
        let mut harness = Harness::new(config, &[9, 0, 4, 1]);
        assert_eq!(harness.scrubber.completed_wall_ms(), None);
        assert_eq!(harness.finish_pass(), Totals::intact(14));
        let completed = harness.scrubber.completed_wall_ms();
        assert_eq!(completed, Some(harness.now.wall_ms));
    }
}

#[test]
fn a_pass_keeps_to_the_rate_and_uses_most_of_it() {
    let mut harness = Harness::new(FAST, &[0]);
    let config = LogConfig {
        segment_bytes: 1 << 30,
        ..harness.log(0).config().clone()
    };
    harness.log(0).set_config(config);
    harness.append(0, 40, 50_000);
    let bytes = 40 * batch(50_000).bytes().len() as u64;
    assert_eq!(harness.finish_pass().intact_bytes, bytes);
    let elapsed_ms = harness.now.monotonic_ms - SCRUB_START_DELAY_MS_MAX;
    let ideal_ms = bytes * 1000 / FAST.bytes_per_second;
    assert!(
        (ideal_ms..2 * ideal_ms).contains(&elapsed_ms),
        "{elapsed_ms} ms"
    );
}

#[test]
fn nothing_touches_the_disk_until_the_next_pass_is_due() {
    let mut harness = Harness::new(FAST, &[5]);
    harness.finish_pass();
    let due_ms = SCRUB_START_DELAY_MS_MAX + INTERVAL_MS;
    assert_eq!(harness.scrubber.next_step_ms(), due_ms);
    let calls = harness.disk.call_count();
    harness.now.monotonic_ms = due_ms - 1;
    harness.scrubber.step(harness.now, &harness.logs);
    assert_eq!(harness.disk.call_count(), calls);
    assert_eq!(harness.finish_pass(), Totals::intact(5));
}

#[test]
fn a_pass_ends_although_producers_are_faster_and_the_broker_restarts_after_each_step() {
    let mut harness = Harness::new(SLOW, &[9, 0, 6]);
    let totals = harness.finish_pass_with(|harness| {
        harness.append(0, 3, VALUE_BYTES);
        harness.restart();
    });
    assert_eq!(totals, Totals::intact(15));
}

#[test]
fn a_restart_keeps_the_schedule_unless_the_clock_went_back() {
    let mut harness = Harness::new(FAST, &[]);
    harness.finish_pass();
    let completed = harness.scrubber.completed_wall_ms();
    harness.now.wall_ms += 5_000;
    harness.restart();
    assert_eq!(harness.scrubber.next_step_ms(), INTERVAL_MS - 5_000);
    assert_eq!(harness.scrubber.completed_wall_ms(), completed);

    harness.now.wall_ms -= 10_000;
    harness.restart();
    assert_eq!(harness.scrubber.next_step_ms(), SCRUB_START_DELAY_MS_MAX);
}

#[test]
fn a_damaged_progress_file_starts_the_pass_again() {
    let mut harness = Harness::new(SLOW, &[5]);
    harness.step();
    harness.disk.corrupt(Path::new("scrub"), 20, 0);
    harness.restart();
    assert_eq!(harness.finish_pass(), Totals::intact(5));
}

#[test]
fn a_full_disk_does_not_stop_the_scrub() {
    let mut harness = Harness::new(SLOW, &[5]);
    let full = Fault::once(SimOp::Write).times(u64::MAX).disk_full();
    let fault = harness.disk.inject(full);
    assert_eq!(harness.finish_pass(), Totals::intact(5));
    assert!(harness.disk.trigger_count(fault) > 0);
}
