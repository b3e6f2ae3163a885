//! The settings of a topic, and their defaults.

use headwater_core::metadata::{
    EffectiveConfig, KAFKA_KEYS, KafkaKey, Retention, Topic, TopicConfig,
};
use headwater_kafka::messages::describe_configs::{
    DescribeConfigsResourceResult, DescribeConfigsSynonym,
};
use headwater_mirror::source::NAMESPACE_KEY;

use super::entry::{Source, Type, entry};
use crate::Caller;
use crate::software::Software;

/// Broker settings that are null in Kafka unless they are configured.
const NULL_BY_DEFAULT: [&str; 4] = [
    "log.flush.interval.ms",
    "log.retention.ms",
    "log.roll.jitter.ms",
    "log.roll.ms",
];

/// Tells another cluster's mirror the topic's namespace, which its Kafka name does not show for
/// certain.
pub(super) fn namespace_for_mirror(
    caller: &Caller,
    topic: &Topic,
) -> Option<DescribeConfigsResourceResult> {
    (caller.software == Software::Mirror).then(|| {
        let namespace = topic.name.namespace();
        let is_default = namespace == caller.settings.default_namespace;
        let value = if is_default { "" } else { namespace };
        let synonym = Source::Default.synonym(NAMESPACE_KEY, value.to_owned());
        entry(NAMESPACE_KEY, Type::String, vec![synonym])
    })
}

/// The values that apply to a topic without overrides.
pub(super) struct Defaults {
    configured: TopicConfig,
    built_in: TopicConfig,
    min_in_sync: u32,
}

impl Defaults {
    /// `two_in_sync` is whether the default minimum ISR size is two instead of one.
    pub(super) fn new(caller: &Caller, two_in_sync: bool) -> Defaults {
        let settings = &caller.settings;
        let convert = |config: EffectiveConfig| match settings.tier {
            Some(_) => config.into(),
            None => TopicConfig::from(EffectiveConfig {
                tiering: false,
                local_retention_ms: Retention::Unbounded,
                local_retention_bytes: Retention::Unbounded,
                ..config
            }),
        };
        let image = caller.broker.image();
        Defaults {
            configured: convert(image.default_config(&settings.topics.effective())),
            built_in: convert(EffectiveConfig::default()),
            min_in_sync: 1 + u32::from(two_in_sync),
        }
    }

    /// Returns the values of the key's broker setting, in order of precedence.
    pub(super) fn synonyms(&self, key: &KafkaKey) -> Vec<DescribeConfigsSynonym> {
        let Some(name) = key.broker_key else {
            return Vec::new();
        };
        let (configured, built_in) = (value(&self.configured, key), value(&self.built_in, key));
        let first = match name {
            // Kafka also keeps this one as a cluster-wide default.
            "min.insync.replicas" => {
                Some(Source::Cluster.synonym(name, self.min_in_sync.to_string()))
            }
            _ if configured == built_in => None,
            _ => configured.map(|value| Source::Broker.synonym(name, value)),
        };
        let last = built_in
            .filter(|_| !NULL_BY_DEFAULT.contains(&name))
            .map(|value| Source::Default.synonym(name, value));
        first.into_iter().chain(last).collect()
    }
}

fn value(defaults: &TopicConfig, key: &KafkaKey) -> Option<String> {
    let fixed = key.default?;
    defaults.kafka_value(key).or_else(|| Some(fixed.to_owned()))
}

/// Describes all settings of a topic.
pub(crate) fn topic_configs(
    caller: &Caller,
    topic: &Topic,
) -> impl Iterator<Item = DescribeConfigsResourceResult> {
    let defaults = Defaults::new(caller, topic.default_min_in_sync_is_two);
    let mut config = topic.config.clone();
    // Headwater's own `tiering` setting may be true on a broker that has no tier. It has no effect
    // there, so it is not reported.
    let has_tier = caller.settings.tier.is_some();
    config.tiering = config.tiering.filter(|tiering| has_tier || !tiering);
    KAFKA_KEYS.iter().filter_map(move |key| {
        let topic_value = config
            .kafka_value(key)
            .map(|value| Source::Topic.synonym(key.name, value));
        let synonyms = topic_value
            .into_iter()
            .chain(defaults.synonyms(key))
            .collect();
        let mut entry = entry(key.name, key.syntax.into(), synonyms);
        if entry.value.is_none() {
            entry.value = Some(value(&defaults.configured, key)?.into());
        }
        if let Some(setting) = key.setting() {
            entry.documentation = Some(setting.help.into());
        }
        Some(entry)
    })
}
