//! The logs that live brokers hold of leaderless partitions. An unclean election picks the best.
//!
//! The metadata knows neither the logs of replicas outside of the ISR, nor the former replicas that
//! still have their files. The brokers are therefore queried right before the election.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};
use headwater_log::{LogView, PartitionKey};

use crate::ids::BrokerId;
use crate::metadata::{Image, LogEnd, RECOVERY_LEVEL};

/// The log of a replica or a former replica. The greater copy is the better leader.
///
/// The end counts first. A shorter leader would truncate the other copy, whereas a damaged leader is
/// repaired from its followers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct LogCopy {
    pub end: LogEnd,
    pub is_intact: bool,
}

impl LogCopy {
    pub fn of(view: &LogView) -> LogCopy {
        LogCopy {
            end: LogEnd {
                leader_epoch: view.last_epoch(),
                offset: view.end(),
            },
            is_intact: !view.is_damaged(),
        }
    }
}

/// The copies that brokers have reported.
#[derive(Debug, Default)]
pub struct Copies(BTreeMap<PartitionKey, BTreeMap<BrokerId, LogCopy>>);

impl Copies {
    /// Returns the brokers that must all report. Empty if one is too old for that, because its copy
    /// could not be compared.
    pub fn brokers_to_query(image: &Image) -> Vec<BrokerId> {
        let live = || image.brokers().filter(|broker| !broker.fenced);
        if live().any(|broker| broker.feature_level_max < RECOVERY_LEVEL) {
            return Vec::new();
        }
        live().map(|broker| broker.id).collect()
    }

    pub fn insert(&mut self, key: PartitionKey, broker: BrokerId, copy: LogCopy) {
        self.0.entry(key).or_default().insert(broker, copy);
    }

    pub(super) fn contains(&self, key: PartitionKey, broker: BrokerId) -> bool {
        self.0
            .get(&key)
            .is_some_and(|copies| copies.contains_key(&broker))
    }

    /// Returns the broker with the best copy: `preferred`, unless another one's is better.
    pub fn best(&self, key: PartitionKey, preferred: Option<BrokerId>) -> Option<BrokerId> {
        let copies = planted::substitute(Bug::LiveCopiesIgnored, self.0.get(&key), None);
        let copies = copies.into_iter().flatten();
        let best = copies.max_by_key(|(id, copy)| (**copy, Some(**id) == preferred));
        best.map(|(id, _)| *id).or(preferred)
    }
}
