//! The internal listener: waiting to be formed, the secret, and the operator's calls.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use headwater_broker::RunningBroker;
use headwater_broker::config::Settings;
use headwater_core::ids::{ClusterId, IncarnationId, StorageId};
use headwater_core::limits::INTERNAL_CONNECTIONS_MAX;
use headwater_core::metadata::Identity;
use headwater_log::OsDisk;
use headwater_proto::internal::v1::broker_service_client::BrokerServiceClient;
use headwater_proto::internal::v1::{
    BrokerState, CheckConfigurationRequest, FormClusterRequest, GetBrokerRequest,
    GetBrokerResponse, JoinClusterRequest,
};
use headwater_proto::v1::cluster_service_client::ClusterServiceClient;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use headwater_proto::v1::{ListTopicsRequest, WatchMetadataRequest};
use headwater_test_support::{Proxy, free_port};
use headwater_wait::Wait;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::task::JoinHandle;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;
use tonic::{Code, Request, Status};
use tonic_types::StatusExt as _;
use uuid::Uuid;

const SECRET: &str = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
const CLUSTER: &str = "11111111-2222-4333-8444-555555555555";

type Authenticated =
    InterceptedService<Channel, Box<dyn FnMut(Request<()>) -> Result<Request<()>, Status> + Send>>;

/// A starting broker whose internal port is known in advance.
struct StartingBroker {
    dir: TempDir,
    port: u16,
    http_port: u16,
    broker: JoinHandle<anyhow::Result<RunningBroker>>,
}

fn settings(dir: &Path, port: u16, http_port: u16) -> Settings {
    let secret = dir.join("secret");
    std::fs::write(&secret, SECRET).unwrap();
    Settings::embedded(&[
        ("data_dir", dir.join("data").to_str().unwrap()),
        ("listen.client", "127.0.0.1:0"),
        ("listen.http", &format!("127.0.0.1:{http_port}")),
        ("listen.internal", &format!("127.0.0.1:{port}")),
        ("internal.secret_file", secret.to_str().unwrap()),
        ("node_name", &format!("node-{port}")),
        ("shutdown_grace", "1s"),
        ("disk_guard.reserve_bytes", "1MiB"),
        ("memory.limit_bytes", "512MiB"),
    ])
    .unwrap()
}

fn start_on(dir: TempDir) -> StartingBroker {
    let [port, http_port] = [(); 2].map(|()| free_port());
    let settings = settings(dir.path(), port, http_port);
    let broker = tokio::spawn(headwater_broker::start(settings));
    StartingBroker {
        dir,
        port,
        http_port,
        broker,
    }
}

fn start() -> StartingBroker {
    start_on(tempfile::tempdir().unwrap())
}

impl StartingBroker {
    /// Connects as soon as the listener is up.
    async fn channel(&self) -> Channel {
        let address = format!("http://127.0.0.1:{}", self.port);
        let endpoint = Channel::from_shared(address).unwrap();
        Wait::seconds(60)
            .every_ms(25)
            .until("the internal listener", async || endpoint.connect().await)
            .await
    }

    async fn readiness(&self) -> std::io::Result<String> {
        let mut stream = tokio::net::TcpStream::connect(("127.0.0.1", self.http_port)).await?;
        stream.write_all(b"GET /readyz HTTP/1.0\r\n\r\n").await?;
        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        Ok(response)
    }

    async fn authenticated(&self, secret: &str, role: &'static str) -> Authenticated {
        let bearer = format!("Bearer {secret}").parse().unwrap();
        InterceptedService::new(
            self.channel().await,
            Box::new(move |mut request: Request<()>| {
                let metadata = request.metadata_mut();
                metadata.insert("authorization", Clone::clone(&bearer));
                metadata.insert("headwater-role", role.parse().unwrap());
                Ok(request)
            }),
        )
    }

    async fn operator(&self) -> BrokerServiceClient<Authenticated> {
        BrokerServiceClient::new(self.authenticated(SECRET, "operator").await)
    }

    async fn describe(&self) -> GetBrokerResponse {
        let mut operator = self.operator().await;
        operator
            .get_broker(GetBrokerRequest::default())
            .await
            .unwrap()
            .into_inner()
    }

    async fn form(&self, cluster: &str, storage: &str) -> Result<i32, Status> {
        let request = FormClusterRequest {
            cluster_id: cluster.to_owned(),
            storage_id: storage.to_owned(),
        };
        let formed = self.operator().await.form_cluster(request).await?;
        Ok(formed.into_inner().broker_id)
    }
}

fn reason(status: &Status) -> String {
    status.get_details_error_info().unwrap().reason
}

