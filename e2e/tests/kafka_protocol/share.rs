//! The states of share groups, and the effects of requests on their records.

use bytes::Bytes;
use headwater_wait::observe;
use kafka_protocol::records::RecordBatchDecoder;
use serde_json::{Value, json};

use crate::client::{Client, LEADER, is_success, wait};
use crate::codec::from_hex;
use crate::connection::Connection;
use crate::observation::Observation;
use crate::state::{Fixture, State};

const MEMBER: &str = "first-member";
const FINAL_EPOCH: i64 = -1;
const RELEASE: i64 = 2;
/// The offset after the one batch that the harness writes to every new topic.
const FIRST_BATCH_END: i64 = 3;
/// Kafka's minimum of `share.partition.max.record.locks`.
const LOCKS_MIN: i64 = 100;
const OPT_IN: (&str, &str) = ("errors.deadletterqueue.group.enable", "true");

pub(crate) fn prepare(fixture: &mut Fixture, client: &mut Client, coordinator: i64, state: State) {
    fixture.bind("$member", json!(MEMBER));
    let start = if state.has_dead_letters() || state == State::FullShareSession {
        configure(fixture, client, state);
        FIRST_BATCH_END
    } else {
        0
    };
    let partitions = json!([{"StartOffset": start}, {"PartitionIndex": 1}]);
    let reset =
        json!({"GroupId": "$group", "Topics": [{"TopicName": "$topic", "Partitions": partitions}]});
    client.call_until_success(
        coordinator,
        "AlterShareGroupOffsets",
        0,
        &fixture.resolve(&reset),
    );
    if state == State::ShareGroup {
        let join = fixture.resolve(
            &json!({"GroupId": "$group", "MemberId": MEMBER, "RackId": "z1",
            "SubscribedTopicNames": ["$topic"]}),
        );
        let mut joined = wait().until_blocking("the member has partitions", || {
            let joined = client.call(coordinator, "ShareGroupHeartbeat", 1, &join);
            observe(joined, |it| {
                it["Assignment"]["TopicPartitions"][0].is_object()
            })
        });
        fixture.bind("$generation", joined["MemberEpoch"].take());
    }
    if state.has_share_session() {
        open_session(fixture, client.connect(LEADER), state, start);
    }
}

/// Gives the group its settings, and a topic whose later batches have headers.
fn configure(fixture: &mut Fixture, client: &mut Client, state: State) {
    let group = text(fixture, "$group");
    // Kafka requires the prefix `dlq.` for a dead-letter topic.
    let topic = format!("jobs-{group}");
    let target = format!("dlq.{group}");
    fixture.bind("$topic_id", client.create_topic(&topic, &[]));
    fixture.bind("$topic", json!(topic));
    fixture.bind("$dead_letters", json!(target));
    let batches = if state == State::FullShareSession {
        LOCKS_MIN / 2
    } else {
        1
    };
    for _ in 0..batches {
        client.produce(&topic, "headers");
    }
    if state != State::MissingDeadLetterShareSession {
        client.create_topic(&target, &[OPT_IN]);
    }
    let copies = (state == State::CopiedDeadLetterShareSession).to_string();
    let settings = [
        ("share.delivery.count.limit", "2"),
        ("share.partition.max.record.locks", &LOCKS_MIN.to_string()),
        ("errors.deadletterqueue.topic.name", &target),
        ("errors.deadletterqueue.copy.record.enable", &copies),
    ];
    client.configure_group(&group, &settings);
}

fn open_session(fixture: &mut Fixture, mut connection: Connection, state: State, start: i64) {
    acquire_some(fixture, &mut connection, MEMBER);
    fixture.bind("$session_epoch", json!(1));
    if matches!(
        state,
        State::ReleasedShareSession | State::RetriedDeadLetterShareSession
    ) {
        let last = if state == State::ReleasedShareSession {
            start + 2
        } else {
            start
        };
        let batch =
            json!({"FirstOffset": start, "LastOffset": last, "AcknowledgeTypes": [RELEASE]});
        let release = json!({"GroupId": "$group", "MemberId": MEMBER, "ShareSessionEpoch": 1,
            "Topics": [{"TopicId": "$topic_id", "Partitions": [{"AcknowledgementBatches": [batch]}]}]});
        let response = connection.call("ShareAcknowledge", 2, &fixture.resolve(&release));
        assert!(is_success(&response), "{response}");
        match state {
            State::ReleasedShareSession => fixture.bind("$session_epoch", json!(2)),
            _ => drop(acquire_some(fixture, &mut connection, MEMBER)),
        }
    }
    fixture.share_connection = Some(connection);
}

