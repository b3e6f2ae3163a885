//! Racks, the failure domains of brokers.

use std::collections::BTreeMap;

use super::Image;
use crate::ids::BrokerId;

/// The rack of each broker. A broker without a rack is treated as the only broker in a separate
/// rack.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Racks(pub(crate) BTreeMap<BrokerId, String>);

impl Racks {
    /// Returns how many of `others` are in the same rack as `broker`.
    pub(crate) fn replicas_in_rack(&self, broker: BrokerId, others: &[BrokerId]) -> usize {
        let Some(rack) = self.0.get(&broker) else {
            return 0;
        };
        let same = |other: &&BrokerId| **other != broker && self.0.get(*other) == Some(rack);
        others.iter().filter(same).count()
    }

    /// Returns the first of the candidates whose racks contain the fewest of `others`.
    pub(crate) fn first_in_emptiest_rack(
        &self,
        candidates: impl Iterator<Item = BrokerId> + Clone,
        others: &[BrokerId],
    ) -> Option<BrokerId> {
        let count = |id: &BrokerId| self.replicas_in_rack(*id, others);
        // An unused rack usually ends the search after a few brokers.
        let in_unused_rack = candidates.clone().find(|id| count(id) == 0);
        in_unused_rack.or_else(|| candidates.min_by_key(count))
    }

    /// Returns the first broker of each rack, then the second of each, and so on, otherwise keeping
    /// the order.
    pub(crate) fn interleave(&self, brokers: &[BrokerId]) -> Vec<BrokerId> {
        let mut seen = BTreeMap::new();
        let mut rank = |broker| {
            self.0.get(broker).map_or(0, |rack| {
                *seen.entry(rack).and_modify(|rank| *rank += 1).or_insert(0)
            })
        };
        let mut ranked: Vec<(usize, BrokerId)> = brokers
            .iter()
            .map(|broker| (rank(broker), *broker))
            .collect();
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.into_iter().map(|(_, broker)| broker).collect()
    }

    /// Picks the broker for a new replica of a partition whose existing replicas are on `others`.
    /// `load` maps each candidate broker to its replica count. Prefers the rack that contains the
    /// fewest of `others`, then the least loaded broker.
    pub(crate) fn best_host(
        &self,
        load: &BTreeMap<BrokerId, usize>,
        others: &[BrokerId],
    ) -> Option<BrokerId> {
        load.iter()
            .filter(|(id, _)| !others.contains(id))
            .min_by_key(|(id, load)| (self.replicas_in_rack(**id, others), **load, **id))
            .map(|(id, _)| *id)
    }
}

impl Image {
    pub(crate) fn racks(&self) -> Racks {
        let named = self.brokers().filter(|broker| !broker.rack.is_empty());
        Racks(
            named
                .map(|broker| (broker.id, broker.rack.clone()))
                .collect(),
        )
    }
}
