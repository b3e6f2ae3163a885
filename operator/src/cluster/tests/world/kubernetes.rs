//! A fake API server, StatefulSet controller and kubelet. Pod `demo-N` runs on node `node-N` in
//! zone `zN`.

use k8s_openapi::ByteString;
use serde_json::{Value, json};
use uuid::Uuid;

use super::World;
use super::brokers::storage_of;
use crate::cluster::build::{HOSTNAME_LABEL, ZONE_LABEL, digest};
use crate::fake::{DRY_RUN, RecordedRequest, read};

pub(in crate::cluster) const CLUSTER: &str =
    "/apis/headwater.dev/v1alpha1/namespaces/headwater/clusters/demo";
const BUDGET: &str = "/apis/policy/v1/namespaces/headwater/poddisruptionbudgets/demo";
pub(in crate::cluster) const SET: &str = "/apis/apps/v1/namespaces/headwater/statefulsets/demo";
const LONG_AGO: &str = "2020-01-01T00:00:00Z";
pub(super) const PODS_MAX: u64 = 7;

pub(in crate::cluster) fn pod_path(pod: &str) -> String {
    format!("/api/v1/namespaces/headwater/pods/{pod}")
}

pub(in crate::cluster) fn claim_path(pod: &str) -> String {
    format!("/api/v1/namespaces/headwater/persistentvolumeclaims/data-{pod}")
}

/// Overwrites the top-level fields that `patch` contains.
pub(super) fn merge(object: &mut Value, patch: Value) {
    for (field, value) in patch.as_object().unwrap() {
        object[field] = value.clone();
    }
}

/// Applies a JSON merge patch.
fn merge_deeply(object: &mut Value, patch: &Value) {
    for (field, value) in patch.as_object().unwrap() {
        match value {
            Value::Null => drop(object.as_object_mut().map(|it| it.remove(field))),
            Value::Object(_) => merge_deeply(&mut object[field], value),
            value => object[field] = value.clone(),
        }
    }
}

fn failure(code: u16) -> (u16, Value) {
    (code, json!({"status": "Failure", "code": code}))
}

fn container(state: &Value, restarts: u64) -> Value {
    json!([{"name": "broker", "state": state, "restartCount": restarts}])
}

fn is_terminating(object: &Value) -> bool {
    object["metadata"]["deletionTimestamp"].is_string()
}

impl World {
    pub(super) fn serve(&mut self, (method, path, body): RecordedRequest) -> (u16, Value) {
        let name = body["metadata"]["name"].as_str().unwrap_or_default();
        match method.as_str() {
            // The operator lists nodes only to search for the label of a deleted node, so the list
            // is always empty.
            "GET" if path == "/api/v1/nodes" => return (200, json!({"metadata": {}, "items": []})),
            "GET" if path.contains("openid") => {
                return (200, json!({"issuer": "https://kubernetes.test"}));
            }
            "GET" => return read(&self.objects, &path),
            "DELETE" => return self.delete(&path, &body),
            _ if body["spec"]["template"]["metadata"]["labels"]["not a key"].is_string() => {
                return failure(422);
            }
            DRY_RUN if path.contains("/persistentvolumeclaims/") => {
                return read(&self.objects, &path);
            }
            DRY_RUN => {}
            _ if path.contains("/events") => {
                if body["type"] == "Warning" {
                    self.warning_reasons
                        .insert(body["reason"].as_str().unwrap().to_owned());
                }
            }
            _ if path.ends_with("/eviction") => return self.evict(name, &body["deleteOptions"]),
            _ if path.ends_with("/status") => {
                let status = self.frozen_status.as_ref().unwrap_or(&body["status"]);
                self.objects.get_mut(CLUSTER).unwrap()["status"] = status.clone();
                return read(&self.objects, CLUSTER);
            }
            "POST" if self.objects.contains_key(&format!("{path}/{name}")) => return failure(409),
            _ if path.contains("/persistentvolumeclaims/") => {
                if let Some(claim) = self.objects.get_mut(&path) {
                    if body["metadata"]["uid"] != claim["metadata"]["uid"] {
                        return failure(409);
                    }
                    merge_deeply(claim, &body);
                }
                return read(&self.objects, &path);
            }
            "POST" => drop(self.objects.insert(format!("{path}/{name}"), body.clone())),
            _ if path.contains("/secrets/") && body["kind"].is_null() => {
                if body["metadata"]["annotations"].is_object() {
                    merge_deeply(self.objects.get_mut(&path).unwrap(), &body);
                }
                if body["data"].is_object() {
                    merge(
                        &mut self.objects.get_mut(&path).unwrap()["data"],
                        body["data"].clone(),
                    );
                }
                for (key, text) in body["stringData"].as_object().into_iter().flatten() {
                    let bytes = ByteString(text.as_str().unwrap().into());
                    self.objects.get_mut(&path).unwrap()["data"][key] = json!(bytes);
                }
            }
            _ => drop(self.objects.insert(path, body.clone())),
        }
        (200, body)
    }

