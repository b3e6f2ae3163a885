//! The Kubernetes commands against a mock API server.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_test_support::cli::{Broker, program, run_to_completion};
use serde_json::{Value, json};

use crate::api_server::{MockApiServer, spawn_server};

pub(crate) fn list(items: &[Value]) -> Option<Value> {
    Some(json!({"apiVersion": "v1", "kind": "List", "metadata": {}, "items": items}))
}

pub(crate) fn resource(kind: &str, name: &str, spec: &Value, message: &str) -> Value {
    let condition = json!({
        "type": "Ready", "status": "True", "reason": "Ready", "message": message,
        "observedGeneration": 1, "lastTransitionTime": "2026-01-01T00:00:00Z",
    });
    json!({
        "apiVersion": "headwater.dev/v1alpha1", "kind": kind,
        "metadata": {"name": name, "namespace": "shop", "generation": 1, "resourceVersion": "7"},
        "spec": spec, "status": {"conditions": [condition]},
    })
}

pub(crate) fn cluster(name: &str) -> Value {
    resource(
        "Cluster",
        name,
        &json!({"storage": {"size": "1Gi"}}),
        "all brokers serve",
    )
}

pub(crate) const SHOP: &str = "/apis/headwater.dev/v1alpha1/namespaces/shop";

/// Serves a mock Kubernetes cluster with one Cluster, one Topic and no pods.
pub(crate) fn demo_objects(path: &str) -> Option<Value> {
    let topic = json!({"clusterRef": {"name": "demo"}});
    match path {
        path if path == format!("{SHOP}/clusters") => list(&[cluster("demo")]),
        "/apis/headwater.dev/v1alpha1/topics" => {
            list(&[resource("Topic", "orders", &topic, "there it is")])
        }
        path if path == format!("{SHOP}/mirrors") => list(&[]),
        path if path.starts_with("/api/v1/namespaces/shop/") => list(&[]),
        _ => None,
    }
}

/// Serves one Topic that is stuck in deletion, and one that is not being deleted.
fn stuck_objects(path: &str) -> Option<Value> {
    let metadata = |name: &str, deleted: Option<&str>| {
        json!({
            "apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadata",
            "metadata": {
                "name": name, "namespace": "shop", "resourceVersion": "7",
                "finalizers": ["other.dev/x", "headwater.dev/topic"], "deletionTimestamp": deleted,
            },
        })
    };
    let old = metadata("old", Some("2026-01-01T00:00:00Z"));
    match path {
        path if path == format!("{SHOP}/topics") => list(&[old, metadata("alive", None)]),
        path if path == format!("{SHOP}/topics/old") => Some(old),
        path if path == format!("{SHOP}/clusters") => list(&[]),
        _ => None,
    }
}

#[test]
fn missing_kubeconfig_error_names_the_path() {
    for args in [
        &["k8s", "status"][..],
        &["k8s", "port-forward"],
        &["k8s", "unstick"],
        &["context", "import", "demo"],
    ] {
        run_to_completion(program().args(args))
            .exits(3)
            .stderr_contains("there is no /nonexistent/kubeconfig")
            .stderr_contains("--kubeconfig FILE");
    }
    run_to_completion(program().args(["k8s", "status", "--kubeconfig", "/nonexistent/other"]))
        .exits(3)
        .stderr_contains("cannot read the kubeconfig /nonexistent/other");
}

#[test]
fn an_unknown_kube_context_is_not_found_and_the_known_ones_are_named() {
    let api = MockApiServer::start(|_| None);
    api.run(&["k8s", "status", "--kube-context", "moon"])
        .exits(3)
        .stderr_contains("there is no context moon in the kubeconfig")
        .stderr_contains("its contexts are here");
}

#[test]
fn conflicting_flags_are_rejected_before_any_request() {
    let api = MockApiServer::start(|_| None);
    api.run(&["k8s", "unstick", "--context", "here"])
        .exits(2)
        .stderr_contains("--kube-context");
    api.run(&["k8s", "status", "-A", "-n", "shop"]).exits(2);
    assert_eq!(api.requests(), Vec::<String>::new());
}

