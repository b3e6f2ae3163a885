//! Ownership of a cluster's objects.
//!
//! For each broker, the owner is the process that most recently wrote an owner object. A process on
//! an abandoned node, or one whose data directory was copied, can thus learn from the store alone
//! that it has been replaced, and then stops writing and deleting.
//!
//! Owner objects are numbered, and each new owner claims the next number with a put-if-absent. The
//! numbers have no gaps, except that old objects are deleted. Checking for a newer owner therefore
//! reads one key and never depends on a listing.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_log::planted::{self, Bug};
use uuid::Uuid;

use crate::error::TierError;
use crate::members::{Members, Owner};
use crate::store::{StoreErrorKind, list_all};
use crate::tier::Tier;
use crate::{frame, keys, wire};

const OWNER_MAGIC: [u8; 4] = *b"HWTN";
/// Maximum size of an owner object. It lists every broker in under 64 bytes each, and a cluster has
/// at most 10,000 brokers.
const OWNER_BYTES_MAX: u64 = 1 << 20;

/// The contents of an owner object: the process that wrote it, and the owning processes of the
/// other brokers at that time.
#[derive(Clone, Debug)]
pub(crate) struct OwnerRecord {
    pub(crate) owner: Owner,
    pub(crate) peers: Vec<Owner>,
}

/// The contents found under an owner number.
enum OwnerSlot {
    Empty,
    /// A corrupt object. The process that wrote it noticed this when reading it back, and claimed
    /// another number instead.
    FailedAttempt,
    Record(OwnerRecord),
}

/// A process's view of its ownership.
#[derive(Clone, Debug)]
pub(crate) struct Ownership {
    own_process: Owner,
    /// The owning processes of the other brokers.
    peers: BTreeMap<u32, Owner>,
    /// The highest owner number checked so far.
    pub(crate) checked_up_to: u64,
}

impl Ownership {
    fn new(own_process: Owner) -> Ownership {
        Ownership {
            own_process,
            peers: BTreeMap::new(),
            checked_up_to: 0,
        }
    }

    /// Takes over from the most recent owner record, keeping those of its peers that are still
    /// registered. Fails if the record names a newer process of this broker, or a process of
    /// another broker that is inconsistent with the local metadata.
    fn take_over_from(&mut self, last: &OwnerRecord, members: &Members) -> Result<(), TierError> {
        self.peers.clear();
        for &other in last.peers.iter().chain([&last.owner]) {
            if other.broker != self.own_process.broker {
                members.check_peer(other)?;
                if members.is_registered(other) {
                    self.peers.insert(other.broker, other);
                }
            } else if planted::substitute(
                Bug::OwnerOfAnyEpoch,
                other.epoch > self.own_process.epoch,
                false,
            ) {
                return Err(TierError::Superseded);
            }
        }
        Ok(())
    }

    /// Records a newer owner as a peer. Fails if that owner replaces this process.
    fn add_peer(&mut self, other: Owner, members: &Members) -> Result<(), TierError> {
        if other.process_id == self.own_process.process_id {
            // This process wrote the object itself, in an attempt whose response was lost.
            return Ok(());
        }
        if other.broker == self.own_process.broker {
            return Err(TierError::Superseded);
        }
        members.check_peer(other)?;
        let previous = self.peers.insert(other.broker, other);
        // Two processes of one broker can only have the same epoch if copies of the metadata have
        // diverged.
        if previous.is_some_and(|previous| previous.epoch == other.epoch && previous != other) {
            Err(TierError::Superseded)
        } else {
            Ok(())
        }
    }

    fn encode(&self) -> Bytes {
        let message = wire::Owner {
            peers: self.peers.values().map(to_wire).collect(),
            ..to_wire(&self.own_process)
        };
        frame::encode(OWNER_MAGIC, &message)
    }
}

