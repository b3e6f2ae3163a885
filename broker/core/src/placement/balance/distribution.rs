//! The search for transfers that equalize one metric over the brokers.
//!
//! A broker's *level* is its load divided by its fair share, so the mean is 1. Every transfer
//! leaves its target at a level below the one that its source had, by a margin. The highest levels
//! therefore only fall, so the search ends. The margin also means that the load must change
//! noticeably before a transfer is reversed.

use std::collections::{BTreeMap, BTreeSet};

use super::planner::{BudgetSpent, Planner, Transfer};
use crate::ids::BrokerId;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Metric {
    EmptyReplicas,
    DiskBytes,
    LeaderTraffic,
}

/// A replica or a leadership that may be transferred.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Item {
    weight: u64,
    /// Index of the partition in the layout.
    index: usize,
}

impl Item {
    pub(super) fn transfer(self, from: BrokerId, to: BrokerId) -> Transfer {
        let index = self.index;
        Transfer { index, from, to }
    }
}

/// The brokers' loads by one metric. A broker's level is its load divided by its fair share, so the
/// mean level is 1.
pub(super) struct Distribution {
    metric: Metric,
    hosts: BTreeMap<BrokerId, Host>,
    total_load: f64,
    total_capacity: f64,
}

#[derive(Default)]
struct Host {
    capacity: f64,
    /// Includes the weight that cannot be transferred.
    load: f64,
    items: BTreeSet<Item>,
}

/// Two brokers whose levels differ by too much, with the net weights that may pass between them.
#[derive(Clone, Copy)]
pub(super) struct Gap {
    from: BrokerId,
    to: BrokerId,
    /// The best weight to move. It brings the source or the target to the mean. If both are on the same
    /// side of the mean, it makes their levels equal.
    ideal: f64,
    /// The largest weight to move. More would bring the target within the margin of the source's
    /// current level, and noise could then reverse the move.
    limit: f64,
    /// The margin, as weight on the source.
    margin: f64,
}

impl Distribution {
    /// Creates a distribution in which each broker's fair share is proportional to its capacity.
    pub(super) fn new(metric: Metric, capacities: Vec<(BrokerId, u64)>) -> Distribution {
        let host = |(id, capacity): (BrokerId, u64)| {
            let host = Host {
                capacity: capacity as f64,
                ..Host::default()
            };
            (capacity > 0).then_some((id, host))
        };
        let hosts: BTreeMap<_, _> = capacities.into_iter().filter_map(host).collect();
        Distribution {
            metric,
            total_load: 0.0,
            total_capacity: hosts.values().map(|host| host.capacity).sum(),
            hosts,
        }
    }

    /// Adds weight to a broker. It can be transferred only if `index` names its partition.
    pub(super) fn add(&mut self, broker: BrokerId, weight: u64, index: Option<usize>) {
        if let Some(host) = self.hosts.get_mut(&broker) {
            host.load += weight as f64;
            host.items.extend(index.map(|index| Item { weight, index }));
            self.total_load += weight as f64;
        }
    }

    /// Returns all items with their brokers, the lightest first.
    pub(super) fn items(&self) -> Vec<(BrokerId, Item)> {
        let of_host = |id: &BrokerId| {
            let id = *id;
            self.items_of(id).map(move |item| (id, item))
        };
        let mut items: Vec<_> = self.hosts.keys().flat_map(of_host).collect();
        items.sort_by_key(|(_, item)| *item);
        items
    }

    /// Returns a broker's items, the lightest first.
    pub(super) fn items_of(&self, broker: BrokerId) -> impl Iterator<Item = Item> {
        let host = self.hosts.get(&broker);
        host.into_iter().flat_map(|host| &host.items).copied()
    }

    /// Returns the load that the broker has at level 1.
    fn share(&self, broker: BrokerId) -> f64 {
        let capacity = self.hosts.get(&broker).map_or(1.0, |host| host.capacity);
        self.total_load.max(1.0) * capacity / self.total_capacity
    }

    pub(super) fn level(&self, broker: BrokerId) -> f64 {
        self.hosts.get(&broker).map_or(0.0, |host| host.load) / self.share(broker)
    }

    /// Returns the brokers, the lowest level first.
    pub(super) fn brokers_by_level(&self) -> Vec<BrokerId> {
        let mut levels: Vec<_> = self.hosts.keys().map(|id| (self.level(*id), *id)).collect();
        levels.sort_by(|a, b| a.0.total_cmp(&b.0));
        levels.into_iter().map(|(_, id)| id).collect()
    }

    /// Returns the gap between two brokers, if one of them is further than `tolerance` from the
    /// mean and they are further than that from each other. The second condition matters where
    /// racks keep both from reaching the mean.
    pub(super) fn gap(&self, from: BrokerId, to: BrokerId, tolerance: f64) -> Option<Gap> {
        let high = self.level(from);
        let low = self.level(to);
        let has_outlier = high > 1.0 + tolerance || low < 1.0 - tolerance;
        if !has_outlier || high - low <= tolerance {
            return None;
        }
        let from_share = self.share(from);
        let to_share = self.share(to);
        let ideal = if high > 1.0 && low < 1.0 {
            ((high - 1.0) * from_share).min((1.0 - low) * to_share)
        } else {
            (high - low) * from_share * to_share / (from_share + to_share)
        };
        // Weights are integers, so half a unit demands progress despite rounding errors.
        let margin = |share: f64| (share * tolerance / 2.0).max(0.5);
        Some(Gap {
            from,
            to,
            ideal,
            limit: (high - low) * to_share - margin(to_share),
            margin: margin(from_share),
        })
    }

