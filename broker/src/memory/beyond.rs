//! The turn of the one answer that goes beyond the memory for answers.
//!
//! It ends when the answer has been sent, and that is up to its reader. One that does not take it while another waits for
//! the turn loses its connection, and with it all that was kept for it.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

use crate::limits::BEYOND_TAKEN_MAX;
use crate::net::Cutoff;

/// The place for one answer beyond the memory for answers.
pub(super) struct Beyond {
    place: Arc<Semaphore>,
    holder: Holder,
}

/// Since when the turn is held, and by whom; nobody, if that one was cut off.
type Holder = Arc<Mutex<Option<(Instant, Cutoff)>>>;

/// Held as long as the answer is.
pub(super) struct Turn {
    holder: Holder,
    _place: OwnedSemaphorePermit,
}

impl Drop for Turn {
    fn drop(&mut self) {
        // Before the place is free: the next one is not to be taken for this one.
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
    /// Waits for the turn, and cuts off whoever holds it for longer than [`BEYOND_TAKEN_MAX`].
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
                    _place: place.expect("it is never closed"),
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
