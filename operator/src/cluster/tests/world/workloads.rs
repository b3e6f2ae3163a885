//! A fake StatefulSet controller and the kubelets' handling of containers.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde_json::{Value, json};
use uuid::Uuid;

use super::kubernetes::{PODS_MAX, is_terminating, items, merge, set_condition};
use super::scheduler::volume_path;
use super::{SET, World, claim_path, pod_path};
use crate::cluster::build::digest;

pub(super) fn pod_names() -> impl Iterator<Item = String> {
    (0..PODS_MAX).map(|ordinal| format!("demo-{ordinal}"))
}

fn container(state: &Value, restarts: u64) -> Value {
    json!([{"name": "broker", "state": state, "restartCount": restarts}])
}

impl World {
    /// Stops a pod's container, if it runs. The kubelet starts it again in the next round.
    pub(in crate::cluster) fn crash(&mut self, pod: &str) {
        if self.process(pod).is_some() {
            let pod = self.objects.get_mut(&pod_path(pod)).unwrap();
            let containers = &mut pod["status"]["containerStatuses"];
            let restarts = containers[0]["restartCount"].as_u64().unwrap();
            *containers = container(&json!({"terminated": {"exitCode": 0}}), restarts + 1);
            set_condition(pod, json!({"type": "Ready", "status": "False"}), self.now);
        }
    }

    pub(in crate::cluster) fn annotate_pod(&mut self, pod: &str, key: &str, value: &str) {
        self.objects.get_mut(&pod_path(pod)).unwrap()["metadata"]["annotations"][key] =
            json!(value);
    }

    pub(in crate::cluster) fn lose_volume(&mut self, pod: &str) {
        self.terminate(&claim_path(pod));
        self.terminate(&pod_path(pod));
    }

    /// Whether a pod's volume still exists, and a Node that could mount it.
    pub(in crate::cluster) fn has_intact_claim(&self, pod: &str) -> bool {
        let claim = self.objects.get(&claim_path(pod));
        claim.is_some_and(|it| !is_terminating(it)) && !self.is_stranded(pod)
    }

    pub(super) fn run_controllers(&mut self) {
        let set = self.objects.get_mut(SET).map(|set| {
            let revision = digest(&set["spec"]["template"].to_string());
            set["status"] = json!({"updateRevision": revision, "replicas": 0});
            set.clone()
        });
        for (ordinal, name) in (0..).zip(pod_names()) {
            let pod = pod_path(&name);
            let claim = claim_path(&name);
            let is_surplus = set.is_some() && ordinal >= self.pod_count();
            // A claim that is being deleted is kept only while a scheduled pod uses it.
            let is_released = self.objects.get(&claim).is_some_and(is_terminating)
                && self.node_of(&name).is_none();
            if is_released {
                let claim = self.objects.remove(&claim).unwrap();
                let volume = claim["spec"]["volumeName"].as_str().unwrap_or_default();
                self.objects.remove(&volume_path(volume));
            }
            match (self.objects.get(&pod), &set) {
                // Only a kubelet can confirm that the containers have stopped.
                (Some(_), _) if is_surplus && self.is_silent(&name) => self.terminate(&pod),
                (Some(_), _) if self.is_silent(&name) => {}
                (Some(existing), _) if is_terminating(existing) || is_surplus || is_released => {
                    self.objects.remove(&pod);
                }
                (None, Some(set)) if !is_surplus => self.create_pod(set, &name),
                _ => {}
            }
        }
    }

    fn create_pod(&mut self, set: &Value, name: &str) {
        let mut pod = set["spec"]["template"].clone();
        if !self.admit_pod(name, &mut pod) {
            return;
        }
        self.last_uid += 1;
        let uid = Uuid::from_u128(self.last_uid.into()).to_string();
        let created = Time(self.now);
        self.objects.entry(claim_path(name)).or_insert_with(|| {
            let mut claim = set["spec"]["volumeClaimTemplates"][0].clone();
            merge(
                &mut claim["metadata"],
                json!({"name": format!("data-{name}"), "uid": uid, "creationTimestamp": created}),
            );
            claim["metadata"]["namespace"] = json!("headwater");
            claim["status"] = json!({"phase": "Pending"});
            if claim["spec"]["storageClassName"].is_null() {
                claim["spec"]["storageClassName"] = json!("standard");
            }
            claim
        });
        merge(
            &mut pod["metadata"],
            json!({"name": name, "namespace": "headwater", "uid": uid, "creationTimestamp": created}),
        );
        pod["metadata"]["labels"]["controller-revision-hash"] =
            set["status"]["updateRevision"].clone();
        // The rest is left out, because each round copies and parses every pod.
        let broker = &pod["spec"]["containers"][0];
        pod["spec"]["containers"] = json!([{
            "name": broker["name"], "image": broker["image"], "resources": broker["resources"],
        }]);
        let volumes = items(&pod["spec"]["volumes"]).map(|it| json!({"name": it["name"]}));
        pod["spec"]["volumes"] = volumes.collect();
        pod["status"] = json!({"phase": "Pending"});
        self.objects.insert(pod_path(name), pod);
    }

    /// Starts the containers of new pods, and those that have stopped.
    pub(super) fn start_containers(&mut self) {
        for name in pod_names() {
            if self.node_of(&name).is_none() || self.is_silent(&name) || self.fails_to_start(&name)
            {
                continue;
            }
            let pod = self.objects.get_mut(&pod_path(&name)).unwrap();
            let image = pod["spec"]["containers"][0]["image"].as_str().unwrap();
            let is_broken = image.ends_with(":broken");
            let status = &mut pod["status"];
            if is_broken {
                status["containerStatuses"] =
                    container(&json!({"waiting": {"reason": "ErrImagePull"}}), 0);
            } else if status["phase"] == "Pending" {
                let running = container(&json!({"running": {}}), 0);
                merge(
                    status,
                    json!({"phase": "Running", "podIP": name, "containerStatuses": running}),
                );
            } else if let Some(state) = status.pointer_mut("/containerStatuses/0/state")
                && state["terminated"].is_object()
            {
                *state = json!({"running": {}});
            }
        }
    }
}
