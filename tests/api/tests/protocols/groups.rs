//! Consumer groups.

mod unreadable;

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt as _;
use headwater_api_tests::groups::{Member, open};
use headwater_proto::v1::consume_request::Message as ClientMessage;
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_proto::v1::reset_offsets_request::To;
use tokio::time::timeout;
use tonic::Code;

use super::*;

direct_and_forwarded!(
    a_group_resumes_at_its_committed_offsets_after_a_restart,
    members_share_partitions_and_take_them_over,
    a_returning_member_keeps_its_partitions_and_its_position,
    a_member_pauses_seeks_and_reads_no_more_than_its_credit,
    lag_is_reported_and_offsets_are_reset,
    invalid_group_requests_are_rejected_with_the_reason,
    a_hung_member_loses_its_partitions_and_its_stream,
    a_stream_names_its_missing_topics_and_the_credit_that_it_waits_for,
);

fn latest() -> v1::Position {
    position(v1::position::Position::Bound(v1::Bound::Latest.into()))
}

fn groups(harness: &Harness) -> GroupServiceClient<Channel> {
    GroupServiceClient::new(harness.channel.clone())
}

async fn describe(harness: &Harness, group: &str) -> Result<v1::GetGroupResponse, Status> {
    let request = v1::GetGroupRequest {
        group: group.to_owned(),
        ..Default::default()
    };
    Ok(groups(harness).get_group(request).await?.into_inner())
}

async fn a_group_resumes_at_its_committed_offsets_after_a_restart(mut harness: Harness) {
    harness.create("orders", 2).await;
    harness.produce("orders", 0, &["a", "b"]).await;
    harness.produce("orders", 1, &["c"]).await;
    let mut member = Member::join(&harness, open("billing", &["orders"]))
        .await
        .unwrap();
    member.wait_for_values(3).await;
    assert_eq!(member.values.iter().collect::<BTreeSet<_>>().len(), 3);
    assert!(member.commit().await.is_empty());
    harness.produce("orders", 1, &["d"]).await;
    member.wait_for_values(4).await;
    drop(member);

    let mut harness = harness.restart(&[]).await;
    harness.produce("orders", 0, &["e"]).await;
    // The new member sends no heartbeats while it waits for the first member's session to expire,
    // so it needs a long session timeout.
    let long_wait = v1::ConsumeOpen {
        session_timeout_ms: 300_000,
        ..open("billing", &["orders"])
    };
    let mut member = Member::join(&harness, long_wait).await.unwrap();
    member.wait_for_values(2).await;
    member.values.sort();
    assert_eq!(
        member.values,
        ["d", "e"],
        "uncommitted records are delivered again"
    );
}

async fn members_share_partitions_and_take_them_over(mut harness: Harness) {
    harness.create("orders", 4).await;
    let mut first = Member::join(&harness, open("billing", &["orders"]))
        .await
        .unwrap();
    first
        .receive_until(|member| member.positions.len() == 4)
        .await;
    let mut second = Member::join(&harness, open("billing", &["orders"]))
        .await
        .unwrap();
    first
        .receive_until(|member| member.positions.len() == 2)
        .await;
    second
        .receive_until(|member| member.positions.len() == 2)
        .await;
    assert!(
        first
            .positions
            .keys()
            .all(|partition| !second.positions.contains_key(partition))
    );

    for partition in 0..4 {
        harness.produce("orders", partition, &["x"]).await;
    }
    first.wait_for_values(2).await;
    second.wait_for_values(2).await;
    assert!(second.commit().await.is_empty());
    second.leave().await;
    first
        .receive_until(|member| member.positions.len() == 4)
        .await;
    harness.produce("orders", 0, &["y"]).await;
    first.wait_for_values(3).await;
    assert_eq!(first.values, ["x", "x", "y"], "nothing is read twice");
}

async fn a_returning_member_keeps_its_partitions_and_its_position(mut harness: Harness) {
    harness.create("orders", 1).await;
    harness.produce("orders", 0, &["a", "b"]).await;
    let mut member = Member::join(&harness, open("billing", &["orders"]))
        .await
        .unwrap();
    member.wait_for_values(2).await;
    let (epoch, id) = (member.epoch, member.opened.member_id.clone());
    let mut returned = Member::join(
        &harness,
        v1::ConsumeOpen {
            member_id: id,
            epoch,
            positions: vec![v1::GroupOffset {
                topic: "orders".to_owned(),
                offset: 1,
                ..Default::default()
            }],
            ..open("billing", &["orders"])
        },
    )
    .await
    .unwrap();
    returned.wait_for_values(1).await;
    assert_eq!(returned.values, ["b"]);
    // The earlier connection gets an error with its next message.
    member.send(ClientMessage::Heartbeat(v1::ConsumeHeartbeat { epoch }));
    let status = loop {
        if let Err(status) = member.receive().await.expect("an error comes") {
            break status;
        }
    };
    assert_eq!(reason(&status), "MEMBER_REPLACED");
}

