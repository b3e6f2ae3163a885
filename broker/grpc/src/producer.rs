//! `ProducerService`.

use std::time::Duration;

use futures::stream::Empty;
use headwater_boxed::boxed;
use headwater_broker_service::facade::{
    CompleteRequest, PartResult, ProduceRequest, ProduceResult, RecordsRequest,
};
use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::reason::Reason;
use headwater_core::replica::{Acks, DuplicateMatch, Outcome, PipelinePosition};
use headwater_proto::v1;
use headwater_proto::v1::producer_service_server::ProducerService;
use headwater_record::Offset;
use prost::Message as _;
use tonic::{Request, Response, Status, Streaming};

use super::request_memory::MessageHandle;
use super::transaction::produced_in;
use super::{Service, convert, status, transport};

#[boxed]
impl ProducerService for Service {
    async fn produce_records(
        &self,
        request: Request<v1::ProduceRecordsRequest>,
    ) -> Result<Response<v1::ProduceRecordsResponse>, Status> {
        let principal = self.proxied_principal(&request);
        let (metadata, _, request) = request.into_parts();
        let stored = transport::before_timeout(transport::timeout(&metadata), async {
            let broker = &self.broker;
            let bytes = request.encoded_len();
            broker.observe_received(&principal, bytes);
            broker.throttle_received(&principal, bytes).await?;
            let request = CompleteRequest {
                topic: request.topic,
                cursor: request.cursor,
                partition: request.partition,
                rack_aware: request.rack_aware,
                records: convert::records(request.records)?,
                compression: convert::compression(request.compression)?,
                timeout: transport::deadline(&metadata),
            };
            let stored = broker.produce_complete(&principal, request).await;
            Ok(stored.inspect_err(|error| broker.observe_error(error))?)
        });
        let stored = stored.await?;
        let metadata = |(partition, offset): (u32, Offset)| v1::RecordMetadata {
            partition: partition as i32,
            offset: offset.to_i64(),
        };
        Ok(Response::new(v1::ProduceRecordsResponse {
            records: stored.locations.into_iter().map(metadata).collect(),
            cursor: stored.cursor,
            batch_bytes_max: stored.batch_bytes_max.into(),
            nearest_address: stored.nearest_address.unwrap_or_default(),
        }))
    }

    async fn produce(
        &self,
        request: Request<v1::ProduceRequest>,
    ) -> Result<Response<v1::ProduceResponse>, Status> {
        let principal = self.principal(&request);
        let message: MessageHandle = request.extensions().get().cloned().unwrap_or_default();
        let request = request.into_inner();
        let acks = convert::acks(request.acks)?;
        let bytes = request.encoded_len();
        self.broker.observe_received(&principal, bytes);
        self.broker.throttle_received(&principal, bytes).await?;
        let transaction = produced_in(&self.broker, &principal, &request.transactional_id)?;
        let mut is_idempotent = request.producer.is_some();
        let parts = if request.batch.is_empty() {
            let request = RecordsRequest {
                transaction,
                ..convert::records_request(request)?
            };
            message.release();
            self.broker.produce_records(&principal, request).await?
        } else {
            convert::check_batch_request(&request)?;
            let index = request.partition.unwrap_or_default();
            let partition =
                self.broker
                    .authorized_route(&principal, Action::Write, &request.topic, index)?;
            let batch = self
                .broker
                .validate(&partition, self.broker.verify(request.batch)?)
                .await?;
            is_idempotent = batch.header().producer.is_some();
            let expected_offset = convert::expected_offset(request.expected_offset)?;
            let request = ProduceRequest {
                partition,
                batch,
                acks,
                expected_offset,
                order: None,
                duplicate_match: DuplicateMatch::SameBytes,
                pipeline: PipelinePosition::Unknown,
                transaction,
            };
            message.release();
            vec![PartResult {
                indexes: Vec::new(),
                produced: self.broker.produce(&principal, request).await,
            }]
        };
        // A total failure is returned as the call's status; a partial one is reported in the acks.
        if let [only] = parts.as_slice()
            && let Err(error) = &only.produced.result
        {
            self.broker.observe_error(error);
            return Err(status::status_with_retry(
                error,
                retry_after(error, is_idempotent),
            ));
        }
        let hide_offsets = acks == Acks::None;
        let acks = parts
            .iter()
            .map(|part| ack(&part.produced, hide_offsets, is_idempotent))
            .collect();
        Ok(Response::new(v1::ProduceResponse {
            acks,
            failed_records: failed_records(&parts),
        }))
    }

