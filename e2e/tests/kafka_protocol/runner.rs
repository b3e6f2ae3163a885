//! Sends the cases of one API to a cluster.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};

use headwater_wait::observe;
use serde_json::{Value, json};

use crate::api::Api;
use crate::case::{Case, cases};
use crate::client::{BROKERS, Client, LEADER, SHARED_TOPIC, WRITTEN_TOPIC, wait};
use crate::codec::to_hex;
use crate::connection::Connection;
use crate::observation::{Normalizer, Observation, prefixed};
use crate::state::{Fixture, State};
use crate::{consumer, share, transaction};

const GROUP_POINTERS: [&str; 5] = [
    "/GroupId",
    "/Groups/0/GroupId",
    "/Groups/0",
    "/GroupsNames/0",
    "/GroupIds/0",
];
const TRANSACTION_POINTERS: [&str; 3] = [
    "/TransactionalId",
    "/V3AndBelowTransactionalId",
    "/TransactionalIds/0",
];
const THREADS: u64 = 8;
const CLOSED: &str = "connection closed";
/// The outcome of a case that timed out or could not be prepared. It always fails the test, even if
/// `differences.yaml` permits a difference for the case.
pub(crate) const PANICKED: &str = "the test panicked";

/// Keyed by case name and version.
pub(crate) type Observations = BTreeMap<(String, i16), Observation>;

pub(crate) struct Runner {
    ports: Vec<u16>,
    login_port: u16,
    next_number: AtomicUsize,
    has_coordinators: bool,
}

impl Runner {
    /// `ports` are the ports of a new cluster's brokers, ordered by broker id. `login_port` belongs to
    /// another broker, which has the user `alice` with the password `tea`.
    pub(crate) fn new(ports: Vec<u16>, login_port: u16) -> Runner {
        let mut client = Client::new(&ports);
        for broker in 1..=BROKERS {
            wait().until_blocking("all brokers are known", || {
                let mut metadata = client.call(broker, "Metadata", 9, &json!({}));
                observe(metadata["Brokers"].take(), |it| {
                    it.as_array().unwrap().len() == ports.len()
                })
            });
        }
        // Kafka fetches its first block of producer ids on demand.
        client.call_until_success(
            LEADER,
            "InitProducerId",
            4,
            &json!({"TransactionalId": null}),
        );
        client.create_topic(SHARED_TOPIC, &[]);
        client.create_topic(WRITTEN_TOPIC, &[]);
        Runner {
            ports,
            login_port,
            next_number: AtomicUsize::new(1),
            has_coordinators: false,
        }
    }

    pub(crate) fn run(&mut self, api: &Api) -> Observations {
        let cases = cases(api);
        // Load the coordinators only when a case first needs one. Loading creates Kafka's
        // internal topics, which would otherwise appear in the earlier cases that list all topics.
        let needs_coordinator =
            |case: &Case| case.state.has_group() || case.state.has_transaction();
        if !self.has_coordinators && cases.iter().any(needs_coordinator) {
            Client::new(&self.ports).load_coordinators();
            self.has_coordinators = true;
        }
        // Cases with the same change can interfere with each other: for example, all cases with an
        // empty group id share one group. They therefore run sequentially on the same thread.
        let mut queues: BTreeMap<u64, Vec<&Case>> = BTreeMap::new();
        for case in &cases {
            let mut hasher = DefaultHasher::new();
            case.change.hash(&mut hasher);
            let queue = hasher.finish() % THREADS;
            queues.entry(queue).or_default().push(case);
        }
        let run_queue = |queue: Vec<&Case>| {
            let mut client = Client::new(&self.ports);
            let run = |case: &Case| {
                let number = self.next_number.fetch_add(1, Ordering::Relaxed);
                let run =
                    AssertUnwindSafe(|| run_case(&mut client, self.login_port, api, case, number));
                let observation = catch_unwind(run).unwrap_or_else(|_| {
                    eprintln!("in {} v{}, {}", api.name, case.version, case.name);
                    Observation::from([("outcome".to_owned(), json!(PANICKED))])
                });
                ((case.name.clone(), case.version), observation)
            };
            queue.into_iter().map(run).collect::<Vec<_>>()
        };
        let observations: Observations = std::thread::scope(|scope| {
            let queues = queues.into_values();
            let threads: Vec<_> = queues.map(|it| scope.spawn(|| run_queue(it))).collect();
            threads
                .into_iter()
                .flat_map(|thread| thread.join().unwrap())
                .collect()
        });
        assert_eq!(observations.len(), cases.len(), "names are unique");
        observations
    }
}

