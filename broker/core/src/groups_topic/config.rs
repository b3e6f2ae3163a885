//! The settings of a [`Coordinator`](super::Coordinator).

use crate::coordinator::limits::REWRITE_THRESHOLD_BYTES_DEFAULT;
use crate::group::limits::{
    FIRST_REBALANCE_DELAY_MS_DEFAULT, OFFSETS_RETENTION_MS_DEFAULT, STATE_BYTES_MAX_DEFAULT,
};
use crate::transaction::limits::{MEMORY_DIVISOR, TIMEOUT_MS_MAX_DEFAULT};
use crate::{group, transaction};

/// Settings of a coordinator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct GroupConfig {
    /// An empty group and its offsets are deleted this long after its last member left or its last
    /// commit.
    pub offsets_retention_ms: u64,
    /// A group with members loses its offsets in a topic that it has not used for this long.
    pub abandoned_retention_ms: u64,
    /// Memory limit for the groups of all coordinators on this broker. Only requests that would
    /// increase memory use are rejected at the limit.
    pub state_bytes_max: usize,
    /// All groups are rewritten at the end of the log once the log exceeds this threshold plus
    /// three times the size of the groups.
    pub rewrite_threshold_bytes: u64,
    /// Time that the initial rebalance of a classic group waits for more members.
    pub first_rebalance_delay_ms: u64,
    /// The longest timeout that a transactional producer may choose.
    pub transaction_timeout_ms_max: u32,
}

impl Default for GroupConfig {
    fn default() -> GroupConfig {
        GroupConfig {
            offsets_retention_ms: OFFSETS_RETENTION_MS_DEFAULT,
            abandoned_retention_ms: OFFSETS_RETENTION_MS_DEFAULT,
            state_bytes_max: STATE_BYTES_MAX_DEFAULT,
            rewrite_threshold_bytes: REWRITE_THRESHOLD_BYTES_DEFAULT,
            first_rebalance_delay_ms: FIRST_REBALANCE_DELAY_MS_DEFAULT,
            transaction_timeout_ms_max: TIMEOUT_MS_MAX_DEFAULT,
        }
    }
}

impl GroupConfig {
    pub(super) fn for_groups(&self) -> group::Config {
        group::Config {
            offsets_retention_ms: self.offsets_retention_ms,
            abandoned_retention_ms: self.abandoned_retention_ms,
            state_bytes_max: self.state_bytes_max,
            first_rebalance_delay_ms: self.first_rebalance_delay_ms,
        }
    }

    pub(super) fn for_transactions(&self) -> transaction::Config {
        transaction::Config {
            timeout_ms_max: self.transaction_timeout_ms_max,
            bytes_max: self.state_bytes_max / MEMORY_DIVISOR,
        }
    }
}
