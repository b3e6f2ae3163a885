//! The fence is an object which records that another cluster has adopted this cluster's objects.
//! Once it exists, this cluster stops writing and deleting. This module checks for the fence, for
//! newer owners and for holds.

use std::sync::{Mutex, MutexGuard, PoisonError};

use headwater_log::planted::{self, Bug};

use crate::error::TierError;
use crate::hold::Hold;
use crate::limits::FENCE_AGE_MS_MAX;
use crate::members::{Members, Owner};
use crate::owner::Ownership;
use crate::store::StoreErrorKind;
use crate::tier::Tier;
use crate::{frame, keys, wire};
use uuid::Uuid;

const FENCE: [u8; 4] = *b"HWTX";
const FENCE_BYTES_MAX: u64 = 4096;

/// Caches the results of the latest checks for a fence, a newer owner and holds, along with the
/// broker membership. Each process that writes or deletes a cluster's objects has one `FenceWatch`.
#[derive(Debug, Default)]
pub struct FenceWatch {
    /// `None` until this process has taken ownership of the objects.
    ownership: Mutex<Option<Ownership>>,
    members: Mutex<Members>,
    /// Monotonic time of the last check that found neither a fence nor a newer owner.
    last_passed_check_ms: Mutex<Option<u64>>,
    last_hold_check: Mutex<Option<HoldCheck>>,
}

/// The result of the last check for holds.
#[derive(Clone, Debug)]
struct HoldCheck {
    /// Monotonic time at which the check started.
    at_ms: u64,
    /// One of the holders, if any.
    holder: Option<String>,
}

impl FenceWatch {
    /// Updates the membership from the metadata. Nothing is deleted before the first call.
    pub fn update_members(&self, members: Members) {
        *locked(&self.members) = members;
    }

    /// Takes ownership of the objects from the previous process of the same broker. Other brokers
    /// are unaffected. Call this before writing any object that a manifest will reference;
    /// otherwise the previous owner could delete the object as garbage.
    ///
    /// # Errors
    /// [`TierError::Superseded`] if the objects are already owned by a process with a higher broker
    /// epoch, or by one from a diverged copy of the metadata.
    pub async fn take_over(&self, tier: &Tier, owner: Owner) -> Result<(), TierError> {
        let members = locked(&self.members).clone();
        let ownership = tier.take_over(owner, &members).await?;
        self.update_ownership(ownership);
        Ok(())
    }

    /// Returns whether this process has taken ownership.
    pub fn is_owner(&self) -> bool {
        locked(&self.ownership).is_some()
    }

    /// Stores `ownership`, unless a concurrent check has already read further in the numbered owner
    /// objects.
    fn update_ownership(&self, ownership: Ownership) {
        let mut current = locked(&self.ownership);
        if current
            .as_ref()
            .is_none_or(|old| old.checked_up_to < ownership.checked_up_to)
        {
            *current = Some(ownership);
        }
    }

    /// Checks for the fence and for a newer owner, unless that was done recently. Call this before
    /// committing a head or deleting an object.
    ///
    /// # Panics
    /// If this process has not taken ownership.
    pub async fn check(&self, tier: &Tier, now_ms: u64) -> Result<(), TierError> {
        let clear_at_ms = *locked(&self.last_passed_check_ms);
        if clear_at_ms.is_some_and(|at| now_ms.saturating_sub(at) < FENCE_AGE_MS_MAX / 2) {
            return Ok(());
        }
        let ownership = locked(&self.ownership).clone();
        let ownership = ownership.expect("ownership is taken before the first check");
        let fenced_by = tier.fenced_by(tier.cluster()).await?;
        if let Some(by) = planted::substitute(Bug::FenceIgnored, fenced_by, None) {
            return Err(TierError::Fenced { adopter: by });
        }
        let members = locked(&self.members).clone();
        let checked = tier.check_newer_owners(ownership.clone(), &members).await;
        self.update_ownership(planted::substitute(
            Bug::OwnerIgnored,
            checked,
            Ok(ownership),
        )?);
        *locked(&self.last_passed_check_ms) = Some(now_ms);
        Ok(())
    }

    /// Returns whether the last check is too old to authorize an action, which must then be
    /// aborted.
    pub fn is_stale(&self, now_ms: u64) -> bool {
        let clear_at_ms = *locked(&self.last_passed_check_ms);
        clear_at_ms.is_none_or(|at| now_ms.saturating_sub(at) > FENCE_AGE_MS_MAX)
    }

