//! The chart's monitoring and the routing examples match what the operator exposes and creates.

use headwater_operator::metrics::{Metrics, ReconcileLabels, RequestLabels};
use headwater_test_support::chart;
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;
use serde::Deserialize as _;
use serde_json::Value;

/// The objects of Cluster `demo_object`. A unit test keeps this file equal to what the operator creates.
const CHILDREN: &str = "operator/src/cluster/tests/minimal-children.yaml";

/// Returns the object of the given kind that is named `demo_object` in a YAML file.
fn demo_object(path: &str, kind: &str) -> Value {
    serde_yaml::Deserializer::from_str(&chart::read(path))
        .map(|document| Value::deserialize(document).unwrap())
        .find(|object| object["kind"] == kind && object["metadata"]["name"] == "demo")
        .expect(kind)
}

fn find_by_name<'a>(list: &'a Value, name: &str) -> &'a Value {
    list.as_array()
        .unwrap()
        .iter()
        .find(|item| item["name"] == name)
        .expect(name)
}

#[test]
fn the_chart_uses_only_metrics_and_labels_that_the_operator_exposes() {
    let mut registry = Registry::default();
    let metrics = Metrics::register(&mut registry);
    let outcome = ReconcileLabels {
        kind: "Topic",
        result: "error",
    };
    metrics.reconciliations.get_or_create(&outcome).inc();
    let request = RequestLabels {
        method: "GET".to_owned(),
        resource: "pods".to_owned(),
    };
    metrics.requests.get_or_create(&request).inc();
    let mut text = String::new();
    encode(&mut text, &registry).unwrap();
    let scraped = chart::ScrapedMetrics::new(&text, &["namespace", "pod"]);
    for query in chart::queries()
        .iter()
        .filter(|query| query.is_for_operator())
    {
        assert_eq!(scraped.check(query), Ok(()), "{}", query.expr);
    }
}

#[test]
fn the_pod_monitor_finds_broker_pods_and_their_cluster() {
    let pod = &demo_object(CHILDREN, "StatefulSet")["spec"]["template"];
    let labels = pod["metadata"]["labels"].as_object().unwrap();
    let monitor = &chart::broker_pod_monitor()["spec"];
    for (label, value) in monitor["selector"]["matchLabels"].as_object().unwrap() {
        assert_eq!(labels.get(label), Some(value));
    }
    let endpoint = &monitor["podMetricsEndpoints"][0];
    let ports = &find_by_name(&pod["spec"]["containers"], "broker")["ports"];
    assert_eq!(
        find_by_name(ports, endpoint["port"].as_str().unwrap())["containerPort"],
        7680
    );
    let source = labels.iter().find(|(label, _)| {
        let label = label.replace(['.', '/', '-'], "_");
        endpoint["relabelings"][0]["sourceLabels"][0]
            == format!("__meta_kubernetes_pod_label_{label}")
    });
    assert_eq!(source.unwrap().1, "demo");
}

#[test]
fn the_gateway_routes_to_the_external_service() {
    let children = std::fs::read_to_string("src/cluster/tests/secured-children.yaml").unwrap();
    let mut children = children
        .split("---\n")
        .map(|it| serde_yaml::from_str::<Value>(it).unwrap());
    let service = children
        .find(|it| it["metadata"]["name"] == "demo-external")
        .unwrap();
    let external = (
        &service["metadata"]["name"],
        &service["spec"]["ports"][0]["port"],
    );
    let route = demo_object("examples/kubernetes/gateway.yaml", "TLSRoute");
    assert_eq!(route["apiVersion"], "gateway.networking.k8s.io/v1");
    let backend = &route["spec"]["rules"][0]["backendRefs"][0];
    assert_eq!((&backend["name"], &backend["port"]), external);
}
