//! The overdraft slot, which lets one response at a time exceed the response budget.
//!
//! The slot is released when the response has been sent, which depends on its reader. A reader that
//! stalls while another waits for the slot is disconnected, which frees all its memory.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

use crate::limits::BEYOND_TAKEN_MAX;
use crate::net::Cutoff;

/// The slot for one response that exceeds the response budget.
pub(super) struct Beyond {
    place: Arc<Semaphore>,
    holder: Holder,
}

/// The time at which the slot was acquired, and its holder's connection. `None` if it is free or
/// the holder was disconnected.
type Holder = Arc<Mutex<Option<(Instant, Cutoff)>>>;

/// Holds the overdraft slot for the lifetime of a response.
pub(super) struct Turn {
    holder: Holder,
    _place: OwnedSemaphorePermit,
}

impl Drop for Turn {
    fn drop(&mut self) {
        // Clear the holder before the slot is released, so that the next holder is not mistaken for
        // this one.
        *self.holder.lock() = None;
    }
}

impl Default for Beyond {
    fn default() -> Beyond {
        Beyond {
            place: Arc::new(Semaphore::new(1)),
            holder: Holder::default(),
        }
    }
}

impl Beyond {
    /// Waits for the slot, disconnecting any reader that holds it for longer than
    /// [`OVERDRAFT_HOLD_MAX`].
    pub(super) async fn take(&self, reader: &Cutoff) -> Turn {
        let place = self.place.clone().acquire_owned();
        tokio::pin!(place);
        loop {
            let since = self.holder.lock().as_ref().map(|(since, _)| *since);
            let overdue = since.unwrap_or_else(Instant::now) + BEYOND_TAKEN_MAX;
            if let Ok(place) = timeout_at(overdue, &mut place).await {
                *self.holder.lock() = Some((Instant::now(), reader.clone()));
                return Turn {
                    holder: self.holder.clone(),
                    _place: place.expect("the semaphore is never closed"),
                };
            }
            let is_overdue = |held: &mut (Instant, Cutoff)| Some(held.0) == since;
            let holder = self.holder.lock().take_if(is_overdue);
            if let Some((_, reader)) = holder {
                tracing::warn!(
                    seconds = BEYOND_TAKEN_MAX.as_secs(),
                    "disconnecting a consumer that does not read a large response while others \
                     wait for memory; raise memory.limit_bytes to avoid this"
                );
                reader.cut();
            }
        }
    }
}
