//! Wakes a librdkafka producer that waits for a former group coordinator. ADR 54 has the reasoning.
//!
//! Once a cached coordinator has left the Metadata response, librdkafka looks for its successor only
//! when one of its connections opens or closes. So the broker closes one.

use std::time::Duration;

use headwater_broker_service::runtime::auth::Resource;
use headwater_core::names::TransactionalId;
use headwater_core::transaction::TransactionError;
use headwater_kafka::Request;
use tokio::time::sleep;

use super::Caller;
use super::coordinators::KEY_TYPE_TRANSACTION;
use super::software::Software;

/// librdkafka ignores a wake-up within one second of its last FindCoordinator request.
const CHECK_INTERVAL: Duration = Duration::from_millis(1_200);
/// Outlasts the default timeout of a transaction, one minute.
const CHECKS_MAX: u32 = 60;

impl Caller {
    pub(super) fn watch_offsets(&self, request: &Request) {
        let name = match request {
            Request::AddOffsetsToTxn(it) => &it.transactional_id,
            // The broker that received AddOffsetsToTxn may have stopped too.
            Request::FindCoordinator(it) if it.key_type == KEY_TYPE_TRANSACTION => {
                it.coordinator_keys.first().unwrap_or(&it.key)
            }
            _ => return,
        };
        // A proxied client's only broker never leaves the Metadata response.
        if self.software == Software::Librdkafka && !self.is_proxied() {
            let (broker, principal) = (&self.broker, &self.principal);
            let id = broker.transactional_id("", name).ok();
            *self.watched_transaction.lock() =
                id.filter(|id| broker.may_describe(principal, Resource::Transaction(id)));
        }
    }

    /// Resolves when a running coordinator lacks the watched transaction's offsets twice in a row.
    pub(super) async fn wait_for_stalled_offsets(&self) {
        let watched = self.watched_transaction.lock().clone();
        if let Some(id) = watched {
            // Boxed, because every idle connection holds this future.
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
            let awaiting = self
                .broker
                .transaction_awaiting_offsets(&self.principal, id);
            previous = match awaiting.await {
                Ok(None) => break,
                Ok(serial) if serial == previous => return true,
                Ok(serial) => serial,
                Err(error) if error.transaction_error() == Some(TransactionError::NotFound) => {
                    break;
                }
                // During a failover, the client would only find the old coordinator again.
                Err(_) => None,
            };
        }
        false
    }
}
