//! The thread that runs a shard's [`Syncer`], so that replica steps never wait for the disk.

use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use headwater_core::limits::SYNC_THREADS_PER_ROUND_MAX;
use headwater_core::node::{Executor, Session, SyncRound, Syncer};
use headwater_log::{Checkpoint, LogError};

use super::message::{Message, ShardMailbox};
use crate::runtime::clock::Clock;
use crate::runtime::limits::{CHECKPOINT_SYNCS_PER_THREAD, FULL_RETRY_INTERVAL};
use crate::runtime::metrics::Metrics;
use crate::runtime::priority::Priority;
use crate::storage::calls::CallQueue;
use crate::storage::data_dir::{FailOnPanicGuard, Storage};
use crate::storage::replication::{FetchQueues, SharedProposals};

/// State shared by all shards and their syncers.
pub struct ShardEnv {
    pub storage: Arc<Storage>,
    pub metrics: Metrics,
    pub clock: Clock,
    pub priority: Arc<Priority>,
    /// Interval at which segment roll, retention and background sync are checked.
    pub retention_interval: Duration,
    pub sync_interval_min: Duration,
    /// Queue for the fetches of local followers.
    pub fetches: Arc<FetchQueues>,
    /// Queue for the ISR changes that local leaders propose.
    pub proposals: Arc<SharedProposals>,
    pub calls: Arc<CallQueue>,
    /// The broker's session with the metadata quorum.
    pub session: Session,
}

/// The sender to a syncer.
pub struct SyncerMailbox(mpsc::Sender<SyncRound>);

impl SyncerMailbox {
    /// Sends a round. Its result arrives in the shard's mailbox.
    pub fn send(&self, round: SyncRound) {
        drop(self.0.send(round));
    }
}

/// Starts the syncer's thread. When its mailbox is dropped, it syncs its marks and exits.
pub fn start(
    index: usize,
    env: Arc<ShardEnv>,
    shard: ShardMailbox,
) -> std::io::Result<SyncerMailbox> {
    let (sender, mailbox) = mpsc::channel();
    let syncer = SyncerThread {
        syncer: Syncer::new(index, env.storage.clone(), env.clock.now().monotonic_ms),
        index,
        env,
        shard,
    };
    thread::Builder::new()
        .name(format!("sync-{index}"))
        .spawn(move || {
            let _guard = FailOnPanicGuard(syncer.env.storage.clone());
            syncer.run(&mailbox);
        })?;
    Ok(SyncerMailbox(sender))
}

/// Runs syncs in parallel on scoped threads.
struct Threads;

impl Executor for Threads {
    fn join<A, B: Send>(first: impl FnOnce() -> A, second: impl FnOnce() -> B + Send) -> (A, B) {
        thread::scope(|scope| {
            let second = scope.spawn(second);
            (first(), second.join().expect("a sync does not panic"))
        })
    }
}

struct SyncerThread {
    syncer: Syncer<Threads>,
    index: usize,
    env: Arc<ShardEnv>,
    shard: ShardMailbox,
}

impl SyncerThread {
    fn run(mut self, mailbox: &mpsc::Receiver<SyncRound>) {
        let storage = self.env.storage.clone();
        loop {
            let idle = Duration::from_millis(self.syncer.idle_timeout_ms());
            let outcome = match mailbox.recv_timeout(idle) {
                Ok(round) => self.run_round(round),
                Err(mpsc::RecvTimeoutError::Timeout) => self.syncer.flush_marks(),
                Err(mpsc::RecvTimeoutError::Disconnected) => break,
            };
            if let Err(error) = outcome.and_then(|()| self.checkpoint_if_due()) {
                return storage.fail(&error);
            }
        }
        if !storage.has_failed()
            && let Err(error) = storage.env().marks.sync(self.index)
        {
            storage.fail(&error);
        }
    }

    fn run_round(&mut self, round: SyncRound) -> Result<(), LogError> {
        let started = Instant::now();
        let Some(done) = self.syncer.run_round(round)? else {
            return Ok(());
        };
        if !done.deferred.is_empty() {
            thread::sleep(FULL_RETRY_INTERVAL);
        }
        let synced = done.synced.clone();
        let elapsed = started.elapsed();
        self.env.metrics.observe_sync(elapsed, synced.len());
        self.env.priority.note_sync(elapsed);
        self.shard.step_or_send(vec![Message::RoundDone(done)]);
        self.syncer.write_marks(&synced)
    }

    /// Starts a journal checkpoint on its own thread, if one is due.
    fn checkpoint_if_due(&mut self) -> Result<(), LogError> {
        let now_ms = self.env.clock.now().monotonic_ms;
        let Some(checkpoint) = self.syncer.begin_checkpoint(now_ms) else {
            return Ok(());
        };
        let env = self.env.clone();
        thread::Builder::new()
            .name(format!("checkpoint-{}", self.index))
            .spawn(move || {
                let _guard = FailOnPanicGuard(env.storage.clone());
                if let Err(error) = run_checkpoint(&env, checkpoint) {
                    env.storage.fail(&error);
                }
            })
            .map(drop)
            .map_err(|_| LogError::Failed)
    }
}

/// Runs a journal checkpoint. It uses several threads only if there are many segments. No request
/// waits for a checkpoint, and sequential syncs leave the disk free for the journal syncs that
/// producers do wait for.
fn run_checkpoint(env: &ShardEnv, checkpoint: Checkpoint) -> Result<(), LogError> {
    let parts = checkpoint
        .segment_count()
        .div_ceil(CHECKPOINT_SYNCS_PER_THREAD)
        .min(SYNC_THREADS_PER_ROUND_MAX);
    thread::scope(|scope| {
        let checkpoint = &checkpoint;
        let threads: Vec<_> = (0..parts)
            .map(|part| scope.spawn(move || checkpoint.sync(part, parts)))
            .collect();
        threads
            .into_iter()
            .try_for_each(|thread| thread.join().expect("a sync does not panic"))
    })?;
    checkpoint.finish(&env.storage.env().marks)
}
