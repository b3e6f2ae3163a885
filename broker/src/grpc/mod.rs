//! The API: one file per service, thin; `rpc/status.rs` is the only place that maps errors.

mod cluster;
mod consume;
mod consumer;
mod convert;
mod cursors;
mod direct;
mod elements;
mod fetched;
mod group;
mod health;
pub(crate) mod internal;
mod limit;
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

use std::sync::Arc;

pub(crate) use quorum_status::{QuorumView, quorum_view};

use crate::auth::Principal;
use crate::facade::Broker;
use crate::rpc::status;

/// The header of clients that go to other brokers themselves: what this one cannot do is not handed on for them, but
/// refused with the address of the broker that can.
const DIRECT: &str = "headwater-direct";

/// What every service holds.
#[derive(Clone)]
struct Service {
    broker: Arc<Broker>,
}

impl Service {
    /// Who is calling: whom the listener has recognised. Until clients authenticate, nobody in
    /// particular.
    fn principal<T>(&self, request: &tonic::Request<T>) -> Principal {
        let known = request.extensions().get::<Principal>().cloned();
        known.unwrap_or_else(|| {
            let is_direct = request.metadata().contains_key(DIRECT);
            Principal::anonymous().directly(is_direct)
        })
    }
}
