//! Unfences this broker after the quorum has fenced it.

use std::sync::Arc;

use headwater_core::metadata::Command;
use tokio::sync::watch;

use crate::admin_http::Readiness;
use crate::limits::FENCED_LOOK_INTERVAL;
use crate::metadata::MetadataHandle;
use crate::storage::Storage;

/// Requests unfencing whenever the metadata shows this broker as fenced: after each start, and
/// after each lost session. Reports it if the broker was retired.
pub(super) async fn run(
    metadata: MetadataHandle,
    storage: Arc<Storage>,
    readiness: watch::Sender<Readiness>,
    mut stop: watch::Receiver<bool>,
) {
    let mut epoch = None;
    let mut look = tokio::time::interval(FENCED_LOOK_INTERVAL);
    loop {
        tokio::select! {
            () = async { drop(stop.wait_for(|stop| *stop).await) } => return,
            _ = look.tick() => {}
        }
        if let Some(retired) = metadata.retired() {
            tracing::warn!(reason = retired, "this broker is no longer needed; stop it");
            readiness.send_replace(Readiness::NotReady(retired));
            return;
        }
        let image = metadata.image();
        let Some(own) = image.broker(metadata.own()) else {
            continue;
        };
        if own.epoch != *epoch.get_or_insert(own.epoch) {
            let reason = "another process has registered as this broker: its data directory is a copy of this one's";
            return storage.give_up(reason);
        }
        if !own.fenced {
            continue;
        }
        // Only a broker whose partitions are open can lead or rejoin the ISR.
        metadata.carried_out().await;
        let back = Command::UnfenceBroker(own.peer());
        match metadata.propose(back).await {
            Ok(_) => tracing::info!("this broker is unfenced"),
            Err(error) => tracing::warn!(%error, "this broker is still fenced"),
        }
    }
}
