//! The finding that a majority of the brokers share one node or zone.

use std::collections::BTreeMap;

use headwater_crds::{Cluster, Finding, Severity};
use k8s_openapi::api::core::v1;
use kube::api::{Api, ApiResource, DynamicObject, ListParams};

use super::build::ZONE_LABEL;
use super::slot::{Node, Slot};
use crate::context::Context;

/// Returns the API for Nodes. It is untyped, because only their metadata is read.
pub(super) fn nodes_api(context: &Context) -> Api<DynamicObject> {
    Api::all_with(context.client.clone(), &ApiResource::erase::<v1::Node>(&()))
}

/// Returns the placement finding, if any. A shared node takes precedence over the shared zone that
/// it implies.
pub(super) async fn finding(
    context: &Context,
    cluster: &Cluster,
    slots: &[Slot],
) -> Option<Finding> {
    let exists = |slot: &&Slot| slot.pod.is_some() || slot.last_status.joined;
    let brokers: Vec<&Slot> = slots.iter().filter(exists).collect();
    let warning = |reason: &str, domain: &str, (name, pods): (&String, Vec<&str>)| Finding {
        severity: Severity::Warning,
        reason: reason.to_owned(),
        subject: format!("{domain} {name}"),
        message: format!(
            "{} of {} brokers share this {domain} ({}); its failure can stop the quorum and take every \
             replica of a partition offline",
            pods.len(),
            brokers.len(),
            pods.join(", ")
        ),
        remedy: format!(
            "provide at least 3 {domain}s that the pods may use, then delete one of these pods at a time \
             and wait for Ready; a pod whose volume is bound to the {domain} moves only if its claim is \
             deleted too, which is safe for topics with replicas on other brokers"
        ),
    };
    if let Some(shared) = majority_domain(&brokers, node_of) {
        return Some(warning(Finding::MAJORITY_ON_ONE_NODE, "node", shared));
    }
    let (zone, pods) = majority_domain(&brokers, zone_of)?;
    let mut zones = brokers.iter().filter_map(|slot| zone_of(slot));
    let has_alternative_zone =
        zones.any(|other| other != zone) || has_other_zone(context, cluster, zone).await;
    has_alternative_zone.then(|| warning(Finding::MAJORITY_IN_ONE_ZONE, "zone", (zone, pods)))
}

/// Returns the node of a slot's pod. A pod that is being recreated is attributed to its last node,
/// so that a restart does not clear the finding.
fn node_of(slot: &Slot) -> Option<&String> {
    slot.node_name()
        .or(slot.last_status.node.as_ref())
        .filter(|_| slot.node != Node::Deleted)
}

fn zone_of(slot: &Slot) -> Option<&String> {
    match &slot.node {
        Node::InZone(zone) => Some(zone),
        Node::Unknown | Node::Deleted => None,
    }
}

/// Returns the failure domain that holds more than half of the brokers, and at least two, with the
/// names of their pods.
fn majority_domain<'a>(
    brokers: &[&'a Slot],
    domain_of: fn(&Slot) -> Option<&String>,
) -> Option<(&'a String, Vec<&'a str>)> {
    let mut domains: BTreeMap<&String, Vec<&str>> = BTreeMap::new();
    for slot in brokers {
        if let Some(domain) = domain_of(slot) {
            domains.entry(domain).or_default().push(&slot.name);
        }
    }
    domains
        .into_iter()
        .find(|(_, pods)| pods.len() > 1 && 2 * pods.len() > brokers.len())
}

/// Returns whether a node outside `zone` matches `spec.pod.nodeSelector`. Returns false if nodes
/// cannot be listed.
async fn has_other_zone(context: &Context, cluster: &Cluster, zone: &str) -> bool {
    let required = cluster.spec.pod.iter().flat_map(|pod| &pod.node_selector);
    let mut selector = vec![format!("{ZONE_LABEL},{ZONE_LABEL}!={zone}")];
    selector.extend(required.map(|(key, value)| format!("{key}={value}")));
    let params = ListParams::default().labels(&selector.join(",")).limit(1);
    nodes_api(context)
        .list_metadata(&params)
        .await
        .is_ok_and(|nodes| !nodes.items.is_empty())
}

#[cfg(test)]
mod tests {
    use headwater_crds::BrokerStatus;
    use serde_json::json;

    use super::*;
    use crate::fake;

    /// The subject of the finding for brokers at `node` or `node@zone`.
    async fn subject(brokers: &str, has_other_zone: bool) -> Option<String> {
        let slot = |location: &str| {
            let (node, zone) = location.split_once('@').unzip();
            Slot {
                last_status: BrokerStatus {
                    joined: true,
                    node: Some(node.unwrap_or(location).to_owned()),
                    ..BrokerStatus::default()
                },
                node: zone.map_or(Node::Unknown, |zone| Node::InZone(zone.to_owned())),
                ..Slot::default()
            }
        };
        let slots: Vec<Slot> = brokers.split(' ').map(slot).collect();
        let nodes = vec![json!({"metadata": {}}); usize::from(has_other_zone)];
        let listed = (200, json!({"metadata": {}, "items": nodes}));
        let context =
            fake::context_with_client(fake::client(move |_| std::future::ready(listed.clone())));
        let finding = finding(&context, &fake::deleted_cluster(), &slots).await;
        finding.map(|finding| finding.subject)
    }

    #[tokio::test]
    async fn a_majority_on_one_node_or_in_one_of_several_zones_is_reported() {
        for (brokers, has_other_zone, expected) in [
            ("a", true, None),
            ("a b c", false, None),
            ("a a b b c", false, None),
            ("a a", false, Some("node a")),
            ("a b b", false, Some("node b")),
            ("a@x a@x b@y", true, Some("node a")),
            ("a@x b@y c@z", true, None),
            ("a@x b@x c@x", false, None),
            ("a@x b@x c@x", true, Some("zone x")),
            ("a@x b@y c@y", false, Some("zone y")),
        ] {
            let subject = subject(brokers, has_other_zone).await;
            assert_eq!(subject.as_deref(), expected, "{brokers}");
        }
    }
}
