//! Tests that a slow application still makes progress, and that a commit reports an error if it
//! could not store its offsets.

use super::*;
use crate::error::Error;
use crate::group::pace::Pace;

/// Returns a member that has left the group while its application was processing offset 5.
fn overdue(auto_commit: Option<Duration>) -> Member {
    overdue_at(5, auto_commit)
}

fn overdue_at(offset: u64, auto_commit: Option<Duration>) -> Member {
    let mut member = member_with(auto_commit);
    receive(&mut member, assignment(1, &[(0, offset as i64)]));
    requests(&mut member);
    next_event(&mut member);
    receive(&mut member, data(0, offset));
    assert_eq!(first_offset(next_event(&mut member)), offset);
    member.take_requests(Instant::now() + 6 * MINUTE);
    assert!(!member.wants_stream());
    member
}

/// Returns the first offset that the application receives after the broker has sent 4 to 9.
fn first_delivered(member: &mut Member) -> u64 {
    for offset in 4..10 {
        receive(member, data(0, offset));
    }
    loop {
        if let event @ (None | Some(GroupEvent::Batch(_))) = next_event(member) {
            return first_offset(event);
        }
    }
}

#[tokio::test]
async fn a_finished_batch_is_skipped_only_if_the_group_is_still_within_it() {
    for (group_offset, sent, delivered) in [
        (5, &["follows 3", "commits 0:6"][..], 6),
        (4, &["follows 3"], 4),
        (8, &["follows 3"], 8),
    ] {
        let mut member = overdue(Some(MINUTE));
        member.finish_current();
        member.open_request();
        receive(&mut member, assignment(3, &[(0, group_offset)]));
        assert_eq!(requests(&mut member), sent);
        assert_eq!(first_delivered(&mut member), delivered);
    }
}

#[tokio::test]
async fn a_finished_batch_is_not_committed_over_offset_0_of_a_failed_lookup() {
    let mut member = overdue_at(0, Some(MINUTE));
    member.finish_current();
    member.begin_commit();
    member.open_request();
    receive(&mut member, assignment(3, &[(0, 0), (1, 7)]));
    assert_eq!(requests(&mut member), ["follows 3"]);
    receive(&mut member, read_error("PARTITION_OFFLINE"));
    receive(&mut member, data(1, 7));
    assert!(requests(&mut member).is_empty());
    assert!(matches!(
        member.poll_commit(),
        Some(Err(Error::PartitionLost { .. }))
    ));
}

#[tokio::test]
async fn a_commit_and_a_close_wait_until_offset_0_is_confirmed() {
    let mut member = overdue_at(0, Some(MINUTE));
    member.finish_current();
    member.begin_commit();
    member.leave();
    member.open_request();
    receive(&mut member, assignment(3, &[(0, 0)]));
    assert_eq!(requests(&mut member), ["follows 3"]);
    assert!(member.poll_commit().is_none());
    receive(&mut member, ResponseMessage::Heartbeat(Default::default()));
    assert_eq!(requests(&mut member), ["commits 0:1"]);
    receive(&mut member, committed(0));
    assert_eq!(requests(&mut member), ["leaves"]);
    member.end(None);
    assert!(matches!(member.poll_leave(), Some(Ok(()))));
}

#[tokio::test]
async fn a_close_fails_if_the_progress_in_a_lost_partition_is_not_committed() {
    let mut member = overdue(Some(MINUTE));
    member.finish_current();
    member.leave();
    member.open_request();
    receive(&mut member, assignment(3, &[]));
    assert_eq!(requests(&mut member), ["leaves"]);
    member.end(None);
    assert!(matches!(
        member.poll_leave(),
        Some(Err(Error::PartitionLost { .. }))
    ));
}

#[tokio::test]
async fn an_overdue_member_rejoins_to_close_only_if_it_has_progress_to_commit() {
    for (auto_commit, marked, rejoins) in [
        (Some(MINUTE), 6, true),
        (Some(MINUTE), 5, false),
        (None, 6, false),
    ] {
        let mut member = overdue(auto_commit);
        member.mark_processed(&partitions(&[0])[0], marked);
        member.leave();
        assert_eq!(member.wants_stream(), rejoins);
        assert_eq!(matches!(member.poll_leave(), Some(Ok(()))), !rejoins);
    }
}

#[tokio::test]
async fn a_close_waits_for_the_retry_of_a_failed_commit() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5)]));
    receive(&mut member, data(0, 5));
    while next_event(&mut member).is_some() {}
    let later = Instant::now() + MINUTE;
    member.take_requests(later);
    member.on_message(commit_to_retry(), later).unwrap();
    member.leave();
    assert!(requests(&mut member).is_empty());
    let sent = member.take_requests(later + MINUTE);
    assert!(matches!(sent[0].message, Some(RequestMessage::Commit(_))));
}

