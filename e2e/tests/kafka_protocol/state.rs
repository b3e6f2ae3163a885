//! The states in which requests are sent, and the placeholders that they define.

use std::fmt;

use headwater_wait::observe;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::api::Api;
use crate::client::{
    ASSIGNMENT, Client, LEADER, SHARED_TOPIC, SUBSCRIPTION, WRITTEN_TOPIC, is_success,
    join_request, wait,
};
use crate::codec::to_hex;
use crate::connection::Connection;
use crate::schema::with_defaults;
use crate::{batch, consumer, share, transaction};

/// The group instance id of a static member.
pub(crate) const INSTANCE: &str = "instance";

#[derive(Clone, Copy, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum State {
    SharedTopic,
    WrittenTopic,
    /// A topic that only this case uses.
    OwnTopic,
    /// The same with `cleanup.policy=compact`.
    CompactedTopic,
    /// The same with `message.timestamp.type=LogAppendTime`.
    AppendTimeTopic,
    /// Like `OwnTopic`, with `max.decompressed.message.bytes=1000`.
    SmallRecordsTopic,
    /// A group that does not exist, but has settings for its session timeout and heartbeat
    /// interval.
    GroupSettings,
    MissingTopic,
    /// The request goes to a broker that does not lead the written topic.
    WrongBroker,
    /// A user that only this case uses, with a password, a quota and an ACL on a missing topic.
    OwnUser,
    MissingUser,
    /// A new connection to a broker that requires a login.
    NewConnection,
    /// The same after a handshake for PLAIN.
    PlainHandshake,
    /// The same after a handshake for SCRAM-SHA-256.
    ScramHandshake,
    /// Like `NewConnection`, after a login.
    LoggedIn,
    MissingGroup,
    /// A group that has never had a member. Like all the group states below, it has a committed
    /// offset.
    EmptyGroup,
    /// A group whose only member has left.
    AbandonedGroup,
    /// A group whose only member has joined and has not yet sent SyncGroup.
    CompletingGroup,
    StableGroup,
    /// A stable group with a static member.
    StaticGroup,
    /// A group in which a second member is waiting for the first to rejoin.
    RebalancingGroup,
    /// The request goes to a broker that does not coordinate the group.
    WrongCoordinator,
    /// A group of the consumer protocol, whose only member owns both partitions.
    ConsumerGroup,
    /// The same with a static member.
    StaticConsumerGroup,
    /// The same after the static member has left.
    AwayConsumerGroup,
    AbandonedConsumerGroup,
    /// A second member has joined, and the first has not yet learned of it.
    ReconcilingConsumerGroup,
    /// A share group without members, which starts at offset 0.
    EmptyShareGroup,
    /// Like `EmptyShareGroup`, with one member.
    ShareGroup,
    /// The request goes to a broker that does not lead the share group's topic.
    WrongBrokerShareGroup,
    /// The connection's session holds the offsets 0 to 2.
    ShareSession,
    /// Like `ShareSession`, after those offsets were released.
    ReleasedShareSession,
    /// The session holds 100 offsets, the most that the group may lock, starting at offset 3. The
    /// partition has further records.
    FullShareSession,
    /// The session holds the offsets 3 to 5, and the group has a dead-letter topic.
    DeadLetterShareSession,
    /// Like `DeadLetterShareSession`, and each dead letter includes a copy of its record.
    CopiedDeadLetterShareSession,
    /// Like `DeadLetterShareSession`, and offset 3 is in its last allowed delivery.
    RetriedDeadLetterShareSession,
    /// The dead-letter topic is created only after the request.
    MissingDeadLetterShareSession,
    MissingTransaction,
    /// A transactional id that has only been initialised.
    EmptyTransaction,
    /// A transaction with partition 0 of the written topic.
    OpenTransaction,
    /// The same after its end with version 1 of the protocol.
    CommittedTransaction,
    AbortedTransaction,
    /// The same with version 2. The request carries the previous epoch, as a retry does.
    CommittedTransactionV2,
    AbortedTransactionV2,
    /// A second producer has initialised the id.
    FencedTransaction,
    /// The request goes to a broker that does not coordinate the transactional id.
    WrongTransactionCoordinator,
}

impl fmt::Display for State {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(json!(self).as_str().unwrap())
    }
}

impl State {
    pub(crate) fn has_group(self) -> bool {
        use State::*;
        let is_topic = matches!(
            self,
            SharedTopic
                | WrittenTopic
                | OwnTopic
                | CompactedTopic
                | AppendTimeTopic
                | SmallRecordsTopic
                | GroupSettings
                | MissingTopic
                | WrongBroker
        );
        !is_topic && !self.is_for_security() && !self.has_transaction()
    }

