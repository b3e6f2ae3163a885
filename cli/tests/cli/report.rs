//! `headwater k8s report` against the scripted API server.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Write as _, read_to_string};
use std::os::unix::fs::PermissionsExt as _;

use flate2::read::GzDecoder;
use headwater_test_support::cli::{Broker, Run, run_to_completion};
use serde_json::{Value, json};

use crate::api_server::{MockApiServer, spawn_server};
use crate::kubernetes::{SHOP, cluster, demo_objects, list, pod, resource};

/// Serves a Cluster with credentials in many places. Each credential contains the word `hush`, so
/// that a leak is easy to detect.
fn leaky_objects(path: &str) -> Option<Value> {
    let event = |name: &str, message: &str| {
        json!({
            "metadata": {"name": name, "namespace": "shop"},
            "involvedObject": {"kind": "Pod", "name": name}, "message": message,
        })
    };
    let topic = |name, cluster: &str| {
        resource("Topic", name, &json!({"clusterRef": {"name": cluster}}), "")
    };
    let mirror = |name, cluster: &str| {
        let source = json!({"bootstrapServers": ["kafka:9092"]});
        let spec = json!({"clusterRef": {"name": cluster}, "source": source});
        resource("Mirror", name, &spec, "")
    };
    match path.strip_prefix("/api/v1/namespaces/").unwrap_or(path) {
        path if path == format!("{SHOP}/clusters") => list(&[leaky_cluster()]),
        "/apis/headwater.dev/v1alpha1/topics" => {
            list(&[topic("orders", "demo"), topic("foreign", "other")])
        }
        path if path == format!("{SHOP}/mirrors") => {
            list(&[mirror("old", "demo"), mirror("foreign", "other")])
        }
        "shop/pods" => list(&[leaky_pod("demo-0"), leaky_pod("demo-1")]),
        "shop/configmaps" => list(&[json!({
            "metadata": {"name": "demo", "namespace": "shop"},
            "data": {"broker.yaml": "tier.url: s3://b?region=eu&sig=hush\npassword: |\n  hush\n"},
        })]),
        "shop/events" => list(&[
            event("demo-0", "pull https://me:hush@registry failed"),
            event("foreign", ""),
        ]),
        "shop/pods/demo-0/log" => Some(json!("started\ntoken=hush\nbad value hush-setting\n")),
        "/api/v1/pods" => list(&[json!({
            "metadata": {"name": "op-1", "namespace": "system"},
            "spec": {"containers": [{"name": "operator", "command": ["/usr/bin/headwater-operator"]}]},
        })]),
        "system/pods/op-1/log" => {
            Some(json!(format!("token={}\nnewest\n", "hush".repeat(600_000))))
        }
        _ => list(&[]),
    }
}

fn leaky_cluster() -> Value {
    let spec = json!({
        "storage": {"size": "1Gi"},
        "tier": {
            "backend": "s3", "bucket": "logs", "endpoint": "https://me:hush@minio:9000",
            "credentialsSecret": {"name": "tier-key"},
        },
        "config": {"tier.secret_access_key": "hush-setting", "log.format": "text"},
        "pod": {"annotations": {"a": "hush"}, "serviceAccountAnnotations": {"b": "hush"}},
    });
    let mut cluster = resource("Cluster", "demo", &spec, "refused hush-setting");
    cluster["metadata"]["annotations"] =
        json!({"kubectl.kubernetes.io/last-applied-configuration": spec.to_string()});
    cluster
}

fn leaky_pod(name: &str) -> Value {
    let mut pod = pod(name);
    pod["spec"] = json!({"containers": [
        {
            "name": "broker", "command": ["/usr/bin/headwater-broker"], "args": ["--token", "hush"],
            "env": [
                {"name": "ANYTHING", "value": "hush"},
                {"name": "HEADWATER_SECRET", "value": "hush"},
                {"name": "HEADWATER_LOG_LEVEL", "value": "debug"},
            ],
        },
        {"name": "sidecar", "args": ["-phush"]},
    ]});
    pod["status"]["containerStatuses"] = json!([{"name": "broker", "restartCount": 1}]);
    pod
}

/// Runs the command and unpacks the bundle.
fn report(api: &MockApiServer, args: &[&str]) -> (Run, BTreeMap<String, String>) {
    let dir = tempfile::tempdir().unwrap();
    let run = run_to_completion(
        api.command()
            .current_dir(&dir)
            .args(["k8s", "report"])
            .args(args),
    )
    .exits(0);
    let file = File::open(dir.path().join(run.stdout.trim())).unwrap();
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o077, 0);
    let mut archive = tar::Archive::new(GzDecoder::new(file));
    let files = archive.entries().unwrap().map(|entry| {
        let entry = entry.unwrap();
        let path = entry.path().unwrap().display().to_string();
        (
            path.split_once('/').unwrap().1.to_owned(),
            read_to_string(entry).unwrap(),
        )
    });
    (run, files.collect())
}

