//! Tells each broker which topics and groups are managed by a Kubernetes resource, so that its web
//! console does not change them. A broker keeps the list only in memory.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use headwater_crds::{Cluster, ConsumerGroup, Topic};
use headwater_proto::internal::v1::{ManagedName, ReportResourcesRequest, Resources};
use kube::ResourceExt;

use crate::brokers::{BrokerEndpoint, BrokerError};
use crate::cluster::digest;
use crate::context::{ClusterLookup, Context};
use crate::directory::{ClusterKey, Endpoints};

/// Interval at which each broker's list is checked, by its digest. A restarted broker lacks the
/// list for up to this long.
const CHECK_INTERVAL: Duration = Duration::from_secs(3);

pub(crate) async fn report_forever(context: &Context) {
    loop {
        let clusters = context.directory.clusters();
        join_all(clusters.iter().map(|key| report(context, key))).await;
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn report(context: &Context, key: &ClusterKey) {
    let (ClusterLookup::Present(cluster), Endpoints::Serving(brokers), Some(topics)) = (
        context.cluster(&key.0, &key.1),
        context.directory.get(key),
        context.topics.get(),
    ) else {
        return;
    };
    let groups = context
        .groups
        .get()
        .map(|it| it.state())
        .unwrap_or_default();
    let resources = resources(&cluster, &topics.state(), &groups);
    let digest = digest(&format!("{resources:?}"));
    let updates = brokers
        .iter()
        .map(|it| update(context, it, &digest, &resources));
    for error in join_all(updates).await.into_iter().filter_map(Result::err) {
        tracing::debug!(%error, "cannot report the resources to a broker; retrying");
    }
}

async fn update(
    context: &Context,
    broker: &BrokerEndpoint,
    digest: &str,
    resources: &Resources,
) -> Result<(), BrokerError> {
    let send = |resources| {
        let digest = digest.to_owned();
        context
            .brokers
            .report_resources(broker, ReportResourcesRequest { digest, resources })
    };
    if !send(None).await? {
        send(Some(resources.clone())).await?;
    }
    Ok(())
}

fn resources(cluster: &Cluster, topics: &[Arc<Topic>], groups: &[Arc<ConsumerGroup>]) -> Resources {
    let namespace = cluster.namespace().unwrap_or_default();
    let name = cluster.name_any();
    let accepts = |reference: (&str, &str), from: Option<String>| {
        reference == (&namespace, &name)
            && cluster
                .spec
                .allows_topics_from(&from.unwrap_or_default(), &namespace)
    };
    let topics = topics
        .iter()
        .filter(|it| accepts(it.cluster(), it.namespace()));
    let groups = groups
        .iter()
        .filter(|it| accepts(it.cluster(), it.namespace()));
    Resources {
        cluster: qualified(cluster),
        topics: sorted(topics.map(|it| (it.full_name(), qualified(&**it)))),
        groups: sorted(
            groups
                .filter_map(|it| Some((it.status.as_ref()?.group_name.clone()?, qualified(&**it)))),
        ),
    }
}

fn qualified(resource: &impl ResourceExt) -> String {
    format!(
        "{}/{}",
        resource.namespace().unwrap_or_default(),
        resource.name_any()
    )
}

/// Sorts the names, because the digest needs a fixed order and the caches have none.
fn sorted(names: impl Iterator<Item = (String, String)>) -> Vec<ManagedName> {
    let mut names: Vec<_> = names.collect();
    names.sort();
    names
        .into_iter()
        .map(|(name, resource)| ManagedName { name, resource })
        .collect()
}

#[cfg(test)]
mod tests {
    use serde::de::DeserializeOwned;
    use serde_json::json;

    use super::*;
    use crate::fake;

    /// Returns three resources: one that belongs in the list, one that refers to another Cluster,
    /// and one in a namespace that is not allowed.
    fn candidates<K: DeserializeOwned>() -> [Arc<K>; 3] {
        [("headwater", "demo"), ("headwater", "other"), ("shop", "demo")].map(|(namespace, cluster)| {
            let resource = json!({
                "metadata": {"namespace": namespace, "name": "resource"},
                "spec": {"clusterRef": {"namespace": "headwater", "name": cluster}, "topicName": "orders"},
                "status": {"groupName": "headwater/billing"},
            });
            Arc::new(serde_json::from_value(resource).unwrap())
        })
    }

    #[test]
    fn only_accepted_resources_are_reported_under_their_names_in_the_cluster() {
        let managed = |name: &str| {
            vec![ManagedName {
                name: name.to_owned(),
                resource: "headwater/resource".to_owned(),
            }]
        };
        let expected = Resources {
            cluster: "headwater/demo".to_owned(),
            topics: managed("headwater/orders"),
            groups: managed("headwater/billing"),
        };
        assert_eq!(
            resources(&fake::deleted_cluster(), &candidates(), &candidates()),
            expected
        );
    }
}
