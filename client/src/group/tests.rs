//! Tests of the member state machine without a broker: the requests it sends in response to each
//! message.

mod failures;
mod positions;
mod progress;

use std::time::Duration;

use bytes::Bytes;
use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as RequestMessage;
use headwater_proto::v1::consume_response::Message as ResponseMessage;
use headwater_record::{Batch, BatchBuilder, Compression, LeaderEpoch, Offset, Record};
use tokio::time::Instant;

use super::member::{Member, MemberSettings};
use super::reader::{ReadEvent, ReadResult, ReaderCommand};
use super::{GroupEvent, GroupPartition};
use crate::consumer::ConsumerBatch;
use crate::record::{ConsumerRecord, Position};

const MINUTE: Duration = Duration::from_secs(60);

fn member() -> Member {
    member_with(Some(Duration::from_secs(5)))
}

fn member_with(auto_commit: Option<Duration>) -> Member {
    let settings = MemberSettings {
        auto_commit,
        rebalance_timeout: MINUTE,
        processing_max: 5 * MINUTE,
        decoded_bytes_max: 1 << 20,
    };
    let mut member = Member::new(v1::ConsumeOpen::default(), settings);
    member.open_request();
    let opened = v1::ConsumeOpened {
        member_id: "m".to_owned(),
        heartbeat_interval_ms: 3_000,
        ..v1::ConsumeOpened::default()
    };
    receive(&mut member, ResponseMessage::Opened(opened));
    member
}

fn receive(member: &mut Member, message: ResponseMessage) {
    member
        .on_message(message, Instant::now())
        .expect("the message is valid");
}

fn assignment(epoch: i64, partitions: &[(i32, i64)]) -> ResponseMessage {
    let partitions = partitions
        .iter()
        .map(|(partition, next_offset)| v1::AssignedPartition {
            topic: "shop/orders".to_owned(),
            partition: *partition,
            next_offset: *next_offset,
            ..v1::AssignedPartition::default()
        });
    ResponseMessage::Assignment(v1::ConsumeAssignment {
        epoch,
        partitions: partitions.collect(),
    })
}

fn data(partition: i32, offset: u64) -> ResponseMessage {
    let mut builder = BatchBuilder::new(Compression::None);
    let value = Some(Bytes::from_static(b"x"));
    let record = Record {
        value,
        ..Record::default()
    };
    builder.push(&record).expect("it is small");
    let batch = builder.build().expect("it is not empty");
    let batch = batch.stamped(Offset::new(offset), LeaderEpoch(0));
    ResponseMessage::Data(v1::PartitionData {
        topic: "shop/orders".to_owned(),
        partition,
        next_offset: offset as i64 + 1,
        high_watermark: 100,
        batches: batch.bytes().clone(),
        ..v1::PartitionData::default()
    })
}

/// Summarizes the member's pending requests, except for flow-control credit.
fn requests(member: &mut Member) -> Vec<String> {
    member
        .take_requests(Instant::now())
        .into_iter()
        .filter_map(|request| match request.message? {
            RequestMessage::Heartbeat(heartbeat) => Some(format!("follows {}", heartbeat.epoch)),
            RequestMessage::Commit(commit) => {
                let offsets = commit
                    .offsets
                    .iter()
                    .map(|offset| format!(" {}:{}", offset.partition, offset.offset));
                Some(format!("commits{}", offsets.collect::<String>()))
            }
            RequestMessage::Leave(_) => Some("leaves".to_owned()),
            RequestMessage::Credit(_) => None,
            other => Some(format!("{other:?}")),
        })
        .collect()
}

fn committed(partition: i32) -> ResponseMessage {
    let offset = v1::CommittedOffset {
        topic: "shop/orders".to_owned(),
        partition,
        error: None,
    };
    ResponseMessage::Committed(v1::ConsumeCommitted {
        request_seq: 0,
        offsets: vec![offset],
    })
}

fn commit_to_retry() -> ResponseMessage {
    let ResponseMessage::Committed(mut response) = committed(0) else {
        unreachable!("it is a commit's response");
    };
    response.offsets[0].error = Some(v1::Error {
        retriable: true,
        ..v1::Error::default()
    });
    ResponseMessage::Committed(response)
}

fn read_error(reason: &str) -> ResponseMessage {
    ResponseMessage::Data(v1::PartitionData {
        topic: "shop/orders".to_owned(),
        error: Some(v1::Error {
            reason: reason.to_owned(),
            ..v1::Error::default()
        }),
        ..v1::PartitionData::default()
    })
}

fn next_event(member: &mut Member) -> Option<GroupEvent> {
    member.finish_current();
    member
        .poll_event()
        .map(|event| event.expect("nothing is wrong"))
}

fn partitions(numbers: &[u32]) -> Vec<GroupPartition> {
    let partition = |partition: &u32| GroupPartition {
        topic: "shop/orders".into(),
        partition: *partition,
    };
    numbers.iter().map(partition).collect()
}