    type ProduceStreamStream = Empty<Result<v1::ProduceStreamResponse, Status>>;

    /// Never called: a zero-copy route handles this method.
    async fn produce_stream(
        &self,
        _: Request<Streaming<v1::ProduceStreamRequest>>,
    ) -> Result<Response<Empty<Result<v1::ProduceStreamResponse, Status>>>, Status> {
        Err(Status::unimplemented(
            "ProduceStream is served by a separate route",
        ))
    }

    async fn init_producer(
        &self,
        request: Request<v1::InitProducerRequest>,
    ) -> Result<Response<v1::InitProducerResponse>, Status> {
        let principal = self.principal(&request);
        let name = request.into_inner().producer_name;
        let (id, epoch) = self.broker.init_producer(&principal, &name).await?;
        let producer = Some(v1::Producer {
            id: id.0,
            epoch: i32::from(epoch),
        });
        Ok(Response::new(v1::InitProducerResponse { producer }))
    }
}

fn failed_records(parts: &[PartResult]) -> Vec<v1::FailedRecord> {
    let mut failed = Vec::new();
    for part in parts.iter().filter(|it| it.produced.result.is_err()) {
        failed.extend(part.indexes.iter().map(|index| v1::FailedRecord {
            index: *index as i32,
            partition: part.produced.partition as i32,
        }));
    }
    failed.sort_unstable_by_key(|it| it.index);
    failed
}

/// Returns the delay after which the client may retry, or `None` if it should not. An idempotent
/// batch is safe to retry even if it may already be stored. Such a batch is also worth retrying
/// after a storage failure, because another replica or the restarted broker accepts the retry.
fn retry_after(error: &BrokerError, is_idempotent: bool) -> Option<Duration> {
    match error.reason() {
        Reason::OutcomeUnknown | Reason::StorageFailed if is_idempotent => {
            Reason::ProduceIncomplete.retry_after()
        }
        reason => reason.retry_after(),
    }
}

/// Converts one partition's produce result.
pub(super) fn ack(
    produced: &ProduceResult,
    hide_offsets: bool,
    is_idempotent: bool,
) -> v1::PartitionAck {
    let failed = |error: &BrokerError| v1::PartitionAck {
        partition: produced.partition as i32,
        base_offset: -1,
        last_offset: -1,
        append_time_ms: 0,
        duplicate: false,
        error: Some(v1::Error {
            retriable: retry_after(error, is_idempotent).is_some(),
            ..status::entry_error(error)
        }),
    };
    match &produced.result {
        Ok(Outcome::Appended {
            appended,
            duplicate,
            ..
        }) => {
            let offset = |offset: Offset| if hide_offsets { -1 } else { offset.to_i64() };
            v1::PartitionAck {
                partition: produced.partition as i32,
                base_offset: offset(appended.base_offset),
                last_offset: offset(appended.last_offset),
                append_time_ms: appended.append_time_ms,
                duplicate: *duplicate,
                error: None,
            }
        }
        Ok(Outcome::StartMoved(_) | Outcome::Marked { .. }) => {
            unreachable!("the request appends records")
        }
        Err(error) => failed(error),
    }
}

#[cfg(test)]
mod tests {
    use headwater_core::replica::Rejection;

    use super::*;

    #[test]
    fn a_batch_that_may_be_stored_is_retriable_only_with_a_producer_id() {
        for rejection in [Rejection::OutcomeUnknown, Rejection::StorageFailed] {
            let unknown = ProduceResult {
                partition: 0,
                result: Err(BrokerError::Rejected {
                    topic: "orders".to_owned(),
                    partition: 0,
                    rejection,
                }),
            };
            for is_idempotent in [false, true] {
                let error = ack(&unknown, false, is_idempotent).error.unwrap();
                assert_eq!(error.retriable, is_idempotent);
            }
        }
    }
}
