//! Helpers for gRPC produce streams.

use headwater_proto::v1;
use headwater_proto::v1::produce_stream_request::Message as ClientMessage;
use headwater_proto::v1::produce_stream_response::Message as BrokerMessage;
use tokio_stream::StreamExt as _;

use crate::{Harness, batch};

/// Sends batches on one stream and returns (request_seq, base offset or reason).
pub async fn stream(
    harness: &mut Harness,
    batches: Vec<v1::ProduceStreamBatch>,
) -> Vec<(i64, Result<i64, String>)> {
    let open = v1::ProduceStreamOpen {
        default_topic: "t".to_owned(),
        ..Default::default()
    };
    let messages = std::iter::once(ClientMessage::Open(open))
        .chain(batches.into_iter().map(ClientMessage::Batch))
        .map(|message| v1::ProduceStreamRequest {
            message: Some(message),
        })
        .collect::<Vec<_>>();
    let requests = tokio_stream::iter(messages);
    let mut responses = harness
        .producer
        .produce_stream(requests)
        .await
        .unwrap()
        .into_inner();
    let mut acks = Vec::new();
    while let Some(response) = responses.next().await {
        match response.unwrap().message.unwrap() {
            BrokerMessage::Opened(opened) => assert!(opened.credit_bytes > 0),
            BrokerMessage::Acks(batch_acks) => acks.extend(batch_acks.acks),
            BrokerMessage::Draining(_) => panic!("the broker is not being stopped"),
        }
    }
    let outcome = |ack: v1::ProduceStreamAck| {
        let part = ack.ack.unwrap();
        let result = match part.error {
            Some(error) => Err(error.reason),
            None => Ok(part.base_offset),
        };
        (ack.request_seq, result)
    };
    acks.into_iter().map(outcome).collect()
}

pub fn streamed(request_seq: i64, values: &[&str]) -> v1::ProduceStreamBatch {
    v1::ProduceStreamBatch {
        request_seq,
        batch: batch(values).bytes().clone(),
        ..v1::ProduceStreamBatch::default()
    }
}
