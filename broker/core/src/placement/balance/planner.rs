//! The goals of balancing, and the rules that every move must obey.

use std::collections::{BTreeMap, BTreeSet};

use super::distribution::{Distribution, Metric};
use super::quotas::QuotaUse;
use super::{BalancePolicy, Loads, Obstacle, ReplicaLoad};
use crate::ids::{BrokerId, TopicId};
use crate::limits::BROKER_PARTITIONS_MAX;
use crate::metadata::{AdminState, Broker, Image, Impairment, Partition};
use crate::placement::{Layout, PartitionLayout};

/// A move leaves at least this fraction of its target's disk free, for the records that arrive
/// during the copy.
pub(super) const HEADROOM_DIVISOR: u64 = 10;

/// The goals, in the order in which they are pursued.
///
/// No goal undoes an earlier one: no move worsens the spread over racks, a partition is either
/// empty or not and either idle or not, and leader changes move no replicas.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Goal {
    Racks,
    EmptyReplicas,
    DiskUse,
    IdleLeaders,
    LeaderTraffic,
}

impl Goal {
    pub(super) const ALL: [Goal; 5] = [
        Goal::Racks,
        Goal::EmptyReplicas,
        Goal::DiskUse,
        Goal::IdleLeaders,
        Goal::LeaderTraffic,
    ];

    pub(super) fn moves_replicas(self) -> bool {
        self < Goal::IdleLeaders
    }
}

/// The limit on the copies in one plan.
#[derive(Clone, Copy, Debug)]
pub(super) struct Budget {
    pub(super) moves: usize,
    pub(super) bytes: u64,
}

impl Budget {
    pub(super) const UNLIMITED: Budget = Budget {
        moves: usize::MAX,
        bytes: u64::MAX,
    };
}

/// The transfer of one replica, or of a partition's leadership.
#[derive(Clone, Copy, Debug)]
pub(super) struct Transfer {
    /// Index of the partition in the layout.
    pub(super) index: usize,
    pub(super) from: BrokerId,
    pub(super) to: BrokerId,
}

/// A layout that is being balanced.
#[derive(Clone)]
pub(super) struct Planner<'a> {
    loads: &'a Loads,
    policy: &'a BalancePolicy,
    layout: Layout,
    /// In the order of the layout's partitions.
    states: Vec<PartitionState>,
    /// Brokers that accept no replicas only because their disks are full. They may give some away.
    full_brokers: BTreeSet<BrokerId>,
    /// A replica that leaves frees nothing here, because its files stay until its move completes.
    spaces: BTreeMap<BrokerId, Space>,
    quota_use: QuotaUse,
    budget: Budget,
    copied: Budget,
    change_count: usize,
}

#[derive(Clone, Default)]
struct PartitionState {
    load: ReplicaLoad,
    /// Whether the partition has a leader, a known size and no damage.
    is_healthy: bool,
    /// Replicas that are out of sync, other than those that a move is adding.
    lagging: Vec<BrokerId>,
}

/// The capacity that a broker has left for new replicas.
#[derive(Clone, Copy)]
struct Space {
    bytes: u64,
    replica_count: usize,
}

