//! One broker: a real replica on a simulated disk, and the I/O that its steps request.

use std::sync::Arc;

use headwater_core::ids::Peer;
use headwater_core::limits::REPLICA_LAG_MS_MAX;
use headwater_core::metadata::ClockRepair;
use headwater_core::metadata::{Durability, ReplicaHealth};
use headwater_core::node::{FetchResponse, LeaderProposal};
use headwater_core::replica::{
    Acks, Append, DuplicateMatch, Fetch, Input, Origin, Outcome, Output, PipelinePosition, Replica,
    ReplicaConfig,
};
use headwater_core::step::{StepContext, Ticket};
use headwater_log::sim::{SimDisk, Survival};
use headwater_log::{
    FileCache, Journal, JournalLimits, Log, LogConfig, LogEnv, MarkStore, Now, StartJob,
    TopicDisposition, Trash,
};
use headwater_record::Offset;

use super::interned::Interned;
use super::metadata::{KEY, View};
use super::records::{RecordId, WALL_MS};

const NO_DISK_FAULTS: &str = "the disk has no faults";

/// An input to a broker. A broker's state is a function of its events.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum Event {
    Reconcile(Interned<View>),
    /// The view contains the new registration.
    Restart(Crash, Interned<View>),
    Append(RecordId),
    DeleteRecords(Offset),
    Fetch(Peer, Fetch),
    Response(Interned<FetchResponse>),
    Sync,
    Tick,
    /// Ticks before and after the time for which a follower may lag.
    Timeout,
    Damage,
    Delete,
    ReopenEmpty,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Crash {
    /// The page cache survives.
    Kill,
    /// All unsynced writes are lost.
    PowerLoss,
    /// The log is lost, and the broker reports that when it registers.
    LogLoss,
}

/// The outputs of an event that leave the broker.
#[derive(Default)]
pub(super) struct Effects {
    pub(super) proposals: Vec<LeaderProposal>,
    pub(super) acknowledged: Vec<(Offset, RecordId)>,
    /// The log start of a successful deletion, or zero.
    pub(super) deleted_before: Offset,
}

/// The settings that are constant during a search.
#[derive(Clone, Copy)]
pub(super) struct Settings {
    pub(super) durability: Durability,
    pub(super) has_tier: bool,
    /// Syncs wait for [`Event::Sync`]. Otherwise every event ends with a sync.
    pub(super) defers_syncs: bool,
    /// Before a leader appends, it must reserve the offsets in the metadata. It reserves at least
    /// this many offsets more than the waiting append needs.
    pub(super) reserved_offsets_min: u64,
}

pub(super) struct Broker {
    settings: Settings,
    disk: SimDisk,
    env: LogEnv,
    trash: Trash,
    pub(super) view: Interned<View>,
    pub(super) replica: Option<Replica>,
    pub(super) health: ReplicaHealth,
    /// This follower's current fetch.
    pub(super) fetch: Option<Fetch>,
    /// Sorted by broker.
    pub(super) last_fetches: Vec<(Peer, Fetch)>,
    pub(super) start_jobs: Vec<StartJob>,
    /// Advances only in [`Event::Timeout`].
    pub(super) now_ms: u64,
    effects: Effects,
}

impl Broker {
    pub(super) fn new(settings: Settings, view: Interned<View>) -> Broker {
        Broker::start(settings, SimDisk::new(0), view)
    }

    fn start(settings: Settings, disk: SimDisk, view: Interned<View>) -> Broker {
        let shared = Arc::new(disk.clone());
        let marks = Arc::new(MarkStore::open(shared.clone(), 1).expect(NO_DISK_FAULTS));
        let journal = Journal::open(shared.clone(), &marks, 1, JournalLimits::SMALL, 1);
        let env = LogEnv {
            disk: shared,
            marks,
            journal: Arc::new(journal.expect(NO_DISK_FAULTS).0),
            files: Arc::new(FileCache::new(16)),
        };
        let (trash, _) =
            Trash::open(env.clone(), |_| TopicDisposition::Keep).expect(NO_DISK_FAULTS);
        let has_log = !trash.stored_replicas().expect(NO_DISK_FAULTS).is_empty();
        let mut broker = Broker {
            settings,
            disk,
            env,
            trash,
            view,
            replica: None,
            health: ReplicaHealth::Healthy,
            fetch: None,
            last_fetches: Vec::new(),
            start_jobs: Vec::new(),
            now_ms: 0,
            effects: Effects::default(),
        };
        if has_log || broker.view.is_replica {
            broker.open();
        }
        broker
    }