    /// Transfers items until no gap can be narrowed. A swap copies two replicas to gain only their
    /// difference, so it is the last resort.
    pub(super) fn equalize(
        &mut self,
        planner: &mut Planner,
        tolerance: f64,
    ) -> Result<(), BudgetSpent> {
        loop {
            let has_progress = self.sweep(tolerance, |it, gap| it.pour(planner, gap, tolerance))?
                || self.sweep(tolerance, |it, gap| it.swap(planner, gap))?;
            if !has_progress {
                return Ok(());
            }
        }
    }

    /// Narrows the gaps, the highest source and lowest target first. A pair of brokers for which
    /// `narrow` fails is not tried again in this sweep. Returns whether anything was transferred.
    fn sweep(
        &mut self,
        tolerance: f64,
        mut narrow: impl FnMut(&mut Distribution, Gap) -> Result<bool, BudgetSpent>,
    ) -> Result<bool, BudgetSpent> {
        let mut failed: BTreeSet<(BrokerId, BrokerId)> = BTreeSet::new();
        let mut has_progress = false;
        'sort: loop {
            let brokers = self.brokers_by_level();
            for (position, &from) in brokers.iter().enumerate().rev() {
                for &to in brokers.iter().take(position) {
                    if failed.contains(&(from, to)) {
                        continue;
                    }
                    // Later targets have higher levels, so they have no gap either.
                    let Some(gap) = self.gap(from, to, tolerance) else {
                        break;
                    };
                    if narrow(self, gap)? {
                        has_progress = true;
                        continue 'sort;
                    }
                    failed.insert((from, to));
                }
            }
            return Ok(has_progress);
        }
    }

    /// Transfers the heaviest items that together stay within the ideal weight, or else the
    /// lightest one that narrows the gap at all. Returns whether there was one.
    fn pour(
        &mut self,
        planner: &mut Planner,
        gap: Gap,
        tolerance: f64,
    ) -> Result<bool, BudgetSpent> {
        let Gap { from, to, .. } = gap;
        let items = self.items_of(from);
        let items: Vec<Item> = items
            .take_while(|it| it.weight as f64 <= gap.limit)
            .collect();
        let mut poured = 0.0;
        let mut limit = gap.limit;
        let mut lightest = None;
        for item in items.into_iter().rev() {
            let weight = item.weight as f64;
            if weight > limit || planner.check(self.metric, item.transfer(from, to)).is_err() {
                continue;
            }
            if poured + weight > gap.ideal {
                lightest = Some(item);
                continue;
            }
            self.shift(planner, &[(item, from, to)])?;
            poured += weight;
            match self.gap(from, to, tolerance) {
                Some(remaining) => limit = remaining.limit,
                None => break,
            }
        }
        if poured > 0.0 {
            return Ok(true);
        }
        if let Some(item) = lightest {
            self.shift(planner, &[(item, from, to)])?;
        }
        Ok(lightest.is_some())
    }

    /// Exchanges the two items whose difference is closest to the ideal weight, provided that it
    /// lowers the source by the margin. Returns whether there were any.
    fn swap(&mut self, planner: &mut Planner, gap: Gap) -> Result<bool, BudgetSpent> {
        let Gap { from, to, .. } = gap;
        if gap.margin > gap.limit {
            return Ok(false);
        }
        let allowed = |from, to| -> Vec<Item> {
            let is_allowed = |it: &Item| planner.check(self.metric, it.transfer(from, to)).is_ok();
            self.items_of(from).filter(is_allowed).collect()
        };
        let outgoing = allowed(from, to);
        let incoming = allowed(to, from);
        let ideal = gap.ideal.clamp(gap.margin, gap.limit);
        let neighbors = |heavy: Item| {
            let wanted = heavy.weight as f64 - ideal;
            let position = incoming.partition_point(|it| (it.weight as f64) < wanted);
            let neighbors = incoming.iter().skip(position.saturating_sub(1)).take(2);
            neighbors.map(move |light| (heavy, *light, heavy.weight as f64 - light.weight as f64))
        };
        let best = outgoing
            .into_iter()
            .flat_map(neighbors)
            .filter(|(_, _, net)| (gap.margin..=gap.limit).contains(net))
            .min_by(|a, b| (a.2 - ideal).abs().total_cmp(&(b.2 - ideal).abs()));
        if let Some((heavy, light, _)) = best {
            self.shift(planner, &[(heavy, from, to), (light, to, from)])?;
        }
        Ok(best.is_some())
    }

    /// Transfers each item from the first broker to the second, here and in the planner's layout.
    pub(super) fn shift(
        &mut self,
        planner: &mut Planner,
        items: &[(Item, BrokerId, BrokerId)],
    ) -> Result<(), BudgetSpent> {
        let transfers = items.iter().map(|(it, from, to)| it.transfer(*from, *to));
        planner.apply(self.metric, &transfers.collect::<Vec<_>>())?;
        for (item, from, to) in items {
            if let Some(host) = self.hosts.get_mut(from) {
                host.load -= item.weight as f64;
                host.items.remove(item);
            }
            if let Some(host) = self.hosts.get_mut(to) {
                host.load += item.weight as f64;
                host.items.insert(*item);
            }
        }
        Ok(())
    }
}
