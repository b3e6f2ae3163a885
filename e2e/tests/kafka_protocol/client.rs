//! The requests that prepare and inspect the state of a case.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_wait::{Wait, observe};
use serde_json::{Value, json};

use crate::codec::to_hex;
use crate::connection::Connection;
use crate::{batch, transaction};

/// A topic with two partitions on [`LEADER`] and one batch in the first. No case changes it.
pub(crate) const SHARED_TOPIC: &str = "shared";
/// A topic with the same partitions, for the cases that produce.
pub(crate) const WRITTEN_TOPIC: &str = "written";
pub(crate) const LEADER: i64 = 1;
pub(crate) const BROKERS: i64 = 3;

/// A consumer's subscription to [`SHARED_TOPIC`], and its assignment of partition 0.
pub(crate) const SUBSCRIPTION: &str = "0000000000010006736861726564ffffffff";
pub(crate) const ASSIGNMENT: &str = "00000000000100067368617265640000000100000000ffffffff";

/// Longer than any case, so that no member expires.
pub(crate) const MEMBER_TIMEOUT_MS: i64 = 300_000;

pub(crate) fn wait() -> Wait {
    Wait::up_to(Duration::from_secs(120)).every_ms(2)
}

/// Connections to the brokers 1 to [`BROKERS`] of one cluster.
pub(crate) struct Client {
    pub(crate) ports: Vec<u16>,
    connections: BTreeMap<i64, Connection>,
}

impl Client {
    pub(crate) fn new(ports: &[u16]) -> Client {
        Client {
            ports: ports.to_vec(),
            connections: BTreeMap::new(),
        }
    }

    pub(crate) fn connect(&self, broker: i64) -> Connection {
        Connection::open(self.ports[broker as usize - 1])
    }

    /// Takes the idle connection to a broker, or opens one.
    pub(crate) fn take(&mut self, broker: i64) -> Connection {
        self.connections
            .remove(&broker)
            .unwrap_or_else(|| self.connect(broker))
    }

    pub(crate) fn put_back(&mut self, broker: i64, connection: Connection) {
        self.connections.insert(broker, connection);
    }

    pub(crate) fn call(&mut self, broker: i64, api: &str, version: i16, body: &Value) -> Value {
        let mut connection = self.take(broker);
        let response = connection.call(api, version, body);
        self.put_back(broker, connection);
        response
    }

    /// Repeats a request until the response has no error code.
    pub(crate) fn call_until_success(
        &mut self,
        broker: i64,
        api: &str,
        version: i16,
        body: &Value,
    ) -> Value {
        wait().until_blocking(api, || {
            observe(self.call(broker, api, version, body), is_success)
        })
    }

    pub(crate) fn set_configs(&mut self, (kind, name): (i8, &str), settings: &[(&str, &str)]) {
        let configs: Value = settings
            .iter()
            .map(|it| json!({"Name": it.0, "Value": it.1}))
            .collect();
        let resource = json!({"ResourceType": kind, "ResourceName": name, "Configs": configs});
        self.call_until_success(
            LEADER,
            "IncrementalAlterConfigs",
            1,
            &json!({"Resources": [resource]}),
        );
    }

