//! A storage thread. It runs one [`Shard`] in steps: each step handles the messages in the mailbox,
//! and then advances the replicas. While this thread is idle, the syncer thread and the replication
//! fetcher threads run such steps themselves, instead of waking it.

#[cfg(test)]
mod tests;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, mpsc};
use std::time::{Duration, Instant};

use headwater_core::ids::BrokerId;
use headwater_core::limits::SHARD_TICK_MS;
use headwater_core::metadata::ClockRepair;
use headwater_core::node::{LeaderProposal, PublishedState, Shard, ShardHost, SyncRound};
use headwater_core::replica::{Fetch, Outcome, Rejection};
use headwater_core::transaction::Call;
use headwater_log::{LogError, Now, PartitionKey};
use tokio::sync::oneshot;

use super::message::{
    Message, OpenRequest, ReplicationMemory, ShardHealth, ShardMailbox, StepInPlace,
};
use super::published::Publisher;
use super::reply::ReplyTo;
use super::syncer::{self, ShardEnv, SyncerMailbox};
use crate::runtime::limits::SHARD_MESSAGES_PER_STEP_MAX;
use crate::storage::calls::CallOrigin;
use crate::storage::data_dir::{FailOnPanicGuard, Storage};

/// Starts a shard's thread.
pub fn start(index: usize, env: Arc<ShardEnv>) -> std::io::Result<ShardMailbox> {
    let (sender, receiver) = mpsc::channel();
    let shared = Arc::new(SharedDriver::default());
    let mailbox = ShardMailbox {
        sender,
        queued: Arc::default(),
        shard: Arc::<SharedDriver>::downgrade(&shared),
    };
    let host = Host {
        syncer: syncer::start(index, env.clone(), mailbox.clone())?,
        env: env.clone(),
        round_started_at: Instant::now(),
        closing: Vec::new(),
    };
    let (storage, session) = (env.storage.clone(), env.session.clone());
    let interval_ms = env.retention_interval.as_millis() as u64;
    *shared.0.lock().expect("the lock is new") = Some(Driver {
        shard: Shard::new(
            host,
            index,
            storage.clone(),
            session,
            interval_ms,
            env.sync_interval_min.as_millis() as u64,
        ),
        queued: mailbox.queued.clone(),
        replication_permits: Vec::new(),
        stopped: None,
        is_abandoned: false,
    });
    std::thread::Builder::new()
        .name(format!("shard-{index}"))
        .spawn(move || {
            let _guard = FailOnPanicGuard(storage);
            if let Some(driver) = shared.run(&receiver) {
                driver.close();
            }
        })?;
    Ok(mailbox)
}

/// Sends the shard [`Message::StorageFailed`] when the data directory fails.
pub fn notify_on_failure(storage: &Storage, shard: ShardMailbox) {
    storage.on_failure(move |_| shard.send(Message::StorageFailed));
}

/// The driver, or `None` once the shard has stopped. A panic poisons the lock, so that no later
/// step runs.
#[derive(Default)]
struct SharedDriver(Mutex<Option<Driver>>);

impl SharedDriver {
    /// Runs the shard until it stops. Returns the driver if the caller must close its partitions.
    fn run(&self, mailbox: &mpsc::Receiver<Message>) -> Option<Driver> {
        let mut wait_ms = SHARD_TICK_MS;
        loop {
            let first = mailbox.recv_timeout(Duration::from_millis(wait_ms));
            let mut locked = self.0.lock().ok()?;
            if matches!(first, Err(mpsc::RecvTimeoutError::Disconnected)) {
                return locked.take();
            }
            let driver = locked.as_mut()?;
            let messages = first.into_iter().chain(mailbox.try_iter());
            for message in messages.take(SHARD_MESSAGES_PER_STEP_MAX) {
                driver.queued.fetch_sub(1, Ordering::SeqCst);
                driver.handle_message(message);
            }
            if driver.is_abandoned {
                *locked = None;
                return None;
            }
            driver.step();
            if driver.shard.is_drained() {
                return locked.take();
            }
            wait_ms = driver
                .shard
                .deadline_ms()
                .map_or(SHARD_TICK_MS, |deadline_ms| {
                    deadline_ms.saturating_sub(driver.shard.host.now().monotonic_ms)
                });
        }
    }
}

impl StepInPlace for SharedDriver {
    fn try_step(&self, messages: Vec<Message>) -> Vec<Message> {
        let mut locked = self.0.try_lock().ok();
        let driver = locked.as_mut().and_then(|it| it.as_mut());
        let Some(driver) = driver.filter(|it| it.queued.load(Ordering::SeqCst) == 0) else {
            return messages;
        };
        let _guard = FailOnPanicGuard(driver.shard.host.env.storage.clone());
        let awaited_ms = driver.shard.deadline_ms();
        for message in messages {
            driver.handle_message(message);
        }
        driver.step();
        let deadline_ms = driver.shard.deadline_ms();
        let needs_thread =
            (deadline_ms.is_some() && deadline_ms != awaited_ms) || driver.shard.is_drained();
        Vec::from_iter(needs_thread.then_some(Message::Wake))
    }
}