fn run_case(
    client: &mut Client,
    login_port: u16,
    api: &Api,
    case: &Case,
    number: usize,
) -> Observation {
    let mut fixture = Fixture::prepare(client, api, case.state, number);
    let body = fixture.resolve(&case.body);
    let mut named = |pointers: &[&str], placeholder| {
        let mut values = pointers.iter().filter_map(|it| body.pointer(it));
        let found = values.find(|it| it.is_string()).cloned();
        found.unwrap_or_else(|| fixture.value_of(placeholder))
    };
    let group = (case.state.has_group() || api.spec.changes_group).then(|| {
        named(&GROUP_POINTERS, "$group")
            .as_str()
            .unwrap()
            .to_owned()
    });
    let owner = match &group {
        _ if api.uses_share_session() => LEADER,
        Some(group) => client.coordinator(group),
        None if case.state.has_transaction() && api.name != "Produce" => {
            client.transaction_coordinator(&named(&TRANSACTION_POINTERS, "$transaction"))
        }
        None => LEADER,
    };
    let broker = match case.state {
        State::WrongBroker
        | State::WrongBrokerShareGroup
        | State::WrongCoordinator
        | State::WrongTransactionCoordinator => owner % BROKERS + 1,
        _ => owner,
    };
    if api.name == "TxnOffsetCommit" && case.state.has_group() {
        transaction::add_group(&mut fixture, client, group.as_ref().unwrap());
    }
    let outcome = if case.state.uses_login_port() {
        exchange_on_login_port(login_port, api, case, &body)
    } else if api.uses_share_session() {
        let connection = fixture
            .share_connection
            .get_or_insert_with(|| client.connect(broker));
        connection.send(api, case.version, &body);
        connection.receive(api, case.version).ok_or(CLOSED)
    } else {
        exchange(client, &mut fixture, broker, api, case.version, &body)
    };
    let ports = client.ports.clone();
    let normalize = |api, version, response: &Value| {
        let normalizer = Normalizer {
            api,
            version,
            fixture: &fixture,
            ports: &ports,
        };
        normalizer.normalize(response)
    };
    let mut observation = match outcome {
        Ok(response) => normalize(api, case.version, &response),
        Err(outcome) => Observation::from([("outcome".to_owned(), json!(outcome))]),
    };
    if api.uses_share_session() && case.state.has_share_session() {
        observation.extend(share::observe_records(
            &mut fixture,
            client,
            case.state,
            &body,
        ));
    } else if api.spec.changes_group && (case.state.has_share_group() || api.name.contains("Share"))
    {
        observation.extend(share::observe_group(&mut fixture, client));
    } else if let Some(group) = group.filter(|_| api.spec.changes_group) {
        // Kafka responds to a first JoinGroup before it has committed the group's state, but
        // describes only committed state. So fetch stable offsets first, which waits for that
        // commit.
        let all = json!({"GroupId": group, "Topics": null, "RequireStable": true});
        let offsets = client.call(owner, "OffsetFetch", 7, &all);
        let offsets = normalize(Api::named("OffsetFetch"), 7, &offsets);
        observation.extend(prefixed("then.", offsets));
        let described = if case.state.has_consumers() || api.name == "ConsumerGroupHeartbeat" {
            consumer::describe(client, owner, &group)
        } else {
            client.describe_group(owner, &group)
        };
        observation.insert("then.State".to_owned(), described["GroupState"].clone());
        observation.insert("then.Members".to_owned(), json!(member_count(&described)));
    }
    if api.spec.changes_transaction {
        observation.extend(transaction::observe_state(&mut fixture, client));
    }
    observation
}

/// Returns the response, or a description of what happened instead.
fn exchange(
    client: &mut Client,
    fixture: &mut Fixture,
    broker: i64,
    api: &Api,
    version: i16,
    body: &Value,
) -> Result<Value, &'static str> {
    let joined_group = body["GroupId"].as_str().filter(|_| api.name == "JoinGroup");
    let before = joined_group.map(|group| member_count(&client.describe_group(broker, group)));
    let mut connection = client.take(broker);
    connection.send(api, version, body);
    if body["Acks"] == 0 {
        let probe = Api::named("ApiVersions");
        connection.send(probe, 0, &json!({}));
        return Err(connection
            .receive(probe, 0)
            .map_or(CLOSED, |_| "no response"));
    }
    if let Some((group, before @ 1..)) = joined_group.zip(before)
        && waits_for_others(client, broker, group, before, &connection)
    {
        fixture.waiting_members.push(connection);
        return Err("waits for the other members");
    }
    let response = connection.receive(api, version).ok_or(CLOSED)?;
    client.put_back(broker, connection);
    Ok(response)
}

fn exchange_on_login_port(
    port: u16,
    api: &Api,
    case: &Case,
    body: &Value,
) -> Result<Value, &'static str> {
    let mut connection = Connection::open(port);
    let mechanism = match case.state {
        State::PlainHandshake | State::LoggedIn => Some("PLAIN"),
        State::ScramHandshake => Some("SCRAM-SHA-256"),
        _ => None,
    };
    if let Some(mechanism) = mechanism {
        let response = connection.call("SaslHandshake", 1, &json!({"Mechanism": mechanism}));
        assert_eq!(response["ErrorCode"], 0);
    }
    if case.state == State::LoggedIn {
        let login = json!({"AuthBytes": to_hex(b"\0alice\0tea")});
        assert_eq!(
            connection.call("SaslAuthenticate", 1, &login)["ErrorCode"],
            0
        );
    }
    connection.send(api, case.version, body);
    connection.receive(api, case.version).ok_or(CLOSED)
}

/// Whether a JoinGroup request has added a member and is still waiting for its response.
fn waits_for_others(
    client: &mut Client,
    coordinator: i64,
    group: &str,
    members_before: usize,
    connection: &Connection,
) -> bool {
    wait().until_blocking("a response or a new member", || {
        if connection.is_readable() {
            Some(false)
        } else {
            let members = member_count(&client.describe_group(coordinator, group));
            (members > members_before).then_some(true)
        }
    })
}

fn member_count(group: &Value) -> usize {
    group["Members"].as_array().unwrap().len()
}
