//! Tests that a member resumes only at positions that are still valid in the partition.

use super::*;

/// Returns a member whose application is processing offset 5.
fn processing(auto_commit: Option<Duration>) -> Member {
    let mut member = member_with(auto_commit);
    receive(&mut member, assignment(1, &[(0, 5)]));
    requests(&mut member);
    next_event(&mut member);
    receive(&mut member, data(0, 5));
    assert_eq!(first_offset(next_event(&mut member)), 5);
    member
}

fn recreated() -> ResponseMessage {
    let ResponseMessage::Assignment(mut recreated) = assignment(2, &[(0, 0)]) else {
        unreachable!("it is an assignment");
    };
    recreated.partitions[0].topic_id = "new".to_owned();
    ResponseMessage::Assignment(recreated)
}

/// Opens a new stream, and returns the offsets at which it asks to resume.
fn reopen(member: &mut Member) -> Vec<i64> {
    let Some(RequestMessage::Open(open)) = member.open_request().message else {
        panic!("the first request is not Open");
    };
    open.positions.iter().map(|it| it.offset).collect()
}

/// One batch of the offsets 5 to 9, of which those below 8 are deleted.
fn partly_deleted() -> ResponseMessage {
    let mut builder = BatchBuilder::new(Compression::None);
    for _ in 5..10 {
        builder.push(&Record::default()).expect("it is small");
    }
    let batch = builder.build().expect("it is not empty");
    let batch = batch.stamped(Offset::new(5), LeaderEpoch(0));
    ResponseMessage::Data(v1::PartitionData {
        topic: "shop/orders".to_owned(),
        log_start_offset: 8,
        next_offset: 10,
        high_watermark: 10,
        batches: batch.bytes().clone(),
        ..v1::PartitionData::default()
    })
}

#[tokio::test]
async fn offset_0_of_a_failed_lookup_is_not_resumed() {
    for reason in ["PARTITION_OFFLINE", "NOT_LEADER"] {
        let mut member = member();
        receive(&mut member, assignment(1, &[(0, 0)]));
        receive(&mut member, read_error(reason));
        assert!(commands(&mut member).is_empty(), "{reason}");
        assert_eq!(member.needs_new_stream, reason == "NOT_LEADER");
        assert!(reopen(&mut member).is_empty(), "{reason}");
    }
}

#[tokio::test]
async fn offset_0_is_resumed_once_it_was_read() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 0)]));
    receive(&mut member, data(0, 0));
    assert_eq!(reopen(&mut member), [0]);
}

#[tokio::test]
async fn a_recreated_topic_does_not_inherit_the_position() {
    let mut member = processing(Some(MINUTE));
    receive(&mut member, data(0, 6));
    receive(&mut member, recreated());
    receive(&mut member, data(0, 0));
    let assigned = GroupEvent::Assigned(partitions(&[0]));
    assert_eq!(next_event(&mut member), Some(assigned));
    assert_eq!(first_offset(next_event(&mut member)), 0);
    member.leave();
    assert_eq!(requests(&mut member), ["leaves"]);
}

#[tokio::test]
async fn a_record_of_a_deleted_topic_is_not_committed_in_its_successor() {
    let mut member = processing(None);
    receive(&mut member, recreated());
    receive(&mut member, data(0, 0));
    while next_event(&mut member).is_some() {}
    let partition = partitions(&[0]).remove(0);
    assert!(member.begin_commit_of(partition, 6).is_err());
}

#[tokio::test]
async fn committing_the_record_that_failed_its_handler_skips_it() {
    let mut member = processing(Some(MINUTE));
    member.repeat_current(5);
    let partition = partitions(&[0]).remove(0);
    member.begin_commit_of(partition, 6).unwrap();
    assert_eq!(reopen(&mut member), [6]);
}

#[tokio::test]
async fn a_commit_survives_a_stream_that_resumes_at_the_committed_offset() {
    let mut member = processing(None);
    let partition = partitions(&[0]).remove(0);
    member.begin_commit_of(partition, 6).unwrap();
    assert_eq!(requests(&mut member), ["commits 0:6"]);
    reopen(&mut member);
    receive(&mut member, assignment(1, &[(0, 5)]));
    assert_eq!(requests(&mut member), ["commits 0:6"]);
    assert!(member.poll_commit().is_none());
}

#[tokio::test]
async fn a_seek_survives_a_stream_that_resumes_at_the_committed_offset() {
    let mut member = processing(None);
    let partition = partitions(&[0]).remove(0);
    member.begin_seek(partition.clone(), Position::Offset(2));
    reopen(&mut member);
    receive(&mut member, assignment(1, &[(0, 5)]));
    assert!(member.poll_seek(&partition).is_none());
    assert!(requests(&mut member)[0].contains("Offset(2)"));
}

#[tokio::test]
async fn a_seek_fails_if_its_partition_is_lost() {
    let mut member = processing(None);
    let partition = partitions(&[0]).remove(0);
    member.begin_seek(partition.clone(), Position::Offset(2));
    member.lose_partitions("the session has expired");
    assert!(matches!(member.poll_seek(&partition), Some(Err(_))));
}

#[tokio::test]
async fn a_revoked_partition_is_held_while_its_commit_is_retried() {
    let mut member = processing(None);
    receive(&mut member, assignment(2, &[]));
    next_event(&mut member);
    member.finish_current();
    member.begin_commit();
    assert_eq!(requests(&mut member), ["commits 0:6"]);
    let later = Instant::now() + MINUTE;
    member.on_message(commit_to_retry(), later).unwrap();
    assert!(requests(&mut member).is_empty());
    member.take_requests(later + MINUTE);
    assert!(member.poll_commit().is_none());
}

#[tokio::test]
async fn records_below_the_log_start_are_not_delivered() {
    let mut member = processing(None);
    receive(&mut member, partly_deleted());
    assert_eq!(first_offset(next_event(&mut member)), 8);
}

/// A pause seeks back to the read position. If that position were below the log start, the broker
/// would reject the seek, and would do so again on each new stream.
#[tokio::test]
async fn a_pause_does_not_seek_below_the_log_start() {
    let mut member = processing(None);
    member.set_paused(partitions(&[0]));
    receive(&mut member, partly_deleted());
    let sent = requests(&mut member);
    assert!(sent.last().unwrap().contains("Offset(8)"), "{sent:?}");
}
