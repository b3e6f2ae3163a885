//! The findings about the nodes and racks of the brokers.

use std::collections::BTreeMap;

use headwater_crds::{Cluster, Finding, REPLACE_ANNOTATION, Severity};

use super::dereference::ObservedState;
use super::moving;
use super::slot::Slot;

/// Reports the brokers whose node lacks the label that the spec names. The default label is not
/// reported, because many small installations have no zones.
pub(super) fn missing_label_finding(
    cluster: &Cluster,
    observed: &ObservedState,
) -> Option<Finding> {
    let label = cluster.spec.rack_label.as_ref()?;
    let nodes = observed.slots.iter().filter_map(|slot| slot.node.found());
    let unlabelled = nodes.filter(|node| !node.labels.contains_key(label));
    let mut names: Vec<&str> = unlabelled.map(|node| &*node.name).collect();
    names.sort_unstable();
    names.dedup();
    (!names.is_empty()).then(|| Finding {
        severity: Severity::Warning,
        reason: Finding::RACK_LABEL_MISSING.to_owned(),
        subject: format!("node {}", names.join(", ")),
        message: format!(
            "these nodes lack the label {label}, so their brokers keep their last rack or have none; \
             the replicas of a partition may share a rack"
        ),
        remedy: "label the nodes, or correct spec.rackLabel".to_owned(),
    })
}

/// Reports a majority of the brokers on one node or in one zone. A shared node takes precedence over
/// the shared zone that it implies.
pub(super) fn finding(cluster: &Cluster, observed: &ObservedState) -> Option<Finding> {
    let exists = |slot: &&Slot| slot.pod.is_some() || slot.last_status.joined;
    let brokers: Vec<&Slot> = observed.slots.iter().filter(exists).collect();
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
             and wait for Ready; if its volume is bound to the {domain}, annotate the pod with \
             {REPLACE_ANNOTATION}=true instead, which keeps all copies"
        ),
    };
    if let Some(shared) = majority_domain(&brokers, node_of) {
        return Some(warning(Finding::MAJORITY_ON_ONE_NODE, "node", shared));
    }
    let (zone, pods) = majority_domain(&brokers, zone_of)?;
    let mut zones = brokers.iter().filter_map(|slot| zone_of(slot));
    let has_alternative_zone = zones.any(|other| other != zone)
        || observed
            .nodes
            .found()
            .is_some_and(|it| moving::allows_other_rack(cluster, it, zone));
    has_alternative_zone.then(|| warning(Finding::MAJORITY_IN_ONE_ZONE, "zone", (zone, pods)))
}

/// Returns the node of a slot's pod. A pod that is being recreated is attributed to its last node,
/// so that a restart does not clear the finding.
fn node_of(slot: &Slot) -> Option<&String> {
    slot.node_name()
        .or(slot.last_status.node.as_ref())
        .filter(|_| !slot.node.is_absent())
}

fn zone_of(slot: &Slot) -> Option<&String> {
    slot.zone.as_ref()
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

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use headwater_crds::BrokerStatus;

    use super::*;
    use crate::cluster::build::ZONE_LABEL;
    use crate::cluster::nodes::{Lookup, NodeInfo, Nodes};
    use crate::fake;

    /// The subject of the finding for brokers at `node` or `node@zone`.
    fn subject(brokers: &str, has_other_zone: bool) -> Option<String> {
        let slot = |location: &str| {
            let (node, zone) = location.split_once('@').unzip();
            Slot {
                last_status: BrokerStatus {
                    joined: true,
                    node: Some(node.unwrap_or(location).to_owned()),
                    ..BrokerStatus::default()
                },
                zone: zone.map(str::to_owned),
                ..Slot::default()
            }
        };
        let zone = if has_other_zone { "other" } else { "x" };
        let node = NodeInfo {
            labels: [(ZONE_LABEL.to_owned(), zone.to_owned())].into(),
            ..NodeInfo::default()
        };
        let observed = ObservedState {
            slots: brokers.split(' ').map(slot).collect(),
            nodes: Lookup::Found(Arc::new(Nodes::from([(String::new(), Arc::new(node))]))),
            ..ObservedState::default()
        };
        let finding = finding(&fake::deleted_cluster(), &observed);
        finding.map(|finding| finding.subject)
    }

    #[test]
    fn a_majority_on_one_node_or_in_one_of_several_zones_is_reported() {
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
            let subject = subject(brokers, has_other_zone);
            assert_eq!(subject.as_deref(), expected, "{brokers}");
        }
    }
}
