//! Kubernetes events that the operator emits for a resource.

use k8s_openapi::api::core::v1::Event;
use kube::api::ListParams;

use super::{Kubernetes, Object};

impl Kubernetes {
    /// Returns the messages of all events with `reason` for the named resource.
    pub async fn events<K: Object>(
        &self,
        namespace: &str,
        name: &str,
        reason: &str,
    ) -> Vec<String> {
        let kind = K::kind(&());
        let fields =
            format!("involvedObject.kind={kind},involvedObject.name={name},reason={reason}");
        let params = ListParams::default().fields(&fields);
        let api = self.api::<Event>(namespace);
        let events = self.with_retries(async || api.list(&params).await).await;
        events
            .expect("events can be listed")
            .items
            .into_iter()
            .map(|event| event.message.unwrap_or_default())
            .collect()
    }

    /// Waits for an event with `reason` for the named resource, and returns its message.
    pub async fn await_event<K: Object>(
        &self,
        namespace: &str,
        name: &str,
        reason: &str,
    ) -> String {
        let description = format!("event {reason} about {} {name}", K::kind(&()));
        let check = async || self.events::<K>(namespace, name, reason).await.pop();
        self.eventually(&description, check).await
    }
}
