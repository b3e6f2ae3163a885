//! Memory for requests that were received and are not yet completed.

use headwater_core::peer::request_memory_bytes;

use super::pool::{Pool, Reservation, Tenant};

/// One follower's in-flight data is limited to the budget divided by this, so that a few stalled
/// followers cannot block the others.
const FOLLOWER_BUDGET_DIVISOR: usize = 8;

/// The memory budget for client requests. A connection that waits for it stops reading, which
/// applies back-pressure.
pub struct IngestBudget(pub(super) Pool);

impl IngestBudget {
    /// Waits until memory for a request of `bytes` is available, and reserves it.
    pub async fn take(&self, tenant: &Tenant, bytes: usize) -> Reservation {
        self.0.take(tenant, with_overhead(bytes)).await
    }

    pub fn try_take(&self, tenant: &Tenant, bytes: usize) -> Option<Reservation> {
        self.0.try_take(tenant, with_overhead(bytes))
    }

    /// Counts a batch of a request that has already been admitted. It does not wait for memory,
    /// because waiting while the request holds some could deadlock.
    pub fn charge(&self, tenant: &Tenant, bytes: usize) -> Reservation {
        self.0.charge(tenant, with_overhead(bytes))
    }

    pub fn used_bytes(&self) -> usize {
        self.0.used()
    }
}

/// The memory budget for the cluster's internal requests. Clients cannot exhaust it.
#[derive(Clone)]
pub struct PeerBudget(pub(super) Pool);

impl PeerBudget {
    /// Waits until memory for a request of `bytes` is available, and reserves it.
    pub async fn take(&self, bytes: usize) -> Reservation {
        self.0.take(&None, with_overhead(bytes)).await
    }

    /// Reserves up to `bytes` for a response to a follower, and returns the allowed size. `None` if
    /// the budget is exhausted.
    pub fn reserve_for_follower(&self, bytes: usize) -> Option<(usize, Reservation)> {
        let bytes = bytes.min(self.0.capacity(&None) / FOLLOWER_BUDGET_DIVISOR);
        Some((bytes, self.0.try_take(&None, bytes)?))
    }

    pub fn used_bytes(&self) -> usize {
        self.0.used()
    }
}

fn with_overhead(bytes: usize) -> usize {
    request_memory_bytes(bytes, usize::MAX)
}
