//! The Headwater broker: gRPC in front, storage threads behind.
//!
//! A request comes in by `grpc/`, is turned into domain terms there, passes the [`facade`] (who
//! may, how much memory) and reaches the partition's storage thread in [`partition`]. What happens
//! to it is decided in `headwater-core` and `headwater-log`; this crate only carries.
//!
//! [`start`] runs a broker inside a program, [`run`] until it is told to stop.

pub mod admin_http;
pub mod args;
pub mod auth;
pub mod clock;
pub mod config;
pub mod contact;
#[cfg(test)]
mod documentation;
pub mod error;
pub mod facade;
pub mod findings;
pub mod group;
mod grpc;
mod kafka;
pub mod limits;
pub mod memory;
pub mod metadata;
pub mod metrics;
pub mod net;
pub mod partition;
pub mod peer;
pub mod program;
pub mod recover;
pub mod replication;
pub mod restore;
mod rpc;
mod secret;
pub mod session;
mod standing;
mod startup;
pub mod storage;
pub mod telemetry;
pub mod tier;

use std::future::Future;

pub use startup::{Running, start, start_with_authorizer};

use crate::config::Settings;

/// Runs a broker until `shutdown` is done or its data directory fails. The caller is expected to exit then.
///
/// # Errors
/// When the data directory cannot be opened, an address cannot be listened on, or the data
/// directory fails.
pub async fn run(settings: Settings, shutdown: impl Future<Output = ()>) -> anyhow::Result<()> {
    tokio::pin!(shutdown);
    let broker = tokio::select! {
        broker = start(settings) => broker?,
        // Nothing was acknowledged yet; what was begun the next start finishes.
        () = &mut shutdown => return Ok(()),
    };
    let mut failure = broker.failure();
    tokio::select! {
        () = &mut shutdown => {}
        _ = failure.wait_for(Option::is_some) => {}
    }
    broker.stop_for_exit().await
}
