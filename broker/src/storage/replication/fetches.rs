//! The pending fetches of this broker's followers. Storage threads submit them, and one task per
//! leader sends them.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_core::ids::BrokerId;
use headwater_core::replica::Fetch;
use headwater_log::PartitionKey;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

/// The followers' fetches, by leader.
#[derive(Default)]
pub struct FetchQueues {
    leaders: Mutex<HashMap<BrokerId, Arc<FetchQueue>>>,
    leader_added: watch::Sender<()>,
}

impl FetchQueues {
    /// Sets a follower's current fetch, which includes its progress.
    pub fn submit(&self, leader: BrokerId, key: PartitionKey, fetch: Fetch) {
        let mut leaders = self.leaders.lock();
        let queue = leaders.entry(leader).or_insert_with(|| {
            self.leader_added.send_replace(());
            Arc::default()
        });
        queue.submit(key, fetch);
    }

    /// Stops following `leader` in this partition.
    pub fn forget(&self, leader: BrokerId, key: PartitionKey) {
        if let Some(queue) = self.leaders.lock().get(&leader) {
            queue.state.lock().partitions.remove(&key);
        }
    }

    /// Returns all leaders that have been followed so far.
    pub(crate) fn leaders(&self) -> Vec<(BrokerId, Arc<FetchQueue>)> {
        let leaders = self.leaders.lock();
        leaders
            .iter()
            .map(|(leader, queue)| (*leader, queue.clone()))
            .collect()
    }

    /// Subscribes to the addition of leaders.
    pub(crate) fn watch_leaders(&self) -> watch::Receiver<()> {
        self.leader_added.subscribe()
    }
}

/// The fetches to send to one leader.
#[derive(Default)]
pub(crate) struct FetchQueue {
    state: Mutex<QueueState>,
    notify: Notify,
}

#[derive(Default)]
struct QueueState {
    partitions: HashMap<PartitionKey, FetchState>,
    /// Partitions whose latest fetch has not been sent.
    unsent: VecDeque<PartitionKey>,
    /// The time of the leader's last response, for each partition whose replica has not made a new
    /// request since.
    responded_at: HashMap<PartitionKey, Instant>,
}

struct FetchState {
    fetch: Fetch,
    /// The fetch last sent to the leader; `None` if it must be sent again.
    sent: Option<Fetch>,
    /// Whether the partition is listed in `unsent`.
    is_unsent: bool,
}

/// A partition's entry in a replication request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FetchUpdate {
    pub(crate) key: PartitionKey,
    pub(crate) fetch: Fetch,
    /// Whether it requests records, rather than only reporting how far the follower has stored.
    pub(crate) wants_records: bool,
}

impl FetchQueue {
    fn submit(&self, key: PartitionKey, fetch: Fetch) {
        let mut state = self.state.lock();
        let state = &mut *state;
        let entry = state.partitions.entry(key).or_insert(FetchState {
            fetch,
            sent: None,
            is_unsent: false,
        });
        if !entry.fetch.is_same_request(&fetch) {
            state.responded_at.remove(&key);
        }
        entry.fetch = fetch;
        if !std::mem::replace(&mut entry.is_unsent, true) {
            state.unsent.push_back(key);
        }
        self.notify.notify_one();
    }

    /// Marks all fetches as unsent, because a new stream has no state.
    pub(crate) fn reset(&self) {
        let mut state = self.state.lock();
        let state = &mut *state;
        state.responded_at.clear();
        state.unsent = state.partitions.keys().copied().collect();
        for entry in state.partitions.values_mut() {
            entry.sent = None;
            entry.is_unsent = true;
        }
    }

    /// Waits until at least one partition is followed.
    pub(crate) async fn wait_until_needed(&self) {
        while self.state.lock().partitions.is_empty() {
            self.notify.notified().await;
        }
    }

    /// Waits for unsent updates, and returns at least one and at most `partitions_max`.
    pub(crate) async fn next_updates(&self, partitions_max: usize) -> Vec<FetchUpdate> {
        loop {
            let updates = self.state.lock().take(partitions_max);
            if !updates.is_empty() {
                return updates;
            }
            self.notify.notified().await;
        }
    }

    /// Records that the leader has responded to a partition's last fetch. Returns whether the
    /// partition is still followed.
    pub(crate) fn mark_responded(&self, key: PartitionKey) -> bool {
        let mut state = self.state.lock();
        let is_followed = state.partitions.contains_key(&key);
        if is_followed {
            state.responded_at.insert(key, Instant::now());
        }
        is_followed
    }

