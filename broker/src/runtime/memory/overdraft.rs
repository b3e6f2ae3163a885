//! The overdraft slot, which lets one response at a time exceed the response budget.
//!
//! The slot is released when the response has been sent, which depends on how fast its client
//! reads. A client that stalls while another waits for the slot is disconnected, which frees all
//! memory held for it.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

use crate::runtime::limits::OVERDRAFT_HOLD_MAX;
use crate::runtime::net::CloseHandle;

/// The slot for one response that exceeds the response budget.
pub(super) struct Overdraft {
    slot: Arc<Semaphore>,
    holder: Holder,
}

/// The time at which the slot was acquired, and its holder's connection. `None` if it is free or
/// the holder was disconnected.
type Holder = Arc<Mutex<Option<(Instant, CloseHandle)>>>;

/// Holds the overdraft slot for the lifetime of a response.
pub(super) struct OverdraftPermit {
    holder: Holder,
    _permit: OwnedSemaphorePermit,
}

impl Drop for OverdraftPermit {
    fn drop(&mut self) {
        // Clear the holder before the slot is released, so that the next holder is not mistaken for
        // this one.
        *self.holder.lock() = None;
    }
}

impl Default for Overdraft {
    fn default() -> Overdraft {
        Overdraft {
            slot: Arc::new(Semaphore::new(1)),
            holder: Holder::default(),
        }
    }
}

impl Overdraft {
    /// Waits for the slot, disconnecting any reader that holds it for longer than
    /// [`OVERDRAFT_HOLD_MAX`].
    pub(super) async fn take(&self, reader: &CloseHandle) -> OverdraftPermit {
        let permit = self.slot.clone().acquire_owned();
        tokio::pin!(permit);
        loop {
            let held_since = self
                .holder
                .lock()
                .as_ref()
                .map(|(held_since, _)| *held_since);
            let deadline = held_since.unwrap_or_else(Instant::now) + OVERDRAFT_HOLD_MAX;
            if let Ok(permit) = timeout_at(deadline, &mut permit).await {
                *self.holder.lock() = Some((Instant::now(), reader.clone()));
                return OverdraftPermit {
                    holder: self.holder.clone(),
                    _permit: permit.expect("the semaphore is never closed"),
                };
            }
            let is_overdue = |held: &mut (Instant, CloseHandle)| Some(held.0) == held_since;
            let holder = self.holder.lock().take_if(is_overdue);
            if let Some((_, reader)) = holder {
                tracing::warn!(
                    seconds = OVERDRAFT_HOLD_MAX.as_secs(),
                    "disconnecting a consumer that does not read a large response while others \
                     wait for memory; raise memory.limit_bytes to avoid this"
                );
                reader.close();
            }
        }
    }
}