impl<'a> Planner<'a> {
    pub(super) fn new(
        image: &Image,
        loads: &'a Loads,
        policy: &'a BalancePolicy,
        budget: Budget,
    ) -> Planner<'a> {
        let layout = Layout::from_image(image);
        let state = |entry: &PartitionLayout| {
            let partition = image.partition(entry.key);
            let state = partition.map(|it| PartitionState::new(it, loads.partition(entry.key)));
            state.unwrap_or_default()
        };
        let full_brokers = image.brokers().filter(|it| has_only_a_full_disk(it));
        Planner {
            loads,
            policy,
            states: layout.partitions.iter().map(state).collect(),
            layout,
            full_brokers: full_brokers.map(|broker| broker.id).collect(),
            spaces: spaces(image, loads),
            quota_use: QuotaUse::new(image, loads, &policy.storage_quotas),
            budget,
            copied: Budget { moves: 0, bytes: 0 },
            change_count: 0,
        }
    }

    pub(super) fn into_layout(self) -> Layout {
        self.layout
    }

    pub(super) fn has_changes(&self) -> bool {
        self.change_count > 0
    }

    /// Whether a broker is beyond the threshold, and a move would help.
    pub(super) fn is_due(&self, goal: Goal) -> bool {
        let mut trial = self.clone();
        trial.budget = Budget { moves: 0, bytes: 0 };
        trial.copied = trial.budget;
        trial.pursue(goal, self.policy.threshold());
        trial.change_count > self.change_count
    }

    /// Changes the layout until all brokers are within `tolerance` of the mean, no move helps, or
    /// the budget is spent.
    pub(super) fn pursue(&mut self, goal: Goal, tolerance: f64) {
        let metric = match goal {
            Goal::Racks => return self.spread_over_racks(),
            Goal::IdleLeaders => return self.spread_idle_leaders(),
            Goal::EmptyReplicas => Metric::EmptyReplicas,
            Goal::DiskUse => Metric::DiskBytes,
            Goal::LeaderTraffic => Metric::LeaderTraffic,
        };
        _ = self.distribution(metric).equalize(self, tolerance);
    }

    /// Returns each broker's load by one metric, in the current layout.
    pub(super) fn distribution(&self, metric: Metric) -> Distribution {
        let targets = self.layout.target_brokers.iter();
        let capacities = match metric {
            Metric::DiskBytes => targets
                .chain(&self.full_brokers)
                .filter_map(|id| Some((*id, self.loads.disks.get(id)?.capacity_bytes)))
                .collect(),
            Metric::EmptyReplicas | Metric::LeaderTraffic => targets.map(|id| (*id, 1)).collect(),
        };
        let mut distribution = Distribution::new(metric, capacities);
        for (index, (entry, state)) in self.layout.partitions.iter().zip(&self.states).enumerate() {
            let is_empty = state.load.size_bytes < self.policy.empty_bytes;
            let (weight, is_movable, host_count) = match metric {
                Metric::EmptyReplicas => (u64::from(is_empty), is_empty, usize::MAX),
                Metric::DiskBytes => (state.load.size_bytes, !is_empty, usize::MAX),
                Metric::LeaderTraffic => {
                    (state.load.leader_bytes_per_second, !self.is_idle(state), 1)
                }
            };
            for host in entry.replicas.iter().take(host_count) {
                distribution.add(*host, weight, is_movable.then_some(index));
            }
        }
        distribution
    }

    fn is_idle(&self, state: &PartitionState) -> bool {
        state.load.leader_bytes_per_second < self.policy.idle_bytes_per_second
    }

    /// Returns the reason why a transfer is not allowed.
    pub(super) fn check(&self, metric: Metric, transfer: Transfer) -> Result<(), Obstacle> {
        let Transfer { index, from, to } = transfer;
        let partition = self
            .layout
            .partitions
            .get(index)
            .zip(self.states.get(index));
        let (entry, state) = partition.ok_or(Obstacle::Immovable)?;
        let has_replica = entry.replicas.contains(&to);
        if metric == Metric::LeaderTraffic {
            require(has_replica, Obstacle::Placement)?;
            return require(state.can_move(entry, None), Obstacle::Immovable);
        }
        require(!has_replica, Obstacle::Placement)?;
        let (crowding_before, crowding_after) = self.rack_crowding(transfer);
        require(crowding_after <= crowding_before, Obstacle::Placement)?;
        let is_pinned = self
            .policy
            .pinned_topics
            .contains(&TopicId(entry.key.topic));
        let is_movable = !is_pinned && state.can_move(entry, Some(from));
        require(is_movable, Obstacle::Immovable)?;
        let fits = |space: &Space| space.bytes > state.load.size_bytes && space.replica_count > 0;
        require(self.spaces.get(&to).is_some_and(fits), Obstacle::Space)?;
        let fits_quotas = self.quota_use.fits(entry.key, to, state.load.size_bytes);
        require(fits_quotas, Obstacle::Quota)
    }

    /// Returns how many other replicas share the moved replica's rack, before and after the move.
    fn rack_crowding(&self, Transfer { index, from, to }: Transfer) -> (usize, usize) {
        let entry = self.layout.partitions.get(index);
        let replicas = entry.map_or(&[][..], |it| &it.replicas);
        let racks = &self.layout.racks;
        let stays_in_rack = racks.replicas_in_rack(to, &[from]);
        (
            racks.replicas_in_rack(from, replicas),
            racks.replicas_in_rack(to, replicas) - stays_in_rack,
        )
    }

    /// Applies all transfers, or none if they exceed the budget. The first ones of a plan are always
    /// applied, because a partition that is larger than the budget could otherwise never move.
    pub(super) fn apply(
        &mut self,
        metric: Metric,
        transfers: &[Transfer],
    ) -> Result<(), BudgetSpent> {
        if metric != Metric::LeaderTraffic {
            self.reserve_copies(transfers)?;
        }
        for &Transfer { index, from, to } in transfers {
            let Some(entry) = self.layout.partitions.get_mut(index) else {
                continue;
            };
            // If `to` has a replica already, this exchanges the two positions.
            for id in &mut entry.replicas {
                if *id == from {
                    *id = to;
                } else if *id == to {
                    *id = from;
                }
            }
            self.change_count += 1;
        }
        Ok(())
    }

    fn reserve_copies(&mut self, transfers: &[Transfer]) -> Result<(), BudgetSpent> {
        let size = |it: &Transfer| self.states.get(it.index).map_or(0, |it| it.load.size_bytes);
        let sizes = transfers.iter().map(size);
        let copied = Budget {
            moves: self.copied.moves + transfers.len(),
            bytes: sizes.fold(self.copied.bytes, u64::saturating_add),
        };
        let fits = copied.moves <= self.budget.moves && copied.bytes <= self.budget.bytes;
        if !fits && self.copied.moves > 0 {
            return Err(BudgetSpent);
        }
        self.copied = copied;
        for transfer in transfers {
            if let Some(space) = self.spaces.get_mut(&transfer.to) {
                space.take(size(transfer));
            }
            if let Some(entry) = self.layout.partitions.get(transfer.index) {
                self.quota_use.add(entry.key, transfer.to, size(transfer));
            }
        }
        Ok(())
    }

    /// Moves replicas that share a rack to the least loaded broker of a rack with fewer of them.
    fn spread_over_racks(&mut self) {
        for metric in [Metric::EmptyReplicas, Metric::DiskBytes] {
            let mut distribution = self.distribution(metric);
            for (from, item) in distribution.items() {
                let transfer = |to| item.transfer(from, to);
                if self.rack_crowding(transfer(from)).0 == 0 {
                    continue;
                }
                let crowding_after = |to| {
                    let (before, after) = self.rack_crowding(transfer(to));
                    let is_better = after < before && self.check(metric, transfer(to)).is_ok();
                    is_better.then_some((after, to))
                };
                let brokers = distribution.brokers_by_level().into_iter();
                let best = brokers.filter_map(crowding_after).min_by_key(|it| it.0);
                if let Some((_, to)) = best
                    && distribution.shift(self, &[(item, from, to)]).is_err()
                {
                    return;
                }
            }
        }
    }

    fn spread_idle_leaders(&mut self) {
        let partitions = self.layout.partitions.iter().zip(&self.states).enumerate();
        let (indexes, partitions): (Vec<usize>, Vec<PartitionLayout>) = partitions
            .filter(|(_, (entry, state))| self.is_idle(state) && state.can_move(entry, None))
            .map(|(index, (entry, _))| (index, entry.clone()))
            .unzip();
        let mut idle = Layout {
            target_brokers: self.layout.target_brokers.clone(),
            partitions,
            ..Layout::default()
        };
        idle.balance_leaders();
        for (index, balanced) in indexes.into_iter().zip(idle.partitions) {
            if let Some(entry) = self.layout.partitions.get_mut(index) {
                self.change_count += usize::from(*entry != balanced);
                *entry = balanced;
            }
        }
    }
}

