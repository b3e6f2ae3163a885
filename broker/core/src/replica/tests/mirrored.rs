//! Appends to a read-only partition.

use super::*;
use crate::ids::Revision;

pub(super) fn make_read_only(harness: &mut Harness, stopped_revision: Option<Revision>) {
    let read_only = Some(ReadOnly {
        mirror: "old".into(),
        stopped_revision,
    });
    harness.step([Input::Configure(ReplicaConfig {
        read_only,
        stamps_append_time: true,
        message_bytes_max: 1,
        ..config(Durability::Replicated)
    })]);
}

fn copy(harness: &mut Harness, offset: u64) -> Result<Outcome, Rejection> {
    let batch = batch_of(2, None).stamped(Offset::new(offset), LeaderEpoch(9));
    harness.append(Append::mirrored(batch)).remove(0).1
}

#[test]
fn a_mirror_appends_only_at_the_log_end_and_only_while_the_topic_is_mirroring() {
    let mut harness = Harness::new(Durability::Replicated);
    assert_eq!(copy(&mut harness, 0), Err(Rejection::NotLeader));
    make_read_only(&mut harness, None);
    assert!(matches!(
        copy(&mut harness, 7),
        Err(Rejection::OffsetMismatch { .. })
    ));
    harness.append(Append::mirrored(Batch::filler(
        Offset::ZERO..Offset::new(7),
        LeaderEpoch(9),
        None,
    )));
    assert_eq!(appended_range(&copy(&mut harness, 7)), (7, 8, false));
    make_read_only(&mut harness, Some(Revision(4)));
    assert_eq!(copy(&mut harness, 9), Err(Rejection::NotLeader));
}

#[test]
fn a_read_only_partition_rejects_clients_but_acknowledges_the_retry_of_a_stored_batch() {
    let mut harness = Harness::new(Durability::Replicated);
    let produce = |harness: &mut Harness, base_sequence| {
        let append = harness.request(batch_of(
            1,
            Some(ProducerIdentity {
                id: 7,
                epoch: 0,
                base_sequence,
            }),
        ));
        harness.append(append).remove(0).1
    };
    produce(&mut harness, 0).unwrap();
    make_read_only(&mut harness, None);
    assert_eq!(appended_range(&produce(&mut harness, 0)), (0, 0, true));
    let rejected = Err(Rejection::ReadOnly {
        mirror: "old".into(),
    });
    assert_eq!(produce(&mut harness, 1), rejected);
    assert_eq!(produce(&mut harness, 2), rejected);
    let delete = Input::DeleteRecords {
        ticket: Ticket(9),
        before: None,
    };
    assert_eq!(responses(harness.step([delete])), [(9, rejected)]);
}