    pub(crate) fn has_consumers(self) -> bool {
        self.to_string().ends_with("consumer-group")
    }

    pub(crate) fn has_share_group(self) -> bool {
        self.to_string().contains("share-")
    }

    pub(crate) fn has_share_session(self) -> bool {
        self.to_string().ends_with("share-session")
    }

    pub(crate) fn has_dead_letters(self) -> bool {
        self.to_string().contains("dead-letter")
    }

    pub(crate) fn has_transaction(self) -> bool {
        self.to_string().contains("transaction")
    }

    fn topic_settings(self) -> &'static [(&'static str, &'static str)] {
        match self {
            State::CompactedTopic => &[("cleanup.policy", "compact")],
            State::AppendTimeTopic => &[("message.timestamp.type", "LogAppendTime")],
            State::SmallRecordsTopic => &[("max.decompressed.message.bytes", "1000")],
            _ => &[],
        }
    }

    pub(crate) fn is_for_security(self) -> bool {
        matches!(self, State::OwnUser | State::MissingUser) || self.uses_login_port()
    }

    pub(crate) fn uses_login_port(self) -> bool {
        use State::*;
        matches!(
            self,
            NewConnection | PlainHandshake | ScramHandshake | LoggedIn
        )
    }
}

/// The prepared state of one case.
pub(crate) struct Fixture {
    /// The case's number, which makes its topic and group names unique.
    number: usize,
    /// Placeholders and their values.
    bindings: Vec<(String, Value)>,
    /// The connections of members that wait for a rebalance. They must stay open, because Headwater
    /// removes a new member that disconnects.
    pub(crate) waiting_members: Vec<Connection>,
    /// The connection of the share session. It must stay open, because the session ends with it.
    pub(crate) share_connection: Option<Connection>,
}

impl Fixture {
    pub(crate) fn prepare(client: &mut Client, api: &Api, state: State, number: usize) -> Fixture {
        let mut fixture = Fixture {
            number,
            bindings: Vec::new(),
            waiting_members: Vec::new(),
            share_connection: None,
        };
        let own_topic = format!("topic-{number}");
        let mut existing = |name: &str| {
            let topics = json!({"Topics": [{"Name": name}]});
            let mut response = client.call(1, "Metadata", 10, &topics);
            (name.to_owned(), response["Topics"][0]["TopicId"].take())
        };
        let (topic, id) = match state {
            State::OwnTopic
            | State::CompactedTopic
            | State::AppendTimeTopic
            | State::SmallRecordsTopic => {
                let id = client.create_topic(&own_topic, state.topic_settings());
                (own_topic, id)
            }
            State::MissingTopic | State::OwnUser | State::MissingUser => {
                (own_topic, json!(format!("{:032x}", 1 << 40 | number)))
            }
            State::WrittenTopic | State::WrongBroker => existing(WRITTEN_TOPIC),
            _ if state.has_transaction() && !api.spec.changes_group => existing(WRITTEN_TOPIC),
            _ => existing(SHARED_TOPIC),
        };
        fixture.bind("$topic", json!(topic));
        fixture.bind("$topic_id", id);
        fixture.bind("$group", json!(format!("group-{number}")));
        fixture.bind("$member", json!("absent-member"));
        fixture.bind("$generation", json!(1));
        fixture.bind("$instance", json!(null));
        fixture.bind("$user", json!(format!("user-{number}")));
        fixture.bind("$principal", json!(format!("User:user-{number}")));
        if state == State::OwnUser {
            client.create_user(&format!("user-{number}"), &topic);
        }
        if state == State::GroupSettings {
            let settings = [
                ("consumer.session.timeout.ms", "60000"),
                ("consumer.heartbeat.interval.ms", "7000"),
            ];
            client.configure_group(&format!("group-{number}"), &settings);
        }
        if api.name == "AlterReplicaLogDirs" {
            let mut response = client.call(LEADER, "DescribeLogDirs", 4, &json!({}));
            fixture.bind("$log_dir", response["Results"][0]["LogDir"].take());
        }
        fixture.prepare_group(client, state);
        if state.has_transaction() {
            transaction::prepare(&mut fixture, client, state);
        } else if api.spec.changes_transaction {
            transaction::prepare(&mut fixture, client, State::EmptyTransaction);
        }
        fixture
    }

