//! Waits for a queue's idle partitions, with a few calls to the coordinator and to each remote
//! leader.
//!
//! When another partition becomes idle, it gets an additional call. Replacing the running call
//! instead would reset an HTTP/2 stream for each record, and HTTP/2 closes a connection on which
//! too many responses arrive for streams that were reset.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use headwater_core::group::queue::limits::WATCH_MS_MAX;
use headwater_core::group::queue::{Position, Request};
use headwater_core::ids::BrokerId;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use tokio::time::{Instant, sleep_until};

use super::cursor::{Cursors, State};
use super::leader::request_positions;
use crate::facade::{Broker, FetchEntry, FetchParams, ReadFormat, Route};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{
    LEADER_POLL_INTERVAL, QUEUE_WATCH_INTERVAL, QUEUE_WATCH_MERGE_DELAY, QUEUE_WATCHES_MAX,
};
use crate::storage::partition::handle::PartitionHandle;
use crate::storage::partition::read::{self, Bounds};
use crate::storage::partition::wait::Waiter;

#[derive(Default)]
pub(super) struct Watches {
    coordinator: Vec<Watch<Position, Result<Vec<Position>, BrokerError>>>,
    leaders: BTreeMap<BrokerId, Vec<LeaderWatch>>,
    waiter: Arc<Waiter>,
    /// The local replicas with which `waiter` is registered.
    replicas: BTreeMap<PartitionKey, Weak<PartitionHandle>>,
    tokens: BTreeMap<usize, PartitionKey>,
    next_token: usize,
}

/// A long poll on some partitions. It ends once the state of any partition differs from that
/// partition's entry in `known`.
struct Watch<Known, Output> {
    known: BTreeMap<PartitionKey, Known>,
    started_at: Instant,
    call: BoxFuture<'static, Output>,
}

/// A watch on a remote leader. Its result has `None` for a partition with an error.
type LeaderWatch = Watch<Offset, Vec<Option<Bounds>>>;

fn is_watched<K: PartialEq, O>(watches: &[Watch<K, O>], key: &PartitionKey, known: &K) -> bool {
    watches.iter().any(|it| it.known.get(key) == Some(known))
}

/// Makes room for another watch if `count_max` watches are running. All of them are cancelled once
/// the newest has run for `interval`. Until then, nothing is cancelled, and the result is the time
/// at which to try again.
fn make_space<K, O>(
    watches: &mut Vec<Watch<K, O>>,
    count_max: usize,
    interval: Duration,
    now: Instant,
) -> Option<Instant> {
    let due = watches
        .last()
        .filter(|_| watches.len() >= count_max)?
        .started_at
        + interval;
    if due <= now {
        watches.clear();
    }
    (now < due).then_some(due)
}

impl Watches {
    /// Starts watches for the idle partitions that have none. If some must wait, returns the time
    /// at which to call this again.
    pub(super) fn update(
        &mut self,
        broker: &Arc<Broker>,
        group: &GroupKey,
        cursors: &Cursors,
        now: Instant,
    ) -> Option<Instant> {
        let mut repeat_at = self.watch_coordinator(broker, group, cursors, now);
        for (key, cursor) in cursors {
            let State::AtEnd(leader, end) = &cursor.state else {
                continue;
            };
            match &leader.route {
                Route::Local(partition) => {
                    // The log may have grown just before the registration, which would wake nobody.
                    // Check once more.
                    if let Some(token) = self.watch_replica(&partition.handle)
                        && partition.bounds().is_ok_and(|it| it.read_end() != *end)
                    {
                        self.waiter.wake(token);
                    }
                }
                Route::Remote(remote) => {
                    if !is_watched(self.leaders.entry(remote.leader).or_default(), key, end) {
                        let due = self.watch_leader(broker, remote.leader, cursors, now);
                        repeat_at = repeat_at.into_iter().chain(due).min();
                    }
                }
            }
        }
        repeat_at
    }

    /// Registers the waiter with a local replica, and returns the token. Returns `None` if it is
    /// already registered.
    fn watch_replica(&mut self, handle: &Arc<PartitionHandle>) -> Option<usize> {
        if self.replicas.get(&handle.key).map(Weak::as_ptr) == Some(Arc::as_ptr(handle)) {
            return None;
        }
        self.next_token += 1;
        self.replicas.insert(handle.key, Arc::downgrade(handle));
        self.tokens.insert(self.next_token, handle.key);
        handle.publisher.watch(&self.waiter, self.next_token);
        Some(self.next_token)
    }

    fn watch_leader(
        &mut self,
        broker: &Arc<Broker>,
        id: BrokerId,
        cursors: &Cursors,
        now: Instant,
    ) -> Option<Instant> {
        let watches = self.leaders.entry(id).or_default();
        if let Some(due) = make_space(watches, QUEUE_WATCHES_MAX, QUEUE_WATCH_MERGE_DELAY, now) {
            return Some(due);
        }
        let is_led = |route: &Route| matches!(route, Route::Remote(it) if it.leader == id);
        let unwatched = cursors
            .iter()
            .filter_map(|(key, cursor)| match &cursor.state {
                State::AtEnd(leader, end)
                    if is_led(&leader.route) && !is_watched(watches, key, end) =>
                {
                    Some(((*key, *end), leader.entry(*end, 1)))
                }
                _ => None,
            });
        let (known, entries) = unwatched.unzip();
        watches.push(Watch {
            known,
            started_at: now,
            call: Box::pin(wait_for_leader(broker.clone(), id, entries)),
        });
        None
    }

