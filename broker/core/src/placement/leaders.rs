//! Balances preferred leaders, the first replica of each partition. Changing them moves no records.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::Layout;
use crate::ids::BrokerId;

/// The possible leadership transfers between brokers.
#[derive(Default)]
struct Leads {
    count: BTreeMap<BrokerId, usize>,
    /// For each `(leader, follower)` pair, the layout indexes of the partitions that they share.
    shared: BTreeMap<(BrokerId, BrokerId), BTreeSet<usize>>,
}

impl Layout {
    /// Spreads leaderships as evenly as the replicas allow. A broker transfers one, possibly
    /// through a chain of other brokers, as long as the recipient has at least two fewer.
    pub(super) fn even_leaders(&mut self) {
        let mut leads = Leads::default();
        leads.count.extend(self.hosts.iter().map(|host| (*host, 0)));
        for index in 0..self.partitions.len() {
            self.note(&mut leads, index, true);
        }
        let mut done = BTreeSet::new();
        loop {
            let rest = leads.count.iter().filter(|(id, _)| !done.contains(*id));
            let Some((&most, _)) = rest.max_by_key(|(id, count)| (**count, Reverse(**id))) else {
                return;
            };
            let Some(way) = leads.way_down(most) else {
                // Every broker reachable from it leads about as many, so none of them can transfer
                // either.
                done.insert(most);
                continue;
            };
            for (index, to) in way {
                self.note(&mut leads, index, false);
                if let Some(placed) = self.partitions.get_mut(index)
                    && let Some(place) = placed.replicas.iter().position(|id| *id == to)
                {
                    placed.replicas.swap(0, place);
                }
                self.note(&mut leads, index, true);
            }
        }
    }

    /// Adds a partition to its preferred leader's entries, or removes it. Drained and down brokers
    /// are skipped, since they get their leaderships back later.
    fn note(&self, leads: &mut Leads, index: usize, counts: bool) {
        let Some([leader, others @ ..]) = self.partitions.get(index).map(|p| &*p.replicas) else {
            return;
        };
        let Some(count) = leads.count.get_mut(leader) else {
            return;
        };
        *count = count.saturating_add_signed(if counts { 1 } else { -1 });
        for other in others.iter().filter(|other| self.hosts.contains(other)) {
            let shared = leads.shared.entry((*leader, *other)).or_default();
            match counts {
                true => shared.insert(index),
                false => shared.remove(&index),
            };
        }
    }
}

impl Leads {
    /// Returns the shortest chain of transfers from a broker to one that leads at least two fewer,
    /// as partitions with their new leaders.
    fn way_down(&self, from: BrokerId) -> Option<Vec<(usize, BrokerId)>> {
        let count = |id: &BrokerId| self.count.get(id).copied().unwrap_or(0);
        let mut before: BTreeMap<BrokerId, (BrokerId, usize)> = BTreeMap::new();
        let mut next = VecDeque::from([from]);
        while let Some(at) = next.pop_front() {
            if count(&at) + 1 < count(&from) {
                let (mut way, mut at) = (Vec::new(), at);
                while let Some((giver, index)) = before.get(&at) {
                    way.push((*index, at));
                    at = *giver;
                }
                return Some(way);
            }
            let all = (at, BrokerId(0))..=(at, BrokerId(u32::MAX));
            for ((_, to), shared) in self.shared.range(all) {
                if let Some(first) = shared.first()
                    && *to != from
                    && !before.contains_key(to)
                {
                    before.insert(*to, (at, *first));
                    next.push_back(*to);
                }
            }
        }
        None
    }
}
