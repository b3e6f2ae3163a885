//! A profile selects the features that a run may use. All other parameters are drawn at random from
//! the run's seed.

use std::fmt;

use clap::ValueEnum;

use crate::rng::Rng;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Profile {
    /// The quorum, replicas and groups, without a tier.
    Replication,
    /// The quorum, replicas and groups, with a tier.
    Tier,
    /// Compacted topics, and groups that mix protocols. Some seeds have a tier or racks.
    Compaction,
    /// Transactions and copy jobs. Some seeds have a tier, compaction or racks.
    Transactions,
    /// The cluster is destroyed twice, and restored or recovered.
    Disasters,
    /// A mirror of a Kafka cluster. Some seeds have a tier, compaction, transactions or disasters.
    Mirrors,
    /// Queues and their workers. Some seeds have a tier, compaction, transactions, losses or disasters.
    Queues,
    /// Replication through a faulty bucket. Some seeds have compaction, transactions or no other fault.
    Transfers,
    /// Several losses of committed records. Some seeds have a tier, compaction, transactions or queues.
    Losses,
    /// Brokers lack file descriptors, and have compaction and transactions. Some seeds have a tier.
    Descriptors,
    /// Wall clocks that are wrong by hours or by 400 days, across restarts. Some seeds have a tier.
    Clocks,
    /// The balancer evens out skewed loads. Some seeds have a tier, racks, transactions or repairs.
    Balance,
    /// A tier, compaction, transactions, queues and racks at once. Some seeds also have disasters or a mirror.
    Mixed,
}

impl Profile {
    /// Picks one of `profiles` at random for a seed. `seed % profiles.len()` would not do:
    /// scenarios are also selected by remainders, such as `seed % 8`, so some combinations of
    /// profile and scenario would never occur.
    pub fn for_seed(profiles: &[Profile], seed: u64) -> Profile {
        *Rng::new(seed.rotate_left(32)).choose(profiles)
    }

    pub(in crate::cluster) fn has_mirror(self, seed: u64) -> bool {
        self == Profile::Mirrors
            || (self == Profile::Mixed && Rng::new(seed.rotate_left(16)).below(2) == 0)
    }

    pub(in crate::cluster) fn has_tier(self, seed: u64) -> bool {
        match self {
            Profile::Replication => false,
            Profile::Balance
            | Profile::Clocks
            | Profile::Compaction
            | Profile::Descriptors
            | Profile::Losses
            | Profile::Mirrors
            | Profile::Queues
            | Profile::Transactions
            | Profile::Transfers => seed.is_multiple_of(2),
            Profile::Tier | Profile::Disasters | Profile::Mixed => true,
        }
    }
}

impl fmt::Display for Profile {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.to_possible_value().expect("no profile is hidden");
        formatter.write_str(value.get_name())
    }
}
