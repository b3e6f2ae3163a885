//! The broker settings that Kafka tools look for, with this broker's effective values.

use headwater_broker_service::runtime::limits::KAFKA_IDLE_MAX;
use headwater_core::group::limits::{MEMBERS_MAX, METADATA_BYTES_MAX, SESSION_TIMEOUT_MS};
use headwater_core::limits::{GROUPS_TOPIC_PARTITIONS, REPLICA_LAG_MS_MAX};
use headwater_core::metadata::{COMPACTION_LEVEL, KAFKA_KEYS};
use headwater_core::transaction::limits::ID_RETENTION_MS;
use headwater_kafka::messages::describe_configs::DescribeConfigsResourceResult;

use super::entry::{Source, Type, entry};
use super::topic::Defaults;
use crate::Caller;
use crate::sasl::MECHANISM_NAMES;

const HOUR_MS: u64 = 3_600_000;

/// Returns all settings of this broker, sorted by name.
pub(super) fn broker_configs(caller: &Caller) -> Vec<DescribeConfigsResourceResult> {
    let mut entries = topic_defaults(caller);
    entries.extend(identity(caller));
    entries.extend(topics(caller));
    entries.extend(groups(caller));
    entries.extend(limits(caller));
    entries.sort_by(|a, b| a.name.cmp(&b.name));
    entries
}

/// Returns the settings that Kafka keeps cluster-wide.
pub(super) fn cluster_configs(caller: &Caller) -> Vec<DescribeConfigsResourceResult> {
    let mut entries = topic_defaults(caller);
    entries.retain(|entry| entry.config_source == Source::Cluster as i8);
    for entry in &mut entries {
        entry.synonyms.truncate(1);
    }
    entries
}

fn topic_defaults(caller: &Caller) -> Vec<DescribeConfigsResourceResult> {
    let image = caller.broker.image();
    let default_min_isr_is_two =
        image.default_min_in_sync_is_two(image.default_replication_factor());
    let defaults = Defaults::new(caller, default_min_isr_is_two);
    KAFKA_KEYS
        .iter()
        .filter_map(|key| {
            let entry = entry(key.broker_key?, key.syntax.into(), defaults.synonyms(key));
            Some(read_only(entry))
        })
        .collect()
}

/// Builds an entry. A value that differs from Kafka's default is reported as explicitly configured.
fn setting(
    name: &'static str,
    kind: Type,
    value: impl ToString,
    default: Option<&str>,
) -> DescribeConfigsResourceResult {
    let value = Some(value.to_string()).filter(|value| Some(&**value) != default);
    let configured = value.map(|value| Source::Broker.synonym(name, value));
    let default = default.map(|value| Source::Default.synonym(name, value.to_owned()));
    let synonyms = configured.into_iter().chain(default).collect();
    read_only(entry(name, kind, synonyms))
}

fn null_setting(name: &'static str, kind: Type) -> DescribeConfigsResourceResult {
    read_only(entry(name, kind, Vec::new()))
}

fn read_only(entry: DescribeConfigsResourceResult) -> DescribeConfigsResourceResult {
    DescribeConfigsResourceResult {
        read_only: true,
        ..entry
    }
}

#[rustfmt::skip]
fn identity(caller: &Caller) -> Vec<DescribeConfigsResourceResult> {
    let (id, image) = (caller.broker.id(), caller.broker.image());
    let rack = image.broker(id).map(|registration| &registration.rack).filter(|rack| !rack.is_empty() && !caller.is_proxied());
    let settings = &caller.settings;
    vec![
        setting("advertised.listeners", Type::List, format!("CLIENT://{}", caller.advertised_address), None),
        setting("authorizer.class.name", Type::String, "headwater", Some("")),
        setting("broker.id", Type::Int, caller.node_id(), Some("-1")),
        match rack {
            Some(rack) => setting("broker.rack", Type::String, rack, None),
            None => null_setting("broker.rack", Type::String),
        },
        setting("controlled.shutdown.enable", Type::Boolean, true, Some("true")),
        setting("log.dirs", Type::List, settings.data_dir.display(), None),
        setting("node.id", Type::Int, caller.node_id(), None),
        setting("process.roles", Type::List, "broker,controller", None),
        setting("remote.log.storage.system.enable", Type::Boolean, settings.tier.is_some(), Some("false")),
    ]
}

