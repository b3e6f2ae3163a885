//! The task that drives one coordinator.

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use headwater_core::group::{
    Coordinator, Input, MemoryContext, Output, Rejection, Replay, ReplayError, Response, classic,
};
use headwater_core::ids::PartitionIdx;
use headwater_core::replica::{
    self, Acks, Append, DuplicateMatch, PipelinePosition, StepContext, Ticket,
};
use headwater_log::LogError;
use headwater_record::{Batch, Offset, batches};
use tokio::sync::{mpsc, oneshot};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, interval, sleep};

use super::coordinators::Groups;
use super::parts::CoordinatorParts;
use super::query::Query;
use crate::runtime::limits::{
    COORDINATOR_BACKOFF, COORDINATOR_QUERIES_MAX, COORDINATOR_READ_BYTES, COORDINATOR_TICK,
    GROUP_MEMORY_WARNING_INTERVAL,
};
use crate::runtime::memory::GroupAccount;
use crate::storage::partition::handle::PartitionHandle;
use crate::storage::partition::reply::{ReplyRoute, ReplyTo, StreamReply, StreamSlot};

/// An error that prevents a coordinator from loading its groups.
#[derive(Debug, thiserror::Error)]
enum LoadError {
    #[error("the partition is not open")]
    Offline,
    #[error(transparent)]
    Log(#[from] LogError),
    #[error(transparent)]
    Groups(#[from] ReplayError),
}

/// Runs a coordinator until its query channel is closed.
pub(super) struct Driver {
    groups: Arc<Groups>,
    parts: Arc<CoordinatorParts>,
    partition: PartitionIdx,
    queries: mpsc::Receiver<Query>,
}

impl Driver {
    pub(super) fn new(
        groups: Arc<Groups>,
        parts: Arc<CoordinatorParts>,
        partition: PartitionIdx,
        queries: mpsc::Receiver<Query>,
    ) -> Driver {
        Driver {
            groups,
            parts,
            partition,
            queries,
        }
    }

    pub(super) async fn run(mut self) {
        loop {
            let flow = match self.replay().await {
                Ok((partition, replay)) => self.coordinate(partition, replay).await,
                Err(error) => {
                    let partition = self.partition.0;
                    tracing::error!(%error, partition, "cannot load the groups of a partition");
                    ControlFlow::Continue(())
                }
            };
            if flow.is_break() || self.reject_during_backoff().await.is_break() {
                return;
            }
        }
    }

    /// Loads the groups by replaying the log.
    async fn replay(&self) -> Result<(Arc<PartitionHandle>, Replay), LoadError> {
        let partition = self.led_partition().ok_or(LoadError::Offline)?;
        partition.publisher.wait_opened().await;
        let published = partition.published().ok_or(LoadError::Offline)?;
        let read = move || {
            let view = &published.view;
            let mut replay = Replay::new(view.log_start());
            while replay.end() < view.end() {
                let slice = view.read(replay.end(), view.end(), COORDINATOR_READ_BYTES)?;
                for batch in batches(slice.bytes) {
                    replay.apply(&batch.expect("the log has verified the batch"))?;
                }
            }
            Ok(replay)
        };
        let replay: Result<Replay, LoadError> =
            spawn_blocking(read).await.expect("reading does not panic");
        Ok((partition, replay?))
    }

    /// The coordinator's partition, if this broker leads it.
    fn led_partition(&self) -> Option<Arc<PartitionHandle>> {
        let image = self.parts.metadata.image();
        let key = image.groups_topic()?.partition(self.partition);
        let is_leader = image.partition(key)?.leader == Some(self.parts.metadata.own_id());
        self.parts.registry.get(key).filter(|_| is_leader)
    }

    /// Steps the coordinator until its query channel is closed, or until an append fails and the
    /// groups must be reloaded.
    async fn coordinate(
        &mut self,
        partition: Arc<PartitionHandle>,
        replay: Replay,
    ) -> ControlFlow<()> {
        let (groups, parts) = (self.groups.clone(), self.parts.clone());
        let mut topology = parts.metadata.watch_topology();
        topology.mark_unchanged();
        let topics = || groups.topics.get(&parts.metadata.image());
        let coordinator = Coordinator::new(parts.config, replay, topics(), &context(&parts));
        let (outcome_sender, mut outcomes) = mpsc::unbounded_channel();
        let mut running = ActiveCoordinator {
            groups: groups.clone(),
            parts: parts.clone(),
            partition,
            memory: parts.state_memory.new_account(coordinator.memory_bytes()),
            coordinator,
            pending_replies: HashMap::new(),
            next_ticket: 0,
            append_outcomes: outcome_sender,
            appends_in_flight: 0,
            last_memory_warning: None,
        };
        let mut tick = interval(COORDINATOR_TICK);
        let mut inputs = Vec::new();
        loop {
            running.step(std::mem::take(&mut inputs)).await;
            let is_closed = self.queries.is_closed() && self.queries.is_empty();
            if is_closed && running.appends_in_flight == 0 {
                return ControlFlow::Break(());
            }
            tokio::select! {
                Some(query) = self.queries.recv() => {
                    inputs.push(running.register(query));
                    let more = std::iter::from_fn(|| self.queries.try_recv().ok());
                    let more = more.take(COORDINATOR_QUERIES_MAX);
                    inputs.extend(more.map(|query| running.register(query)));
                }
                Some(StreamReply { result, .. }) = outcomes.recv() => {
                    running.appends_in_flight -= 1;
                    if let Err(rejection) = result {
                        tracing::warn!(%rejection, partition = self.partition.0, "an append to the groups topic was rejected");
                        if rejection == replica::Rejection::StorageFull {
                            let storage = parts.storage.clone();
                            drop(spawn_blocking(move || storage.release_reserve_for_groups()).await);
                        }
                        running.abandon(&mut outcomes).await;
                        return ControlFlow::Continue(());
                    }
                }
                Ok(()) = topology.changed() => inputs.push(Input::Topology(topics())),
                _ = tick.tick() => {
                    inputs.push(Input::Tick);
                    running.collect_cancelled(&mut inputs);
                }
            }
        }
    }

    /// Rejects all queries for a short backoff period.
    async fn reject_during_backoff(&mut self) -> ControlFlow<()> {
        let backoff = sleep(COORDINATOR_BACKOFF);
        tokio::pin!(backoff);
        loop {
            tokio::select! {
                query = self.queries.recv() => match query {
                    Some(query) => drop(query.reply.send(Err(Rejection::NotCoordinator))),
                    None => return ControlFlow::Break(()),
                },
                () = &mut backoff => return ControlFlow::Continue(()),
            }
        }
    }
}

/// A loaded coordinator with its pending queries and appends.
struct ActiveCoordinator {
    groups: Arc<Groups>,
    parts: Arc<CoordinatorParts>,
    partition: Arc<PartitionHandle>,
    coordinator: Coordinator,
    pending_replies: HashMap<Ticket, oneshot::Sender<Result<Response, Rejection>>>,
    next_ticket: u64,
    append_outcomes: mpsc::UnboundedSender<StreamReply>,
    appends_in_flight: usize,
    memory: GroupAccount,
    last_memory_warning: Option<Instant>,
}

impl ActiveCoordinator {
    fn register(&mut self, query: Query) -> Input {
        let ticket = Ticket(self.next_ticket);
        self.next_ticket += 1;
        self.pending_replies.insert(ticket, query.reply);
        (query.input)(ticket)
    }

    /// Reports cancelled queries to the coordinator, which may be waiting for other members on
    /// their behalf.
    fn collect_cancelled(&mut self, inputs: &mut Vec<Input>) {
        let cancelled = self
            .pending_replies
            .extract_if(|_, reply| reply.is_closed());
        inputs.extend(cancelled.map(|(ticket, _)| Input::Cancelled(ticket)));
    }

    async fn step(&mut self, inputs: Vec<Input>) {
        let committed = self
            .partition
            .published()
            .map(|published| published.high_watermark);
        let inputs = committed.map(Input::Committed).into_iter().chain(inputs);
        let is_restoring = self.groups.is_restoring.load(Ordering::Acquire);
        self.coordinator.set_memory_context(MemoryContext {
            other_bytes: self.memory.other_bytes(),
            stored_bytes: self.memory.stored_bytes(),
            is_restoring,
        });
        let outputs = self.coordinator.step(&context(&self.parts), inputs);
        self.memory.set(self.coordinator.memory_bytes());
        if is_restoring {
            self.memory.count_as_stored();
        }
        for output in outputs {
            match output {
                Output::Append {
                    base_offset: at,
                    batch,
                } => self.append(at, batch).await,
                Output::Response(ticket, response) => self.respond(ticket, response),
                Output::Assigned { group, member, .. } => {
                    self.groups.watchers.notify(group, member);
                }
                Output::AdvanceLogStart(start) => self.advance_log_start(start),
            }
        }
    }

    async fn append(&mut self, expected_offset: Offset, batch: Batch) {
        let memory = self.parts.append_memory.take(batch.bytes().len()).await;
        self.parts.storage.charge_groups(batch.bytes().len());
        self.parts.storage.charge(batch.bytes().len());
        let append = Append {
            ticket: Ticket(0),
            batch,
            acks: Acks::All,
            expected_offset: Some(expected_offset),
            order: None,
            duplicate_match: DuplicateMatch::SameBytes,
            pipeline: PipelinePosition::Unknown,
        };
        let slot = StreamSlot { queue: 0, index: 0 };
        let route = ReplyRoute::Stream(self.append_outcomes.clone(), slot);
        self.appends_in_flight += 1;
        self.partition
            .append(append, ReplyTo::new(route, Some(memory)));
    }

    fn respond(&mut self, ticket: Ticket, response: Result<Response, Rejection>) {
        self.warn_if_out_of_memory(&response);
        // Without a lease, another broker may already coordinate these groups.
        let has_lost_lease = context(&self.parts).lease_expired;
        let response = response.and_then(|response| {
            if has_lost_lease {
                Err(Rejection::NotCoordinator)
            } else {
                Ok(response)
            }
        });
        if let Some(reply) = self.pending_replies.remove(&ticket) {
            drop(reply.send(response));
        }
    }

    /// Logs a rate-limited warning if a request hit the group memory limit. Kafka clients receive
    /// only an error code, so the broker's log is the only place that shows the remedy.
    fn warn_if_out_of_memory(&mut self, response: &Result<Response, Rejection>) {
        let is_limit = |error: &&Rejection| matches!(error, Rejection::MemoryLimitExceeded { .. });
        let error = match response {
            Ok(
                Response::Partitions(results)
                | Response::Classic(classic::Response::Committed(results)),
            ) => results
                .iter()
                .filter_map(|result| result.as_ref().err())
                .find(is_limit),
            other => other.as_ref().err().filter(is_limit),
        };
        let is_due = |last: Instant| last.elapsed() >= GROUP_MEMORY_WARNING_INTERVAL;
        if let Some(error) = error
            && self.last_memory_warning.is_none_or(is_due)
        {
            self.last_memory_warning = Some(Instant::now());
            tracing::warn!(%error, "rejected a consumer group request");
        }
    }

    /// Advances the log start offset. A failure is harmless: the next coordinator just replays more
    /// records than necessary.
    fn advance_log_start(&self, start: Offset) {
        let handle = self.partition.clone();
        tokio::spawn(async move {
            if let Err(rejection) = handle.delete_records(Some(start)).await {
                tracing::warn!(%rejection, "cannot delete old group records");
            }
        });
    }

    /// Waits for this coordinator's in-flight appends to finish, then rejects all pending queries.
    async fn abandon(mut self, outcomes: &mut mpsc::UnboundedReceiver<StreamReply>) {
        while self.appends_in_flight > 0 && outcomes.recv().await.is_some() {
            self.appends_in_flight -= 1;
        }
        for output in self.coordinator.abandon() {
            if let Output::Response(ticket, _) = output {
                self.pending_replies
                    .remove(&ticket)
                    .map(|reply| reply.send(Err(Rejection::NotCoordinator)));
            }
        }
    }
}

fn context(parts: &CoordinatorParts) -> StepContext {
    let now = parts.clock.now();
    StepContext {
        now,
        storage_full: parts.storage.is_full_for_groups(),
        wall_clock_suspect: parts.clock.is_suspect(),
        lease_expired: !parts.session.has_lease(now.monotonic_ms),
        within_lease_grace_period: parts.session.is_within_grace(now.monotonic_ms),
    }
}
