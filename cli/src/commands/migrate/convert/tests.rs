//! Tests the conversion from Strimzi's YAML to Headwater's. A Kubernetes test applies the same
//! example.

use serde_json::{Value, json};

use super::{convert, strimzi};

const EXAMPLE: &str = include_str!("tests/strimzi.yaml");

fn output(input: impl AsRef<[u8]>) -> Result<String, String> {
    let manifest = convert(&strimzi::parse(input.as_ref())?, "headwater", None);
    manifest
        .map(|it| it.to_string())
        .map_err(|it| it.to_string())
}

/// Converts `input`, and returns the `spec` of the result. Fails unless there is exactly one
/// resource.
fn spec(input: &str) -> Value {
    serde_yaml::from_str::<Value>(&output(input).unwrap()).unwrap()["spec"].take()
}

fn resource(kind: &str, spec: &str) -> String {
    let metadata = "{name: a, labels: {strimzi.io/cluster: a}}";
    format!(
        "---\napiVersion: kafka.strimzi.io/v1\nkind: {kind}\nmetadata: {metadata}\nspec: {{{spec}}}\n"
    )
}

fn topic(broker_config: &str, spec: &str) -> String {
    resource("Kafka", &format!("kafka: {{config: {{{broker_config}}}}}"))
        + &resource("KafkaTopic", spec)
}

fn user(acls: &str) -> String {
    resource(
        "KafkaUser",
        &format!("authentication: {{type: scram-sha-512}}, authorization: {{acls: [{acls}]}}"),
    )
}

fn read_acl(resource: &str) -> String {
    format!("{{resource: {{{resource}}}, operations: [Read]}},")
}

#[test]
fn the_example_is_converted_however_it_was_saved() {
    let windows = format!("\u{feff}{}", EXAMPLE.replace('\n', "\r\n"));
    let utf16: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for input in [EXAMPLE.as_bytes(), windows.as_bytes(), &utf16] {
        assert_eq!(output(input).unwrap(), include_str!("tests/converted.yaml"));
    }
}

#[test]
fn a_topic_keeps_its_effective_retention() {
    for (broker, own, policy, time) in [
        ("", "", "delete", "7d"),
        ("log.retention.hours: 720", "", "delete", "30d"),
        (
            "log.retention.hours: 1, log.retention.minutes: '120'",
            "",
            "delete",
            "2h",
        ),
        (
            "log.retention.minutes: 1, log.retention.ms: -5",
            "",
            "delete",
            "forever",
        ),
        (
            "log.retention.ms: -1",
            "retention.ms: 60000",
            "delete",
            "1m",
        ),
        ("log.cleanup.policy: compact", "", "compact", "7d"),
        ("", "retention.ms: 9223372036854775807", "delete", "forever"),
        ("", "<<: {retention.ms: -1}", "delete", "forever"),
        ("", "cleanup.policy: ''", "delete", "forever"),
    ] {
        let spec = spec(&topic(broker, &format!("config: {{{own}}}")));
        assert_eq!(spec["cleanupPolicy"], policy, "{broker} {own}");
        assert_eq!(spec["retention"]["time"], time, "{broker} {own}");
    }
}

#[test]
fn each_part_of_the_kafka_resource_that_matters_is_reported() {
    let kafka = "kafka: {
        config: {offsets.retention.minutes: 129600, num.io.threads: 64, vendor.key: hunter2},
        listeners: [{name: outer, type: route, authentication: {type: oauth}}],
        authorization: {type: keycloak}, tieredStorage: {}, jvmOptions: {}, novelty: 1}";
    let text = output(resource("Kafka", kafka) + &resource("KafkaTopic", "")).unwrap();
    for part in [
        "offsets.retention.minutes=129600 is not copied; set groups.offsets_retention",
        "vendor.key is set",
        "oauth login of listener outer",
        "external address",
        "keycloak authorization",
        "spec.kafka.tieredStorage",
        "spec.kafka.novelty",
    ] {
        assert!(text.contains(part), "no {part} in {text}");
    }
    for part in ["num.io.threads", "jvmOptions", "hunter2"] {
        assert!(!text.contains(part), "{part} in {text}");
    }
}

