//! Topics: `CreateTopics`, `DeleteTopics`, `CreatePartitions`.

use headwater_core::metadata::Topic;
use headwater_kafka::messages::create_partitions::{
    CreatePartitionsTopic, CreatePartitionsTopicResult,
};
use headwater_kafka::messages::create_topics::{
    CreatableTopic, CreatableTopicConfigs, CreatableTopicResult,
};
use headwater_kafka::messages::delete_topics::{DeletableTopicResult, DeleteTopicState};
use headwater_kafka::messages::{
    CreatePartitionsRequest, CreatePartitionsResponse, CreateTopicsRequest, CreateTopicsResponse,
    DeleteTopicsRequest, DeleteTopicsResponse,
};

use super::error::told;
use super::{Caller, configs, names, settings};
use crate::auth::Action;
use crate::error::BrokerError;
use crate::facade::{TopicChange, TopicPlan};

const ASSIGNMENTS: &str = "the cluster places replicas itself: give a number instead";

/// Creates topics. Each can be used when this returns.
pub(super) async fn create(caller: &Caller, request: CreateTopicsRequest) -> CreateTopicsResponse {
    let mut topics = Vec::new();
    for asked in request.topics {
        let name = asked.name.clone();
        let created = create_one(caller, asked, request.validate_only).await;
        topics.push(match created {
            Ok(topic) => {
                let configs =
                    configs::of_topic(caller, &topic).map(|config| CreatableTopicConfigs {
                        name: config.name,
                        value: config.value,
                        read_only: config.read_only,
                        config_source: config.config_source,
                        is_sensitive: false,
                    });
                CreatableTopicResult {
                    name,
                    topic_id: topic.id.0,
                    num_partitions: topic.partitions.len() as i32,
                    replication_factor: topic.replication_factor as i16,
                    configs: Some(configs.collect()),
                    ..Default::default()
                }
            }
            Err(error) => {
                let (error_code, error_message) = told(caller, &error);
                CreatableTopicResult {
                    name,
                    error_code,
                    error_message,
                    ..Default::default()
                }
            }
        });
    }
    CreateTopicsResponse {
        topics,
        ..Default::default()
    }
}

async fn create_one(
    caller: &Caller,
    asked: CreatableTopic,
    validate_only: bool,
) -> Result<Topic, BrokerError> {
    if !asked.assignments.is_empty() {
        return Err(BrokerError::invalid("assignments", ASSIGNMENTS));
    }
    // -1 leaves it to the cluster.
    let count = |field, number: i32| match number {
        -1 => Ok(None),
        _ => u32::try_from(number)
            .map(Some)
            .map_err(|_| BrokerError::invalid(field, format!("{number} is no number of them"))),
    };
    let given = asked.configs.iter();
    let given = given.map(|config| (&*config.name, config.value.as_deref()));
    let plan = TopicPlan {
        name: names::meant(caller, &caller.broker.image(), &asked.name)?.to_string(),
        partitions: count("num_partitions", asked.num_partitions)?,
        replication_factor: count("replication_factor", asked.replication_factor.into())?,
        config: settings::read(caller, given)?,
    };
    let principal = &caller.principal;
    caller
        .broker
        .create_topic(principal, plan, validate_only)
        .await
}

/// Deletes topics, by name or by id.
pub(super) async fn delete(caller: &Caller, request: DeleteTopicsRequest) -> DeleteTopicsResponse {
    let by_name = request
        .topic_names
        .into_iter()
        .map(|name| DeleteTopicState {
            name: Some(name),
            ..Default::default()
        });
    let mut responses = Vec::new();
    for asked in request.topics.into_iter().chain(by_name) {
        let deleted = delete_one(caller, &asked).await;
        let (error_code, error_message) = match &deleted {
            Ok(()) => (0, None),
            Err(error) => told(caller, error),
        };
        responses.push(DeletableTopicResult {
            name: asked.name,
            topic_id: asked.topic_id,
            error_code,
            error_message,
        });
    }
    DeleteTopicsResponse {
        responses,
        ..Default::default()
    }
}

async fn delete_one(caller: &Caller, asked: &DeleteTopicState) -> Result<(), BrokerError> {
    let image = caller.broker.image();
    let topic = match &asked.name {
        Some(name) => names::topic(caller, &image, Action::Administer, name)?,
        None => names::topic_by_id(caller, &image, asked.topic_id)?,
    };
    let (principal, id) = (&caller.principal, topic.id.to_string());
    caller
        .broker
        .delete_topic(principal, topic.name.as_str(), &id)
        .await
}

/// Adds partitions to topics.
pub(super) async fn grow(
    caller: &Caller,
    request: CreatePartitionsRequest,
) -> CreatePartitionsResponse {
    let mut results = Vec::new();
    for asked in request.topics {
        let grown = grow_one(caller, &asked, request.validate_only).await;
        let (error_code, error_message) = match &grown {
            Ok(()) => (0, None),
            Err(error) => told(caller, error),
        };
        results.push(CreatePartitionsTopicResult {
            name: asked.name,
            error_code,
            error_message,
        });
    }
    CreatePartitionsResponse {
        results,
        ..Default::default()
    }
}

async fn grow_one(
    caller: &Caller,
    asked: &CreatePartitionsTopic,
    validate_only: bool,
) -> Result<(), BrokerError> {
    if asked
        .assignments
        .as_ref()
        .is_some_and(|assignments| !assignments.is_empty())
    {
        return Err(BrokerError::invalid("assignments", ASSIGNMENTS));
    }
    let image = caller.broker.image();
    let topic = names::topic(caller, &image, Action::Administer, &asked.name)?;
    let present = topic.partitions.len();
    let wanted = u32::try_from(asked.count).ok();
    let wanted = wanted
        .filter(|count| *count as usize > present)
        .ok_or_else(|| {
            let message = format!(
                "{} partitions are no more than the {present} there are",
                asked.count
            );
            BrokerError::invalid("count", message)
        })?;
    let change = TopicChange {
        name: topic.name.to_string(),
        topic_id: topic.id.to_string(),
        revision: None,
        partitions: Some(wanted),
        replication_factor: None,
        config: Default::default(),
        settings: Vec::new(),
    };
    let changed = caller
        .broker
        .update_topic(&caller.principal, change, validate_only);
    changed.await.map(drop)
}
