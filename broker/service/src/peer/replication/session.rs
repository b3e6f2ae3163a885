//! Runs the [`FetchSession`] of one follower broker, with updates of many partitions in one
//! message.
//!
//! The next message is built only after the connection has taken the previous one, so a stalled
//! follower holds little memory and blocks no other.

use std::sync::Arc;
use std::time::Duration;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::Image;
use headwater_core::node::transfer::Download;
use headwater_core::node::{
    FetchResponse, FetchSession, FetchUpdate, LeaderPartition, PlannedResponse, PublishedState,
};
use headwater_log::PartitionKey;
use headwater_proto::internal::v1;
use tokio::sync::{mpsc, watch};
use tokio_util::task::AbortOnDropHandle;
use tonic::Status;

use super::leaders::Leaders;
use super::wire;
use crate::runtime::limits::{
    FETCH_STARVED_BYTES, REPLICATION_BYTES, REPLICATION_PARTITIONS_PER_RESPONSE,
};
use crate::runtime::memory::Reservation;
use crate::storage::partition::handle::PartitionHandle;
use crate::storage::partition::wait::Waiter;

/// The parts of a follower's message that concern its session.
pub(super) struct Request {
    pub(super) updates: Vec<FetchUpdate>,
    pub(super) downloads: Vec<Download>,
}

/// The response stream to one follower broker.
pub(super) struct Session {
    leaders: Arc<Leaders>,
    follower: BrokerId,
    state: FetchSession<WatchedPartition>,
    fetches: mpsc::Receiver<Result<Request, Status>>,
    /// The task that reads requests. It is aborted with the session.
    _reading: AbortOnDropHandle<()>,
    waiter: Arc<Waiter>,
    replica_added: watch::Receiver<()>,
    packer_changed: Option<watch::Receiver<()>>,
    /// Memory reserved for the message that is being sent.
    memory: Option<Reservation>,
    stopped_serving: watch::Receiver<bool>,
    has_ended: bool,
}

struct WatchedPartition {
    handle: Arc<PartitionHandle>,
    waiter: Arc<Waiter>,
}

impl LeaderPartition for WatchedPartition {
    fn published(&self) -> Option<Arc<PublishedState>> {
        self.handle.published()
    }

    fn is_opening(&self) -> bool {
        self.handle.publisher.is_opening()
    }

    fn watch(&self, token: usize) {
        self.handle.publisher.watch(&self.waiter, token);
    }
}

impl Session {
    pub(super) fn new(
        leaders: Arc<Leaders>,
        follower: BrokerId,
        fetches: mpsc::Receiver<Result<Request, Status>>,
        reading: AbortOnDropHandle<()>,
    ) -> Session {
        let transfers = leaders.transfers.as_ref();
        Session {
            replica_added: leaders.registry.watch_added(),
            stopped_serving: leaders.stopped_serving.clone(),
            packer_changed: transfers.map(|it| it.changed.subscribe()),
            state: FetchSession::new(follower).with_packer(transfers.map(|it| it.packer.clone())),
            leaders,
            follower,
            fetches,
            _reading: reading,
            waiter: Arc::default(),
            memory: None,
            has_ended: false,
        }
    }

