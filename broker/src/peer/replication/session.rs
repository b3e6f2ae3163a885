//! Builds the responses to one follower broker, with updates of many partitions in one message.
//!
//! The next message is built only after the connection has taken the previous one, so a stalled
//! follower holds little memory and blocks no other.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::replica::{Diverged, Fetch};
use headwater_log::{LogError, LogView, PartitionKey, ReadSlice};
use headwater_proto::internal::v1;
use headwater_record::{LeaderEpoch, Offset};
use tokio::sync::{OwnedSemaphorePermit, mpsc, watch};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;
use tonic::Status;

use super::leaders::Leaders;
use super::throttle::MoveThrottle;
use super::wire;
use crate::limits::{
    FETCH_STARVED_BYTES, REPLICATION_BYTES, REPLICATION_HIGH_WATERMARK_DELAY,
    REPLICATION_PARTITIONS_PER_ANSWER,
};
use crate::partition::handle::PartitionHandle;
use crate::partition::shown::Published;
use crate::partition::wait::Waiter;
use crate::replication::fetches::Said;

/// The response stream to one follower broker.
pub(super) struct Session {
    leaders: Arc<Leaders>,
    follower: BrokerId,
    asked: mpsc::Receiver<Result<Vec<Said>, Status>>,
    /// The task that reads requests. It is aborted with the session.
    _reading: AbortOnDropHandle<()>,
    places: HashMap<usize, Place>,
    numbers: HashMap<PartitionKey, usize>,
    next_number: usize,
    waiter: Arc<Waiter>,
    /// Tokens of the partitions to check.
    ready: VecDeque<usize>,
    /// Fetches for partitions that this broker does not have, or not yet.
    absent: Vec<Said>,
    added: watch::Receiver<()>,
    /// Partitions with an update that can wait until the next records or until `due`.
    later: BTreeSet<usize>,
    due: Option<Instant>,
    /// Deferred partitions whose delay has expired.
    late: BTreeSet<usize>,
    /// The reservation of the message that is being sent.
    memory: Option<OwnedSemaphorePermit>,
    unserved: watch::Receiver<bool>,
    has_ended: bool,
}

/// A partition that the follower fetches.
struct Place {
    key: PartitionKey,
    handle: Arc<PartitionHandle>,
    /// The pending fetch; `None` once it has a response.
    fetch: Option<Fetch>,
    /// Whether the next publication wakes the session.
    is_watched: bool,
    /// The high watermark and log start last sent to the follower.
    told: Option<(Offset, Offset)>,
    /// Whether a read has failed, so that the error is logged only once.
    has_failed: bool,
    /// The log end when the follower started copying for a move.
    backlog_end: Option<Offset>,
}

/// The update that a partition has for a follower.
enum News {
    None,
    /// The high watermark or log start has changed.
    Bounds,
    Records,
    Divergence(Diverged),
    /// The partition is closed, or the fetch is for an earlier leader epoch.
    Gone,
}

impl Session {
    pub(super) fn new(
        leaders: Arc<Leaders>,
        follower: BrokerId,
        asked: mpsc::Receiver<Result<Vec<Said>, Status>>,
        reading: AbortOnDropHandle<()>,
    ) -> Session {
        Session {
            added: leaders.registry.watch_added(),
            unserved: leaders.unserved.clone(),
            leaders,
            follower,
            asked,
            _reading: reading,
            places: HashMap::new(),
            numbers: HashMap::new(),
            next_number: 0,
            waiter: Arc::default(),
            ready: VecDeque::new(),
            absent: Vec::new(),
            later: BTreeSet::new(),
            due: None,
            late: BTreeSet::new(),
            memory: None,
            has_ended: false,
        }
    }

    /// Returns the next message, or `None` at the end of the stream.
    pub(super) async fn next(&mut self) -> Option<Result<v1::ReplicateResponse, Status>> {
        self.memory = None;
        while !self.has_ended {
            let answers = self.answers().await;
            if !answers.is_empty() {
                return Some(Ok(v1::ReplicateResponse { answers }));
            }
            if let Err(status) = self.wait().await {
                self.has_ended = true;
                return Some(Err(status));
            }
        }
        None
    }