async fn a_member_pauses_seeks_and_reads_no_more_than_its_credit(mut harness: Harness) {
    harness.create("orders", 2).await;
    let open = v1::ConsumeOpen {
        credit_bytes: 1,
        max_bytes: 1,
        ..open("billing", &["orders"])
    };
    let mut member = Member::join(&harness, open).await.unwrap();
    member
        .receive_until(|member| member.positions.len() == 2)
        .await;
    let pause = |partitions: &[i32]| {
        ClientMessage::Pause(v1::ConsumePause {
            partitions: match partitions {
                [] => Vec::new(),
                partitions => vec![v1::TopicPartitions {
                    topic: "orders".to_owned(),
                    partitions: partitions.to_vec(),
                }],
            },
        })
    };
    member.send(pause(&[0]));
    assert!(member.commit().await.is_empty(), "the pause was processed");
    harness.produce("orders", 0, &["a"]).await;
    harness.produce("orders", 1, &["b"]).await;
    harness.produce("orders", 1, &["c"]).await;
    member.wait_for_values(1).await;
    assert!(member.commit().await.is_empty());
    assert_eq!(member.values, ["b"], "the credit allows one message");
    member.send(ClientMessage::Credit(v1::ConsumeCredit { bytes: 1 << 20 }));
    member.wait_for_values(2).await;
    assert_eq!(member.values, ["b", "c"]);
    member.send(pause(&[]));
    member.wait_for_values(3).await;
    let seek = v1::ConsumeSeek {
        topic: "orders".to_owned(),
        partition: 1,
        position: Some(earliest()),
    };
    member.send(ClientMessage::Seek(seek));
    member.wait_for_values(5).await;
    assert_eq!(member.values, ["b", "c", "a", "b", "c"]);
}

async fn lag_is_reported_and_offsets_are_reset(mut harness: Harness) {
    harness.create("orders", 1).await;
    harness.produce("orders", 0, &["a", "b", "c"]).await;
    let missing = describe(&harness, "billing").await.unwrap_err();
    assert_eq!(reason(&missing), "GROUP_NOT_FOUND");
    let mut member = Member::join(&harness, open("billing", &["orders"]))
        .await
        .unwrap();
    member.wait_for_values(3).await;
    let described = describe(&harness, "billing").await.unwrap();
    assert_eq!(described.members.len(), 1);
    let partition = &described.partitions[0];
    assert_eq!(partition.member_id, member.opened.member_id);
    assert_eq!(partition.lag, Some(3));
    assert!(
        partition.lag_ms.is_some_and(|ms| ms < 60_000),
        "{partition:?}"
    );
    assert!(member.commit().await.is_empty());
    let described = describe(&harness, "billing").await.unwrap();
    assert_eq!(
        (described.partitions[0].lag, described.partitions[0].lag_ms),
        (Some(0), Some(0))
    );

    let reset = |to, validate_only| v1::ResetOffsetsRequest {
        group: "billing".to_owned(),
        to: Some(to),
        validate_only,
        ..Default::default()
    };
    let mut client = groups(&harness);
    let busy = client
        .reset_offsets(reset(To::Shift(-1), false))
        .await
        .unwrap_err();
    assert_eq!(reason(&busy), "GROUP_NOT_EMPTY");
    member.leave().await;
    for (to, dry_run, from, to_offset) in [
        (To::Shift(-2), true, 3, 1),
        (To::Shift(-2), false, 3, 1),
        (To::Shift(-2), false, 1, 0),
        (To::Position(latest()), false, 0, 3),
    ] {
        let moved = client
            .reset_offsets(reset(to, dry_run))
            .await
            .unwrap()
            .into_inner();
        let moved = &moved.offsets[0];
        assert_eq!(
            (moved.from_offset, moved.to_offset),
            (Some(from), to_offset)
        );
    }
    let list = client
        .list_groups(v1::ListGroupsRequest::default())
        .await
        .unwrap()
        .into_inner();
    assert_eq!(list.groups.len(), 1);
    assert_eq!(list.groups[0].state(), v1::GroupState::Empty);
    let delete = v1::DeleteGroupRequest {
        group: "billing".to_owned(),
        ..Default::default()
    };
    client.delete_group(delete).await.unwrap();
    assert_eq!(
        describe(&harness, "billing").await.unwrap_err().code(),
        Code::NotFound
    );
}

