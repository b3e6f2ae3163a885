//! The fixture's group data: for each of Kafka's group protocols, a member that has a rack; and an
//! offset in a topic that its group no longer consumes.

use std::path::Path;

use headwater_api_tests::classic_groups::join_billing;
use headwater_broker::runtime::auth::Principal;
use headwater_core::group::consumer::{Heartbeat, MemberEpoch};
use headwater_core::group::{Client, MemberId, Request};
use headwater_core::ids::TopicId;
use headwater_core::names::TopicName;
use headwater_wait::Wait;

use crate::Harness;
use crate::old_data::level_13::{describe, group_records};

const WAIT: Wait = Wait::seconds(120).every_ms(100);
/// Outlasts the test, in which no member sends a heartbeat.
const SESSION_TIMEOUT_MS: u32 = 1_800_000;

fn client_in(rack: &str) -> Client {
    Client {
        rack: Some(rack.to_owned()),
        ..Client::default()
    }
}

pub(super) async fn write(harness: &mut Harness) {
    harness.create("orders", 1).await;
    join_billing(harness, client_in("a"), SESSION_TIMEOUT_MS).await;

    harness.commit_at("shipping", "jobs", 1).await;
    let member = MemberId::new("first").unwrap();
    let join = Heartbeat {
        client: client_in("b"),
        rebalance_timeout_ms: Some(60_000),
        topics: Some(vec![TopicName::parse("orders", "default").unwrap()]),
        owned: Some(Vec::new()),
        ..Heartbeat::new(member, MemberEpoch::JOIN, SESSION_TIMEOUT_MS)
    };
    let broker = harness.broker.facade();
    let group = broker.group_key("", "shipping").unwrap();
    broker
        .group_request(
            &Principal::local(),
            &group,
            Request::Consumer(Box::new(join)),
        )
        .await
        .unwrap();
}

pub(super) async fn await_abandonment(harness: &Harness) {
    let groups_topic = harness.broker.image().groups_topic().unwrap();
    WAIT.until("a topic is abandoned", async || {
        has_abandoned_topic(harness.dir.path(), groups_topic)
    })
    .await;
}

/// `stored` is the data directory as it was before the broker's start.
pub(super) async fn verify(harness: &Harness, stored: &Path) {
    for (name, rack) in [("billing", "a"), ("shipping", "b")] {
        let members = describe(harness, name).await.members;
        let racks = Vec::from_iter(members.iter().map(|it| it.client.rack.as_deref()));
        assert_eq!(racks, [Some(rack)], "{name}");
    }
    let groups_topic = harness.broker.image().groups_topic().unwrap();
    assert!(has_abandoned_topic(stored, groups_topic));
    let offsets = describe(harness, "shipping").await.offsets;
    assert!(offsets.iter().map(|(_, it)| it.offset.get()).eq([1]));
}

fn has_abandoned_topic(data_dir: &Path, groups_topic: TopicId) -> bool {
    group_records::read(data_dir, groups_topic)
        .filter_map(|it| it.topic_offsets)
        .any(|it| it.abandoned_since_ms.is_some())
}
