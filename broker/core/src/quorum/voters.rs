//! The voter configuration.

use std::collections::BTreeSet;

use headwater_log::planted::{self, Bug};

use crate::ids::BrokerId;
use crate::pb::quorum as pb;

/// The voting brokers. During a change, a majority of both sets is required (joint consensus).
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Voters {
    /// The current voters, or the incoming ones during a change.
    pub current: BTreeSet<BrokerId>,
    /// The outgoing voters during a change, otherwise empty.
    pub outgoing: BTreeSet<BrokerId>,
}

impl Voters {
    /// Returns a configuration with a single voter.
    pub fn single(broker: BrokerId) -> Voters {
        Voters {
            current: BTreeSet::from([broker]),
            outgoing: BTreeSet::new(),
        }
    }

    /// Whether the broker is in either set.
    pub fn contains(&self, broker: BrokerId) -> bool {
        self.current.contains(&broker) || self.outgoing.contains(&broker)
    }

    /// Whether the broker is a voter, and no other is.
    pub(super) fn is_only(&self, broker: BrokerId) -> bool {
        let mut voters = self.current.iter().chain(&self.outgoing);
        self.contains(broker) && voters.all(|voter| *voter == broker)
    }

    /// Returns the union of both sets.
    pub(super) fn all(&self) -> BTreeSet<BrokerId> {
        self.current.union(&self.outgoing).copied().collect()
    }

    /// Returns the highest value that a majority of each set has reached.
    pub(super) fn majority_value(&self, value_of: impl Fn(BrokerId) -> u64) -> u64 {
        let majority_of = |set: &BTreeSet<BrokerId>| {
            let mut numbers: Vec<u64> = set.iter().map(|broker| value_of(*broker)).collect();
            numbers.sort_unstable_by(|a, b| b.cmp(a));
            numbers.get(numbers.len() / 2).copied()
        };
        let current = majority_of(&self.current).unwrap_or(0);
        let outgoing = majority_of(&self.outgoing);
        planted::substitute(Bug::OutgoingVotersIgnored, outgoing, None)
            .map_or(current, |outgoing| outgoing.min(current))
    }

    /// Whether the voters that match the predicate form a majority of each set.
    pub(super) fn has_majority(&self, predicate: impl Fn(BrokerId) -> bool) -> bool {
        self.majority_value(|broker| u64::from(predicate(broker))) > 0
    }
}

impl From<&Voters> for pb::Voters {
    fn from(voters: &Voters) -> pb::Voters {
        let ids = |set: &BTreeSet<BrokerId>| set.iter().map(|broker| broker.0).collect();
        pb::Voters {
            incoming: ids(&voters.current),
            outgoing: ids(&voters.outgoing),
        }
    }
}

impl From<pb::Voters> for Voters {
    fn from(message: pb::Voters) -> Voters {
        let set = |ids: Vec<u32>| ids.into_iter().map(BrokerId).collect();
        Voters {
            current: set(message.incoming),
            outgoing: set(message.outgoing),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(current: &[u32], outgoing: &[u32]) -> Voters {
        pb::Voters {
            incoming: current.to_vec(),
            outgoing: outgoing.to_vec(),
        }
        .into()
    }

    #[test]
    fn a_sole_voter_has_no_other_in_either_set() {
        assert!(voters(&[1], &[]).is_only(BrokerId(1)));
        assert!(voters(&[1], &[1]).is_only(BrokerId(1)));
        assert!(!voters(&[], &[]).is_only(BrokerId(1)));
        assert!(!voters(&[1, 2], &[]).is_only(BrokerId(1)));
        assert!(!voters(&[1], &[2]).is_only(BrokerId(1)));
    }

    #[test]
    fn a_majority_of_each_set_is_required() {
        let number = |broker: BrokerId| u64::from(broker.0) * 10;
        assert_eq!(
            voters(&[], &[]).majority_value(number),
            0,
            "an empty set has no majority"
        );
        assert_eq!(voters(&[1], &[]).majority_value(number), 10);
        assert_eq!(voters(&[1, 2], &[]).majority_value(number), 10);
        assert_eq!(voters(&[1, 2, 3], &[]).majority_value(number), 20);
        assert_eq!(voters(&[1, 2, 3, 4], &[]).majority_value(number), 20);
        assert_eq!(voters(&[1, 2, 3], &[1]).majority_value(number), 10);
        assert_eq!(voters(&[1], &[3, 4, 5]).majority_value(number), 10);
        assert!(voters(&[1, 2, 3], &[]).has_majority(|broker| broker.0 > 1));
        assert!(!voters(&[1, 2, 3], &[1]).has_majority(|broker| broker.0 > 1));
    }
}
