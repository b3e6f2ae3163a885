//! Wakes a librdkafka producer that waits for a former group coordinator. ADR 54 has the reasoning.
//!
//! Once its cached coordinator has left the Metadata response, librdkafka looks for the new one
//! only when one of its connections opens or closes. So the broker closes a connection, or delays
//! one.

use std::time::Duration;

use headwater_broker_service::runtime::auth::Resource;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::names::TransactionalId;
use headwater_core::transaction::{Serial, TransactionError};
use headwater_kafka::Request;
use tokio::time::{sleep, timeout};

use super::Caller;
use super::software::Software;

/// Time between two checks for stalled offsets. The broker wakes librdkafka by closing a
/// connection, but librdkafka ignores that within one second of its last `FindCoordinator` request.
/// So this interval is longer than a second.
const CHECK_INTERVAL: Duration = Duration::from_millis(1_200);
/// Maximum number of checks for one transaction. Together they outlast the default transaction
/// timeout of one minute.
const CHECKS_MAX: u32 = 60;
/// Longest time that a `FindCoordinator` request waits for the failover of a coordinator. It is
/// short, because the request holds up the other requests on its connection.
const FAILOVER_WAIT_MAX: Duration = Duration::from_secs(5);
const FAILOVER_POLL_INTERVAL: Duration = Duration::from_millis(200);

impl Caller {
    /// Returns the transactional id if this client could get stuck waiting for a former group
    /// coordinator, and has permission to describe the id. Only librdkafka gets stuck, and only
    /// when its coordinator leaves the `Metadata` response. That never happens to a proxied client,
    /// which sees a single broker.
    fn id_to_check(&self, name: &str) -> Option<TransactionalId> {
        if self.software != Software::Librdkafka || self.is_proxied() {
            return None;
        }
        let broker = &self.broker;
        let principal = &self.principal;
        broker.image().groups_topic()?;
        let id = broker.transactional_id("", name).ok();
        id.filter(|id| broker.may_describe(principal, Resource::Transaction(id)))
    }

    pub(super) fn watch_offsets(&self, request: &Request) {
        if let Request::AddOffsetsToTxn(request) = request {
            *self.watched_transaction.lock() = self.id_to_check(&request.transactional_id);
        }
    }

    /// Delays the `FindCoordinator` response for a transaction that is waiting to commit offsets.
    ///
    /// librdkafka looks for its group's new coordinator when a connection opens, but not within a
    /// second of its last lookup. After this response, librdkafka connects to the transaction's
    /// coordinator. The delay makes that connection open more than a second later, so that it
    /// triggers a new lookup. Closing this connection would work too, but could leave librdkafka
    /// without any connection for the lookup.
    pub(super) async fn delay_coordinator_lookup(&self, name: &str) {
        let Some(id) = self.id_to_check(name) else {
            return;
        };
        let awaiting = async {
            loop {
                match self.awaiting_offsets(&id).await {
                    Ok(serial) => return serial,
                    Err(_) => sleep(FAILOVER_POLL_INTERVAL).await,
                }
            }
        };
        if let Ok(Some(_)) = timeout(FAILOVER_WAIT_MAX, Box::pin(awaiting)).await {
            sleep(CHECK_INTERVAL).await;
        }
    }

    async fn awaiting_offsets(&self, id: &TransactionalId) -> Result<Option<Serial>, BrokerError> {
        let broker = &self.broker;
        let principal = &self.principal;
        match broker.transaction_awaiting_offsets(principal, id).await {
            Err(error) if error.transaction_error() == Some(TransactionError::NotFound) => Ok(None),
            result => result,
        }
    }

    /// Resolves once two checks in a row find that the watched transaction's offsets have not
    /// reached a running coordinator.
    pub(super) async fn wait_for_stalled_offsets(&self) {
        let watched = self.watched_transaction.lock().clone();
        if let Some(id) = watched {
            // Box this future, because its size would otherwise add to the memory of every idle
            // connection.
            if Box::pin(self.are_offsets_stalled(&id)).await {
                tracing::info!(%id, "closing a connection, so that librdkafka finds its group's new coordinator");
                return;
            }
            *self.watched_transaction.lock() = None;
        }
        std::future::pending().await
    }

    async fn are_offsets_stalled(&self, id: &TransactionalId) -> bool {
        let mut previous = None;
        for _ in 0..CHECKS_MAX {
            sleep(CHECK_INTERVAL).await;
            previous = match self.awaiting_offsets(id).await {
                Ok(None) => break,
                Ok(serial) if serial == previous => return true,
                Ok(serial) => serial,
                // The check failed, which happens while a coordinator fails over. Closing the
                // connection now would be too early, because librdkafka's lookup would only find
                // the old coordinator. So forget the previous result: two more checks in a row must
                // find the offsets stalled.
                Err(_) => None,
            };
        }
        false
    }
}
