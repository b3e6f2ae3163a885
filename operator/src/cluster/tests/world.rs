//! A fake Kubernetes cluster and brokers that run under the real reconciler. Panics on any action
//! that could lose records or stop two brokers at once.

mod brokers;
mod connection;
mod kubernetes;
mod nodes;
mod obstacles;
mod quorum;
mod safety;
mod scheduler;
mod security;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_core::ids::{BrokerId, StorageId};
use headwater_core::metadata::Image;
use headwater_crds::{Cluster, ready_reason};
use headwater_proto::internal::v1::{Origin, RestoreState};
use headwater_proto::v1::SecurityChange;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use self::connection::{Connection, Faults, Nemesis};
pub(super) use self::kubernetes::{CLUSTER, SET, claim_path, pod_path};
use self::kubernetes::{PODS_MAX, merge};
use self::nodes::Outage;
pub(super) use self::nodes::{NOT_READY_AFTER, node_path};
use self::quorum::Quorum;
pub(super) use self::scheduler::{Binding, volume_path};
pub(super) use self::security::secret_path;
use super::{MINIMAL, cluster, settings};
use crate::cluster::reconcile_once;
use crate::context::Context;
use crate::metrics::Metrics;
use crate::{clock, fake};

/// Maximum number of reconciliations. If the simulated state still changes after this many, the
/// test fails as not converging.
const ROUNDS_MAX: usize = 400;
/// The longest time between two turns of a running operator. After three minutes without a turn, it
/// would conclude that it was down.
const TURN_SECONDS: i64 = 170;

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct World {
    /// The time for the operator and Kubernetes. It stands still unless a test moves it.
    pub(super) now: Timestamp,
    /// The API server's objects, by path.
    pub(super) objects: BTreeMap<String, Value>,
    /// A broker's storage id is the UID of its claim.
    pub(super) quorum: Quorum,
    /// The metadata in the bucket.
    pub(super) backup: Option<Image>,
    pub(super) is_bucket_unreachable: bool,
    /// The name that the running cluster has in the bucket.
    pub(super) name_in_bucket: Option<String>,
    origin: Option<Origin>,
    /// The pods whose names still resolve to their predecessors.
    pub(super) stale_names: BTreeSet<String>,
    /// Evicted pods, in order.
    pub(super) evicted_pods: Vec<String>,
    /// Reasons of the `Warning` events.
    pub(super) warning_reasons: BTreeSet<String>,
    /// Number of pods that can be scheduled, if limited.
    pub(super) schedulable_pod_limit: Option<u64>,
    /// Whether the brokers are of a version without logins.
    pub(super) has_old_brokers: bool,
    /// The topics that wait for compaction. While there are any, the cluster is below its level.
    pub(super) waiting_topics: Vec<String>,
    pub(super) is_login_required: bool,
    /// The findings that each broker reports.
    pub(super) findings: Vec<headwater_proto::v1::Finding>,
    /// The security changes, by owner.
    pub(super) declared: BTreeMap<String, Vec<SecurityChange>>,
    /// If set, running pods keep the old contents of a Secret that has changed.
    pub(super) has_slow_kubelets: bool,
    /// If set, replaces each status that the operator writes, as if the update were lost.
    pub(super) frozen_status: Option<Value>,
    /// The Secrets as each pod last saw them.
    mounted: BTreeMap<String, security::Mounted>,
    /// The volumes that belong to the cluster, including those of brokers that are still joining.
    formatted_volumes: BTreeSet<StorageId>,
    /// Applies to volumes that are provisioned from now on.
    pub(super) volume_binding: Binding,
    /// Requests for paths with these prefixes are forbidden.
    pub(super) forbidden_paths: Vec<String>,
    pub(super) obstacles: obstacles::Obstacles,
    /// The machines that are dead or cut off.
    outages: BTreeMap<String, Outage>,
    restore: Option<RestoreState>,
    last_uid: u32,
}

impl World {
    /// Creates a world with a Cluster that no operator has seen yet. Node `node-N` is in zone `zN`.
    pub(super) fn with_cluster(replicas: i32) -> World {
        let mut world = World {
            now: "2026-01-01T00:00:00Z".parse().unwrap(),
            ..World::default()
        };
        world.set_nodes(&Vec::from_iter((0..PODS_MAX).map(|it| format!("z{it}"))));
        let mut declared = cluster(MINIMAL);
        declared.metadata.namespace = Some("headwater".to_owned());
        world.objects.insert(CLUSTER.to_owned(), json!(declared));
        world.patch_spec(json!({"replicas": replicas}));
        world
    }

    pub(super) async fn ready(replicas: i32) -> World {
        let mut world = World::with_cluster(replicas);
        assert_eq!(world.settle().await, "Ready");
        world
    }

    /// Like [`World::ready`], with a topic of up to three replicas.
    pub(super) async fn with_topic(replicas: i32) -> World {
        let mut world = World::ready(replicas).await;
        world.create_orders();
        world
    }

    /// Like [`World::with_topic`], with one node for each entry of `zones`.
    pub(super) async fn on_nodes(replicas: i32, zones: &[&str], binding: Binding) -> World {
        let mut world = World::with_cluster(replicas);
        world.set_nodes(zones);
        world.volume_binding = binding;
        assert_eq!(world.settle().await, "Ready");
        world.create_orders();
        world
    }

    /// Creates a topic of up to three replicas, with one partition for each broker.
    pub(super) fn create_orders(&mut self) {
        let count = self.quorum.image.brokers().count() as u32;
        let replicas_from = |first| {
            (first..first + count.min(3))
                .map(|it| BrokerId(1 + it % count))
                .collect()
        };
        self.quorum
            .create_topic("orders", (0..count).map(replicas_from).collect());
    }

