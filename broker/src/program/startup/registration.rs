//! A broker's registration with its cluster, and its outcomes.

use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::metadata::{FEATURE_LEVEL, Identity, RegisterBroker};

use crate::config::Settings;
use crate::runtime::net::Listeners;

/// The cluster that a data directory belongs to.
#[derive(Clone, Copy)]
pub(super) struct ClusterMembership {
    pub(super) cluster: ClusterId,
    /// The broker's id, if it has just joined an existing cluster.
    pub(super) joined: Option<BrokerId>,
}

/// The cluster has permanently removed this broker.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct RetiredError(pub(super) String);

/// Builds the registration for this start. Its incarnation must already be recorded.
pub(super) fn registration(
    settings: &Settings,
    identity: &Identity,
    listeners: &Listeners,
) -> RegisterBroker {
    RegisterBroker {
        storage: identity.storage(),
        incarnations: identity.incarnations().to_vec(),
        node_name: settings.node_name.clone(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        feature_level_max: FEATURE_LEVEL,
        addresses: listeners.clone(),
        rack: settings.rack.clone(),
        lost_writes: identity.startup_state().lost_writes(),
    }
}
