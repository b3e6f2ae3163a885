//! Java's share consumer and `kafka-share-groups`.

use std::process::Command;

use headwater_e2e::{kafka_clients, repository};

use crate::client::KafkaClient;
use crate::fixture::{Fixture, TOPIC};

/// Returns the output, with single spaces.
fn run(fixture: &Fixture, tool: &str, arguments: &str) -> String {
    let output = Command::new(repository().join("e2e/clients/kafka/run"))
        .env("HEADWATER_KAFKA_CLIENTS", kafka_clients())
        .args([tool, &fixture.bootstrap, "--group", "workers"])
        .args(arguments.split(' '))
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    Vec::from_iter(text.split_whitespace()).join(" ")
}

pub(crate) async fn a_share_group_delivers_a_released_record_again(client: &KafkaClient) {
    let fixture = Fixture::new().await;
    fixture.produce(client, "none", &client.records(0..1)).await;
    let administer = |arguments: &str, expected: &str| {
        let output = run(
            &fixture,
            "kafka-share-groups",
            &format!("--timeout 120000 {arguments}"),
        );
        assert!(output.contains(expected), "{arguments}: {output}");
    };
    let consume = |options: &str| {
        let common = "--timeout-ms 120000 --formatter-property print.delivery=true";
        run(
            &fixture,
            "kafka-console-share-consumer",
            &format!("--topic {TOPIC} {common} {options}"),
        )
    };
    administer(
        &format!("--reset-offsets --topic {TOPIC} --to-earliest --execute"),
        "workers orders 0 0",
    );
    assert_eq!(consume("--max-messages 1 --release"), "Delivery:1 value 0");
    assert_eq!(consume("--max-messages 1"), "Delivery:2 value 0");
    // The numbers are the partition, the start offset and the lag.
    administer("--describe", "workers orders 0 1 0");
    administer("--delete", "was successful");
}
