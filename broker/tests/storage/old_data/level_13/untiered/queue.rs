//! A queue with a delayed record, and with a dead letter that waits for its topic.

use headwater_api_tests::queues::{acknowledge_request, dead_letters_in};
use headwater_proto::v1;
use headwater_proto::v1::DeliveryOutcome::{Reject, Release};

use crate::Harness;

const REASON: &str = "unknown airport";
/// The longest allowed redelivery delay, one day. In a fixture that is older than a day, the
/// delayed record is therefore already due.
const DELAY_MS: i32 = 86_400_000;

pub(super) async fn write(harness: &mut Harness) {
    harness.create("jobs", 1).await;
    harness.produce("jobs", 0, &["rejected", "delayed"]).await;
    harness.declare_q_on("jobs").await;
    let delete = message!(DeleteTopicRequest { name: "q.dlq" });
    harness.topics.delete_topic(delete).await.unwrap();

    let mut request = acknowledge_request("q", &harness.pull("q", 2).await, Reject);
    request.acknowledgements[0].reason = REASON.to_owned();
    request.acknowledgements[1].set_outcome(Release);
    request.acknowledgements[1].delay_ms = Some(DELAY_MS);
    let response = harness.queues().acknowledge(request).await.unwrap();
    assert_eq!(response.into_inner().failures, []);
    assert_eq!(harness.queue("q").await.partitions[0].delayed, 1);
}

pub(super) async fn verify(harness: &mut Harness) {
    harness.await_backlog("q", 2).await;
    harness
        .declare("q", &[], dead_letters_in("letters"))
        .await
        .unwrap();
    harness.await_backlog("q", 1).await;
    assert_eq!(harness.values("letters", 0).await, ["rejected"]);
    let letters = harness
        .fetch("letters", 0, crate::earliest())
        .await
        .unwrap();
    let mut headers = letters.records[0].headers.iter();
    let reason = headers.find(|it| it.name == "__dlq.errors.message");
    assert_eq!(reason.unwrap().value, Some(REASON.into()));
}
