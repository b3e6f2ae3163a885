//! A broker's registration with its cluster, and the outcomes.

use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::metadata::{FEATURE_LEVEL, Identity, RegisterBroker};

use crate::config::Settings;
use crate::net::Listeners;

/// Where a data directory belongs.
#[derive(Clone, Copy)]
pub(super) struct Belonging {
    pub(super) cluster: ClusterId,
    /// Its id in a cluster of several, which it has just joined.
    pub(super) joined: Option<BrokerId>,
}

/// The cluster goes on without this broker for good.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct Retired(pub(super) String);

/// How this start registers, whose incarnation has begun.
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
        lost_writes: identity.opened().lost_writes(),
    }
}
