//! Deploys the order shop of `examples/spring-boot-orders` from its manifests and images.

use std::process::Command;

use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, kubectl};
use headwater_e2e::{Tool, repository, require};
use serde_json::{Value, json};

const ID: &str = "6a1f0c5e-0000-4000-8000-000000000001";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image`, a JDK and Maven"]
async fn an_order_posted_to_one_service_is_saved_by_the_other() {
    require(&[Tool::Java, Tool::Maven]);
    let example = repository().join("examples/spring-boot-orders");
    // Build the images before waiting for exclusive access to the cluster.
    let packed = Command::new(example.join("images")).status();
    assert!(packed.expect("bash runs").success(), "there are no images");
    let kube = Kubernetes::start().await;
    for service in ["order-api", "order-processor"] {
        kube.load_image(&example.join(service).join("target/jib-image.tar"));
    }
    let manifests = example.join("kubernetes.yaml");
    let manifests = manifests.to_str().expect("the clone's path is text");
    kubectl(&["apply", "-n", NAMESPACE, "-f", manifests]).expect_success();
    for service in ["order-api", "order-processor"] {
        kube.await_available(NAMESPACE, service).await;
    }

    let forward = kube.kubectl_forward("order-api", 8080).await;
    let orders = format!("http://{}/orders", forward.endpoint());
    let client = reqwest::Client::new();
    let order = json!({"customer": "alice", "product": "tea", "quantity": 2});
    let post = client.post(&orders).header("Idempotency-Key", ID);
    let post = post.header("Content-Type", "application/json");
    let response = post.body(order.to_string()).send().await.unwrap();
    assert!(response.status().is_success(), "{response:?}");
    // This response is read from the database.
    let saved = kube
        .eventually("the order is saved", async || {
            let response = client.get(&orders).send().await.ok()?.text().await.ok()?;
            let orders: Value = serde_json::from_str(&response).ok()?;
            Some(orders[0].clone()).filter(Value::is_object)
        })
        .await;
    assert_eq!(saved["id"], ID);
    assert_eq!(saved["state"], "confirmed");

    kubectl(&["delete", "-n", NAMESPACE, "-f", manifests, "--wait=false"]).expect_success();
    kube.discard_cluster("orders").await;
}
