//! The long timers of mirroring.

/// The intervals and timeouts that tests shorten. Brokers always use the defaults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timers {
    /// Interval of checkpoints, and of the search for new topics and partitions.
    pub checkpoint_interval_ms: u64,
    /// Interval at which settings, ACLs and the fetchers' view of the source are refreshed. At least
    /// `checkpoint_interval_ms`.
    pub sync_interval_ms: u64,
    /// Before a checkpoint copies the groups' offsets, it waits for the records to be copied. If
    /// that takes longer than this, the health report shows a problem. An open transaction at the
    /// source prolongs the wait, so this exceeds Kafka's default transaction timeout of one minute.
    pub checkpoint_wait_ms_max: u64,
    /// An error appears in the health report only once it has lasted this long. So the brief errors
    /// during an election or a restart do not appear.
    pub error_grace_ms: u64,
    /// A planned promotion requires that the source's end offsets stay unchanged for this long.
    pub quiet_ms: u64,
    /// A verification waits at most this long for the copy to reach the source's end.
    pub verify_wait_ms_max: u64,
}

impl Default for Timers {
    fn default() -> Timers {
        Timers {
            checkpoint_interval_ms: 5_000,
            sync_interval_ms: 30_000,
            checkpoint_wait_ms_max: 120_000,
            error_grace_ms: 30_000,
            quiet_ms: 10_000,
            verify_wait_ms_max: 10_000,
        }
    }
}