/// Replaces the server URL in the kubeconfig and returns the old one.
fn replace_server_url(api: &MockApiServer, url: &str) -> String {
    let text = std::fs::read_to_string(api.kubeconfig()).expect("it is there");
    let start = text.find("http://").expect("it has a server");
    let end = start + text[start..].find('\'').expect("it is quoted");
    let old = &text[start..end];
    std::fs::write(api.kubeconfig(), text.replace(old, url)).expect("it can be written");
    old.to_owned()
}

/// Starts a proxy that tunnels everything to `server`. Also returns the request line of each
/// CONNECT.
fn proxy(server: SocketAddr) -> (SocketAddr, Arc<Mutex<Vec<String>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("it is bound");
    let requests = Arc::new(Mutex::new(Vec::new()));
    let recorded = Arc::clone(&requests);
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let mut head = String::new();
            let mut reader = BufReader::new(client.try_clone().expect("a second handle"));
            while !head.ends_with("\r\n\r\n") && reader.read_line(&mut head).unwrap_or(0) > 0 {}
            let line = head.lines().next().unwrap_or_default().to_owned();
            recorded.lock().expect("no panic").push(line);
            let server = TcpStream::connect(server).expect("it listens");
            (&client)
                .write_all(b"HTTP/1.1 200 OK\r\n\r\n")
                .expect("it waits");
            let back = [&client, &server].map(|end| end.try_clone().expect("a second handle"));
            std::thread::spawn(move || std::io::copy(&mut reader, &mut &server));
            std::thread::spawn(move || std::io::copy(&mut &back[1], &mut &back[0]));
        }
    });
    (address, requests)
}

#[test]
fn remote_api_server_is_reached_through_the_proxy() {
    let api = MockApiServer::start(demo_objects);
    let server = replace_server_url(&api, "http://k8s.example:8080");
    let address = server.trim_start_matches("http://");
    let address = address.parse().expect("an address");
    // Each run gets its own proxy, which may record a spare connection after the run has ended.
    let tunnels_of_status = || {
        let (proxy, requests) = proxy(address);
        let mut command = api.command();
        command.env("HTTP_PROXY", format!("http://{proxy}"));
        command.env_remove("NO_PROXY").env_remove("no_proxy");
        run_to_completion(command.args(["k8s", "status"])).exits(0);
        requests.lock().expect("no panic").clone()
    };
    let requests = tunnels_of_status();
    assert!(
        !requests.is_empty()
            && requests
                .iter()
                .all(|line| line == "CONNECT k8s.example:8080 HTTP/1.1"),
        "{requests:?}"
    );
    // As in kubectl, a local server bypasses the proxy.
    replace_server_url(&api, &server);
    assert_eq!(tunnels_of_status(), Vec::<String>::new());
}

#[test]
fn unreachable_api_server_is_named() {
    let api = MockApiServer::start(|_| None);
    replace_server_url(&api, "http://127.0.0.1:1");
    let run = api.run(&["k8s", "status"]);
    let run = run
        .exits(1)
        .stderr_contains("cannot reach Kubernetes")
        .stderr_contains("127.0.0.1:1");
    assert!(!run.stderr.contains("ERROR"), "{}", run.stderr);
}

#[test]
fn environment_proxy_is_not_used_for_loopback() {
    let api = MockApiServer::start(demo_objects);
    let mut command = api.command();
    for name in ["HTTP_PROXY", "HTTPS_PROXY"] {
        command.env(name, "http://127.0.0.1:1");
    }
    run_to_completion(command.args(["k8s", "status"])).exits(0);
}

#[test]
fn missing_crd_error_names_the_chart() {
    let api = MockApiServer::start(|_| None);
    api.run(&["k8s", "status"])
        .exits(3)
        .stderr_contains("Headwater is not installed")
        .stderr_contains("helm install");
    api.run(&["k8s", "unstick"]).exits(0);
}

