//! A scripted Kubernetes cluster and brokers that run under the real reconciler. Panics on any
//! action that could lose records or stop two brokers at once.

mod brokers;
mod kubernetes;
mod security;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use futures::future::{self, BoxFuture};
use headwater_crds::{Cluster, ready_reason};
use headwater_proto::internal::v1::GetMembersResponse;
use headwater_proto::v1::SecurityChange;
use serde_json::{Value, json};
use tokio::sync::Notify;

use self::kubernetes::{BUDGET, merge};
pub(super) use self::kubernetes::{CLUSTER, SET, claim_path, pod_path};
pub(super) use self::security::secret_path;
use super::{MINIMAL, cluster, settings};
use crate::cluster::reconcile_once;
use crate::context::Context;
use crate::fake;
use crate::metrics::Metrics;

/// Maximum number of reconciliations. If the simulated state still changes after this many, the
/// test fails as not converging.
const ROUNDS_MAX: usize = 120;

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct World {
    /// The API server's objects, by path.
    pub(super) objects: BTreeMap<String, Value>,
    /// The quorum's metadata. A broker's storage id is the UID of its claim.
    pub(super) quorum: GetMembersResponse,
    /// Evicted pods, in order.
    pub(super) evicted_pods: Vec<String>,
    /// Reasons of the `Warning` events.
    pub(super) warning_reasons: BTreeSet<String>,
    /// Whether the quorum rejects removing a broker because it holds the last replica of a
    /// partition.
    pub(super) holds_last_replicas: bool,
    /// Whether replicas fail to catch up.
    pub(super) is_replication_stuck: bool,
    /// Number of pods that can be scheduled, if limited.
    pub(super) schedulable_pod_limit: Option<u64>,
    /// Whether the brokers are of a version without logins.
    pub(super) has_old_brokers: bool,
    /// The topics that wait for compaction. While there are any, the cluster is below its level.
    pub(super) waiting_topics: Vec<String>,
    pub(super) is_login_required: bool,
    /// The security changes, by owner.
    pub(super) declared: BTreeMap<String, Vec<SecurityChange>>,
    /// The Secrets as each pod last saw them.
    mounted: BTreeMap<String, security::Mounted>,
    cluster_id: Option<String>,
    /// UIDs of the claims whose volumes no node can mount.
    stranded_claim_uids: BTreeSet<String>,
    last_uid: u32,
}

/// The operator's connection to the world. It can simulate a crash in the middle of a
/// reconciliation.
struct Connection {
    world: Mutex<World>,
    /// Number of calls that still get a response. The call after those takes effect, but the
    /// operator crashes before it sees the response.
    calls_remaining: Mutex<usize>,
    stopped: Notify,
}

impl Connection {
    fn call<T: Send + 'static>(
        &self,
        is_write: bool,
        action: impl FnOnce(&mut World) -> T,
    ) -> BoxFuture<'static, T> {
        let response = action(&mut self.world.lock().unwrap());
        // Reads are not crash points by default, because a crash after a read leaves the same state
        // as a crash after the preceding write.
        let is_counted = is_write || std::env::var_os("HEADWATER_EXHAUSTIVE").is_some();
        let mut remaining = self.calls_remaining.lock().unwrap();
        if is_counted && *remaining == 0 {
            self.stopped.notify_one();
            return Box::pin(future::pending());
        }
        *remaining -= usize::from(is_counted);
        Box::pin(future::ready(response))
    }
}

impl World {
    /// Creates a world with a Cluster that no operator has seen yet.
    pub(super) fn with_cluster(replicas: i32) -> World {
        let mut world = World::default();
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

    /// Reconciles until nothing changes, and returns the reason of the `Ready` condition.
    pub(super) async fn settle(&mut self) -> String {
        self.run_operator(usize::MAX).await;
        let status = self.cluster().status.unwrap();
        ready_reason(&status.conditions).unwrap().to_owned()
    }

    /// Runs a new operator until nothing changes or it has made `calls` calls. Returns whether it
    /// crashed.
    pub(super) async fn run_operator(&mut self, calls: usize) -> bool {
        let connection = Arc::new(Connection {
            world: Mutex::new(self.clone()),
            calls_remaining: Mutex::new(calls),
            stopped: Notify::new(),
        });
        let api = connection.clone();
        let client =
            fake::client(move |request| api.call(request.0 != "GET", |world| world.serve(request)));
        let context = Context::new(client, settings(), connection.clone(), Metrics::default());
        let cached = self.cluster();
        for _ in 0..ROUNDS_MAX {
            let is_stopped = tokio::select! {
                done = reconcile_once(&cached, &context) => done.map(|_| false).unwrap(),
                () = connection.stopped.notified() => true,
            };
            let mut world = connection.world.lock().unwrap();
            world.run_controllers();
            world.run_kubelets();
            world.run_brokers();
            let is_settled = *world == *self;
            self.clone_from(&world);
            if is_stopped || is_settled {
                return is_stopped;
            }
        }
        panic!(
            "the cluster does not converge: {:#}",
            self.objects[CLUSTER]["status"]
        );
    }

    /// Formats each member as `pod=id@rack`.
    pub(super) fn members(&self) -> String {
        self.quorum
            .members
            .iter()
            .map(|member| format!("{}={}@{}", member.node_name, member.broker_id, member.rack))
            .collect::<Vec<_>>()
            .join(" ")
    }

    /// Returns whether the disruption budget allows evicting a broker.
    pub(super) fn budget_allows_eviction(&self) -> bool {
        let pending = self
            .schedulable_pod_limit
            .map_or(0, |nodes| self.cluster().spec.replicas as u64 - nodes);
        self.objects[BUDGET]["spec"]["maxUnavailable"] == 1 + pending
    }
}