    /// Resends each fetch that got a response at least `after` ago and has not changed since. An
    /// unchanged fetch means that the replica could not append the records.
    pub(crate) fn refetch(&self, after: Duration) {
        let mut state = self.state.lock();
        let state = &mut *state;
        let (partitions, unsent) = (&mut state.partitions, &mut state.unsent);
        state.responded_at.retain(|key, responded_at| {
            if responded_at.elapsed() < after {
                return true;
            }
            if let Some(entry) = partitions.get_mut(key) {
                entry.sent = None;
                if !std::mem::replace(&mut entry.is_unsent, true) {
                    unsent.push_back(*key);
                }
            }
            false
        });
        if !state.unsent.is_empty() {
            self.notify.notify_one();
        }
    }
}

impl QueueState {
    fn take(&mut self, partitions_max: usize) -> Vec<FetchUpdate> {
        let count = self.unsent.len().min(partitions_max);
        let mut updates = Vec::with_capacity(count);
        for key in self.unsent.drain(..count) {
            let Some(entry) = self.partitions.get_mut(&key) else {
                continue;
            };
            let fetch = entry.fetch;
            entry.is_unsent = false;
            let sent = entry.sent.replace(fetch);
            if sent != Some(fetch) {
                let wants_records = !sent.is_some_and(|sent| sent.is_same_request(&fetch));
                updates.push(FetchUpdate {
                    key,
                    fetch,
                    wants_records,
                });
            }
        }
        updates
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use headwater_record::{LeaderEpoch, Offset};
    use uuid::Uuid;

    use super::*;

    const LEADER: BrokerId = BrokerId(1);

    fn key(index: u32) -> PartitionKey {
        let topic = Uuid::from_u128(1);
        PartitionKey { topic, index }
    }

    fn at(from: u64, stored_end: u64) -> Fetch {
        Fetch {
            leader_epoch: LeaderEpoch(1),
            fetch_offset: Offset::new(from),
            last_epoch: None,
            stored_end: Offset::new(stored_end),
            log_start: None,
            rejected_truncation: None,
            is_leaving: false,
        }
    }

    fn updates(queue: &FetchQueue) -> Vec<(u32, Fetch, bool)> {
        queue
            .next_updates(2)
            .now_or_never()
            .unwrap_or_default()
            .into_iter()
            .map(|update| (update.key.index, update.fetch, update.wants_records))
            .collect()
    }

    #[test]
    fn only_changes_are_sent_and_only_a_new_position_requests_records() {
        let fetches = FetchQueues::default();
        fetches.submit(LEADER, key(0), at(0, 0));
        fetches.submit(LEADER, key(0), at(5, 0));
        let (_, queue) = fetches.leaders().pop().unwrap();
        assert_eq!(updates(&queue), [(0, at(5, 0), true)]);
        assert_eq!(updates(&queue), []);
        fetches.submit(LEADER, key(0), at(5, 5));
        assert_eq!(updates(&queue), [(0, at(5, 5), false)]);
        fetches.submit(LEADER, key(0), at(5, 5));
        assert_eq!(updates(&queue), []);
        fetches.forget(LEADER, key(0));
        queue.reset();
        assert_eq!(updates(&queue), []);
    }

    #[test]
    fn a_new_stream_resends_all_fetches_in_parts() {
        let fetches = FetchQueues::default();
        (0..3).for_each(|index| fetches.submit(LEADER, key(index), at(0, 0)));
        let (_, queue) = fetches.leaders().pop().unwrap();
        for _ in 0..2 {
            queue.reset();
            let (first, rest) = (updates(&queue), updates(&queue));
            assert_eq!((first.len(), rest.len()), (2, 1));
            assert!(
                first
                    .iter()
                    .chain(&rest)
                    .all(|(.., wants_records)| *wants_records)
            );
        }
    }

    #[test]
    fn a_replica_that_could_not_append_the_response_fetches_again() {
        let fetches = FetchQueues::default();
        (0..2).for_each(|index| fetches.submit(LEADER, key(index), at(0, 0)));
        let (_, queue) = fetches.leaders().pop().unwrap();
        assert_eq!(updates(&queue).len(), 2);
        assert!(queue.mark_responded(key(0)) && queue.mark_responded(key(1)));
        fetches.submit(LEADER, key(0), at(5, 0));
        assert_eq!(updates(&queue), [(0, at(5, 0), true)]);
        queue.refetch(Duration::from_secs(60));
        assert_eq!(updates(&queue), []);
        queue.refetch(Duration::ZERO);
        assert_eq!(updates(&queue), [(1, at(0, 0), true)]);
        queue.refetch(Duration::ZERO);
        assert_eq!(updates(&queue), []);
    }
}