    /// Patches the Cluster's spec.
    pub(super) fn patch_spec(&mut self, spec: Value) {
        let cluster = self.objects.get_mut(CLUSTER).unwrap();
        merge(&mut cluster["spec"], spec);
        let generation = &mut cluster["metadata"]["generation"];
        *generation = json!(generation.as_i64().unwrap_or(0) + 1);
    }

    pub(super) fn cluster(&self) -> Cluster {
        serde_json::from_value(self.objects[CLUSTER].clone()).unwrap()
    }

    /// Returns the message of the `Ready` condition.
    pub(super) fn message(&self) -> String {
        let conditions = self.cluster().status.unwrap().conditions;
        headwater_crds::condition(&conditions, headwater_crds::READY)
            .unwrap()
            .message
            .clone()
    }

    /// Returns the names of the claims in the `UNUSED_CLAIM` finding.
    pub(super) fn reported_claims(&self) -> Vec<String> {
        let findings = self.cluster().status.unwrap().findings;
        let unused = findings.iter().filter(|it| it.reason == "UNUSED_CLAIM");
        unused
            .flat_map(|it| it.subject.split(", "))
            .map(str::to_owned)
            .collect()
    }

    /// Reconciles until nothing changes, and returns the reason of the `Ready` condition.
    pub(super) async fn settle(&mut self) -> String {
        self.run_operator(usize::MAX).await;
        let status = self.cluster().status.unwrap();
        ready_reason(&status.conditions).unwrap().to_owned()
    }

    /// Lets time pass while an operator runs, and returns the reason of the `Ready` condition.
    pub(super) async fn wait(&mut self, seconds: i64) -> String {
        for elapsed in (0..seconds).step_by(TURN_SECONDS as usize) {
            self.settle().await;
            self.advance(TURN_SECONDS.min(seconds - elapsed));
        }
        self.settle().await
    }

    /// Lets time pass while no operator runs.
    pub(super) fn advance(&mut self, seconds: i64) {
        self.run_round();
        // The first step ends when a node that has just failed becomes NotReady.
        let first = seconds.min(NOT_READY_AFTER);
        for step in [first, seconds - first] {
            self.now += SignedDuration::from_secs(step);
            self.run_round();
        }
    }

    /// Runs a new operator until nothing changes or it has made `calls` calls. Returns whether it
    /// crashed.
    pub(super) async fn run_operator(&mut self, calls: usize) -> bool {
        let operator = Operator::start(self, calls, None);
        for _ in 0..ROUNDS_MAX {
            let has_crashed = operator
                .reconcile()
                .await
                .is_none_or(|result| result.map(|_| false).unwrap());
            let world = operator.world();
            let is_settled = world == *self;
            *self = world;
            if has_crashed || is_settled {
                return has_crashed;
            }
        }
        panic!(
            "the cluster does not converge: {}; {}",
            self.message(),
            self.members()
        );
    }

    /// Runs operators for a number of reconciliations, with failing calls, crashes and stale reads.
    pub(super) async fn run_with_faults(
        &mut self,
        seed: u64,
        reconciliations: usize,
        nemesis: Nemesis,
    ) {
        let mut operator = Operator::start(self, usize::MAX, Some(Faults::new(seed, nemesis)));
        for _ in 0..reconciliations {
            if operator.reconcile().await.is_none() {
                let faults = operator.connection.state.lock().unwrap().faults.take();
                operator = Operator::start(&operator.world(), usize::MAX, faults);
            }
        }
        *self = operator.world();
    }

    pub(super) fn run_round(&mut self) {
        self.run_node_controller();
        self.run_controllers();
        self.run_scheduler();
        self.start_containers();
        self.run_kubelets();
        self.run_brokers();
    }

    /// Formats each member as `pod=id@rack`.
    pub(super) fn members(&self) -> String {
        self.quorum
            .members()
            .members
            .iter()
            .map(|member| format!("{}={}@{}", member.node_name, member.broker_id, member.rack))
            .collect::<Vec<_>>()
            .join(" ")
    }
}

/// An operator process. Its cache never gets a newer Cluster than the one it starts with.
struct Operator {
    connection: Arc<Connection>,
    context: Arc<Context>,
    cached: Cluster,
}

impl Operator {
    fn start(world: &World, calls: usize, faults: Option<Faults>) -> Operator {
        let connection = Arc::new(Connection::new(world.clone(), calls, faults));
        let api = connection.clone();
        let client = fake::client(move |request| {
            api.call_with_state(request.0 != "GET", |state| {
                state
                    .world
                    .check_request(&request, &state.visible, &state.stranded);
                state.world.serve(request)
            })
        });
        let context = Context::new(client, settings(), connection.clone(), Metrics::default());
        Operator {
            connection,
            context,
            cached: world.cluster(),
        }
    }

    /// Runs one reconciliation and one round of the world. Returns `None` after a crash.
    async fn reconcile(
        &self,
    ) -> Option<Result<kube::runtime::controller::Action, crate::cluster::Error>> {
        self.connection.state.lock().unwrap().begin_reconciliation();
        let connection = self.connection.clone();
        let now = Box::new(move || connection.state.lock().unwrap().world.now);
        let reconciliation = reconcile_once(&self.cached, &self.context);
        let result = tokio::select! {
            biased;
            () = self.connection.crashed.notified() => None,
            result = clock::SIMULATED.scope(now, reconciliation) => Some(result),
        };
        self.connection.state.lock().unwrap().run_round();
        result
    }

    fn world(&self) -> World {
        self.connection.state.lock().unwrap().world.clone()
    }
}
