//! Proposes the in-sync sets that this broker's leaders request.

use super::MetadataHandle;
use crate::storage::replication::InSyncProposals;

/// Proposes queued changes for as long as it is polled. Leaders repeat those that were not decided.
pub async fn run(proposals: &InSyncProposals, metadata: &MetadataHandle) {
    loop {
        let change = proposals.next(metadata.own_id()).await;
        match metadata.propose(change).await {
            Ok(result) => {
                for (key, rejected) in result.rejected {
                    tracing::debug!(?key, %rejected, "an ISR change was rejected");
                }
            }
            Err(error) => tracing::warn!(%error, "cannot change the ISR of partitions"),
        }
    }
}
