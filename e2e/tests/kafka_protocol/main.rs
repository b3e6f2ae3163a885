//! The differential test: the same raw requests are sent to a three-broker Headwater cluster and to
//! a three-broker Apache Kafka cluster.
//!
//! `requests.yaml` has a valid request for each API, from which `case.rs` generates the cases.
//! `recorded/` has Kafka's responses, and `differences.yaml` the permitted differences.
//! `HEADWATER_APIS=Fetch,Produce` runs only these APIs. `HEADWATER_BLESS=1` makes the tests in
//! `long` record Kafka's responses again. `missing.rs` lists what only Kafka offers.
#![allow(clippy::print_stderr, reason = "tests print their progress")]

mod api;
mod batch;
mod case;
mod client;
mod codec;
mod comparison;
mod connection;
mod consumer;
mod missing;
mod observation;
mod pattern;
mod recorded;
mod runner;
mod schema;
mod share;
mod state;
mod transaction;

use std::collections::BTreeMap;
use std::time::Instant;

use headwater_e2e::{
    ApacheKafka, AuthenticatedCluster, BrokerOptions, free_port, repository, start_cluster,
};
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
    let authenticated = AuthenticatedCluster::start([Vec::new()]);
    authenticated.create_user("alice", "tea", "");
    let login_port = authenticated
        .bootstrap
        .split_once(':')
        .unwrap()
        .1
        .parse()
        .unwrap();
    let (mut runner, permitted) = (Runner::new(ports.clone(), login_port), permitted());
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
    let page = "docs/reference/kafka-compatibility.md";
    let manual = std::fs::read_to_string(repository().join(page)).unwrap();
    let manual = manual.replace('\n', " ");
    assert!(manual.contains(&counts), "{page} lacks: {counts}");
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
    use crate::state::State;

    const JVM_OPTIONS: &str = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC";
    const SASL_PROPERTIES: &str = r#"
        listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
        inter.broker.listener.name=PLAINTEXT
        sasl.mechanism.inter.broker.protocol=PLAIN
        sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256,PLAIN,OAUTHBEARER
        listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule \
            required username="alice" password="tea" user_alice="tea";
        listener.name.plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
        listener.name.plaintext.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
        listener.name.plaintext.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule \
            required unsecuredLoginStringClaim_sub="alice";"#;

    #[test]
    #[ignore = "needs Java and e2e/clients/kafka/install-proofs"]
    fn kafka_responds_as_recorded() {
        compare("", |state| !state.is_for_security());
    }

    #[test]
    #[ignore = "needs Java and e2e/clients/kafka/install-proofs"]
    fn kafka_with_an_authorizer_responds_as_recorded() {
        let properties = "super.users=User:ANONYMOUS
            authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
        compare(properties, State::is_for_security);
    }

    fn compare(properties: &str, is_included: fn(State) -> bool) {
        let mut apis = selected();
        apis.retain(|api| is_included(api.spec.requests[0].states[0]));
        let properties = format!(
            "auto.create.topics.enable=false
             offsets.topic.num.partitions=6
             transaction.state.log.num.partitions=6
             share.coordinator.state.topic.num.partitions=3
             share.coordinator.state.topic.replication.factor=1
             share.coordinator.state.topic.min.isr=1
             group.consumer.assignment.interval.ms=0
             group.consumer.min.session.timeout.ms=1000
             group.consumer.max.session.timeout.ms=1800000
             group.consumer.min.heartbeat.interval.ms=500
             group.consumer.max.heartbeat.interval.ms=60000
             {properties}"
        );
        let kafka = ApacheKafka::start(BROKERS as usize, JVM_OPTIONS, &properties);
        let authenticated = ApacheKafka::start(1, JVM_OPTIONS, SASL_PROPERTIES);
        let mut runner = Runner::new(kafka.ports().to_vec(), authenticated.ports()[0]);
        let mut comparison = Comparison::default();
        for api in apis {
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
