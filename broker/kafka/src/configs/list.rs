//! `ListConfigResources`.

use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_kafka::ErrorCode;
use headwater_kafka::messages::list_config_resources::ConfigResource;
use headwater_kafka::messages::{ListConfigResourcesRequest, ListConfigResourcesResponse};

use super::{BROKER, GROUP, LOGGER, TOPIC, check_type};
use crate::error::to_failure;
use crate::{Caller, names};

/// The first version of `ListConfigResources` that can list any resource type. Version 0 lists only
/// client metrics subscriptions, and Headwater has none of those.
const TYPES_SINCE: i16 = 1;

pub(crate) fn list(
    caller: &Caller,
    version: i16,
    request: &ListConfigResourcesRequest,
) -> ListConfigResourcesResponse {
    let broker = &caller.broker;
    let types = &request.resource_types;
    let mut response = ListConfigResourcesResponse::default();
    if let Err(error) = broker.authorize(
        &caller.principal,
        Action::DescribeConfigs,
        Resource::Cluster,
    ) {
        response.error_code = to_failure(caller, &error).0;
    } else if types.iter().any(|it| check_type(*it).is_err()) {
        response.error_code = ErrorCode::UnsupportedVersion.into();
    } else if version >= TYPES_SINCE {
        let all = [GROUP, LOGGER, BROKER, TOPIC].into_iter();
        for resource_type in all.filter(|it| types.is_empty() || types.contains(it)) {
            let names = visible_names(caller, resource_type).into_iter();
            response
                .config_resources
                .extend(names.map(|name| ConfigResource {
                    resource_name: name.into(),
                    resource_type,
                }));
        }
    }
    response
}

/// As in Kafka, a group is listed only if it overrides a setting.
fn visible_names(caller: &Caller, resource_type: i8) -> Vec<String> {
    let broker = &caller.broker;
    let principal = &caller.principal;
    let image = broker.image();
    let is_visible = |resource| {
        broker.may_describe(principal, resource)
            || broker.allows(principal, Action::DescribeConfigs, resource)
    };
    match resource_type {
        GROUP => image
            .configured_groups()
            .filter(|it| {
                it.namespace() == caller.settings.default_namespace
                    && is_visible(Resource::Group(it))
            })
            .map(|it| it.name().to_owned())
            .collect(),
        TOPIC => image
            .topics()
            .filter(|it| is_visible(Resource::Topic(&it.name)))
            .map(|it| names::to_kafka(caller, &it.name))
            .collect(),
        _ if caller.is_proxied() => vec![caller.node_id().to_string()],
        _ => image.brokers().map(|it| it.id.0.to_string()).collect(),
    }
}