    pub(crate) fn configure_group(&mut self, group: &str, settings: &[(&str, &str)]) {
        self.set_configs((32, group), settings);
        wait().until_blocking("the settings are known", || {
            let listed = self.call(
                LEADER,
                "ListConfigResources",
                1,
                &json!({"ResourceTypes": [32]}),
            );
            observe(listed, |it| {
                it["ConfigResources"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .any(|it| it["ResourceName"] == group)
            })
        });
    }

    /// Creates a topic like [`SHARED_TOPIC`], and returns its id once every broker knows it.
    pub(crate) fn create_topic(&mut self, name: &str, settings: &[(&str, &str)]) -> Value {
        let assignments = [0, 1].map(|it| json!({"PartitionIndex": it, "BrokerIds": [LEADER]}));
        // Disable retention. The test batch has an old timestamp, so Kafka would otherwise delete
        // it.
        let configs = [("retention.ms", "-1")].iter().chain(settings);
        let configs: Value = configs
            .map(|it| json!({"Name": it.0, "Value": it.1}))
            .collect();
        let topic = json!({"Name": name, "NumPartitions": -1, "ReplicationFactor": -1,
            "Assignments": assignments, "Configs": configs});
        let created =
            self.call_until_success(LEADER, "CreateTopics", 7, &json!({"Topics": [topic]}));
        for broker in 1..=BROKERS {
            self.call_until_success(broker, "Metadata", 9, &json!({"Topics": [{"Name": name}]}));
        }
        let partitions = [0, 1].map(|it| json!({"PartitionIndex": it, "Timestamp": -1}));
        let ends = json!({"ReplicaId": -1, "Topics": [{"Name": name, "Partitions": partitions}]});
        self.call_until_success(LEADER, "ListOffsets", 7, &ends);
        self.produce(name, "valid");
        created["Topics"][0]["TopicId"].clone()
    }

    /// Appends a named batch to partition 0.
    pub(crate) fn produce(&mut self, name: &str, batch: &str) {
        let records = json!([{"Records": to_hex(&batch::build_named(batch, -1))}]);
        let data = json!([{"Name": name, "PartitionData": records}]);
        let produce = json!({"Acks": -1, "TimeoutMs": 60_000, "TopicData": data});
        self.call_until_success(LEADER, "Produce", 9, &produce);
    }

    /// Gives a user a password, a quota and an ACL, and waits until [`LEADER`] knows them.
    pub(crate) fn create_user(&mut self, name: &str, topic: &str) {
        let password = json!({"Name": name, "Mechanism": 1, "Iterations": 4_096, "Salt": "0102",
            "SaltedPassword": "ab".repeat(32)});
        let quota = json!({"Entity": [{"EntityType": "user", "EntityName": name}],
            "Ops": [{"Key": "producer_byte_rate", "Value": 1_000_000.0}]});
        let acl = json!({"ResourceType": 2, "ResourceName": topic, "ResourcePatternType": 3,
            "Principal": format!("User:{name}"), "Host": "*", "Operation": 3, "PermissionType": 3});
        for (api, version, body) in [
            (
                "AlterUserScramCredentials",
                0,
                json!({"Upsertions": [password]}),
            ),
            ("AlterClientQuotas", 1, json!({"Entries": [quota]})),
            ("CreateAcls", 3, json!({"Creations": [acl]})),
        ] {
            self.call_until_success(LEADER, api, version, &body);
        }
        // Brokers apply changes in order.
        let filter = json!({"ResourceTypeFilter": 2, "ResourceNameFilter": topic,
            "PrincipalFilter": null, "HostFilter": null, "Operation": 1, "PermissionType": 1});
        wait().until_blocking("the ACL is known", || {
            let response = self.call(LEADER, "DescribeAcls", 3, &filter);
            observe(response, |it| it["Resources"] != json!([]))
        });
    }

    /// Waits until every broker is ready to coordinate.
    pub(crate) fn load_coordinators(&mut self) {
        // Headwater creates the groups topic on the first request that writes.
        self.call(LEADER, "JoinGroup", 4, &join_request("load", None));
        for broker in 1..=BROKERS {
            self.call_until_success(broker, "ListGroups", 4, &json!({}));
        }
        for number in 0..200 {
            let group = format!("load-{number}");
            let request = json!({"GroupId": group, "Topics": []});
            wait().until_blocking("the coordinator is loaded", || {
                let coordinator = self.coordinator(&group);
                let response = self.call(coordinator, "OffsetFetch", 7, &request);
                observe(response, is_success)
            });
            transaction::initialise(self, &json!(group));
        }
    }

    pub(crate) fn coordinator(&mut self, group: &str) -> i64 {
        self.find_coordinator(&json!({"Key": group}))
    }

    pub(crate) fn transaction_coordinator(&mut self, id: &Value) -> i64 {
        self.find_coordinator(&json!({"Key": id, "KeyType": 1}))
    }

    fn find_coordinator(&mut self, request: &Value) -> i64 {
        let found = self.call_until_success(LEADER, "FindCoordinator", 3, request);
        found["NodeId"].as_i64().unwrap()
    }

    pub(crate) fn commit_without_member(&mut self, coordinator: i64, group: &str) {
        let partitions = json!([{"CommittedOffset": 1, "CommittedMetadata": "first"}]);
        let topics = json!([{"Name": SHARED_TOPIC, "Partitions": partitions}]);
        let request = json!({"GroupId": group, "Topics": topics});
        self.call_until_success(coordinator, "OffsetCommit", 8, &request);
    }

    pub(crate) fn describe_group(&mut self, coordinator: i64, group: &str) -> Value {
        let response = self.call(
            coordinator,
            "DescribeGroups",
            5,
            &json!({"Groups": [group]}),
        );
        response["Groups"][0].clone()
    }
}

/// A new member's JoinGroup request.
pub(crate) fn join_request(group: &str, instance: Option<&str>) -> Value {
    json!({"GroupId": group, "GroupInstanceId": instance, "ProtocolType": "consumer",
        "SessionTimeoutMs": MEMBER_TIMEOUT_MS, "RebalanceTimeoutMs": MEMBER_TIMEOUT_MS,
        "Protocols": [{"Name": "range", "Metadata": SUBSCRIPTION}]})
}

pub(crate) fn is_success(response: &Value) -> bool {
    match response {
        Value::Array(items) => items.iter().all(is_success),
        Value::Object(fields) => {
            let is_error = |name: &str, value: &Value| name.ends_with("ErrorCode") && value != 0;
            fields
                .iter()
                .all(|(name, value)| !is_error(name, value) && is_success(value))
        }
        _ => true,
    }
}
