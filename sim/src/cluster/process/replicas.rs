//! A process's shards and syncers, as the hosts that the production code calls.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use headwater_core::ids::{BrokerId, PartitionIdx};
use headwater_core::metadata::ClockRepair;
use headwater_core::metadata::{Image, LogEnd};
use headwater_core::node::{
    Executor, LeaderProposal, OpenReplica, PublishedState, ReconcileEvent, ReplicaHost, Session,
    Shard, ShardHost, Storage, SyncRound, Syncer,
};
use headwater_core::replica::{Fetch, Input, Outcome, Rejection, Replica};
use headwater_core::role::Role;
use headwater_core::scrub::LocalReplicas;
use headwater_core::transaction::Call;
use headwater_log::{Checkpoint, LogError, LogView, Now, PartitionKey, RecoveryReport};
use headwater_record::Offset;

use super::forwarding::ForwardedBatch;
use super::leaders::{LeaderCache, Leaders};
use crate::cluster::check::ReplicaAudit;
use crate::cluster::clients::ProduceRequest;
use crate::cluster::clock::Clock;
use crate::cluster::mirrors::MirroredAppend;
use crate::cluster::stream::StreamId;
use crate::cluster::transactions::Requester;

const RETENTION_INTERVAL_MS: u64 = 2_000;

/// The origin of a request to a replica, which gets its outcome.
pub(in crate::cluster) enum Reply {
    Produce(ProduceRequest),
    Forwarded(ProduceRequest, ForwardedBatch),
    DeleteRecords(PartitionKey, Offset),
    GroupAppend(PartitionIdx),
    /// A coordinator ignores the outcome.
    GroupLogStart,
    Marker(PartitionKey, Box<Requester>),
    Mirrored(MirroredAppend),
}

/// An output of a shard or the reconciler. It takes effect unless the process crashes first.
pub(super) enum Effect {
    Reply(Box<Reply>, Result<Outcome, Rejection>),
    Published(Rc<LocalPartition>),
    Fetch(BrokerId, PartitionKey, Fetch),
    StopFetching(BrokerId, PartitionKey),
    Propose(PartitionKey, LeaderProposal),
    Call(PartitionKey, Box<Call>),
    RoundStarted(usize),
    Reconciled(ReconcileEvent),
    ReplicaAdded,
}

/// The slot in which a replica publishes its state.
pub(in crate::cluster) struct LocalPartition {
    pub(in crate::cluster) key: PartitionKey,
    state: RefCell<Option<Arc<PublishedState>>>,
    /// The fetch sessions to wake at the next publication, with their tokens.
    pub(super) watchers: RefCell<Vec<(StreamId, usize)>>,
    /// The checker has compared all records below this offset with the committed history.
    pub(in crate::cluster) compared_end: Cell<Offset>,
    pub(in crate::cluster) audit: RefCell<ReplicaAudit>,
}

impl LocalPartition {
    pub(in crate::cluster) fn published(&self) -> Option<Arc<PublishedState>> {
        self.state.borrow().clone()
    }
}

type Effects = Rc<RefCell<Vec<Effect>>>;

pub(in crate::cluster) struct Host {
    index: usize,
    clock: Rc<Clock>,
    effects: Effects,
    leaders: LeaderCache,
    /// The round that waits for the disk.
    round: Option<SyncRound>,
    /// Whether the reconciler waits for files to be released.
    is_closing: bool,
}

impl Host {
    fn emit(&self, effect: Effect) {
        self.effects.borrow_mut().push(effect);
    }
}

impl ShardHost for Host {
    type Reply = Reply;
    type Publisher = Rc<LocalPartition>;

    fn now(&self) -> Now {
        self.clock.now()
    }

    fn is_wall_clock_suspect(&mut self) -> bool {
        self.clock.is_suspect()
    }

    fn clock_repair(&self) -> ClockRepair {
        self.clock.repair()
    }

    fn reply(&mut self, reply: Reply, result: Result<Outcome, Rejection>) {
        self.emit(Effect::Reply(Box::new(reply), result));
    }

    fn publish(&mut self, partition: &Rc<LocalPartition>, state: Option<PublishedState>) {
        let is_serving = state.as_ref().is_some_and(|it| it.serving_epoch.is_some());
        let replaced = partition.state.replace(state.map(Arc::new));
        if is_serving || replaced.is_some_and(|it| it.serving_epoch.is_some()) {
            self.leaders.invalidate();
        }
        self.emit(Effect::Published(partition.clone()));
    }

