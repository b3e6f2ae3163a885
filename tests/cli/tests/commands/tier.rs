//! The tier commands against a scripted broker.

use std::pin::Pin;
use std::sync::{Arc, Mutex};

use headwater_proto::v1;
use headwater_proto::v1::cluster_service_server::{ClusterService, ClusterServiceServer};
use headwater_proto::v1::tier_service_server::{TierService, TierServiceServer};
use headwater_proto::v1::topic_service_server::{TopicService, TopicServiceServer};
use headwater_proto::v1::verify_tier_response::Event;
use headwater_test_support::cli::{Run, run};
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status};

/// A fake broker with one topic, `default/orders`, that is tiered by default.
struct FakeBroker {
    shared: Arc<FakeState>,
    endpoint: String,
    _runtime: tokio::runtime::Runtime,
}

struct FakeState {
    has_tier: bool,
    /// The events that `VerifyTier` streams.
    events: Vec<Event>,
    /// The topic's explicit settings.
    config: Mutex<v1::TopicConfig>,
    verify_requests: Mutex<Vec<v1::VerifyTierRequest>>,
}

impl FakeBroker {
    fn start(has_tier: bool, events: Vec<Event>) -> FakeBroker {
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        let listener = runtime
            .block_on(TcpListener::bind("127.0.0.1:0"))
            .expect("a free port");
        let endpoint = listener.local_addr().expect("it is bound").to_string();
        let shared = Arc::new(FakeState {
            has_tier,
            events,
            config: Mutex::default(),
            verify_requests: Mutex::default(),
        });
        let served = tonic::transport::Server::builder()
            .add_service(ClusterServiceServer::from_arc(shared.clone()))
            .add_service(TierServiceServer::from_arc(shared.clone()))
            .add_service(TopicServiceServer::from_arc(shared.clone()))
            .serve_with_incoming(TcpListenerStream::new(listener));
        runtime.spawn(served);
        FakeBroker {
            shared,
            endpoint,
            _runtime: runtime,
        }
    }

    fn run(&self, args: &[&str]) -> Run {
        run(&[args, &["--endpoint", &self.endpoint]].concat())
    }

    fn tiering(&self) -> Option<bool> {
        self.shared
            .config
            .lock()
            .expect("the lock is not poisoned")
            .tiering
    }
}

impl FakeState {
    fn topic(&self, config: v1::TopicConfig) -> v1::Topic {
        v1::Topic {
            name: "default/orders".into(),
            partitions: 1,
            config: Some(config),
            effective_config: Some(v1::TopicConfig {
                tiering: Some(config.tiering.unwrap_or(true)),
                local_retention_ms: Some(config.local_retention_ms.unwrap_or(86_400_000)),
                local_retention_bytes: Some(config.local_retention_bytes.unwrap_or(-1)),
                retention_ms: Some(config.retention_ms.unwrap_or(604_800_000)),
                ..v1::TopicConfig::default()
            }),
            revision: 7,
            ..v1::Topic::default()
        }
    }
}

#[tonic::async_trait]
impl TierService for FakeState {
    async fn get_tier_status(
        &self,
        request: Request<v1::GetTierStatusRequest>,
    ) -> Result<Response<v1::GetTierStatusResponse>, Status> {
        let tier = self.has_tier.then(|| v1::TierInfo {
            url: "s3://logs/prod".into(),
            reachable: true,
            ..v1::TierInfo::default()
        });
        let topics = request.into_inner().topics.into_iter();
        let partitions = topics.map(|topic| v1::PartitionTierStatus {
            topic,
            tiering: true,
            tier_end_offset: Some(42),
            ..v1::PartitionTierStatus::default()
        });
        Ok(Response::new(v1::GetTierStatusResponse {
            tier,
            partitions: partitions.collect(),
            unanswered: Vec::new(),
        }))
    }

    type VerifyTierStream =
        Pin<Box<dyn futures::Stream<Item = Result<v1::VerifyTierResponse, Status>> + Send>>;

    async fn verify_tier(
        &self,
        request: Request<v1::VerifyTierRequest>,
    ) -> Result<Response<Self::VerifyTierStream>, Status> {
        let mut verified = self
            .verify_requests
            .lock()
            .expect("the lock is not poisoned");
        verified.push(request.into_inner());
        let response = |event: &Event| {
            let event = Some(event.clone());
            Ok(v1::VerifyTierResponse { event })
        };
        let responses: Vec<_> = self.events.iter().map(response).collect();
        Ok(Response::new(Box::pin(futures::stream::iter(responses))))
    }
}

#[tonic::async_trait]
impl TopicService for FakeState {
    async fn get_topic(
        &self,
        _request: Request<v1::GetTopicRequest>,
    ) -> Result<Response<v1::GetTopicResponse>, Status> {
        let config = *self.config.lock().expect("the lock is not poisoned");
        let topic = Some(self.topic(config));
        Ok(Response::new(v1::GetTopicResponse {
            topic,
            ..Default::default()
        }))
    }

    async fn update_topic(
        &self,
        request: Request<v1::UpdateTopicRequest>,
    ) -> Result<Response<v1::UpdateTopicResponse>, Status> {
        let request = request.into_inner();
        let wanted = request.topic.unwrap_or_default();
        assert_eq!(
            wanted.revision, 7,
            "the update must be conditional on the previewed revision"
        );
        let config = wanted.config.unwrap_or_default();
        if !request.validate_only {
            *self.config.lock().expect("the lock is not poisoned") = config;
        }
        let topic = Some(self.topic(config));
        Ok(Response::new(v1::UpdateTopicResponse {
            extended_config: None,
            topic,
        }))
    }
}

