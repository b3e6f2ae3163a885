//! Lets a call wait for a new leader or coordinator, so that simple clients need no retry logic for
//! a failover.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::Broker;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{FAILOVER_RETRY_INTERVAL, LEADER_WAIT};

pub(super) struct FailoverWait<'a> {
    broker: &'a Broker,
    deadline: Instant,
}

impl FailoverWait<'_> {
    /// Starts a wait that lasts at most `LEADER_WAIT`, and no longer than the client's own
    /// `timeout`.
    pub(super) fn new(broker: &Broker, timeout: Option<Duration>) -> FailoverWait<'_> {
        let deadline = Instant::now() + timeout.unwrap_or(LEADER_WAIT).min(LEADER_WAIT);
        FailoverWait { broker, deadline }
    }

    /// Waits before a retry. Returns `false` if the client should rather try another broker.
    pub(super) async fn backoff(&self) -> bool {
        let may_retry = Instant::now() + FAILOVER_RETRY_INTERVAL < self.deadline
            && !*self.broker.draining.borrow()
            && !self.broker.has_lost_quorum();
        if may_retry {
            sleep(FAILOVER_RETRY_INTERVAL).await;
        }
        may_retry
    }
}

impl Broker {
    /// Waits until this broker's metadata image has every change that any broker has acknowledged.
    pub(super) async fn confirm_image(&self) -> Result<(), BrokerError> {
        let is_confirmed = self.metadata.confirm_image_shared().await;
        is_confirmed.then_some(()).ok_or(BrokerError::NoQuorum)
    }
}
