//! Pages, searches and downloads return each record once, and exactly.

use std::collections::BTreeSet;

use headwater_e2e::{Broker, sample_day};
use headwater_wait::{Wait, observe};
use serde_json::Value;

use crate::site::{Page, Site, options, three_brokers};

/// Bytes that text cannot hold, and the difference between null and empty.
const ODD_RECORDS: &str = r#"{"timestamp_ms":1,"key_base64":"/wA=","value_base64":"gP8K","headers":[{"name":"a","value":null},{"name":"a","value_base64":"/g=="}]}
{"timestamp_ms":2,"key":"","value":null}
{"timestamp_ms":3,"value":"{ \"id\" : 9007199254740993 }\r\n"}
"#;

type Condition = fn(&Value) -> bool;

fn produce(broker: &Broker, topic: &str, ndjson: &str) {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, ndjson).unwrap();
    broker.run(&format!(
        "produce {topic} --format ndjson --file {}",
        file.path().display()
    ));
}

fn consume(broker: &Broker, topic: &str, format: &str) -> Vec<Value> {
    let lines = broker.run(&format!("consume {topic} -o {format}"));
    lines
        .lines()
        .map(|it| serde_json::from_str(it).unwrap())
        .collect()
}

/// Returns the position of each flight on this page and all that follow it.
async fn follow_pages(site: &Site, mut page: Page) -> Vec<String> {
    let mut found = Vec::new();
    Wait::seconds(120)
        .until("the last page", async || {
            found.extend(page.between("href=\"/record?topic=default/flights&amp;", "\""));
            let Some(link) = page.next_link() else {
                return true;
            };
            page = site.get(&link).await;
            false
        })
        .await;
    found
}

#[tokio::test]
async fn following_the_pages_returns_each_match_once() {
    let (brokers, _secret) = three_brokers(&[]);
    brokers[0].run("topic create flights --partitions 6");
    produce(
        &brokers[0],
        "flights",
        &std::fs::read_to_string(sample_day()).unwrap(),
    );
    let (site, flights) = (
        Site::of(&brokers[0]),
        consume(&brokers[0], "flights", "json"),
    );
    let cases: [(&str, Condition); 10] = [
        ("field=.origin%3DJFK", |it| it["value"]["origin"] == "JFK"),
        ("field=distance_mi%3E%3D1,400", |it| {
            it["value"]["distance_mi"].as_u64() >= Some(1_400)
        }),
        ("at=20", |it| it["offset"].as_u64() >= Some(20)),
        ("at=3:20", |it| {
            it["partition"] == 3 && it["offset"].as_u64() >= Some(20)
        }),
        ("from=end", |_| true),
        ("from=begin", |_| true),
        ("from=offset&at=20", |it| it["offset"].as_u64() >= Some(20)),
        ("field=origin%3DJFK", |it| it["value"]["origin"] == "JFK"),
        ("text=%22UA%22&from=begin", |it| {
            it["value"]["carrier"] == "UA"
        }),
        ("key=N730MQ", |it| it["key"] == "N730MQ"),
    ];
    for (query, matches) in cases {
        let first = site.get(&format!("/records?topic=flights&{query}")).await;
        let mut found = follow_pages(&site, first).await;
        let expected = flights
            .iter()
            .filter(|it| matches(it))
            .map(|it| format!("partition={}&offset={}", it["partition"], it["offset"]));
        let expected: BTreeSet<String> = expected.collect();
        found.sort();
        assert!(
            !expected.is_empty() && found.iter().eq(&expected),
            "{query}: {found:?}"
        );
    }
    Wait::seconds(60).until_blocking("all brokers report", || {
        observe(brokers[1].run("top"), |it| {
            it.starts_with("All 3 brokers are up")
        })
    });
}

#[tokio::test]
async fn a_download_and_send_again_keep_every_byte() {
    let broker = Broker::start_with(options(&[]));
    for topic in ["odd", "downloaded", "again"] {
        broker.run(&format!("topic create {topic} --partitions 1"));
    }
    produce(&broker, "odd", ODD_RECORDS);
    let site = Site::of(&broker);
    produce(
        &broker,
        "downloaded",
        &site.get("/download?topic=odd").await.text,
    );
    for offset in 0..3 {
        assert_eq!(
            site.post(
                &format!("/resend?topic=odd&partition=0&offset={offset}"),
                "to=again"
            )
            .await
            .status,
            303
        );
    }
    let contents = |topic| {
        let mut records = consume(&broker, topic, "ndjson");
        records.iter_mut().for_each(|it| {
            it.as_object_mut()
                .unwrap()
                .retain(|name, _| name != "topic" && name != "timestamp_ms")
        });
        records
    };
    assert_eq!(contents("odd").len(), 3);
    assert_eq!(
        [contents("downloaded"), contents("again")],
        [contents("odd"), contents("odd")]
    );
}

#[tokio::test]
async fn bad_fields_are_named() {
    let broker = Broker::start_with(options(&[]));
    broker.run("topic create orders");
    let site = Site::of(&broker);
    for (query, field) in [
        ("partition=-1", "partition"),
        ("from=offset&at=1e99", "at"),
        ("from=time&at=soon", "at"),
        ("field=a", "field"),
        ("field=a%3D%3E1", "field"),
        ("from=end&at=-1h", "at"),
        ("from=offset&at=-5", "at"),
        ("partition=0&at=1:5", "at"),
        ("cursor=0-", "cursor"),
    ] {
        let alerts = site
            .get(&format!("/records?topic=orders&{query}"))
            .await
            .between("role=\"alert\">", "</p>");
        assert!(
            alerts.len() == 1 && alerts[0].contains(field),
            "{query}: {alerts:?}"
        );
    }
}

#[tokio::test]
async fn a_partition_that_fails_on_one_page_is_read_on_a_later_one() {
    let (mut brokers, _secret) = three_brokers(&[]);
    brokers[0].run("topic create flights --partitions 6 --replication-factor 1");
    produce(
        &brokers[0],
        "flights",
        &std::fs::read_to_string(sample_day()).unwrap(),
    );
    let site = Site::of(&brokers[0]);
    brokers[2].kill();
    let page = site.get("/records?topic=flights&from=begin").await;
    assert!(page.text.contains("is incomplete"), "{}", page.text);
    brokers[2].restart();
    let found = follow_pages(&site, page).await;
    assert_eq!((found.len(), BTreeSet::from_iter(&found).len()), (842, 842));
}
