//! A scripted Kubernetes with scripted brokers, under the real reconciler. It panics at every act that could lose records
//! or stop two brokers at once.

mod brokers;
mod kubernetes;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use futures::future::{self, BoxFuture};
use headwater_crds::{Cluster, ready_reason};
use headwater_proto::internal::v1::GetMembersResponse;
use serde_json::{Value, json};
use tokio::sync::Notify;

use self::kubernetes::{BUDGET, merge};
pub(super) use self::kubernetes::{CLUSTER, SET, claim_path, pod_path};
use super::{MINIMAL, cluster, settings};
use crate::cluster::reconcile_once;
use crate::context::Context;
use crate::fake;
use crate::metrics::Metrics;

/// A world that still changes after so many reconciliations never settles.
const ROUNDS_MAX: usize = 60;

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct World {
    /// What the API server has, by path.
    pub(super) objects: BTreeMap<String, Value>,
    /// The metadata. A broker's storage id is the UID of its claim.
    pub(super) quorum: GetMembersResponse,
    /// Pods in the order of their evictions.
    pub(super) evicted: Vec<String>,
    /// Reasons of the events of type `Warning`.
    pub(super) warnings: BTreeSet<String>,
    /// Whether the quorum refuses to let a broker go, because it has the last copy of a partition.
    pub(super) has_last_copies: bool,
    /// Whether replicas fail to catch up.
    pub(super) is_stuck: bool,
    /// How many pods find a node, if not all.
    pub(super) nodes: Option<u64>,
    cluster_id: Option<String>,
    /// Claims whose volumes no node reaches, by UID.
    stranded: BTreeSet<String>,
    uids: u32,
}

/// The operator's way to the world, which can end in the middle of a reconciliation.
struct Wire {
    world: Mutex<World>,
    /// How many calls are still answered. The next one takes effect, and the operator stops.
    calls_left: Mutex<usize>,
    stopped: Notify,
}

impl Wire {
    fn call<T: Send + 'static>(
        &self,
        writes: bool,
        act: impl FnOnce(&mut World) -> T,
    ) -> BoxFuture<'static, T> {
        let answer = act(&mut self.world.lock().unwrap());
        // A stop after a read leaves the same world as a stop after the write before it.
        let counts = writes || std::env::var_os("HEADWATER_EXHAUSTIVE").is_some();
        let mut left = self.calls_left.lock().unwrap();
        if counts && *left == 0 {
            self.stopped.notify_one();
            return Box::pin(future::pending());
        }
        *left -= usize::from(counts);
        Box::pin(future::ready(answer))
    }
}

impl World {
    /// A Cluster that no operator has seen yet.
    pub(super) fn declared(replicas: i32) -> World {
        let mut world = World::default();
        let mut declared = cluster(MINIMAL);
        declared.metadata.namespace = Some("headwater".to_owned());
        world.objects.insert(CLUSTER.to_owned(), json!(declared));
        world.change(json!({"replicas": replicas}));
        world
    }

    pub(super) async fn ready(replicas: i32) -> World {
        let mut world = World::declared(replicas);
        assert_eq!(world.settle().await, "Ready");
        world
    }

    /// Patches the Cluster's spec.
    pub(super) fn change(&mut self, spec: Value) {
        let cluster = self.objects.get_mut(CLUSTER).unwrap();
        merge(&mut cluster["spec"], spec);
        let generation = &mut cluster["metadata"]["generation"];
        *generation = json!(generation.as_i64().unwrap_or(0) + 1);
    }

    pub(super) fn cluster(&self) -> Cluster {
        serde_json::from_value(self.objects[CLUSTER].clone()).unwrap()
    }

    /// Reconciles until nothing changes, and gives the reason of the condition `Ready`.
    pub(super) async fn settle(&mut self) -> String {
        self.operate(usize::MAX).await;
        let status = self.cluster().status.unwrap();
        ready_reason(&status.conditions).unwrap().to_owned()
    }

    /// Runs a new operator until nothing changes or it has made so many calls. Whether it was stopped.
    pub(super) async fn operate(&mut self, calls: usize) -> bool {
        let wire = Arc::new(Wire {
            world: Mutex::new(self.clone()),
            calls_left: Mutex::new(calls),
            stopped: Notify::new(),
        });
        let api = wire.clone();
        let client =
            fake::client(move |asked| api.call(asked.0 != "GET", |world| world.serve(asked)));
        let context = Context::new(client, settings(), wire.clone(), Metrics::default());
        let seen = self.cluster();
        for _ in 0..ROUNDS_MAX {
            let is_stopped = tokio::select! {
                done = reconcile_once(&seen, &context) => done.map(|_| false).unwrap(),
                () = wire.stopped.notified() => true,
            };
            let mut world = wire.world.lock().unwrap();
            world.run_controllers();
            world.run_brokers();
            let is_settled = *world == *self;
            self.clone_from(&world);
            if is_stopped || is_settled {
                return is_stopped;
            }
        }
        panic!("it never settles: {:#}", self.objects[CLUSTER]["status"]);
    }

    /// Each member as `pod=id@rack`.
    pub(super) fn members(&self) -> String {
        let members = self.quorum.members.iter();
        let members = members
            .map(|member| format!("{}={}@{}", member.node_name, member.broker_id, member.rack));
        members.collect::<Vec<_>>().join(" ")
    }

    /// Whether others may evict a broker.
    pub(super) fn is_budget_open(&self) -> bool {
        let pending = self
            .nodes
            .map_or(0, |nodes| self.cluster().spec.replicas as u64 - nodes);
        self.objects[BUDGET]["spec"]["maxUnavailable"] == 1 + pending
    }
}