#[test]
fn status_shows_resources_and_read_errors() {
    let api = MockApiServer::start(demo_objects);
    let run = api.run(&["k8s", "status"]).exits(0);
    for part in [
        "✓ Cluster shop/demo is Ready",
        "1 Topic: all Ready",
        "there is no broker pod",
        "health: unknown: no broker is ready",
    ] {
        assert!(
            run.stdout.contains(part),
            "{part:?} is not in\n{}",
            run.stdout
        );
    }
    let run = api.run(&["k8s", "status", "demo", "-o", "json"]).exits(0);
    let status: Value = serde_json::from_str(&run.stdout).expect("it is JSON");
    assert_eq!(status["clusters"][0]["topics"][0]["topic"], "shop/orders");
    api.run(&["k8s", "status", "moon"])
        .exits(3)
        .stderr_contains("there is no Cluster moon in namespace shop")
        .stderr_contains("its Clusters are demo");
}

#[test]
fn cluster_that_is_not_ready_causes_exit_code_1() {
    let api = MockApiServer::start(|path| {
        let mut cluster = cluster("demo");
        cluster["metadata"]["generation"] = 2.into();
        match path {
            path if path.ends_with("/clusters") => list(&[cluster]),
            _ => list(&[]),
        }
    });
    let run = api.run(&["k8s", "status"]).exits(1);
    assert!(run.stdout.contains("(StatusOutdated)"), "{}", run.stdout);
    run.stderr_contains("Cluster shop/demo is not Ready");
}

#[test]
fn unstick_removes_only_our_finalizer_from_deleted_resources() {
    let api = MockApiServer::start(stuck_objects);
    let run = api.run(&["k8s", "unstick", "--dry-run"]).exits(0);
    assert!(
        run.stdout.contains("Topic shop/old, being deleted"),
        "{}",
        run.stdout
    );
    assert!(!run.stdout.contains("alive"), "{}", run.stdout);
    api.run(&["k8s", "unstick"])
        .exits(2)
        .stderr_contains("--yes");
    let patches = || {
        let mut requests = api.requests();
        requests.retain(|requests| requests.starts_with("PATCH"));
        requests
    };
    assert_eq!(patches(), Vec::<String>::new());
    api.run(&["k8s", "unstick", "--yes"])
        .exits(0)
        .stderr_contains("Topic shop/old is released");
    let patch = json!({"metadata": {"finalizers": ["other.dev/x"], "resourceVersion": "7"}});
    assert_eq!(patches(), [format!("PATCH {SHOP}/topics/old {patch}")]);
}

#[test]
fn an_imported_cluster_is_a_context() {
    let api = MockApiServer::start(demo_objects);
    api.run(&["context", "import", "moon"]).exits(3);
    api.run(&["context", "import", "--name", "work"])
        .exits(0)
        .stderr_contains("topics of namespace shop, -n names another");
    let list = api.run(&["context", "list"]).exits(0).stdout;
    let row = "*   work   Cluster shop/demo of kube context here   shop";
    assert!(list.contains(row), "{list}");
    let show = api.run(&["context", "show", "-o", "json"]).exits(0).stdout;
    let shown: Value = serde_json::from_str(&show).expect("it is JSON");
    let kubeconfig = api.kubeconfig();
    assert_eq!(
        shown["kubernetes"],
        json!({
            "cluster": "demo", "namespace": "shop", "context": "here", "kubeconfig": kubeconfig,
        })
    );
    assert_eq!(shown["namespace"], "shop");
    api.run(&["topic", "list", "--timeout", "2s"])
        .exits(1)
        .stderr_contains("no broker of Cluster shop/demo is ready")
        .stderr_contains("headwater k8s status demo -n shop");
    let doctor = api.run(&["doctor", "--timeout", "2s"]).exits(1).stdout;
    assert!(doctor.contains("✗ tunnel"), "{doctor}");
}

