//! Machines, their Node objects and the node lifecycle controller, with Kubernetes' default delays.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};

use super::kubernetes::{condition, is_terminating, items, set_condition};
use super::scheduler::{Binding, toleration_of};
use super::workloads::pod_names;
use super::{World, claim_path, pod_path};
use crate::cluster::build::{HOSTNAME_LABEL, ZONE_LABEL};

/// Seconds of silence after which a Node is no longer Ready.
pub(in crate::cluster) const NOT_READY_AFTER: i64 = 50;
/// The toleration that Kubernetes gives a pod for a node that is unreachable.
const TOLERATION_SECONDS_DEFAULT: i64 = 300;
const UNREACHABLE: &str = "node.kubernetes.io/unreachable";
const UNSCHEDULABLE: &str = "node.kubernetes.io/unschedulable";
pub(super) const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";

pub(in crate::cluster) fn node_path(node: &str) -> String {
    format!("/api/v1/nodes/{node}")
}

/// A machine that nobody can reach.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Outage {
    since: Timestamp,
    /// Whether its processes have ended. Otherwise it is only cut off.
    is_dead: bool,
    /// The labels with which it registers again, once its Node is deleted.
    labels: Value,
    node_deleted_at: Option<Timestamp>,
}

impl World {
    /// Replaces the nodes with `node-0`, `node-1` and so on, in these zones.
    pub(in crate::cluster) fn set_nodes(&mut self, zones: &[impl AsRef<str>]) {
        let prefix = node_path("");
        self.objects.retain(|path, _| !path.starts_with(&prefix));
        for (index, zone) in zones.iter().enumerate() {
            self.add_node(&format!("node-{index}"), &[(ZONE_LABEL, zone.as_ref())]);
        }
    }

    pub(in crate::cluster) fn add_node(&mut self, name: &str, labels: &[(&str, &str)]) {
        self.register(name, json!(BTreeMap::from_iter(labels.iter().copied())));
    }

    fn register(&mut self, name: &str, mut labels: Value) {
        labels[HOSTNAME_LABEL] = json!(name);
        let mut node = json!({
            "metadata": {"name": name, "labels": labels, "creationTimestamp": Time(self.now)},
            "spec": {},
            "status": {"allocatable": {"cpu": "8", "memory": "32Gi"}},
        });
        set_condition(&mut node, kubelet_ready(), self.now);
        self.objects.insert(node_path(name), node);
    }

    pub(in crate::cluster) fn nodes(&self) -> impl Iterator<Item = (&str, &Value)> {
        let prefix = node_path("");
        let following = self.objects.range(prefix.clone()..);
        following.map_while(move |(path, node)| Some((path.strip_prefix(&prefix)?, node)))
    }

    fn node_mut(&mut self, name: &str) -> &mut Value {
        self.objects.get_mut(&node_path(name)).unwrap()
    }

    /// Returns the node to which a pod is assigned.
    pub(in crate::cluster) fn node_of(&self, pod: &str) -> Option<String> {
        let node = self.objects.get(&pod_path(pod))?["spec"]["nodeName"].as_str()?;
        Some(node.to_owned())
    }

    pub(in crate::cluster) fn pods_on(&self, node: &str) -> Vec<String> {
        pod_names()
            .filter(|pod| self.node_of(pod).is_some_and(|it| it == node))
            .collect()
    }

    /// Whether a pod is assigned to a machine that is dead or cut off.
    pub(in crate::cluster) fn is_silent(&self, pod: &str) -> bool {
        self.node_of(pod)
            .is_some_and(|node| self.outages.contains_key(&node))
    }

    /// Returns the machines that are dead or cut off, with or without a Node.
    pub(in crate::cluster) fn silent_nodes(&self) -> Vec<String> {
        self.outages.keys().cloned().collect()
    }

    pub(in crate::cluster) fn label_node(&mut self, name: &str, key: &str, value: Option<&str>) {
        let labels = self.node_mut(name)["metadata"]["labels"].as_object_mut();
        match value {
            Some(value) => labels.unwrap().insert(key.to_owned(), json!(value)),
            None => labels.unwrap().remove(key),
        };
    }

    pub(in crate::cluster) fn taint_node(
        &mut self,
        name: &str,
        key: &str,
        value: &str,
        effect: &str,
    ) {
        let mut taint = json!({"key": key, "effect": effect});
        if !value.is_empty() {
            taint["value"] = json!(value);
        }
        if effect == "NoExecute" {
            taint["timeAdded"] = json!(Time(self.now));
        }
        let taints = &mut self.node_mut(name)["spec"]["taints"];
        if !items(taints).any(|it| it["key"] == key && it["effect"] == effect) {
            *taints = items(taints).cloned().chain([taint]).collect();
        }
    }

    pub(in crate::cluster) fn untaint_node(&mut self, name: &str, key: &str) {
        if let Some(Value::Array(taints)) = self.node_mut(name).pointer_mut("/spec/taints") {
            taints.retain(|it| it["key"] != key);
        }
    }

    pub(in crate::cluster) fn cordon(&mut self, name: &str) {
        self.node_mut(name)["spec"]["unschedulable"] = json!(true);
        self.taint_node(name, UNSCHEDULABLE, "", "NoSchedule");
    }

    pub(in crate::cluster) fn uncordon(&mut self, name: &str) {
        self.node_mut(name)["spec"]["unschedulable"] = json!(false);
        self.untaint_node(name, UNSCHEDULABLE);
    }

