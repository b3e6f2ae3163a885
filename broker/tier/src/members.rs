//! What the metadata here say of the cluster's brokers, and how new that is.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};
use uuid::Uuid;

use crate::error::TierError;
use crate::limits::{CONFIRMED_AGE_MS_MAX, OWNERS_KEPT, OWNERS_KEPT_PER_BROKER};

/// A process that owns a cluster's objects, beside those of other brokers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Owner {
    /// Its broker.
    pub broker: u32,
    /// Under which the broker is registered: it rises with each start on a data directory.
    pub epoch: u64,
    /// Drawn by the process: on two copies of the metadata two may have one epoch.
    pub process: Uuid,
}

/// The brokers of a cluster, as one of them knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Members {
    /// By the own monotonic clock: the metadata here are as new as the quorum's were at this time, at which it had this
    /// process for the broker that it is.
    pub confirmed_ms: u64,
    /// Revision of the metadata. A broker's epoch is the revision of its registration.
    pub revision: u64,
    /// Epochs under which brokers are registered.
    pub epochs: BTreeMap<u32, u64>,
    /// Lower ids without an epoch belong to retired brokers.
    pub next_broker: u32,
}

impl Members {
    /// A cluster of one broker: nobody else changes its metadata.
    pub fn alone() -> Members {
        Members {
            confirmed_ms: u64::MAX,
            revision: u64::MAX,
            epochs: BTreeMap::new(),
            next_broker: 0,
        }
    }

    /// Whether the quorum has confirmed lately what this broker leads.
    pub(crate) fn check_confirmed(&self, now_ms: u64) -> Result<(), TierError> {
        let unconfirmed_ms = now_ms.saturating_sub(self.confirmed_ms);
        match unconfirmed_ms <= CONFIRMED_AGE_MS_MAX {
            true => Ok(()),
            false => Err(TierError::Unconfirmed { unconfirmed_ms }),
        }
    }

    /// Whether another broker's process may be of this cluster. One with an epoch that these metadata have passed without
    /// giving it is of a copy of them, which has gone on by itself. A retired broker's epochs are forgotten, so its
    /// owner objects prove nothing.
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
        match epoch > self.revision {
            true => Err(TierError::UnknownOwner { broker, epoch }),
            false => Err(TierError::Superseded),
        }
    }

    /// Owner objects that stay in the bucket.
    pub(crate) fn owners_kept(&self) -> u64 {
        OWNERS_KEPT + OWNERS_KEPT_PER_BROKER * self.epochs.len() as u64
    }

    /// Whether a broker is registered under just this epoch.
    pub(crate) fn is_registered(&self, owner: Owner) -> bool {
        self.epochs.get(&owner.broker) == Some(&owner.epoch)
    }
}
