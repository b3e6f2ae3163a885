//! How a broker comes back that the quorum had given up.

use std::sync::Arc;

use headwater_core::metadata::Command;
use tokio::sync::watch;

use crate::admin_http::Readiness;
use crate::limits::FENCED_LOOK_INTERVAL;
use crate::metadata::MetadataHandle;
use crate::storage::Storage;

/// Asks to lead and be in sync again whenever the metadata says that this broker is fenced: after each start, and after
/// each time in which the quorum did not hear it. Says so where it never may.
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
            tracing::warn!(
                reason = retired,
                "this broker is not needed any more; stop it"
            );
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
        // Only who has its partitions open can be of use.
        metadata.carried_out().await;
        let back = Command::UnfenceBroker(own.peer());
        match metadata.propose(back).await {
            Ok(_) => tracing::info!("this broker is unfenced"),
            Err(error) => tracing::warn!(%error, "this broker is still fenced"),
        }
    }
}