    /// Cordons a node and tries once to evict each of its pods. Returns whether the disruption
    /// budget admitted all evictions.
    pub(in crate::cluster) fn drain(&mut self, name: &str) -> bool {
        self.cordon(name);
        let pods = self.pods_on(name);
        pods.iter().filter(|pod| !self.try_evict(pod)).count() == 0
    }

    pub(in crate::cluster) fn kill_node(&mut self, name: &str) {
        self.outage(name).is_dead = true;
    }

    pub(in crate::cluster) fn cut_node(&mut self, name: &str) {
        self.outage(name);
    }

    fn outage(&mut self, name: &str) -> &mut Outage {
        let outage = Outage {
            since: self.now,
            is_dead: false,
            labels: Value::Null,
            node_deleted_at: None,
        };
        self.outages.entry(name.to_owned()).or_insert(outage)
    }

    /// Brings a machine back with its disks. If its Node was deleted, it registers again.
    pub(in crate::cluster) fn start_node(&mut self, name: &str) {
        let Some(outage) = self.outages.remove(name) else {
            return;
        };
        if !self.objects.contains_key(&node_path(name)) {
            return self.register(name, outage.labels);
        }
        let now = self.now;
        set_condition(self.node_mut(name), kubelet_ready(), now);
        self.untaint_node(name, UNREACHABLE);
        for pod in self.pods_on(name).iter().filter(|_| outage.is_dead) {
            self.crash(pod);
        }
    }

    /// Deletes a Node, and its pods as the garbage collector does. The machine stays away until it
    /// is started.
    pub(in crate::cluster) fn delete_node(&mut self, name: &str) {
        let mut node = self.objects.remove(&node_path(name)).unwrap();
        self.outage(name).node_deleted_at = Some(self.now);
        self.outage(name).labels = node["metadata"]["labels"].take();
        for pod in self.pods_on(name) {
            self.objects.remove(&pod_path(&pod));
        }
    }

    /// Deletes the node of a pod's volume. A new machine with empty disks takes its place.
    pub(in crate::cluster) fn lose_node(&mut self, pod: &str) {
        let node = self.first_node_of_volume(pod);
        self.delete_node(&node);
        let labels = self.outages.remove(&node).unwrap().labels;
        self.register(&format!("{node}-new"), labels);
    }

    /// Binds the volume of a pod to its zone, and deletes the only node of that zone.
    pub(in crate::cluster) fn lose_zone(&mut self, pod: &str) {
        let node = self.first_node_of_volume(pod);
        self.provision(pod, &node, Binding::Zone);
        self.delete_node(&node);
    }

    /// Returns when the Node of a pod's volume was deleted, if its machine may still return.
    pub(super) fn node_deleted_at(&self, pod: &str) -> Option<Timestamp> {
        self.outages
            .get(&self.first_node_of_volume(pod))?
            .node_deleted_at
    }

    fn first_node_of_volume(&self, pod: &str) -> String {
        let annotations = &self.objects[&claim_path(pod)]["metadata"]["annotations"];
        annotations[SELECTED_NODE].as_str().unwrap().to_owned()
    }

    /// Marks silent nodes and their pods, and deletes the pods that no longer tolerate a taint.
    pub(super) fn run_node_controller(&mut self) {
        let now = self.now;
        for (name, outage) in self.outages.clone() {
            let is_overdue = now.duration_since(outage.since).as_secs() >= NOT_READY_AFTER;
            let node = self.objects.get_mut(&node_path(&name));
            let Some(node) = node.filter(|_| is_overdue) else {
                continue;
            };
            let unknown = json!({
                "type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown",
                "message": "Kubelet stopped posting node status.",
            });
            set_condition(node, unknown, now);
            for effect in ["NoSchedule", "NoExecute"] {
                self.taint_node(&name, UNREACHABLE, "", effect);
            }
            for pod in self.pods_on(&name) {
                let pod = self.objects.get_mut(&pod_path(&pod)).unwrap();
                if condition(pod, "Ready").is_some() {
                    set_condition(pod, json!({"type": "Ready", "status": "False"}), now);
                }
            }
        }
        for pod in pod_names() {
            if self.has_outstayed_a_taint(&pod) {
                self.terminate(&pod_path(&pod));
            }
        }
    }

    fn has_outstayed_a_taint(&self, pod: &str) -> bool {
        let Some(node) = self.node_of(pod) else {
            return false;
        };
        let pod = &self.objects[&pod_path(pod)];
        let node = &self.objects[&node_path(&node)];
        let mut taints = items(&node["spec"]["taints"]).filter(|it| it["effect"] == "NoExecute");
        !is_terminating(pod)
            && taints.any(|taint| {
                let limit = match toleration_of(pod, taint) {
                    Some(toleration) => toleration["tolerationSeconds"].as_i64(),
                    None if taint["key"] == UNREACHABLE => Some(TOLERATION_SECONDS_DEFAULT),
                    None => Some(0),
                };
                let Time(added) = serde_json::from_value(taint["timeAdded"].clone()).unwrap();
                limit.is_some_and(|it| self.now.duration_since(added).as_secs() >= it)
            })
    }
}

fn kubelet_ready() -> Value {
    json!({"type": "Ready", "status": "True", "reason": "KubeletReady"})
}
