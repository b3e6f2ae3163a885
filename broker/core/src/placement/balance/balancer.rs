//! Continuous balancing: decides when to start, and moves replicas in bounded rounds.

use std::collections::BTreeMap;
use std::fmt;

use headwater_log::Now;

use super::planner::{Budget, Goal, Planner, has_only_a_full_disk};
use super::{BalancePolicy, Imbalance, Loads, UnknownLoad};
use crate::ids::BrokerId;
use crate::limits::MOVES_PER_COMMAND_MAX;
use crate::metadata::{Broker, Command, Image, MoveReplicas, ReplicaMove};

/// The pace of continuous balancing. `MoveThrottle` limits the rate of the copies.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BalancerConfig {
    /// An imbalance must last this long, without a pause, before anything moves.
    pub delay_ms: u64,
    /// Maximum replicas that one round copies.
    pub moves_max: usize,
    /// Maximum bytes that one round copies. A single move or swap that exceeds a limit gets a round
    /// of its own.
    pub bytes_max: u64,
}

impl Default for BalancerConfig {
    fn default() -> BalancerConfig {
        BalancerConfig {
            delay_ms: 300_000,
            moves_max: 32,
            bytes_max: 10 << 30,
        }
    }
}

/// The outcome of the latest tick.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BalancerStatus {
    /// There has been no tick yet.
    Starting,
    Balanced,
    /// A broker's disk use is above the threshold, and no move would help. See [`Imbalance`].
    Constrained,
    /// An imbalance has not yet lasted for [`BalancerConfig::delay_ms`].
    Observing,
    Moving,
    Paused(Pause),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Pause {
    /// A broker with replicas is down, drained, leaving, impaired or about to stop.
    BrokerUnavailable(BrokerId),
    /// The live brokers run different versions.
    Upgrading,
    /// Moves that this balancer did not start are in progress.
    OtherMoves,
    LoadUnknown(BrokerId),
}

/// Runs on the quorum's leader. It stores nothing: a successor waits for the running moves, and
/// then observes the cluster for itself.
#[derive(Debug)]
pub struct Balancer {
    config: BalancerConfig,
    /// The goals that are not met.
    phases: BTreeMap<Goal, Phase>,
    /// The moves of the latest round.
    round: Vec<ReplicaMove>,
    status: BalancerStatus,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Phase {
    Observing {
        since_ms: u64,
    },
    /// Lasts until the brokers are within the tolerance, which is narrower than the threshold.
    Balancing,
}

impl Balancer {
    pub fn new(config: BalancerConfig) -> Balancer {
        Balancer {
            config,
            phases: BTreeMap::new(),
            round: Vec::new(),
            status: BalancerStatus::Starting,
        }
    }

    pub fn status(&self) -> BalancerStatus {
        self.status
    }

    /// Returns the command that starts the next round or cancels a part of it, if one is due.
    /// `image` must be current, and `loads` must be based on it.
    ///
    /// The caller proposes the command once, and does not retry it. Each round is planned from the
    /// image, so the next tick makes up for a command that was lost or rejected.
    pub fn tick(
        &mut self,
        image: &Image,
        loads: Result<&Loads, &UnknownLoad>,
        policy: &BalancePolicy,
        now: Now,
    ) -> Option<Command> {
        match self.next_round(image, loads, policy, now) {
            Ok(moves) => moves.map(|moves| Command::MoveReplicas(MoveReplicas { moves })),
            Err(pause) => {
                self.phases.clear();
                self.status = BalancerStatus::Paused(pause);
                None
            }
        }
    }

    fn next_round(
        &mut self,
        image: &Image,
        loads: Result<&Loads, &UnknownLoad>,
        policy: &BalancePolicy,
        now: Now,
    ) -> Result<Option<Vec<ReplicaMove>>, Pause> {
        let cancellations = self.cancel_moves_to_full_disks(image);
        if !cancellations.is_empty() {
            return Ok(Some(cancellations));
        }
        check_brokers(image, now)?;
        if self.is_round_running(image)? {
            self.status = BalancerStatus::Moving;
            return Ok(None);
        }
        // A move that has missed its target was probably stopped by an administrator. Start the delay
        // again, so that there is time to act before the same move is planned.
        let has_missed = |it: &ReplicaMove| {
            let partition = image.partition(it.partition);
            partition.is_some_and(|partition| partition.replicas != it.replicas)
        };
        if std::mem::take(&mut self.round).iter().any(has_missed) {
            self.phases.clear();
        }
        let loads = loads.map_err(|it| Pause::LoadUnknown(it.broker))?;
        let budget = Budget {
            moves: self.config.moves_max,
            bytes: self.config.bytes_max,
        };
        let mut planner = Planner::new(image, loads, policy, budget);
        self.observe(&planner, now.monotonic_ms);
        for goal in Goal::ALL {
            if self.phases.get(&goal) != Some(&Phase::Balancing) {
                continue;
            }
            planner.pursue(goal, policy.tolerance());
            if !planner.has_changes() {
                self.phases.remove(&goal);
                continue;
            }
            if goal.moves_replicas() {
                self.phases.insert(Goal::IdleLeaders, Phase::Balancing);
            }
            self.round = planner.into_layout().moves(image);
            self.round.truncate(MOVES_PER_COMMAND_MAX);
            self.status = BalancerStatus::Moving;
            return Ok(Some(self.round.clone()));
        }
        self.status = if !self.phases.is_empty() {
            BalancerStatus::Observing
        } else if Imbalance::of(image, loads, policy).is_some() {
            BalancerStatus::Constrained
        } else {
            BalancerStatus::Balanced
        };
        Ok(None)
    }

