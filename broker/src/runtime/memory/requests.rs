//! Memory for requests that were received and are not yet completed.

use headwater_core::peer::request_memory_bytes;
use tokio::sync::OwnedSemaphorePermit;

use super::share::Share;

/// The memory budget for client requests. A connection that waits for it stops reading, which
/// applies back-pressure.
pub struct IngestBudget(Share);

/// The memory budget for the cluster's internal requests. Clients cannot exhaust it.
#[derive(Clone)]
pub struct PeerBudget(Share);

/// One follower's in-flight data is limited to the budget divided by this, so that a few stalled
/// followers cannot block the others.
const FOLLOWER_BUDGET_DIVISOR: usize = 8;

impl PeerBudget {
    /// Reserves up to `bytes` for a response to a follower, and returns the allowed size. `None` if
    /// the budget is exhausted.
    pub fn reserve_for_follower(&self, bytes: usize) -> Option<(usize, OwnedSemaphorePermit)> {
        let bytes = bytes.min(self.0.bytes() / FOLLOWER_BUDGET_DIVISOR);
        Some((bytes, self.0.try_take(bytes)?))
    }
}

macro_rules! requests {
    ($($share:ident)*) => {
        $(impl $share {
            pub(super) fn new(bytes: u64) -> $share {
                $share(Share::new(bytes))
            }

            /// Waits until memory for a request of `bytes` is available, and reserves it.
            pub async fn take(&self, bytes: usize) -> OwnedSemaphorePermit {
                self.0.take(request_memory_bytes(bytes, self.0.bytes())).await
            }

            pub fn used_bytes(&self) -> usize {
                self.0.used_bytes()
            }
        })*
    };
}

requests!(IngestBudget PeerBudget);
