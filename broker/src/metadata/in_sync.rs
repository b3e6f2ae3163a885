//! Proposes the in-sync sets that this broker's leaders request.

use super::MetadataHandle;
use crate::replication::InSyncProposals;

/// Proposes what leaders ask for, for as long as it is polled. They ask again for what was not decided.
pub async fn run(proposals: &InSyncProposals, metadata: &MetadataHandle) {
    loop {
        let change = proposals.next(metadata.own()).await;
        match metadata.propose(change).await {
            Ok(judged) => {
                for (key, refused) in judged.refused {
                    tracing::debug!(?key, %refused, "an in-sync set stays as it is");
                }
            }
            Err(error) => tracing::warn!(%error, "in-sync sets could not be changed"),
        }
    }
}
