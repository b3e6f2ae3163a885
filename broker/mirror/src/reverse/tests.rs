//! The conditions under which a topic may be replaced.

use super::*;

fn range(start: u64, end: u64) -> Range<Offset> {
    Offset::new(start)..Offset::new(end)
}

fn stopped_plan() -> Plan {
    let uncopied = |offsets| Uncopied {
        offsets,
        is_unsettled: false,
    };
    Plan {
        step: Step::Replace,
        revision: Revision(7),
        is_stopped: true,
        partitions: vec![uncopied(range(5, 9)), uncopied(range(3, 3))],
    }
}

fn saved(offsets: &[Range<Offset>]) -> Saved {
    Saved {
        revision: Revision(7),
        offsets: offsets.to_vec(),
    }
}

#[test]
fn a_topic_is_replaced_only_if_every_uncopied_offset_is_saved() {
    let is_allowed = |offsets| objection(&stopped_plan(), &saved(offsets)).is_none();
    let complete = [range(5, 9), range(3, 3)];
    let before_retention = [range(4, 9), range(3, 3)];
    let up_to_an_open_transaction = [range(5, 6), range(3, 3)];
    let without_the_first_record = [range(6, 9), range(3, 3)];
    let without_a_partition = [range(5, 9)];
    assert!(is_allowed(&complete));
    assert!(is_allowed(&before_retention));
    assert!(!is_allowed(&up_to_an_open_transaction));
    assert!(!is_allowed(&without_the_first_record));
    assert!(!is_allowed(&without_a_partition));
}

#[test]
fn a_topic_that_runs_has_changed_or_was_never_promoted_is_not_replaced() {
    let saved = saved(&[range(5, 9), range(3, 3)]);
    let changes: [fn(&mut Plan); 3] = [
        |plan| plan.is_stopped = false,
        |plan| plan.revision = Revision(8),
        |plan| plan.step = Step::Keep,
    ];
    for change in changes {
        let mut plan = stopped_plan();
        change(&mut plan);
        assert!(objection(&plan, &saved).is_some(), "{plan:?}");
    }
}

#[test]
fn the_clusters_share_nothing_of_a_gap_in_which_the_partition_was_promoted() {
    let shared = |end| shared_end(Offset::new(end), [range(10, 100)].into_iter()).get();
    assert_eq!(
        [9, 10, 11, 99, 100, 101].map(shared),
        [9, 10, 10, 10, 100, 101]
    );
}
