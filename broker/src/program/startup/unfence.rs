//! Unfences this broker after the quorum has fenced it.

use std::sync::Arc;

use headwater_core::metadata::Command;
use tokio::sync::watch;

use crate::metadata::MetadataHandle;
use crate::runtime::lifecycle::Readiness;
use crate::runtime::limits::FENCED_POLL_INTERVAL;
use crate::storage::data_dir::Storage;

/// Requests unfencing whenever the metadata shows this broker as fenced, which is the case after
/// each start and after each lost session. If the broker has been decommissioned, marks it as not
/// ready and returns.
pub(super) async fn run(
    metadata: MetadataHandle,
    storage: Arc<Storage>,
    readiness: watch::Sender<Readiness>,
    mut stop: watch::Receiver<bool>,
) {
    let mut epoch = None;
    let mut poll = tokio::time::interval(FENCED_POLL_INTERVAL);
    loop {
        tokio::select! {
            () = async { drop(stop.wait_for(|stop| *stop).await) } => return,
            _ = poll.tick() => {}
        }
        if let Some(retired) = metadata.decommission_message() {
            tracing::warn!(reason = retired, "this broker is no longer needed; stop it");
            readiness.send_replace(Readiness::NotReady(retired));
            return;
        }
        let image = metadata.image();
        let Some(registration) = image.broker(metadata.own_id()) else {
            continue;
        };
        if registration.epoch != *epoch.get_or_insert(registration.epoch) {
            let reason = "another process has registered as this broker: its data directory is a copy of this one's";
            return storage.abort(reason);
        }
        if !registration.fenced {
            continue;
        }
        // Only a broker whose partitions are open can lead or rejoin the ISR.
        metadata.wait_reconciled().await;
        let unfence = Command::UnfenceBroker(registration.peer());
        match metadata.propose(unfence).await {
            Ok(_) => tracing::info!("this broker is unfenced"),
            Err(error) => tracing::warn!(%error, "this broker is still fenced"),
        }
    }
}