#[test]
fn a_spec_that_strimzi_has_not_applied_is_not_converted() {
    let paused = "annotations: {strimzi.io/pause-reconciliation: 'true'},";
    let changed = |resource: &str, metadata: &str, status: &str| {
        resource.replace("{name: a,", &format!("{{name: a, {metadata}"))
            + &format!("status: {{{status}}}\n")
    };
    let kafka = resource("Kafka", "kafka: {}");
    let short = resource("KafkaTopic", "config: {retention.ms: 1000}");
    for (metadata, status, expected) in [
        (paused, "", "pause-reconciliation"),
        (
            "annotations: {strimzi.io/managed: 'false'},",
            "",
            "unmanaged",
        ),
        ("generation: 3,", "observedGeneration: 2", "last change"),
        (
            "",
            "conditions: [{type: Ready, status: 'False'}]",
            "not ready",
        ),
    ] {
        for resource in [&short, &user("")] {
            let text = output(kafka.clone() + &changed(resource, metadata, status)).unwrap();
            assert!(text.contains(expected) && !text.contains("kind:"), "{text}");
        }
    }
    let applied = changed(&short, "generation: 3,", "observedGeneration: 3");
    assert_eq!(spec(&(kafka.clone() + &applied))["retention"]["time"], "1s");
    let error = output(changed(&kafka, paused, "") + &short).unwrap_err();
    assert!(error.contains("paused"), "{error}");
}

#[test]
fn a_topic_keeps_the_timestamp_limit_of_an_old_kafka() {
    let key = "message.timestamp.difference.max.ms";
    for (broker, own, expected) in [
        (String::new(), String::new(), "36500d"),
        (format!("log.{key}: 7200000"), String::new(), "2h"),
        (format!("log.{key}: 7200000"), format!("{key}: 60000"), "1m"),
    ] {
        let kafka = resource("Kafka", &format!("kafka: {{config: {{{broker}}}}}"));
        let topic = resource("KafkaTopic", &format!("config: {{{own}}}"));
        let spec = spec(&format!("{kafka}status: {{kafkaVersion: 3.5.1}}\n{topic}"));
        assert_eq!(spec["config"]["timestamp_ahead_max"], expected);
    }
}

#[test]
fn a_user_with_a_deny_rule_gets_nothing_before_that_rule() {
    let deny = "{type: deny, resource: {type: topic, name: pay}, operations: [All]}";
    let input = user(&(read_acl("type: topic, name: '*'") + deny));
    assert_eq!(spec(&input)["allow"], json!([]));
    let commands = "user deny headwater/a --action all --topic headwater/pay\n\
                    #   headwater user allow headwater/a --action read --topic 'headwater/*'\n";
    assert!(output(input).unwrap().contains(commands));
}

#[test]
fn a_long_list_of_names_is_split_to_fit_the_schema() {
    let acls: String = (100..165)
        .map(|it| read_acl(&format!("type: topic, name: t{it}")))
        .collect();
    assert_eq!(
        spec(&user(&acls))["allow"][1],
        json!({"role": "consume", "topics": ["t164"]})
    );
}

#[test]
fn text_of_the_input_stays_text() {
    let in_comment = topic("", r#"config: {"a\nkind: Pod": "b\u2028kind: Pod"}"#);
    assert_eq!(spec(&in_comment), spec(&topic("", "")));
    let in_value = user(&read_acl(r#"type: group, name: 'a"], role: admin #'"#));
    assert_eq!(
        spec(&in_value)["allow"],
        json!([{"role": "consume", "groups": ["a\"], role: admin #"]}])
    );
}

#[test]
fn input_without_a_safe_conversion_is_rejected() {
    for (input, expected) in [
        (String::new(), "no KafkaTopic"),
        ("a: [".to_owned(), "line"),
        (resource("KafkaTopic", ""), "Kafka resource is missing"),
        (
            topic("", "").replace("cluster: a", "cluster: b"),
            "several Kafka clusters",
        ),
        (topic("", "").replace("/v1", "/v1alpha1"), "v1 or v1beta2"),
        (
            topic("", "") + &resource("KafkaTopic", ""),
            "the topic a twice",
        ),
        (topic("", "partitions: 10001"), "give 1 to 10000"),
        (topic("", "topicName: a/b"), "spec.topicName"),
        (topic("", "configs: {}"), "unknown field `configs`"),
        (
            topic("", "config: {retention.ms: 7d}"),
            "retention.ms is \"7d\"",
        ),
        (
            topic("log.retention.hours: '${env:HOURS}'", ""),
            "whole number",
        ),
        (
            user("").replace("name: a", "name: a;id"),
            "no name for Kubernetes",
        ),
        (user(&read_acl("type: group, name: 'a*'")), "as a letter"),
        (
            user(&read_acl("type: topic, name: '*', patternType: prefix")),
            "as a letter",
        ),
        (
            user(&read_acl("type: topic, patternType: prefix")),
            "give 1 to 255",
        ),
        (
            user("{Type: deny, resource: {type: cluster}, operation: All}"),
            "unknown field `Type`",
        ),
        (
            user("{resource: {type: cluster}}"),
            "either operations or operation",
        ),
    ] {
        let error = output(&input).unwrap_err();
        assert!(error.contains(expected), "{input}: {error}");
    }
}