    /// Checks for the fence, a newer owner and holds, unless that was done recently. Call this
    /// before deleting an object. Fails with [`TierError::Held`] while there is a hold. Also fails
    /// if the checks took so long that their results are stale, or if the quorum has not recently
    /// confirmed that this broker still leads its partitions. `now_ms` reads the local monotonic
    /// clock.
    pub async fn check_deletion(
        &self,
        tier: &Tier,
        now_ms: &(dyn Fn() -> u64 + Send + Sync),
    ) -> Result<(), TierError> {
        let started_ms = now_ms();
        self.check(tier, started_ms).await?;
        let is_recent = |last_check: &HoldCheck| {
            started_ms.saturating_sub(last_check.at_ms) < FENCE_AGE_MS_MAX / 2
        };
        let last_check = locked(&self.last_hold_check).clone().filter(is_recent);
        let last_check = match last_check {
            Some(last_check) => last_check,
            None => {
                let at_ms = now_ms();
                let holds = self.check_holds(tier, at_ms).await?;
                let by = holds.into_iter().next().map(|hold| hold.holder);
                HoldCheck { at_ms, holder: by }
            }
        };
        if let Some(by) = last_check.holder {
            return Err(TierError::Held { holder: by });
        }
        let now_ms = now_ms();
        if self.is_stale(now_ms) || now_ms.saturating_sub(last_check.at_ms) > FENCE_AGE_MS_MAX {
            let delay_ms = now_ms.saturating_sub(started_ms);
            return Err(TierError::Delayed { delay_ms });
        }
        self.check_confirmed(now_ms)
    }

    /// Checks that the quorum has recently confirmed that this broker still leads its partitions.
    /// If so, no other leader can have deleted the objects that this broker's heads reference.
    pub fn check_confirmed(&self, now_ms: u64) -> Result<(), TierError> {
        locked(&self.members).check_confirmed(now_ms)
    }

    /// Lists the holds on this cluster's objects and caches the result.
    pub async fn check_holds(&self, tier: &Tier, now_ms: u64) -> Result<Vec<Hold>, TierError> {
        let holds = tier.holds(tier.cluster()).await?;
        let mut last = locked(&self.last_hold_check);
        // A check that started later may have finished first.
        if last.as_ref().is_none_or(|last| last.at_ms <= now_ms) {
            *last = Some(HoldCheck {
                at_ms: now_ms,
                holder: holds.first().map(|hold| hold.holder.clone()),
            });
        }
        Ok(holds)
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Tier {
    /// Returns the id of the cluster that has adopted `cluster`'s objects, or `None` if there is no
    /// fence object. A fence object that cannot be decoded still counts as a fence.
    pub async fn fenced_by(&self, cluster: Uuid) -> Result<Option<String>, TierError> {
        let bytes = match self
            .store()
            .read(&keys::fence(cluster), 0..FENCE_BYTES_MAX)
            .await
        {
            Err(error) if error.kind == StoreErrorKind::NotFound => return Ok(None),
            read => read?,
        };
        let fence: Result<wire::Fence, String> = frame::decode(FENCE, &bytes);
        let by = fence
            .ok()
            .and_then(|fence| Uuid::from_slice(&fence.cluster).ok());
        Ok(Some(
            by.map_or("(unreadable)".to_owned(), |by| by.to_string()),
        ))
    }

    /// Fences `cluster`'s objects on behalf of this tier's cluster. Idempotent, but fails if
    /// another cluster has fenced them.
    pub async fn put_fence(&self, cluster: Uuid) -> Result<(), TierError> {
        let message = wire::Fence {
            cluster: self.cluster().into(),
        };
        let bytes = frame::encode(FENCE, &message);
        match self
            .store()
            .put_if_absent(&keys::fence(cluster), bytes)
            .await
        {
            Ok(()) => Ok(()),
            Err(error) if error.kind == StoreErrorKind::Exists => {
                match self.fenced_by(cluster).await? {
                    Some(by) if by != self.cluster().to_string() => {
                        Err(TierError::Fenced { adopter: by })
                    }
                    _ => Ok(()),
                }
            }
            Err(error) => Err(error.into()),
        }
    }
}
