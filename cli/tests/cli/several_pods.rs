//! The Kubernetes commands against a Cluster of three pods. The mock API server lists all pods as
//! ready, even dead ones.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Stdio};

use headwater_test_support::cli::Broker;
use serde_json::Value;

use crate::api_server::{MockApiServer, spawn_server};
use crate::kubernetes::{demo_objects, list, pod};

fn three_pods(path: &str) -> Option<Value> {
    match path {
        "/api/v1/namespaces/shop/pods" => list(&["demo-0", "demo-1", "demo-2"].map(pod)),
        path => demo_objects(path),
    }
}

/// Starts a mock API server on which `demo-0` is dead and the other pods forward to `broker`.
fn with_a_dead_pod(broker: &Broker) -> MockApiServer {
    let api = MockApiServer::start(three_pods);
    api.set_backend("demo-0:7650", spawn_server(drop));
    api.set_backend("demo-1:7650", broker.endpoint.parse().unwrap());
    api.set_backend("demo-2:7650", broker.endpoint.parse().unwrap());
    api
}

/// A child process that is killed on drop.
struct KillOnDrop(Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        // It may already have exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn status_lists_and_queries_every_pod() {
    let broker = Broker::start();
    let api = with_a_dead_pod(&broker);
    let screen = api.run(&["k8s", "status"]).exits(0).stdout;
    for pod in ["demo-0", "demo-1", "demo-2"] {
        assert!(screen.contains(&format!("{pod}   ready")), "{screen}");
        assert!(
            api.requests()
                .concat()
                .contains(&format!("{pod}/portforward"))
        );
    }
    assert!(
        screen.contains("demo-0: cannot reach the broker"),
        "{screen}"
    );
    assert!(screen.contains("health: ✓ healthy"), "{screen}");
}

#[test]
fn imported_context_skips_a_dead_pod_and_fails_over() {
    let broker = Broker::start();
    let api = with_a_dead_pod(&broker);
    api.run(&["context", "import", "demo"]).exits(0);
    api.run(&["topic", "create", "orders", "--partitions", "1"])
        .exits(0);
    let produce = |value| {
        broker
            .run_with_input(&["produce", "shop/orders"], value)
            .exits(0)
    };
    produce(b"before\n");
    let mut command = api.command();
    command.args(["tail", "orders", "--from", "earliest"]);
    let mut tail = KillOnDrop(command.stdout(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(tail.0.stdout.take().unwrap()).lines();
    assert!(lines.next().unwrap().unwrap().contains("before"));

    api.set_backend("demo-1:7650", spawn_server(drop));
    api.close_tunnels();
    produce(b"after\n");
    assert!(lines.next().unwrap().unwrap().contains("after"));
    assert!(api.requests().concat().contains("demo-2/portforward"));
}

/// The forward always listens on Kafka's fixed port number. To avoid conflicts with other tests,
/// this test gives it a unique loopback IP address.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux for 127.0.0.0/8")]
fn kafka_port_fails_over_to_a_responsive_pod() {
    let replying = |text: &'static str| {
        spawn_server(move |mut stream| stream.write_all(text.as_bytes()).unwrap())
    };
    let api = MockApiServer::start(three_pods);
    for pod in ["demo-0", "demo-1"] {
        api.set_backend(&format!("{pod}:7650"), replying("settings"));
        api.set_backend(&format!("{pod}:9092"), replying(pod));
    }
    let [_, _, high, low] = std::process::id().to_be_bytes();
    let address = format!("127.92.{high}.{low}");
    let mut command = api.command();
    command.args([
        "k8s",
        "port-forward",
        "--kafka",
        "--port",
        "0",
        "--address",
        &address,
    ]);
    let mut forward = KillOnDrop(command.stderr(Stdio::piped()).spawn().unwrap());
    let mut stderr = BufReader::new(forward.0.stderr.take().unwrap()).lines();
    assert!(stderr.any(|line| line.unwrap().contains("connect to 127.0.0.1:9092")));
    let response = || {
        let stream = std::net::TcpStream::connect((address.as_str(), 9092)).unwrap();
        std::io::read_to_string(stream).unwrap()
    };
    assert_eq!(response(), "demo-0");
    api.set_backend("demo-0:7650", spawn_server(drop));
    api.set_backend("demo-0:9092", spawn_server(drop));
    assert_eq!(response(), "demo-1");
}
