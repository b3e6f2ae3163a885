//! Faults of whole nodes: a death, an isolation and a deletion.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use k8s_openapi::api::core::v1::Node;
use kube::ResourceExt as _;
use kube::api::ListParams;

use super::commands::{kubectl, run};
use super::settings::env_var;
use super::{CommandOutput, Kubernetes};

/// The prefix of the labels with which tests group nodes.
const POOL_LABEL: &str = "e2e.headwater.dev/pool";
const ZONE_LABEL: &str = "topology.kubernetes.io/zone";
/// One node for each broker of a quorum.
const WORKERS_MIN: usize = 3;

/// A way in which a node stops responding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeFault {
    /// Its processes end without closing a connection. Its disk stays.
    Dead,
    /// Its processes keep running, and all its packets are lost.
    Isolated,
}

impl NodeFault {
    /// The variables with the commands that begin and end the fault. The node's name is appended.
    fn variables(self) -> [&'static str; 2] {
        match self {
            NodeFault::Dead => ["HEADWATER_E2E_NODE_KILL", "HEADWATER_E2E_NODE_START"],
            NodeFault::Isolated => ["HEADWATER_E2E_NODE_CUT", "HEADWATER_E2E_NODE_RECONNECT"],
        }
    }

    fn commands(self) -> [String; 2] {
        self.variables().map(|variable| {
            env_var(variable)
                .unwrap_or_else(|| panic!("{variable} is not set: see CONTRIBUTING.md"))
        })
    }
}

/// The faults in effect, by node.
type Faults = BTreeMap<String, NodeFault>;

/// The nodes that take ordinary pods. On drop, each is running, uncordoned and in no pool again.
pub struct Nodes<'a> {
    kube: &'a Kubernetes,
    /// The zone of each node, if it has one.
    zones: BTreeMap<String, Option<String>>,
    faults: Arc<Mutex<Faults>>,
}

impl Kubernetes {
    /// Panics unless there are three workers, and commands for each [`NodeFault`]. The caller needs
    /// exclusive access.
    pub async fn nodes(&self) -> Nodes<'_> {
        NodeFault::Dead.commands();
        NodeFault::Isolated.commands();
        let api = self.cluster_api::<Node>();
        let params = ListParams::default();
        let listed = self.with_retries(async || api.list(&params).await).await;
        let listed = listed.expect("nodes can be listed");
        let workers = listed.iter().filter(|node| {
            let mut taints = node.spec.iter().flat_map(|spec| &spec.taints).flatten();
            // Kubernetes' own taints are transient, such as those of a node that has just booted.
            taints.all(|taint| taint.key.starts_with("node.kubernetes.io/"))
        });
        let zones: BTreeMap<_, _> = workers
            .map(|node| (node.name_any(), node.labels().get(ZONE_LABEL).cloned()))
            .collect();
        assert!(
            zones.len() >= WORKERS_MIN,
            "the test needs {WORKERS_MIN} nodes without taints, and found {zones:?}"
        );
        let nodes = Nodes {
            kube: self,
            zones,
            faults: Arc::default(),
        };
        for node in nodes.zones.keys() {
            nodes.await_schedulable(node).await;
        }
        nodes
    }
}

