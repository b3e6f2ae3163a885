//! Whether the quorum still counts on this broker.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use headwater_core::lease;
use headwater_core::quorum::Status;

/// A broker that the quorum has not heard for a session may have been replaced everywhere. Its lease expires
/// some time before the quorum gives its partitions to others. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Session {
    /// When the broker sent the last message that the quorum has surely got, by its monotonic clock.
    confirmed_ms: Arc<AtomicU64>,
    /// The highest confirmation so far. `confirmed_ms` drops to 0 in an election.
    last_confirmed_ms: Arc<AtomicU64>,
    /// `confirmed_ms`, or 0 while the broker may hold leaderships that have moved.
    lease_ms: Arc<AtomicU64>,
}

impl Session {
    /// That of a broker which is alone, and never ends.
    pub fn endless() -> Session {
        Session {
            confirmed_ms: Arc::new(AtomicU64::new(u64::MAX)),
            last_confirmed_ms: Arc::default(),
            lease_ms: Arc::new(AtomicU64::new(u64::MAX)),
        }
    }

    /// Takes the result of a turn of the quorum.
    pub(crate) fn update(&self, status: &Status) {
        let sent_ms = status.confirmed_ms.unwrap_or(0);
        let lease_ms = status.lease_ms.unwrap_or(0);
        self.lease_ms.store(lease_ms, Ordering::Release);
        self.last_confirmed_ms.fetch_max(sent_ms, Ordering::AcqRel);
        self.confirmed_ms.store(sent_ms, Ordering::Release);
    }

    /// Whether the quorum may have given this broker up.
    pub fn is_over(&self, now_ms: u64) -> bool {
        lease::is_expired(self.confirmed_ms.load(Ordering::Acquire), now_ms)
    }

    /// Whether this broker may act as the leader of its partitions and groups.
    pub fn has_lease(&self, now_ms: u64) -> bool {
        !lease::is_expired(self.lease_ms.load(Ordering::Acquire), now_ms)
    }

    /// Whether `acks=all` appends may go on without the lease.
    pub fn is_within_grace(&self, now_ms: u64) -> bool {
        lease::is_within_grace(self.last_confirmed_ms.load(Ordering::Acquire), now_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_ends_for_the_broker_before_it_ends_for_the_quorum() {
        let session = Session::endless();
        assert!(!session.is_over(u64::MAX));
        assert!(session.has_lease(u64::MAX));
        session.update(&Status {
            confirmed_ms: Some(1_000),
            ..Status::default()
        });
        assert!(!session.is_over(3_499) && !session.has_lease(3_499));
        assert!(session.is_over(3_500));
        session.update(&Status::default());
        assert!(session.is_over(3_500));
        assert!(session.is_within_grace(10_999) && !session.is_within_grace(11_000));
    }
}
