//! The gRPC API, one file per service. Only `peer/rpc/status.rs` maps errors to status codes.

mod cluster;
mod consume;
mod consumer;
mod convert;
mod cursors;
mod element_limits;
mod fetched;
mod group;
mod health;
pub(crate) mod internal;
mod members;
mod offsets;
mod operate;
mod producer;
mod quorum_status;
pub(crate) mod server;
mod stream;
mod subscribe;
mod tier;
mod tier_status;
mod topic;
mod transport;
mod zero_copy_routes;

use std::sync::Arc;

pub(crate) use quorum_status::{QuorumView, quorum_view};

use crate::facade::Broker;
use crate::peer::rpc::status;
use crate::runtime::auth::Principal;

/// Header sent by clients that connect to other brokers themselves. Their requests are not
/// forwarded, but rejected with the address of the responsible broker.
const DIRECT_HEADER: &str = "headwater-direct";

/// State shared by all services.
#[derive(Clone)]
struct Service {
    broker: Arc<Broker>,
}

impl Service {
    /// Returns the principal that the listener has authenticated, or the anonymous one: clients do
    /// not authenticate yet.
    fn principal<T>(&self, request: &tonic::Request<T>) -> Principal {
        request
            .extensions()
            .get::<Principal>()
            .cloned()
            .unwrap_or_else(|| {
                let is_direct = request.metadata().contains_key(DIRECT_HEADER);
                Principal::anonymous().with_direct(is_direct)
            })
    }
}