#[track_caller]
fn assert_contains(files: &BTreeMap<String, String>, parts: &[(&str, &str)]) {
    for (path, part) in parts {
        let has_it = files.get(*path).is_some_and(|text| text.contains(part));
        assert!(has_it, "{path} lacks {part:?}: {files:#?}");
    }
}

#[test]
fn bundle_has_diagnostics_and_no_credentials() {
    let api = MockApiServer::start(leaky_objects);
    let metrics = spawn_server(|mut stream| {
        BufReader::new(&stream)
            .lines()
            .map_while(Result::ok)
            .take_while(|line| !line.is_empty())
            .for_each(drop);
        stream
            .write_all(b"HTTP/1.0 200 OK\r\n\r\nheadwater_brokers 2\n")
            .unwrap();
    });
    api.set_backend("demo-1:7680", metrics);
    let (_, files) = report(&api, &["--log-lines", "50"]);
    for (path, text) in &files {
        assert!(
            !text.contains("hush") && !text.contains("foreign"),
            "{path}:\n{text}"
        );
    }
    assert_contains(
        &files,
        &[
            ("resources/cluster.yaml", "https://REDACTED@minio:9000"),
            ("resources/cluster.yaml", "name: tier-key"),
            ("resources/cluster.yaml", "log.format: text"),
            ("resources/topics.yaml", "name: orders"),
            ("resources/mirrors.yaml", "kafka:9092"),
            ("status.yaml", "name: old"),
            ("resources/pods.yaml", "value: debug"),
            ("resources/configmaps.yaml", "region=eu&sig=REDACTED"),
            ("resources/events.yaml", "@registry failed"),
            ("status.yaml", "refused REDACTED"),
            ("pods/shop/demo-0/broker.log", "started\n"),
            ("pods/shop/demo-0/broker.previous.log", "started\n"),
            ("pods/shop/demo-1/metrics.txt", "headwater_brokers 2"),
        ],
    );
    assert_eq!(
        files["pods/system/op-1/operator.log"],
        "[earlier lines left out]\nnewest\n"
    );
    for request in api.requests() {
        assert!(request.starts_with("GET "), "{request}");
        assert!(
            !request.contains("secrets") && !request.contains("sidecar"),
            "{request}"
        );
        assert_eq!(request.contains("/log?"), request.contains("tailLines=50"));
        assert!(
            !request.contains("/configmaps") || request.contains("instance%3Ddemo"),
            "{request}"
        );
    }
    let (_, files) = report(&api, &["--log-lines", "0"]);
    assert!(!files.keys().any(|path| path.ends_with(".log")));
}

#[test]
fn parts_that_cannot_be_read_are_noted() {
    let api = MockApiServer::start(|path| match path {
        path if path == format!("{SHOP}/clusters") => list(&[cluster("demo")]),
        path if path == format!("{SHOP}/topics") => {
            demo_objects("/apis/headwater.dev/v1alpha1/topics")
        }
        "/api/v1/namespaces/shop/pods" => list(&[leaky_pod("demo-0")]),
        _ => None,
    });
    let (run, files) = report(&api, &[]);
    run.stderr_contains("parts could not be read");
    assert_contains(
        &files,
        &[
            ("resources/topics.yaml", "name: orders"),
            ("summary.txt", "all namespaces: cannot list topics"),
            ("summary.txt", "namespace shop: cannot list events"),
            ("summary.txt", "demo-0/broker.log: cannot read the log"),
            ("summary.txt", "metadata.yaml: cannot open a tunnel"),
        ],
    );
}

#[test]
fn a_bundle_needs_a_cluster_and_replaces_no_file() {
    let api = MockApiServer::start(demo_objects);
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("report.tar.gz");
    let run = |cluster| api.run(&["k8s", "report", cluster, "--file", path.to_str().unwrap()]);
    run("moon").exits(3);
    assert!(!path.exists());
    fs::write(&path, "mine").unwrap();
    run("demo")
        .exits(1)
        .stderr_contains("choose another path with --file");
    assert_eq!(fs::read_to_string(&path).unwrap(), "mine");
}

#[test]
fn metadata_comes_from_any_responsive_broker() {
    let broker = Broker::start();
    let api = MockApiServer::start(leaky_objects);
    api.set_backend("demo-1:7650", broker.endpoint.parse().unwrap());
    let (_, files) = report(&api, &["--log-lines", "0"]);
    assert_contains(
        &files,
        &[
            ("metadata.yaml", "topic: default/flights"),
            ("metadata.yaml", "voters:"),
            ("status.yaml", "healthy: true"),
        ],
    );
}