#[tokio::test]
async fn an_unformed_broker_waits_and_is_formed_by_one_idempotent_call() {
    let starting = start();
    let before = starting.describe().await;
    assert_eq!(before.state(), BrokerState::Unformed);
    assert!(before.disk_empty && before.cluster_id.is_empty() && before.broker_id.is_none());
    assert!(!starting.broker.is_finished());

    let id = starting.form(CLUSTER, &before.storage_id).await.unwrap();
    let again = starting.form(CLUSTER, &before.storage_id).await.unwrap();
    assert_eq!(id, again);
    let other = CLUSTER.replace('1', "9");
    let rejected = starting.form(&other, &before.storage_id).await.unwrap_err();
    assert_eq!(
        (rejected.code(), reason(&rejected).as_str()),
        (Code::FailedPrecondition, "WRONG_CLUSTER")
    );

    let StartingBroker { dir, broker, .. } = starting;
    broker.await.unwrap().unwrap().stop().await.unwrap();

    // The next start needs no FormCluster call.
    let starting = start_on(dir);
    let running = tokio::time::timeout(Duration::from_secs(30), starting.broker)
        .await
        .unwrap()
        .unwrap()
        .unwrap();
    assert!(running.internal_address().is_some());
    running.stop().await.unwrap();
}

#[tokio::test]
async fn a_cluster_is_not_formed_on_another_disk_than_the_inspected_one() {
    let starting = start();
    let rejected = starting.form(CLUSTER, CLUSTER).await.unwrap_err();
    assert_eq!(reason(&rejected), "WRONG_STORAGE");
    let rejected = starting.form("no uuid", CLUSTER).await.unwrap_err();
    assert_eq!(rejected.code(), Code::InvalidArgument);
    assert_eq!(starting.describe().await.state(), BrokerState::Unformed);
    starting.broker.abort();
}

#[tokio::test]
async fn the_public_services_respond_to_the_operator_once_the_broker_serves() {
    let starting = start();
    let mut topics = TopicServiceClient::new(starting.authenticated(SECRET, "operator").await);
    let early = topics.list_topics(ListTopicsRequest::default()).await;
    assert_eq!(reason(&early.unwrap_err()), "NOT_SERVING");
    let storage = starting.describe().await.storage_id;
    starting.form(CLUSTER, &storage).await.unwrap();
    let listed = topics.list_topics(ListTopicsRequest::default()).await;
    assert!(listed.unwrap().into_inner().topics.is_empty());
    starting
        .broker
        .await
        .unwrap()
        .unwrap()
        .stop()
        .await
        .unwrap();
}

#[tokio::test]
async fn calls_without_the_secret_and_a_role_are_rejected() {
    let starting = start();
    let wrong = SECRET.replace('0', "1");
    for (secret, role, expected) in [
        (wrong.as_str(), "operator", "SECRET_WRONG"),
        ("", "operator", "SECRET_WRONG"),
        (SECRET, "visitor", "ROLE_UNKNOWN"),
    ] {
        let mut client = BrokerServiceClient::new(starting.authenticated(secret, role).await);
        let rejected = client
            .get_broker(GetBrokerRequest::default())
            .await
            .unwrap_err();
        assert_eq!(rejected.code(), Code::Unauthenticated);
        assert_eq!(reason(&rejected), expected);
    }
    let mut anonymous = BrokerServiceClient::new(starting.channel().await);
    let rejected = anonymous
        .get_broker(GetBrokerRequest::default())
        .await
        .unwrap_err();
    assert_eq!(rejected.code(), Code::Unauthenticated);
    starting.broker.abort();
}

#[tokio::test]
async fn a_configuration_check_reports_the_same_errors_as_a_start() {
    let starting = start();
    let mut operator = starting.operator().await;
    let mut problems = async |yaml: &str| {
        let request = CheckConfigurationRequest {
            yaml: yaml.to_owned(),
        };
        let checked = operator.check_configuration(request).await.unwrap();
        checked.into_inner().problems
    };
    assert_eq!(problems("limits:\n  connections_max: 100\n").await, [""; 0]);
    let unknown = problems("limits:\n  conections_max: 100\n").await.concat();
    assert!(unknown.contains("limits.connections_max"), "{unknown}");
    let range = problems("topics:\n  partitions: 0\n").await.concat();
    assert!(
        range.contains("topics.partitions") && range.contains("1 to"),
        "{range}"
    );
    starting.broker.abort();
}

