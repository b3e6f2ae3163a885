//! The cluster's broker membership according to the local metadata, and how recently the quorum
//! confirmed it.

use std::collections::BTreeMap;

use headwater_core::metadata::Image;
use headwater_log::planted::{self, Bug};
use uuid::Uuid;

use crate::error::TierError;
use crate::limits::{CONFIRMED_AGE_MS_MAX, OWNERS_KEPT, OWNERS_KEPT_PER_BROKER};

/// One broker process as an owner of the cluster's objects. The current processes of all brokers
/// own the objects jointly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Owner {
    pub broker: u32,
    /// The broker's registration epoch, which increases with each start on a data directory.
    pub epoch: u64,
    /// A random id of the process. The epoch alone does not identify a process, because two
    /// diverged copies of the metadata can assign the same epoch.
    pub process_id: Uuid,
}

/// The brokers of a cluster, as seen by one of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Members {
    /// The latest local monotonic time at which the quorum confirmed that the local metadata was up
    /// to date and that this process was the registered broker.
    pub confirmed_ms: u64,
    /// Revision of the metadata. A broker's epoch is the revision of its registration.
    pub revision: u64,
    /// The registration epoch of each broker.
    pub epochs: BTreeMap<u32, u64>,
    /// The next broker id to be allocated. A lower id that is missing from `epochs` belongs to a
    /// retired broker.
    pub next_broker_id: u32,
}

impl Members {
    /// Extracts the membership from an image that was read after `confirmed_ms` was.
    pub(crate) fn from_image(image: &Image, confirmed_ms: u64) -> Members {
        let epochs = image.brokers().map(|broker| (broker.id.0, broker.epoch.0));
        Members {
            confirmed_ms,
            revision: image.revision().0,
            epochs: epochs.collect(),
            next_broker_id: image.next_broker_id().0,
        }
    }

    /// Membership of a single-broker cluster, whose metadata is always current.
    pub fn single_broker() -> Members {
        Members {
            confirmed_ms: u64::MAX,
            revision: u64::MAX,
            epochs: BTreeMap::new(),
            next_broker_id: 0,
        }
    }

    /// Checks that the quorum has confirmed the local metadata recently enough for this broker to
    /// act as the leader of its partitions.
    pub(crate) fn check_confirmed(&self, now_ms: u64) -> Result<(), TierError> {
        let unconfirmed_ms = now_ms.saturating_sub(self.confirmed_ms);
        if unconfirmed_ms <= CONFIRMED_AGE_MS_MAX {
            Ok(())
        } else {
            Err(TierError::Unconfirmed { unconfirmed_ms })
        }
    }

    /// Checks that another broker's process is consistent with the local metadata.
    ///
    /// An epoch is the revision of a registration. If the local metadata has reached that revision
    /// but has only an older registration for the broker, the process was registered in a diverged
    /// copy of the metadata. Owners of retired brokers are always accepted, because the metadata no
    /// longer has their epochs to compare with.
    pub(crate) fn check_peer(&self, other: Owner) -> Result<(), TierError> {
        let Owner { broker, epoch, .. } = other;
        let was_allocated = broker < self.next_broker_id;
        let registered = match self.epochs.get(&broker) {
            Some(registered) => *registered,
            None if planted::substitute(Bug::RetiredOwnerIsForeign, was_allocated, false) => {
                return Ok(());
            }
            None => 0,
        };
        if planted::substitute(Bug::OwnerOfAnyHistory, epoch <= registered, true) {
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