async fn invalid_group_requests_are_rejected_with_the_reason(mut harness: Harness) {
    harness.create("orders", 1).await;
    harness.create("others", 1).await;
    for (open, expected, words) in [
        (
            open("", &["orders"]),
            "INVALID_FIELD",
            "group's name is empty",
        ),
        (
            open("billing", &[]),
            "INVALID_FIELD",
            "specify topics or a pattern",
        ),
        (open("billing", &["or ders"]), "INVALID_NAME", "topics"),
        (
            v1::ConsumeOpen {
                session_timeout_ms: 5,
                ..open("billing", &["orders"])
            },
            "INVALID_FIELD",
            "session_timeout_ms is 5, out of range; choose 1000 to",
        ),
        (
            v1::ConsumeOpen {
                pattern: "(".to_owned(),
                ..open("billing", &[])
            },
            "INVALID_FIELD",
            "not a regular expression",
        ),
    ] {
        let Err(status) = Member::join(&harness, open).await else {
            panic!("{words}: the request was accepted");
        };
        assert_eq!(reason(&status), expected, "{status:?}");
        assert!(status.message().contains(words), "{}", status.message());
    }
    let mut member = Member::join(&harness, open("billing", &["orders"]))
        .await
        .unwrap();
    member
        .receive_until(|member| member.positions.len() == 1)
        .await;
    let offset = |topic: &str| v1::GroupOffset {
        topic: topic.to_owned(),
        ..Default::default()
    };
    let rejected = member.commit_offsets(vec![offset("others"), offset("gone"), offset("orders")]);
    let reasons = rejected.await.into_iter().map(|error| error.reason);
    assert_eq!(
        reasons.collect::<Vec<_>>(),
        ["NOT_ASSIGNED", "TOPIC_NOT_FOUND"]
    );
    let taken = v1::CommitOffsetsRequest {
        group: "billing".to_owned(),
        offsets: vec![offset("orders")],
        ..Default::default()
    };
    let status = groups(&harness).commit_offsets(taken).await.unwrap_err();
    assert_eq!(reason(&status), "GROUP_NOT_EMPTY");
}

#[tokio::test]
async fn a_single_broker_with_groups_applies_its_new_topic_defaults() {
    let mut harness = Harness::start().await;
    harness.create("orders", 1).await;
    Member::join(&harness, open("billing", &["orders"]))
        .await
        .unwrap()
        .leave()
        .await;
    let mut harness = harness
        .restart(&[("topics.retention_time", "1h"), ("topics.partitions", "3")])
        .await;
    let get = v1::GetTopicRequest {
        name: "orders".to_owned(),
    };
    let topic = harness
        .topics
        .get_topic(get)
        .await
        .unwrap()
        .into_inner()
        .topic
        .unwrap();
    assert_eq!(
        topic.effective_config.unwrap().retention_ms,
        Some(3_600_000)
    );
    assert_eq!(harness.create("others", 0).await.partitions, 3);
    let health = harness
        .cluster
        .get_health(v1::GetHealthRequest {})
        .await
        .unwrap();
    assert_eq!(health.into_inner().findings, []);
}

async fn a_hung_member_loses_its_partitions_and_its_stream(mut harness: Harness) {
    harness.create("orders", 2).await;
    let short = v1::ConsumeOpen {
        session_timeout_ms: 1_000,
        ..open("billing", &["orders"])
    };
    let mut hung = Member::join(&harness, short).await.unwrap();
    hung.receive_until(|it| it.positions.len() == 2).await;
    let ended = async {
        loop {
            if let Err(status) = hung.responses.next().await.unwrap() {
                break status;
            }
        }
    };
    let status = timeout(Duration::from_secs(60), ended)
        .await
        .expect("the stream ends");
    assert_eq!(reason(&status), "UNKNOWN_MEMBER");
    assert_eq!(describe(&harness, "billing").await.unwrap().members, []);
    let mut live = Member::join(&harness, open("billing", &["orders"]))
        .await
        .unwrap();
    live.receive_until(|it| it.positions.len() == 2).await;
}

async fn a_stream_names_its_missing_topics_and_the_credit_that_it_waits_for(mut harness: Harness) {
    harness.create("orders", 1).await;
    let open = v1::ConsumeOpen {
        credit_bytes: 1,
        ..open("billing", &["orders", "oders"])
    };
    let mut member = Member::join(&harness, open).await.unwrap();
    assert_eq!(member.opened.missing_topics, ["default/oders"]);
    for count in 1..=3 {
        harness.produce("orders", 0, &["tea"]).await;
        member.wait_for_values(count).await;
        let (bytes, awaits_credit) = std::mem::take(&mut member.credit);
        assert!(awaits_credit);
        member.send(ClientMessage::Credit(v1::ConsumeCredit { bytes }));
    }
}