/// The plan has as many copies as its budget allows.
pub(super) struct BudgetSpent;

impl PartitionState {
    fn new(partition: &Partition, load: Option<ReplicaLoad>) -> PartitionState {
        let mut lagging = if partition.moving_from.is_empty() {
            partition.replicas.clone()
        } else {
            partition.moving_from.clone()
        };
        lagging.retain(|id| !partition.isr.contains(id));
        PartitionState {
            load: load.unwrap_or_default(),
            is_healthy: load.is_some()
                && partition.leader.is_some()
                && partition.damaged.is_empty(),
            lagging,
        }
    }

    /// A move completes only once all its target replicas are in sync, so the only replica that may
    /// lag is the one that the move removes.
    fn can_move(&self, entry: &PartitionLayout, removed: Option<BrokerId>) -> bool {
        let is_removed = |id: &BrokerId| Some(*id) == removed || !entry.replicas.contains(id);
        self.is_healthy && self.lagging.iter().all(is_removed)
    }
}

impl Space {
    fn take(&mut self, size_bytes: u64) {
        self.bytes = self.bytes.saturating_sub(size_bytes);
        self.replica_count = self.replica_count.saturating_sub(1);
    }
}

/// Returns the space of the brokers that accept replicas, less what running moves will copy to them.
fn spaces(image: &Image, loads: &Loads) -> BTreeMap<BrokerId, Space> {
    let space = |broker: &Broker| {
        let disk = loads.disks.get(&broker.id)?;
        let headroom = disk.capacity_bytes / HEADROOM_DIVISOR;
        let space = Space {
            bytes: disk.free_bytes.saturating_sub(headroom),
            replica_count: BROKER_PARTITIONS_MAX.saturating_sub(broker.replica_count),
        };
        Some((broker.id, space))
    };
    let targets = image.brokers().filter(|broker| broker.accepts_replicas());
    let mut spaces: BTreeMap<_, _> = targets.filter_map(space).collect();
    for (key, partition) in image.all_partitions() {
        let targets = partition.moving_to.iter();
        for id in targets.filter(|id| !partition.isr.contains(id)) {
            if let Some(space) = spaces.get_mut(id) {
                space.take(loads.size_bytes(key).unwrap_or(0));
            }
        }
    }
    spaces
}

pub(super) fn has_only_a_full_disk(broker: &Broker) -> bool {
    !broker.fenced
        && broker.admin_state == AdminState::Active
        && broker.impairment == Some(Impairment::DiskFull)
}

fn require(condition: bool, obstacle: Obstacle) -> Result<(), Obstacle> {
    if condition { Ok(()) } else { Err(obstacle) }
}
