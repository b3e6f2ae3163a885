//! The damage that a pass finds.

use headwater_log::sim::{Fault, SimOp};
use headwater_log::{Disk as _, LogError};
use headwater_record::Offset;

use super::harness::{FAST, Harness, SLOW, Totals, batch_bytes, segment};
use crate::limits::SCRUB_DAMAGED_RANGES_MAX;

#[test]
fn a_flipped_bit_in_any_byte_is_found_with_the_range_that_a_reader_gets() {
    // A batch in the middle of a sealed segment, and the last one of the active segment.
    for (base, offset) in [(0, 1), (4, 6)] {
        for byte in 0..batch_bytes() {
            let config = if byte % 2 == 0 { SLOW } else { FAST };
            let mut harness = Harness::new(config, &[7]);
            let position = (offset - base) * batch_bytes() + byte;
            harness
                .disk
                .corrupt(&segment(0, base), position, (byte % 8) as u8);
            let expected = Totals {
                damage: vec![(0, offset..offset + 1)],
                ..Totals::intact(6)
            };
            assert_eq!(harness.finish_pass(), expected, "byte {byte}");
            let view = harness.log(0).view();
            assert!(view.is_damaged());
            let read = view.read(Offset::new(offset), Offset::MAX, 1);
            let lost = Offset::new(offset)..Offset::new(offset + 1);
            assert!(matches!(read, Err(LogError::DataLoss { range }) if range == lost));
        }
    }
}

#[test]
fn missing_and_shortened_segments_are_damage_in_every_pass() {
    let mut harness = Harness::new(FAST, &[10, 10]);
    harness.disk.remove_file(&segment(0, 4)).unwrap();
    harness.disk.truncate(&segment(1, 0), 2 * batch_bytes());
    let expected = Totals {
        damage: vec![(0, 4..8), (1, 2..4)],
        ..Totals::intact(14)
    };
    assert_eq!(harness.finish_pass(), expected);
    assert_eq!(harness.finish_pass(), expected);
}

#[test]
fn damage_below_the_log_start_is_ignored() {
    let mut harness = Harness::new(SLOW, &[8]);
    harness.corrupt(0, 1);
    harness.delete_before(0, 2);
    assert_eq!(harness.finish_pass(), Totals::intact(7));
    assert!(!harness.log(0).view().is_damaged());
}

#[test]
fn a_read_error_skips_the_segment_and_does_not_mark_it_as_damaged() {
    let mut harness = Harness::new(FAST, &[10]);
    harness
        .disk
        .inject(Fault::once(SimOp::Read).on_path("04.log"));
    let expected = Totals {
        read_errors: 1,
        ..Totals::intact(6)
    };
    assert_eq!(harness.finish_pass(), expected);
    assert!(!harness.log(0).view().is_damaged());
    assert_eq!(harness.finish_pass(), Totals::intact(10));
}

#[test]
fn a_pass_leaves_a_badly_damaged_replica_for_the_next_one() {
    let mut harness = Harness::new(FAST, &[100, 2]);
    (0..50).for_each(|number| harness.corrupt(0, 2 * number));
    harness.corrupt(1, 1);
    let damage = harness.finish_pass().damage;
    assert_eq!(damage.len(), SCRUB_DAMAGED_RANGES_MAX + 1);
    assert_eq!(damage.last(), Some(&(1, 1..2)));
}

#[test]
fn damage_at_the_saved_position_is_found_after_a_restart() {
    let mut harness = Harness::new(SLOW, &[4]);
    harness.step();
    harness.step();
    harness.corrupt(0, 2);
    harness.restart();
    assert_eq!(harness.finish_pass().damage, [(0, 2..3)]);
}
