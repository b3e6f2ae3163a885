//! Subscription patterns have the syntax of RE2/J, as in Kafka.

use std::process::Command;

use headwater_e2e::{kafka_clients, repository};

use crate::client::{ConsumedRecord, KafkaClient};
use crate::cluster::Cluster;

const JAVA: KafkaClient = KafkaClient::named("java").with(&[("GROUP_PROTOCOL", "consumer")]);

#[test]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
fn the_recorded_cases_have_the_results_of_re2j() {
    let cases = repository().join("broker/core/src/re2/cases.tsv");
    let output = Command::new("java")
        .current_dir(kafka_clients().join("java"))
        .args(["-cp", "classes:dependency/*", "headwater.Re2Cases"])
        .arg(&cases)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let recorded = std::fs::read_to_string(cases).unwrap();
    assert_eq!(String::from_utf8(output.stdout).unwrap(), recorded);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn a_member_subscribes_with_quoting_and_the_classes_of_re2() {
    let cluster = Cluster::start().await;
    cluster.produce(1, 1).await;
    let mut member = JAVA.start(&cluster.bootstrap, &["follow", r"^\Qor\E[\w-.]\p{L}+", "g"]);
    assert_eq!(member.take::<ConsumedRecord>(1).await[0].offset, 0);
}
