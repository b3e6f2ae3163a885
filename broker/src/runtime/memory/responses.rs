//! Memory for responses that clients have not yet received.

use tokio::sync::OwnedSemaphorePermit;

use super::overdraft::{Overdraft, OverdraftPermit};
use super::share::Share;
use crate::runtime::limits::{
    COLD_BUDGET_DIVISOR, FETCH_SESSION_BUDGET_DIVISOR, FETCH_STARVED_BYTES,
};
use crate::runtime::net::CloseHandle;

/// The memory budget for responses. Tier reads use a separate part (`cold`), so that the rest
/// (`hot`) stays available while they wait for the object store.
pub struct ResponseBudget {
    hot: Share,
    cold: Share,
    /// Limits the part of `hot` that fetch sessions hold.
    sessions: Share,
    overdraft: Overdraft,
}

/// Memory that a response holds until it has been sent.
#[derive(Default)]
pub struct ResponseMemory {
    hot: Option<OwnedSemaphorePermit>,
    cold: Option<OwnedSemaphorePermit>,
    /// Held by the single response that is allowed to exceed its reservation.
    overdraft: Option<OverdraftPermit>,
}

/// Memory that a fetch session holds.
#[derive(Default)]
pub struct SessionMemory(Option<(OwnedSemaphorePermit, OwnedSemaphorePermit)>);

impl ResponseBudget {
    pub(super) fn new(bytes: u64, has_tier: bool) -> ResponseBudget {
        let cold_bytes = if has_tier {
            bytes / COLD_BUDGET_DIVISOR
        } else {
            0
        };
        ResponseBudget {
            hot: Share::new(bytes - cold_bytes),
            cold: Share::new(cold_bytes),
            sessions: Share::new(bytes / FETCH_SESSION_BUDGET_DIVISOR),
            overdraft: Overdraft::default(),
        }
    }

    pub fn used_bytes(&self) -> usize {
        self.hot.used_bytes() + self.cold.used_bytes()
    }

    /// Reserves up to `bytes` for a response, and returns the allowed size. If the budget is
    /// exhausted, a small response is allowed without a reservation, so that a stalled reader
    /// cannot starve the others.
    pub fn take(&self, bytes: usize) -> (usize, ResponseMemory) {
        let (bytes, hot) = reserve_or_minimum(&self.hot, bytes);
        let memory = ResponseMemory {
            hot,
            ..ResponseMemory::default()
        };
        (bytes, memory)
    }

    /// Replaces a session's reservation. Returns `false`, with nothing reserved, if `bytes` are not
    /// free.
    pub fn resize_session(&self, held: &mut SessionMemory, bytes: usize) -> bool {
        held.0.take_if(|(permit, _)| permit.num_permits() != bytes);
        if held.0.is_none() {
            held.0 = self.sessions.try_take(bytes).zip(self.hot.try_take(bytes));
        }
        held.0.is_some()
    }

    /// Exchanges `bytes` of a reservation for memory from the part for tier reads, and returns the
    /// allowed size. A fetch that waits for the tier therefore holds no memory that local reads
    /// could use.
    pub fn exchange_for_cold(&self, held: &mut ResponseMemory, bytes: usize) -> usize {
        release(&mut held.hot, bytes);
        // One ordinary Kafka fetch may ask for more than the whole part. Half stays for other readers.
        let share = ((self.cold.bytes() - self.cold.used_bytes()) / 2).max(FETCH_STARVED_BYTES);
        let (bytes, cold) = reserve_or_minimum(&self.cold, bytes.min(share));
        held.cold = cold;
        bytes
    }

    /// Grows the reservation to `bytes` if that much is free. Otherwise waits for the overdraft
    /// slot, which lets one response exceed the budget.
    pub async fn grow(&self, held: &mut ResponseMemory, bytes: usize, reader: &CloseHandle) {
        let missing = bytes.saturating_sub(held.bytes());
        match (self.hot.try_take(missing), &mut held.hot) {
            (Some(more), Some(hot)) => hot.merge(more),
            (Some(more), none) => *none = Some(more),
            (None, _) => held.overdraft = Some(self.overdraft.take(reader).await),
        }
    }
}

impl ResponseMemory {
    /// Returns the reserved bytes.
    pub fn bytes(&self) -> usize {
        self.hot
            .iter()
            .chain(&self.cold)
            .map(OwnedSemaphorePermit::num_permits)
            .sum()
    }

    /// Releases everything above `bytes`.
    pub fn shrink_to(&mut self, bytes: usize) {
        let mut excess = self.bytes().saturating_sub(bytes);
        for permit in [&mut self.hot, &mut self.cold] {
            excess -= release(permit, excess);
        }
    }

    /// Releases the memory reserved for tier reads.
    pub fn release_cold(&mut self) {
        self.cold = None;
    }
}

/// Reserves `bytes`, or else allows a small read without a reservation.
fn reserve_or_minimum(share: &Share, bytes: usize) -> (usize, Option<OwnedSemaphorePermit>) {
    match share.try_take(bytes) {
        Some(permit) => (bytes, Some(permit)),
        None => (bytes.min(FETCH_STARVED_BYTES), None),
    }
}

/// Releases up to `bytes`, and returns the amount released.
fn release(held: &mut Option<OwnedSemaphorePermit>, bytes: usize) -> usize {
    let Some(permit) = held else {
        return 0;
    };
    let released = bytes.min(permit.num_permits());
    drop(permit.split(released));
    released
}
