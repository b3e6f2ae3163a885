//! Who owns a cluster's objects: of each of its brokers the process that took them over last. So a process on a node that
//! was given up, or beside a copy of its data directory, learns from the store alone that another has taken its place, and
//! writes and deletes no more.
//!
//! Each takes the number behind the last owner's, put-if-absent. Numbers have no gaps but where old ones were deleted, so
//! whoever looks for those behind it looks at one key, and no listing decides.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_log::planted::{self, Bug};
use uuid::Uuid;

use crate::error::TierError;
use crate::members::{Members, Owner};
use crate::store::{StoreErrorKind, list_all};
use crate::tier::Tier;
use crate::{frame, keys, wire};

const OWNER: [u8; 4] = *b"HWTN";
/// An object lists every broker, in under 64 bytes each, and a cluster has at most 10,000.
const OWNER_BYTES_MAX: u64 = 1 << 20;

/// What an owner has put: who it is, and who owned the objects beside it then.
#[derive(Clone, Debug)]
pub(crate) struct Record {
    pub(crate) owner: Owner,
    pub(crate) beside: Vec<Owner>,
}

/// What is under a number.
enum Found {
    Nothing,
    /// What no owner has left so: who read it back has taken another number.
    Attempt,
    Record(Record),
}

/// What a process knows of its ownership.
#[derive(Clone, Debug)]
pub(crate) struct Ownership {
    own: Owner,
    /// Other brokers' processes.
    beside: BTreeMap<u32, Owner>,
    /// The last number that was looked at.
    pub(crate) seen: u64,
}

impl Ownership {
    fn new(own: Owner) -> Ownership {
        Ownership {
            own,
            beside: BTreeMap::new(),
            seen: 0,
        }
    }

    /// Goes on from the last owner, unless it was started behind this process, or is of a later history. Of those beside it
    /// the ones stay that are still registered.
    fn take_over_from(&mut self, last: &Record, members: &Members) -> Result<(), TierError> {
        self.beside.clear();
        for &other in last.beside.iter().chain([&last.owner]) {
            if other.broker != self.own.broker {
                members.check(other)?;
                if members.is_registered(other) {
                    self.beside.insert(other.broker, other);
                }
            } else if planted::instead(Bug::OwnerOfAnyEpoch, other.epoch > self.own.epoch, false) {
                return Err(TierError::Superseded);
            }
        }
        Ok(())
    }

    /// Goes on beside one that has taken the objects over since, unless it does so in this one's place.
    fn go_on_beside(&mut self, other: Owner, members: &Members) -> Result<(), TierError> {
        if other.process == self.own.process {
            // An attempt whose answer got lost.
            return Ok(());
        }
        if other.broker == self.own.broker {
            return Err(TierError::Superseded);
        }
        members.check(other)?;
        let known = self.beside.insert(other.broker, other);
        // No epoch is given twice, but in two histories.
        match known.is_some_and(|known| known.epoch == other.epoch && known != other) {
            true => Err(TierError::Superseded),
            false => Ok(()),
        }
    }

    fn encode(&self) -> Bytes {
        let message = wire::Owner {
            peers: self.beside.values().map(to_wire).collect(),
            ..to_wire(&self.own)
        };
        frame::encode(OWNER, &message)
    }
}

