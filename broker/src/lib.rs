//! The Headwater broker: the async shell between the network and the storage threads.
//!
//! A request arrives in `grpc/`, is translated to domain types there, passes the [`facade`]
//! (authorisation, memory limits) and reaches the partition's storage thread in [`partition`]. All
//! decisions about it are made in `headwater-core` and `headwater-log`; this crate only does I/O
//! and routing.
//!
//! [`start`] embeds a broker in a program. [`run`] runs one until shutdown.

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
mod lifecycle;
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
mod startup;
pub mod storage;
pub mod telemetry;
pub mod tier;

use std::future::Future;

pub use startup::{Running, start, start_with_authorizer};

use crate::config::Settings;

/// Runs a broker until `shutdown` completes or its data directory fails. The caller is expected to
/// exit afterwards.
///
/// # Errors
/// When the data directory cannot be opened, an address cannot be bound, or the data directory
/// fails.
pub async fn run(settings: Settings, shutdown: impl Future<Output = ()>) -> anyhow::Result<()> {
    tokio::pin!(shutdown);
    let broker = tokio::select! {
        broker = start(settings) => broker?,
        // Nothing has been acknowledged yet, and the next start completes any unfinished work.
        () = &mut shutdown => return Ok(()),
    };
    let mut failure = broker.failure();
    tokio::select! {
        () = &mut shutdown => {}
        _ = failure.wait_for(Option::is_some) => {}
    }
    broker.stop_for_exit().await
}