    /// Starts balancing for the goals that have been due for long enough.
    ///
    /// Idle leaders are spread only after replicas have moved. Otherwise the leaders would be
    /// reshuffled whenever the traffic stops for a night.
    fn observe(&mut self, planner: &Planner, now_ms: u64) {
        for goal in Goal::ALL.into_iter().filter(|it| *it != Goal::IdleLeaders) {
            let since_ms = match self.phases.get(&goal) {
                Some(Phase::Balancing) => continue,
                Some(Phase::Observing { since_ms }) => *since_ms,
                None => now_ms,
            };
            if !planner.is_due(goal) {
                self.phases.remove(&goal);
            } else if now_ms.saturating_sub(since_ms) < self.config.delay_ms {
                self.phases.insert(goal, Phase::Observing { since_ms });
            } else {
                self.phases.insert(goal, Phase::Balancing);
            }
        }
    }

    /// A copy to a full disk never completes. It would keep that disk full, and block all later rounds.
    fn cancel_moves_to_full_disks(&self, image: &Image) -> Vec<ReplicaMove> {
        let is_stuck = |own: &&ReplicaMove| {
            let partition = image.partition(own.partition);
            let running = partition.filter(|it| it.moving_to == own.replicas);
            running.is_some_and(|it| {
                let waiting = it.moving_to.iter().filter(|id| !it.isr.contains(id));
                waiting
                    .filter_map(|id| image.broker(*id))
                    .any(has_only_a_full_disk)
            })
        };
        let cancel = |own: &ReplicaMove| ReplicaMove {
            partition: own.partition,
            replicas: Vec::new(),
        };
        self.round.iter().filter(is_stuck).map(cancel).collect()
    }

    fn is_round_running(&self, image: &Image) -> Result<bool, Pause> {
        let round = self.round.iter();
        let targets: BTreeMap<_, _> = round.map(|it| (it.partition, &it.replicas)).collect();
        let mut is_running = false;
        for (key, partition) in image.all_partitions() {
            if partition.moving_to.is_empty() {
                continue;
            }
            if targets.get(&key) != Some(&&partition.moving_to) {
                return Err(Pause::OtherMoves);
            }
            is_running = true;
        }
        Ok(is_running)
    }
}

/// Checks that the brokers are not in the middle of a failure or of maintenance. A full disk is no
/// reason to wait, because moves relieve it. An absent broker without replicas is ignored too.
fn check_brokers(image: &Image, now: Now) -> Result<(), Pause> {
    if let Some(token) = image.disruption_token()
        && now.wall_ms < token.expire_time_ms
    {
        return Err(Pause::BrokerUnavailable(token.broker));
    }
    let is_unavailable = |broker: &&Broker| {
        broker.replica_count > 0 && !broker.accepts_replicas() && !has_only_a_full_disk(broker)
    };
    if let Some(broker) = image.brokers().find(is_unavailable) {
        return Err(Pause::BrokerUnavailable(broker.id));
    }
    let live = image.brokers().filter(|broker| !broker.fenced);
    let mut versions = live.map(|broker| (&broker.version, broker.feature_level_max));
    let first = versions.next();
    if versions.any(|version| Some(version) != first) {
        return Err(Pause::Upgrading);
    }
    Ok(())
}

impl fmt::Display for BalancerStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            BalancerStatus::Starting => "starting",
            BalancerStatus::Balanced => "balanced",
            BalancerStatus::Constrained => "not balanced, but no move would help",
            BalancerStatus::Observing => "waiting to see whether an imbalance lasts",
            BalancerStatus::Moving => "moving replicas or leaders",
            BalancerStatus::Paused(pause) => return write!(f, "paused, because {pause}"),
        })
    }
}

impl fmt::Display for Pause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Pause::BrokerUnavailable(broker) => {
                write!(f, "broker {broker} is down, drained, impaired or stopping")
            }
            Pause::Upgrading => f.write_str("the brokers run different versions"),
            Pause::OtherMoves => f.write_str("other moves are in progress"),
            Pause::LoadUnknown(broker) => {
                write!(f, "broker {broker} has not reported its current disk use")
            }
        }
    }
}