fn first_offset(event: Option<GroupEvent>) -> u64 {
    match event {
        Some(GroupEvent::Batch(batch)) => batch.records[0].offset,
        other => panic!("no batch: {other:?}"),
    }
}

#[tokio::test]
async fn revoked_partition_is_released_after_processing_and_commit() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5), (1, 0)]));
    assert_eq!(requests(&mut member), ["follows 1"], "nothing was revoked");
    let assigned = next_event(&mut member);
    assert_eq!(assigned, Some(GroupEvent::Assigned(partitions(&[0, 1]))));
    receive(&mut member, data(0, 5));
    receive(&mut member, data(0, 6));
    assert_eq!(first_offset(next_event(&mut member)), 5);
    receive(&mut member, assignment(2, &[(1, 0)]));
    assert!(
        requests(&mut member).is_empty(),
        "the application is still processing"
    );
    let revoked = next_event(&mut member);
    assert_eq!(revoked, Some(GroupEvent::Revoked(partitions(&[0]))));
    assert!(
        requests(&mut member).is_empty(),
        "the application may commit more"
    );
    assert_eq!(
        next_event(&mut member),
        None,
        "undelivered records are left to the next owner"
    );
    assert_eq!(requests(&mut member), ["commits 0:6"]);
    assert!(requests(&mut member).is_empty());
    receive(&mut member, committed(0));
    assert_eq!(requests(&mut member), ["follows 2"]);
    assert_eq!(member.assignment(), partitions(&[1]));
}

#[tokio::test]
async fn commits_of_a_busy_partition_do_not_delay_the_release_of_another() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5), (1, 0)]));
    requests(&mut member);
    next_event(&mut member);
    receive(&mut member, data(0, 5));
    next_event(&mut member);
    receive(&mut member, assignment(2, &[(1, 0)]));
    while next_event(&mut member).is_some() {}
    assert_eq!(requests(&mut member), ["commits 0:6"]);
    receive(&mut member, data(1, 0));
    while next_event(&mut member).is_some() {}
    assert!(requests(&mut member).is_empty());
    receive(&mut member, committed(0));
    assert_eq!(requests(&mut member), ["commits 1:1", "follows 2"]);
}

#[tokio::test]
async fn new_stream_resumes_after_the_last_delivered_record() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5)]));
    requests(&mut member);
    receive(&mut member, data(0, 5));
    receive(&mut member, data(0, 6));
    next_event(&mut member);
    assert_eq!(first_offset(next_event(&mut member)), 5);
    let Some(RequestMessage::Open(open)) = member.open_request().message else {
        panic!("the first request is not Open");
    };
    assert_eq!(
        (
            open.member_id.as_str(),
            open.epoch,
            open.positions[0].offset
        ),
        ("m", 1, 6)
    );
    receive(&mut member, assignment(1, &[(0, 6)]));
    receive(&mut member, data(0, 6));
    assert_eq!(first_offset(next_event(&mut member)), 6);
    // Another member owned the partition in the meantime and has advanced.
    member.open_request();
    receive(&mut member, assignment(3, &[(0, 40)]));
    receive(&mut member, data(0, 40));
    assert_eq!(first_offset(next_event(&mut member)), 40);
    member.leave();
    assert_eq!(
        requests(&mut member),
        ["leaves"],
        "what others have processed is not committed back"
    );
}

#[tokio::test]
async fn idle_member_leaves_and_rejoins_on_the_next_poll() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5)]));
    requests(&mut member);
    next_event(&mut member);
    let later = Instant::now() + 6 * MINUTE;
    let sent = member.take_requests(later);
    assert!(matches!(
        sent.last().unwrap().message,
        Some(RequestMessage::Leave(_))
    ));
    assert!(!member.wants_stream());
    assert_eq!(
        next_event(&mut member),
        Some(GroupEvent::Lost(partitions(&[0])))
    );
    assert!(member.wants_stream());
}

/// Returns an assignment of one partition whose leader is not the coordinator. If `next_offset` is
/// `None`, the group has no committed offset and starts at the end of the partition.
fn remote_assignment(epoch: i64, partition: i32, next_offset: Option<i64>) -> ResponseMessage {
    let latest = v1::Position::from(Position::Latest);
    let partition = v1::AssignedPartition {
        topic: "shop/orders".to_owned(),
        partition,
        next_offset: next_offset.unwrap_or(-1),
        leader_address: Some("b:7650".to_owned()),
        start: next_offset.is_none().then_some(latest),
        ..v1::AssignedPartition::default()
    };
    ResponseMessage::Assignment(v1::ConsumeAssignment {
        epoch,
        partitions: vec![partition],
    })
}

fn deliver(member: &mut Member, command_id: u64, event: ReadEvent) {
    let partition = partitions(&[0]).remove(0);
    member.on_remote_result(ReadResult {
        command_id,
        partition,
        event,
    });
}

