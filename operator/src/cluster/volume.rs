//! Decides from a PersistentVolume's node affinity whether it was lost with a deleted node.

use k8s_openapi::api::core::v1::{Node, NodeSelector, NodeSelectorRequirement, NodeSelectorTerm};
use kube::api::{Api, ListParams};

use super::build;
use super::nodes::{Lookup, VolumeInfo};
use crate::context::Context;

/// A topology key that contains one of these words denotes a group of nodes, even if its value
/// happens to equal a node's name.
const SHARED_DOMAINS: [&str; 3] = ["zone", "region", "rack"];

/// The volume of an unschedulable pod whose node was deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum StrandedVolume {
    /// Only the deleted node could mount it.
    LostWithNode,
    /// The volume may be intact. The text explains why it is kept.
    Kept(String),
}

/// The one host that can mount a volume.
#[derive(Debug, PartialEq, Eq)]
enum Host<'a> {
    /// The deleted Node, which the affinity selects by name.
    ByName,
    /// Any node with this label and value.
    ByLabel(&'a str, &'a str),
}

/// Classifies a volume that was last mounted on the deleted `node`. In case of doubt, the volume is
/// kept.
pub(super) async fn classify(
    context: &Context,
    (name, volume): (&str, &Lookup<VolumeInfo>),
    node: &str,
) -> StrandedVolume {
    let kept = |why: String| StrandedVolume::Kept(format!("volume {name} is kept, because {why}"));
    let affinity = match volume {
        Lookup::Found(volume) => volume.affinity.as_ref(),
        Lookup::Absent => return kept("its PersistentVolume does not exist".to_owned()),
        Lookup::Unknown(why) => return kept(why.clone()),
    };
    let (key, value) = match affinity.and_then(|affinity| sole_host(affinity, node)) {
        Some(Host::ByName) => return StrandedVolume::LostWithNode,
        Some(Host::ByLabel(key, value)) => (key, value),
        None => {
            return kept(format!(
                "its node affinity does not bind it to node {node} alone, so it may be intact"
            ));
        }
    };
    // The same machine may have registered again as a Node with another name, so look for a node
    // with the label. The cache could lag, so ask the API server.
    let labelled = ListParams::default().labels(&format!("{key}={value}"));
    let nodes: Api<Node> = Api::all(context.client.clone());
    let first = nodes.list_metadata(&labelled).await;
    let first = first.map(|nodes| nodes.into_iter().next());
    match Lookup::from_response("list nodes", first) {
        Lookup::Absent => StrandedVolume::LostWithNode,
        Lookup::Found(_) => kept(format!("another node has its label {key}={value}")),
        Lookup::Unknown(why) => kept(why),
    }
}

/// Returns the only host that can mount the volume, if there is one. The node affinity's terms are
/// ORed, so all of them must select the same host.
fn sole_host<'a>(affinity: &'a NodeSelector, node: &str) -> Option<Host<'a>> {
    let terms = affinity.node_selector_terms.iter();
    let mut hosts = terms.map(|term| host_of(term, node));
    let first = hosts.next()??;
    hosts
        .all(|host| host.as_ref() == Some(&first))
        .then_some(first)
}

/// Returns the single host that `term` selects, if any. Besides the hostname label, CSI drivers use
/// their own per-node topology keys, such as `topology.topolvm.io/node`. Such a key is recognised
/// by having the node's name as its value.
fn host_of<'a>(term: &'a NodeSelectorTerm, node: &str) -> Option<Host<'a>> {
    let mut fields = term.match_fields.iter().flatten().filter_map(single_value);
    if fields.any(|field| field == ("metadata.name", node)) {
        return Some(Host::ByName);
    }
    let is_per_node = |(key, value): &(&str, &str)| {
        let name = key.rsplit('/').next().unwrap_or(key).to_lowercase();
        let is_shared = SHARED_DOMAINS.iter().any(|domain| name.contains(domain));
        *key == build::HOSTNAME_LABEL || *value == node && !is_shared
    };
    let labels = term.match_expressions.iter().flatten();
    let (key, value) = labels.filter_map(single_value).find(is_per_node)?;
    Some(Host::ByLabel(key, value))
}

