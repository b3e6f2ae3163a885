//! The states of groups with the consumer protocol.

use headwater_wait::observe;
use serde_json::{Value, json};

use crate::client::{Client, MEMBER_TIMEOUT_MS, SHARED_TOPIC, wait};
use crate::state::{Fixture, INSTANCE, State};

const MEMBER: &str = "first-member";
const LEAVE_EPOCH: i64 = -1;
const AWAY_EPOCH: i64 = -2;

pub(crate) fn prepare(fixture: &mut Fixture, client: &mut Client, coordinator: i64, state: State) {
    let group = fixture.value_of("$group");
    let mut send = |mut body: Value| {
        body["GroupId"] = group.clone();
        client.call_until_success(coordinator, "ConsumerGroupHeartbeat", 1, &body)
    };
    let join = |member: &str, instance: Option<&str>| {
        json!({"MemberId": member, "InstanceId": instance, "RebalanceTimeoutMs": MEMBER_TIMEOUT_MS,
            "SubscribedTopicNames": [SHARED_TOPIC], "TopicPartitions": [], "RackId": "z1"})
    };
    let is_static = matches!(state, State::StaticConsumerGroup | State::AwayConsumerGroup);
    let instance = is_static.then_some(INSTANCE);
    let joined = wait().until_blocking("the member has partitions", || {
        observe(send(join(MEMBER, instance)), |it| {
            it["Assignment"]["TopicPartitions"][0].is_object()
        })
    });
    let heartbeat =
        |epoch: Value| json!({"MemberId": MEMBER, "MemberEpoch": epoch, "InstanceId": instance});
    let mut confirmation = heartbeat(joined["MemberEpoch"].clone());
    confirmation["TopicPartitions"] = joined["Assignment"]["TopicPartitions"].clone();
    fixture.bind("$generation", send(confirmation)["MemberEpoch"].take());
    fixture.bind("$member", json!(MEMBER));
    fixture.bind("$instance", json!(instance));
    match state {
        State::AwayConsumerGroup => send(heartbeat(json!(AWAY_EPOCH))),
        State::AbandonedConsumerGroup => send(heartbeat(json!(LEAVE_EPOCH))),
        State::ReconcilingConsumerGroup => send(join("second-member", None)),
        _ => return,
    };
}

/// Describes a group of either protocol, as Kafka's tools do.
pub(crate) fn describe(client: &mut Client, coordinator: i64, group: &str) -> Value {
    let request = json!({"GroupIds": [group]});
    let mut response = client.call(coordinator, "ConsumerGroupDescribe", 1, &request);
    match response["Groups"][0].take() {
        described if described["ErrorCode"] == 0 => described,
        _ => client.describe_group(coordinator, group),
    }
}
