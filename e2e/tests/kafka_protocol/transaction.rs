//! The states of transactional ids.

use headwater_wait::observe;
use serde_json::{Value, json};

use crate::client::{Client, WRITTEN_TOPIC, wait};
use crate::observation::Observation;
use crate::state::{Fixture, State};

/// The maximum, so that no transaction expires.
const TIMEOUT_MS: i64 = 900_000;

pub(crate) fn prepare(fixture: &mut Fixture, client: &mut Client, state: State) {
    use State::*;
    let id = fixture.value_of("$transaction");
    let mut producer = match state {
        MissingTransaction | WrongTransactionCoordinator => {
            json!({"ProducerId": 1_i64 << 40, "ProducerEpoch": 0})
        }
        _ => initialise(client, &id),
    };
    fixture.bind("$producer_id", producer["ProducerId"].take());
    fixture.bind("$producer_epoch", producer["ProducerEpoch"].take());
    let end = match state {
        FencedTransaction => return drop(initialise(client, &id)),
        OpenTransaction => None,
        CommittedTransaction => Some((3, true)),
        AbortedTransaction => Some((3, false)),
        CommittedTransactionV2 => Some((5, true)),
        AbortedTransactionV2 => Some((5, false)),
        _ => return,
    };
    let coordinator = client.transaction_coordinator(&id);
    let add = json!({"V3AndBelowTransactionalId": id, "V3AndBelowProducerId": "$producer_id",
        "V3AndBelowProducerEpoch": "$producer_epoch",
        "V3AndBelowTopics": [{"Name": WRITTEN_TOPIC, "Partitions": [0]}]});
    client.call_until_success(coordinator, "AddPartitionsToTxn", 3, &fixture.resolve(&add));
    if let Some((version, commits)) = end {
        let request = producer_request(fixture, "Committed", json!(commits));
        client.call_until_success(coordinator, "EndTxn", version, &request);
        describe_settled(client, &id);
    }
}

pub(crate) fn initialise(client: &mut Client, id: &Value) -> Value {
    let request = json!({"TransactionalId": id, "TransactionTimeoutMs": TIMEOUT_MS});
    wait().until_blocking("the id is initialised", || {
        let coordinator = client.transaction_coordinator(id);
        let response = client.call(coordinator, "InitProducerId", 4, &request);
        observe(response, |it| it["ErrorCode"] == 0)
    })
}

/// Adds a group to the case's transaction, unless its id is invalid.
pub(crate) fn add_group(fixture: &mut Fixture, client: &mut Client, group: &str) {
    let request = producer_request(fixture, "GroupId", json!(group));
    let coordinator = client.transaction_coordinator(&request["TransactionalId"]);
    client.call(coordinator, "AddOffsetsToTxn", 3, &request);
}

fn producer_request(fixture: &mut Fixture, field: &str, value: Value) -> Value {
    fixture.resolve(
        &json!({"TransactionalId": "$transaction", "ProducerId": "$producer_id",
        "ProducerEpoch": "$producer_epoch", field: value}),
    )
}

/// The state of the case's transaction, once its markers are written.
pub(crate) fn observe_state(fixture: &mut Fixture, client: &mut Client) -> Observation {
    let described = describe_settled(client, &fixture.value_of("$transaction"));
    let topics = described["Topics"].as_array().unwrap().iter();
    let partitions = topics.flat_map(|it| it["Partitions"].as_array().unwrap());
    let fields = [
        ("State", described["TransactionState"].clone()),
        ("Epoch", described["ProducerEpoch"].clone()),
        ("Partitions", json!(partitions.count())),
    ];
    fields
        .map(|(name, value)| (format!("then.Transaction{name}"), value))
        .into()
}

fn describe_settled(client: &mut Client, id: &Value) -> Value {
    let (coordinator, request) = (
        client.transaction_coordinator(id),
        json!({"TransactionalIds": [id]}),
    );
    wait().until_blocking("the markers are written", || {
        let mut response = client.call(coordinator, "DescribeTransactions", 0, &request);
        observe(response["TransactionStates"][0].take(), |it| {
            !it["TransactionState"].to_string().contains("Prepare")
        })
    })
}
