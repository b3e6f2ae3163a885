//! Tests that a librdkafka producer can abort and continue after its transaction has timed out.
//! That matters because librdkafka keeps waiting for a frozen broker until the transaction's
//! timeout.

use headwater_e2e::Broker;
use headwater_wait::observe;
use kafka_protocol::ResponseError::{ProducerFenced, UnknownProducerId};
use kafka_protocol::messages::{
    AddOffsetsToTxnRequest, ApiVersionsRequest, EndTxnRequest, GroupId, InitProducerIdRequest,
    InitProducerIdResponse, TransactionalId,
};
use tokio::net::TcpStream;

use crate::fixture::{WAIT, run};
use crate::kafka::{call, start};

fn id() -> TransactionalId {
    TransactionalId("job".into())
}

async fn connect_as(broker: &Broker, software: &'static str) -> TcpStream {
    let connected = TcpStream::connect(broker.setting("listen.kafka")).await;
    let mut stream = connected.unwrap();
    let request = ApiVersionsRequest::default()
        .with_client_software_name(software.into())
        .with_client_software_version("1".into());
    assert_eq!(call(&mut stream, 3, &request).await.unwrap().error_code, 0);
    stream
}

async fn init(stream: &mut TcpStream, current: (i64, i16)) -> InitProducerIdResponse {
    let request = InitProducerIdRequest::default()
        .with_transactional_id(Some(id()))
        .with_transaction_timeout_ms(900_000)
        .with_producer_id(current.0.into())
        .with_producer_epoch(current.1);
    WAIT.until("the producer has an epoch", async || {
        observe(call(stream, 4, &request).await?, |it| it.error_code == 0)
    })
    .await
}

async fn begin(stream: &mut TcpStream, producer: &InitProducerIdResponse) -> i16 {
    let request = AddOffsetsToTxnRequest::default()
        .with_transactional_id(id())
        .with_producer_id(producer.producer_id)
        .with_producer_epoch(producer.producer_epoch)
        .with_group_id(GroupId("g".into()));
    call(stream, 3, &request).await.unwrap().error_code
}

async fn end(stream: &mut TcpStream, producer: &InitProducerIdResponse, commits: bool) -> i16 {
    let request = EndTxnRequest::default()
        .with_transactional_id(id())
        .with_producer_id(producer.producer_id)
        .with_producer_epoch(producer.producer_epoch)
        .with_committed(commits);
    call(stream, 3, &request).await.unwrap().error_code
}

#[tokio::test]
#[ignore = "needs a broker process, and is slow"]
async fn librdkafka_aborts_after_the_timeout_and_renews_its_epoch() {
    let (brokers, _secret) = start(1, &[]);
    let stream = &mut connect_as(&brokers[0], "librdkafka").await;
    let first = init(stream, (-1, -1)).await;
    assert_eq!(begin(stream, &first).await, 0);
    // Abort the transaction as an operator, which has the same effect as the transaction's timeout.
    run(&brokers[0], "transaction abort job --yes");
    let java = &mut connect_as(&brokers[0], "apache-kafka-java").await;
    assert_eq!(end(java, &first, true).await, ProducerFenced.code());

    assert_eq!(end(stream, &first, true).await, UnknownProducerId.code());
    assert_eq!(end(stream, &first, false).await, 0);
    assert_eq!(begin(stream, &first).await, UnknownProducerId.code());
    let renewed = init(stream, (first.producer_id.0, first.producer_epoch)).await;
    assert_eq!(begin(stream, &renewed).await, 0);
    assert_eq!(end(stream, &renewed, true).await, 0);

    assert_eq!(begin(stream, &renewed).await, 0);
    init(stream, (-1, -1)).await;
    assert_eq!(end(stream, &renewed, false).await, ProducerFenced.code());
}
