//! `headwater migrate check` against the settings and the authorizer of Apache Kafka.

use headwater_e2e::{ApacheKafka, headwater_with_home};
use serde_json::Value;

use crate::job::{QUICK_JVM, create_topics, kcat, properties, start_kafka_tool};

const AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// Starts a broker with one topic and one group.
fn start(jars: &str, settings: &str) -> ApacheKafka {
    crate::require_installed();
    let kafka = ApacheKafka::start_from(jars, 1, QUICK_JVM, |_| {
        format!("offsets.topic.num.partitions=1\n{settings}")
    });
    let bootstrap = &kafka.bootstrap();
    create_topics(bootstrap, "orders segment.ms=60000 preallocate=true");
    kcat(bootstrap, "-P -t orders", "a\n");
    let consume = "-X auto.offset.reset=earliest -c 1 -G billing orders";
    kcat(bootstrap, consume, "");
    kafka
}

/// Returns the exit code and the report.
fn check(kafka: &ApacheKafka) -> (Option<i32>, Value) {
    let home = tempfile::tempdir().unwrap();
    let source = format!("bootstrap.servers={}", kafka.bootstrap());
    let file = properties(home.path(), &source);
    let file = file.to_str().unwrap();
    let arguments = ["migrate", "check", "--source-config", file, "-o", "json"];
    let output = headwater_with_home(home.path(), &arguments);
    let report = serde_json::from_slice(&output.stdout).unwrap();
    (output.status.code(), report)
}

/// Asserts that the findings about settings are exactly warnings about these keys. A key that the
/// tables lack would add a finding.
#[track_caller]
fn assert_reported(kafka: &ApacheKafka, expected: &[&str]) {
    let (code, report) = check(kafka);
    assert_eq!(code, Some(0), "{report:#}");
    let findings = report["findings"].as_array().unwrap().iter();
    let settings = findings.filter(|it| it["check"] == "settings");
    let keys = settings.filter_map(|it| it["message"].as_str()?.split('=').next());
    assert_eq!(Vec::from_iter(keys), expected, "{report:#}");
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn every_setting_of_kafka_4_is_classified() {
    let kafka = start("apache", "offsets.retention.minutes=129600");
    let alter = "ConfigCommand --alter --entity-type groups --entity-name billing \
                 --add-config consumer.session.timeout.ms=60000";
    start_kafka_tool(&kafka.bootstrap(), alter).finish();
    let expected = [
        "consumer.session.timeout.ms",
        "group.initial.rebalance.delay.ms",
        "offsets.retention.minutes",
        "segment.ms",
    ];
    assert_reported(&kafka, &expected);
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn every_setting_of_kafka_3_is_classified() {
    let expected = [
        "group.initial.rebalance.delay.ms",
        "log.message.timestamp.after.max.ms",
        "log.message.timestamp.difference.max.ms",
        "segment.ms",
    ];
    assert_reported(&start("apache-3", ""), &expected);
}

#[test]
#[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
fn a_login_that_may_not_see_all_groups_is_a_blocker() {
    let settings =
        format!("authorizer.class.name={AUTHORIZER}\nallow.everyone.if.no.acl.found=true");
    let kafka = start("apache", &settings);
    assert_eq!(check(&kafka).0, Some(0));
    // The broker has the same principal as the check, and needs `ClusterAction`. This first ACL of
    // the cluster denies all other operations on it.
    let acl = "AclCommand --add --cluster --allow-principal User:ANONYMOUS \
               --operation ClusterAction";
    start_kafka_tool(&kafka.bootstrap(), acl).finish();
    let (code, report) = check(&kafka);
    assert_eq!(code, Some(1), "{report:#}");
    assert_eq!(report["findings"][0]["check"], "groups");
    assert_eq!(report["group_count"], Value::Null);
}
