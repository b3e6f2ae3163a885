//! The broker's session and lease with the metadata quorum.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::lease;
use crate::quorum::Status;

/// The broker's view of its session with the metadata quorum. Cheap to clone.
///
/// If a broker does not reach the quorum for a session timeout, the quorum moves the leadership of
/// its partitions to other brokers. The broker's lease expires some time before that, so that it
/// stops acting as leader first. A planned move or an early failover (ADR 37) does not wait for the
/// lease, which then only limits the time for which the broker can miss that.
#[derive(Clone, Debug)]
pub struct Session {
    /// Monotonic time at which the broker sent the last message that the quorum is known to have
    /// received.
    confirmed_ms: Arc<AtomicU64>,
    /// The highest value that `confirmed_ms` has had. Kept separately because `confirmed_ms` drops
    /// to 0 during a quorum election.
    last_confirmed_ms: Arc<AtomicU64>,
    /// The time from which the leader lease is measured. It equals `confirmed_ms`, or is 0 while
    /// this broker's metadata may still name it as the leader of partitions that have moved.
    lease_ms: Arc<AtomicU64>,
}

impl Session {
    /// Creates the session of a single broker, which never expires.
    pub fn never_expiring() -> Session {
        Session {
            confirmed_ms: Arc::new(AtomicU64::new(u64::MAX)),
            last_confirmed_ms: Arc::default(),
            lease_ms: Arc::new(AtomicU64::new(u64::MAX)),
        }
    }

    /// Updates the session from the status after a quorum step.
    pub fn update(&self, status: &Status) {
        let sent_ms = status.confirmed_ms.unwrap_or(0);
        let lease_ms = status.lease_renewed_at_ms.unwrap_or(0);
        self.lease_ms.store(lease_ms, Ordering::Release);
        self.last_confirmed_ms.fetch_max(sent_ms, Ordering::AcqRel);
        self.confirmed_ms.store(sent_ms, Ordering::Release);
    }

    /// Returns the send time of the last message that the quorum has confirmed, or 0 without a
    /// leader.
    pub fn confirmed_ms(&self) -> u64 {
        self.confirmed_ms.load(Ordering::Acquire)
    }

    /// Whether the quorum may have fenced this broker.
    pub fn is_expired(&self, now_ms: u64) -> bool {
        lease::is_expired(self.confirmed_ms(), now_ms)
    }

    /// Whether this broker may act as the leader of its partitions and groups.
    pub fn has_lease(&self, now_ms: u64) -> bool {
        !lease::is_expired(self.lease_ms.load(Ordering::Acquire), now_ms)
    }

    /// Whether the last confirmation from the quorum is recent enough for `acks=all` appends to
    /// continue although the lease has expired.
    pub fn is_within_grace(&self, now_ms: u64) -> bool {
        lease::is_within_grace(self.last_confirmed_ms.load(Ordering::Acquire), now_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_expires_for_the_broker_before_it_does_for_the_quorum() {
        let session = Session::never_expiring();
        assert!(!session.is_expired(u64::MAX));
        assert!(session.has_lease(u64::MAX));
        session.update(&Status {
            confirmed_ms: Some(1_000),
            ..Status::default()
        });
        assert!(!session.is_expired(3_499) && !session.has_lease(3_499));
        assert!(session.is_expired(3_500));
        session.update(&Status::default());
        assert!(session.is_expired(3_500));
        assert!(session.is_within_grace(10_999) && !session.is_within_grace(11_000));
    }
}