#[cfg(unix)]
#[test]
fn binary_acts_as_a_kubectl_plugin_under_that_name() {
    let dir = tempfile::tempdir().expect("a directory");
    for name in ["kubectl-headwater", "kubectl_headwater"] {
        let link = dir.path().join(name);
        let program = Path::new(env!("CARGO_BIN_EXE_headwater"));
        std::os::unix::fs::symlink(program, &link).expect("a link");
        let help = run_to_completion(Command::new(&link).args(["status", "--help"])).exits(0);
        let usage = "Usage: kubectl headwater status [OPTIONS] [CLUSTER]";
        assert!(help.stdout.contains(usage), "{}", help.stdout);
        run_to_completion(&mut Command::new(&link))
            .exits(2)
            .stderr_contains("Usage: kubectl headwater");
        let mut command = Command::new(&link);
        command.env("KUBECONFIG", "/nonexistent/kubeconfig");
        run_to_completion(command.env_remove("KUBERNETES_SERVICE_HOST").arg("status"))
            .exits(3)
            .stderr_contains("there is no kubeconfig");
    }
}

/// A ready pod of Cluster `demo_objects`.
pub(crate) fn pod(name: &str) -> Value {
    let labels = json!({"app.kubernetes.io/instance": "demo"});
    json!({
        "metadata": {"name": name, "namespace": "shop", "uid": name, "labels": labels},
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]},
    })
}

/// Serves the same objects as `demo_objects`, plus one ready pod called `name`.
fn demo_objects_with_pod(path: &str, name: &str) -> Option<Value> {
    match path {
        "/api/v1/namespaces/shop/pods" => list(&[pod(name)]),
        path => demo_objects(path),
    }
}

/// Starts a server that echoes each line, prefixed with `name`.
fn echo(name: &'static str) -> SocketAddr {
    spawn_server(move |stream| {
        for line in BufReader::new(&stream).lines().map_while(Result::ok) {
            if writeln!(&stream, "{name}: {line}").is_err() {
                return;
            }
        }
    })
}

/// A line-based request and response client.
struct LineClient(BufReader<TcpStream>);

impl LineClient {
    fn open(port: u16) -> LineClient {
        let stream = TcpStream::connect(("127.0.0.1", port)).expect("it listens");
        let timeout = Some(Duration::from_secs(20));
        stream.set_read_timeout(timeout).expect("a timeout");
        LineClient(BufReader::new(stream))
    }

    fn request(&mut self, text: &str) -> String {
        writeln!(self.0.get_mut(), "{text}").expect("it is open");
        let mut response = String::new();
        self.0.read_line(&mut response).expect("it responds");
        response.trim_end().to_owned()
    }

    fn is_closed(&mut self) -> bool {
        matches!(self.0.read(&mut [0; 1]), Ok(0))
    }
}

#[test]
fn a_forwarded_port_outlives_its_pod_and_carries_many_connections() {
    static PODS: AtomicU32 = AtomicU32::new(0);
    let name = || ["demo-0", "demo-1"][PODS.load(Ordering::SeqCst) as usize];
    let api = MockApiServer::start(move |path| demo_objects_with_pod(path, name()));
    api.set_backend("demo-0:7650", echo("first"));
    api.set_backend("demo-1:7650", echo("second"));
    let mut command = api.command();
    command.args(["k8s", "port-forward", "--port", "0"]);
    let mut child = command.stderr(Stdio::piped()).spawn().expect("it starts");
    let mut stderr = BufReader::new(child.stderr.take().expect("it is piped"));
    let mut next = || {
        let mut line = String::new();
        stderr.read_line(&mut line).expect("it can be read");
        line.trim_end().to_owned()
    };
    let line = next();
    let rest = line
        .strip_prefix("forwarding localhost:")
        .expect("it forwards");
    let (port, rest) = rest.split_once(' ').expect("a port");
    assert_eq!(rest, "to pod demo-0 of Cluster shop/demo; Ctrl-C ends it");
    let port: u16 = port.parse().expect("a port");

    let mut lines: Vec<_> = (0..20).map(|_| LineClient::open(port)).collect();
    for (number, line) in lines.iter_mut().enumerate() {
        let text = format!("{number} {}", "x".repeat(100_000));
        assert_eq!(line.request(&text), format!("first: {text}"));
    }
    PODS.store(1, Ordering::SeqCst);
    api.close_tunnels();
    assert!(lines.into_iter().all(|mut line| line.is_closed()));
    assert_eq!(LineClient::open(port).request("again"), "second: again");
    assert_eq!(next(), "forwarding to pod demo-1 of Cluster shop/demo now");

    let taken = port.to_string();
    api.run(&["k8s", "port-forward", "--port", &taken])
        .exits(1)
        .stderr_contains("another program uses the port")
        .stderr_contains("--port 0");
    let id = child.id().to_string();
    let killed = Command::new("kill").args(["-INT", &id]).status();
    assert!(killed.expect("there is a kill").success());
    assert_eq!(next(), "forwarding ended");
    assert_eq!(child.wait().expect("it ends").code(), Some(0));
}

