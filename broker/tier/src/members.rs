//! The cluster's broker membership according to the local metadata, and its freshness.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};
use uuid::Uuid;

use crate::error::TierError;
use crate::limits::{CONFIRMED_AGE_MS_MAX, OWNERS_KEPT, OWNERS_KEPT_PER_BROKER};

/// A broker process that owns a cluster's objects, jointly with the processes of the other brokers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Owner {
    pub broker: u32,
    /// The broker's registration epoch, which increases with each start on a data directory.
    pub epoch: u64,
    /// A random id of the process. Two diverged copies of the metadata can assign the same epoch
    /// twice.
    pub process: Uuid,
}

/// The brokers of a cluster, as seen by one of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Members {
    /// Local monotonic time at which the local metadata was last known to be up to date with the
    /// quorum, with this process as the registered broker.
    pub confirmed_ms: u64,
    /// Revision of the metadata. A broker's epoch is the revision of its registration.
    pub revision: u64,
    /// The registration epoch of each broker.
    pub epochs: BTreeMap<u32, u64>,
    /// Lower ids without an epoch belong to retired brokers.
    pub next_broker: u32,
}

impl Members {
    /// Membership of a single-broker cluster, whose metadata is always current.
    pub fn single_broker() -> Members {
        Members {
            confirmed_ms: u64::MAX,
            revision: u64::MAX,
            epochs: BTreeMap::new(),
            next_broker: 0,
        }
    }

    /// Checks that the quorum has recently confirmed this broker's leaderships.
    pub(crate) fn check_confirmed(&self, now_ms: u64) -> Result<(), TierError> {
        let unconfirmed_ms = now_ms.saturating_sub(self.confirmed_ms);
        if unconfirmed_ms <= CONFIRMED_AGE_MS_MAX {
            Ok(())
        } else {
            Err(TierError::Unconfirmed { unconfirmed_ms })
        }
    }

    /// Checks that another broker's process can belong to this cluster's history. An epoch that the
    /// local metadata has passed without assigning it comes from a diverged copy. A retired
    /// broker's epochs are forgotten, so its owner objects prove nothing.
    pub(crate) fn check(&self, other: Owner) -> Result<(), TierError> {
        let Owner { broker, epoch, .. } = other;
        let registered = match self.epochs.get(&broker) {
            Some(registered) => *registered,
            None if broker < self.next_broker => return Ok(()),
            None => 0,
        };
        if planted::instead(Bug::OwnerOfAnyHistory, epoch <= registered, true) {
            return Ok(());
        }
        if epoch > self.revision {
            Err(TierError::UnknownOwner { broker, epoch })
        } else {
            Err(TierError::Superseded)
        }
    }

    /// Returns the number of owner objects to keep in the bucket.
    pub(crate) fn owners_kept(&self) -> u64 {
        OWNERS_KEPT + OWNERS_KEPT_PER_BROKER * self.epochs.len() as u64
    }

    /// Returns whether the owner's broker is registered under exactly this epoch.
    pub(crate) fn is_registered(&self, owner: Owner) -> bool {
        self.epochs.get(&owner.broker) == Some(&owner.epoch)
    }
}
