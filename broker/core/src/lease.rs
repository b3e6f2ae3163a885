//! The lease that a broker holds from the quorum, measured on the broker's monotonic clock. ADR 17
//! has the reasoning.
//!
//! In each function, `confirmed_ms` is the time at which the broker sent the last message that the
//! quorum has confirmed.

use crate::limits::{LEASE_GRACE_MS, QUORUM_SESSION_MS};

/// The lease ends this much before the quorum fences the broker, because clocks run at different rates.
const MARGIN_MS: u64 = QUORUM_SESSION_MS / 6;

/// Whether the lease has expired, so that another broker may soon lead this broker's partitions.
pub fn is_expired(confirmed_ms: u64, now_ms: u64) -> bool {
    now_ms.saturating_sub(confirmed_ms) >= QUORUM_SESSION_MS - MARGIN_MS
}

/// Whether the broker is within the grace period, in which `acks=all` appends need no lease because
/// the followers' acknowledgements show that it still leads. A `confirmed_ms` of 0 means that the
/// quorum has never confirmed this process.
pub fn is_within_grace(confirmed_ms: u64, now_ms: u64) -> bool {
    confirmed_ms > 0 && now_ms.saturating_sub(confirmed_ms) < LEASE_GRACE_MS
}