    pub(super) fn apply(&mut self, event: &Event) -> Effects {
        match event {
            Event::Reconcile(view) => self.reconcile(view.clone()),
            Event::Restart(crash, view) => self.restart(*crash, view.clone()),
            Event::Append(record) => self.step(vec![Input::Append(Append {
                ticket: Ticket(record.0.into()),
                batch: record.batch(),
                acks: Acks::All,
                expected_offset: None,
                origin: Origin::Local,
                order: None,
                duplicate_match: DuplicateMatch::SameBytes,
                pipeline: PipelinePosition::Unknown,
                transaction: None,
            })]),
            Event::DeleteRecords(before) => self.step(vec![Input::DeleteRecords {
                ticket: Ticket(before.get()),
                before: Some(*before),
            }]),
            Event::Fetch(follower, fetch) => self.receive_fetch(*follower, *fetch),
            Event::Response(response) => {
                let input = FetchResponse::clone(response).into_input();
                self.step(vec![input.expect("the batches are intact")]);
            }
            Event::Sync => self.sync(),
            Event::Tick => self.step(vec![Input::Tick]),
            Event::Timeout => {
                self.step(vec![Input::Tick]);
                self.now_ms += REPLICA_LAG_MS_MAX + 1;
                self.step(vec![Input::Tick]);
            }
            Event::Damage => self.health = ReplicaHealth::Damaged,
            Event::Delete => self.delete(),
            Event::ReopenEmpty => {
                self.delete();
                self.open();
            }
        }
        while !self.settings.defers_syncs && self.has_unsynced_writes() {
            self.sync();
        }
        // The simulated disk writes pages back at random, which would make unsynced marks depend
        // on the path to a state.
        self.env.marks.sync(0).expect(NO_DISK_FAULTS);
        std::mem::take(&mut self.effects)
    }

    pub(super) fn has_unsynced_writes(&self) -> bool {
        let is_unsynced = |it: &Replica| it.log().synced_end() < it.log().end();
        !self.start_jobs.is_empty() || self.replica.as_ref().is_some_and(is_unsynced)
    }

    fn restart(&mut self, crash: Crash, view: Interned<View>) {
        let (disk, health) = match crash {
            Crash::Kill => (self.disk.snapshot(), self.health),
            Crash::PowerLoss => (self.disk.crash(Survival::Nothing), self.health),
            Crash::LogLoss => (SimDisk::new(0), ReplicaHealth::Healthy),
        };
        *self = Broker::start(self.settings, disk, view);
        self.health = health;
    }

    fn open(&mut self) {
        let config = self.config();
        let opened = Log::open(&self.env, KEY, config.log.clone(), self.now(), false);
        let (log, report) = opened.expect(NO_DISK_FAULTS);
        assert!(
            report.damaged.is_empty(),
            "recovery found damage: {report:?}"
        );
        self.replica = Some(Replica::new(log, config));
        let inputs = self.tier_input().into_iter();
        self.step(inputs.chain([self.view.role.clone().into()]).collect());
    }

    fn delete(&mut self) {
        (self.replica, self.fetch, self.health) = (None, None, ReplicaHealth::Healthy);
        self.last_fetches.clear();
        self.start_jobs.clear();
        self.trash.delete_replica(KEY).expect(NO_DISK_FAULTS);
        while self.trash.step(usize::MAX).expect(NO_DISK_FAULTS).has_more {}
    }

    /// Passes on settings, the tier head and the role, in the reconciler's order.
    fn reconcile(&mut self, view: Interned<View>) {
        let previous = std::mem::replace(&mut self.view, view);
        if self.replica.is_none() {
            if self.view.is_replica {
                self.open();
            }
            return;
        }
        if previous.min_in_sync < self.view.min_in_sync {
            self.step(vec![Input::Configure(self.config())]);
        }
        if previous.tier != self.view.tier {
            self.step(self.tier_input().into_iter().collect());
        }
        if !previous.role.is_equivalent(&self.view.role) {
            self.fetch = None;
            let mut inputs = vec![self.view.role.clone().into()];
            let fetches = self.last_fetches.iter();
            inputs
                .extend(fetches.map(|&(follower, fetch)| Input::FetchReceived { follower, fetch }));
            self.step(inputs);
        }
        if previous.min_in_sync > self.view.min_in_sync {
            self.step(vec![Input::Configure(self.config())]);
        }
    }

