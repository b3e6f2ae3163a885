//! Decides when a stopping broker closes its listener and its connections.
//!
//! KafkaJS looks for a new coordinator only after it gets `NOT_COORDINATOR`. If the old coordinator
//! refuses connections instead, KafkaJS retries until its consumer crashes. So a broker with
//! KafkaJS group members stays reachable until each member has had time to get that error.

use std::sync::OnceLock;
use std::time::Duration;

use headwater_broker_service::facade::Broker;
use headwater_kafka::Request;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

use super::Caller;
use super::software::Software;

/// The longest expected time between two heartbeats. By default, KafkaJS sends a heartbeat every
/// 3 s, but first finishes its current fetch, which can take 5 s.
const HEARTBEAT_GAP_MAX: Duration = Duration::from_secs(9);

/// Tracks how long a stopping broker must stay reachable for group members. All connections of a
/// listener share it.
#[derive(Default)]
pub(super) struct Drain {
    last_member_request: Mutex<Option<Instant>>,
    deadline: OnceLock<Option<Instant>>,
}

impl Drain {
    /// Resolves once the broker is stopping, and each member has had time to send another
    /// heartbeat.
    pub(super) async fn wait(&self, broker: &Broker) {
        drop(broker.draining().wait_for(|draining| *draining).await);
        let deadline = *self.deadline.get_or_init(|| {
            let last = *self.last_member_request.lock();
            let has_members = last.is_some_and(|it| it.elapsed() < HEARTBEAT_GAP_MAX);
            let has_peers = broker.image().brokers().count() > 1;
            (has_members && has_peers).then(|| Instant::now() + HEARTBEAT_GAP_MAX)
        });
        if let Some(deadline) = deadline {
            sleep_until(deadline).await;
        }
    }
}

impl Caller {
    /// Whether this client may be KafkaJS, which keeps using a coordinator until that coordinator
    /// responds with `NOT_COORDINATOR`. A client that connects through a proxy is not affected,
    /// because it finds the new coordinator at the same address.
    fn may_keep_old_coordinator(&self) -> bool {
        self.software == Software::Unnamed && !self.is_proxy
    }

    pub(super) fn observe_member(&self, request: &Request) {
        if matches!(request, Request::SyncGroup(_) | Request::Heartbeat(_))
            && self.may_keep_old_coordinator()
        {
            *self.drain.last_member_request.lock() = Some(Instant::now());
        }
    }

    /// Resolves when the connection should take no further request.
    pub(super) async fn wait_until_drained(&self) {
        if self.may_keep_old_coordinator() {
            self.drain.wait(&self.broker).await;
        } else {
            drop(self.broker.draining().wait_for(|draining| *draining).await);
        }
    }
}
