//! Tests that traffic between three racks is counted exactly once, under the right cause, and that
//! the console's overview shows the total.

use headwater_client::{
    Client, ClientConfig, Position, ProducerConfig, ProducerRecord, TransactionConfig,
};
use headwater_e2e::Broker;
use headwater_wait::{Wait, observe};
use reqwest::Method;
use serde_json::{Value, json};

use crate::site::{Page, Site, options, start_unfenced};

const WAIT: Wait = Wait::seconds(60).every_ms(100);
const VALUE_BYTES: usize = 100 << 10;
const CAUSES: [&str; 5] = [
    "replication",
    "reassignment",
    "forwarding",
    "produce",
    "fetch",
];

/// Returns the number of records in each of [`CAUSES`].
fn counts(brokers: &[Broker], kind: &str) -> [usize; 5] {
    CAUSES.map(|cause| {
        let name = format!("headwater_{kind}_zone_bytes_total{{cause=\"{cause}\"}}");
        brokers.iter().map(|it| it.metric(&name)).sum::<f64>() as usize / VALUE_BYTES
    })
}

async fn client_in(broker: &Broker, rack: &str) -> Client {
    let config = ClientConfig::new(broker.endpoint()).rack(rack);
    Client::connect(config).await.unwrap()
}

async fn call(broker: &Broker, rack: &str, method: &str, body: Value) -> Page {
    let request = Site::of_api(broker).request(Method::POST, &format!("/headwater.v1.{method}"));
    let request = request
        .header("content-type", "application/json")
        .header("headwater-rack", rack);
    Page::fetch(request.body(body.to_string())).await
}

#[tokio::test(flavor = "multi_thread")]
async fn bytes_between_zones_are_counted_once_by_cause() {
    let racks = ["rack=a", "rack=b", "rack=c"];
    let (brokers, _secret) = start_unfenced(racks.map(|rack| options(&[rack])));
    let first = &brokers[0];
    first.run("topic create t --partitions 2 --replication-factor 1");
    first.run("cluster move t 0 --to 1 --yes --wait");
    first.run("cluster move t 1 --to 2 --yes --wait");
    let value = "x".repeat(VALUE_BYTES);
    let record = || ProducerRecord::new("t", value.clone());

    // The producer has a rack but is not rack-aware. So it uses both partitions, and one of the two
    // batches goes to another rack.
    let client = client_in(first, "a").await;
    let producer = client.producer(ProducerConfig::new()).unwrap();
    for _ in 0..2 {
        producer.send(record()).await.unwrap().await.unwrap();
    }
    assert_eq!(counts(&brokers, "cross"), [0, 0, 0, 1, 0]);

    // Read twice. The first reader is in rack `a`, so only the record of partition 1 crosses racks.
    // The second reader's rack is unknown.
    for rack in ["a", ""] {
        let consumer = client_in(first, rack)
            .await
            .consumer()
            .topic("t", Position::Earliest);
        let mut consumer = consumer.until_latest(true).build().await.unwrap();
        while consumer.next_batch().await.unwrap().is_some() {}
    }
    let fetch = json!({"partitions": [{"topic": "t", "partition": 1, "position": {"offset": 0}}]});
    let fetched = call(first, "a", "ConsumerService/Fetch", fetch).await;
    assert_eq!(fetched.status, 200, "{fetched:?}");
    assert_eq!(counts(&brokers, "cross"), [0, 0, 1, 1, 1]);

    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, format!("{value}\n{value}\n")).unwrap();
    let path = file.path().display();
    first.run(&format!(
        "produce t --rack a --batch-size 1KiB --file {path}"
    ));
    let config = TransactionConfig::new("till").rack_aware(true);
    let mut transactional = client.transactional_producer(config).await.unwrap();
    for _ in 0..2 {
        let mut transaction = transactional.begin().await.unwrap();
        transaction.send(record()).await.unwrap();
        transaction.commit().await.into_result().unwrap();
    }
    assert_eq!(counts(&brokers, "cross"), [0, 0, 1, 1, 1]);

    first.run("cluster move t 1 --to 3 --yes --wait");
    assert_eq!(counts(&brokers, "cross"), [0, 1, 1, 1, 1]);

    let base64 = "eHh4".repeat(VALUE_BYTES.div_ceil(3));
    let method = "ProducerService/ProduceRecords";
    let request = json!({"topic": "t", "rackAware": true, "records": [{"value": base64}]});
    let stored = call(first, "c", method, request.clone()).await;
    assert!(stored.text.contains(&brokers[2].endpoint()), "{stored:?}");
    let rejected = call(first, "", method, request).await;
    assert!(
        rejected.text.contains("HEADWATER_CLIENT_RACK"),
        "{rejected:?}"
    );
    assert_eq!(counts(&brokers, "cross"), [0, 1, 2, 2, 1]);

    first.run("topic create replicated --partitions 3");
    first.run(&format!("produce replicated --rack a --file {path}"));
    assert_eq!(counts(&brokers, "cross"), [4, 1, 2, 2, 1]);
    assert_eq!(counts(&brokers, "unknown"), [0, 0, 0, 1, 2]);

    WAIT.until(
        "the third broker shows the traffic of the others",
        async || {
            let page = Site::of(&brokers[2]).get("/").await;
            let rows =
                CAUSES.map(|cause| page.between(&format!(">{cause}</th>"), "</tr>").concat());
            observe(rows, |rows| rows.iter().all(|it| it.contains("KiB")))
        },
    )
    .await;
}