    fn fetch(&mut self, leader: BrokerId, key: PartitionKey, fetch: Fetch) {
        self.emit(Effect::Fetch(leader, key, fetch));
    }

    fn stop_fetching(&mut self, leader: BrokerId, key: PartitionKey) {
        self.emit(Effect::StopFetching(leader, key));
    }

    fn propose(&mut self, key: PartitionKey, proposal: LeaderProposal) {
        self.emit(Effect::Propose(key, proposal));
    }

    fn call(&mut self, key: PartitionKey, call: Call) {
        self.emit(Effect::Call(key, Box::new(call)));
    }

    fn start_round(&mut self, round: SyncRound) {
        self.round = Some(round);
        self.emit(Effect::RoundStarted(self.index));
    }

    fn on_files_released(&mut self) {
        self.is_closing = false;
    }
}

/// Runs parallel syncs in the opposite order of the code.
struct Reversed;

impl Executor for Reversed {
    fn join<A, B: Send>(first: impl FnOnce() -> A, second: impl FnOnce() -> B + Send) -> (A, B) {
        let second = second();
        (first(), second)
    }
}

/// The state of a storage thread and its syncer's thread.
pub(super) struct ShardThreads {
    pub(super) shard: Shard<Host>,
    pub(super) needs_step: bool,
    pub(super) is_step_scheduled: bool,
    storage: Arc<Storage>,
    syncer: Syncer<Reversed>,
    /// The last round's sync marks, until they are written.
    marks: Vec<(PartitionKey, Offset)>,
    last_active_ms: u64,
    checkpoint: Option<Checkpoint>,
}

impl ShardThreads {
    fn now_ms(&self) -> u64 {
        self.shard.host.now().monotonic_ms
    }

    fn or_fail<T>(&self, result: Result<T, LogError>) -> Option<T> {
        result.inspect_err(|error| self.storage.fail(error)).ok()
    }

    /// Runs the pending round, if any.
    pub(super) fn run_round(&mut self) {
        self.write_marks();
        let Some(round) = self.shard.host.round.take() else {
            return;
        };
        let result = self.syncer.run_round(round);
        if let Some(Some(done)) = self.or_fail(result) {
            self.marks.clone_from(&done.synced);
            self.shard.on_round_done(done);
            (self.needs_step, self.last_active_ms) = (true, self.now_ms());
        }
    }

    pub(super) fn write_marks(&mut self) {
        let marks = std::mem::take(&mut self.marks);
        if !marks.is_empty() {
            self.or_fail(self.syncer.write_marks(&marks));
        }
    }

    pub(super) fn flush_marks_if_idle(&mut self) {
        let is_idle = self.now_ms() - self.last_active_ms >= self.syncer.idle_timeout_ms();
        if is_idle && !self.shard.is_round_running() && self.marks.is_empty() {
            self.last_active_ms = self.now_ms();
            self.or_fail(self.syncer.flush_marks());
        }
    }

    /// Returns whether a checkpoint has begun.
    pub(super) fn begin_checkpoint(&mut self) -> bool {
        if self.checkpoint.is_some() || !self.marks.is_empty() {
            return false;
        }
        self.checkpoint = self.syncer.begin_checkpoint(self.now_ms());
        self.checkpoint.is_some()
    }

    /// Must precede work that may truncate or delete a log, which would wait for the checkpoint.
    pub(super) fn finish_checkpoint(&mut self) {
        if let Some(checkpoint) = self.checkpoint.take() {
            let marks = &self.storage.env().marks;
            let synced = checkpoint.sync(0, 1);
            self.or_fail(synced.and_then(|()| checkpoint.finish(marks)));
        }
    }
}

/// A process's replicas. After any change, the caller runs `Simulation::flush`.
pub(in crate::cluster) struct Replicas {
    pub(super) shards: Vec<ShardThreads>,
    pub(in crate::cluster) partitions: BTreeMap<PartitionKey, Rc<LocalPartition>>,
    storage: Arc<Storage>,
    effects: Effects,
    leaders: LeaderCache,
}

