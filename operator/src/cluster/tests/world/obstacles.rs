//! Admission rules, storage drivers and kubelets that keep a pod from running, with the messages of
//! the real ones.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::kubernetes::{items, set_condition};
use super::{CLUSTER, Operator, SET, World, claim_path, pod_path, secret_path};
use crate::cluster::claims::amount;

const EVENTS: &str = "/api/v1/namespaces/headwater/events";

#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::cluster) struct Obstacles {
    /// The memory that a ResourceQuota has left for a new pod.
    pub(in crate::cluster) quota: Option<&'static str>,
    /// Whether the namespace enforces the restricted Pod Security Standard.
    pub(in crate::cluster) is_restricted: bool,
    /// The scheduling gate that a webhook adds to new pods.
    pub(in crate::cluster) gate: Option<&'static str>,
    /// The error with which provisioning fails, by StorageClass.
    pub(in crate::cluster) failing_classes: BTreeMap<&'static str, &'static str>,
    /// The scheduler's objection to a node that is full of pods with the default priority.
    pub(in crate::cluster) full_nodes: BTreeMap<&'static str, &'static str>,
    /// Reason and message of the event with which the setup of new pods fails.
    pub(in crate::cluster) setup_failure: Option<(&'static str, &'static str)>,
    /// A broker with a lower memory limit is killed as it starts.
    pub(in crate::cluster) memory_needed: Option<&'static str>,
}

fn memory(pod: &Value, list: &str) -> Option<f64> {
    amount(pod["spec"]["containers"][0]["resources"][list]["memory"].as_str()?)
}

impl World {
    /// Runs one reconciliation, for a state that Kubernetes ends by itself.
    pub(in crate::cluster) async fn glance(&mut self) {
        let operator = Operator::start(self, usize::MAX, None);
        operator.reconcile().await.unwrap().unwrap();
        *self = operator.world();
    }

    fn warn(&mut self, uid: &Value, reason: &str, message: &str) {
        let event = json!({
            "metadata": {}, "involvedObject": {"uid": uid}, "type": "Warning", "reason": reason,
            "message": message,
        });
        let list = self.objects.entry(EVENTS.to_owned());
        let list = list.or_insert_with(|| json!({"metadata": {}, "items": []}));
        let events = list["items"].as_array_mut().unwrap();
        if !events.contains(&event) {
            events.push(event);
        }
    }

    /// Runs the admission of a new pod, and returns whether it is accepted.
    pub(super) fn admit_pod(&mut self, name: &str, pod: &mut Value) -> bool {
        let quota = self.obstacles.quota.and_then(amount);
        let is_root = pod["spec"]["securityContext"]["runAsUser"] == 0;
        let cause = if quota.is_some() && memory(pod, "requests") > quota {
            "exceeded quota: brokers, requested: requests.memory=1Gi"
        } else if self.obstacles.is_restricted && is_root {
            "violates PodSecurity \"restricted:latest\": runAsUser=0"
        } else {
            if let Some(gate) = self.obstacles.gate {
                pod["spec"]["schedulingGates"] = json!([{"name": gate}]);
            }
            return true;
        };
        let message = format!(
            "create Pod {name} in StatefulSet demo failed error: pods \"{name}\" is forbidden: {cause}"
        );
        let uid = self.objects[SET]["metadata"]["uid"].clone();
        self.warn(&uid, "FailedCreate", &message);
        false
    }

    /// Returns whether a gate or an unbound claim keeps a pending pod from the scheduler's filters.
    pub(super) fn holds_back(&mut self, name: &str) -> bool {
        let Some(pod) = self.objects.get(&pod_path(name)) else {
            return false;
        };
        let claim = self.objects.get(&claim_path(name));
        let unbound = claim.filter(|claim| claim["spec"]["volumeName"].is_null());
        let failure = unbound.and_then(|claim| {
            let class = claim["spec"]["storageClassName"].as_str()?;
            let error = *self.obstacles.failing_classes.get(class)?;
            Some((claim["metadata"]["uid"].clone(), error))
        });
        let message = if pod["spec"]["schedulingGates"].is_array() {
            "Scheduling is blocked due to non-empty scheduling gates"
        } else if claim.is_some_and(|claim| claim["status"]["phase"] == "Lost") {
            "0/7 nodes are available: persistentvolumeclaim bound to non-existent persistentvolume."
        } else if let Some((uid, error)) = failure {
            self.warn(&uid, "ProvisioningFailed", error);
            "0/7 nodes are available: pod has unbound immediate PersistentVolumeClaims."
        } else {
            return false;
        };
        let condition = json!({"type": "PodScheduled", "status": "False", "message": message});
        let pod = self.objects.get_mut(&pod_path(name)).unwrap();
        set_condition(pod, condition, self.now);
        true
    }

    /// Returns the scheduler's objection if a node is full, and the pod cannot preempt others.
    pub(super) fn lacks_room(&self, pod: &Value, node: &Value) -> Option<&'static str> {
        let total = node["status"]["allocatable"]["memory"].as_str();
        if memory(pod, "requests") > total.and_then(amount) {
            return Some("Insufficient memory");
        }
        let full = self
            .obstacles
            .full_nodes
            .get(node["metadata"]["name"].as_str()?);
        full.copied()
            .filter(|_| pod["spec"]["priorityClassName"].is_null())
    }

    /// Returns whether the kubelet fails to start a new pod.
    pub(super) fn fails_to_start(&mut self, name: &str) -> bool {
        let pod = &self.objects[&pod_path(name)];
        if pod["status"]["phase"] != "Pending" {
            return false;
        }
        let volumes = items(&self.objects[CLUSTER]["spec"]["pod"]["volumes"]);
        let missing = volumes
            .filter_map(|it| it["secret"]["secretName"].as_str())
            .find(|it| !self.objects.contains_key(&secret_path(it)));
        let missing = missing.map(|secret| {
            format!("MountVolume.SetUp failed for volume \"v\" : secret \"{secret}\" not found")
        });
        let failure = missing.as_deref().map(|it| ("FailedMount", it));
        let needed = self.obstacles.memory_needed.and_then(amount);
        let (reason, last) =
            if let Some((reason, message)) = failure.or(self.obstacles.setup_failure) {
                self.warn(&pod["metadata"]["uid"].clone(), reason, message);
                ("ContainerCreating", json!({}))
            } else if needed.is_some() && memory(pod, "limits") < needed {
                let killed = json!({"terminated": {"exitCode": 137, "reason": "OOMKilled"}});
                ("CrashLoopBackOff", killed)
            } else {
                return false;
            };
        self.objects.get_mut(&pod_path(name)).unwrap()["status"]["containerStatuses"] = json!([{
            "name": "broker", "state": {"waiting": {"reason": reason}}, "lastState": last,
            "restartCount": 0,
        }]);
        true
    }
}
