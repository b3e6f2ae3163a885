//! KafkaJS rewinds a group by committing offset -2, which it reads back as "earliest".

use serde_json::{Value, json};

use crate::client::{KafkaClient, Read};
use crate::stage::{Stage, TOPIC};

const KAFKAJS: KafkaClient = KafkaClient::named("kafkajs");

/// Produces five records to partition 0, which the group `billing` consumes and commits.
async fn consumed() -> (Stage, Vec<Read>) {
    let stage = Stage::new().await;
    let mut records = KAFKAJS.records(0..10);
    records.retain(|record| record.partition == 0);
    let sent = stage.produce(&KAFKAJS, "none", &records).await;
    assert_eq!(consume(&stage).await, sent);
    (stage, sent)
}

async fn consume(stage: &Stage) -> Vec<Read> {
    let words = ["group", TOPIC, "5", "billing"];
    KAFKAJS.run(&stage.bootstrap, &words).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that clients/kafka/install installs"]
async fn reset_offsets_rewinds_a_group() {
    let (stage, sent) = consumed().await;
    let words = ["reset", TOPIC, "billing"];
    let shown: Vec<Value> = KAFKAJS.run(&stage.bootstrap, &words).await;
    assert_eq!(shown, [json!({"offsets": [-2, -2]})]);
    assert_eq!(consume(&stage).await, sent);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that clients/kafka/install installs"]
async fn a_seek_to_the_beginning_rewinds_a_member() {
    let (stage, sent) = consumed().await;
    let mut member = KAFKAJS.start(&stage.bootstrap, &["follow", TOPIC, "billing", "-2"]);
    assert_eq!(member.take::<Read>(sent.len()).await, sent);
}
