//! The parameters of a run. Each seed enables a different subset of faults and actions, because
//! one that is always on hides the bugs that appear only without it (swarm testing).

mod balance;
mod compaction;
mod disasters;
mod losses;
mod mirrors;
mod profile;
mod queues;
mod transactions;
mod transfers;

use clap::ValueEnum as _;
use headwater_core::limits::RESERVED_OFFSETS_MIN;

pub(super) use self::balance::{BALANCER_DELAY_MS, BalanceScenario};
pub(super) use self::compaction::CompactionScenario;
pub(super) use self::disasters::RECOVERY_POINT_MS;
pub use self::profile::Profile;
pub(super) use self::transactions::TransactionScenario;
pub(super) use self::transfers::TransferScenario;
use super::admin::{Action, CommandKind};
use super::faults::Fault;
use crate::rng::Rng;

/// Seeds that are multiples of this number use [`Scenario::with_churn`].
const CHURN_SEED_INTERVAL: u64 = 8;

/// One in this many seeds of [`Profile::Mixed`] has disasters.
const DISASTER_SEED_INTERVAL: u64 = 5;

#[derive(Clone, Debug)]
pub(super) struct Scenario {
    pub(super) broker_count: u64,
    pub(super) shard_count: usize,
    pub(super) sync_interval_min_ms: u64,
    pub(super) reserved_offsets_min: u64,
    pub(super) topic_count: u64,
    pub(super) replication_factor_max: u64,
    /// Chance per mille that a producer alternates between busy and idle phases.
    pub(super) idle_per_mille: u64,
    pub(super) idle_ms_max: u64,
    pub(super) batch_records_max: u64,
    /// Divides the topics' segment sizes, in place of the divisor that the tier has drawn.
    pub(super) segment_bytes_divisor: Option<u64>,
    /// Length of the phase with faults and administration.
    pub(super) duration_ms: u64,
    pub(super) faults: Vec<Fault>,
    /// `None` if each fault starts after the previous one has ended. Only then can the majority stay
    /// undisturbed for as long as the liveness checks need.
    pub(super) fault_interval_ms_max: Option<u64>,
    /// The shortest and the longest duration of a fault.
    pub(super) fault_duration_ms: (u64, u64),
    /// Whether changes of voters, leaders and ISRs, and a producer's last batch before a pause,
    /// trigger faults. Otherwise a fault rarely falls into the milliseconds that these take.
    pub(super) has_triggered_faults: bool,
    /// Chance that a change of a partition triggers a fault, if the scenario has such faults.
    pub(super) partition_fault_per_mille: u64,
    /// Chance that a partition's new leader triggers an action on that partition.
    pub(super) triggered_action_per_mille: u64,
    pub(super) actions: Vec<Action>,
    pub(super) action_interval_ms_max: u64,
    pub(super) messages: MessageFaults,
    /// Maximum deviation of a clock, in milliseconds per second.
    pub(super) clock_drift_max: u64,
    /// Maximum size of a replication response.
    pub(super) response_bytes_max: usize,
    pub(super) move_bytes_per_second: u64,
    /// Chance that a metadata step compacts the quorum's log, so that lagging brokers need snapshots.
    pub(super) compaction_per_mille: u64,
    /// Chance per mille that a client reaches only one broker, which forwards its requests.
    pub(super) proxied_per_mille: u64,
    /// A broker's memory for the batches that others forward to it.
    pub(super) forward_memory_bytes: usize,
    /// The flow-control window of a stream of forwarded batches.
    pub(super) forward_window_bytes: usize,
    pub(super) compaction: Option<CompactionScenario>,
    /// Whether consumers read from the nearest replica.
    pub(super) has_racks: bool,
    pub(super) transactions: Option<TransactionScenario>,
    /// Whether machines without a process, and half of the cuts, refuse connections. Otherwise they
    /// are silent, and every failover waits for a timeout.
    pub(super) has_refused_connections: bool,
    /// Whether only clients have faults.
    pub(super) is_healthy: bool,
    /// Whether all topics have the durability `replicated`.
    pub(super) has_only_unsynced_topics: bool,
    pub(super) has_disasters: bool,
    /// Whether clocks are far off for a while. All topics then expire by time only.
    pub(super) has_wrong_clocks: bool,
    pub(super) has_queues: bool,
    /// If set, a small limit for the coordinators' memory. The run then has one queue, and no
    /// groups or transactions.
    pub(super) queue_memory_bytes: Option<usize>,
    pub(super) transfers: Option<TransferScenario>,
    /// If set, the budget of each data directory. The operating system then refuses descriptors too.
    pub(super) descriptors_max: Option<usize>,
    pub(super) balance: Option<BalanceScenario>,
}

