//! Clusters with `spec.security`, used from outside Kubernetes through one NodePort.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use headwater_client::{Client, ClientConfig};
use headwater_crds::{Cluster, Login, Reason, Topic, User};
use headwater_e2e::kubernetes::{
    ApiOutage, CommandOutput, Kubernetes, NAMESPACE, cluster, expect_intact, headwater, kubectl,
    produce, shell, topic, user,
};
use headwater_e2e::{Program, Tool, require};
use k8s_openapi::api::core::v1::{Secret, Service};
use serde_json::json;
use tempfile::TempDir;

const RECORDS: usize = 30_000;

pub(crate) fn node_address(port: u16) -> String {
    let path = "jsonpath={.items[0].status.addresses[?(@.type==\"InternalIP\")].address}";
    format!(
        "{}:{port}",
        kubectl(&["get", "nodes", "-o", path]).expect_success()
    )
}

/// The Secret of a User, saved as files.
pub(crate) struct Credentials {
    directory: TempDir,
    pub(crate) address: String,
}

impl Credentials {
    pub(crate) async fn of(kube: &Kubernetes, namespace: &str, name: &str) -> Credentials {
        kube.await_ready::<User>(namespace, name).await;
        let data = kube.get::<Secret>(namespace, name).await.data.unwrap();
        let directory = tempfile::tempdir().unwrap();
        for (key, value) in &data {
            std::fs::write(directory.path().join(key), &value.0).unwrap();
        }
        Credentials {
            directory,
            address: String::from_utf8(data["external-address"].0.clone()).unwrap(),
        }
    }

    pub(crate) fn path(&self, key: &str) -> String {
        self.directory.path().join(key).display().to_string()
    }

    /// Starts kcat with the generated configuration, changed only where it names a location.
    fn kcat(&self, arguments: &[&str]) -> Child {
        let generated = std::fs::read_to_string(self.path("librdkafka.properties")).unwrap();
        let moved = format!(
            "{generated}bootstrap.servers={}\nssl.ca.location={}\n",
            self.address,
            self.path("ca.crt")
        );
        std::fs::write(self.path("kcat.conf"), moved).unwrap();
        let mut command = Command::new("timeout");
        command
            .args(["240", "kcat", "-q", "-E", "-F", &self.path("kcat.conf")])
            .args(arguments);
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap()
    }

    pub(crate) fn headwater(&self, login: &[&str], arguments: &[&str]) -> CommandOutput {
        let connection = [
            "--endpoint",
            &self.address,
            "--ca-file",
            &self.path("ca.crt"),
        ];
        headwater(
            self.directory.path(),
            &[&connection, login, arguments].concat(),
        )
    }