#[tonic::async_trait]
impl ClusterService for FakeState {
    async fn get_cluster(
        &self,
        _request: Request<v1::GetClusterRequest>,
    ) -> Result<Response<v1::GetClusterResponse>, Status> {
        Ok(Response::new(v1::GetClusterResponse::default()))
    }

    type WatchMetadataStream = futures::stream::Empty<Result<v1::WatchMetadataResponse, Status>>;
}

fn summary(problems: i64) -> Event {
    Event::Summary(v1::VerifyTierSummary {
        partitions: 1,
        objects: 2,
        bytes: 4096,
        problems,
        checksums: true,
        partitions_unchecked: Some(0),
    })
}

#[test]
fn status_shows_the_tier_and_the_requested_partitions() {
    let fake = FakeBroker::start(true, Vec::new());
    let status = fake.run(&["tier", "status", "orders", "-n", "shop"]);
    let table = status.exits(0).stdout;
    assert!(
        table.starts_with("tier          s3://logs/prod\n"),
        "{table}"
    );
    assert!(table.contains("shop/orders/0   on"), "{table}");
    let json = fake.run(&["tier", "status", "orders", "-o", "json"]);
    let json: serde_json::Value = serde_json::from_str(&json.exits(0).stdout).expect("it is JSON");
    assert_eq!(json["partitions"][0]["tier_end_offset"], 42);
    assert_eq!(json["tier"]["reachable"], true);
}

#[test]
fn verify_exits_with_0_if_intact_and_1_on_a_problem() {
    let intact = FakeBroker::start(true, vec![summary(0)]);
    let run = intact
        .run(&["tier", "verify", "orders", "--quick"])
        .exits(0);
    assert!(
        run.stdout.contains("all present and intact"),
        "{}",
        run.stdout
    );
    let requests = intact
        .shared
        .verify_requests
        .lock()
        .expect("the lock is not poisoned")
        .clone();
    assert_eq!(requests[0].topics, ["orders"]);
    assert!(!requests[0].checksums);

    let problem = v1::TierProblem {
        topic: "default/orders".into(),
        object_key: "c/t/0/0-1-u".into(),
        kind: v1::TierProblemKind::Missing.into(),
        ..v1::TierProblem::default()
    };
    let events = vec![Event::Problem(problem), summary(1)];
    let run = FakeBroker::start(true, events).run(&["tier", "verify", "-o", "json"]);
    let run = run
        .exits(1)
        .stderr_contains("records of 1 object have no readable copy");
    let json: serde_json::Value = serde_json::from_str(&run.stdout).expect("it is JSON");
    assert_eq!(json["problems"][0]["kind"], "missing");
    assert_eq!(json["summary"]["problems"], 1);
}

#[test]
fn verify_without_a_summary_fails() {
    let fake = FakeBroker::start(true, Vec::new());
    let run = fake.run(&["tier", "verify"]).exits(1);
    assert_eq!(run.stderr_contains("ended early").stdout, "");
}

#[test]
fn disabling_tiering_needs_confirmation_and_dry_run_only_previews() {
    let fake = FakeBroker::start(true, Vec::new());
    let edit = ["topic", "edit", "orders", "--tiering=false"];
    fake.run(&edit)
        .exits(2)
        .stderr_contains("add --yes")
        .stderr_contains("nothing more is uploaded");
    fake.run(&[&edit[..], &["--dry-run"]].concat())
        .exits(0)
        .stderr_contains("stay readable until they expire")
        .stderr_contains("could be changed");
    assert_eq!(fake.tiering(), None);
    fake.run(&[&edit[..], &["--yes"]].concat())
        .exits(0)
        .stderr_contains("nothing more is uploaded");
    assert_eq!(fake.tiering(), Some(false));
    fake.run(&["topic", "edit", "orders", "--tiering", "default"])
        .exits(0)
        .stderr_contains("deleted 1d after the records were appended");
    assert_eq!(fake.tiering(), None);
}

#[test]
fn shorter_retention_warns_about_deletion_and_longer_does_not() {
    // Retention deletes records both locally and in the tier, so the warning appears with and
    // without a tier.
    for has_tier in [true, false] {
        let fake = FakeBroker::start(has_tier, Vec::new());
        let edit = |retention| fake.run(&["topic", "edit", "orders", "--retention", retention]);
        edit("1d")
            .exits(0)
            .stderr_contains("records are deleted 1d after they were appended")
            .stderr_contains("do not come back");
        let longer = edit("forever").exits(0);
        assert!(!longer.stderr.contains("deleted"), "{}", longer.stderr);
        assert!(!longer.stderr.contains("no tier"), "{}", longer.stderr);
    }
}

#[test]
fn no_confirmation_is_needed_without_a_tier() {
    let fake = FakeBroker::start(false, Vec::new());
    fake.run(&["topic", "edit", "orders", "--tiering=false"])
        .exits(0)
        .stderr_contains("the cluster has no tier");
    assert_eq!(fake.tiering(), Some(false));
}

#[test]
fn check_needs_no_cluster_and_reports_by_its_exit_code() {
    let passed = run(&["tier", "check", "memory:"]).exits(0);
    assert_eq!(
        passed.stdout.matches(" ok").count(),
        11,
        "{}",
        passed.stdout
    );
    run(&["tier", "check", "fs:///dev/null/tier"])
        .exits(1)
        .stderr_contains("cannot open the directory");
    run(&["tier", "check", "gs://bucket"])
        .exits(2)
        .stderr_contains("gcs://BUCKET");
}