    fn watch_coordinator(
        &mut self,
        broker: &Arc<Broker>,
        group: &GroupKey,
        cursors: &Cursors,
        now: Instant,
    ) -> Option<Instant> {
        let watches = &mut self.coordinator;
        let idle = cursors.iter().filter(|(_, cursor)| cursor.is_idle());
        let unwatched = idle
            .clone()
            .filter(|(key, it)| !is_watched(watches, key, &it.position));
        let is_urgent = unwatched
            .map(|(_, cursor)| matches!(cursor.state, State::Blocked))
            .max()?;
        let (count_max, interval) = if is_urgent {
            (QUEUE_WATCHES_MAX, QUEUE_WATCH_MERGE_DELAY)
        } else {
            (1, QUEUE_WATCH_INTERVAL)
        };
        if let Some(due) = make_space(watches, count_max, interval, now) {
            return Some(due);
        }
        let positions = idle.map(|(key, cursor)| (*key, cursor.position));
        let known: Vec<_> = positions
            .filter(|(key, it)| !is_watched(watches, key, it))
            .collect();
        let broker = broker.clone();
        let group = group.clone();
        watches.push(Watch {
            known: known.iter().copied().collect(),
            started_at: now,
            call: Box::pin(async move {
                let count = known.len();
                let wait_ms = WATCH_MS_MAX;
                request_positions(&broker, &group, Request::Watch { known, wait_ms }, count).await
            }),
        });
        None
    }

    /// Waits until a watch ends, and updates the cursors of the watched partitions. Fails if a
    /// watch on the coordinator has failed. Cancel safe.
    pub(super) async fn wait(&mut self, cursors: &mut Cursors) -> Result<(), BrokerError> {
        let waiter = self.waiter.clone();
        let tokens = tokio::select! {
            result = poll_fn(|context| self.poll_calls(context, cursors)) => return result,
            tokens = waiter.updated() => tokens,
        };
        for key in tokens.iter().filter_map(|it| self.tokens.remove(it)) {
            self.replicas.remove(&key);
            if let Some(cursor) = cursors.get_mut(&key) {
                cursor.recheck();
            }
        }
        Ok(())
    }

    fn poll_calls(
        &mut self,
        context: &mut Context<'_>,
        cursors: &mut Cursors,
    ) -> Poll<Result<(), BrokerError>> {
        let mut result = Poll::Pending;
        for watches in self.leaders.values_mut() {
            while let Some((known, bounds)) = take_ended(watches, context) {
                result = Poll::Ready(Ok(()));
                for ((key, known), bounds) in known.into_iter().zip(bounds) {
                    if let Some(cursor) = cursors.get_mut(&key)
                        && matches!(cursor.state, State::AtEnd(_, end) if end == known)
                        && cursor.bounds != bounds
                    {
                        cursor.bounds = bounds;
                        cursor.recheck();
                    }
                }
            }
        }
        while let Some((known, positions)) = take_ended(&mut self.coordinator, context) {
            result = Poll::Ready(Ok(()));
            for ((key, known), position) in known.into_iter().zip(positions?) {
                // Update a cursor only if its position is unchanged since the watch started.
                // Otherwise the cursor got its position from a request for locks, and that position
                // may be newer than the watch's result.
                if let Some(cursor) = cursors
                    .get_mut(&key)
                    .filter(|it| it.position == known && known != position)
                {
                    cursor.position = position;
                    cursor.recheck();
                }
            }
        }
        result
    }
}

fn take_ended<K, O>(
    watches: &mut Vec<Watch<K, O>>,
    context: &mut Context<'_>,
) -> Option<(BTreeMap<PartitionKey, K>, O)> {
    for index in 0..watches.len() {
        if let Poll::Ready(output) = watches[index].call.as_mut().poll(context) {
            return Some((watches.remove(index).known, output));
        }
    }
    None
}

async fn wait_for_leader(
    broker: Arc<Broker>,
    id: BrokerId,
    entries: Vec<FetchEntry>,
) -> Vec<Option<Bounds>> {
    let params = FetchParams {
        bytes_min: 1,
        bytes_max: 1,
        wait: broker.limits().fetch_wait_max,
        format: ReadFormat::Stored,
    };
    let started = Instant::now();
    let entries = Vec::from_iter(&entries);
    let bounds = broker
        .forwarding()
        .wait_for_records(id, &entries, &params)
        .await;
    let has_grown = entries.iter().zip(&bounds).any(|(entry, bounds)| {
        bounds.is_some_and(|it| entry.position != read::Position::Offset(it.read_end().to_i64()))
    });
    if !has_grown {
        // A leader that fails or shuts down responds at once. Wait, so that the watch does not
        // spin.
        sleep_until(started + LEADER_POLL_INTERVAL).await;
    }
    bounds
}
