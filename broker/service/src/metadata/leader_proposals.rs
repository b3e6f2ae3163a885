//! Sends the requests of this broker's partition leaders to the quorum. A leader requests ISR
//! changes, and it reserves offsets in the metadata before it gives them to new records.

use futures::future::BoxFuture;
use headwater_core::metadata::Applied;

use super::MetadataHandle;
use crate::storage::replication::SharedProposals;

/// Proposes queued changes until the future is dropped. A failed proposal is not retried here,
/// because a partition's leader repeats its request until the quorum has decided on it.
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
