//! A fake API server, with evictions and the disruption budget.

use k8s_openapi::ByteString;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::World;
use crate::fake::{DRY_RUN, RecordedRequest, read};

pub(in crate::cluster) const CLUSTER: &str =
    "/apis/headwater.dev/v1alpha1/namespaces/headwater/clusters/demo";
const BUDGET: &str = "/apis/policy/v1/namespaces/headwater/poddisruptionbudgets/demo";
pub(in crate::cluster) const SET: &str = "/apis/apps/v1/namespaces/headwater/statefulsets/demo";
const GRACE_PERIOD: SignedDuration = SignedDuration::from_secs(30);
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

pub(super) fn is_terminating(object: &Value) -> bool {
    object["metadata"]["deletionTimestamp"].is_string()
}

/// Returns the elements of an array that may be absent.
pub(super) fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

pub(super) fn condition<'a>(object: &'a Value, kind: &str) -> Option<&'a Value> {
    items(&object["status"]["conditions"]).find(|it| it["type"] == kind)
}

/// Sets a condition. Its transition time changes only with its status.
pub(super) fn set_condition(object: &mut Value, mut new: Value, now: Timestamp) {
    let old = condition(object, new["type"].as_str().unwrap());
    new["lastTransitionTime"] = match old.filter(|old| old["status"] == new["status"]) {
        Some(old) => old["lastTransitionTime"].clone(),
        None => json!(Time(now)),
    };
    let conditions = &mut object["status"]["conditions"];
    let others = items(conditions).filter(|it| it["type"] != new["type"]);
    let mut all: Vec<Value> = others.cloned().collect();
    all.push(new);
    all.sort_by_key(|it| it["type"].to_string());
    *conditions = Value::Array(all);
}

/// Whether an object matches a label selector of the terms `key`, `key=value` and `key!=value`.
fn has_labels(object: &Value, selector: &str) -> bool {
    let labels = &object["metadata"]["labels"];
    selector
        .split_terminator(',')
        .all(|term| match (term.split_once("!="), term.split_once('=')) {
            (Some((key, value)), _) => labels[key] != value,
            (None, Some((key, value))) => labels[key] == value,
            (None, None) => labels[term].is_string(),
        })
}

impl World {
    pub(super) fn serve(&mut self, (method, path, body): RecordedRequest) -> (u16, Value) {
        let name = body["metadata"]["name"].as_str().unwrap_or_default();
        match method.as_str() {
            _ if self.forbidden_paths.iter().any(|it| path.starts_with(it)) => return failure(403),
            "GET" if path == "/api/v1/nodes" => {
                let selector = body["labelSelector"].as_str().unwrap_or_default();
                let nodes = self.nodes().map(|(_, node)| node);
                let nodes: Vec<&Value> = nodes.filter(|it| has_labels(it, selector)).collect();
                return (200, json!({"metadata": {}, "items": nodes}));
            }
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
            _ if path.contains("/persistentvolumeclaims/") || path.contains("/pods/") => {
                if let Some(object) = self.objects.get_mut(&path) {
                    if body["metadata"]["uid"] != object["metadata"]["uid"] {
                        return failure(409);
                    }
                    merge_deeply(object, &body);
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
        if !self.try_evict(pod) {
            return failure(429);
        }
        self.evicted_pods.push(pod.to_owned());
        (200, json!({}))
    }

    /// Deletes a pod unless it is ready and the disruption budget is used up.
    pub(super) fn try_evict(&mut self, pod: &str) -> bool {
        let is_admitted = !self.is_ready(pod) || self.budget_allows_eviction_of(pod);
        if is_admitted {
            self.terminate(&pod_path(pod));
        }
        is_admitted
    }

    /// Whether a pod's broker runs, can be reached, and has not been told to stop.
    pub(in crate::cluster) fn is_up(&self, pod: &str) -> bool {
        self.process(pod).is_some() && !is_terminating(&self.objects[&pod_path(pod)])
    }

    pub(in crate::cluster) fn is_ready(&self, pod: &str) -> bool {
        let pod = self.objects.get(&pod_path(pod));
        pod.filter(|it| !is_terminating(it))
            .and_then(|it| condition(it, "Ready"))
            .is_some_and(|it| it["status"] == "True")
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

    /// Like [`World::budget_allows_eviction`], for a pod that the budget's selector may leave out.
    pub(in crate::cluster) fn budget_allows_eviction_of(&self, pod: &str) -> bool {
        let budget = self.objects.get(BUDGET).unwrap_or(&Value::Null);
        let is_left_out = items(&budget["spec"]["selector"]["matchExpressions"])
            .any(|it| it["operator"] == "NotIn" && items(&it["values"]).any(|it| it == pod));
        is_left_out || self.budget_allows_eviction()
    }

    /// Marks an object for deletion.
    pub(in crate::cluster) fn terminate(&mut self, path: &str) {
        if let Some(object) = self.objects.get_mut(path).filter(|it| !is_terminating(it)) {
            object["metadata"]["deletionTimestamp"] = json!(Time(self.now + GRACE_PERIOD));
        }
    }
}
