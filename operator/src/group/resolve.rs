//! Resolves the name of a tenant's ConsumerGroup. Like the grant of a User, `billing` in namespace
//! `shop` stands for the group `shop/billing`, and for the `group.id` `shop.billing` of Kafka clients.

use headwater_crds::{ConsumerGroup, Readiness};
use headwater_proto::v1;

use super::{Target, describe, invalid};
use crate::context::Context;

/// For a resource outside the Cluster's namespace, returns the group that Kafka clients would use
/// in place of `native`, such as `shop.billing` for `shop/billing`.
pub(super) fn kafka_counterpart(group: &ConsumerGroup, native: &Target) -> Option<Target> {
    let (cluster_namespace, _) = group.cluster();
    let prefix = format!("{}.", native.namespace);
    let name = native.name.strip_prefix(&prefix).unwrap_or(&native.name);
    (native.namespace != cluster_namespace).then(|| Target {
        endpoint: native.endpoint.clone(),
        namespace: cluster_namespace.to_owned(),
        name: format!("{prefix}{name}"),
    })
}

/// A tenant's group can exist under two names: `native`, such as `shop/billing`, and the Kafka
/// clients' `shop.billing`. Returns the group that exists, and fails if both exist. Returns
/// `native` if neither exists, or if the spec names the group.
pub(super) async fn resolve(
    context: &Context,
    group: &ConsumerGroup,
    native: Target,
) -> Result<Target, Readiness> {
    let kafka = kafka_counterpart(group, &native).filter(|_| group.spec.group_name.is_none());
    let Some(kafka) = kafka else {
        return Ok(native);
    };
    if describe(context, &kafka).await?.group.is_none() {
        return Ok(native);
    }
    if describe(context, &native).await?.group.is_none() {
        return Ok(kafka);
    }
    Err(invalid(format!(
        "two groups have this name; set spec.kafkaGroupId to {} for that of Kafka clients, or \
         spec.groupName to {} for that of gRPC clients",
        kafka.name, native.name
    )))
}

/// If the group has no members, the user may have meant the group of Kafka clients, such as
/// `shop.billing` instead of `shop/billing`. Returns a hint that says how to select the Kafka
/// group.
pub(super) fn hint(
    group: &ConsumerGroup,
    target: &Target,
    observed: &v1::GetGroupResponse,
) -> Option<String> {
    let kafka = kafka_counterpart(group, target).filter(|_| observed.members.is_empty())?;
    Some(format!(
        "; for the group of Kafka clients, set spec.kafkaGroupId to {}",
        kafka.name
    ))
}
