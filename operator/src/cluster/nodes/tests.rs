//! Tests of the checks that repeat the scheduler's, and of reading Nodes.

use serde_json::{Value, json};

use super::*;
use crate::fake;

fn node(spec: &Value, ready: &str) -> NodeInfo {
    let node = json!({
        "metadata": {"name": "n1", "labels": {"pool": "a", "cores": "8"}},
        "spec": spec,
        "status": {
            "conditions": [{"type": "Ready", "status": ready}],
            "allocatable": {"cpu": "1900m", "memory": "4000000Ki"},
        },
    });
    serde_json::from_value::<Node>(node).unwrap().into()
}

fn verdict(node: &NodeInfo, pod: Value) -> String {
    let misfit = admits(node, &serde_json::from_value(pod).unwrap(), None).err();
    misfit.map_or("fits".to_owned(), |misfit| misfit.to_string())
}

#[test]
fn a_selector_matches_as_in_kubernetes() {
    let node = node(&json!({}), "True");
    let is_match = |terms: Value| {
        let selector = json!({"nodeSelectorTerms": terms});
        matches(&node, &serde_json::from_value(selector).unwrap())
    };
    let rule = |key, operator, value| json!({"key": key, "operator": operator, "values": [value]});
    for (key, operator, value, expected) in [
        ("pool", "In", "a", true),
        ("pool", "In", "b", false),
        ("pool", "NotIn", "a", false),
        ("absent", "NotIn", "a", true),
        ("pool", "Exists", "", true),
        ("pool", "DoesNotExist", "", false),
        ("cores", "Gt", "7", true),
        ("cores", "Lt", "8", false),
        ("pool", "Lt", "8", false),
    ] {
        let terms = json!([{"matchExpressions": [rule(key, operator, value)]}]);
        assert_eq!(is_match(terms), expected, "{key} {operator} {value}");
    }
    let yes = rule("pool", "In", "a");
    let no = rule("pool", "In", "b");
    assert!(!is_match(json!([{"matchExpressions": [yes, no]}])));
    assert!(is_match(
        json!([{"matchExpressions": [no]}, {"matchExpressions": [yes]}])
    ));
    assert!(is_match(
        json!([{"matchFields": [rule("metadata.name", "In", "n1")]}])
    ));
    assert!(!is_match(json!([{}])));
}

#[test]
fn a_taint_needs_a_toleration_of_its_key_value_and_effect() {
    let tainted = |effect| {
        let taints = json!([{"key": "team", "value": "x", "effect": effect}]);
        node(&json!({"taints": taints}), "True")
    };
    assert_eq!(verdict(&tainted("PreferNoSchedule"), json!({})), "fits");
    for (toleration, expected) in [
        (json!({"operator": "Exists"}), true),
        (json!({"key": "team", "value": "x"}), true),
        (json!({"key": "team", "value": "y"}), false),
        (json!({"key": "team"}), false),
        (json!({"key": "other", "operator": "Exists"}), false),
        (json!({"operator": "Exists", "effect": "NoExecute"}), false),
    ] {
        let verdict = verdict(&tainted("NoSchedule"), json!({"tolerations": [toleration]}));
        assert_eq!(verdict == "fits", expected, "{toleration}");
    }
}

#[test]
fn a_lasting_misfit_comes_before_the_state_of_the_node() {
    let taint = |key| json!({"key": key, "effect": "NoSchedule"});
    let cordon = taint("node.kubernetes.io/unschedulable");
    let cordoned = json!({"unschedulable": true, "taints": [cordon]});
    let reserved = json!({"unschedulable": true, "taints": [cordon, taint("team")]});
    let tolerant = json!({"tolerations": [{"operator": "Exists"}]});
    let large = json!({"containers": [{"resources": {"limits": {"cpu": "2"}}}]});
    let selective = json!({"nodeSelector": {"pool": "b"}});
    for (spec, ready, pod, expected) in [
        (&cordoned, "True", &json!({}), "is cordoned"),
        (&cordoned, "True", &tolerant, "fits"),
        (&cordoned, "Unknown", &tolerant, "is not ready"),
        (
            &reserved,
            "False",
            &json!({}),
            "has the taint team:NoSchedule",
        ),
        (
            &cordoned,
            "False",
            &large,
            "has less cpu than the pod requests",
        ),
        (&cordoned, "False", &selective, "lacks the label pool=b"),
    ] {
        assert_eq!(verdict(&node(spec, ready), pod.clone()), expected);
    }
}

#[tokio::test]
async fn a_list_has_all_pages_or_is_unknown() {
    let listed = async |second_status: u16| {
        let client = fake::client(move |(_, _, query)| {
            let page = |name, token| json!({"metadata": {"continue": token}, "items": [{"metadata": {"name": name}}]});
            std::future::ready(match (query["continue"].is_null(), second_status) {
                (true, _) => (200, page("n1", "more")),
                (false, 200) => (200, page("n2", "")),
                (false, code) => (code, json!({"status": "Failure", "code": code})),
            })
        });
        list(&fake::context_with_client(client)).await
    };
    assert_eq!(listed(200).await.found().unwrap().len(), 2);
    assert!(matches!(listed(410).await, Lookup::Unknown(_)));
}

#[tokio::test]
async fn only_the_api_server_says_that_a_node_is_absent() {
    let new = json!({"metadata": {"name": "new"}});
    let (context, _) = fake::context(vec![("/api/v1/nodes/new".to_owned(), new)]);
    let lagging = Lookup::Found(Arc::default());
    assert!(
        super::node(&context, &lagging, "new")
            .await
            .found()
            .is_some()
    );
    assert!(super::node(&context, &lagging, "gone").await.is_absent());
}