fn single_value(requirement: &NodeSelectorRequirement) -> Option<(&str, &str)> {
    match (&*requirement.operator, requirement.values.as_deref()?) {
        ("In", [value]) => Some((&requirement.key, value)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::fake;

    const HOSTNAME: &str = "kubernetes.io/hostname";
    const ZONE: &str = "topology.kubernetes.io/zone";

    fn term(labels: &[(&str, &[&str])]) -> Value {
        let labels = labels
            .iter()
            .map(|(key, values)| json!({"key": key, "operator": "In", "values": values}));
        json!({"matchExpressions": labels.collect::<Vec<_>>()})
    }

    fn volume(terms: &[Value]) -> Value {
        json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": terms}}}})
    }

    fn is_bound_to_host(terms: &[Value]) -> bool {
        let affinity = serde_json::from_value(json!({"nodeSelectorTerms": terms})).unwrap();
        sole_host(&affinity, "n1").is_some()
    }

    #[test]
    fn a_host_name_or_a_drivers_own_key_binds_a_volume_to_its_host() {
        let by_name =
            json!({"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n1"]}]});
        for term in [
            term(&[(HOSTNAME, &["n1"])]),
            term(&[(HOSTNAME, &["n1.example.com"])]),
            term(&[("topology.topolvm.io/node", &["n1"])]),
            term(&[(ZONE, &["a"]), ("openebs.io/nodename", &["n1"])]),
            by_name,
        ] {
            assert!(is_bound_to_host(std::slice::from_ref(&term)), "{term}");
        }
    }

    #[test]
    fn a_volume_that_another_host_could_mount_is_not_bound_to_one() {
        let host = term(&[(HOSTNAME, &["n1"])]);
        let not_in =
            json!({"matchExpressions": [{"key": HOSTNAME, "operator": "NotIn", "values": ["n1"]}]});
        for terms in [
            vec![],
            vec![term(&[(ZONE, &["a"])])],
            vec![term(&[(ZONE, &["n1"])])],
            vec![term(&[("topology.ebs.csi.aws.com/zone", &["a"])])],
            vec![term(&[("example.com/node", &["hypervisor-7"])])],
            vec![term(&[(HOSTNAME, &["n1", "n2"])])],
            vec![host.clone(), term(&[(HOSTNAME, &["n2"])])],
            vec![host, term(&[(ZONE, &["a"])])],
            vec![not_in],
        ] {
            assert!(!is_bound_to_host(&terms), "{terms:?}");
        }
    }

    #[tokio::test]
    async fn a_volume_is_kept_if_its_host_is_back_or_a_request_is_forbidden() {
        let classified = async |forbidden: &'static str, nodes: Value| {
            let client = fake::client(move |(_, path, _)| {
                std::future::ready(match path.as_str() {
                    path if path == forbidden => (403, json!({"status": "Failure", "code": 403})),
                    "/api/v1/nodes" => (200, json!({"metadata": {}, "items": nodes})),
                    _ => (200, volume(&[term(&[(HOSTNAME, &["n1"])])])),
                })
            });
            let context = fake::context_with_client(client);
            let claim = serde_json::from_value(json!({"spec": {"volumeName": "pv"}})).unwrap();
            let volume = crate::cluster::nodes::volume(&context, Some(&claim)).await;
            match classify(&context, ("pv", &volume), "n1").await {
                StrandedVolume::LostWithNode => "lost".to_owned(),
                StrandedVolume::Kept(why) => why,
            }
        };
        assert_eq!(classified("", json!([])).await, "lost");
        for (forbidden, nodes, words) in [
            ("", json!([{"metadata": {}}]), "another node has its label"),
            ("/api/v1/nodes", json!([]), "permission to list nodes"),
            (
                "/api/v1/persistentvolumes/pv",
                json!([]),
                "permission to get persistentvolumes",
            ),
        ] {
            let why = classified(forbidden, nodes).await;
            assert!(why.contains(words), "{why}");
        }
    }
}
