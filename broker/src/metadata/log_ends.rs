//! Reports log end offsets to the metadata when every replica may have lost records in a power
//! failure. The replica with the longest log becomes leader.

use std::collections::BTreeMap;

use headwater_core::ids::TopicId;
use headwater_core::limits::LOG_ENDS_PER_COMMAND_MAX;
use headwater_core::metadata::{Command, Image, ReportLogEnds};
use headwater_log::PartitionKey;
use tokio::time::timeout;

use super::MetadataHandle;
use crate::runtime::findings::{Finding, FindingReason, Findings};
use crate::runtime::limits::LOG_ENDS_RETRY;
use crate::storage::partition::registry::Registry;

/// Reports each log end that the metadata is waiting for, until the future is dropped or the
/// metadata thread stops.
pub async fn run(metadata: &MetadataHandle, registry: &Registry, findings: &Findings) {
    let own_id = metadata.own_id();
    let mut topology = metadata.watch_topology();
    // Leaderless partitions whose log end was requested, with their loss epoch at that time.
    let mut pending_elections = BTreeMap::new();
    loop {
        topology.mark_unchanged();
        let image = metadata.image();
        let awaited: Vec<_> = image.awaited_log_ends(own_id).collect();
        for key in &awaited {
            if let Some(partition) = image.partition(*key) {
                pending_elections
                    .entry(*key)
                    .or_insert(partition.loss_epoch);
            }
        }
        pending_elections.retain(|key, previous_loss_epoch| match image.partition(*key) {
            Some(partition) if partition.loss_epoch > *previous_loss_epoch => {
                add_finding(findings, &image, *key);
                false
            }
            partition => partition.is_some_and(|it| it.leader.is_none()),
        });
        let mut all_reported = true;
        for keys in awaited.chunks(LOG_ENDS_PER_COMMAND_MAX) {
            all_reported &= report(metadata, registry, &image, keys).await;
        }
        let changed = if all_reported {
            topology.changed().await
        } else {
            // Retry after a delay: the quorum may have been lost, and no other change may ever
            // arrive.
            timeout(LOG_ENDS_RETRY, topology.changed())
                .await
                .unwrap_or(Ok(()))
        };
        if changed.is_err() {
            return;
        }
    }
}

/// Reports the log ends of `keys`, and returns whether that succeeded.
async fn report(
    metadata: &MetadataHandle,
    registry: &Registry,
    image: &Image,
    keys: &[PartitionKey],
) -> bool {
    let Some(own_broker) = image.broker(metadata.own_id()) else {
        return true;
    };
    // Wait until the image is reconciled. After that, no local replica still acts as leader, so the
    // log ends cannot change.
    metadata.wait_reconciled().await;
    let mut ends = Vec::with_capacity(keys.len());
    for &key in keys {
        if let Some(partition) = registry.get(key)
            && let Some(end) = partition.log_end().await
        {
            ends.push((key, end));
        }
    }
    let command = Command::ReportLogEnds(ReportLogEnds {
        broker: own_broker.peer(),
        ends,
    });
    match metadata.propose(command).await {
        Ok(_) => true,
        Err(error) => {
            tracing::warn!(%error, "cannot report log end offsets; retrying");
            false
        }
    }
}

fn add_finding(findings: &Findings, image: &Image, key: PartitionKey) {
    if let Some(topic) = image.topic_by_id(TopicId(key.topic)) {
        findings.add(Finding::new(
            FindingReason::DataLossPossible,
            format!("{}/{}", topic.name, key.index),
            "every in-sync replica may have lost writes, and one of them now leads; recently \
             acknowledged records may be missing",
        ));
    }
}
