//! The CLI against a cluster in Kubernetes.

use std::os::unix::fs::symlink;
use std::process::Command;

use headwater_crds::Topic;
use headwater_e2e::Program;
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, SHARED_CLUSTER, headwater, topic};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn k8s_status_shows_a_cluster_and_an_imported_context_reaches_it() {
    let kube = Kubernetes::start().await;
    kube.ensure_shared_cluster().await;
    let seen = topic(
        "seen",
        &format!("{{clusterRef: {{name: {SHARED_CLUSTER}}}, partitions: 2}}"),
    );
    kube.apply(NAMESPACE, &seen).await.unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "seen").await;
    let home = tempfile::tempdir().unwrap();

    let screen = headwater(
        home.path(),
        &["k8s", "status", SHARED_CLUSTER, "-n", NAMESPACE],
    )
    .expect_success();
    for part in [
        "Cluster headwater/shared",
        "seen",
        "shared-0",
        "data-shared-0",
        "1 of 1 ready",
    ] {
        assert!(screen.contains(part), "the screen lacks {part}:\n{screen}");
    }
    // Every broker start causes these warning events. The command hides them once the Cluster is
    // Ready.
    for part in ["FailedScheduling", "Unhealthy"] {
        assert!(!screen.contains(part), "the screen has {part}:\n{screen}");
    }
    let json = headwater(
        home.path(),
        &[
            "k8s",
            "status",
            SHARED_CLUSTER,
            "-n",
            NAMESPACE,
            "-o",
            "json",
        ],
    );
    let json: serde_json::Value = serde_json::from_str(&json.expect_success()).unwrap();
    assert_eq!(json["clusters"][0]["name"], SHARED_CLUSTER);

    headwater(
        home.path(),
        &["context", "import", SHARED_CLUSTER, "-n", NAMESPACE],
    )
    .expect_success();
    let topics = headwater(home.path(), &["topic", "list", "-o", "name"]).expect_success();
    let names: Vec<&str> = topics.lines().collect();
    assert!(names.contains(&"headwater/seen"), "{topics}");
    let cluster = headwater(home.path(), &["doctor"]);
    assert!(
        cluster.succeeded(),
        "{}{}",
        cluster.stdout(),
        cluster.stderr()
    );
    kube.delete::<Topic>(NAMESPACE, "seen").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn kubectl_finds_the_cli_as_a_plugin() {
    let kube = Kubernetes::start().await;
    kube.ensure_shared_cluster().await;
    let directory = tempfile::tempdir().unwrap();
    symlink(
        Program::Cli.path(),
        directory.path().join("kubectl-headwater"),
    )
    .unwrap();
    let path = std::env::var("PATH").unwrap();
    let output = Command::new("kubectl")
        .args(["headwater", "status", SHARED_CLUSTER, "-n", NAMESPACE])
        .env("PATH", format!("{}:{path}", directory.path().display()))
        .output()
        .unwrap();
    let screen = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{output:?}");
    assert!(screen.contains("Cluster headwater/shared"), "{screen}");
}
