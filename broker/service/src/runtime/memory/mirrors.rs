//! The memory budget for the fetch responses that mirrors receive from their source clusters.

use headwater_core::peer::request_memory_bytes;
use headwater_core::security::PrincipalName;

use super::pool::{Pool, Reservation, Tenant};

/// The memory budget of all mirrors. Together they count as one tenant of the producers' pool, and
/// may use only half of that tenant's share. Otherwise copying a topic's history would hold the
/// whole share for hours.
#[derive(Clone)]
pub struct MirrorBudget {
    ingest: Pool,
    half: Pool,
    tenant: Tenant,
}

impl MirrorBudget {
    pub(super) fn new(ingest: Pool) -> MirrorBudget {
        MirrorBudget {
            half: Pool::new(ingest.capacity(&None) as u64 / 2),
            ingest,
            // A real namespace cannot contain parentheses, so this name is unique.
            tenant: Some(PrincipalName::of_namespace("(mirrors)")),
        }
    }

    pub(crate) fn tenant(&self) -> &Tenant {
        &self.tenant
    }

    /// Waits until `bytes` are reserved. A response that exceeds the mirrors' whole budget is
    /// admitted once no mirror holds another response.
    pub(crate) async fn take(&self, bytes: usize) -> [Reservation; 3] {
        let admitted = self.half.take(&None, bytes).await;
        let reserved = self.ingest.take(&self.tenant, admitted.amount()).await;
        let excess = self.ingest.charge(&self.tenant, bytes - reserved.amount());
        [admitted, reserved, excess]
    }

    /// Charges the fixed overhead of `count` pending appends. If the batches are small, this
    /// overhead exceeds their own size.
    pub(crate) fn charge_appends(&self, count: usize) -> Reservation {
        self.ingest
            .charge(&self.tenant, count * request_memory_bytes(0, usize::MAX))
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn mirrors_leave_half_of_the_pool_to_producers() {
        let pool = Pool::new(64);
        let mirrors = MirrorBudget::new(pool.clone());
        let _held = mirrors.take(32).await;
        let mut next = mirrors.take(1).boxed();
        assert!((&mut next).now_or_never().is_none());
        assert!(pool.try_take(&None, 32).is_some());
    }

    #[tokio::test]
    async fn a_response_above_the_pool_is_admitted_alone_and_does_not_stop_producers() {
        let pool = Pool::new(64);
        let mirrors = MirrorBudget::new(pool.clone());
        let small = mirrors.take(1).await;
        let mut large = mirrors.take(1_000).boxed();
        assert!((&mut large).now_or_never().is_none());
        drop(small);
        let large = large.await;
        assert_eq!(pool.used(), 1_000);
        assert!(pool.try_take(&None, 16).is_some());
        drop(large);
        assert_eq!(pool.used(), 0);
    }
}
