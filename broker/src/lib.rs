//! The Headwater broker: starts `headwater-broker-service`, the client protocols and the background
//! tasks, and restores a cluster from its tier.
//!
//! Each top-level module is a layer, and imports only those after it in this list: [`program`],
//! `background`, [`protocol`]. The layers of the service crate lie below them, and are re-exported.
//!
//! [`start`] embeds a broker in a program. [`run`] runs one until shutdown.
//!
//! # Where to change what
//!
//! - The external port: `src/protocol/external.rs`.

mod background;
pub mod program;
pub mod protocol;

use std::future::Future;

pub use headwater_broker_service::{config, facade, group, metadata, peer, runtime, storage, tier};
pub use program::startup::{RunningBroker, start};
use tokio_util::sync::CancellationToken;

use crate::config::Settings;
use crate::program::startup::start_supervised;

/// Runs a broker until `shutdown` completes, its data directory fails or the operator requests a
/// recovery. The caller is expected to exit afterwards.
///
/// # Errors
/// When the data directory cannot be opened, an address cannot be bound, or the data directory
/// fails.
pub async fn run(settings: Settings, shutdown: impl Future<Output = ()>) -> anyhow::Result<()> {
    let restart = CancellationToken::new();
    let shutdown = restart.run_until_cancelled(shutdown);
    tokio::pin!(shutdown);
    let broker = tokio::select! {
        broker = start_supervised(settings, restart.clone()) => broker?,
        // Nothing has been acknowledged yet, and the next start completes any unfinished work.
        _ = &mut shutdown => return Ok(()),
    };
    let mut failure = broker.failure();
    tokio::select! {
        _ = &mut shutdown => {}
        _ = failure.wait_for(Option::is_some) => {}
    }
    broker.stop_for_exit().await
}