/// Opens a session, and returns each acquired offset with its delivery count.
fn acquire(fixture: &mut Fixture, connection: &mut Connection, member: &str) -> Vec<String> {
    let request = json!({"GroupId": "$group", "MemberId": member, "MaxWaitMs": 50, "MinBytes": 1,
        "MaxRecords": LOCKS_MIN, "BatchSize": LOCKS_MIN, "ShareAcquireMode": 1,
        "Topics": [{"TopicId": "$topic_id", "Partitions": [{}]}]});
    let response = connection.call("ShareFetch", 2, &fixture.resolve(&request));
    let ranges = response["Responses"][0]["Partitions"][0]["AcquiredRecords"].as_array();
    let offsets = ranges.into_iter().flatten().flat_map(|range| {
        let [first, last, count] =
            ["FirstOffset", "LastOffset", "DeliveryCount"].map(|it| range[it].as_i64().unwrap());
        (first..=last).map(move |offset| format!("offset {offset}, delivery {count}"))
    });
    offsets.collect()
}

fn acquire_some(fixture: &mut Fixture, connection: &mut Connection, member: &str) -> Vec<String> {
    wait().until_blocking("records are available", || {
        observe(acquire(fixture, connection, member), |it| !it.is_empty())
    })
}

/// Observes the effect of `request`: the records that another member can acquire afterwards, and
/// the dead letter, if any.
pub(crate) fn observe_records(
    fixture: &mut Fixture,
    client: &mut Client,
    state: State,
    request: &Value,
) -> Observation {
    // If the request closed the session, wait for records. Kafka releases the session's locks only
    // after it has responded.
    let acquire = if request["ShareSessionEpoch"] == FINAL_EPOCH {
        acquire_some
    } else {
        acquire
    };
    let available = acquire(fixture, &mut client.connect(LEADER), "second-member");
    let mut observation =
        Observation::from([("then.Available".to_owned(), json!(available.join("; ")))]);
    if state.has_dead_letters() {
        observation.extend(observe_dead_letter(fixture, client, state));
    }
    observation
}

fn observe_dead_letter(fixture: &mut Fixture, client: &mut Client, state: State) -> Observation {
    let target = text(fixture, "$dead_letters");
    if state == State::MissingDeadLetterShareSession {
        client.create_topic(&target, &[]);
        client.set_configs((2, &target), &[OPT_IN]);
    }
    // The fetch returns as soon as the dead letter arrives. It waits the full 20 seconds only if
    // the server never writes a dead letter.
    let partition = json!({"FetchOffset": FIRST_BATCH_END, "PartitionMaxBytes": 1 << 20});
    let fetch = json!({"MaxWaitMs": 20_000, "MinBytes": 1, "Topics": [{"Topic": target, "Partitions": [partition]}]});
    let response = client.call_until_success(LEADER, "Fetch", 12, &fetch);
    let mut bytes = Bytes::from(from_hex(
        response["Responses"][0]["Partitions"][0]["Records"]
            .as_str()
            .unwrap(),
    ));
    let batches = RecordBatchDecoder::decode_all(&mut bytes).unwrap();
    let mut observation = Observation::new();
    for (index, record) in batches.into_iter().flat_map(|it| it.records).enumerate() {
        let headers = record
            .headers
            .into_iter()
            .map(|(name, value)| (format!("Headers[{name}]"), value));
        for (name, value) in headers.chain([
            ("Key".to_owned(), record.key),
            ("Value".to_owned(), record.value),
        ]) {
            let value = json!(value.as_deref().map(String::from_utf8_lossy));
            let value = fixture.placeholder_of(&value).map_or(value, Value::from);
            observation.insert(format!("then.DeadLetters[{index}].{name}"), value);
        }
    }
    observation
}

/// Returns the group's state, its number of members, and the start offset of partition 0.
pub(crate) fn observe_group(fixture: &mut Fixture, client: &mut Client) -> Observation {
    let coordinator = client.coordinator(&text(fixture, "$group"));
    let mut call =
        |api, body| client.call(coordinator, api, 1, &fixture.resolve(&body))["Groups"][0].take();
    let group = call("ShareGroupDescribe", json!({"GroupIds": ["$group"]}));
    let topics = json!([{"TopicName": "$topic", "Partitions": [0]}]);
    let offsets = call(
        "DescribeShareGroupOffsets",
        json!({"Groups": [{"GroupId": "$group", "Topics": topics}]}),
    );
    let fields = [
        ("State", &group["GroupState"]),
        (
            "Members",
            &json!(group["Members"].as_array().unwrap().len()),
        ),
        (
            "StartOffset",
            &offsets["Topics"][0]["Partitions"][0]["StartOffset"],
        ),
    ];
    fields
        .map(|(name, value)| (format!("then.{name}"), value.clone()))
        .into()
}

fn text(fixture: &mut Fixture, placeholder: &str) -> String {
    fixture.value_of(placeholder).as_str().unwrap().to_owned()
}
