//! Tests of the RPC `Poll`, with which a group member consumes through unary calls.

use std::time::Duration;

use headwater_wait::Wait;

use super::produce_records::grow;
use super::*;

direct_and_forwarded!(
    a_repeated_poll_skips_nothing_and_only_the_next_one_commits,
    a_lost_first_response_does_not_move_the_latest_start,
    a_waiting_poll_ends_with_a_record_or_a_new_assignment,
    a_member_that_stops_polling_is_replaced_and_warned,
    a_busy_partition_starves_no_other,
    only_delivered_records_are_counted,
    stored_batches_come_with_the_position_of_the_read,
    deleted_records_and_topics_are_warnings,
    bad_polls_name_the_field_and_the_remedy,
    a_failed_first_poll_leaves_no_member_and_a_shared_id_is_reported,
);

const WAIT: Wait = Wait::up_to(Duration::from_secs(60));

/// A group member, represented by the request that it will send next.
#[derive(Clone)]
struct Member(v1::PollRequest);

impl Member {
    fn new(member_id: &str) -> Member {
        Member(message!(PollRequest {
            group: "billing",
            topics: ["orders".to_owned()],
            member_id,
            max_wait_ms: 0
        }))
    }

    /// Polls without updating the member's state, as if the response were lost.
    async fn peek(&self, harness: &Harness) -> Result<v1::PollResponse, Status> {
        Ok(harness
            .consumer
            .clone()
            .poll(self.0.clone())
            .await?
            .into_inner())
    }

    async fn poll(&mut self, harness: &Harness) -> v1::PollResponse {
        let response = self.peek(harness).await.unwrap();
        self.0.cursor = response.cursor.clone();
        response
    }

    async fn values(&mut self, harness: &Harness) -> Vec<String> {
        values(&self.poll(harness).await)
    }

    async fn leave(mut self, harness: &Harness) {
        self.0.leave = true;
        assert!(self.poll(harness).await.cursor.is_empty());
    }
}

fn values(response: &v1::PollResponse) -> Vec<String> {
    let records = response.partitions.iter().flat_map(|it| &it.records);
    records
        .map(|it| String::from_utf8(it.value().to_vec()).unwrap())
        .collect()
}

fn warnings(response: &v1::PollResponse) -> Vec<&str> {
    response.warnings.iter().map(|it| &*it.reason).collect()
}

async fn a_repeated_poll_skips_nothing_and_only_the_next_one_commits(mut harness: Harness) {
    harness.create("orders", 1).await;
    harness
        .produce("orders", 0, &["a", "b", "c", "d", "e"])
        .await;
    let mut member = Member::new("one");
    member.0.max_records = 2;
    for expected in [["a", "b"], ["c", "d"]] {
        assert_eq!(values(&member.peek(&harness).await.unwrap()), expected);
        assert_eq!(member.values(&harness).await, expected);
    }
    let harness = harness.restart(&[]).await;
    // Act as a member that crashed before it had processed the second response. It must receive
    // those records again.
    let mut restarted = Member::new("one");
    assert_eq!(restarted.values(&harness).await, ["c", "d", "e"]);
    restarted.leave(&harness).await;
    let response = Member::new("two").poll(&harness).await;
    assert!(response.partitions.is_empty());
    assert_eq!(response.assignment[0].partitions, [0]);
}

async fn fetched_count(harness: &Harness) -> f64 {
    let mut count = 0.0;
    for broker in std::iter::once(harness).chain(harness.leader.as_deref()) {
        count += broker.metric("headwater_fetched_records_total").await;
    }
    count
}

async fn only_delivered_records_are_counted(mut harness: Harness) {
    harness.create("orders", 2).await;
    for partition in 0..2 {
        harness.produce("orders", partition, &["x"; 1000]).await;
    }
    let mut member = Member::new("one");
    member.0.max_records = 7;
    for _ in 0..3 {
        assert_eq!(member.values(&harness).await.len(), 7);
    }
    assert_eq!(fetched_count(&harness).await, 21.0);

    let rest = harness.fetch("orders", 0, offset(990)).await.unwrap();
    assert_eq!(rest.records.len(), 10);
    assert_eq!(fetched_count(&harness).await, 31.0);
}

async fn stored_batches_come_with_the_position_of_the_read(mut harness: Harness) {
    harness.create("orders", 1).await;
    harness.produce("orders", 0, &["a", "b", "c"]).await;
    harness.produce("orders", 0, &["d"]).await;
    let mut member = Member::new("one");
    member.0.max_records = 1;
    assert_eq!(member.values(&harness).await, ["a"]);

    member.0.encoding = v1::Encoding::Batches.into();
    let response = member.poll(&harness).await;
    assert_eq!(response.first_offsets, [1]);
    let batches = headwater_record::headers(&response.partitions[0].batches);
    assert_eq!(Vec::from_iter(batches.map(|it| it.record_count)), [3, 1]);
    assert_eq!(member.poll(&harness).await.partitions, []);
    member.leave(&harness).await;
    assert_eq!(Member::new("two").values(&harness).await, [""; 0]);
}