    fn check_preconditions(&self, path: &str, options: &Value) -> Result<(), (u16, Value)> {
        let object = self
            .objects
            .get(path)
            .ok_or_else(|| read(&self.objects, path))?;
        let is_current = object["metadata"]["uid"] == options["preconditions"]["uid"];
        is_current.then_some(()).ok_or(failure(409))
    }

    fn delete(&mut self, path: &str, options: &Value) -> (u16, Value) {
        if let Err(response) = self.check_preconditions(path, options) {
            return response;
        }
        if path == SET {
            assert_eq!(options["propagationPolicy"], "Orphan");
            return (200, self.objects.remove(SET).unwrap());
        }
        self.terminate(path);
        read(&self.objects, path)
    }

    fn evict(&mut self, pod: &str, options: &Value) -> (u16, Value) {
        if let Err(response) = self.check_preconditions(&pod_path(pod), options) {
            return response;
        }
        if self.is_ready(pod) && !self.budget_allows_eviction() {
            return failure(429);
        }
        self.evicted_pods.push(pod.to_owned());
        self.terminate(&pod_path(pod));
        (200, json!({}))
    }

    fn is_ready(&self, pod: &str) -> bool {
        let pod = self
            .objects
            .get(&pod_path(pod))
            .filter(|it| !is_terminating(it));
        pod.is_some_and(|it| {
            it["status"]["conditions"][0] == json!({"type": "Ready", "status": "True"})
        })
    }

    pub(in crate::cluster) fn pod_count(&self) -> u64 {
        self.objects
            .get(SET)
            .map_or(0, |set| set["spec"]["replicas"].as_u64().unwrap())
    }

    /// Returns whether the disruption budget allows evicting a ready broker.
    pub(in crate::cluster) fn budget_allows_eviction(&self) -> bool {
        let unavailable = (0..self.pod_count()).filter(|it| !self.is_ready(&format!("demo-{it}")));
        let budget = self
            .objects
            .get(BUDGET)
            .map(|it| it["spec"]["maxUnavailable"].as_u64().unwrap());
        budget.is_none_or(|it| it > unavailable.count() as u64)
    }

    /// Stops a pod's container, if it runs. The kubelet starts it again in the next round.
    pub(in crate::cluster) fn crash(&mut self, pod: &str) {
        if self.process(pod).is_some() {
            let status = &mut self.objects.get_mut(&pod_path(pod)).unwrap()["status"];
            let restarts = status["containerStatuses"][0]["restartCount"]
                .as_u64()
                .unwrap();
            status["containerStatuses"] =
                container(&json!({"terminated": {"exitCode": 0}}), restarts + 1);
            status["conditions"] = json!([]);
        }
    }

    /// Marks an object for deletion.
    pub(in crate::cluster) fn terminate(&mut self, path: &str) {
        if let Some(object) = self.objects.get_mut(path) {
            object["metadata"]["deletionTimestamp"] = json!(LONG_AGO);
        }
    }

    pub(in crate::cluster) fn lose_volume(&mut self, pod: &str) {
        self.terminate(&claim_path(pod));
        self.terminate(&pod_path(pod));
    }

    /// Deletes the node to which a pod's volume is bound.
    pub(in crate::cluster) fn lose_node(&mut self, pod: &str) {
        self.strand_volume(pod, HOSTNAME_LABEL, &pod.replace("demo", "node"));
    }

    /// Deletes the only node of the zone to which the volume of a pod is bound.
    pub(in crate::cluster) fn lose_zone(&mut self, pod: &str) {
        self.strand_volume(pod, ZONE_LABEL, &pod.replace("demo-", "z"));
    }