impl Replicas {
    pub(super) fn new(
        shard_count: usize,
        sync_interval_min_ms: u64,
        storage: &Arc<Storage>,
        session: &Session,
        clock: &Rc<Clock>,
    ) -> Replicas {
        let (effects, now_ms) = (Effects::default(), clock.now().monotonic_ms);
        let leaders = LeaderCache::default();
        let threads = |index: usize| {
            let host = Host {
                index,
                clock: clock.clone(),
                effects: effects.clone(),
                leaders: leaders.clone(),
                round: None,
                is_closing: false,
            };
            let session = session.clone();
            ShardThreads {
                shard: Shard::new(
                    host,
                    index,
                    storage.clone(),
                    session,
                    RETENTION_INTERVAL_MS,
                    sync_interval_min_ms,
                ),
                needs_step: false,
                is_step_scheduled: false,
                storage: storage.clone(),
                syncer: Syncer::new(index, storage.clone(), now_ms),
                marks: Vec::new(),
                last_active_ms: now_ms,
                checkpoint: None,
            }
        };
        Replicas {
            shards: (0..shard_count).map(threads).collect(),
            partitions: BTreeMap::new(),
            storage: storage.clone(),
            effects,
            leaders,
        }
    }

    fn threads(&mut self, key: PartitionKey) -> &mut ShardThreads {
        let threads = &mut self.shards[self.storage.env().marks.shard_of(key)];
        threads.needs_step = true;
        threads
    }

    /// Returns the shard that owns a partition, and marks it to be stepped.
    pub(in crate::cluster) fn shard(&mut self, key: PartitionKey) -> &mut Shard<Host> {
        &mut self.threads(key).shard
    }

    pub(in crate::cluster) fn replica(&self, key: PartitionKey) -> Option<&Replica> {
        self.shards.iter().find_map(|it| it.shard.replica(key))
    }

    pub(in crate::cluster) fn state(&self, key: PartitionKey) -> Option<Arc<PublishedState>> {
        self.partitions.get(&key)?.published()
    }

    pub(in crate::cluster) fn leaders(&self) -> Leaders {
        self.leaders.get(&self.partitions)
    }

    pub(in crate::cluster) fn current_log_ends(&self) -> Vec<(PartitionKey, Offset)> {
        let keys = self.partitions.keys();
        keys.filter_map(|key| Some((*key, self.replica(*key)?.log().end())))
            .collect()
    }

    pub(super) fn take_effects(&mut self) -> Vec<Effect> {
        self.effects.take()
    }
}

impl ReplicaHost for Replicas {
    fn open(
        &mut self,
        requests: Vec<OpenReplica>,
    ) -> Vec<(PartitionKey, Result<RecoveryReport, LogError>)> {
        let open = |request: OpenReplica| {
            let key = request.key;
            let partition = Rc::new(LocalPartition {
                key,
                state: RefCell::default(),
                watchers: RefCell::default(),
                compared_end: Cell::default(),
                audit: RefCell::default(),
            });
            self.partitions.insert(key, partition.clone());
            self.leaders.invalidate();
            self.effects.borrow_mut().push(Effect::ReplicaAdded);
            (key, self.shard(key).open(request, partition))
        };
        requests.into_iter().map(open).collect()
    }

    /// The reconciler blocks until the files are released, so the shards run until then.
    fn close(&mut self, keys: &[PartitionKey]) {
        for &key in keys {
            self.partitions.remove(&key);
            self.leaders.invalidate();
            let shard = self.shard(key);
            shard.close(key);
            shard.host.is_closing = true;
        }
        for threads in &mut self.shards {
            while threads.shard.host.is_closing {
                if threads.shard.is_round_running() {
                    threads.run_round();
                }
                threads.shard.step();
            }
        }
    }

    fn contains(&self, key: PartitionKey) -> bool {
        self.partitions.contains_key(&key)
    }

    fn set_role(&mut self, key: PartitionKey, role: Role) {
        self.shard(key).change_role(key, role);
    }

    fn send(&mut self, key: PartitionKey, input: Input) {
        self.shard(key).push_input(key, input);
    }

    fn published(&self) -> Vec<(PartitionKey, Arc<PublishedState>)> {
        let partitions = self.partitions.values();
        partitions
            .filter_map(|it| Some((it.key, it.published()?)))
            .collect()
    }

    fn log_ends(&mut self, keys: &[PartitionKey]) -> Vec<(PartitionKey, LogEnd)> {
        keys.iter()
            .filter_map(|key| Some((*key, LogEnd::of(self.replica(*key)?.log()))))
            .collect()
    }

    fn report(&mut self, _: &Image, event: ReconcileEvent) {
        self.effects.borrow_mut().push(Effect::Reconciled(event));
    }
}

impl LocalReplicas for Replicas {
    fn keys(&self) -> Vec<PartitionKey> {
        self.partitions.keys().copied().collect()
    }

    fn view(&self, key: PartitionKey) -> Option<LogView> {
        Some(self.state(key)?.view.clone())
    }
}
