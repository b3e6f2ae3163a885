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
pub struct Fetches {
    leaders: Mutex<HashMap<BrokerId, Arc<Lane>>>,
    added: watch::Sender<()>,
}

impl Fetches {
    /// Sets a follower's current fetch, which includes its progress.
    pub fn ask(&self, leader: BrokerId, key: PartitionKey, fetch: Fetch) {
        let mut leaders = self.leaders.lock();
        let lane = leaders.entry(leader).or_insert_with(|| {
            self.added.send_replace(());
            Arc::default()
        });
        lane.ask(key, fetch);
    }

    /// Stops following `leader` in this partition.
    pub fn forget(&self, leader: BrokerId, key: PartitionKey) {
        if let Some(lane) = self.leaders.lock().get(&leader) {
            lane.state.lock().partitions.remove(&key);
        }
    }

    /// Returns all leaders that have been followed so far.
    pub(crate) fn leaders(&self) -> Vec<(BrokerId, Arc<Lane>)> {
        let leaders = self.leaders.lock();
        let all = leaders.iter();
        all.map(|(leader, lane)| (*leader, lane.clone())).collect()
    }

    /// Subscribes to the addition of leaders.
    pub(crate) fn watch_leaders(&self) -> watch::Receiver<()> {
        self.added.subscribe()
    }
}

/// The fetches to send to one leader.
#[derive(Default)]
pub(crate) struct Lane {
    state: Mutex<State>,
    news: Notify,
}

#[derive(Default)]
struct State {
    partitions: HashMap<PartitionKey, Wanted>,
    /// Partitions whose latest fetch has not been sent.
    unsaid: VecDeque<PartitionKey>,
    /// The response times of partitions that have made no new request since.
    answered: HashMap<PartitionKey, Instant>,
}

struct Wanted {
    fetch: Fetch,
    /// The fetch last sent to the leader; `None` if it must be sent again.
    said: Option<Fetch>,
    /// Whether the partition is listed in `unsent`.
    is_unsaid: bool,
}

/// A partition's entry in a replication request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Said {
    pub(crate) key: PartitionKey,
    pub(crate) fetch: Fetch,
    /// Whether it requests records, rather than only reporting how far the follower has stored.
    pub(crate) asks: bool,
}

impl Lane {
    fn ask(&self, key: PartitionKey, fetch: Fetch) {
        let mut state = self.state.lock();
        let state = &mut *state;
        let wanted = state.partitions.entry(key).or_insert(Wanted {
            fetch,
            said: None,
            is_unsaid: false,
        });
        if !wanted.fetch.is_same_request(&fetch) {
            state.answered.remove(&key);
        }
        wanted.fetch = fetch;
        if !std::mem::replace(&mut wanted.is_unsaid, true) {
            state.unsaid.push_back(key);
        }
        self.news.notify_one();
    }

    /// Marks all fetches as unsent, because a new stream has no state.
    pub(crate) fn begin(&self) {
        let mut state = self.state.lock();
        let state = &mut *state;
        state.answered.clear();
        state.unsaid = state.partitions.keys().copied().collect();
        for wanted in state.partitions.values_mut() {
            wanted.said = None;
            wanted.is_unsaid = true;
        }
    }

    /// Waits until at least one partition is followed.
    pub(crate) async fn is_wanted(&self) {
        while self.state.lock().partitions.is_empty() {
            self.news.notified().await;
        }
    }

    /// Waits for unsent updates, and returns at least one and at most `partitions_max`.
    pub(crate) async fn news(&self, partitions_max: usize) -> Vec<Said> {
        loop {
            let news = self.state.lock().take(partitions_max);
            if !news.is_empty() {
                return news;
            }
            self.news.notified().await;
        }
    }

    /// Records that the leader has responded to a partition's last fetch. Returns whether the
    /// partition is still followed.
    pub(crate) fn answered(&self, key: PartitionKey) -> bool {
        let mut state = self.state.lock();
        let is_wanted = state.partitions.contains_key(&key);
        if is_wanted {
            state.answered.insert(key, Instant::now());
        }
        is_wanted
    }

