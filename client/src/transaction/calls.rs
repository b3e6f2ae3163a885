//! The requests of a transactional producer. All are idempotent, and are retried until its timeout.

use std::sync::Arc;

use headwater_proto::v1;
use headwater_record::Batch;

use super::TransactionConfig;
use crate::admin::Admin;
use crate::backoff::Backoff;
use crate::brokers::Brokers;
use crate::clock::BootTime;
use crate::error::Error;
use crate::types::Metadata;
use crate::wire::partition_number;

#[derive(Clone, Debug)]
pub(super) struct Calls {
    pub(super) brokers: Brokers,
    pub(super) config: Arc<TransactionConfig>,
}

fn required(producer: Option<v1::Producer>) -> Result<v1::Producer, Error> {
    producer.ok_or_else(|| Error::protocol("the response has no producer"))
}

impl Calls {
    pub(super) fn new(brokers: Brokers, config: TransactionConfig) -> Calls {
        let config = Arc::new(config);
        Calls { brokers, config }
    }

    pub(super) fn preferred_rack(&self) -> Option<&str> {
        let rack = self.brokers.config().rack.as_deref();
        rack.filter(|_| self.config.rack_aware)
    }

    /// `call` receives the number of earlier attempts. Also returns the number of all attempts.
    async fn retry<T, F: Future<Output = Result<T, Error>>>(
        &self,
        call: impl Fn(u32) -> F,
    ) -> (Result<T, Error>, u32) {
        let (started, mut backoff) = (BootTime::now(), Backoff::new(self.brokers.config()));
        let mut attempts = 0;
        loop {
            let (result, delay) = (call(attempts).await, backoff.next_delay());
            attempts += 1;
            let is_transient =
                |error: &Error| error.is_transient() || error.reason() == "OUTCOME_UNKNOWN";
            if !result.as_ref().is_err_and(is_transient)
                || BootTime::now().since(started) + delay > self.config.timeout
            {
                return (result, attempts);
            }
            tokio::time::sleep(delay).await;
        }
    }

    pub(super) async fn metadata(&self, topic: &str) -> Result<Metadata, Error> {
        let admin = &Admin::new(self.brokers.clone());
        self.retry(|_| async move { admin.metadata(&[topic]).await })
            .await
            .0
    }

    pub(super) async fn init(&self, producer: Option<v1::Producer>) -> Result<v1::Producer, Error> {
        let call = |_| async move {
            let transport = self.brokers.bootstrap();
            let request = transport.unary_request(v1::InitTransactionsRequest {
                transactional_id: self.config.id.clone(),
                timeout_ms: self
                    .config
                    .timeout
                    .as_millis()
                    .try_into()
                    .unwrap_or(i32::MAX)
                    .max(1),
                producer,
            });
            let response = transport
                .transaction_service()
                .init_transactions(request)
                .await;
            required(
                response
                    .map_err(|status| transport.error(status))?
                    .into_inner()
                    .producer,
            )
        };
        self.retry(call).await.0
    }

    /// Sends the first attempt to `leader`, and later ones through any broker.
    pub(super) async fn produce(
        &self,
        topic: &str,
        partition: u32,
        leader: Option<&str>,
        batch: &Batch,
    ) -> (Result<(), Error>, u32) {
        let call = |attempt: u32| async move {
            let transport = self
                .brokers
                .leader_transport(leader.filter(|_| attempt == 0))
                .await;
            let request = transport.unary_request(v1::ProduceRequest {
                topic: topic.to_owned(),
                partition: Some(partition_number(partition)),
                acks: v1::Acks::All.into(),
                transactional_id: self.config.id.clone(),
                batch: batch.bytes().clone(),
                ..v1::ProduceRequest::default()
            });
            let response = transport.producer_service().produce(request).await;
            response.map(drop).map_err(|status| transport.error(status))
        };
        self.retry(call).await
    }

    pub(super) async fn add_offsets(
        &self,
        producer: v1::Producer,
        request: &v1::AddTransactionOffsetsRequest,
    ) -> Result<(), Error> {
        let call = |_| async move {
            let transport = self.brokers.bootstrap();
            let request = transport.unary_request(v1::AddTransactionOffsetsRequest {
                transactional_id: self.config.id.clone(),
                producer: Some(producer),
                ..request.clone()
            });
            let response = transport
                .transaction_service()
                .add_transaction_offsets(request)
                .await;
            response.map(drop).map_err(|status| transport.error(status))
        };
        self.retry(call).await.0
    }

    /// Returns the outcome with the next identity, and the number of attempts.
    pub(super) async fn end(
        &self,
        producer: v1::Producer,
        outcome: v1::TransactionOutcome,
    ) -> (Result<(v1::TransactionOutcome, v1::Producer), Error>, u32) {
        let call = |_| async move {
            let transport = self.brokers.bootstrap();
            let request = transport.unary_request(v1::EndTransactionRequest {
                transactional_id: self.config.id.clone(),
                producer: Some(producer),
                outcome: outcome.into(),
            });
            let response = transport
                .transaction_service()
                .end_transaction(request)
                .await;
            let response = response
                .map_err(|status| transport.error(status))?
                .into_inner();
            Ok((response.outcome(), required(response.producer)?))
        };
        self.retry(call).await
    }
}
