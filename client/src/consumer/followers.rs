//! Reads from followers in the client's rack. The brokers choose them; this module looks up their
//! choice, and returns to the leaders after a failure.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Instant;

use headwater_proto::v1;
use tokio::time::timeout;

use super::Consumer;
use super::partition::PartitionCursor;
use crate::brokers::Brokers;
use crate::error::Error;
use crate::limits;
use crate::task::Task;

/// The address of the follower to read from, by topic and partition.
type FollowerAddresses = HashMap<(String, i32), Arc<str>>;

/// The periodic lookup of the nearest replicas.
#[derive(Debug)]
pub(super) struct FollowerLookup {
    brokers: Brokers,
    rack: String,
    /// The time of the last lookup or failure. `None` if a lookup is due.
    refreshed_at: Option<Instant>,
    /// A spawned task, so that it keeps running if the caller cancels its future.
    task: Option<Task<Option<FollowerAddresses>>>,
}

impl FollowerLookup {
    /// Returns `None` if the client has no rack.
    pub(super) fn new(brokers: &Brokers) -> Option<FollowerLookup> {
        Some(FollowerLookup {
            rack: brokers.config().rack.clone().filter(|it| !it.is_empty())?,
            brokers: brokers.clone(),
            refreshed_at: None,
            task: None,
        })
    }

    pub(super) fn make_due(&mut self) {
        self.refreshed_at = None;
    }
}

impl Consumer {
    /// Moves the partitions to their nearest replicas, once the refresh interval has passed. If the
    /// lookup fails, they stay where they are.
    pub(super) async fn refresh_followers(&mut self) {
        let Some(lookup) = &mut self.follower_lookup else {
            return;
        };
        let is_due = |at: Instant| at.elapsed() >= self.refresh_interval;
        if lookup.task.is_none() && lookup.refreshed_at.is_none_or(is_due) {
            let topics: BTreeSet<&str> = self.cursors.iter().map(|it| &*it.full_name).collect();
            let request = v1::GetMetadataRequest {
                topics: topics.into_iter().map(str::to_owned).collect(),
                rack: lookup.rack.clone(),
            };
            lookup.task = Some(Task::spawn(find_followers(lookup.brokers.clone(), request)));
        }
        let Some(task) = &mut lookup.task else {
            return;
        };
        let found = task.await.flatten();
        (lookup.task, lookup.refreshed_at) = (None, Some(Instant::now()));
        let Some(mut addresses) = found else {
            return;
        };
        let mut has_changed = false;
        for cursor in &mut self.cursors {
            let key = (cursor.full_name.to_string(), cursor.partition as i32);
            let follower = addresses.remove(&key);
            has_changed |= cursor.follower != follower;
            cursor.follower = follower;
        }
        if has_changed {
            self.streams.restart();
        }
    }

    /// After a stream has failed, moves the partitions that it read from followers to their leaders
    /// for one refresh interval. Returns `false` if no follower can have caused `error`.
    pub(super) fn leave_followers(&mut self, error: &Error) -> bool {
        let failed = self.cursor_named_in(error);
        if failed.is_some_and(|index| self.cursors[index].follower.is_none()) {
            return false;
        }
        let (Some(lookup), Some(broker)) = (&mut self.follower_lookup, self.streams.last_broker())
        else {
            return false;
        };
        let is_affected = |it: &PartitionCursor| it.is_read_from_follower(broker);
        if !self.cursors.iter().any(is_affected) {
            return false;
        }
        tracing::info!(%error, broker = broker.as_deref(), "cannot read from this follower; returning to the leaders");
        for cursor in self.cursors.iter_mut().filter(|it| is_affected(it)) {
            cursor.follower = None;
        }
        lookup.refreshed_at = Some(Instant::now());
        self.streams.restart();
        true
    }
}

/// Returns `None` unless a broker with current metadata responds promptly.
async fn find_followers(
    brokers: Brokers,
    request: v1::GetMetadataRequest,
) -> Option<FollowerAddresses> {
    let transport = brokers.bootstrap();
    let mut service = transport.cluster_service();
    let call = service.get_metadata(transport.unary_request(request));
    let response = timeout(limits::FOLLOWER_LOOKUP_TIMEOUT, call).await;
    let response = response.ok()?.ok()?.into_inner();
    let metadata = response.metadata.filter(|_| !response.quorum_lost)?;
    brokers.update(&metadata.brokers);
    let addresses = crate::brokers::addresses(&metadata.brokers);
    let followers = response.nearest_replicas.into_iter().filter_map(|it| {
        let address = addresses.get(&it.broker_id)?;
        Some(((it.topic, it.partition), Arc::clone(address)))
    });
    Some(followers.collect())
}