    /// Returns the next message, or `None` at the end of the stream.
    pub(super) async fn next(&mut self) -> Option<Result<v1::ReplicateResponse, Status>> {
        self.memory = None;
        while !self.has_ended {
            let notices = self
                .state
                .poll_transfers(self.leaders.clock.now().monotonic_ms);
            let responses = self.collect_responses().await;
            if let Some(transfers) = &self.leaders.transfers
                && self.state.has_transfers()
            {
                transfers.needed.notify_one();
            }
            if !responses.is_empty() || !notices.is_empty() {
                return Some(Ok(v1::ReplicateResponse {
                    answers: responses,
                    offers: notices.offers.into_iter().map(wire::encode_offer).collect(),
                    released: notices.released,
                }));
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
        let (leaders, waiter, state) = (&self.leaders, &self.waiter, &mut self.state);
        let deadline_ms = state.deadline_ms();
        let is_due = async {
            let Some(deadline_ms) = deadline_ms else {
                return std::future::pending().await;
            };
            let wait_ms = deadline_ms.saturating_sub(leaders.clock.now().monotonic_ms);
            tokio::time::sleep(Duration::from_millis(wait_ms)).await;
        };
        let is_stopped = async { drop(self.stopped_serving.wait_for(|stopped| *stopped).await) };
        let packer_changed = async { self.packer_changed.as_mut()?.changed().await.ok() };
        let lookup = |key: PartitionKey| {
            Some(WatchedPartition {
                handle: leaders.registry.get(key)?,
                waiter: waiter.clone(),
            })
        };
        tokio::select! {
            Some(()) = packer_changed, if state.has_transfers() => {}
            request = self.fetches.recv() => match request.transpose()? {
                Some(Request { updates, downloads }) => {
                    updates.into_iter().for_each(|it| state.add_fetch(it, lookup));
                    for download in downloads {
                        state.on_download(download, leaders.clock.now().monotonic_ms);
                    }
                }
                None => self.has_ended = true,
            },
            updated = waiter.updated() => updated.into_iter().for_each(|token| state.wake(token)),
            _ = self.replica_added.changed(), if state.has_unmatched_fetches() => {
                state.retry_unmatched_fetches(lookup);
            }
            () = is_stopped => self.has_ended = true,
            () = is_due => {}
        }
        // Check this after every event. On a busy stream, the timer may never win the race.
        if deadline_ms.is_some_and(|ms| ms <= leaders.clock.now().monotonic_ms) {
            state.expire_deferred();
        }
        Ok(())
    }

    /// Collects the available updates, as many as fit in one message.
    async fn collect_responses(&mut self) -> Vec<v1::ReplicateAnswer> {
        let mut responses = Vec::new();
        if !self.state.is_ready() {
            return responses;
        }
        let leaders = self.leaders.clone();
        let (mut capacity, memory) = match leaders.memory.reserve_for_follower(REPLICATION_BYTES) {
            Some((capacity, memory)) => (capacity, Some(memory)),
            None => (FETCH_STARVED_BYTES, None),
        };
        let (image, now_ms) = ((leaders.image)(), leaders.clock.now().monotonic_ms);
        while 0 < capacity
            && responses.len() < REPLICATION_PARTITIONS_PER_RESPONSE
            && let Some(planned) = self.state.plan_response(now_ms, &image, &leaders.throttle)
        {
            if let Some(response) = self.read(planned, capacity).await {
                capacity = capacity.saturating_sub(response.payload_bytes());
                self.observe(&image, &response);
                responses.push(wire::encode_response(response));
            }
        }
        self.memory = memory.filter(|_| !responses.is_empty());
        responses
    }

    fn observe(&self, image: &Image, response: &FetchResponse) {
        let Leaders {
            own_id,
            cross_zone,
            transfers,
            ..
        } = &*self.leaders;
        if let bytes @ 1.. = response.batches.len() {
            cross_zone.observe_replication(image, *own_id, self.follower, response.key, bytes);
        } else if let Some(transfers) = transfers {
            transfers
                .parts
                .metrics
                .replicated_bytes
                .inc_by(response.referenced_bytes() as u64);
        }
    }

    async fn read(&mut self, planned: PlannedResponse, bytes_max: usize) -> Option<FetchResponse> {
        let (payload, planned) = match planned.read_nowait(bytes_max) {
            Some(payload) => (Ok(payload), planned),
            None => {
                let read = tokio::task::spawn_blocking(move || (planned.read(bytes_max), planned));
                read.await.inspect_err(|_| self.has_ended = true).ok()?
            }
        };
        let Leaders {
            clock, throttle, ..
        } = &*self.leaders;
        self.state
            .complete(&planned, payload, clock.now(), throttle)
    }
}
