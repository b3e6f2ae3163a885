//! Moves replicas off a broker, or balances them over all brokers.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::{Layout, Placed, TooFewBrokers};
use crate::ids::{BrokerId, TopicId};

impl Layout {
    /// Moves a broker's replicas to the least loaded brokers, and its leaderships to the replicas
    /// that lead least. The broker accepts no more replicas.
    ///
    /// # Errors
    /// Fails if a partition would lose a replica.
    pub(super) fn empty(&mut self, broker: BrokerId) -> Result<(), TooFewBrokers> {
        self.hosts.remove(&broker);
        let (brokers, mut held) = (self.brokers, self.held());
        let (racks, mut leads) = (&self.racks, self.leads());
        let mut topics = BTreeSet::new();
        for placed in &mut self.partitions {
            let Some(place) = placed.place_of(broker) else {
                continue;
            };
            if placed.follows_brokers && placed.replicas.len() > brokers {
                placed.replicas.remove(place);
                continue;
            }
            let others = placed.without(place);
            match racks.best_host(&held, &others) {
                Some(id) => {
                    *held.entry(id).or_default() += 1;
                    placed.put(place, id);
                    if place == 0 {
                        placed.prefer_least(&mut leads);
                    }
                }
                None => _ = topics.insert(TopicId(placed.key.topic)),
            }
        }
        match topics.is_empty() {
            true => Ok(()),
            false => Err(TooFewBrokers { topics }),
        }
    }

    /// Moves all replicas of `old` to `new`. Those that `new` already has go to other brokers.
    ///
    /// # Errors
    /// Fails if a partition would lose a replica.
    pub(super) fn replace(&mut self, old: BrokerId, new: BrokerId) -> Result<(), TooFewBrokers> {
        for placed in &mut self.partitions {
            if let Some(place) = placed.place_of(old)
                && !placed.replicas.contains(&new)
            {
                placed.put(place, new);
            }
        }
        self.empty(old)
    }

    /// Moves replicas that share a rack to racks with fewer of the partition's replicas.
    pub(super) fn spread_over_racks(&mut self) {
        let mut held = self.held();
        let (racks, hosts) = (&self.racks, &self.hosts);
        for placed in &mut self.partitions {
            for place in (0..placed.replicas.len()).rev() {
                let Some(from) = placed.replicas.get(place).copied() else {
                    continue;
                };
                let others = placed.without(place);
                let crowd = racks.crowd(from, &others);
                if let Some(to) = racks.best_host(&held, &others)
                    && racks.crowd(to, &others) < crowd
                    && hosts.contains(&from)
                {
                    placed.put(place, to);
                    pass_on(&mut held, from, to);
                }
            }
        }
    }

    /// Moves replicas from the most to the least loaded brokers, until no two differ by more than
    /// one or rack constraints prevent it.
    pub(super) fn even_replicas(&mut self) {
        let (mut held, mut passed) = (self.held(), Passed::new());
        loop {
            let is_first_look = passed.is_empty();
            match self.next_gift(&held, &mut passed) {
                Some(Gift { index, from, to }) => {
                    if let Some(placed) = self.partitions.get_mut(index)
                        && let Some(place) = placed.place_of(from)
                    {
                        placed.put(place, to);
                        pass_on(&mut held, from, to);
                    }
                }
                None if is_first_look => return,
                // A move that was impossible earlier may be possible now.
                None => passed.clear(),
            }
        }
    }

    /// Finds the next replica to move, preferably from the most to the least loaded broker.
    fn next_gift(&self, held: &BTreeMap<BrokerId, usize>, passed: &mut Passed) -> Option<Gift> {
        let mut order: Vec<(usize, BrokerId)> =
            held.iter().map(|(id, held)| (*held, *id)).collect();
        order.sort();
        let mut givers = order.clone();
        givers.sort_by_key(|(held, id)| (Reverse(*held), *id));
        for (most, from) in givers {
            for &(_, to) in order.iter().take_while(|(least, _)| least + 1 < most) {
                // Prefer moving followers, so that leaders stay in place.
                for leads in [false, true] {
                    let next = passed.entry((from, to, leads)).or_default();
                    let mut rest = self.partitions.iter().enumerate().skip(*next);
                    let found = rest.find(|(_, placed)| self.may_give(placed, from, to, leads));
                    *next = found.map_or(self.partitions.len(), |(index, _)| index);
                    if let Some((index, _)) = found {
                        return Some(Gift { index, from, to });
                    }
                }
            }
        }
        None
    }

    /// Whether the replica on `from` can move to `to` without worsening the rack spread. The
    /// preferred leader moves only if `include_leaders` is set.
    fn may_give(&self, placed: &Placed, from: BrokerId, to: BrokerId, leads: bool) -> bool {
        let place = placed.place_of(from).filter(|place| leads || *place > 0);
        let Some(place) = place.filter(|_| placed.place_of(to).is_none()) else {
            return false;
        };
        let others = placed.without(place);
        self.racks.crowd(to, &others) <= self.racks.crowd(from, &others)
    }
}

/// Scan position in the partitions for each `(from, to, include_leaders)`.
type Passed = BTreeMap<(BrokerId, BrokerId, bool), usize>;

struct Gift {
    /// Index of the partition in the layout.
    index: usize,
    from: BrokerId,
    to: BrokerId,
}

fn pass_on(held: &mut BTreeMap<BrokerId, usize>, from: BrokerId, to: BrokerId) {
    for (id, change) in [(from, -1), (to, 1)] {
        let held = held.entry(id).or_default();
        *held = held.saturating_add_signed(change);
    }
}

impl Placed {
    fn place_of(&self, broker: BrokerId) -> Option<usize> {
        self.replicas.iter().position(|id| *id == broker)
    }

    /// Makes the replica with the fewest leaderships the preferred leader, among the brokers in
    /// `leader_counts`.
    fn prefer_least(&mut self, leads: &mut BTreeMap<BrokerId, usize>) {
        let counted = self.replicas.iter().enumerate();
        let counted = counted.filter_map(|(place, id)| Some((*leads.get(id)?, *id, place)));
        if let Some((_, id, place)) = counted.min() {
            self.replicas.swap(0, place);
            *leads.entry(id).or_default() += 1;
        }
    }

    /// Returns the replicas except the one at this position.
    fn without(&self, place: usize) -> Vec<BrokerId> {
        let mut others = self.replicas.clone();
        others.remove(place);
        others
    }

    /// Replaces the replica at this position.
    fn put(&mut self, place: usize, broker: BrokerId) {
        if let Some(replica) = self.replicas.get_mut(place) {
            *replica = broker;
        }
    }
}
