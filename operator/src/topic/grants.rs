//! Applies a Topic's `spec.allow`.

use headwater_crds::Topic;

use super::dereference::ObservedState;
use crate::access::{Declarer as _, changes};
use crate::brokers::BrokerError;
use crate::context::{ClusterLookup, Context};

pub(super) async fn declare(
    context: &Context,
    topic: &Topic,
    observed: &ObservedState,
) -> Result<(), BrokerError> {
    let (ClusterLookup::Present(cluster), Some(endpoint)) =
        (&observed.cluster, observed.brokers.endpoint())
    else {
        return Ok(());
    };
    if endpoint.trust.is_none() || !topic.may_declare_in(cluster) {
        return Ok(());
    }
    let declared = context.brokers.declare_security(
        endpoint,
        topic.owner(),
        changes::of_topic(topic),
        Default::default(),
    );
    if declared.await? {
        // The Topic may have been deleted in the meantime.
        context.access_changed.notify_one();
    }
    Ok(())
}