    /// Resends the fetches that got a response at least `after` ago and are unchanged: their
    /// replica could not append the records.
    pub(crate) fn ask_again(&self, after: Duration) {
        let mut state = self.state.lock();
        let state = &mut *state;
        let (partitions, unsaid) = (&mut state.partitions, &mut state.unsaid);
        state.answered.retain(|key, answered| {
            if answered.elapsed() < after {
                return true;
            }
            if let Some(wanted) = partitions.get_mut(key) {
                wanted.said = None;
                if !std::mem::replace(&mut wanted.is_unsaid, true) {
                    unsaid.push_back(*key);
                }
            }
            false
        });
        if !state.unsaid.is_empty() {
            self.news.notify_one();
        }
    }
}

impl State {
    fn take(&mut self, partitions_max: usize) -> Vec<Said> {
        let count = self.unsaid.len().min(partitions_max);
        let mut news = Vec::with_capacity(count);
        for key in self.unsaid.drain(..count) {
            let Some(wanted) = self.partitions.get_mut(&key) else {
                continue;
            };
            let fetch = wanted.fetch;
            wanted.is_unsaid = false;
            let said = wanted.said.replace(fetch);
            if said != Some(fetch) {
                let asks = !said.is_some_and(|said| said.is_same_request(&fetch));
                news.push(Said { key, fetch, asks });
            }
        }
        news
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
            from: Offset::new(from),
            last_epoch: None,
            stored_end: Offset::new(stored_end),
            log_start: None,
            rejected_truncation: None,
            is_leaving: false,
        }
    }

    fn news(lane: &Lane) -> Vec<(u32, Fetch, bool)> {
        let news = lane.news(2).now_or_never().unwrap_or_default();
        let news = news.into_iter();
        news.map(|said| (said.key.index, said.fetch, said.asks))
            .collect()
    }

    #[test]
    fn only_news_are_said_and_only_another_place_asks() {
        let fetches = Fetches::default();
        fetches.ask(LEADER, key(0), at(0, 0));
        fetches.ask(LEADER, key(0), at(5, 0));
        let (_, lane) = fetches.leaders().pop().unwrap();
        assert_eq!(news(&lane), [(0, at(5, 0), true)]);
        assert_eq!(news(&lane), []);
        fetches.ask(LEADER, key(0), at(5, 5));
        assert_eq!(news(&lane), [(0, at(5, 5), false)]);
        fetches.ask(LEADER, key(0), at(5, 5));
        assert_eq!(news(&lane), []);
        fetches.forget(LEADER, key(0));
        lane.begin();
        assert_eq!(news(&lane), []);
    }

    #[test]
    fn a_new_stream_is_told_everything_in_parts() {
        let fetches = Fetches::default();
        (0..3).for_each(|index| fetches.ask(LEADER, key(index), at(0, 0)));
        let (_, lane) = fetches.leaders().pop().unwrap();
        for _ in 0..2 {
            lane.begin();
            let (first, rest) = (news(&lane), news(&lane));
            assert_eq!((first.len(), rest.len()), (2, 1));
            assert!(first.iter().chain(&rest).all(|(.., asks)| *asks));
        }
    }

    #[test]
    fn a_replica_that_did_not_take_the_answer_asks_again() {
        let fetches = Fetches::default();
        (0..2).for_each(|index| fetches.ask(LEADER, key(index), at(0, 0)));
        let (_, lane) = fetches.leaders().pop().unwrap();
        assert_eq!(news(&lane).len(), 2);
        assert!(lane.answered(key(0)) && lane.answered(key(1)));
        fetches.ask(LEADER, key(0), at(5, 0));
        assert_eq!(news(&lane), [(0, at(5, 0), true)]);
        lane.ask_again(Duration::from_secs(60));
        assert_eq!(news(&lane), []);
        lane.ask_again(Duration::ZERO);
        assert_eq!(news(&lane), [(1, at(0, 0), true)]);
        lane.ask_again(Duration::ZERO);
        assert_eq!(news(&lane), []);
    }
}
