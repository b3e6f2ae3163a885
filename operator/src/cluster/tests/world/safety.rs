//! The writes that an operator must never make.
//!
//! A claim is judged by the present metadata. A pod is judged by all the metadata that the
//! reconciliation may have seen, because a broker may become live just after any check.

use headwater_core::metadata::{AdminState, Broker};
use serde_json::Value;

use super::kubernetes::SET;
use super::quorum::Quorum;
use super::{World, pod_path};
use crate::fake::RecordedRequest;

impl World {
    pub(super) fn check_request(
        &self,
        (method, path, body): &RecordedRequest,
        visible: &[Quorum],
        stranded: &[String],
    ) {
        let always =
            |holds: &dyn Fn(&Quorum) -> bool| visible.iter().chain([&self.quorum]).all(holds);
        let target_uid = |path: &str| self.objects.get(path).map(|it| &it["metadata"]["uid"]);
        if method == "DELETE" && path.contains("/persistentvolumeclaims/") {
            if let Some(uid) = target_uid(path).filter(|uid| **uid == body["preconditions"]["uid"])
            {
                self.check_claim_deletion(uid, stranded);
            }
        } else if path.ends_with("/eviction") {
            let pod = body["metadata"]["name"].as_str().unwrap();
            let is_current =
                target_uid(&pod_path(pod)) == Some(&body["deleteOptions"]["preconditions"]["uid"]);
            let Some(process) = self.process(pod).filter(|_| is_current) else {
                return;
            };
            let is_live = |quorum: &Quorum| {
                let broker = quorum.broker_on(process.storage).filter(|it| !it.fenced);
                broker
                    .filter(|_| quorum.is_registered(&process) && quorum.leader.is_some())
                    .map(|it| it.id)
            };
            let holder = |it: &Quorum| it.image.disruption_token().map(|it| it.broker);
            // Fencing any broker revokes the token, even while the eviction is in flight. Only the
            // disruption budget can stop it then.
            let states: Vec<&Quorum> = visible.iter().chain([&self.quorum]).collect();
            let revoked_holder = states.windows(2).rev().find_map(|pair| {
                holder(pair[0]).filter(|_| pair[1].image.brokers().any(|it| it.fenced))
            });
            let holder = holder(&self.quorum).or(revoked_holder);
            let needs_token = always(&|it| is_live(it).is_some() && it.image.brokers().count() > 1);
            assert!(
                !needs_token || holder == is_live(&self.quorum),
                "{pod} is evicted without the token"
            );
        } else if method == "PATCH" && path == SET {
            for ordinal in body["spec"]["replicas"].as_u64().unwrap()..self.pod_count() {
                let pod = format!("demo-{ordinal}");
                let is_needed = |quorum: &Quorum| {
                    let broker = self.claim_storage(&pod).and_then(|it| quorum.broker_on(it));
                    broker.is_some_and(|it| it.replica_count > 0 || quorum.voters.contains(&it.id))
                };
                assert!(
                    !is_needed(&self.quorum) || self.process(&pod).is_none(),
                    "{pod} is removed before it has left"
                );
            }
        }
    }

    fn check_claim_deletion(&self, uid: &Value, stranded: &[String]) {
        let storage = super::brokers::storage_of(uid);
        // A Node may register just after the operator has looked for it, and the deletion of a claim
        // can have no precondition on another object.
        let is_stranded = |pod: &String| self.is_stranded(pod) || stranded.contains(pod);
        let is_given_up =
            |it: &Broker| it.admin_state == AdminState::Leaving && is_stranded(&it.node_name);
        if let Some(broker) = self.quorum.broker_on(storage) {
            assert!(
                is_given_up(broker),
                "the claim of broker {} is in use",
                broker.id
            );
            assert_eq!(
                self.quorum.image.last_copies_on(broker.id),
                [],
                "the claim has last copies"
            );
            if let Some(deleted_at) = self.node_deleted_at(&broker.node_name) {
                let waited = self.now.duration_since(deleted_at).as_secs();
                let wait = self.cluster().spec.replace_after_seconds.unwrap_or(900);
                assert!(waited >= wait, "the claim is deleted after only {waited} s");
            }
        }
    }
}