impl Nodes<'_> {
    pub fn names(&self) -> Vec<String> {
        self.zones.keys().cloned().collect()
    }

    /// Returns `count` nodes, starting with `first`, in as many zones as possible.
    pub fn spread_from(&self, first: &str, count: usize) -> Vec<String> {
        let mut chosen = vec![first.to_owned()];
        while chosen.len() < count {
            let others = self.zones.iter().filter(|(name, _)| !chosen.contains(name));
            let next = others.min_by_key(|(_, zone)| {
                chosen.iter().filter(|it| self.zones[*it] == **zone).count()
            });
            chosen.push(next.expect("there are enough nodes").0.clone());
        }
        chosen
    }

    /// Makes a pool consist of these nodes, and returns its node selector. Each pool has its own
    /// label, so that a node can be in several.
    pub fn set_pool(&self, pool: &str, nodes: &[String]) -> BTreeMap<String, String> {
        let key = format!("{POOL_LABEL}-{pool}");
        for node in self.zones.keys() {
            let change = if nodes.contains(node) { "=true" } else { "-" };
            kubectl(&["label", "node", node, &format!("{key}{change}")]).expect_success();
        }
        BTreeMap::from([(key, "true".to_owned())])
    }

    /// Returns when the fault is in effect. Kubernetes notices it only after its grace period.
    pub fn inject(&self, node: &str, fault: NodeFault) {
        let [begin, _] = fault.commands();
        lock(&self.faults).insert(node.to_owned(), fault);
        run_on(&begin, node).expect_success();
    }

    /// Ends the node's fault, and waits until it takes pods. A deleted Node registers again, without
    /// its pools.
    pub async fn restore(&self, node: &str) {
        let [_, end] = lock(&self.faults)[node].commands();
        run_on(&end, node).expect_success();
        lock(&self.faults).remove(node);
        self.await_schedulable(node).await;
    }

    /// Returns a function that tells another task whether a node is dead or isolated.
    pub fn fault_check(&self) -> impl Fn(&str) -> bool + Send + Sync + use<> {
        let faults = Arc::clone(&self.faults);
        move |node| lock(&faults).contains_key(node)
    }

    /// Kills a node and deletes its Node object, as the removal of a machine does.
    pub fn remove(&self, node: &str) {
        self.inject(node, NodeFault::Dead);
        kubectl(&["delete", "node", node]).expect_success();
    }

    pub fn uncordon(&self, node: &str) {
        kubectl(&["uncordon", node]).expect_success();
    }

    async fn await_schedulable(&self, node: &str) {
        let api = self.kube.cluster_api::<Node>();
        let is_schedulable = async || {
            let node = api.get(node).await.ok()?;
            let conditions = node.status?.conditions?;
            let is_ready = conditions
                .iter()
                .any(|it| it.type_ == "Ready" && it.status == "True");
            let taints = node.spec?.taints.unwrap_or_default();
            let is_lost = taints.iter().any(|it| !it.key.ends_with("/unschedulable"));
            (is_ready && !is_lost).then_some(())
        };
        self.kube
            .eventually(&format!("node {node} is ready"), is_schedulable)
            .await;
    }
}

impl Drop for Nodes<'_> {
    /// Ignores failures, which would mask a test's panic. The next test waits for the nodes.
    fn drop(&mut self) {
        let faults = std::mem::take(&mut *lock(&self.faults));
        for (node, fault) in faults {
            run_on(&fault.commands()[1], &node);
        }
        for node in self.zones.keys() {
            kubectl(&["wait", "--for=create", "node", node, "--timeout=2m"]);
            let found = kubectl(&["get", "node", node, "--output=json"]).stdout();
            let found: Node = serde_json::from_str(&found).unwrap_or_default();
            let pools = found
                .labels()
                .keys()
                .filter(|key| key.starts_with(POOL_LABEL));
            let labels: BTreeMap<_, _> = pools.map(|key| (key, ())).collect();
            let patch = serde_json::json!({"metadata": {"labels": labels}, "spec": {"unschedulable": null}});
            kubectl(&["patch", "node", node, "--patch", &patch.to_string()]);
        }
    }
}

fn lock(faults: &Mutex<Faults>) -> MutexGuard<'_, Faults> {
    faults.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Collects the output in a file. A pipe would stay open as long as the processes of a started node.
fn run_on(command: &str, node: &str) -> CommandOutput {
    let log = tempfile::NamedTempFile::new().expect("a temporary file");
    let script = format!(r#"({command} "$1") >"$2" 2>&1 || {{ cat "$2"; exit 1; }}"#);
    let mut shell = Command::new("sh");
    run(shell.args(["-c", &script, "sh", node]).arg(log.path()))
}
