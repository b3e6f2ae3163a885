//! The fence: once another cluster has adopted this one's objects, this one writes and deletes no more. And the watch
//! over it, over who else takes the objects over, and over holds.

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

/// When there was last neither a fence nor a later owner, whether there was a hold, and what the metadata say. One for each
/// process that writes or deletes objects of a cluster.
#[derive(Debug, Default)]
pub struct FenceWatch {
    /// `None` until this process has taken the objects over.
    ownership: Mutex<Option<Ownership>>,
    members: Mutex<Members>,
    /// By the own monotonic clock.
    clear_at_ms: Mutex<Option<u64>>,
    held: Mutex<Option<LastLook>>,
}

/// The last look for holds.
#[derive(Clone, Debug)]
struct LastLook {
    /// When it began, by the own monotonic clock.
    at_ms: u64,
    /// One of those who hold, if any does.
    by: Option<String>,
}

impl FenceWatch {
    /// Takes over what the metadata say by now. Until the first time nothing is deleted.
    pub fn follow(&self, members: Members) {
        *locked(&self.members) = members;
    }

    /// Takes the objects over from whichever process of the broker `own` owned them before; those of other brokers go on.
    /// Nothing that is to be named may be written before: whoever owned them takes it for garbage.
    ///
    /// # Errors
    /// [`TierError::Superseded`] if one of a higher epoch, or of a later history, has taken them over.
    pub async fn take_over(&self, tier: &Tier, own: Owner) -> Result<(), TierError> {
        let members = locked(&self.members).clone();
        let ownership = tier.take_over(own, &members).await?;
        self.note(ownership);
        Ok(())
    }

    /// Whether the objects were taken over.
    pub fn is_owner(&self) -> bool {
        locked(&self.ownership).is_some()
    }

    /// The look that has come further counts.
    fn note(&self, ownership: Ownership) {
        let mut present = locked(&self.ownership);
        if present.as_ref().is_none_or(|old| old.seen < ownership.seen) {
            *present = Some(ownership);
        }
    }

    /// Before a head is committed or an object deleted: looks for the fence and for a later owner, unless they were looked
    /// for lately.
    ///
    /// # Panics
    /// If the objects were not taken over.
    pub async fn check(&self, tier: &Tier, now_ms: u64) -> Result<(), TierError> {
        let clear_at_ms = *locked(&self.clear_at_ms);
        if clear_at_ms.is_some_and(|at| now_ms.saturating_sub(at) < FENCE_AGE_MS_MAX / 2) {
            return Ok(());
        }
        let ownership = locked(&self.ownership).clone();
        let ownership = ownership.expect("the objects are taken over first");
        let fenced_by = tier.fenced_by(tier.cluster()).await?;
        if let Some(by) = planted::instead(Bug::FenceIgnored, fenced_by, None) {
            return Err(TierError::Fenced { by });
        }
        let members = locked(&self.members).clone();
        let looked = tier.look_behind(ownership.clone(), &members).await;
        self.note(planted::instead(Bug::OwnerIgnored, looked, Ok(ownership))?);
        *locked(&self.clear_at_ms) = Some(now_ms);
        Ok(())
    }

    /// Whether the last look is too old for the act that it allowed: give it up.
    pub fn is_stale(&self, now_ms: u64) -> bool {
        let clear_at_ms = *locked(&self.clear_at_ms);
        clear_at_ms.is_none_or(|at| now_ms.saturating_sub(at) > FENCE_AGE_MS_MAX)
    }

    /// Before an object is deleted: looks for the fence, a later owner and holds, unless they were looked for lately.
    /// [`TierError::Held`] while there is a hold; the act is given up if looking took so long that it says nothing any
    /// more, and if the quorum has not confirmed lately what this broker leads. `now_ms` is the own monotonic clock.
    pub async fn check_deletion(
        &self,
        tier: &Tier,
        now_ms: &(dyn Fn() -> u64 + Send + Sync),
    ) -> Result<(), TierError> {
        let begun_ms = now_ms();
        self.check(tier, begun_ms).await?;
        let lately = |look: &LastLook| begun_ms.saturating_sub(look.at_ms) < FENCE_AGE_MS_MAX / 2;
        let look = locked(&self.held).clone().filter(lately);
        let look = match look {
            Some(look) => look,
            None => {
                let at_ms = now_ms();
                let holds = self.look_for_holds(tier, at_ms).await?;
                let by = holds.into_iter().next().map(|hold| hold.holder);
                LastLook { at_ms, by }
            }
        };
        if let Some(by) = look.by {
            return Err(TierError::Held { by });
        }
        let now_ms = now_ms();
        if self.is_stale(now_ms) || now_ms.saturating_sub(look.at_ms) > FENCE_AGE_MS_MAX {
            let held_up_ms = now_ms.saturating_sub(begun_ms);
            return Err(TierError::HeldUp { held_up_ms });
        }
        self.check_confirmed(now_ms)
    }

    /// Whether the quorum has confirmed lately what this broker leads. So long what its heads name is there.
    pub fn check_confirmed(&self, now_ms: u64) -> Result<(), TierError> {
        locked(&self.members).check_confirmed(now_ms)
    }

    /// Looks who holds the objects of the tier's cluster.
    pub async fn look_for_holds(&self, tier: &Tier, now_ms: u64) -> Result<Vec<Hold>, TierError> {
        let holds = tier.holds(tier.cluster()).await?;
        let mut last = locked(&self.held);
        // Another look that began later may have come back earlier.
        if last.as_ref().is_none_or(|last| last.at_ms <= now_ms) {
            *last = Some(LastLook {
                at_ms: now_ms,
                by: holds.first().map(|hold| hold.holder.clone()),
            });
        }
        Ok(holds)
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Tier {
    /// The cluster that has taken over `cluster`'s objects, as its fence says. One that cannot be read fences as well.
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

    /// Puts the fence in front of `cluster`'s objects, in the name of this tier's cluster. Again is no error; another's
    /// is.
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
                    Some(by) if by != self.cluster().to_string() => Err(TierError::Fenced { by }),
                    _ => Ok(()),
                }
            }
            Err(error) => Err(error.into()),
        }
    }
}
