//! The CLI against a cluster in Kubernetes.

use std::io::{BufRead as _, BufReader};
use std::os::unix::fs::symlink;
use std::process::{Command, Stdio};

use headwater_crds::Topic;
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, SHARED_CLUSTER, headwater, topic};
use headwater_e2e::{Process, Program};
use headwater_wait::{Wait, observe};
use reqwest::redirect::Policy;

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

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn console_logs_a_browser_in_to_a_secured_cluster() {
    let kube = Kubernetes::start_shared().await;
    kube.start_cluster("viewed", "{storage: {size: 1Gi}, security: {}}")
        .await;
    let home = tempfile::tempdir().unwrap();
    headwater(
        home.path(),
        &["context", "import", "viewed", "-n", NAMESPACE],
    )
    .expect_success();
    let mut command = Command::new(Program::Cli.path());
    command
        .arg("console")
        .env("XDG_CONFIG_HOME", home.path())
        .env_remove("HEADWATER_CONTEXTS");
    let mut console = Process::start(command.stdout(Stdio::piped())).unwrap();
    let link = BufReader::new(console.take_stdout().unwrap())
        .lines()
        .next()
        .unwrap()
        .unwrap();

    let browser = reqwest::Client::builder()
        .no_proxy()
        .redirect(Policy::none())
        .tls_certs_only([])
        .build()
        .unwrap();
    let login = browser.get(&link).send().await.unwrap();
    let cookie = login.headers()["set-cookie"]
        .to_str()
        .unwrap()
        .split(';')
        .next()
        .unwrap();
    let overview = || browser.get(login.url().join("/").unwrap());
    assert_eq!(overview().send().await.unwrap().status(), 303);
    let page = overview()
        .header("cookie", cookie)
        .send()
        .await
        .unwrap()
        .text()
        .await
        .unwrap();
    assert!(
        page.contains("The broker is up") && page.contains("viewed-admin"),
        "{page}"
    );
    let manifest = topic("managed", "{clusterRef: {name: viewed}}");
    kube.apply(NAMESPACE, &manifest).await.unwrap();
    let is_reported = async || {
        let request = browser.get(login.url().join("/edit?topic=managed").unwrap());
        let response = request.header("cookie", cookie).send().await.unwrap();
        observe(response.text().await.unwrap(), |it| {
            it.contains("manages it") && it.contains(&format!(">{NAMESPACE}/viewed<"))
        })
    };
    Wait::seconds(120)
        .until("the console knows the Cluster and its Topic", is_reported)
        .await;
    kube.delete::<Topic>(NAMESPACE, "managed").await;
    kube.discard_cluster("viewed").await;
}
