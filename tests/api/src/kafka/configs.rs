//! Creates topics with settings, and describes them.

use kafka_protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::describe_configs_response::DescribeConfigsResult;
use kafka_protocol::messages::{CreateTopicsRequest, DescribeConfigsRequest};
use kafka_protocol::protocol::StrBytes;

use super::{Client, topic_name};

pub const TOPIC: i8 = 2;

pub fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// Creates a topic of one partition. Returns the error code and message.
pub async fn create(kafka: &mut Client, name: &str, configs: &[(&str, &str)]) -> (i16, String) {
    let configs: Vec<_> = configs
        .iter()
        .map(|(key, value)| (*key, Some(*value)))
        .collect();
    create_nullable(kafka, name, &configs).await
}

pub async fn create_nullable(
    kafka: &mut Client,
    name: &str,
    configs: &[(&str, Option<&str>)],
) -> (i16, String) {
    let config = |(key, value): &(&str, Option<&str>)| {
        CreatableTopicConfig::default()
            .with_name(text(key))
            .with_value(value.map(text))
    };
    let topic = CreatableTopic::default()
        .with_name(topic_name(name))
        .with_num_partitions(1)
        .with_replication_factor(-1)
        .with_configs(configs.iter().map(config).collect());
    let request = CreateTopicsRequest::default().with_topics(vec![topic]);
    let topic = kafka.call(7, &request).await.topics.remove(0);
    (
        topic.error_code,
        topic.error_message.unwrap_or_default().to_string(),
    )
}

/// An empty list of keys selects all.
pub async fn describe(kafka: &mut Client, kind: i8, name: &str) -> DescribeConfigsResult {
    let resource = DescribeConfigsResource::default()
        .with_resource_type(kind)
        .with_resource_name(text(name))
        .with_configuration_keys(Some(Vec::new()));
    let request = DescribeConfigsRequest::default()
        .with_resources(vec![resource])
        .with_include_synonyms(true);
    kafka.call(4, &request).await.results.remove(0)
}

/// Returns the topic's overrides as `key=value`.
pub async fn overrides(kafka: &mut Client, topic: &str) -> Vec<String> {
    describe(kafka, TOPIC, topic)
        .await
        .configs
        .into_iter()
        .filter(|config| config.config_source == 1)
        .map(|it| format!("{}={}", it.name, it.value.unwrap()))
        .collect()
}