    /// Waits until there is a partition to check.
    async fn wait(&mut self) -> Result<(), Status> {
        let due = self.due;
        let is_due = async {
            match due {
                Some(due) => tokio::time::sleep_until(due).await,
                None => std::future::pending().await,
            }
        };
        let mut unserved = self.unserved.clone();
        let is_unserved = async { drop(unserved.wait_for(|unserved| *unserved).await) };
        tokio::select! {
            asked = self.asked.recv() => match asked {
                Some(asked) => asked?.into_iter().for_each(|said| self.ask(said)),
                None => self.has_ended = true,
            },
            news = self.waiter.news() => {
                for number in news {
                    if let Some(place) = self.places.get_mut(&number) {
                        place.is_watched = false;
                        self.ready.push_back(number);
                    }
                }
            }
            _ = self.added.changed(), if !self.absent.is_empty() => {
                let absent = std::mem::take(&mut self.absent);
                absent.into_iter().for_each(|said| self.ask(said));
            }
            () = is_unserved => self.has_ended = true,
            () = is_due => {
                self.due = None;
                self.ready.extend(&self.later);
                self.late.append(&mut self.later);
            }
        }
        Ok(())
    }

    /// Registers a follower's request for records.
    fn ask(&mut self, said: Said) {
        let Said { key, fetch, .. } = said;
        if let Some(&number) = self.numbers.get(&key)
            && let Some(place) = self.places.get_mut(&number)
        {
            if place.handle.published().is_some() {
                place.fetch = Some(fetch);
                place.told = place.told.filter(|_| !fetch.is_leaving);
                return self.ready.push_back(number);
            }
            // The replica may have been closed and reopened under another handle.
            self.forget(number);
        }
        let Some(handle) = self.leaders.registry.get(key) else {
            self.absent.retain(|absent| absent.key != key);
            return self.absent.push(said);
        };
        let number = self.next_number;
        self.next_number += 1;
        self.numbers.insert(key, number);
        self.places.insert(
            number,
            Place {
                key,
                handle,
                fetch: Some(fetch),
                is_watched: false,
                told: (!fetch.is_leaving).then_some((Offset::ZERO, Offset::ZERO)),
                has_failed: false,
                backlog_end: None,
            },
        );
        self.ready.push_back(number);
    }

    /// Collects the available updates, as many as fit in one message.
    async fn answers(&mut self) -> Vec<v1::ReplicateAnswer> {
        let mut answers = Vec::new();
        let (mut room, memory) = match self.ready.is_empty() {
            true => return answers,
            false => match self.leaders.memory.for_follower(REPLICATION_BYTES) {
                Some((room, memory)) => (room, Some(memory)),
                None => (FETCH_STARVED_BYTES, None),
            },
        };
        while 0 < room && answers.len() < REPLICATION_PARTITIONS_PER_ANSWER {
            let Some(number) = self.ready.pop_front() else {
                break;
            };
            if let Some(answer) = self.answer(number, room).await {
                let producers = answer
                    .divergence
                    .as_ref()
                    .map_or(0, |it| it.producers.len());
                room = room.saturating_sub(answer.batches.len() + producers);
                answers.push(answer);
            }
        }
        self.memory = memory.filter(|_| !answers.is_empty());
        answers
    }