impl Tier {
    /// Takes the cluster's objects over from whichever process of the same broker owned them before: it gives up within
    /// [`FENCE_AGE_MS_MAX`](crate::limits::FENCE_AGE_MS_MAX). Other brokers' go on. Again is another number.
    ///
    /// # Errors
    /// [`TierError::Superseded`] if one of a higher epoch, or of a later history, has taken them over.
    pub(crate) async fn take_over(
        &self,
        own: Owner,
        members: &Members,
    ) -> Result<Ownership, TierError> {
        let mut ownership = Ownership::new(own);
        let prefix = keys::owner_prefix(self.cluster());
        let listed = list_all(self.store(), &prefix).await?;
        let number = |key: &String| keys::digits(key.strip_prefix(&prefix)?, 20);
        let listed: Vec<u64> = listed.iter().filter_map(number).collect();
        // The last one that can be read. Behind it are attempts at most, whose bytes were not what was sent.
        for &number in listed.iter().rev() {
            if let Found::Record(last) = self.owner(number).await? {
                ownership.take_over_from(&last, members)?;
                break;
            }
        }
        let next = listed.last().map_or(1, |last| last.saturating_add(1));
        let kept = members.owners_kept();
        for number in next..next.saturating_add(kept) {
            let key = keys::owner(self.cluster(), number);
            let bytes = ownership.encode();
            match self.store().put_if_absent(&key, bytes.clone()).await {
                // The listing lagged, somebody was quicker, or an attempt whose answer got lost was ours.
                Err(error) if error.kind == StoreErrorKind::Exists => {
                    if let Found::Record(last) = self.owner(number).await? {
                        ownership.take_over_from(&last, members)?;
                    }
                    continue;
                }
                put => put?,
            }
            self.verify_small(&key, &bytes).await?;
            self.forget_owners(&listed, number, kept).await;
            ownership.seen = number;
            return Ok(ownership);
        }
        Err(TierError::Damaged {
            object: keys::owner(self.cluster(), next),
            detail: format!("and {kept} numbers after it are taken"),
        })
    }

    /// Looks at those that have taken the objects over since.
    ///
    /// # Errors
    /// [`TierError::Superseded`] if one of them did so in this one's place. An owner that has not looked until the last
    /// number that it knows was deleted has been superseded too: numbers go in their order, so that one is looked for last.
    pub(crate) async fn look_behind(
        &self,
        mut ownership: Ownership,
        members: &Members,
    ) -> Result<Ownership, TierError> {
        loop {
            let number = ownership.seen.saturating_add(1);
            match self.owner(number).await? {
                Found::Nothing => break,
                Found::Attempt => {}
                Found::Record(record) => ownership.go_on_beside(record.owner, members)?,
            }
            ownership.seen = number;
        }
        let key = keys::owner(self.cluster(), ownership.seen);
        match self.store().stat(&key).await {
            Err(error) if error.kind == StoreErrorKind::NotFound => Err(TierError::Superseded),
            stat => Ok(stat.map(|_| ownership)?),
        }
    }

    async fn owner(&self, number: u64) -> Result<Found, TierError> {
        let key = keys::owner(self.cluster(), number);
        let read = || self.store().read(&key, 0..OWNER_BYTES_MAX);
        let bytes = match read().await {
            Err(error) if error.kind == StoreErrorKind::NotFound => return Ok(Found::Nothing),
            read => read?,
        };
        if let Ok(record) = decode(&bytes) {
            return Ok(Found::Record(record));
        }
        match read().await? == bytes {
            true => Ok(Found::Attempt),
            false => Err(TierError::Unverified {
                object: key.clone(),
                detail: "reads differently each time".to_owned(),
            }),
        }
    }

    /// Deletes owners that are long superseded, none before those below it: an owner whose number is still there would take
    /// a successor that is not for one that never was. What fails is tried again by the next one to take over.
    async fn forget_owners(&self, listed: &[u64], number: u64, kept: u64) {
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
        process: owner.process.into(),
        peers: Vec::new(),
    }
}

fn decode(bytes: &[u8]) -> Result<Record, String> {
    let message: wire::Owner = frame::decode(OWNER, bytes)?;
    Ok(Record {
        owner: from_wire(&message)?,
        beside: message
            .peers
            .iter()
            .map(from_wire)
            .collect::<Result<_, _>>()?,
    })
}

/// Versions for clusters of one broker have put its epoch alone. It was the first of its cluster.
fn from_wire(message: &wire::Owner) -> Result<Owner, String> {
    let is_alone = message.broker == 0;
    Ok(Owner {
        broker: if is_alone { 1 } else { message.broker },
        epoch: message.broker_epoch,
        process: match is_alone {
            true => Uuid::nil(),
            false => wire::uuid(&message.process)?,
        },
    })
}
