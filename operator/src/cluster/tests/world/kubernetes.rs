//! A fake API server, StatefulSet controller and kubelet. Pod `demo-N` runs on node `node-N` in
//! zone `zN`.

use k8s_openapi::ByteString;
use serde_json::{Value, json};

use super::World;
use crate::cluster::build::{HOSTNAME_LABEL, ZONE_LABEL, digest};
use crate::fake::{DRY_RUN, RecordedRequest, read};

pub(in crate::cluster) const CLUSTER: &str =
    "/apis/headwater.dev/v1alpha1/namespaces/headwater/clusters/demo";
pub(super) const BUDGET: &str = "/apis/policy/v1/namespaces/headwater/poddisruptionbudgets/demo";
pub(in crate::cluster) const SET: &str = "/apis/apps/v1/namespaces/headwater/statefulsets/demo";
const LONG_AGO: &str = "2020-01-01T00:00:00Z";
const PODS_MAX: u64 = 5;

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
            "DELETE" => return self.delete_claim(&path, &body),
            _ if body["spec"]["template"]["metadata"]["labels"]["not a key"].is_string() => {
                return (422, json!({"status": "Failure", "code": 422}));
            }
            DRY_RUN => {}
            _ if path.contains("/events") => {
                if body["type"] == "Warning" {
                    self.warning_reasons
                        .insert(body["reason"].as_str().unwrap().to_owned());
                }
            }
            _ if path.ends_with("/eviction") => self.evict(name),
            _ if path.ends_with("/status") => {
                self.objects.get_mut(CLUSTER).unwrap()["status"] = body["status"].clone();
                return read(&self.objects, CLUSTER);
            }
            "POST" => drop(self.objects.insert(format!("{path}/{name}"), body.clone())),
            _ if path.contains("/secrets/") && body["kind"].is_null() => {
                if body["data"].is_object() {
                    self.objects.get_mut(&path).unwrap()["data"] = body["data"].clone();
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

    fn delete_claim(&mut self, path: &str, body: &Value) -> (u16, Value) {
        let uid = body["preconditions"]["uid"].as_str().unwrap();
        let mut members = self.quorum.members.iter();
        if let Some(member) = members.find(|member| member.storage_id == uid) {
            assert!(
                member.leaving && self.stranded_claim_uids.contains(uid),
                "{path} is in use"
            );
        }
        self.terminate(path);
        read(&self.objects, path)
    }

    fn evict(&mut self, pod: &str) {
        let mut members = self.quorum.members.iter();
        if members.len() > 1
            && let Some(member) = members.find(|member| member.node_name == pod && !member.fenced)
        {
            assert_eq!(
                self.quorum.token_holder,
                Some(member.broker_id),
                "{pod} has no token"
            );
            assert!(self.budget_allows_eviction());
        }
        self.evicted_pods.push(pod.to_owned());
        self.terminate(&pod_path(pod));
    }

    /// Marks an object for deletion.
    pub(in crate::cluster) fn terminate(&mut self, path: &str) {
        self.objects.get_mut(path).unwrap()["metadata"]["deletionTimestamp"] = json!(LONG_AGO);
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
        let volume = self.storage_id(pod).unwrap();
        let term = json!({"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]});
        self.objects.insert(
            format!("/api/v1/persistentvolumes/{volume}"),
            json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}}),
        );
        self.stranded_claim_uids.insert(volume);
        self.objects
            .remove(&pod.replace("demo", "/api/v1/nodes/node"));
        self.objects.remove(&pod_path(pod));
    }

    /// Returns the storage id of the broker running in a pod.
    pub(super) fn storage_id(&self, pod: &str) -> Option<String> {
        self.objects.get(&pod_path(pod))?["status"]["podIP"].as_str()?;
        Some(
            self.objects[&claim_path(pod)]["metadata"]["uid"]
                .as_str()?
                .to_owned(),
        )
    }

    pub(super) fn run_controllers(&mut self) {
        let Some(set) = self.objects.get_mut(SET) else {
            return;
        };
        let revision = digest(&set["spec"]["template"].to_string());
        set["status"] = json!({"updateRevision": revision, "replicas": 0});
        let set = set.clone();
        for ordinal in 0..PODS_MAX {
            let name = format!("demo-{ordinal}");
            let (pod, claim) = (pod_path(&name), claim_path(&name));
            let is_wanted = Some(ordinal) < set["spec"]["replicas"].as_u64();
            let is_member = self
                .quorum
                .members
                .iter()
                .any(|member| member.node_name == name);
            assert!(
                is_wanted || !is_member,
                "{name} is removed before it has left"
            );
            // A claim that is being deleted is kept only while its pod runs.
            let is_released = self.objects.get(&claim).is_some_and(is_terminating)
                && self.storage_id(&name).is_none();
            if is_released {
                self.objects.remove(&claim);
            }
            match self.objects.get(&pod) {
                Some(existing) if is_terminating(existing) || !is_wanted || is_released => {
                    drop(self.objects.remove(&pod))
                }
                None if is_wanted => self.create_pod(&set, ordinal),
                _ => {}
            }
        }
    }

    fn create_pod(&mut self, set: &Value, ordinal: u64) {
        self.last_uid += 1;
        let (name, uid) = (format!("demo-{ordinal}"), self.last_uid.to_string());
        let claim = self.objects.entry(claim_path(&name)).or_insert_with(|| {
            let mut claim = set["spec"]["volumeClaimTemplates"][0].clone();
            merge(
                &mut claim["metadata"],
                json!({"name": format!("data-{name}"), "uid": uid}),
            );
            claim["spec"]["volumeName"] = json!(uid);
            claim
        });
        let image = &set["spec"]["template"]["spec"]["containers"][0]["image"];
        let labels = json!({"controller-revision-hash": set["status"]["updateRevision"]});
        let mut pod = json!({"metadata": {"name": name, "uid": uid, "labels": labels}});
        pod["metadata"]["annotations"] = set["spec"]["template"]["metadata"]["annotations"].clone();
        if self
            .stranded_claim_uids
            .contains(claim["metadata"]["uid"].as_str().unwrap())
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
                json!([{"state": {"waiting": {"reason": "ErrImagePull"}}}]);
        } else {
            let node = json!({"metadata": {"labels": {"topology.kubernetes.io/zone": format!("z{ordinal}")}}});
            self.objects
                .insert(format!("/api/v1/nodes/node-{ordinal}"), node);
            pod["spec"]["nodeName"] = json!(format!("node-{ordinal}"));
            pod["status"] =
                json!({"podIP": name, "containerStatuses": [{"state": {"running": {}}}]});
        }
        self.objects.insert(pod_path(&name), pod);
    }
}
