//! The voter configuration.

use std::collections::BTreeSet;

use crate::ids::BrokerId;
use crate::pb::quorum as pb;

/// The voting brokers. During a change, a majority of both sets is required (joint consensus).
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Voters {
    /// The current voters, or the incoming ones during a change.
    pub present: BTreeSet<BrokerId>,
    /// The outgoing voters during a change, otherwise empty.
    pub former: BTreeSet<BrokerId>,
}

impl Voters {
    /// Returns a configuration with a single voter.
    pub fn alone(broker: BrokerId) -> Voters {
        Voters {
            present: BTreeSet::from([broker]),
            former: BTreeSet::new(),
        }
    }

    /// Whether the broker is in either set.
    pub fn has(&self, broker: BrokerId) -> bool {
        self.present.contains(&broker) || self.former.contains(&broker)
    }

    /// Returns the union of both sets.
    pub(super) fn all(&self) -> BTreeSet<BrokerId> {
        self.present.union(&self.former).copied().collect()
    }

    /// Returns the highest value that a majority of each set has reached.
    pub(super) fn reached(&self, number: impl Fn(BrokerId) -> u64) -> u64 {
        let of = |set: &BTreeSet<BrokerId>| {
            let mut numbers: Vec<u64> = set.iter().map(|broker| number(*broker)).collect();
            numbers.sort_unstable_by(|a, b| b.cmp(a));
            numbers.get(numbers.len() / 2).copied()
        };
        let present = of(&self.present).unwrap_or(0);
        of(&self.former).map_or(present, |former| former.min(present))
    }

    /// Whether the voters that match the predicate form a majority of each set.
    pub(super) fn agree(&self, says_yes: impl Fn(BrokerId) -> bool) -> bool {
        self.reached(|broker| u64::from(says_yes(broker))) > 0
    }
}

impl From<&Voters> for pb::Voters {
    fn from(voters: &Voters) -> pb::Voters {
        let ids = |set: &BTreeSet<BrokerId>| set.iter().map(|broker| broker.0).collect();
        pb::Voters {
            incoming: ids(&voters.present),
            outgoing: ids(&voters.former),
        }
    }
}

impl From<pb::Voters> for Voters {
    fn from(message: pb::Voters) -> Voters {
        let set = |ids: Vec<u32>| ids.into_iter().map(BrokerId).collect();
        Voters {
            present: set(message.incoming),
            former: set(message.outgoing),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(present: &[u32], former: &[u32]) -> Voters {
        pb::Voters {
            incoming: present.to_vec(),
            outgoing: former.to_vec(),
        }
        .into()
    }

    #[test]
    fn more_than_half_of_each_set_decides() {
        let number = |broker: BrokerId| u64::from(broker.0) * 10;
        assert_eq!(
            voters(&[], &[]).reached(number),
            0,
            "an empty set has no majority"
        );
        assert_eq!(voters(&[1], &[]).reached(number), 10);
        assert_eq!(voters(&[1, 2], &[]).reached(number), 10);
        assert_eq!(voters(&[1, 2, 3], &[]).reached(number), 20);
        assert_eq!(voters(&[1, 2, 3, 4], &[]).reached(number), 20);
        assert_eq!(voters(&[1, 2, 3], &[1]).reached(number), 10);
        assert_eq!(voters(&[1], &[3, 4, 5]).reached(number), 10);
        assert!(voters(&[1, 2, 3], &[]).agree(|broker| broker.0 > 1));
        assert!(!voters(&[1, 2, 3], &[1]).agree(|broker| broker.0 > 1));
    }
}