    fn prepare_group(&mut self, client: &mut Client, state: State) {
        if !state.has_group() || matches!(state, State::MissingGroup | State::WrongCoordinator) {
            return;
        }
        let group = format!("group-{}", self.number);
        let coordinator = client.coordinator(&group);
        if state.has_share_group() {
            return share::prepare(self, client, coordinator, state);
        }
        client.commit_without_member(coordinator, &group);
        if state == State::EmptyGroup {
            return;
        }
        if state.has_consumers() {
            return consumer::prepare(self, client, coordinator, state);
        }
        let mut call = |api, version, body: Value| {
            let response = client.call(coordinator, api, version, &body);
            assert!(is_success(&response), "{api}: {response}");
            response
        };
        // Before version 4, and with an instance id, one request is enough to join.
        let instance = (state == State::StaticGroup).then_some(INSTANCE);
        let version = instance.map_or(3, |_| 5);
        let joined = call("JoinGroup", version, join_request(&group, instance));
        let (member, generation) = (&joined["MemberId"], &joined["GenerationId"]);
        self.bind("$member", member.clone());
        self.bind("$generation", generation.clone());
        self.bind("$instance", json!(instance));
        if state == State::CompletingGroup {
            return;
        }
        let sync = json!({"GroupId": group, "GenerationId": generation, "MemberId": member,
            "Assignments": [{"MemberId": member, "Assignment": ASSIGNMENT}]});
        call("SyncGroup", 3, sync);
        if state == State::AbandonedGroup {
            call(
                "LeaveGroup",
                2,
                json!({"GroupId": group, "MemberId": member}),
            );
        }
        if state == State::RebalancingGroup {
            let (api, mut second) = (Api::named("JoinGroup"), client.connect(coordinator));
            let join = with_defaults(&api.request.fields, 3, &join_request(&group, None));
            second.send(api, 3, &join);
            self.waiting_members.push(second);
            wait().until_blocking("the group rebalances", || {
                let group = client.describe_group(coordinator, &group);
                observe(group, |it| it["GroupState"] == "PreparingRebalance")
            });
        }
    }

    pub(crate) fn bind(&mut self, placeholder: &str, value: Value) {
        self.bindings.retain(|(name, _)| name != placeholder);
        self.bindings.push((placeholder.to_owned(), value));
    }

    /// Replaces the placeholders in a request.
    pub(crate) fn resolve(&mut self, value: &Value) -> Value {
        match value {
            Value::Array(items) => items.iter().map(|it| self.resolve(it)).collect(),
            Value::Object(fields) => fields
                .iter()
                .map(|(name, value)| (name.clone(), self.resolve(value)))
                .collect(),
            Value::String(text) if text.starts_with('$') => self.value_of(text),
            other => other.clone(),
        }
    }

    pub(crate) fn value_of(&mut self, placeholder: &str) -> Value {
        if let Some((_, value)) = self.bindings.iter().find(|it| it.0 == placeholder) {
            return value.clone();
        }
        let number = self.number;
        let text = match placeholder.split_once(':').unwrap_or((placeholder, "")) {
            ("$subscription", _) => SUBSCRIPTION.to_owned(),
            ("$assignment", _) => ASSIGNMENT.to_owned(),
            ("$text", text) => to_hex(text.replace('|', "\0").as_bytes()),
            ("$batch", "transactional") => {
                let mut number = |name| self.value_of(name).as_i64().unwrap();
                let (id, epoch) = (number("$producer_id"), number("$producer_epoch"));
                to_hex(&batch::build_transactional(id, epoch as i16))
            }
            ("$batch", name) => to_hex(&batch::build_named(name, 1 << 40 | number as i64)),
            ("$transaction", _) => format!("transaction-{number}"),
            ("$unknown", _) => format!("unknown-{number}"),
            ("$unknown_id", _) => format!("{:032x}", 1 << 41 | number),
            ("$length", length) => format!("{number:x<0$}", length.parse().unwrap()),
            _ => panic!("no placeholder {placeholder}"),
        };
        self.bind(placeholder, json!(text));
        json!(text)
    }

    /// The placeholder of a string in a response, if the string differs between runs.
    pub(crate) fn placeholder_of(&self, value: &Value) -> Option<&str> {
        let varies = |name: &str| !matches!(name, "$subscription" | "$assignment" | "$instance");
        self.bindings
            .iter()
            .filter(|(name, _)| varies(name))
            .find(|(_, bound)| value.is_string() && bound == value)
            .map(|(name, _)| name.as_str())
    }
}