impl Tier {
    /// Takes ownership of the cluster's objects from the same broker's previous process, which
    /// stops within [`FENCE_AGE_MS_MAX`](crate::limits::FENCE_AGE_MS_MAX). Other brokers are
    /// unaffected. Each call claims a new owner number.
    ///
    /// # Errors
    /// [`TierError::Superseded`] if the objects are already owned by a process with a higher epoch,
    /// or by one from a diverged copy of the metadata.
    pub(crate) async fn take_over(
        &self,
        own_process: Owner,
        members: &Members,
    ) -> Result<Ownership, TierError> {
        let mut ownership = Ownership::new(own_process);
        let prefix = keys::owner_prefix(self.cluster());
        let listed = list_all(self.store(), &prefix).await?;
        let number = |key: &String| keys::digits(key.strip_prefix(&prefix)?, 20);
        let listed: Vec<u64> = listed.iter().filter_map(number).collect();
        // Find the last readable owner. Any later objects are corrupt attempts.
        for &number in listed.iter().rev() {
            if let OwnerSlot::Record(last) = self.read_owner(number).await? {
                ownership.take_over_from(&last, members)?;
                break;
            }
        }
        let first_free_number = listed.last().map_or(1, |last| last.saturating_add(1));
        let owners_kept = members.owners_kept();
        for number in first_free_number..first_free_number.saturating_add(owners_kept) {
            let key = keys::owner(self.cluster(), number);
            let bytes = ownership.encode();
            match self.store().put_if_absent(&key, bytes.clone()).await {
                // The listing lagged, another process was faster, or this is our own attempt whose
                // response was lost.
                Err(error) if error.kind == StoreErrorKind::Exists => {
                    if let OwnerSlot::Record(last) = self.read_owner(number).await? {
                        ownership.take_over_from(&last, members)?;
                    }
                    continue;
                }
                put => put?,
            }
            self.verify_by_read_back(&key, &bytes).await?;
            self.prune_owners(&listed, number, owners_kept).await;
            ownership.checked_up_to = number;
            return Ok(ownership);
        }
        Err(TierError::Damaged {
            object: keys::owner(self.cluster(), first_free_number),
            detail: format!("and {owners_kept} numbers after it are taken"),
        })
    }

    /// Checks the owner objects that have appeared since the last check.
    ///
    /// # Errors
    /// [`TierError::Superseded`] if one of them replaces this process, or if the last owner object
    /// that this process saw has been deleted.
    ///
    /// A missing next object could mean that there is no newer owner, or that the newer object has
    /// already been pruned. Objects are pruned in ascending order, so finding the last seen object
    /// afterwards rules out the second case.
    pub(crate) async fn check_newer_owners(
        &self,
        mut ownership: Ownership,
        members: &Members,
    ) -> Result<Ownership, TierError> {
        loop {
            let number = ownership.checked_up_to.saturating_add(1);
            match self.read_owner(number).await? {
                OwnerSlot::Empty => break,
                OwnerSlot::FailedAttempt => {}
                OwnerSlot::Record(record) => ownership.add_peer(record.owner, members)?,
            }
            ownership.checked_up_to = number;
        }
        let key = keys::owner(self.cluster(), ownership.checked_up_to);
        match self.store().stat(&key).await {
            Err(error) if error.kind == StoreErrorKind::NotFound => Err(TierError::Superseded),
            stat => Ok(stat.map(|_| ownership)?),
        }
    }

    async fn read_owner(&self, number: u64) -> Result<OwnerSlot, TierError> {
        let key = keys::owner(self.cluster(), number);
        let read = || self.store().read(&key, 0..OWNER_BYTES_MAX);
        let bytes = match read().await {
            Err(error) if error.kind == StoreErrorKind::NotFound => return Ok(OwnerSlot::Empty),
            read => read?,
        };
        if let Ok(record) = decode(&bytes) {
            return Ok(OwnerSlot::Record(record));
        }
        if read().await? == bytes {
            Ok(OwnerSlot::FailedAttempt)
        } else {
            Err(TierError::Unverified {
                object: key.clone(),
                detail: "reads differently each time".to_owned(),
            })
        }
    }

    /// Deletes old owner objects in ascending order, and stops at the first failure. If an object
    /// outlived its successor, the process that wrote it could wrongly conclude that there is no
    /// newer owner. The next owner retries failed deletions.
    async fn prune_owners(&self, listed: &[u64], number: u64, kept: u64) {
        let is_old = |old: &&u64| old.saturating_add(kept) <= number;
        for &old in listed.iter().filter(is_old) {
            let key = keys::owner(self.cluster(), old);
            if self.store().delete(&key).await.is_err() {
                return;
            }
        }
    }
}

fn to_wire(owner: &Owner) -> wire::Owner {
    wire::Owner {
        broker_epoch: owner.epoch,
        broker: owner.broker,
        process: owner.process_id.into(),
        peers: Vec::new(),
    }
}

fn decode(bytes: &[u8]) -> Result<OwnerRecord, String> {
    let message: wire::Owner = frame::decode(OWNER_MAGIC, bytes)?;
    Ok(OwnerRecord {
        owner: from_wire(&message)?,
        peers: message
            .peers
            .iter()
            .map(from_wire)
            .collect::<Result<_, _>>()?,
    })
}

/// Decodes an owner. Single-broker releases wrote only the epoch, and their broker always had id 1.
fn from_wire(message: &wire::Owner) -> Result<Owner, String> {
    let is_legacy = message.broker == 0;
    Ok(Owner {
        broker: if is_legacy { 1 } else { message.broker },
        epoch: message.broker_epoch,
        process_id: if is_legacy {
            Uuid::nil()
        } else {
            wire::uuid(&message.process)?
        },
    })
}