struct Driver {
    shard: Shard<Host>,
    queued: Arc<AtomicUsize>,
    /// Memory reservations of the replication responses received in this iteration. They are held
    /// until the replicas have been stepped and have appended the batches.
    replication_permits: Vec<ReplicationMemory>,
    stopped: Option<oneshot::Sender<Result<(), LogError>>>,
    is_abandoned: bool,
}

impl Driver {
    fn step(&mut self) {
        self.shard.step();
        // Release the reservations even if no replica was stepped, because the replication
        // stream from a leader may be waiting for this memory.
        self.replication_permits.clear();
    }

    fn close(mut self) {
        let result = self.shard.close_all();
        if let Some(done) = self.stopped {
            drop(done.send(result));
        }
    }

    fn handle_message(&mut self, message: Message) {
        let shard = &mut self.shard;
        match message {
            Message::Open(request) => self.open(*request),
            Message::Close { key, done } => {
                shard.close(key);
                shard.host.closing.push(done);
            }
            Message::Append { key, append, reply } => shard.append(key, append, reply),
            Message::DeleteRecords { key, before, reply } => {
                shard.delete_records(key, before, reply);
            }
            Message::Role(key, role) => shard.change_role(key, role),
            Message::FollowerFetch {
                key,
                follower,
                fetch,
            } => shard.on_follower_fetch(key, follower, fetch),
            Message::Replicate { key, input, memory } => {
                shard.push_input(key, input);
                self.replication_permits.push(memory);
            }
            Message::Input(key, input) => shard.push_input(key, input),
            Message::Inspect(key, inspect) => shard.replica(key).map_or((), inspect),
            Message::Health(reply) => {
                let round_age = shard.host.round_started_at.elapsed();
                drop(reply.send(ShardHealth {
                    followers: shard.follower_lags(),
                    syncing_for: if shard.is_round_running() {
                        round_age
                    } else {
                        Duration::ZERO
                    },
                }));
            }
            Message::RoundDone(done) => shard.on_round_done(done),
            Message::Wake => {}
            Message::StorageFailed => shard.on_storage_failed(),
            Message::Abandon => self.is_abandoned = true,
            Message::Stop { done } => {
                shard.begin_stop();
                self.stopped = Some(done);
            }
        }
    }

    fn open(&mut self, request: OpenRequest) {
        let started = Instant::now();
        let result = self.shard.open(request.replica, request.publisher);
        if let Ok(report) = &result {
            let metrics = &self.shard.host.env.metrics;
            metrics.observe_recovery(report, started.elapsed());
        }
        drop(request.done.send(result));
    }
}

struct Host {
    env: Arc<ShardEnv>,
    syncer: SyncerMailbox,
    round_started_at: Instant,
    /// Callers waiting for the files of closed partitions to be released.
    closing: Vec<oneshot::Sender<()>>,
}

impl ShardHost for Host {
    type Reply = ReplyTo;
    type Publisher = Arc<Publisher>;

    fn now(&self) -> Now {
        self.env.clock.now()
    }

    fn is_wall_clock_suspect(&mut self) -> bool {
        self.env.clock.is_suspect()
    }

    fn clock_repair(&self) -> ClockRepair {
        self.env.clock.repair()
    }

    fn reply(&mut self, reply: ReplyTo, result: Result<Outcome, Rejection>) {
        reply.send(result);
    }

    fn publish(&mut self, publisher: &Arc<Publisher>, state: Option<PublishedState>) {
        publisher.publish(state);
    }

    fn fetch(&mut self, leader: BrokerId, key: PartitionKey, fetch: Fetch) {
        self.env.fetches.submit(leader, key, fetch);
    }

    fn stop_fetching(&mut self, leader: BrokerId, key: PartitionKey) {
        self.env.fetches.forget(leader, key);
    }

    fn propose(&mut self, key: PartitionKey, proposal: LeaderProposal) {
        self.env.proposals.propose(key, proposal);
    }

    fn call(&mut self, key: PartitionKey, call: Call) {
        self.env.calls.send(call, CallOrigin::Partition(key));
    }

    fn start_round(&mut self, round: SyncRound) {
        self.round_started_at = Instant::now();
        self.syncer.send(round);
    }

    fn on_files_released(&mut self) {
        for done in self.closing.drain(..) {
            let _ = done.send(());
        }
    }

    fn observe_appends<T>(&mut self, step: impl FnOnce() -> T) -> T {
        let started = Instant::now();
        let outputs = step();
        self.env.metrics.observe_append(started.elapsed());
        outputs
    }

    fn on_reclaimed(&mut self, segments: usize, bytes: u64) {
        self.env.metrics.segments_deleted.inc_by(segments as u64);
        self.env.metrics.deleted_bytes.inc_by(bytes);
    }
}
