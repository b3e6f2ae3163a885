//! Runs the [`Compactor`] on its own thread, and turns its results into findings and metrics.

use std::io;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

use headwater_core::compaction::{CompactionBudget, Compactor, CompactorHost, CompactorOutput};
use headwater_core::ids::TopicId;
use headwater_core::node::PublishedState;
use headwater_core::replica::{Input, Obstacle};
use headwater_core::scrub::LocalReplicas;
use headwater_log::compact::{Pass, PassRequest};
use headwater_log::{Now, PartitionKey};
use tokio::runtime::Handle;

use crate::peer::ImageSource;
use crate::runtime::clock::Clock;
use crate::runtime::findings::{Finding, FindingReason, Findings};
use crate::runtime::metrics::LocationMetrics;
use crate::runtime::priority::Priority;
use crate::storage::data_dir::Storage;
use crate::storage::partition::message::Message;
use crate::storage::partition::registry::Registry;

pub(crate) struct CompactionParts {
    pub(crate) storage: Arc<Storage>,
    pub(crate) budget: CompactionBudget,
    pub(crate) check_interval_ms: u64,
    pub(crate) registry: Arc<Registry>,
    pub(crate) image: ImageSource,
    pub(crate) clock: Clock,
    pub(crate) priority: Arc<Priority>,
    pub(crate) findings: Findings,
    pub(crate) metrics: LocationMetrics,
}

/// Starts compaction, which runs until the returned future is dropped. The thread is not joined:
/// closing a log waits for its pass to leave the directory.
pub(crate) fn start(parts: CompactionParts) -> io::Result<impl Future<Output = ()> + Send> {
    let compactor = Compactor::new(parts.storage, parts.budget, parts.check_interval_ms);
    let driver = Driver {
        registry: parts.registry,
        runtime: Handle::current(),
        image: parts.image,
        clock: parts.clock,
        priority: parts.priority,
        findings: parts.findings,
        raised: Vec::new(),
        metrics: parts.metrics,
    };
    let (running, stopped) = mpsc::channel();
    let thread = std::thread::Builder::new().name("compaction".to_owned());
    thread.spawn(move || driver.run(compactor, &stopped))?;
    Ok(async move {
        let _running = running;
        std::future::pending().await
    })
}

struct Driver {
    registry: Arc<Registry>,
    runtime: Handle,
    image: ImageSource,
    clock: Clock,
    priority: Arc<Priority>,
    findings: Findings,
    /// The findings of the last round.
    raised: Vec<Finding>,
    metrics: LocationMetrics,
}

impl CompactorHost for Driver {
    fn keys(&self) -> Vec<PartitionKey> {
        self.registry.keys()
    }

    fn published(&self, key: PartitionKey) -> Option<Arc<PublishedState>> {
        self.registry.get(key)?.published()
    }

    fn start_pass(&mut self, key: PartitionKey, request: PassRequest, now: Now) -> Option<Pass> {
        let handle = self.registry.get(key)?;
        self.runtime.block_on(handle.start_pass(request, now))
    }

    fn send(&mut self, key: PartitionKey, input: Input) {
        self.registry.shard_of(key).send(Message::Input(key, input));
    }

    fn is_wall_clock_suspect(&self) -> bool {
        self.clock.is_suspect()
    }

    fn secret(&mut self) -> u128 {
        rand::random()
    }
}

impl Driver {
    fn run(mut self, mut compactor: Compactor, stopped: &Receiver<()>) {
        lower_priority();
        let mut pause = Duration::ZERO;
        loop {
            let now_ms = self.clock.now().monotonic_ms;
            let wait = Duration::from_millis(compactor.next_step_ms().saturating_sub(now_ms));
            if stopped.recv_timeout(wait.max(pause)) != Err(RecvTimeoutError::Timeout) {
                return;
            }
            let output = compactor.step(self.clock.now(), &mut self);
            pause = self
                .priority
                .charge(output.read_bytes + output.written_bytes);
            self.report(output);
        }
    }

    fn report(&mut self, output: CompactorOutput) {
        self.metrics.read_bytes.inc_by(output.read_bytes);
        self.metrics.written_bytes.inc_by(output.written_bytes);
        if let Some((key, result, duration_ms)) = output.completed {
            self.metrics.passes.inc();
            self.metrics.removed_records.inc_by(result.removed_records);
            let partition = self.partition_name(key);
            tracing::debug!(
                partition,
                ?result,
                duration_ms,
                "completed a pass of compaction"
            );
        }
        let Some(round) = output.round else {
            return;
        };
        let dirty_bytes = i64::try_from(round.dirty_bytes).unwrap_or(i64::MAX);
        self.metrics.dirty_bytes.set(dirty_bytes);
        let obstacles = round.obstacles.iter();
        let findings =
            obstacles.filter_map(|(key, it)| Some(finding(self.partition_name(*key)?, it)));
        let findings: Vec<Finding> = findings.collect();
        self.findings
            .resolve(|it| self.raised.contains(it) && !findings.contains(it));
        for finding in &findings {
            self.findings.add(finding.clone());
        }
        self.raised = findings;
    }

    fn partition_name(&self, key: PartitionKey) -> Option<String> {
        let image = (self.image)();
        let topic = image.topic_by_id(TopicId(key.topic))?;
        Some(format!("{}/{}", topic.name, key.index))
    }
}

fn finding(partition: String, obstacle: &Obstacle) -> Finding {
    let (message, remedy) = match obstacle {
        Obstacle::ReplicasBehind(brokers) => {
            let brokers: Vec<String> = brokers.iter().map(|id| format!("broker {id}")).collect();
            let brokers = brokers.join(" and ");
            (
                format!("old tombstones stay until the replica on {brokers} has compacted them"),
                "bring the replica back in sync, or move the partition off that broker",
            )
        }
        Obstacle::TierHoldsRecords => (
            "old tombstones stay, because tiering is off and the tier still holds earlier records"
                .to_owned(),
            "turn the topic's tiering on again",
        ),
        Obstacle::Unreadable(offset) => (
            format!(
                "the batch at offset {offset} is damaged, malformed or too large to decompress, so \
                 it and all later tombstones stay"
            ),
            "repair the replica if it is damaged; otherwise raise the broker's memory limit. \
             Deleting the records up to the end of that batch also deletes the keys that have no \
             later record",
        ),
        Obstacle::Failed(error) => (
            format!("the last pass failed: {error}"),
            "check the disk and its free space; the pass is repeated",
        ),
    };
    Finding::new(FindingReason::CompactionStuck, partition, message).with_remedy(remedy)
}

/// Lets requests take the processor first. Only on Linux is the priority that of one thread.
fn lower_priority() {
    const NICENESS: i32 = 10;
    if cfg!(target_os = "linux")
        && let Err(error) = rustix::process::nice(NICENESS)
    {
        tracing::debug!(%error, "compaction keeps the normal priority");
    }
}
