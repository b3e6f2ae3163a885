//! A fake scheduler, with the filters and messages of the real one, and a provisioner that waits for
//! a claim's first consumer. It shares no code with the operator, whose predictions it checks.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::kubernetes::{is_terminating, items, set_condition};
use super::nodes::{SELECTED_NODE, node_path};
use super::workloads::pod_names;
use super::{World, claim_path, pod_path};
use crate::cluster::build::{HOSTNAME_LABEL, ZONE_LABEL};

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

/// The nodes that can mount a volume.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(in crate::cluster) enum Binding {
    #[default]
    Node,
    Zone,
    Anywhere,
}

pub(in crate::cluster) fn volume_path(volume: &str) -> String {
    format!("/api/v1/persistentvolumes/{volume}")
}

fn label<'a>(node: &'a Value, key: &str) -> &'a Value {
    &node["metadata"]["labels"][key]
}

/// Returns the toleration of a pod that covers a taint.
pub(super) fn toleration_of<'a>(pod: &'a Value, taint: &Value) -> Option<&'a Value> {
    items(&pod["spec"]["tolerations"]).find(|it| {
        let covers = |field: &str| it[field].is_null() || it[field] == taint[field];
        let has_value = it["operator"] == "Exists" || it["value"] == taint["value"];
        covers("key") && covers("effect") && has_value
    })
}

fn meets(value: &Value, requirement: &Value) -> bool {
    let is_listed = items(&requirement["values"]).any(|it| it == value);
    match requirement["operator"].as_str().unwrap() {
        "In" => is_listed,
        "NotIn" => !is_listed,
        "Exists" => value.is_string(),
        "DoesNotExist" => value.is_null(),
        operator => panic!("the operator {operator} is not simulated"),
    }
}

/// Whether a node matches a NodeSelector. Every node matches an absent one.
fn matches(node: &Value, selector: &Value) -> bool {
    selector.is_null()
        || items(&selector["nodeSelectorTerms"]).any(|term| {
            items(&term["matchExpressions"])
                .all(|it| meets(label(node, it["key"].as_str().unwrap()), it))
                && items(&term["matchFields"]).all(|it| meets(&node["metadata"]["name"], it))
        })
}

fn selects(pod: &Value, node: &Value) -> bool {
    let mut selector = pod["spec"]["nodeSelector"]
        .as_object()
        .into_iter()
        .flatten();
    selector.all(|(key, value)| label(node, key) == value)
        && matches(node, &pod["spec"]["affinity"]["nodeAffinity"][REQUIRED])
}

impl World {
    pub(super) fn volume_of(&self, pod: &str) -> Option<&Value> {
        let name = self.objects.get(&claim_path(pod))?["spec"]["volumeName"].as_str()?;
        self.objects.get(&volume_path(name))
    }

    fn can_mount(&self, pod: &str, node: &Value) -> bool {
        self.volume_of(pod)
            .is_none_or(|it| matches(node, &it["spec"]["nodeAffinity"]["required"]))
    }

    /// Whether no Node is left that could mount a pod's volume.
    pub(in crate::cluster) fn is_stranded(&self, pod: &str) -> bool {
        !self.nodes().any(|(_, node)| self.can_mount(pod, node))
    }

    /// Counts the other brokers in the topology domain of a node. Every spread constraint and
    /// anti-affinity is taken to select the brokers.
    fn peers_near(&self, pod: &str, node: &Value, key: &str) -> usize {
        self.peers_near_except(pod, node, key, &Value::Null)
    }

    /// Like [`World::peers_near`], without the pods that a label selector excludes by name.
    fn peers_near_except(&self, pod: &str, node: &Value, key: &str, selector: &Value) -> usize {
        let is_selected = |peer: &String| {
            let by_name = items(&selector["matchExpressions"]);
            by_name
                .filter(|it| it["key"] == "statefulset.kubernetes.io/pod-name")
                .all(|it| meets(&json!(peer), it))
        };
        let peers = pod_names().filter(|it| it != pod && is_selected(it));
        peers
            .filter_map(|peer| self.objects.get(&node_path(&self.node_of(&peer)?)))
            .filter(|other| label(other, key).is_string() && label(other, key) == label(node, key))
            .count()
    }

