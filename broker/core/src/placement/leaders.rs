//! Balances preferred leaders, the first replica of each partition. Changing them moves no records.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::Layout;
use crate::ids::BrokerId;

/// The possible leadership transfers between brokers.
#[derive(Default)]
struct LeadershipGraph {
    leader_counts: BTreeMap<BrokerId, usize>,
    /// For each `(leader, follower)` pair of brokers, the indexes in the layout of the partitions
    /// with that preferred leader and that follower.
    shared_partitions: BTreeMap<(BrokerId, BrokerId), BTreeSet<usize>>,
}

impl Layout {
    /// Spreads preferred leaders as evenly as the replica placement allows. The busiest broker
    /// repeatedly transfers leadership of one partition to a broker that leads at least two fewer.
    /// If the two share no partition, the transfer goes through a chain of other brokers.
    pub(super) fn balance_leaders(&mut self) {
        let mut graph = LeadershipGraph::default();
        graph
            .leader_counts
            .extend(self.target_brokers.iter().map(|host| (*host, 0)));
        for index in 0..self.partitions.len() {
            self.update_graph(&mut graph, index, true);
        }
        let mut exhausted = BTreeSet::new();
        loop {
            let candidates = graph
                .leader_counts
                .iter()
                .filter(|(id, _)| !exhausted.contains(*id));
            let Some((&busiest, _)) = candidates.max_by_key(|(id, count)| (**count, Reverse(**id)))
            else {
                return;
            };
            let Some(path) = graph.transfer_path(busiest) else {
                // Every broker reachable from `busiest` leads at most one partition fewer, so no
                // transfer would improve the balance.
                exhausted.insert(busiest);
                continue;
            };
            for (index, to) in path {
                self.update_graph(&mut graph, index, false);
                if let Some(entry) = self.partitions.get_mut(index)
                    && let Some(position) = entry.replicas.iter().position(|id| *id == to)
                {
                    entry.replicas.swap(0, position);
                }
                self.update_graph(&mut graph, index, true);
            }
        }
    }

    /// Adds a partition to the graph under its preferred leader, or removes it. Drained and down
    /// brokers are left out of the graph, because they will lead their partitions again when they
    /// return.
    fn update_graph(&self, graph: &mut LeadershipGraph, index: usize, add: bool) {
        let Some([leader, others @ ..]) = self.partitions.get(index).map(|p| &*p.replicas) else {
            return;
        };
        let Some(count) = graph.leader_counts.get_mut(leader) else {
            return;
        };
        *count = count.saturating_add_signed(if add { 1 } else { -1 });
        for other in others
            .iter()
            .filter(|other| self.target_brokers.contains(other))
        {
            let shared = graph
                .shared_partitions
                .entry((*leader, *other))
                .or_default();
            if add {
                shared.insert(index);
            } else {
                shared.remove(&index);
            };
        }
    }
}

impl LeadershipGraph {
    /// Returns the shortest chain of leadership transfers from `from` to a broker that leads at
    /// least two fewer partitions. Each element is a partition's index in the layout and its new
    /// leader.
    fn transfer_path(&self, from: BrokerId) -> Option<Vec<(usize, BrokerId)>> {
        let count = |id: &BrokerId| self.leader_counts.get(id).copied().unwrap_or(0);
        let mut predecessors: BTreeMap<BrokerId, (BrokerId, usize)> = BTreeMap::new();
        let mut queue = VecDeque::from([from]);
        while let Some(current) = queue.pop_front() {
            if count(&current) + 1 < count(&from) {
                let (mut path, mut current) = (Vec::new(), current);
                while let Some((source, index)) = predecessors.get(&current) {
                    path.push((*index, current));
                    current = *source;
                }
                return Some(path);
            }
            let edges = (current, BrokerId(0))..=(current, BrokerId(u32::MAX));
            for ((_, to), shared) in self.shared_partitions.range(edges) {
                if let Some(first) = shared.first()
                    && *to != from
                    && !predecessors.contains_key(to)
                {
                    predecessors.insert(*to, (current, *first));
                    queue.push_back(*to);
                }
            }
        }
        None
    }
}