async fn a_lost_first_response_does_not_move_the_latest_start(mut harness: Harness) {
    harness.create("orders", 1).await;
    harness.produce("orders", 0, &["old"]).await;
    let mut member = Member::new("one");
    member.0.start = Some(position(v1::position::Position::Bound(
        v1::Bound::Latest.into(),
    )));
    assert!(member.peek(&harness).await.unwrap().partitions.is_empty());
    harness.produce("orders", 0, &["new"]).await;
    assert_eq!(member.values(&harness).await, ["new"]);
    grow(&mut harness, 2).await;
    harness.produce("orders", 1, &["added"]).await;
    let mut read = async || Some(member.values(&harness).await).filter(|it| !it.is_empty());
    assert_eq!(
        WAIT.until("the new partition is read", &mut read).await,
        ["added"]
    );
}

async fn a_waiting_poll_ends_with_a_record_or_a_new_assignment(mut harness: Harness) {
    harness.create("orders", 2).await;
    let mut first = Member::new("one");
    let mut second = Member::new("two");
    first.0.max_wait_ms = Some(60_000);
    first.poll(&harness).await;
    let mut producer = harness.producer.clone();
    let request = message!(ProduceRecordsRequest {
        topic: "orders",
        records: [record("a")]
    });
    let (read, _) = tokio::join!(first.values(&harness), producer.produce_records(request));
    assert_eq!(read, ["a"]);

    let (revoked, joined) = tokio::join!(first.poll(&harness), second.poll(&harness));
    assert_eq!(revoked.assignment[0].partitions.len(), 1);
    assert_eq!(joined.assignment, []);
    first.0.max_wait_ms = Some(0);
    first.poll(&harness).await;
    let granted = second.poll(&harness).await;
    assert_ne!(granted.assignment[0], revoked.assignment[0]);
    assert!(granted.partitions.is_empty(), "{granted:?}");
}

async fn a_member_that_stops_polling_is_replaced_and_warned(mut harness: Harness) {
    harness.create("orders", 1).await;
    harness.produce("orders", 0, &["a"]).await;
    let mut slow = Member::new("slow");
    let mut other = Member::new("other");
    slow.0.processing_timeout_ms = 1_000;
    assert_eq!(slow.values(&harness).await, ["a"]);
    let mut read = async || Some(other.values(&harness).await).filter(|it| !it.is_empty());
    assert_eq!(WAIT.until("the partition moves", &mut read).await, ["a"]);
    assert_eq!(warnings(&slow.poll(&harness).await), ["UNKNOWN_MEMBER"]);
}

async fn a_busy_partition_starves_no_other(mut harness: Harness) {
    harness.create("orders", 3).await;
    for (partition, value) in (0..).zip(["a", "b", "c"]) {
        harness.produce("orders", partition, &[value; 10]).await;
    }
    let mut member = Member::new("one");
    member.0.max_records = 1;
    for expected in ["a", "b", "c", "a"] {
        assert_eq!(member.values(&harness).await, [expected]);
    }
}

async fn deleted_records_and_topics_are_warnings(mut harness: Harness) {
    harness.create("orders", 1).await;
    let mut member = Member::new("one");
    member.poll(&harness).await;
    harness.produce("orders", 0, &["a", "b"]).await;
    let partitions = [message!(DeleteRecordsPartition { before_offset: 1 })];
    let request = message!(DeleteRecordsRequest {
        topic: "orders",
        partitions
    });
    harness.topics.delete_records(request).await.unwrap();
    assert_eq!(
        warnings(&member.poll(&harness).await),
        ["OFFSET_OUT_OF_RANGE"]
    );
    assert_eq!(member.values(&harness).await, ["b"]);
    harness
        .topics
        .delete_topic(message!(DeleteTopicRequest { name: "orders" }))
        .await
        .unwrap();
    assert!(warnings(&member.poll(&harness).await).contains(&"TOPIC_NOT_FOUND"));
}

async fn bad_polls_name_the_field_and_the_remedy(mut harness: Harness) {
    harness.create("orders", 1).await;
    let mut valid = Member::new("");
    valid.poll(&harness).await;
    type Change = fn(&mut v1::PollRequest);
    let cases: [(Change, &str); 7] = [
        (
            |it| it.group = "audit".to_owned(),
            "cursor: it belongs to another group",
        ),
        (
            |it| it.cursor.truncate(9),
            "cursor: it is not from a response",
        ),
        (|it| it.topics.clear(), "topics: at least one"),
        (|it| it.max_records = -1, "max_records: -1 is negative"),
        (
            |it| it.processing_timeout_ms = 30,
            "30 is not in the range 1000 to 1800000",
        ),
        (
            |it| (it.cursor, it.leave) = (Bytes::new(), true),
            "leave: it needs",
        ),
        (
            |it| (it.cursor, it.topics) = (Bytes::new(), vec!["oders".to_owned()]),
            "did you mean default/orders",
        ),
    ];
    for (change, expected) in cases {
        let mut member = valid.clone();
        change(&mut member.0);
        let status = member.peek(&harness).await.unwrap_err();
        assert!(status.message().contains(expected), "{status}");
    }
}

async fn a_failed_first_poll_leaves_no_member_and_a_shared_id_is_reported(mut harness: Harness) {
    harness.create("orders", 1).await;
    harness.produce("orders", 0, &["a"]).await;
    let mut failing = Member::new("");
    failing.0.start = Some(offset(5));
    let status = failing.peek(&harness).await.unwrap_err();
    assert_eq!(reason(&status), "OFFSET_OUT_OF_RANGE");
    let mut member = Member::new("one");
    assert_eq!(member.values(&harness).await, ["a"]);
    Member::new("one").poll(&harness).await;
    assert_eq!(warnings(&member.poll(&harness).await), ["MEMBER_REPLACED"]);
}