    fn strand_volume(&mut self, pod: &str, key: &str, value: &str) {
        let volume = self.claim_storage(pod).unwrap();
        let term = json!({"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]});
        self.objects.insert(
            format!("/api/v1/persistentvolumes/{volume}"),
            json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}}),
        );
        self.stranded_volumes.insert(volume);
        self.objects
            .remove(&pod.replace("demo", "/api/v1/nodes/node"));
        self.objects.remove(&pod_path(pod));
    }

    /// Whether a pod's volume still exists and can be mounted.
    pub(in crate::cluster) fn has_intact_claim(&self, pod: &str) -> bool {
        let claim = self
            .objects
            .get(&claim_path(pod))
            .filter(|it| !is_terminating(it));
        claim.is_some_and(|it| {
            !self
                .stranded_volumes
                .contains(&storage_of(&it["metadata"]["uid"]))
        })
    }

    pub(super) fn run_controllers(&mut self) {
        let set = self.objects.get_mut(SET).map(|set| {
            set["status"] = json!({"updateRevision": digest(&set["spec"]["template"].to_string()), "replicas": 0});
            set.clone()
        });
        for ordinal in 0..PODS_MAX {
            let name = format!("demo-{ordinal}");
            let (pod, claim) = (pod_path(&name), claim_path(&name));
            let is_surplus = set.is_some() && ordinal >= self.pod_count();
            // A claim that is being deleted is kept only while a scheduled pod uses it.
            let is_in_use = self
                .objects
                .get(&pod)
                .is_some_and(|it| it["spec"]["nodeName"].is_string());
            let is_released = self.objects.get(&claim).is_some_and(is_terminating) && !is_in_use;
            if is_released {
                self.objects.remove(&claim);
            }
            match (self.objects.get_mut(&pod), &set) {
                (Some(existing), _) if is_terminating(existing) || is_surplus || is_released => {
                    self.objects.remove(&pod);
                }
                (Some(existing), _) => {
                    let state = existing.pointer_mut("/status/containerStatuses/0/state");
                    if let Some(state) = state.filter(|it| it["terminated"].is_object()) {
                        *state = json!({"running": {}});
                    }
                }
                (None, Some(set)) if !is_surplus => self.create_pod(set, ordinal),
                (None, _) => {}
            }
        }
    }

    fn create_pod(&mut self, set: &Value, ordinal: u64) {
        self.last_uid += 1;
        let (name, uid) = (
            format!("demo-{ordinal}"),
            Uuid::from_u128(self.last_uid.into()).to_string(),
        );
        let claim = self.objects.entry(claim_path(&name)).or_insert_with(|| {
            let mut claim = set["spec"]["volumeClaimTemplates"][0].clone();
            merge(
                &mut claim["metadata"],
                json!({"name": format!("data-{name}"), "uid": uid}),
            );
            claim["spec"]["volumeName"] = json!(uid);
            if claim["spec"]["storageClassName"].is_null() {
                claim["spec"]["storageClassName"] = json!("standard");
            }
            claim
        });
        let image = &set["spec"]["template"]["spec"]["containers"][0]["image"];
        let labels = json!({"controller-revision-hash": set["status"]["updateRevision"]});
        let mut pod = json!({"metadata": {"name": name, "uid": uid, "labels": labels}});
        pod["metadata"]["annotations"] = set["spec"]["template"]["metadata"]["annotations"].clone();
        if self
            .stranded_volumes
            .contains(&storage_of(&claim["metadata"]["uid"]))
        {
            pod["status"]["conditions"] = json!([{
                "type": "PodScheduled", "status": "False", "lastTransitionTime": LONG_AGO,
                "message": "2 node(s) didn't match PersistentVolume's node affinity",
            }]);
        } else if self
            .schedulable_pod_limit
            .is_some_and(|nodes| ordinal >= nodes)
        {
            pod["status"]["conditions"] = json!([{"type": "PodScheduled", "status": "False"}]);
        } else if image.as_str().unwrap().ends_with(":broken") {
            pod["status"]["containerStatuses"] =
                container(&json!({"waiting": {"reason": "ErrImagePull"}}), 0);
        } else {
            let node = json!({"metadata": {"labels": {"topology.kubernetes.io/zone": format!("z{ordinal}")}}});
            self.objects
                .insert(format!("/api/v1/nodes/node-{ordinal}"), node);
            pod["spec"]["nodeName"] = json!(format!("node-{ordinal}"));
            pod["status"] =
                json!({"podIP": name, "containerStatuses": container(&json!({"running": {}}), 0)});
        }
        self.objects.insert(pod_path(&name), pod);
    }
}
