//! Generates the manual's table of the requests and versions that Kafka offers and Headwater lacks.
//!
//! `recorded/apis.yaml` has the offer of a running Kafka. With `HEADWATER_BLESS=1`, the test in `long`
//! records it again, and the other test rewrites the table.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::process::Command;

use headwater_e2e::{ApacheKafka, Broker, BrokerOptions, free_port, kafka_clients, repository};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::connection::Connection;

const PAGE: &str = "docs/reference/kafka-compatibility.md";
const TABLE_HEAD: &str = "| Request | Missing versions | Their purpose in Kafka |\n|---|---|---|\n";
const RECORDED_HEAD: &str =
    "# The APIs of Apache Kafka, recorded by the test in ../missing.rs. Do not edit.\n";

/// The table's last column. Each row of the table needs an entry, and each entry a row.
#[rustfmt::skip]
const PURPOSES: &[(&str, &str)] = &[
    ("Metadata", "an error code for the whole response"),
    ("FindCoordinator", "an error code of transactions, and the coordinators of share groups' state, which brokers look up"),
    ("ApiVersions", "lets a client check that it has reached the intended cluster and broker (KIP-1242)"),
    ("AddPartitionsToTxn", "only brokers send these"),
    ("WriteTxnMarkers", "`kafka-transactions abort`; use `headwater transaction abort`"),
    ("TxnOffsetCommit", "topic ids in place of names (KIP-1319)"),
    ("DescribeLogDirs", "shows whether a directory is cordoned"),
    ("DeleteGroups", "an error message for each group"),
    ("UpdateFeatures", "`kafka-features upgrade`; use `headwater cluster upgrade`"),
    ("UnregisterBroker", "`kafka-cluster unregister`; use `headwater broker decommission`"),
    ("AddRaftVoter", "changes the quorum's voters, which Headwater chooses itself"),
    ("RemoveRaftVoter", "changes the quorum's voters"),
    ("InitializeShareGroupState", "only brokers send it"),
    ("ReadShareGroupState", "only brokers send it"),
    ("WriteShareGroupState", "only brokers send it"),
    ("DeleteShareGroupState", "only brokers send it"),
    ("ReadShareGroupStateSummary", "only brokers send it"),
    ("StreamsGroupHeartbeat", "`group.protocol=streams`"),
    ("StreamsGroupDescribe", "`group.protocol=streams`"),
    ("StreamsGroupTopologyDescriptionUpdate", "`group.protocol=streams`"),
    ("UnregisterController", "removes a controller; Headwater has no separate ones"),
];

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct OfferedApi {
    name: String,
    key: i64,
    min_version: i64,
    max_version: i64,
}

fn recorded_path() -> PathBuf {
    repository().join("e2e/tests/kafka_protocol/recorded/apis.yaml")
}

fn recorded() -> Vec<OfferedApi> {
    serde_yaml::from_str(&std::fs::read_to_string(recorded_path()).unwrap()).unwrap()
}

fn is_blessing() -> bool {
    std::env::var_os("HEADWATER_BLESS").is_some()
}

/// Returns the table's second column, or `None` if Headwater advertises all of Kafka's versions.
fn missing_versions(kafka: &OfferedApi, advertised: &[Value]) -> Option<String> {
    let Some(ours) = advertised.iter().find(|it| it["ApiKey"] == kafka.key) else {
        return Some("all".to_owned());
    };
    let served = ours["MinVersion"].as_i64().unwrap()..=ours["MaxVersion"].as_i64().unwrap();
    let missing = (kafka.min_version..=kafka.max_version).filter(|it| !served.contains(it));
    let missing: Vec<String> = missing.map(|it| it.to_string()).collect();
    (!missing.is_empty()).then(|| missing.join(", "))
}

#[test]
fn the_manual_lists_every_missing_request_and_version() {
    let port = free_port();
    let _broker = Broker::start_with(BrokerOptions {
        settings: vec![format!("listen.kafka=127.0.0.1:{port}")],
        ..Default::default()
    });
    let response = Connection::open(port).call("ApiVersions", 0, &json!({}));
    let advertised = response["ApiKeys"].as_array().unwrap();

    let mut purposes = BTreeMap::from_iter(PURPOSES.iter().copied());
    let mut table = TABLE_HEAD.to_owned();
    for api in recorded() {
        let Some(versions) = missing_versions(&api, advertised) else {
            continue;
        };
        let name = &*api.name;
        let purpose = purposes.remove(name);
        let purpose = purpose.unwrap_or_else(|| panic!("{name} is missing; add it to PURPOSES"));
        writeln!(table, "| {name} | {versions} | {purpose} |").unwrap();
    }
    assert!(purposes.is_empty(), "no longer missing: {purposes:?}");

    let path = repository().join(PAGE);
    let mut page = std::fs::read_to_string(&path).unwrap();
    let start = page.find(TABLE_HEAD).expect("the page has the table");
    let end = start + page[start..].find("\n\n").unwrap() + 1;
    if is_blessing() {
        page.replace_range(start..end, &table);
        std::fs::write(path, page).unwrap();
    } else {
        assert_eq!(page[start..end], table, "HEADWATER_BLESS=1 updates {PAGE}");
    }
}

mod long {
    use super::*;

    const QUICK_JVM: &str = "-XX:TieredStopAtLevel=1";

    /// Parses a line such as `Fetch(1): 4 to 18 [usable: 18],` or `OffsetDelete(47): 0 [usable: 0],`.
    /// Returns `None` for an API that the broker does not offer, and for other lines.
    fn parse(line: &str) -> Option<OfferedApi> {
        let (api, _) = line.trim().split_once(" [usable")?;
        let (name, rest) = api.split_once('(').expect(line);
        let (key, versions) = rest.split_once("): ").expect(line);
        let (min, max) = versions.split_once(" to ").unwrap_or((versions, versions));
        Some(OfferedApi {
            name: name.to_owned(),
            key: key.parse().expect(line),
            min_version: min.parse().expect(line),
            max_version: max.parse().expect(line),
        })
    }

    /// The response to ApiVersions has no names, so this uses `kafka-broker-api-versions`.
    #[test]
    #[ignore = "needs Java and e2e/clients/kafka/install-proofs"]
    fn kafka_offers_the_recorded_apis() {
        let kafka = ApacheKafka::start(1, QUICK_JVM, "");
        let output = Command::new("java")
            .env("CLASSPATH", kafka_clients().join("apache/*"))
            .args([QUICK_JVM, "org.apache.kafka.tools.BrokerApiVersionsCommand"])
            .args(["--bootstrap-server", &kafka.bootstrap()])
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let printed = String::from_utf8(output.stdout).unwrap();
        let offered: Vec<OfferedApi> = printed.lines().filter_map(parse).collect();
        assert!(!offered.is_empty(), "{printed}");
        if is_blessing() {
            let text = RECORDED_HEAD.to_owned() + &serde_yaml::to_string(&offered).unwrap();
            std::fs::write(recorded_path(), text).unwrap();
        }
        assert_eq!(offered, recorded());
    }
}
