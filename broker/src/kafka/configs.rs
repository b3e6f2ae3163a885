//! Settings of topics and of the broker: `DescribeConfigs`.

use std::collections::BTreeSet;

use headwater_core::metadata::{Topic, TopicConfig};
use headwater_kafka::messages::describe_configs::{
    DescribeConfigsResource, DescribeConfigsResourceResult, DescribeConfigsResult,
};
use headwater_kafka::messages::{DescribeConfigsRequest, DescribeConfigsResponse};

use super::error::told;
use super::settings::{self, FIXED, Type};
use super::{Caller, distinct, names};
use crate::auth::{Action, Resource};
use crate::error::BrokerError;

/// Kinds of resources that have settings.
pub(super) const TOPIC: i8 = 2;
pub(super) const BROKER: i8 = 4;

/// Where a value comes from.
const OF_TOPIC: i8 = 1;
const OF_BROKER: i8 = 4;
const DEFAULT: i8 = 5;

/// All settings of a topic.
pub(super) fn of_topic(
    caller: &Caller,
    topic: &Topic,
) -> impl Iterator<Item = DescribeConfigsResourceResult> {
    let effective = TopicConfig::from(caller.broker.effective(topic));
    let own = topic.config.clone();
    let ours = settings::known().map(move |known| {
        let number = effective.get(known.setting);
        let number = number.expect("every setting is in force");
        DescribeConfigsResourceResult {
            name: known.name.into(),
            value: Some(known.show(number).into()),
            config_source: match own.get(known.setting) {
                Some(_) => OF_TOPIC,
                None => DEFAULT,
            },
            config_type: known.kind() as i8,
            ..Default::default()
        }
    });
    let fixed = FIXED
        .iter()
        .map(|(name, value, kind)| DescribeConfigsResourceResult {
            name: (*name).into(),
            value: Some((*value).into()),
            config_source: DEFAULT,
            config_type: *kind as i8,
            ..Default::default()
        });
    ours.chain(fixed)
}

/// What tools read of a broker.
fn of_broker(caller: &Caller) -> Vec<DescribeConfigsResourceResult> {
    let topics = &caller.broker.settings.topics;
    let image = caller.broker.image();
    let config = image.default_config(&topics.effective());
    let all = [
        (
            "auto.create.topics.enable",
            topics.auto_create.to_string(),
            Type::Boolean,
        ),
        (
            "default.replication.factor",
            image.default_replication_factor().to_string(),
            Type::Long,
        ),
        ("delete.topic.enable", "true".to_owned(), Type::Boolean),
        (
            "message.max.bytes",
            config.message_bytes_max.to_string(),
            Type::Long,
        ),
        (
            "num.partitions",
            caller.broker.default_partitions().to_string(),
            Type::Long,
        ),
    ];
    let shown = all.map(|(name, value, kind)| DescribeConfigsResourceResult {
        name: name.into(),
        value: Some(value.into()),
        read_only: true,
        config_source: OF_BROKER,
        config_type: kind as i8,
        ..Default::default()
    });
    shown.into()
}

/// Shows settings, all or those that are named.
pub(super) fn describe(
    caller: &Caller,
    request: DescribeConfigsRequest,
) -> DescribeConfigsResponse {
    let resources = distinct(request.resources, |asked| {
        (asked.resource_type, asked.resource_name.clone())
    });
    let results = resources.into_iter().map(|asked| {
        let (error_code, error_message, configs) = match shown(caller, &asked) {
            Ok(configs) => (0, None, configs),
            Err(error) => {
                let (code, message) = told(caller, &error);
                (code, message, Vec::new())
            }
        };
        DescribeConfigsResult {
            error_code,
            error_message,
            resource_type: asked.resource_type,
            resource_name: asked.resource_name,
            configs,
        }
    });
    DescribeConfigsResponse {
        results: results.collect(),
        ..Default::default()
    }
}

fn shown(
    caller: &Caller,
    asked: &DescribeConfigsResource,
) -> Result<Vec<DescribeConfigsResourceResult>, BrokerError> {
    let (broker, principal) = (&caller.broker, &caller.principal);
    let mut configs = match asked.resource_type {
        TOPIC => {
            let image = broker.image();
            let topic = names::topic(caller, &image, Action::Describe, &asked.resource_name)?;
            of_topic(caller, topic).collect()
        }
        BROKER => {
            broker.authorize(principal, Action::Describe, Resource::Cluster)?;
            of_broker(caller)
        }
        _ => return Err(no_resource()),
    };
    if let Some(keys) = &asked.configuration_keys {
        let keys: BTreeSet<&str> = keys.iter().map(|key| &**key).collect();
        configs.retain(|config| keys.contains(&*config.name));
    }
    Ok(configs)
}

pub(super) fn no_resource() -> BrokerError {
    BrokerError::invalid(
        "resource_type",
        "only topics (2) and brokers (4) have settings",
    )
}