#[rustfmt::skip]
fn topics(caller: &Caller) -> Vec<DescribeConfigsResourceResult> {
    let (broker, image) = (&caller.broker, caller.broker.image());
    let settings = &caller.settings;
    let config = image.default_config(&settings.topics.effective());
    let retention_hours = config.retention_ms.bound().map_or(-1, |ms| ms.div_ceil(HOUR_MS) as i64);
    let check_interval_ms = settings.storage.retention_check_interval.as_millis();
    vec![
        setting("auto.create.topics.enable", Type::Boolean, settings.topics.auto_create, Some("true")),
        setting("auto.leader.rebalance.enable", Type::Boolean, settings.reclaim_leadership, Some("true")),
        setting("default.replication.factor", Type::Int, image.default_replication_factor(), Some("1")),
        setting("delete.topic.enable", Type::Boolean, true, Some("true")),
        setting("log.cleaner.enable", Type::Boolean, image.feature_level() >= COMPACTION_LEVEL, Some("true")),
        setting("log.retention.check.interval.ms", Type::Long, check_interval_ms, Some("300000")),
        setting("log.retention.hours", Type::Int, retention_hours, Some("168")),
        null_setting("log.retention.minutes", Type::Int),
        setting("log.roll.hours", Type::Int, config.segment_ms.div_ceil(HOUR_MS), Some("168")),
        setting("log.roll.jitter.hours", Type::Int, 0, Some("0")),
        setting("num.partitions", Type::Int, broker.default_partitions(), Some("1")),
        setting("replica.lag.time.max.ms", Type::Long, REPLICA_LAG_MS_MAX, Some("30000")),
        setting("replica.selector.class", Type::String, "org.apache.kafka.common.replica.RackAwareReplicaSelector", None),
    ]
}

#[rustfmt::skip]
fn groups(caller: &Caller) -> Vec<DescribeConfigsResourceResult> {
    let (settings, image) = (&caller.settings, caller.broker.image());
    let topic = image.groups_topic().and_then(|id| image.topic_by_id(id));
    let factor = topic.map_or(image.default_replication_factor(), |topic| topic.replication_factor);
    let delay_ms = settings.first_rebalance_delay.as_millis();
    let retention_minutes = settings.offsets_retention.as_secs().div_ceil(60);
    vec![
        setting("group.coordinator.rebalance.protocols", Type::List, "classic,consumer", Some("classic,consumer,streams")),
        setting("group.initial.rebalance.delay.ms", Type::Int, delay_ms, Some("3000")),
        setting("group.max.session.timeout.ms", Type::Int, SESSION_TIMEOUT_MS.end(), Some("1800000")),
        setting("group.max.size", Type::Int, MEMBERS_MAX, Some("2147483647")),
        setting("group.min.session.timeout.ms", Type::Int, SESSION_TIMEOUT_MS.start(), Some("6000")),
        setting("offset.metadata.max.bytes", Type::Int, METADATA_BYTES_MAX, Some("4096")),
        setting("offsets.retention.minutes", Type::Int, retention_minutes, Some("10080")),
        setting("offsets.topic.num.partitions", Type::Int, GROUPS_TOPIC_PARTITIONS, Some("50")),
        setting("offsets.topic.replication.factor", Type::Short, factor, Some("3")),
        setting("transaction.max.timeout.ms", Type::Int, settings.transaction_timeout_max.as_millis(), Some("900000")),
        setting("transaction.partition.verification.enable", Type::Boolean, true, Some("true")),
        setting("transaction.state.log.num.partitions", Type::Int, GROUPS_TOPIC_PARTITIONS, Some("50")),
        setting("transaction.state.log.replication.factor", Type::Short, factor, Some("3")),
        setting("transaction.two.phase.commit.enable", Type::Boolean, false, Some("false")),
        setting("transactional.id.expiration.ms", Type::Int, ID_RETENTION_MS, Some("604800000")),
    ]
}

#[rustfmt::skip]
fn limits(caller: &Caller) -> Vec<DescribeConfigsResourceResult> {
    let settings = &caller.settings;
    let request_bytes_max = settings.memory.kafka_produce_bytes_max();
    vec![
        setting("connections.max.idle.ms", Type::Long, KAFKA_IDLE_MAX.as_millis(), Some("600000")),
        setting("connections.max.reauth.ms", Type::Long, settings.security.session_max.unwrap_or_default().as_millis(), Some("0")),
        setting("fetch.max.bytes", Type::Int, settings.limits.fetch_bytes_max, Some("57671680")),
        setting("max.connections", Type::Int, settings.limits.connections_max, Some("2147483647")),
        setting("sasl.enabled.mechanisms", Type::List, MECHANISM_NAMES.join(","), Some("GSSAPI")),
        setting("socket.request.max.bytes", Type::Int, request_bytes_max, Some("104857600")),
    ]
}
