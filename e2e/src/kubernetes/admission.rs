//! Admission policies, with which tests imitate platforms and faults.

use serde_json::{Value, json};
use tempfile::NamedTempFile;

use super::kubectl;

/// A policy and its binding. Deleted on drop.
pub struct AdmissionPolicy(NamedTempFile);

impl AdmissionPolicy {
    /// Rejects every update of the EndpointSlices of a Service, so that DNS keeps its addresses.
    pub fn freeze_dns(service: &str) -> AdmissionPolicy {
        let rule = json!({
            "apiGroups": ["discovery.k8s.io"], "apiVersions": ["v1"], "resources": ["endpointslices"],
            "operations": ["CREATE", "UPDATE", "DELETE"],
        });
        let selector = json!({"matchLabels": {"kubernetes.io/service-name": service}});
        let spec = json!({
            "matchConstraints": {"resourceRules": [rule], "objectSelector": selector},
            "validations": [{"expression": "false"}],
        });
        AdmissionPolicy::create("Validating", &spec, json!({"validationActions": ["Deny"]}))
    }

    /// Changes the new pods of a Cluster with a CEL expression that returns JSON patches. Needs
    /// Kubernetes 1.36.
    pub fn mutate_pods(cluster: &str, patches: &str) -> AdmissionPolicy {
        let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]});
        let selector = json!({"matchLabels": {"app.kubernetes.io/instance": cluster}});
        let spec = json!({
            "matchConstraints": {"resourceRules": [rule], "objectSelector": selector},
            "reinvocationPolicy": "Never",
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": patches}}],
        });
        AdmissionPolicy::create("Mutating", &spec, json!({}))
    }

    fn create(kind: &str, spec: &Value, mut binding: Value) -> AdmissionPolicy {
        let name = format!("headwater-e2e-{:08x}", rand::random::<u32>());
        binding["policyName"] = json!(name);
        let object = |suffix: &str, spec: &Value| {
            json!({
                "apiVersion": "admissionregistration.k8s.io/v1", "kind": format!("{kind}AdmissionPolicy{suffix}"),
                "metadata": {"name": name}, "spec": spec,
            })
        };
        let policy = AdmissionPolicy(NamedTempFile::new().expect("a temporary file"));
        let manifests = format!("{}\n{}", object("", spec), object("Binding", &binding));
        std::fs::write(policy.0.path(), manifests).expect("a temporary file can be written");
        kubectl(&["create", "-f", &policy.0.path().to_string_lossy()]).expect_success();
        policy
    }
}

impl Drop for AdmissionPolicy {
    fn drop(&mut self) {
        kubectl(&["delete", "-f", &self.0.path().to_string_lossy()]);
    }
}
