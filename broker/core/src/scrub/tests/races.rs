//! Changes of a log during a pass are not damage.

use std::cell::RefCell;
use std::collections::BTreeMap;

use headwater_log::{Disk as _, Log, LogView, PartitionKey};
use headwater_record::Offset;

use super::harness::{Harness, SLOW, Totals, VALUE_BYTES, key};
use crate::scrub::LocalReplicas;

/// Returns an outdated view once, as if the log had changed just after the scrubber got its view.
struct Racing<'a> {
    outdated: RefCell<Option<LogView>>,
    logs: &'a BTreeMap<u32, Log>,
}

impl LocalReplicas for Racing<'_> {
    fn keys(&self) -> Vec<PartitionKey> {
        LocalReplicas::keys(self.logs)
    }

    fn view(&self, key: PartitionKey) -> Option<LogView> {
        self.outdated.take().or_else(|| self.logs.view(key))
    }
}

/// Applies `change` to a log of 10 batches at every point of a pass, both between two steps and
/// within one.
fn assert_no_damage(change: impl Fn(&mut Harness)) {
    for steps_before in 1..10 {
        for is_within_step in [false, true] {
            let mut harness = Harness::new(SLOW, &[10]);
            (0..steps_before).for_each(|_| drop(harness.step()));
            let outdated = is_within_step.then(|| harness.log(0).view());
            change(&mut harness);
            harness.wait_until_due();
            let racing = Racing {
                outdated: RefCell::new(outdated),
                logs: &harness.logs,
            };
            let mut totals = Totals::default();
            totals.add(&harness.scrubber.step(harness.now, &racing));
            let rest = harness.finish_pass();
            let case = format!("after {steps_before} steps, within a step: {is_within_step}");
            for totals in [totals, rest] {
                assert_eq!((totals.damage, totals.read_errors), (vec![], 0), "{case}");
            }
            let is_damaged = |log: &Log| log.view().is_damaged();
            assert!(!harness.logs.values().any(is_damaged), "{case}");
        }
    }
}

fn delete_replica(harness: &mut Harness) {
    harness.logs.remove(&0);
    let dir = Log::dir(key(0));
    harness.env.files.invalidate_dir(&dir);
    harness.env.marks.remove(key(0)).unwrap();
    harness
        .disk
        .rename(&dir, &dir.with_extension("deleted"))
        .unwrap();
}

#[test]
fn retention_is_not_damage() {
    for start in [3, 8, 10] {
        assert_no_damage(|harness| harness.delete_before(0, start));
    }
}

#[test]
fn dropping_the_local_copy_of_tiered_records_is_not_damage() {
    assert_no_damage(|harness| {
        let log = harness.log(0);
        log.drop_local(Offset::new(8)).unwrap().run().unwrap();
        log.reclaim(usize::MAX).unwrap();
    });
}

#[test]
fn truncation_is_not_damage_even_if_other_batches_take_the_place() {
    for (end, appended) in [(1, 0), (1, 12), (5, 0), (5, 12)] {
        assert_no_damage(|harness| {
            harness.log(0).truncate(Offset::new(end)).unwrap();
            harness.append(0, appended, VALUE_BYTES / 3);
        });
    }
}

#[test]
fn a_reset_is_not_damage() {
    assert_no_damage(|harness| {
        let start = Offset::new(20);
        harness.log(0).reset_to(start, start, &[]).unwrap();
        harness.append(0, 3, VALUE_BYTES);
    });
}

#[test]
fn a_deleted_or_rebuilt_replica_is_not_damage() {
    assert_no_damage(delete_replica);
    assert_no_damage(|harness| {
        delete_replica(harness);
        harness.create(0);
        harness.append(0, 12, VALUE_BYTES / 3);
    });
}
