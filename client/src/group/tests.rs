//! Tests of the member state machine without a broker: the requests it sends in response to each
//! message.

use std::time::Duration;

use bytes::Bytes;
use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as RequestMessage;
use headwater_proto::v1::consume_response::Message as ResponseMessage;
use headwater_record::{BatchBuilder, Compression, LeaderEpoch, Offset, Record};
use tokio::time::Instant;

use super::member::{Limits, Member};
use super::reader::{Arrival, Order, What};
use super::{GroupEvent, GroupPartition};
use crate::consumer::ConsumerBatch;
use crate::record::{ConsumerRecord, Position};

const MINUTE: Duration = Duration::from_secs(60);

fn member() -> Member {
    let limits = Limits {
        auto_commit: Some(Duration::from_secs(5)),
        processing_max: 5 * MINUTE,
        decoded_bytes_max: 1 << 20,
    };
    let mut member = Member::new(v1::ConsumeOpen::default(), limits);
    member.begin();
    let opened = v1::ConsumeOpened {
        member_id: "m".to_owned(),
        heartbeat_interval_ms: 3_000,
        ..v1::ConsumeOpened::default()
    };
    hear(&mut member, ResponseMessage::Opened(opened));
    member
}

fn hear(member: &mut Member, message: ResponseMessage) {
    member
        .hear(message, Instant::now())
        .expect("it makes sense");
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

/// Summarizes the member's pending requests, except credit.
fn say(member: &mut Member) -> Vec<String> {
    let said = member.say(Instant::now()).into_iter();
    let said = said.filter_map(|request| match request.message? {
        RequestMessage::Heartbeat(heartbeat) => Some(format!("follows {}", heartbeat.epoch)),
        RequestMessage::Commit(commit) => {
            let offsets = commit.offsets.iter();
            let offsets = offsets.map(|offset| format!(" {}:{}", offset.partition, offset.offset));
            Some(format!("commits{}", offsets.collect::<String>()))
        }
        RequestMessage::Leave(_) => Some("leaves".to_owned()),
        RequestMessage::Credit(_) => None,
        other => Some(format!("{other:?}")),
    });
    said.collect()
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

fn next(member: &mut Member) -> Option<GroupEvent> {
    member.processed();
    member.next().map(|event| event.expect("nothing is wrong"))
}

fn partitions(numbers: &[u32]) -> Vec<GroupPartition> {
    let partition = |partition: &u32| GroupPartition {
        topic: "shop/orders".into(),
        partition: *partition,
    };
    numbers.iter().map(partition).collect()
}

fn offset(event: Option<GroupEvent>) -> u64 {
    match event {
        Some(GroupEvent::Batch(batch)) => batch.records[0].offset,
        other => panic!("no batch: {other:?}"),
    }
}

#[tokio::test]
async fn a_partition_is_given_up_once_its_records_are_processed_and_committed() {
    let mut member = member();
    hear(&mut member, assignment(1, &[(0, 5), (1, 0)]));
    assert_eq!(say(&mut member), ["follows 1"], "nothing was taken away");
    let assigned = next(&mut member);
    assert_eq!(assigned, Some(GroupEvent::Assigned(partitions(&[0, 1]))));
    hear(&mut member, data(0, 5));
    hear(&mut member, data(0, 6));
    assert_eq!(offset(next(&mut member)), 5);
    hear(&mut member, assignment(2, &[(1, 0)]));
    assert!(
        say(&mut member).is_empty(),
        "the application is still processing"
    );
    let revoked = next(&mut member);
    assert_eq!(revoked, Some(GroupEvent::Revoked(partitions(&[0]))));
    assert!(
        say(&mut member).is_empty(),
        "the application may commit more"
    );
    assert_eq!(
        next(&mut member),
        None,
        "undelivered records are left to the next owner"
    );
    assert_eq!(say(&mut member), ["commits 0:6"]);
    assert!(say(&mut member).is_empty());
    hear(&mut member, committed(0));
    assert_eq!(say(&mut member), ["follows 2"]);
    assert_eq!(member.reads(), partitions(&[1]));
}

#[tokio::test]
async fn a_stream_that_breaks_goes_on_behind_what_the_application_has() {
    let mut member = member();
    hear(&mut member, assignment(1, &[(0, 5)]));
    say(&mut member);
    hear(&mut member, data(0, 5));
    hear(&mut member, data(0, 6));
    next(&mut member);
    assert_eq!(offset(next(&mut member)), 5);
    let Some(RequestMessage::Open(open)) = member.begin().message else {
        panic!("a stream begins with something else");
    };
    assert_eq!(
        (
            open.member_id.as_str(),
            open.epoch,
            open.positions[0].offset
        ),
        ("m", 1, 6)
    );
    hear(&mut member, assignment(1, &[(0, 6)]));
    hear(&mut member, data(0, 6));
    assert_eq!(offset(next(&mut member)), 6);
    // Another member owned the partition in the meantime and has advanced.
    member.begin();
    hear(&mut member, assignment(3, &[(0, 40)]));
    hear(&mut member, data(0, 40));
    assert_eq!(offset(next(&mut member)), 40);
    member.leave();
    assert_eq!(
        say(&mut member),
        ["leaves"],
        "what others have processed is not committed back"
    );
}

#[tokio::test]
async fn a_member_leaves_if_the_application_takes_nothing_and_comes_back_with_it() {
    let mut member = member();
    hear(&mut member, assignment(1, &[(0, 5)]));
    say(&mut member);
    next(&mut member);
    let later = Instant::now() + 6 * MINUTE;
    let said = member.say(later);
    assert!(matches!(
        said.last().unwrap().message,
        Some(RequestMessage::Leave(_))
    ));
    assert!(!member.wants_stream());
    assert_eq!(next(&mut member), Some(GroupEvent::Lost(partitions(&[0]))));
    assert!(member.wants_stream());
}

/// An assignment of a partition with a remote leader. Without an offset, the group starts at the
/// end.
fn led_elsewhere(epoch: i64, partition: i32, next_offset: Option<i64>) -> ResponseMessage {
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

fn arrive(member: &mut Member, number: u64, what: What) {
    let partition = partitions(&[0]).remove(0);
    member.arrive(Arrival {
        number,
        partition,
        what,
    });
}

fn batch(offset: u64) -> What {
    let record = ConsumerRecord::new("shop/orders".into(), 0, offset, Record::default());
    What::Batch(ConsumerBatch {
        topic: "shop/orders".into(),
        partition: 0,
        records: vec![record],
        next_offset: offset + 1,
        high_watermark: 100,
    })
}

/// Summarizes the pending commands for the reader.
fn orders(member: &mut Member) -> Vec<String> {
    let orders = member.orders().into_iter();
    let order = |order| match order {
        Order::Read {
            number, position, ..
        } => format!("{number}: from {position:?}"),
        Order::Leave(_) => "leave".to_owned(),
    };
    orders.map(order).collect()
}

#[tokio::test]
async fn where_the_group_begins_at_another_leader_is_committed_at_once() {
    let mut member = member();
    hear(&mut member, led_elsewhere(1, 0, None));
    assert_eq!(orders(&mut member), ["1: from Latest"]);
    assert_eq!(say(&mut member), ["follows 1"]);
    arrive(&mut member, 1, What::Began(40));
    assert_eq!(say(&mut member), ["commits 0:40"]);
    hear(&mut member, committed(0));
    arrive(&mut member, 1, batch(40));
    assert!(!member.has_room(), "one batch waits");
    next(&mut member);
    assert_eq!(offset(next(&mut member)), 40);
    // The next stream resumes after that record.
    let Some(RequestMessage::Open(open)) = member.begin().message else {
        panic!("a stream begins with something else");
    };
    assert_eq!(open.positions[0].offset, 41);
    hear(&mut member, led_elsewhere(1, 0, Some(41)));
    assert_eq!(orders(&mut member), ["2: from Offset(41)"]);
    arrive(&mut member, 1, batch(41));
    assert!(
        member.has_room(),
        "a batch from the previous reader is dropped"
    );
}

#[tokio::test]
async fn a_partition_goes_on_at_its_new_leader_rests_and_is_sought_there() {
    let mut member = member();
    hear(&mut member, assignment(1, &[(0, 5)]));
    next(&mut member);
    hear(&mut member, data(0, 5));
    hear(&mut member, data(0, 6));
    assert_eq!(offset(next(&mut member)), 5);
    let moved = v1::PartitionData {
        topic: "shop/orders".to_owned(),
        error: Some(v1::Error {
            reason: "NOT_LEADER".to_owned(),
            ..v1::Error::default()
        }),
        ..v1::PartitionData::default()
    };
    hear(&mut member, ResponseMessage::Data(moved));
    assert_eq!(orders(&mut member), ["1: from Offset(6)"]);
    member.pause(partitions(&[0]));
    member.pause(Vec::new());
    assert_eq!(orders(&mut member), ["leave", "2: from Offset(6)"]);
    member.begin_seek(partitions(&[0]).remove(0), Position::Earliest);
    assert_eq!(orders(&mut member), ["3: from Earliest"]);
    arrive(&mut member, 2, batch(6));
    arrive(&mut member, 3, What::Began(2));
    arrive(&mut member, 3, batch(2));
    assert_eq!(offset(next(&mut member)), 2);
}
