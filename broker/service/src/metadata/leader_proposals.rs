//! Sends the requests of this broker's partition leaders to the quorum: ISR changes, and
//! reservations of offsets for new records.

use futures::future::BoxFuture;
use headwater_core::metadata::Applied;

use super::MetadataHandle;
use crate::storage::replication::SharedProposals;

/// Proposes queued changes until the future is dropped. Failed proposals are not retried here,
/// because partition leaders request an undecided change again.
pub fn run<'a>(proposals: &'a SharedProposals, metadata: &'a MetadataHandle) -> BoxFuture<'a, ()> {
    Box::pin(async move {
        loop {
            let command = proposals.next_command(metadata.own_id()).await;
            match metadata.propose(command).await {
                Ok(Applied::IsrChanges(result)) => {
                    for (key, rejected) in result.rejected {
                        tracing::debug!(?key, %rejected, "an ISR change was rejected");
                    }
                }
                Ok(_) => {}
                Err(error) => tracing::warn!(%error, "cannot change ISRs or reserve offsets"),
            }
        }
    })
}
