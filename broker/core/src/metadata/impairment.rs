//! Faults that leave a broker live, but unable to take writes.

use std::fmt;

/// The reason why a live broker should not lead partitions. Each broker reports its own impairment,
/// see [`crate::monitor`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Impairment {
    /// The disk is nearly full, so the broker rejects new records.
    DiskFull,
    /// A write or an fsync hangs, or is too slow for the broker to renew its session.
    DiskStalled,
    /// The broker's records do not reach its followers.
    Replication,
    /// The fault has ended. The broker may join ISRs, but leadership is not moved back to it yet.
    Recovering,
}

impl Impairment {
    /// Whether the fault is still ongoing.
    pub fn is_active(self) -> bool {
        self != Impairment::Recovering
    }
}

impl fmt::Display for Impairment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Impairment::DiskFull => "its disk is full",
            Impairment::DiskStalled => "its disk does not respond",
            Impairment::Replication => "its records do not reach other brokers",
            Impairment::Recovering => "it has just recovered from a fault",
        })
    }
}
