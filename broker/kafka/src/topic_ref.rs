//! A topic as a request identifies it: by name or, in recent versions, by id (KIP-516).

use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::metadata::{Image, Topic};
use headwater_kafka::{ErrorCode, Str};
use uuid::Uuid;

use super::error::{Failure, to_failure_or_unknown_topic};
use super::{Caller, names, offsets_topic};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum TopicRef {
    Name(Str),
    /// Never matches a later topic of the same name.
    Id(Uuid),
}

impl TopicRef {
    /// `uses_ids` tells which of the two fields the request's version has.
    pub(super) fn new(uses_ids: bool, name: &Str, id: Uuid) -> TopicRef {
        if uses_ids {
            TopicRef::Id(id)
        } else {
            TopicRef::Name(name.clone())
        }
    }

    /// Looks up the topic and authorises `action` on it. Only a caller that already knows an id can
    /// learn from a denial that its topic exists.
    pub(super) fn find<'a>(
        &self,
        caller: &Caller,
        image: &'a Image,
        action: Action,
    ) -> Result<&'a Topic, BrokerError> {
        match self {
            TopicRef::Name(name) => names::topic(caller, image, action, name),
            TopicRef::Id(id) if offsets_topic::by_id(caller, image, *id).is_some() => {
                Err(offsets_topic::access_error())
            }
            TopicRef::Id(id) => {
                let topic = names::any_topic_by_id(image, *id)?;
                let resource = Resource::Topic(&topic.name);
                caller
                    .broker
                    .authorize(&caller.principal, action, resource)?;
                Ok(topic)
            }
        }
    }

    /// Whether `error` means that no topic has the requested id.
    pub(super) fn is_unknown_id(&self, error: &BrokerError) -> bool {
        matches!(
            (self, error),
            (TopicRef::Id(_), BrokerError::TopicNotFound { .. })
        )
    }

    /// Returns the code and message for an error of this topic, and counts it in the metrics.
    pub(super) fn failure(&self, caller: &Caller, error: &BrokerError) -> Failure {
        let (code, message) = to_failure_or_unknown_topic(caller, error);
        if self.is_unknown_id(error) {
            (ErrorCode::UnknownTopicId.into(), message)
        } else {
            (code, message)
        }
    }
}