    pub(crate) fn with_password(&self, arguments: &[&str]) -> CommandOutput {
        let name = std::fs::read_to_string(self.path("username")).unwrap();
        self.headwater(
            &["--user", &name, "--password-file", &self.path("password")],
            arguments,
        )
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and kcat"]
async fn a_kafka_client_writes_and_reads_through_one_node_port_while_a_broker_is_killed() {
    require(&[Tool::Kcat]);
    let kube = Kubernetes::start().await;
    let external = json!({"type": "NodePort", "address": node_address(30653)});
    let spec =
        json!({"replicas": 3, "storage": {"size": "1Gi"}, "security": {}, "external": external});
    let manifests = cluster("edge", &spec.to_string())
        + &topic("edge-events", "{clusterRef: {name: edge}, partitions: 6}")
        + &user(
            "edge-app",
            "{clusterRef: {name: edge}, allow: [{role: produce, topics: [edge-events]}, \
             {role: consume, topics: [edge-events], groups: [readers]}]}",
        );
    kube.apply(NAMESPACE, &manifests).await.unwrap();
    let edge: Cluster = kube.await_ready(NAMESPACE, "edge").await;
    assert_eq!(edge.status.unwrap().login, Some(Login::Required));
    kube.await_ready::<Topic>(NAMESPACE, "edge-events").await;
    let app = Credentials::of(&kube, NAMESPACE, "edge-app").await;

    let mut producer = app.kcat(&[
        "-P",
        "-t",
        "edge-events",
        "-K:",
        "-X",
        "enable.idempotence=true",
    ]);
    let mut consumer = app.kcat(&[
        "-u",
        "-X",
        "auto.offset.reset=earliest",
        "-G",
        "readers",
        "edge-events",
    ]);
    let mut input = producer.stdin.take().unwrap();
    let mut output = BufReader::new(consumer.stdout.take().unwrap()).lines();
    let mut read = BTreeSet::new();
    let mut read_until = |count: usize| {
        while read.len() < count {
            read.insert(
                output
                    .next()
                    .expect("the consumer runs")
                    .unwrap()
                    .parse::<usize>()
                    .unwrap(),
            );
        }
    };
    for number in 0..RECORDS {
        writeln!(input, "{number}:{number}").unwrap();
        if number == RECORDS / 3 {
            tokio::task::block_in_place(|| read_until(number / 2));
            kubectl(&[
                "delete",
                "pod",
                "edge-0",
                "-n",
                NAMESPACE,
                "--force",
                "--grace-period=0",
            ])
            .expect_success();
        }
    }
    drop(input);
    assert!(
        producer.wait().unwrap().success(),
        "a record was not acknowledged"
    );
    tokio::task::block_in_place(|| read_until(RECORDS));
    Command::new("kill")
        .arg(consumer.id().to_string())
        .status()
        .unwrap();
    consumer.wait().unwrap();
    kube.await_ready::<Cluster>(NAMESPACE, "edge").await;
    let stored = app
        .with_password(&["consume", "edge-events", "-o", "template={value}"])
        .expect_success();
    assert_eq!(stored.lines().count(), RECORDS, "records stored");

    let denied = app
        .with_password(&["topic", "delete", "edge-events", "--yes"])
        .expect_failure();
    assert!(denied.contains("no delete permission"), "{denied}");
    app.headwater(&[], &["topic", "list"]).expect_failure();
    let tested = kube.helm_test("edge");
    assert!(tested.contains("Succeeded"), "{tested}");

    kube.await_ready::<Cluster>(NAMESPACE, "edge").await;
    kube.patch::<Cluster>(NAMESPACE, "edge", json!({"spec": {"external": null}}))
        .await;
    kube.await_deleted::<Service>(NAMESPACE, "edge-external")
        .await;
    kube.delete::<User>(NAMESPACE, "edge-app").await;
    kube.delete::<Topic>(NAMESPACE, "edge-events").await;
    kube.discard_cluster("edge").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes with a stoppable API server, and `cargo xtask image`"]
async fn users_of_another_namespace_get_only_what_is_declared() {
    let kube = Kubernetes::start().await;
    let external = json!({"type": "NodePort", "address": node_address(30654)});
    let spec = json!({"storage": {"size": "1Gi"}, "security": {}, "external": external, "topicNamespaces": ["*"]});
    kube.start_cluster("tenants", &spec.to_string()).await;
    let rates = topic("rates", "{clusterRef: {name: tenants}, partitions: 1}");
    kube.apply(NAMESPACE, &rates).await.unwrap();
    kube.with_namespace("shop", async |shop| {
        let reference = format!("clusterRef: {{name: tenants, namespace: {NAMESPACE}}}");
        let allow = "allow: [{role: view, topics: ['*']}]";
        let manifests = topic("orders", &format!("{{{reference}, partitions: 1}}"))
            + &user("billing", &format!("{{{reference}, {allow}}}"))
            + &user(
                "robot",
                &format!("{{{reference}, {allow}, serviceAccount: default}}"),
            );
        kube.apply(shop, &manifests).await.unwrap();
        kube.await_not_ready::<User>(shop, "billing", Reason::SecretForbidden)
            .await;
        kube.upgrade(&["--set", &format!("userNamespaces={{{shop}}}")])
            .expect_success();
        kube.await_ready::<Topic>(shop, "orders").await;
        let billing = Credentials::of(&kube, shop, "billing").await;
        let list = || billing.with_password(&["topic", "list"]);
        let await_list = async |description: &str, check: fn(&CommandOutput) -> bool| {
            let started = Instant::now();
            kube.eventually(description, async || check(&list()).then_some(()))
                .await;
            eprintln!("{description} after {:?}", started.elapsed());
        };
        let listed = list().expect_success();
        assert!(
            listed.contains("orders") && !listed.contains("rates"),
            "{listed}"
        );

        let grant = json!([{"principal": format!("{shop}/billing"), "role": "view"}]);
        kube.patch::<Topic>(NAMESPACE, "rates", json!({"spec": {"allow": grant}}))
            .await;
        await_list("the grant applies", |it| it.stdout().contains("rates")).await;
        kube.patch::<Topic>(NAMESPACE, "rates", json!({"spec": {"allow": null}}))
            .await;
        await_list("the grant is revoked", |it| {
            it.succeeded() && !it.stdout().contains("rates")
        })
        .await;

        // A deleted Secret is a rotation, after which the previous password still works.
        kube.delete::<Secret>(shop, "billing").await;
        kube.eventually("there is a new Secret", async || {
            kube.find::<Secret>(shop, "billing").await
        })
        .await;
        let rotated = Credentials::of(&kube, shop, "billing").await;
        assert_ne!(
            std::fs::read(rotated.path("password")).unwrap(),
            std::fs::read(billing.path("password")).unwrap()
        );
        rotated.with_password(&["topic", "list"]).expect_success();
        list().expect_success();

        let robot = Credentials::of(&kube, shop, "robot").await;
        let whoami = |audience: &str| {
            let token = kubectl(&[
                "create",
                "token",
                "default",
                "-n",
                shop,
                "--audience",
                audience,
            ]);
            std::fs::write(robot.path("token"), token.expect_success()).unwrap();
            || robot.headwater(&["--token-file", &robot.path("token")], &["user", "whoami"])
        };
        whoami("headwater:other/cluster")().expect_failure();
        let log_in = whoami(&format!("headwater:{NAMESPACE}/tenants"));
        let mut outage = ApiOutage::from_env();
        outage.begin();
        assert!(
            log_in()
                .expect_success()
                .contains(&format!("sa:{shop}/default"))
        );
        outage.end();

        kube.await_ready::<Cluster>(NAMESPACE, "tenants").await;
        kube.patch::<User>(shop, "billing", json!({"spec": {"allow": []}}))
            .await;
        await_list("the rules are removed", |it| {
            it.succeeded() && !it.stdout().contains("orders")
        })
        .await;
        kube.delete::<User>(shop, "billing").await;
        await_list("the deleted User is out", |it| !it.succeeded()).await;
        kube.upgrade(&["--set", "userNamespaces=null"])
            .expect_success();
    })
    .await;
    kube.delete::<Topic>(NAMESPACE, "rates").await;
    kube.discard_cluster("tenants").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_running_cluster_starts_to_require_logins_and_keeps_its_records() {
    let kube = Kubernetes::start_shared().await;
    let manifest = |security: &str| {
        cluster(
            "closing",
            &format!("{{replicas: 3, storage: {{size: 1Gi}}{security}}}"),
        )
    };
    let ledger = topic("ledger", "{clusterRef: {name: closing}, partitions: 3}");
    kube.apply(NAMESPACE, &(manifest("") + &ledger))
        .await
        .unwrap();
    kube.await_ready::<Cluster>(NAMESPACE, "closing").await;
    kube.await_ready::<Topic>(NAMESPACE, "ledger").await;
    let history = produce(
        &kube.forward("closing").await.client().await,
        "ledger",
        3,
        3_000,
    )
    .await;
    let exposed = kube.secret("closing").await;

    let jump = kube
        .apply(NAMESPACE, &manifest(", security: {}"))
        .await
        .unwrap_err();
    assert!(
        format!("{jump:?}").contains("login: Optional first"),
        "{jump:?}"
    );
    kube.apply(NAMESPACE, &manifest(", security: {login: Optional}"))
        .await
        .unwrap();
    for progress in ["staged", "swapped", "done"] {
        let is_reached =
            async || (kube.secret("closing").await.get("rotation")? == progress).then_some(());
        kube.eventually(progress, is_reached).await;
    }
    kube.await_ready::<Cluster>(NAMESPACE, "closing").await;
    assert_ne!(kube.secret("closing").await["secret"], exposed["secret"]);
    let anonymous = async || {
        let forward = kube.kubectl_forward("closing", 7650).await;
        headwater_e2e::headwater(&forward.endpoint(), &["topic", "list"])
            .status
            .success()
    };
    assert!(anonymous().await);

    kube.apply(NAMESPACE, &manifest(", security: {login: Required}"))
        .await
        .unwrap();
    let secured: Cluster = kube.await_ready(NAMESPACE, "closing").await;
    assert_eq!(secured.status.unwrap().login, Some(Login::Required));
    assert!(!anonymous().await);
    kube.apply(NAMESPACE, &manifest("")).await.unwrap_err();
    let audience = format!("headwater:{NAMESPACE}/closing");
    let token = kubectl(&[
        "create",
        "token",
        "closing-admin",
        "-n",
        NAMESPACE,
        "--audience",
        &audience,
    ])
    .expect_success();
    let forward = kube.forward("closing").await;
    let mut config = ClientConfig::new(forward.endpoint());
    config.credentials = Some(headwater_client::Credentials::token_source(move || {
        token.clone()
    }));
    expect_intact(&Client::connect(config).await.unwrap(), "ledger", &history).await;
    kube.delete::<Topic>(NAMESPACE, "ledger").await;
    kube.discard_cluster("closing").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_user_verifies_an_external_certificate_of_another_ca() {
    let kube = Kubernetes::start_shared().await;
    let address = node_address(30655);
    let directory = tempfile::tempdir().unwrap();
    let script = format!(
        "'{}' tls generate --dir . {}
         kubectl create secret generic corporate-tls -n {NAMESPACE} --from-file=ca.crt,tls.crt,tls.key",
        Program::Cli.path().display(),
        address.rsplit_once(':').unwrap().0
    );
    shell(directory.path(), &script).expect_success();
    let external = json!({"type": "NodePort", "address": address, "tlsSecret": "corporate-tls"});
    let spec = json!({"storage": {"size": "1Gi"}, "security": {}, "external": external});
    kube.start_cluster("corporate", &spec.to_string()).await;
    kube.apply(
        NAMESPACE,
        &user("remote", "{clusterRef: {name: corporate}, allow: []}"),
    )
    .await
    .unwrap();
    let remote = Credentials::of(&kube, NAMESPACE, "remote").await;
    let is_routed = async || tokio::net::TcpStream::connect(&address).await.ok();
    kube.eventually("the node port is open", is_routed).await;
    remote.with_password(&["user", "whoami"]).expect_success();
    kube.delete::<User>(NAMESPACE, "remote").await;
    kube.discard_cluster("corporate").await;
    kube.delete::<Secret>(NAMESPACE, "corporate-tls").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_user_reports_its_deleted_cluster_before_the_next_resync() {
    let kube = Kubernetes::start_shared().await;
    kube.start_cluster("fleeting", "{storage: {size: 1Gi}, security: {}}")
        .await;
    kube.apply(
        NAMESPACE,
        &user("orphan", "{clusterRef: {name: fleeting}, allow: []}"),
    )
    .await
    .unwrap();
    kube.await_ready::<User>(NAMESPACE, "orphan").await;
    // The status update of `orphan` triggers one more reconciliation of it. Wait for that to end,
    // by creating a second User and waiting until it is ready.
    kube.apply(
        NAMESPACE,
        &user("later", "{clusterRef: {name: fleeting}, allow: []}"),
    )
    .await
    .unwrap();
    kube.await_ready::<User>(NAMESPACE, "later").await;
    kube.discard_cluster("fleeting").await;
    let deleted = Instant::now();
    kube.await_not_ready::<User>(NAMESPACE, "orphan", Reason::ClusterNotFound)
        .await;
    assert!(
        deleted.elapsed() < Duration::from_secs(30),
        "{:?}",
        deleted.elapsed()
    );
    for name in ["orphan", "later"] {
        kube.delete::<User>(NAMESPACE, name).await;
    }
}