/// Chances per mille.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MessageFaults {
    pub(super) lost: u64,
    pub(super) duplicated: u64,
    pub(super) delayed: u64,
}

impl Scenario {
    pub(super) fn for_seed(profile: Profile, seed: u64, rng: &mut Rng) -> Scenario {
        let (mut scenario, mut extra) = (Scenario::generate(rng), Rng::new(seed.reverse_bits()));
        scenario.sync_interval_min_ms = *Rng::new(seed.swap_bytes()).choose(&[0, 0, 0, 0, 5]);
        scenario.reserved_offsets_min =
            *Rng::new(seed.rotate_left(8)).choose(&[4, 64, RESERVED_OFFSETS_MIN]);
        let is_mixed = profile == Profile::Mixed;
        scenario.has_racks = is_mixed;
        scenario.has_queues = is_mixed || profile == Profile::Queues;
        if profile == Profile::Descriptors {
            scenario.descriptors_max = Some(*extra.choose(&[2, 4, 8, 1_000]));
        }
        if profile == Profile::Queues {
            return scenario.with_queues(seed, &mut extra);
        }
        if profile == Profile::Balance {
            return scenario.with_balancer(seed, &mut extra);
        }
        if profile == Profile::Clocks {
            return scenario.with_wrong_clocks(&mut extra);
        }
        if profile == Profile::Losses {
            return scenario.with_repeated_losses(seed, &mut extra);
        }
        if profile == Profile::Transfers {
            return scenario.with_transfers(seed, &mut extra);
        }
        if profile == Profile::Mirrors {
            return scenario.with_mirror(seed, &mut extra);
        }
        if profile == Profile::Disasters
            || (is_mixed && seed.is_multiple_of(DISASTER_SEED_INTERVAL))
        {
            return scenario.with_disasters(profile, seed, &mut extra);
        }
        scenario.has_refused_connections = seed % 3 != 1;
        if seed.is_multiple_of(CHURN_SEED_INTERVAL) {
            scenario = scenario.with_churn(&mut extra);
        }
        if matches!(profile, Profile::Replication | Profile::Tier) {
            return scenario;
        }
        if matches!(seed % 4, 1 | 2) {
            scenario = scenario.with_unstable_replicas(&mut extra);
        }
        if profile != Profile::Transactions || extra.below(2) == 0 {
            scenario = scenario.with_compaction(&mut extra);
        }
        if profile == Profile::Compaction {
            scenario.has_racks = extra.below(2) == 0;
            return scenario;
        }
        scenario.with_transactions(seed, &mut extra)
    }

    /// Returns the rack of the broker or consumer with this number, or an empty string.
    pub(super) fn rack(&self, number: usize) -> String {
        if self.has_racks {
            format!("zone-{}", number % 3)
        } else {
            String::new()
        }
    }

    /// Concentrates the run on one topic with tiny segments, whose leaders and replicas change
    /// several times while a broker is away. With the usual parameters, an uncommitted tail rarely
    /// spans segments, and a returning replica rarely meets a leader that joined after it left.
    fn with_churn(self, rng: &mut Rng) -> Scenario {
        let commands = [
            CommandKind::MoveReplicas,
            CommandKind::ReassignPartitions,
            CommandKind::ElectLeaders,
        ];
        Scenario {
            broker_count: 4,
            topic_count: 1,
            replication_factor_max: 3,
            idle_per_mille: 1_000,
            idle_ms_max: 15_000,
            batch_records_max: 1,
            segment_bytes_divisor: Some(512),
            faults: vec![Fault::Isolation],
            fault_interval_ms_max: Some(*rng.choose(&[10_000, 15_000])),
            fault_duration_ms: (5_000, 20_000),
            has_triggered_faults: false,
            actions: commands.map(Action::Command).to_vec(),
            action_interval_ms_max: 1_000,
            ..self
        }
    }