#[tokio::test]
async fn a_remote_partition_continues_after_a_batch_that_ends_after_the_rejoin() {
    let mut member = member();
    receive(&mut member, remote_assignment(1, 0, Some(5)));
    next_event(&mut member);
    deliver(&mut member, 1, batch(5));
    next_event(&mut member);
    member.lose_partitions("the session has expired");
    member.open_request();
    receive(&mut member, remote_assignment(3, 0, Some(5)));
    assert_eq!(requests(&mut member), ["follows 3"]);
    member.finish_current();
    assert_eq!(commands(&mut member).last().unwrap(), "3: from Offset(6)");
    assert_eq!(requests(&mut member), ["commits 0:6"]);
}

#[tokio::test]
async fn a_failed_record_is_not_skipped_after_a_rejoin() {
    let mut member = overdue(Some(MINUTE));
    member.repeat_current(5);
    member.finish_current();
    member.open_request();
    receive(&mut member, assignment(3, &[(0, 5)]));
    assert_eq!(first_delivered(&mut member), 5);
}

#[tokio::test]
async fn without_automatic_commits_a_lost_batch_is_not_skipped() {
    let mut member = overdue(None);
    assert!(matches!(next_event(&mut member), Some(GroupEvent::Lost(_))));
    member.open_request();
    receive(&mut member, assignment(3, &[(0, 5)]));
    member.begin_commit();
    assert_eq!(requests(&mut member), ["follows 3"]);
    assert_eq!(first_delivered(&mut member), 5);
}

#[tokio::test]
async fn a_rejected_automatic_commit_fails_the_next_commit_and_the_close() {
    let rejected = || {
        let ResponseMessage::Committed(mut response) = committed(0) else {
            unreachable!("it is a commit's response");
        };
        response.offsets[0].error = Some(v1::Error::default());
        ResponseMessage::Committed(response)
    };
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5)]));
    receive(&mut member, data(0, 5));
    while next_event(&mut member).is_some() {}
    member.take_requests(Instant::now() + MINUTE);
    receive(&mut member, rejected());

    member.begin_commit();
    assert_eq!(requests(&mut member), ["commits 0:6"]);
    receive(&mut member, rejected());
    assert!(matches!(member.poll_commit(), Some(Err(_))));

    member.leave();
    assert_eq!(requests(&mut member), ["commits 0:6"]);
    receive(&mut member, rejected());
    assert_eq!(requests(&mut member), ["leaves"]);
    member.end(None);
    assert!(matches!(member.poll_leave(), Some(Err(_))));
}

#[tokio::test]
async fn a_revocation_overtakes_the_prefetched_records_of_other_partitions() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5), (1, 0)]));
    next_event(&mut member);
    receive(&mut member, data(0, 5));
    receive(&mut member, assignment(2, &[(0, 6)]));
    let revoked = GroupEvent::Revoked(partitions(&[1]));
    assert_eq!(next_event(&mut member), Some(revoked));
    assert_eq!(first_offset(next_event(&mut member)), 5);
}

fn sought(next_offset: i64, error: Option<v1::Error>) -> ResponseMessage {
    ResponseMessage::Sought(v1::ConsumeSought {
        topic: "shop/orders".to_owned(),
        partition: 0,
        next_offset,
        error,
    })
}

#[tokio::test]
async fn a_failed_seek_skips_no_prefetched_record() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5)]));
    next_event(&mut member);
    receive(&mut member, data(0, 5));
    member.begin_seek(partitions(&[0]).remove(0), Position::Offset(99));
    requests(&mut member);
    receive(&mut member, sought(0, Some(v1::Error::default())));
    receive(&mut member, data(0, 6));
    assert_eq!(next_event(&mut member), None);
    member.open_request();
    receive(&mut member, assignment(1, &[(0, 5)]));
    assert_eq!(first_delivered(&mut member), 5);
}

#[tokio::test]
async fn a_seek_after_a_pause_gets_its_own_response() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5)]));
    receive(&mut member, data(0, 5));
    member.set_paused(partitions(&[0]));
    requests(&mut member);
    let partition = partitions(&[0]).remove(0);
    member.begin_seek(partition.clone(), Position::Latest);
    requests(&mut member);
    receive(&mut member, sought(5, None));
    assert!(member.poll_seek(&partition).is_none());
    receive(&mut member, sought(8, None));
    assert!(matches!(member.poll_seek(&partition), Some(Ok(()))));
    member.set_paused(Vec::new());
    assert_eq!(first_delivered(&mut member), 8);
}

#[test]
fn batches_are_sized_to_a_quarter_of_the_timeout() {
    let mut pace = Pace::new(MINUTE);
    let start = Instant::now();
    for (records, elapsed_ms, expected) in [(1000, 130_000, 115), (1, 90_000, 1), (1, 1, 15_000)] {
        pace.start(records, start);
        pace.finish(start + Duration::from_millis(elapsed_ms));
        assert_eq!(pace.records_max(), expected);
    }
}
