//! Whether the quorum still counts on this broker.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use headwater_core::lease;

/// A broker that the quorum has not heard for a session may have been replaced everywhere. Its lease expires
/// some time before the quorum gives its partitions to others. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Session {
    /// When the broker sent the last message that the quorum has surely got, by its monotonic clock.
    confirmed_ms: Arc<AtomicU64>,
    /// The highest confirmation so far. `confirmed_ms` drops to 0 in an election.
    last_confirmed_ms: Arc<AtomicU64>,
}

impl Session {
    /// That of a broker which is alone, and never ends.
    pub fn endless() -> Session {
        Session {
            confirmed_ms: Arc::new(AtomicU64::new(u64::MAX)),
            last_confirmed_ms: Arc::default(),
        }
    }

    /// The quorum has got what was sent then; `None`: nothing for long.
    pub(crate) fn confirm(&self, sent_ms: Option<u64>) {
        let sent_ms = sent_ms.unwrap_or(0);
        self.last_confirmed_ms.fetch_max(sent_ms, Ordering::AcqRel);
        self.confirmed_ms.store(sent_ms, Ordering::Release);
    }

    /// Whether the quorum may have given this broker up.
    pub fn is_over(&self, now_ms: u64) -> bool {
        lease::is_expired(self.confirmed_ms.load(Ordering::Acquire), now_ms)
    }

    /// Whether `acks=all` appends may go on although the session is over.
    pub fn is_within_grace(&self, now_ms: u64) -> bool {
        lease::is_within_grace(self.last_confirmed_ms.load(Ordering::Acquire), now_ms)
    }

    /// When the quorum has surely heard this broker, by its monotonic clock; the present time where it is alone.
    pub fn confirmed_ms(&self, now_ms: u64) -> u64 {
        self.confirmed_ms.load(Ordering::Acquire).min(now_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_ends_for_the_broker_before_it_ends_for_the_quorum() {
        let session = Session::endless();
        assert!(!session.is_over(u64::MAX));
        session.confirm(Some(1_000));
        assert!(!session.is_over(3_499));
        assert!(session.is_over(3_500));
        session.confirm(None);
        assert!(session.is_over(3_500));
        assert_eq!(session.confirmed_ms(3_500), 0);
        assert!(session.is_within_grace(10_999) && !session.is_within_grace(11_000));
    }
}
