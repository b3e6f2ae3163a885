//! Starts and stops the local coordinators, and routes queries to them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use headwater_core::group::{GroupKey, Input, MemberId, Rejection, Response};
use headwater_core::ids::PartitionIdx;
use headwater_core::replica::Ticket;
use headwater_record::LeaderEpoch;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::driver::Driver;
use super::parts::CoordinatorParts;
use super::query::Query;
use super::topics::TopologyCache;
use super::watchers::{AssignmentWatch, MemberWatchers};
use crate::metadata::MetadataHandle;
use crate::runtime::findings::Finding;
use crate::runtime::limits::{COORDINATOR_QUERIES_MAX, COORDINATOR_WAIT};

/// Handle to this broker's coordinators.
#[derive(Default)]
pub struct Groups {
    coordinators: watch::Sender<BTreeMap<u32, Coordinator>>,
    pub(super) watchers: MemberWatchers,
    pub(super) topics: TopologyCache,
    /// Set while offsets from a backup are committed.
    pub(super) is_restoring: AtomicBool,
    findings: Mutex<Vec<Finding>>,
}

/// A running coordinator. Its task ends when all query senders are dropped.
struct Coordinator {
    /// The leader epoch under which it writes.
    epoch: LeaderEpoch,
    queries: mpsc::Sender<Query>,
}

impl Groups {
    /// Sends a query to the coordinator of a partition of the groups topic, waiting briefly for it
    /// to start.
    pub async fn query_partition(
        &self,
        partition: PartitionIdx,
        input: impl FnOnce(Ticket) -> Input + Send + 'static,
    ) -> Result<Response, Rejection> {
        let mut running = self.coordinators.subscribe();
        let started = running.wait_for(|running| running.contains_key(&partition.0));
        let queries = match timeout(COORDINATOR_WAIT, started).await {
            Ok(Ok(running)) => running[&partition.0].queries.clone(),
            _ => return Err(Rejection::NotCoordinator),
        };
        let (reply, response) = oneshot::channel();
        let input = Box::new(input);
        drop(queries.send(Query { input, reply }).await);
        response.await.unwrap_or(Err(Rejection::NotCoordinator))
    }

    /// Suspends the memory limit while offsets from a backup are committed.
    pub(crate) fn set_restoring(&self, is_restoring: bool) {
        self.is_restoring.store(is_restoring, Ordering::Release);
    }

    /// Returns the partitions of the groups topic whose coordinators run on this broker.
    pub(super) fn partitions(&self) -> Vec<u32> {
        self.coordinators.borrow().keys().copied().collect()
    }

    /// Returns the group findings of the last evaluation.
    pub fn findings(&self) -> Vec<Finding> {
        self.findings.lock().clone()
    }

    pub(super) fn set_findings(&self, findings: Vec<Finding>) {
        *self.findings.lock() = findings;
    }

    /// Registers a connection to be notified of its member's new assignments.
    pub fn watch_assignments(&self, group: GroupKey, member: MemberId) -> AssignmentWatch {
        self.watchers.watch(group, member)
    }
}

/// Runs a coordinator for each partition of the groups topic that this broker leads, until
/// `stopped` completes.
pub(crate) async fn run(
    groups: Arc<Groups>,
    parts: Arc<CoordinatorParts>,
    stopped: impl Future<Output = ()>,
) {
    let mut topology = parts.metadata.watch_topology();
    let mut drivers = JoinSet::new();
    tokio::pin!(stopped);
    loop {
        topology.mark_unchanged();
        let led = led_partitions(&parts.metadata);
        groups.coordinators.send_if_modified(|running| {
            let before = running.len();
            running.retain(|partition, running| led.get(partition) == Some(&running.epoch));
            let mut is_changed = running.len() != before;
            for (&partition, &epoch) in &led {
                running.entry(partition).or_insert_with(|| {
                    is_changed = true;
                    let (queries, receiver) = mpsc::channel(COORDINATOR_QUERIES_MAX);
                    let driver = Driver::new(
                        groups.clone(),
                        parts.clone(),
                        PartitionIdx(partition),
                        receiver,
                    );
                    drivers.spawn(driver.run());
                    Coordinator { epoch, queries }
                });
            }
            is_changed
        });
        tokio::select! {
            changed = topology.changed() => if changed.is_err() { break },
            Some(ended) = drivers.join_next() => ended.expect("a coordinator does not panic"),
            () = &mut stopped => break,
        }
    }
    groups.coordinators.send_replace(BTreeMap::new());
    drivers.join_all().await;
}

/// Returns the partitions of the groups topic that this broker leads, with their leader epochs.
fn led_partitions(metadata: &MetadataHandle) -> BTreeMap<u32, LeaderEpoch> {
    let image = metadata.image();
    let topic = image.groups_topic().and_then(|id| image.topic_by_id(id));
    let partitions = topic
        .into_iter()
        .flat_map(|topic| (0..).zip(&topic.partitions));
    let own_id = Some(metadata.own_id());
    partitions
        .filter(|(_, partition)| partition.leader == own_id)
        .map(|(index, partition)| (index, partition.leader_epoch))
        .collect()
}
