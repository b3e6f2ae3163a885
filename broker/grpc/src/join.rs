//! Parses the fields with which `Consume` and `Poll` join a group.

use headwater_broker_service::facade::Broker;
use headwater_broker_service::runtime::auth::{Action, Principal, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::group::{Client, MemberId, Subscription, SubscriptionError, TopicPattern};
use headwater_core::names::TopicName;
use uuid::Uuid;

use super::transport::ConnectionInfo;

/// Generates an id if `id` is empty.
pub(super) fn member_id(id: &str) -> Result<MemberId, BrokerError> {
    match id {
        "" => MemberId::new(&Uuid::new_v4().to_string()),
        id => MemberId::new(id),
    }
    .map_err(|error| BrokerError::invalid("member_id", error.to_string()))
}

pub(super) fn client(id: String, origin: &ConnectionInfo) -> Client {
    let address = origin.address.map(|address| address.to_string());
    Client {
        id,
        address: address.unwrap_or_default(),
        rack: None,
    }
}

pub(super) fn subscription(
    broker: &Broker,
    principal: &Principal,
    topics: &[String],
    pattern: &str,
) -> Result<Subscription, BrokerError> {
    let topics: Vec<TopicName> = topics
        .iter()
        .map(|topic| broker.topic_name("topics", topic))
        .collect::<Result<_, _>>()?;
    for topic in &topics {
        broker.authorize(principal, Action::Read, Resource::Topic(topic))?;
    }
    if let Some(topic) = topics
        .iter()
        .find(|it| !broker.image().supports_topic_name(it))
    {
        let message =
            format!("create {topic} first, because its name needs a higher feature level");
        return Err(BrokerError::invalid("topics", message));
    }
    let invalid = |field: &'static str| {
        move |error: SubscriptionError| BrokerError::invalid(field, error.to_string())
    };
    let pattern = match pattern {
        "" => None,
        pattern => {
            let pattern = TopicPattern::parse(pattern, broker.default_namespace())
                .and_then(|it| it.check_feature_level(broker.image().feature_level()));
            Some(pattern.map_err(invalid("pattern"))?)
        }
    };
    Subscription::new(topics, pattern).map_err(invalid("topics"))
}
