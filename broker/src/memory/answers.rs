//! Memory for responses that clients have not yet received.

use tokio::sync::OwnedSemaphorePermit;

use super::beyond::{Beyond, Turn};
use super::share::Share;
use crate::limits::{COLD_BUDGET_PART, FETCH_STARVED_BYTES};
use crate::net::Cutoff;

/// The memory budget for responses. Tier reads are confined to their own part, so the rest stays
/// available while they wait for the store.
pub struct Answers {
    hot: Share,
    cold: Share,
    beyond: Beyond,
}

/// Memory that a response holds until it has been sent.
#[derive(Default)]
pub struct AnswerMemory {
    hot: Option<OwnedSemaphorePermit>,
    cold: Option<OwnedSemaphorePermit>,
    /// Held by the single response that is allowed to exceed its reservation.
    beyond: Option<Turn>,
}

impl Answers {
    pub(super) fn new(bytes: u64, has_tier: bool) -> Answers {
        let cold_bytes = match has_tier {
            true => bytes / COLD_BUDGET_PART,
            false => 0,
        };
        Answers {
            hot: Share::new(bytes - cold_bytes),
            cold: Share::new(cold_bytes),
            beyond: Beyond::default(),
        }
    }

    pub fn used_bytes(&self) -> usize {
        self.hot.used_bytes() + self.cold.used_bytes()
    }

    /// Reserves up to `bytes` for a response, and returns the allowed size. If the budget is
    /// exhausted, a small response is allowed without a reservation, so that a stalled reader
    /// cannot starve the others.
    pub fn take(&self, bytes: usize) -> (usize, AnswerMemory) {
        let (bytes, hot) = or_starved(&self.hot, bytes);
        let memory = AnswerMemory {
            hot,
            ..AnswerMemory::default()
        };
        (bytes, memory)
    }

    /// Exchanges `bytes` of a reservation for memory from the tier's part, and returns the allowed
    /// size. A fetch that waits for the tier thus holds nothing that others could use.
    pub fn exchange_for_cold(&self, held: &mut AnswerMemory, bytes: usize) -> usize {
        give_back(&mut held.hot, bytes);
        let (bytes, cold) = or_starved(&self.cold, bytes);
        held.cold = cold;
        bytes
    }

    /// Grows the reservation to `bytes` if that much is free. Otherwise waits for the overdraft
    /// slot, which lets one response exceed the budget.
    pub async fn raise(&self, held: &mut AnswerMemory, bytes: usize, reader: &Cutoff) {
        let missing = bytes.saturating_sub(held.bytes());
        match (self.hot.try_take(missing), &mut held.hot) {
            (Some(more), Some(hot)) => hot.merge(more),
            (Some(more), none) => *none = Some(more),
            (None, _) => held.beyond = Some(self.beyond.take(reader).await),
        }
    }
}

impl AnswerMemory {
    /// Returns the reserved bytes.
    pub fn bytes(&self) -> usize {
        let permits = self.hot.iter().chain(&self.cold);
        permits.map(OwnedSemaphorePermit::num_permits).sum()
    }

    /// Releases everything above `bytes`.
    pub fn keep(&mut self, bytes: usize) {
        let mut more = self.bytes().saturating_sub(bytes);
        for permit in [&mut self.hot, &mut self.cold] {
            more -= give_back(permit, more);
        }
    }

    /// Releases the memory reserved for tier reads.
    pub fn release_cold(&mut self) {
        self.cold = None;
    }
}

/// Reserves `bytes`, or else allows a small read without a reservation.
fn or_starved(share: &Share, bytes: usize) -> (usize, Option<OwnedSemaphorePermit>) {
    match share.try_take(bytes) {
        Some(permit) => (bytes, Some(permit)),
        None => (bytes.min(FETCH_STARVED_BYTES), None),
    }
}

/// Releases up to `bytes`, and returns the amount released.
fn give_back(held: &mut Option<OwnedSemaphorePermit>, bytes: usize) -> usize {
    let Some(permit) = held else {
        return 0;
    };
    let given = bytes.min(permit.num_permits());
    drop(permit.split(given));
    given
}