#[test]
fn a_forwarded_port_waits_for_a_broker_that_restarts() {
    static READY: AtomicBool = AtomicBool::new(false);
    let api = MockApiServer::start(|path| {
        let mut response = demo_objects_with_pod(path, "demo-0")?;
        let condition = response.pointer_mut("/items/0/status/conditions/0/status");
        if let Some(status) = condition.filter(|_| !READY.load(Ordering::SeqCst)) {
            *status = json!("False");
        }
        Some(response)
    });
    let mut command = api.command();
    command.args(["k8s", "port-forward", "--port", "0"]);
    let mut child = command.stderr(Stdio::piped()).spawn().expect("it starts");
    let stderr = BufReader::new(child.stderr.take().expect("it is piped"));
    let mut stderr = stderr.lines().map_while(Result::ok);
    assert_eq!(
        stderr.next().as_deref(),
        Some("no broker of Cluster shop/demo is ready: demo-0 is not ready; waiting")
    );
    READY.store(true, Ordering::SeqCst);
    let forwards = stderr.next().expect("it prints another line");
    assert!(forwards.starts_with("forwarding localhost:"), "{forwards}");
    child.kill().expect("it runs");
    child.wait().expect("it ends");
}

#[test]
fn forbidden_tunnel_is_reported_immediately() {
    // A pod without a backend: the API server forbids the tunnel.
    let api = MockApiServer::start(|path| demo_objects_with_pod(path, "demo-0"));
    let run = api.run(&["k8s", "status"]).exits(0);
    let part = "demo-0: cannot open a tunnel to pod demo-0";
    assert!(run.stdout.contains(part), "{}", run.stdout);
    assert!(run.stdout.contains("HTTP status 403"), "{}", run.stdout);
}

#[test]
fn imported_context_opens_its_own_tunnel() {
    let broker = Broker::start();
    let api = MockApiServer::start(|path| demo_objects_with_pod(path, "demo-0"));
    api.set_backend("demo-0:7650", broker.endpoint.parse().expect("an address"));
    api.run(&["context", "import", "demo"]).exits(0);
    api.run(&["topic", "create", "orders"]).exits(0);
    let names = api.run(&["topic", "list", "-o", "name"]).exits(0);
    let names = names
        .stderr_contains("showing only namespace shop; -A lists all")
        .stdout;
    assert_eq!(names, "shop/orders\n");
    let names = api.run(&["topic", "list", "-A", "-o", "name"]).exits(0);
    assert_eq!(names.stdout, "default/flights\nshop/orders\n");
    let flights = api
        .run(&["consume", "default/flights", "--max", "800"])
        .exits(0);
    assert_eq!(flights.stdout.lines().count(), 800);
    let status = api.run(&["k8s", "status"]).exits(0).stdout;
    assert!(status.contains("health: ✓ healthy"), "{status}");
}
