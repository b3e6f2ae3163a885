//! Presents the internal groups topic as Kafka's `__consumer_offsets`.
//!
//! `Metadata` describes it on request, but clients can neither read nor write it, because its
//! records are not in Kafka's format. Topic lists omit it, because existing pattern subscriptions
//! would start to match it.

use headwater_broker_service::runtime::auth::Resource;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::metadata::{Image, Topic};
use uuid::Uuid;

use super::{Caller, names};

pub(super) const NAME: &str = "__consumer_offsets";

/// Returns the internal groups topic if `name` is `__consumer_offsets` and the caller may describe
/// it. Returns `None` if a user has created an ordinary topic with that name.
pub(super) fn by_name<'a>(caller: &Caller, image: &'a Image, name: &str) -> Option<&'a Topic> {
    let id = image.groups_topic().filter(|_| name == NAME)?;
    let name = names::from_kafka(caller, image, name).ok()?;
    let is_visible = image.topic(&name).is_none()
        && caller
            .broker
            .may_describe(&caller.principal, Resource::Topic(&name));
    image.topic_by_id(id).filter(|_| is_visible)
}

pub(super) fn by_id<'a>(caller: &Caller, image: &'a Image, id: Uuid) -> Option<&'a Topic> {
    image.groups_topic().filter(|it| it.0 == id)?;
    by_name(caller, image, NAME)
}

pub(super) fn access_error() -> BrokerError {
    BrokerError::invalid(
        NAME,
        "this topic is internal, and not in Kafka's format; use the group APIs, as kafka-consumer-groups does",
    )
}
