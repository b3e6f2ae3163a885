//! Tests of the conditions derived from pod states.

use headwater_crds::{Readiness, Reason};
use headwater_proto::internal::v1::{BrokerState, GetBrokerResponse};
use serde_json::{Value, json};

use crate::brokers::BrokerError;
use crate::cluster::observe::blocker;
use crate::cluster::slot::Slot;

fn slot_with(status: Value, broker: Option<BrokerState>) -> Slot {
    let pod = json!({"metadata": {"name": "demo-0"}, "status": status});
    let broker = broker.map(|state| GetBrokerResponse {
        state: state.into(),
        ..GetBrokerResponse::default()
    });
    Slot {
        pod: Some(serde_json::from_value(pod).unwrap()),
        broker,
        ..Slot::default()
    }
}

fn container(state: Value, last: Value) -> Value {
    json!({"containerStatuses": [{
        "name": "broker", "image": "hw:1", "imageID": "", "ready": false, "restartCount": 1,
        "state": state, "lastState": last,
    }]})
}

fn assert_blocker(slot: &Slot, reason: Reason, words: &[&str]) {
    let readiness = blocker(slot).unwrap();
    assert!(
        matches!(readiness, Readiness::Reconciling { .. }),
        "the problem may be transient: {readiness:?}"
    );
    assert_eq!(readiness.reason(), reason);
    for word in words {
        assert!(
            readiness.message().contains(word),
            "{word}: {}",
            readiness.message()
        );
    }
}

#[test]
fn an_unschedulable_pod_reports_the_cause_and_the_remedy() {
    let status = json!({"conditions": [{
        "type": "PodScheduled", "status": "False", "message": "0/1 nodes: Insufficient memory",
    }]});
    assert_blocker(
        &slot_with(status, None),
        Reason::Unschedulable,
        &["Insufficient memory", "spec.resources"],
    );
}

#[test]
fn an_image_pull_failure_names_the_image() {
    let waiting = json!({"waiting": {"reason": "ImagePullBackOff", "message": "not found"}});
    let slot = slot_with(container(waiting, json!({})), None);
    assert_blocker(&slot, Reason::ImagePullFailed, &["hw:1", "spec.image"]);
}

#[test]
fn a_crashing_broker_has_its_last_log_line_in_the_condition() {
    let log = "one\nheadwater-broker: the memory limit of 64 MiB is too small\n\n";
    let terminated = json!({"terminated": {"exitCode": 2, "message": log}});
    let waiting = json!({"waiting": {"reason": "CrashLoopBackOff", "message": "back-off"}});
    let looping = slot_with(container(waiting, terminated.clone()), None);
    assert_blocker(
        &looping,
        Reason::BrokerFailing,
        &["exited with code 2", "64 MiB is too small"],
    );
    let just_exited = slot_with(container(terminated, json!({})), None);
    assert_blocker(
        &just_exited,
        Reason::BrokerFailing,
        &["64 MiB is too small"],
    );
    let killed = json!({"terminated": {"exitCode": 137, "reason": "OOMKilled"}});
    let killed = slot_with(container(killed, json!({})), None);
    assert_blocker(
        &killed,
        Reason::BrokerFailing,
        &["spec.resources.limits.memory"],
    );
}

#[test]
fn a_broker_that_exited_cleanly_is_reported_as_starting() {
    let terminated = json!({"terminated": {"exitCode": 0}});
    assert_blocker(
        &slot_with(container(terminated, json!({})), None),
        Reason::BrokerNotReady,
        &["is starting"],
    );
}

#[test]
fn a_broker_that_is_not_ready_reports_its_state() {
    let running = || container(json!({"running": {}}), json!({}));
    let in_state = |state| slot_with(running(), Some(state));
    assert_blocker(
        &in_state(BrokerState::Unformed),
        Reason::Forming,
        &["form or join a cluster"],
    );
    assert_blocker(
        &in_state(BrokerState::Opening),
        Reason::BrokerNotReady,
        &["is opening its log"],
    );
    assert_blocker(
        &in_state(BrokerState::Draining),
        Reason::BrokerNotReady,
        &["stopping"],
    );
    assert_blocker(
        &in_state(BrokerState::Serving),
        Reason::BrokerNotReady,
        &["readiness probe"],
    );
    let mut unreachable = slot_with(running(), None);
    unreachable.describe_error = Some(BrokerError::Unreachable("no route".to_owned()));
    assert_blocker(&unreachable, Reason::BrokerNotReady, &["no route"]);
    assert_blocker(&Slot::default(), Reason::BrokerNotReady, &["StatefulSet"]);
}

#[test]
fn a_serving_and_ready_broker_has_no_blocker() {
    let status = json!({"conditions": [{"type": "Ready", "status": "True"}]});
    assert_eq!(
        blocker(&slot_with(status, Some(BrokerState::Serving))),
        None
    );
}
