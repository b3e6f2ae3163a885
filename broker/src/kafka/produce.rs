//! `Produce` and `InitProducerId`.

use bytes::Bytes;
use futures::future::join_all;
use headwater_core::replica::{Acks, DuplicateIf, Outcome, Refusal};
use headwater_kafka::messages::produce::{
    PartitionProduceData, PartitionProduceResponse, TopicProduceResponse,
};
use headwater_kafka::messages::{
    InitProducerIdRequest, InitProducerIdResponse, ProduceRequest, ProduceResponse,
};
use headwater_kafka::{ErrorCode, Response, Str};
use headwater_record::BatchHeader;
use tokio::sync::{OwnedSemaphorePermit, oneshot};

use super::answer::Reply;
use super::error::{coordinator_code, told};
use super::{Caller, names};
use crate::auth::Action;
use crate::error::BrokerError;
use crate::facade::{self, Route};
use crate::metrics::Metrics;
use crate::partition::reply::ReplyRoute;

/// A batch on its way into a partition.
struct Appending {
    partition: Route,
    records: u32,
    bytes: usize,
    outcome: oneshot::Receiver<Result<Outcome, Refusal>>,
}

/// Hands all batches on at once, so that those of the next request come behind them. What is returned waits for them.
pub(super) fn append(
    caller: &Caller,
    request: ProduceRequest,
    mut memory: OwnedSemaphorePermit,
) -> impl Future<Output = Reply> + Send + use<> {
    let acks = match request.acks {
        0 => Ok(Acks::None),
        1 => Ok(Acks::Leader),
        -1 => Ok(Acks::All),
        _ => Err(ErrorCode::InvalidRequiredAcks),
    };
    let acks = match request.transactional_id {
        Some(_) => Err(ErrorCode::TransactionalIdAuthorizationFailed),
        None => acks,
    };
    let image = caller.broker.image();
    let mut topics = Vec::with_capacity(request.topic_data.len());
    for data in request.topic_data {
        let topic = names::topic(caller, &image, Action::Produce, &data.name);
        // Also of batches that are refused before they are verified.
        let header = |part: &PartitionProduceData| BatchHeader::decode(part.records.as_ref()?).ok();
        let headers: Vec<_> = data.partition_data.iter().map(header).collect();
        let mut begin = |part: PartitionProduceData| {
            let begun = match (&acks, &topic) {
                (Err(code), _) => Err((i16::from(*code), None)),
                (_, Err(error)) => Err(told(caller, error)),
                (Ok(acks), Ok(topic)) => caller
                    .broker
                    .way_of(&caller.principal, topic, part.index)
                    .and_then(|partition| {
                        begin(caller, partition, part.records, *acks, &mut memory)
                    })
                    .map_err(|error| told(caller, &error)),
            };
            (part.index, begun)
        };
        let parts: Vec<_> = data.partition_data.into_iter().map(&mut begin).collect();
        topics.push((data.name, parts, headers));
    }
    let metrics = caller.broker.metrics.clone();
    let pipelines = caller.pipelines.clone();
    async move {
        let mut responses = Vec::with_capacity(topics.len());
        for (name, parts, headers) in topics {
            let ended = parts
                .into_iter()
                .map(|(index, begun)| end(&metrics, index, begun));
            let mut partition_responses = join_all(ended).await;
            let mut pipelines = pipelines.lock();
            for (header, response) in headers.iter().zip(&mut partition_responses) {
                if let Some(header) = header {
                    pipelines.amend(&name, header, response);
                }
            }
            if pipelines.is_over_limit() {
                return Reply::Close;
            }
            responses.push(TopicProduceResponse {
                name,
                partition_responses,
            });
        }
        let mut parts = responses
            .iter()
            .flat_map(|topic| &topic.partition_responses);
        match acks {
            Ok(Acks::None) if parts.any(|part| part.error_code != 0) => Reply::Close,
            Ok(Acks::None) => Reply::Nothing,
            _ => {
                let response = Response::Produce(ProduceResponse {
                    responses,
                    ..Default::default()
                });
                Reply::Answer(Box::new(response.into()))
            }
        }
    }
}

/// Verifies a batch and hands it on with its part of the request's memory.
fn begin(
    caller: &Caller,
    partition: Route,
    records: Option<Bytes>,
    acks: Acks,
    memory: &mut OwnedSemaphorePermit,
) -> Result<Appending, BrokerError> {
    let batch = caller.broker.verify(records.unwrap_or_default())?;
    let (records, bytes) = (batch.header().record_count, batch.bytes().len());
    let held = memory.split(bytes.min(memory.num_permits()));
    let (sender, outcome) = oneshot::channel();
    let request = facade::ProduceRequest {
        partition: partition.clone(),
        batch,
        acks,
        expected_offset: None,
        order: None,
        // KafkaJS stamps the time again on what it sends again.
        duplicate_if: DuplicateIf::SameSequences,
    };
    let held = held.expect("no more is split off than there is");
    caller
        .broker
        .append(request, ReplyRoute::Call(sender), held);
    Ok(Appending {
        partition,
        records,
        bytes,
        outcome,
    })
}

/// Waits for one batch.
async fn end(
    metrics: &Metrics,
    index: i32,
    begun: Result<Appending, (i16, Option<Str>)>,
) -> PartitionProduceResponse {
    let refused = |(error_code, error_message)| PartitionProduceResponse {
        index,
        error_code,
        base_offset: -1,
        error_message,
        ..Default::default()
    };
    let appending = match begun {
        Ok(appending) => appending,
        Err(error) => return refused(error),
    };
    let outcome = appending.outcome.await;
    let outcome = outcome.unwrap_or(Err(Refusal::OutcomeUnknown));
    metrics.observe_produce(appending.records, appending.bytes, outcome.is_ok());
    match outcome {
        Ok(Outcome::Appended { appended, .. }) => PartitionProduceResponse {
            index,
            base_offset: appended.base_offset.to_i64(),
            log_start_offset: appending
                .partition
                .bounds()
                .map_or(-1, |bounds| bounds.log_start.to_i64()),
            ..Default::default()
        },
        Ok(Outcome::StartMoved(_)) => unreachable!("an append moves no log start"),
        Err(refusal) => refused(super::error::counted(
            metrics,
            &BrokerError::Refused {
                topic: appending.partition.topic().to_string(),
                partition: appending.partition.key().index,
                refusal,
            },
        )),
    }
}

/// Gives a producer its identity.
pub(super) async fn identify(
    caller: &Caller,
    request: InitProducerIdRequest,
) -> InitProducerIdResponse {
    if request.transactional_id.is_some() {
        return InitProducerIdResponse {
            error_code: ErrorCode::TransactionalIdAuthorizationFailed.into(),
            producer_id: -1,
            producer_epoch: -1,
            ..Default::default()
        };
    }
    match caller.broker.init_producer(&caller.principal, "").await {
        Ok((id, epoch)) => InitProducerIdResponse {
            producer_id: id.0,
            producer_epoch: epoch,
            ..Default::default()
        },
        Err(error) => InitProducerIdResponse {
            error_code: coordinator_code(caller, &error),
            producer_id: -1,
            producer_epoch: -1,
            ..Default::default()
        },
    }
}
