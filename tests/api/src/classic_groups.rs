//! A test member of a classic group. It calls the broker's facade directly, as the Kafka listener
//! would.

use std::sync::Arc;

use bytes::Bytes;
use headwater_broker::facade::{Broker, ClassicJoin};
use headwater_broker::runtime::auth::{Action, Principal};
use headwater_core::group::classic::{
    Caller, JoinRequest, JoinResponse, MemberAssignment, Protocol, SyncRequest,
};
use headwater_core::group::{Client, Subscription};
use headwater_core::names::{GroupKey, TopicName};
use headwater_core::reason::Reason;
use headwater_log::PartitionKey;

use crate::Harness;

pub fn join(client: &str) -> JoinRequest {
    let topic = TopicName::parse("orders", "default").unwrap();
    JoinRequest {
        owned: Vec::new(),
        member: None,
        instance: None,
        client: Client {
            id: client.to_owned(),
            address: "10.0.0.7".to_owned(),
            rack: None,
        },
        session_timeout_ms: 10_000,
        rebalance_timeout_ms: 60_000,
        protocol_type: "consumer".to_owned(),
        protocols: vec![Protocol {
            name: "range".to_owned(),
            metadata: Bytes::from_static(b"orders, please"),
        }],
        subscription: Subscription::from_topics(vec![topic]).unwrap(),
        require_known_member_id: false,
        can_skip_assignment: true,
    }
}

/// Calls the facade for one group, as the Kafka listener does.
#[derive(Clone)]
pub struct GroupClient {
    pub broker: Arc<Broker>,
    pub principal: Principal,
    pub group: GroupKey,
}

impl GroupClient {
    pub fn of(harness: &Harness) -> GroupClient {
        let broker = harness.broker.facade().clone();
        GroupClient {
            group: broker.group_key("", "billing").unwrap(),
            principal: Principal::local(),
            broker,
        }
    }

    pub async fn join(&self, join: JoinRequest) -> JoinResponse {
        let joined = self.broker.join_classic(&self.principal, &self.group, join);
        match joined.await.unwrap() {
            ClassicJoin::Joined(joined) => *joined,
            other => panic!("{other:?}"),
        }
    }

    pub async fn sync(
        &self,
        joined: &JoinResponse,
        assignments: Vec<(&JoinResponse, PartitionKey)>,
    ) -> Bytes {
        let assignments = assignments.into_iter().map(|(to, partition)| {
            let assigned = MemberAssignment {
                bytes: Bytes::from(format!("partition {}", partition.index)),
                partitions: vec![partition],
            };
            (to.member.clone(), assigned)
        });
        let sync = SyncRequest {
            caller: caller(joined),
            protocol_type: None,
            protocol: None,
            assignments: assignments.collect(),
        };
        let synced = self.broker.sync_classic(&self.principal, &self.group, sync);
        synced.await.unwrap().assignment
    }

    pub async fn heartbeat(&self, joined: &JoinResponse) -> Result<(), Reason> {
        self.broker
            .heartbeat_classic(&self.principal, &self.group, caller(joined))
            .await
            .map_err(|error| error.reason())
    }

    pub fn partition(&self, index: i32) -> PartitionKey {
        self.broker
            .partition_key(&self.principal, Action::Read, "orders", index)
            .unwrap()
    }
}

pub fn caller(joined: &JoinResponse) -> Caller {
    Caller {
        member: joined.member.clone(),
        instance: None,
        generation: joined.generation,
    }
}

/// Makes `client` the only member of `billing`, with partition 0 of `orders`.
pub async fn join_billing(harness: &Harness, client: Client, session_timeout_ms: u32) {
    let group = GroupClient::of(harness);
    let request = JoinRequest {
        client,
        session_timeout_ms,
        ..join("first")
    };
    let member = group.join(request).await;
    let assignments = vec![(&member, group.partition(0))];
    group.sync(&member, assignments).await;
}