    /// Leaves out everything but time that could delete a record, so that each deletion shows what
    /// a broker has taken for the record's age.
    fn with_wrong_clocks(self, rng: &mut Rng) -> Scenario {
        let mut faults = vec![Fault::Kill, Fault::CleanShutdown, Fault::Isolation];
        faults.retain(|_| rng.below(2) == 0);
        // This fault is not injected here. The checks that rely on the brokers' clocks look for it.
        faults.push(Fault::ClockJump);
        Scenario {
            has_wrong_clocks: true,
            broker_count: *rng.choose(&[1, 3, 3]),
            duration_ms: 20_000,
            faults,
            fault_interval_ms_max: Some(15_000),
            fault_duration_ms: (500, 3_000),
            has_triggered_faults: false,
            actions: Vec::new(),
            clock_drift_max: 0,
            ..self
        }
    }

    fn generate(rng: &mut Rng) -> Scenario {
        let fault_share = *rng.choose(&[100, 200, 400, 700]);
        let mut faults = Fault::value_variants().to_vec();
        faults.retain(|fault| fault.is_injected() && rng.per_mille(fault_share));
        let action_share = *rng.choose(&[100, 200, 400, 700]);
        let mut actions = Action::all();
        actions.retain(|action| rng.per_mille(action_share * action.weight() / 3));
        let weighted = |action: Action| std::iter::repeat_n(action, action.weight() as usize);
        let actions = actions.into_iter().flat_map(weighted).collect();
        let mut rate = |max: u64| rng.below(2) * rng.below(max + 1);
        let messages = MessageFaults {
            lost: rate(30),
            duplicated: rate(30),
            delayed: rate(50),
        };
        let has_long_faults = rng.below(4) == 0;
        Scenario {
            broker_count: *rng.choose(&[1, 2, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7]),
            shard_count: rng.within(1, 2) as usize,
            sync_interval_min_ms: 0,
            reserved_offsets_min: RESERVED_OFFSETS_MIN,
            topic_count: rng.within(1, 3),
            replication_factor_max: *rng.choose(&[2, 2, 3, 3, 3, 5]),
            idle_per_mille: *rng.choose(&[0, 300, 1_000]),
            idle_ms_max: 60_000,
            batch_records_max: 8,
            segment_bytes_divisor: None,
            duration_ms: rng.within(50_000, 90_000),
            faults,
            fault_interval_ms_max: (!has_long_faults)
                .then(|| *rng.choose(&[3_000, 6_000, 15_000, 40_000])),
            fault_duration_ms: if has_long_faults {
                (28_000, 35_000)
            } else {
                (500, *rng.choose(&[5_000, 15_000]))
            },
            has_triggered_faults: !has_long_faults && rng.below(3) > 0,
            partition_fault_per_mille: *rng.choose(&[10, 10, 100]),
            triggered_action_per_mille: *rng.choose(&[0, 300, 800]),
            actions,
            action_interval_ms_max: *rng.choose(&[1_000, 3_000, 8_000]),
            messages,
            clock_drift_max: *rng.choose(&[0, 10, 50]),
            response_bytes_max: *rng.choose(&[1_000, 4_000, 64_000]),
            move_bytes_per_second: *rng.choose(&[30_000, 100 << 20]),
            compaction_per_mille: *rng.choose(&[0, 2, 20]),
            proxied_per_mille: *rng.choose(&[0, 300, 700]),
            forward_memory_bytes: *rng.choose(&[1_000, 4_000, 1 << 20]),
            forward_window_bytes: *rng.choose(&[50, 500, 1 << 20]),
            compaction: None,
            has_racks: false,
            transactions: None,
            has_refused_connections: false,
            is_healthy: false,
            has_only_unsynced_topics: false,
            has_disasters: false,
            has_wrong_clocks: false,
            has_queues: false,
            queue_memory_bytes: None,
            transfers: None,
            descriptors_max: None,
            balance: None,
        }
    }
}
