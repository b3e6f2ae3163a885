//! Moves replicas off a broker, or balances them over all brokers.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::{Layout, PartitionLayout, TooFewBrokers};
use crate::ids::{BrokerId, TopicId};

impl Layout {
    /// Moves a broker's replicas to the least loaded brokers, and stops placing replicas on it.
    /// If it was a partition's preferred leader, the replica that leads the fewest partitions
    /// becomes the preferred one.
    ///
    /// # Errors
    /// Fails if a partition would lose a replica.
    pub(super) fn evacuate(&mut self, broker: BrokerId) -> Result<(), TooFewBrokers> {
        self.target_brokers.remove(&broker);
        let (broker_count, mut load) = (self.broker_count, self.replica_counts());
        let (racks, mut leader_counts) = (&self.racks, self.leader_counts());
        let mut topics = BTreeSet::new();
        for entry in &mut self.partitions {
            let Some(position) = entry.position_of(broker) else {
                continue;
            };
            if entry.scales_with_brokers && entry.replicas.len() > broker_count {
                entry.replicas.remove(position);
                continue;
            }
            let others = entry.replicas_except(position);
            match racks.best_host(&load, &others) {
                Some(id) => {
                    *load.entry(id).or_default() += 1;
                    entry.set_replica(position, id);
                    if position == 0 {
                        entry.prefer_least_loaded(&mut leader_counts);
                    }
                }
                None => _ = topics.insert(TopicId(entry.key.topic)),
            }
        }
        if topics.is_empty() {
            Ok(())
        } else {
            Err(TooFewBrokers { topics })
        }
    }

    /// Moves all replicas of `old` to `new`. If `new` already has a replica of a partition, the
    /// replica of `old` goes to another broker.
    ///
    /// # Errors
    /// Fails if a partition would lose a replica.
    pub(super) fn replace(&mut self, old: BrokerId, new: BrokerId) -> Result<(), TooFewBrokers> {
        for entry in &mut self.partitions {
            if let Some(position) = entry.position_of(old)
                && !entry.replicas.contains(&new)
            {
                entry.set_replica(position, new);
            }
        }
        self.evacuate(old)
    }

    /// Moves replicas that share a rack to racks with fewer of the partition's replicas.
    pub(super) fn spread_over_racks(&mut self) {
        let mut load = self.replica_counts();
        let (racks, hosts) = (&self.racks, &self.target_brokers);
        for entry in &mut self.partitions {
            for position in (0..entry.replicas.len()).rev() {
                let Some(from) = entry.replicas.get(position).copied() else {
                    continue;
                };
                let others = entry.replicas_except(position);
                let replicas_in_rack = racks.replicas_in_rack(from, &others);
                if replicas_in_rack > 0
                    && let Some(to) = racks.best_host(&load, &others)
                    && racks.replicas_in_rack(to, &others) < replicas_in_rack
                    && hosts.contains(&from)
                {
                    entry.set_replica(position, to);
                    transfer_load(&mut load, from, to);
                }
            }
        }
    }

    /// Moves replicas from the most to the least loaded brokers, until no two differ by more than
    /// one or rack constraints prevent it.
    pub(super) fn balance_replicas(&mut self) {
        let (mut load, mut cursors) = (self.replica_counts(), ScanCursors::new());
        loop {
            let is_full_scan = cursors.is_empty();
            match self.next_move(&load, &mut cursors) {
                Some(BalancingMove { index, from, to }) => {
                    if let Some(entry) = self.partitions.get_mut(index)
                        && let Some(position) = entry.position_of(from)
                    {
                        entry.set_replica(position, to);
                        transfer_load(&mut load, from, to);
                    }
                }
                None if is_full_scan => return,
                // A move that was impossible earlier may be possible now.
                None => cursors.clear(),
            }
        }
    }

    /// Finds the next replica to move, preferably from the most to the least loaded broker.
    fn next_move(
        &self,
        load: &BTreeMap<BrokerId, usize>,
        cursors: &mut ScanCursors,
    ) -> Option<BalancingMove> {
        let mut order: Vec<(usize, BrokerId)> =
            load.iter().map(|(id, load)| (*load, *id)).collect();
        order.sort();
        let mut sources = order.clone();
        sources.sort_by_key(|(load, id)| (Reverse(*load), *id));
        for (from_load, from) in sources {
            for &(_, to) in order
                .iter()
                .take_while(|(to_load, _)| to_load + 1 < from_load)
            {
                // Prefer moving followers, so that leaders stay in place.
                for include_leaders in [false, true] {
                    let cursor = cursors.entry((from, to, include_leaders)).or_default();
                    let mut rest = self.partitions.iter().enumerate().skip(*cursor);
                    let found =
                        rest.find(|(_, entry)| self.can_move(entry, from, to, include_leaders));
                    *cursor = found.map_or(self.partitions.len(), |(index, _)| index);
                    if let Some((index, _)) = found {
                        return Some(BalancingMove { index, from, to });
                    }
                }
            }
        }
        None
    }

    /// Whether the replica on `from` can move to `to` without worsening the rack spread. The
    /// preferred leader moves only if `include_leaders` is set.
    fn can_move(
        &self,
        entry: &PartitionLayout,
        from: BrokerId,
        to: BrokerId,
        include_leaders: bool,
    ) -> bool {
        let position = entry
            .position_of(from)
            .filter(|position| include_leaders || *position > 0);
        let Some(position) = position.filter(|_| entry.position_of(to).is_none()) else {
            return false;
        };
        let others = entry.replicas_except(position);
        self.racks.replicas_in_rack(to, &others) <= self.racks.replicas_in_rack(from, &others)
    }
}

/// For each `(from, to, include_leaders)`, the index in the layout's partitions at which the search
/// for a movable replica resumes.
type ScanCursors = BTreeMap<(BrokerId, BrokerId, bool), usize>;

struct BalancingMove {
    /// Index of the partition in the layout.
    index: usize,
    from: BrokerId,
    to: BrokerId,
}

fn transfer_load(load: &mut BTreeMap<BrokerId, usize>, from: BrokerId, to: BrokerId) {
    for (id, change) in [(from, -1), (to, 1)] {
        let load = load.entry(id).or_default();
        *load = load.saturating_add_signed(change);
    }
}

impl PartitionLayout {
    fn position_of(&self, broker: BrokerId) -> Option<usize> {
        self.replicas.iter().position(|id| *id == broker)
    }

    /// Makes the replica whose broker leads the fewest partitions the preferred leader. Only
    /// brokers in `leader_counts` are considered.
    fn prefer_least_loaded(&mut self, leader_counts: &mut BTreeMap<BrokerId, usize>) {
        let counted = self
            .replicas
            .iter()
            .enumerate()
            .filter_map(|(position, id)| Some((*leader_counts.get(id)?, *id, position)));
        if let Some((_, id, position)) = counted.min() {
            self.replicas.swap(0, position);
            *leader_counts.entry(id).or_default() += 1;
        }
    }

    /// Returns the replicas except the one at this position.
    fn replicas_except(&self, position: usize) -> Vec<BrokerId> {
        let mut others = self.replicas.clone();
        others.remove(position);
        others
    }

    /// Replaces the replica at this position.
    fn set_replica(&mut self, position: usize, broker: BrokerId) {
        if let Some(replica) = self.replicas.get_mut(position) {
            *replica = broker;
        }
    }
}
