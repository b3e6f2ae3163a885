//! An exactly-once job rewinds to the stable offsets that its coordinator reports. The offsets of a
//! deposed coordinator may be outdated. So a coordinator that may have been deposed must not report
//! any.

use headwater_wait::observe;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::offset_fetch_request::OffsetFetchRequestTopic;
use kafka_protocol::messages::{GroupId, OffsetFetchRequest, TopicName};
use tokio::net::TcpStream;

use crate::fixture::WAIT;
use crate::groups_topic::{commit_both, move_to, names};
use crate::{isolation, kafka};

async fn stable_offset(port: u16, group: &str) -> Result<i64, ResponseError> {
    let topic = OffsetFetchRequestTopic::default()
        .with_name(TopicName("t".into()))
        .with_partition_indexes(vec![0]);
    let request = OffsetFetchRequest::default()
        .with_group_id(GroupId(group.to_owned().into()))
        .with_topics(Some(vec![topic]))
        .with_require_stable(true);
    let call = async {
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await.ok()?;
        kafka::call(&mut stream, 7, &request).await.ok()
    };
    // Treat a failed call as a retriable error, because an isolated broker closes its connections
    // after a while.
    let response = call.await.ok_or(ResponseError::NetworkException)?;
    let check = |code| ResponseError::try_from_code(code).map_or(Ok(()), Err);
    check(response.error_code)?;
    let partition = &response.topics[0].partitions[0];
    check(partition.error_code).map(|()| partition.committed_offset)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn an_isolated_coordinator_reports_no_stable_offset_during_its_lease() {
    let (brokers, network) = isolation::start().await;
    let port = network.kafka;
    let [group, _] = names();
    commit_both(&brokers[0]);
    move_to(&brokers[0], "3,1,2");
    WAIT.until("the third broker coordinates the group", async || {
        observe(stable_offset(port, &group).await, |offset| *offset == Ok(7))
    })
    .await
    .unwrap();

    network.peers.stall();
    let error = stable_offset(port, &group).await.unwrap_err();
    assert!(error.is_retriable(), "{error}");
}