    async fn answer(&mut self, number: usize, bytes_max: usize) -> Option<v1::ReplicateAnswer> {
        let place = self.places.get_mut(&number)?;
        let fetch = place.fetch?;
        let (news, published) = place.news(&fetch, &self.waiter, number);
        let is_late = self.late.remove(&number);
        let mut divergence = None;
        let mut batches = bytes::Bytes::new();
        let mut append_time_ms = None;
        let outcome = match news {
            News::None => return None,
            News::Gone => {
                self.forget(number);
                return None;
            }
            News::Bounds if is_late => Ok(()),
            News::Bounds => {
                self.tell_later(number);
                return None;
            }
            News::Divergence(diverged) => {
                let view = published.as_ref()?.view.clone();
                let read = tokio::task::spawn_blocking(move || diverged.with_producers(&view));
                let read = read.await.unwrap_or(Err(LogError::Failed));
                read.map(|diverged| divergence = Some(wire::divergence(&diverged)))
            }
            News::Records => {
                let view = &published.as_ref()?.view;
                let leaders = &self.leaders;
                let is_move = MoveThrottle::applies(&(leaders.image)(), place.key, self.follower);
                place.backlog_end = is_move.then(|| place.backlog_end.unwrap_or(view.end()));
                let is_backlog = place.backlog_end.is_some_and(|end| fetch.from < end);
                let throttled_ms = is_backlog.then(|| leaders.clock.now().monotonic_ms);
                if throttled_ms.is_some_and(|now_ms| !leaders.throttle.has_budget(now_ms)) {
                    self.tell_later(number);
                    return None;
                }
                read(view.clone(), fetch.from, bytes_max)
                    .await
                    .map(|slice| {
                        append_time_ms = view.latest_append_ms(slice.next_offset);
                        batches = slice.bytes;
                        if let Some(now_ms) = throttled_ms {
                            leaders.throttle.charge(batches.len(), now_ms);
                        }
                    })
            }
        };
        if let Err(error) = outcome {
            if !std::mem::replace(&mut place.has_failed, true) {
                tracing::error!(key = ?place.key, %error, "cannot read records for a follower");
            }
            self.tell_later(number);
            return None;
        }
        let Published {
            high_watermark,
            ref view,
            ..
        } = *published?;
        place.told = Some((high_watermark, view.log_start()));
        if divergence.is_some() || !batches.is_empty() {
            place.fetch = None;
        }
        Some(v1::ReplicateAnswer {
            topic_id: place.key.topic.into_bytes().to_vec().into(),
            partition: place.key.index as i32,
            leader_epoch: fetch.leader_epoch.0 as i32,
            high_watermark: high_watermark.to_i64(),
            log_start: view.log_start().to_i64(),
            append_time_ms: append_time_ms.unwrap_or_else(|| self.leaders.clock.now().wall_ms),
            divergence,
            batches,
        })
    }

    fn tell_later(&mut self, number: usize) {
        self.later.insert(number);
        self.due
            .get_or_insert_with(|| Instant::now() + REPLICATION_HIGH_WATERMARK_DELAY);
    }

    fn forget(&mut self, number: usize) {
        if let Some(place) = self.places.remove(&number) {
            self.numbers.remove(&place.key);
        }
    }
}

impl Place {
    /// Returns the update for the follower. If there is none, the next publication wakes the
    /// session.
    fn news(
        &mut self,
        fetch: &Fetch,
        waiter: &Arc<Waiter>,
        number: usize,
    ) -> (News, Option<Arc<Published>>) {
        loop {
            let published = self.handle.published();
            let news = self.compare(fetch, published.as_deref());
            if !matches!(news, News::None | News::Bounds) || self.is_watched {
                return (news, published);
            }
            // Check once more after registering: an earlier publication wakes no waiter.
            self.handle.shown.watch(waiter, number);
            self.is_watched = true;
        }
    }

    fn compare(&self, fetch: &Fetch, published: Option<&Published>) -> News {
        let Some(published) = published else {
            return match self.handle.shown.is_opening() {
                true => News::None,
                false => News::Gone,
            };
        };
        let view = &published.view;
        match published.leads {
            Some(epoch) if epoch == fetch.leader_epoch => {}
            Some(epoch) if epoch > fetch.leader_epoch => return News::Gone,
            // The follower has learned of the new epoch before this broker.
            Some(LeaderEpoch(_)) | None => return News::None,
        }
        if let Some(diverged) = fetch.divergence_in(view) {
            return match &published.unverified {
                Some(leader) if leader.is_behind(fetch) => News::None,
                _ => News::Divergence(diverged),
            };
        }
        if fetch.from < view.end() && !fetch.is_leaving {
            return News::Records;
        }
        match self.told == Some((published.high_watermark, view.log_start())) {
            true => News::None,
            false => News::Bounds,
        }
    }
}

/// Reads batches up to the log end, because followers also store uncommitted records.
async fn read(view: LogView, from: Offset, bytes_max: usize) -> Result<ReadSlice, LogError> {
    if let Some(slice) = view.read_nowait(from, Offset::MAX, bytes_max) {
        return Ok(slice);
    }
    let read = tokio::task::spawn_blocking(move || view.read_copy(from, bytes_max));
    read.await.unwrap_or(Err(LogError::Failed))
}
