//! The differential test: the same raw requests are sent to a three-broker Headwater cluster and to
//! a three-broker Apache Kafka cluster.
//!
//! `requests.yaml` has a valid request for each API, from which `case.rs` generates the cases.
//! `recorded/` has Kafka's responses, and `differences.yaml` the permitted differences.
//! `HEADWATER_APIS=Fetch,Produce` runs only these APIs. `HEADWATER_BLESS=1` makes the test in
//! `long` record Kafka's responses again.
#![allow(clippy::print_stderr, reason = "tests print their progress")]

mod api;
mod batch;
mod case;
mod client;
mod codec;
mod comparison;
mod connection;
mod observation;
mod pattern;
mod recorded;
mod runner;
mod schema;
mod state;

use std::collections::BTreeMap;
use std::time::Instant;

use headwater_e2e::{ApacheKafka, BrokerOptions, free_port, repository, start_cluster};
use serde_json::json;

use crate::api::{APIS, Api};
use crate::client::{BROKERS, Client, LEADER};
use crate::comparison::{Comparison, permitted};
use crate::runner::{Observations, Runner};

fn selected() -> Vec<&'static Api> {
    let names: Option<Vec<_>> = std::env::var("HEADWATER_APIS")
        .ok()
        .map(|it| it.split(',').map(Api::named).collect());
    names.unwrap_or_else(|| APIS.iter().collect())
}

fn run(runner: &mut Runner, api: &Api) -> Observations {
    let start = Instant::now();
    let observations = runner.run(api);
    let (cases, seconds) = (observations.len(), start.elapsed().as_secs());
    eprintln!("{}: {cases} cases in {seconds} s", api.name);
    observations
}

#[test]
#[ignore = "needs two minutes"]
fn headwater_responds_as_kafka_did() {
    let ports: Vec<u16> = (0..BROKERS).map(|_| free_port()).collect();
    let _cluster = start_cluster((1..).zip(&ports).map(|(id, port)| BrokerOptions {
        settings: vec![
            format!("listen.kafka=127.0.0.1:{port}"),
            format!("rack=zone-{id}"),
            "listen.kafka_brokers=all".to_owned(),
            "groups.first_rebalance_delay=0s".to_owned(),
        ],
        ..Default::default()
    }));
    let (mut runner, permitted) = (Runner::new(ports.clone()), permitted());
    let mut comparison = Comparison::default();
    for api in selected() {
        let actual = run(&mut runner, api);
        comparison.add(api, &recorded::read(api), &actual, &permitted);
    }
    let failed = comparison.failed_cases;
    assert!(failed == 0, "{failed} cases differ:\n{}", comparison.report);
    if selected().len() < APIS.len() {
        return;
    }
    assert_every_advertised_version_has_cases(&ports);
    assert_eq!(comparison.unused(&permitted), [""; 0], "unused");
    let counts = format!(
        "{},{:03} cases and {} permitted differences",
        comparison.cases / 1_000,
        comparison.cases % 1_000,
        permitted.len()
    );
    let manual = std::fs::read_to_string(repository().join("docs/clients.md")).unwrap();
    let manual = manual.replace('\n', " ");
    assert!(manual.contains(&counts), "docs/clients.md lacks: {counts}");
}

fn assert_every_advertised_version_has_cases(ports: &[u16]) {
    let response = Client::new(ports).call(LEADER, "ApiVersions", 0, &json!({}));
    let advertised = response["ApiKeys"].as_array().unwrap().iter().map(|api| {
        let number = |field: &str| api[field].as_i64().unwrap() as i16;
        // Like Kafka, Headwater advertises Produce from version 0 as a workaround for librdkafka,
        // but serves it only from version 3.
        let oldest = if number("ApiKey") == 0 { 3 } else { 0 };
        let versions = number("MinVersion").max(oldest)..=number("MaxVersion");
        (number("ApiKey"), versions.collect())
    });
    let tested = APIS
        .iter()
        .map(|api| (api.request.api_key, api.spec.versions.iter().collect()));
    let advertised: BTreeMap<i16, Vec<i16>> = advertised.collect();
    assert_eq!(advertised, tested.collect(), "versions by API key");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Java and clients/kafka/install-proofs"]
    fn kafka_responds_as_recorded() {
        let kafka = ApacheKafka::start(
            BROKERS as usize,
            "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
            "auto.create.topics.enable=false\noffsets.topic.num.partitions=6",
        );
        let mut runner = Runner::new(kafka.ports().to_vec());
        let mut comparison = Comparison::default();
        for api in selected() {
            let actual = run(&mut runner, api);
            if std::env::var_os("HEADWATER_BLESS").is_some() {
                recorded::write(api, &actual);
            }
            comparison.add(api, &recorded::read(api), &actual, &[]);
        }
        let failed = comparison.failed_cases;
        assert!(failed == 0, "{failed} cases differ:\n{}", comparison.report);
    }
}