fn batch(offset: u64) -> ReadEvent {
    let record = ConsumerRecord::new("shop/orders".into(), 0, offset, Record::default());
    ReadEvent::Batch(ConsumerBatch {
        topic: "shop/orders".into(),
        partition: 0,
        records: vec![record],
        next_offset: offset + 1,
        high_watermark: 100,
    })
}

/// Summarizes the pending commands for the reader.
fn commands(member: &mut Member) -> Vec<String> {
    let pending = member.take_commands().into_iter();
    let describe = |command| match command {
        ReaderCommand::Read {
            id: number,
            position,
            ..
        } => format!("{number}: from {position:?}"),
        ReaderCommand::Stop(_) => "leave".to_owned(),
    };
    pending.map(describe).collect()
}

#[tokio::test]
async fn start_offset_of_a_remote_partition_is_committed_immediately() {
    let mut member = member();
    receive(&mut member, remote_assignment(1, 0, None));
    assert_eq!(commands(&mut member), ["1: from Latest"]);
    assert_eq!(requests(&mut member), ["follows 1"]);
    deliver(&mut member, 1, ReadEvent::Started(40));
    assert_eq!(requests(&mut member), ["commits 0:40"]);
    receive(&mut member, committed(0));
    deliver(&mut member, 1, batch(40));
    assert!(!member.can_accept_batch(), "one batch waits");
    next_event(&mut member);
    assert_eq!(first_offset(next_event(&mut member)), 40);
    // The next stream resumes after that record.
    let Some(RequestMessage::Open(open)) = member.open_request().message else {
        panic!("the first request is not Open");
    };
    assert_eq!(open.positions[0].offset, 41);
    receive(&mut member, remote_assignment(1, 0, Some(41)));
    assert_eq!(commands(&mut member), ["2: from Offset(41)"]);
    deliver(&mut member, 1, batch(41));
    assert!(
        member.can_accept_batch(),
        "a batch from the previous reader is dropped"
    );
}

#[tokio::test]
async fn partition_follows_its_new_leader_and_can_pause_and_seek_there() {
    let mut member = member();
    receive(&mut member, assignment(1, &[(0, 5)]));
    next_event(&mut member);
    receive(&mut member, data(0, 5));
    receive(&mut member, data(0, 6));
    assert_eq!(first_offset(next_event(&mut member)), 5);
    let moved = v1::PartitionData {
        topic: "shop/orders".to_owned(),
        error: Some(v1::Error {
            reason: "NOT_LEADER".to_owned(),
            ..v1::Error::default()
        }),
        ..v1::PartitionData::default()
    };
    receive(&mut member, ResponseMessage::Data(moved));
    assert_eq!(commands(&mut member), ["1: from Offset(6)"]);
    member.set_paused(partitions(&[0]));
    member.set_paused(Vec::new());
    assert_eq!(commands(&mut member), ["leave", "2: from Offset(6)"]);
    member.begin_seek(partitions(&[0]).remove(0), Position::Earliest);
    assert_eq!(commands(&mut member), ["3: from Earliest"]);
    deliver(&mut member, 2, batch(6));
    deliver(&mut member, 3, ReadEvent::Started(2));
    deliver(&mut member, 3, batch(2));
    assert_eq!(first_offset(next_event(&mut member)), 2);
}

fn filler(offsets: std::ops::Range<u64>) -> ResponseMessage {
    let range = Offset::new(offsets.start)..Offset::new(offsets.end);
    ResponseMessage::Data(v1::PartitionData {
        topic: "shop/orders".to_owned(),
        next_offset: offsets.end as i64,
        batches: Batch::filler(range, LeaderEpoch(0), None).bytes().clone(),
        ..v1::PartitionData::default()
    })
}

#[tokio::test]
async fn a_filler_is_committed_only_if_the_records_before_it_are_processed() {
    for (marked, expected) in [(6, "commits 0:90"), (5, "commits 0:5")] {
        let mut member = member();
        receive(&mut member, assignment(1, &[(0, 0)]));
        requests(&mut member);
        next_event(&mut member);
        receive(&mut member, data(0, 5));
        assert_eq!(first_offset(next_event(&mut member)), 5);
        member.mark_processed(&partitions(&[0])[0], marked);
        receive(&mut member, filler(6..90));
        assert_eq!(next_event(&mut member), None);
        member.begin_commit();
        assert_eq!(requests(&mut member), [expected]);
    }
}

#[tokio::test]
async fn a_filler_at_the_end_of_a_remote_partition_is_committed() {
    let mut member = member();
    receive(&mut member, remote_assignment(1, 0, Some(5)));
    requests(&mut member);
    next_event(&mut member);
    let gap = ConsumerBatch {
        topic: "shop/orders".into(),
        partition: 0,
        records: Vec::new(),
        next_offset: 90,
        high_watermark: 90,
    };
    deliver(&mut member, 1, ReadEvent::Batch(gap));
    assert_eq!(next_event(&mut member), None);
    member.begin_commit();
    assert_eq!(requests(&mut member), ["commits 0:90"]);
}
