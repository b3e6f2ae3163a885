//! Reports the parts of a Kafka resource that no Topic or User carries over.

use serde_json::Value;

use super::manifest::Manifest;
use super::strimzi::{Kafka, KafkaSpec, Resource};
use super::topic::text;
use crate::commands::migrate::settings::Level;

/// The fields of `spec` and `spec.kafka` that only describe how Strimzi runs Kafka. All fields that
/// are neither here nor in [`REMEDIES`] are reported as unknown.
const IRRELEVANT_FIELDS: &str = "
    brokerRackInitImage clusterCa cruiseControl entityOperator image jmxOptions jmxTrans jvmOptions
    kafkaExporter livenessProbe logging maintenanceTimeWindows metadataVersion metricsConfig
    readinessProbe replicas resources storage template zookeeper";

const REMEDIES: [(&str, &str); 4] = [
    (
        "clientsCa",
        "put its ca.crt into the Cluster's spec.security.tls.clientCASecret",
    ),
    ("quotas", "set each user's with `headwater user quota`"),
    ("rack", "spread the Cluster's brokers across the same zones"),
    (
        "tieredStorage",
        "set the Cluster's spec.tier, or its disks must hold all records",
    ),
];

/// Returns the settings that the topics inherit.
pub(super) fn convert(resource: &Resource, manifest: &mut Manifest) -> Result<Kafka, String> {
    if resource.is_paused() {
        return Err(
            "its reconciliation is paused, so its topics may inherit other settings than it \
             states; check spec.kafka.config, and remove strimzi.io/pause-reconciliation from the file"
                .to_owned(),
        );
    }
    let spec: KafkaSpec = resource.spec()?;
    let mut kafka = spec.kafka;
    let running_version = resource.status["kafkaVersion"].as_str();
    kafka.version = running_version.map(str::to_owned).or(kafka.version);
    let mut notes = Vec::new();
    if let Some(cause) = resource.unapplied_cause() {
        notes.push(format!("its spec may not be in effect, because {cause}"));
    }
    notes.extend(security_notes(&kafka));
    notes.extend(setting_notes(&kafka));
    for (parent, fields) in [("spec", &spec.others), ("spec.kafka", &kafka.others)] {
        notes.extend(fields.keys().filter_map(|it| field_note(parent, it)));
    }
    notes.iter().for_each(|note| manifest.note(resource, note));
    Ok(kafka)
}

fn security_notes(kafka: &Kafka) -> Vec<String> {
    let mut notes = Vec::new();
    if let Some(users) = kafka.authorization.get("superUsers") {
        notes.push(format!("the super users {users} get only their ACLs"));
    }
    let authorizer = kafka.authorization["type"].as_str();
    if let Some(kind) = authorizer.filter(|it| *it != "simple") {
        notes.push(format!(
            "the rules of its {kind} authorization are left out; recreate them with `headwater user allow`"
        ));
    }
    for listener in &kafka.listeners {
        let name = text(&listener["name"]);
        let login = listener["authentication"]["type"].as_str();
        if let Some(kind) = login.filter(|it| !["scram-sha-512", "tls"].contains(it)) {
            notes.push(format!(
                "the {kind} login of listener {name} is left out; create its users, or trust their issuer"
            ));
        }
        let exposure = listener["type"].as_str();
        if exposure.is_some_and(|it| !["internal", "cluster-ip"].contains(&it)) {
            notes.push(format!(
                "listener {name} is left out; give the Cluster an external address"
            ));
        }
        if listener.get("networkPolicyPeers").is_some() {
            notes.push(format!(
                "the networkPolicyPeers of listener {name} are left out; write a NetworkPolicy"
            ));
        }
    }
    notes
}

fn setting_notes(kafka: &Kafka) -> Vec<String> {
    let note = |(key, value): (&String, &Value)| {
        let value = text(value);
        Level::Broker.assess(key, &value).message(key, &value)
    };
    let mut notes = Vec::from_iter(kafka.config.iter().flatten().filter_map(note));
    let creates_topics = kafka.config.as_ref();
    let creates_topics = creates_topics.and_then(|it| it.get("auto.create.topics.enable"));
    if creates_topics.is_none_or(|it| !text(it).eq_ignore_ascii_case("false")) {
        notes.push(
            "it creates topics on first use; set topics.auto_create if clients rely on that"
                .to_owned(),
        );
    }
    notes
}

fn field_note(parent: &str, field: &str) -> Option<String> {
    if IRRELEVANT_FIELDS.split_whitespace().any(|it| it == field) {
        return None;
    }
    let remedy = REMEDIES.iter().find(|(name, _)| *name == field);
    let remedy = remedy.map_or("check whether applications rely on it", |(_, it)| it);
    Some(format!("{parent}.{field} is left out; {remedy}"))
}