    fn receive_fetch(&mut self, follower: Peer, fetch: Fetch) {
        if self.replica.is_some() {
            self.last_fetches
                .retain(|(peer, _)| peer.broker != follower.broker);
            self.last_fetches.push((follower, fetch));
            self.last_fetches.sort_by_key(|(peer, _)| *peer);
            self.step(vec![Input::FetchReceived { follower, fetch }]);
        }
    }

    fn sync(&mut self) {
        let mut inputs = Vec::new();
        for job in self.start_jobs.drain(..) {
            job.run().expect(NO_DISK_FAULTS);
            inputs.push(Input::StartMoved(job.log_start));
        }
        if let Some(job) = self.replica.as_mut().and_then(Replica::take_sync_job) {
            job.run().expect(NO_DISK_FAULTS);
            self.env
                .marks
                .write(0, &[(KEY, job.end)])
                .expect(NO_DISK_FAULTS);
            inputs.push(Input::Synced(job.end));
        }
        self.step(inputs);
    }

    /// Steps the replica. Truncations and writes of the epochs file complete immediately.
    fn step(&mut self, inputs: Vec<Input>) {
        let context = StepContext {
            now: self.now(),
            storage_full: false,
            wall_clock_suspect: false,
            clock_repair: ClockRepair::NONE,
            // A lease that never expires is the worst case: `acks=all` must be safe without one.
            lease_expired: false,
            within_lease_grace_period: true,
        };
        let Some(replica) = &mut self.replica else {
            return;
        };
        let mut next_steps = Vec::new();
        for output in replica.step(&context, inputs) {
            match output {
                Output::Complete(ticket, Ok(Outcome::Appended { appended, .. })) => {
                    let record = RecordId(ticket.0 as u8);
                    self.effects
                        .acknowledged
                        .push((appended.base_offset, record));
                }
                Output::Complete(ticket, Ok(Outcome::StartMoved(_))) => {
                    self.effects.deleted_before = Offset::new(ticket.0);
                }
                Output::StartEpoch(job) => {
                    job.run().expect(NO_DISK_FAULTS);
                    next_steps.push(vec![Input::EpochStarted(job.epoch)]);
                }
                Output::NeedTruncate => {
                    replica.truncate().expect(NO_DISK_FAULTS);
                    next_steps.push(Vec::new());
                }
                Output::NeedReclaim => while replica.reclaim(8).expect(NO_DISK_FAULTS) {},
                Output::MoveStart(job) => self.start_jobs.push(job),
                Output::Fetch(fetch) => self.fetch = Some(fetch),
                Output::AlterIsr(proposal) => {
                    self.effects.proposals.push(LeaderProposal::Isr(proposal))
                }
                Output::Reserve(reservation) => self
                    .effects
                    .proposals
                    .push(LeaderProposal::Offsets(reservation)),
                Output::StorageFailed(error) => panic!("storage failed: {error}"),
                Output::Call(_) | Output::Complete(_, Ok(Outcome::Marked { .. })) => {
                    unreachable!("the model has no transactions")
                }
                Output::Complete(_, Err(_)) | Output::NeedSync | Output::Publish => {}
            }
        }
        next_steps.into_iter().for_each(|inputs| self.step(inputs));
    }

    pub(super) fn now(&self) -> Now {
        Now {
            monotonic_ms: self.now_ms,
            wall_ms: WALL_MS,
        }
    }

    fn tier_input(&self) -> Option<Input> {
        self.view.tier.map(|head| Input::Tiered {
            start: head.start,
            end: head.end,
            eager_local_deletion: false,
            first_dirty_offset: Offset::ZERO,
        })
    }

    fn config(&self) -> ReplicaConfig {
        let has_tier = self.settings.has_tier;
        ReplicaConfig {
            durability: self.settings.durability,
            message_bytes_max: 1 << 20,
            stamps_append_time: false,
            read_only: None,
            timestamp_ahead_ms_max: 0,
            timestamp_age_ms_max: None,
            min_in_sync: self.view.min_in_sync,
            background_sync_ms: u64::MAX,
            uses_reserve: false,
            starts_at_snapshot: false,
            reserved_offsets_min: self.settings.reserved_offsets_min,
            has_recovery_point: false,
            tiering: has_tier,
            local_retention_ms: None,
            local_retention_bytes: Some(0),
            log: LogConfig {
                // With a tier, each append seals the previous record.
                segment_bytes: if has_tier { 1 } else { 1 << 20 },
                segment_ms: u64::MAX,
                retention_ms: None,
                retention_bytes: None,
                index_interval_bytes: 4096,
                producers_max: 1,
                producer_share: None,
                compaction: None,
            },
        }
    }
}