    /// Returns why a node cannot take the pod `name`, whose object or template is `pod`.
    fn objection(&self, name: &str, pod: &Value, node: &Value) -> Option<&'static str> {
        let key_of = |term: &Value| term["topologyKey"].as_str().unwrap().to_owned();
        let is_skewed = |constraint: &Value| {
            let key = key_of(constraint);
            let eligible = self.nodes().map(|(_, it)| it);
            let eligible = eligible.filter(|it| selects(pod, it) && label(it, &key).is_string());
            let fewest = eligible.map(|it| self.peers_near(name, it, &key)).min();
            let allowed = fewest.unwrap_or(0) as u64 + constraint["maxSkew"].as_u64().unwrap();
            label(node, &key).is_null() || self.peers_near(name, node, &key) as u64 >= allowed
        };
        let ordinal: u64 = name.trim_start_matches("demo-").parse().unwrap();
        if node["spec"]["unschedulable"] == true {
            Some("node(s) were unschedulable")
        } else if items(&node["spec"]["taints"])
            .any(|it| it["effect"] != "PreferNoSchedule" && toleration_of(pod, it).is_none())
        {
            Some("node(s) had untolerated taint(s)")
        } else if !selects(pod, node) {
            Some("node(s) didn't match Pod's node affinity/selector")
        } else if self.schedulable_pod_limit.is_some_and(|it| ordinal >= it) {
            Some("Insufficient cpu")
        } else if let Some(objection) = self.lacks_room(pod, node) {
            Some(objection)
        } else if !self.can_mount(name, node) {
            Some("node(s) didn't match PersistentVolume's node affinity")
        } else if items(&pod["spec"]["topologySpreadConstraints"])
            .any(|it| it["whenUnsatisfiable"] == "DoNotSchedule" && is_skewed(it))
        {
            Some("node(s) didn't match pod topology spread constraints")
        } else if items(&pod["spec"]["affinity"]["podAntiAffinity"][REQUIRED])
            .any(|term| self.peers_near(name, node, &key_of(term)) > 0)
        {
            Some("node(s) didn't match pod anti-affinity rules")
        } else {
            None
        }
    }

    /// Chooses a node for the pod `name`, or returns the scheduler's message. It spreads the brokers
    /// over zones, then over nodes. On a tie, `demo-N` takes `node-N` or its successor.
    pub(super) fn choose_node(&self, name: &str, pod: &Value) -> Result<String, String> {
        let mut objections: BTreeMap<&str, usize> = BTreeMap::new();
        let feasible = self.nodes().filter(|(_, node)| {
            let objection = self.objection(name, pod, node);
            objection.inspect(|it| *objections.entry(it).or_default() += 1);
            objection.is_none()
        });
        let namesake = name.replace("demo", "node");
        let best = feasible.min_by_key(|(node_name, node)| {
            let selector = &pod["spec"]["topologySpreadConstraints"][0]["labelSelector"];
            let peers = [ZONE_LABEL, HOSTNAME_LABEL]
                .map(|key| self.peers_near_except(name, node, key, selector));
            (peers, !node_name.starts_with(&namesake))
        });
        best.map(|(name, _)| name.to_owned()).ok_or_else(|| {
            let counted = objections
                .iter()
                .map(|(why, count)| format!("{count} {why}"));
            let mut reasons: Vec<String> = counted.collect();
            reasons.sort();
            let count = self.nodes().count();
            let reasons = reasons.join(", ");
            format!(
                "0/{count} nodes are available: {reasons}. preemption: 0/{count} nodes are \
                 available: {count} Preemption is not helpful for scheduling."
            )
        })
    }

    pub(super) fn run_scheduler(&mut self) {
        for name in pod_names() {
            if self.holds_back(&name) {
                continue;
            }
            let is_waiting = |it: &&Value| it["spec"]["nodeName"].is_null() && !is_terminating(it);
            let Some(pod) = self.objects.get(&pod_path(&name)).filter(is_waiting) else {
                continue;
            };
            let choice = match self.objects.get(&claim_path(&name)) {
                Some(_) => self.choose_node(&name, pod),
                None => Err(format!(
                    "0/{} nodes are available: persistentvolumeclaim \"data-{name}\" not found.",
                    self.nodes().count()
                )),
            };
            if let (Ok(node), None) = (&choice, self.volume_of(&name)) {
                self.provision(&name, node, self.volume_binding);
            }
            let pod = self.objects.get_mut(&pod_path(&name)).unwrap();
            let scheduled = match choice {
                Ok(node) => {
                    pod["spec"]["nodeName"] = json!(node);
                    json!({"type": "PodScheduled", "status": "True"})
                }
                Err(message) => json!({
                    "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
                    "message": message,
                }),
            };
            set_condition(pod, scheduled, self.now);
        }
    }

    /// Binds the claim of a pod to a volume that has the claim's UID as its name.
    pub(in crate::cluster) fn provision(&mut self, pod: &str, node: &str, binding: Binding) {
        let key = match binding {
            Binding::Node => Some(HOSTNAME_LABEL),
            Binding::Zone => Some(ZONE_LABEL),
            Binding::Anywhere => None,
        };
        let affinity = key.map(|key| {
            let value = label(&self.objects[&node_path(node)], key);
            let requirement = json!({"key": key, "operator": "In", "values": [value]});
            json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [requirement]}]}})
        });
        let claim = self.objects.get_mut(&claim_path(pod)).unwrap();
        let name = claim["metadata"]["uid"].as_str().unwrap().to_owned();
        claim["metadata"]["annotations"][SELECTED_NODE] = json!(node);
        claim["spec"]["volumeName"] = json!(name);
        claim["status"]["phase"] = json!("Bound");
        let claim_ref =
            json!({"namespace": "headwater", "name": claim["metadata"]["name"], "uid": name});
        let volume = json!({
            "metadata": {"name": name},
            "spec": {"nodeAffinity": affinity, "claimRef": claim_ref},
        });
        self.objects.insert(volume_path(&name), volume);
    }
}