#[tokio::test]
async fn silent_connections_do_not_lock_out_a_caller_with_the_secret() {
    let starting = start();
    starting.describe().await;
    let mut silent = Vec::new();
    for _ in 0..INTERNAL_CONNECTIONS_MAX + 10 {
        let connection = tokio::net::TcpStream::connect(("127.0.0.1", starting.port));
        silent.push(connection.await.unwrap());
    }
    assert_eq!(starting.describe().await.state(), BrokerState::Unformed);
    starting.broker.abort();
}

#[tokio::test]
async fn a_replaced_secret_is_rejected_and_its_streams_end() {
    let starting = start();
    let storage = starting.describe().await.storage_id;
    starting.form(CLUSTER, &storage).await.unwrap();
    let channel = starting.authenticated(SECRET, "operator").await;
    let running = starting.broker.await.unwrap().unwrap();
    let mut clusters = ClusterServiceClient::new(channel);
    let request = || WatchMetadataRequest { topics: Vec::new() };
    let mut metadata = clusters
        .watch_metadata(request())
        .await
        .unwrap()
        .into_inner();

    std::fs::write(starting.dir.path().join("secret"), "7".repeat(64)).unwrap();
    let ended = async { while let Ok(Some(_)) = metadata.message().await {} };
    let ended = tokio::time::timeout(Duration::from_secs(30), ended);
    ended.await.expect("the stream ends");
    Wait::seconds(30)
        .until("the old secret is rejected", async || {
            let status = clusters.watch_metadata(request()).await.unwrap_err();
            status.code() == Code::Unauthenticated
        })
        .await;
    running.stop().await.unwrap();
}

#[tokio::test]
async fn a_vanished_operator_does_not_delay_shutdown() {
    let mut starting = start();
    let storage = starting.describe().await.storage_id;
    starting.form(CLUSTER, &storage).await.unwrap();
    let proxy = Proxy::start(("127.0.0.1", starting.port));
    starting.port = proxy.address().port();
    let channel = starting.authenticated(SECRET, "operator").await;
    let mut clusters = ClusterServiceClient::new(channel);
    let request = WatchMetadataRequest { topics: Vec::new() };
    let mut metadata = clusters.watch_metadata(request).await.unwrap().into_inner();
    assert!(metadata.message().await.unwrap().is_some());
    proxy.stall();

    let running = starting.broker.await.unwrap().unwrap();
    // The timeout is well below the 30 seconds after which the keepalive would detect the dead
    // connection.
    tokio::time::timeout(Duration::from_secs(10), running.stop_for_exit())
        .await
        .expect("the grace of 1 s has passed")
        .unwrap();
}

#[tokio::test]
async fn a_broker_waits_for_a_directory_that_another_broker_holds() {
    let StartingBroker { dir, broker, .. } = {
        let starting = start();
        let storage = starting.describe().await.storage_id;
        starting.form(CLUSTER, &storage).await.unwrap();
        starting
    };
    let first = broker.await.unwrap().unwrap();
    let second = start_on(dir);
    Wait::seconds(60)
        .until("it finds the directory locked", async || {
            second
                .readiness()
                .await
                .is_ok_and(|text| text.contains("cannot open the data directory"))
        })
        .await;
    assert!(!second.broker.is_finished(), "it waits");
    first.stop().await.unwrap();
    tokio::time::timeout(Duration::from_secs(30), second.broker)
        .await
        .unwrap()
        .unwrap()
        .unwrap()
        .stop()
        .await
        .unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_joins_on_request_and_never_forms_after_a_crash_while_joining() {
    let first = start();
    first
        .form(CLUSTER, &first.describe().await.storage_id)
        .await
        .unwrap();

    let crashed = tempfile::tempdir().unwrap();
    let disk = Arc::new(OsDisk::open(&crashed.path().join("data")).unwrap());
    let mut identity = Identity::open(disk, StorageId(Uuid::new_v4()), "").unwrap();
    identity
        .begin_incarnation(IncarnationId(Uuid::new_v4()), 0)
        .unwrap();
    identity
        .bind_cluster(ClusterId(CLUSTER.parse().unwrap()))
        .unwrap();
    drop(identity);

    let mut joined = Vec::new();
    for (id, newcomer) in [(2, start()), (3, start_on(crashed))] {
        let request = JoinClusterRequest {
            cluster_id: CLUSTER.to_owned(),
            storage_id: newcomer.describe().await.storage_id,
            members: vec![format!("127.0.0.1:{}", first.port)],
        };
        for _ in 0..2 {
            newcomer
                .operator()
                .await
                .join_cluster(request.clone())
                .await
                .unwrap();
        }
        let running = newcomer.broker.await.unwrap().unwrap();
        assert_eq!(running.facade().id().0, id);
        joined.push((running, newcomer.dir));
    }
}
