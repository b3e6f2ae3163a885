//! Settings of a topic: what was given, and what is in force. The table in `headwater-settings` says which there are.

use headwater_record::Compression;
use headwater_settings::{Setting, TOPIC_SETTINGS, topic_settings};

use super::command::KAFKA_LEVEL;
use super::kafka_config::KafkaValues;
use crate::limits::REPLICATION_FACTOR_MAX;

/// When a batch counts as stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Durability {
    /// It is on the medium of every replica that counts.
    #[default]
    Fsync,
    /// It is in the page cache of every replica that counts; synced within seconds.
    Replicated,
}

/// What retention does.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum CleanupPolicy {
    /// It removes old records.
    #[default]
    Delete,
    /// Nothing: the newest record of each key counts, however old it is.
    Compact,
    /// It removes old records; of younger ones the newest of each key counts.
    CompactAndDelete,
}

/// How much of a partition is kept.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Retention {
    /// All of it. -1 in the API.
    Unbounded,
    /// At most this many milliseconds or bytes.
    Bounded(u64),
}

impl Retention {
    /// The bound, if there is one.
    pub fn bound(self) -> Option<u64> {
        match self {
            Retention::Unbounded => None,
            Retention::Bounded(value) => Some(value),
        }
    }
}

macro_rules! configs {
    ($($name:ident: $type:ident = $tag:tt, $help:tt $columns:tt)*) => {
        /// Settings that were given for a topic; what is absent follows the broker's defaults.
        #[derive(Clone, PartialEq, Eq, Debug, Default)]
        pub struct TopicConfig {
            $(#[doc = $help] pub $name: Option<$type>,)*
            /// Values from Kafka clients that the other fields do not hold exactly.
            pub kafka: KafkaValues,
        }

        /// Settings in force: a topic's own over the broker's defaults.
        #[derive(Clone, PartialEq, Eq, Debug)]
        pub struct EffectiveConfig {
            $(#[doc = $help] pub $name: $type,)*
        }

        impl TopicConfig {
            /// The number of a setting, if it is given.
            pub fn get(&self, setting: &Setting) -> Option<i64> {
                match setting.name {
                    $(stringify!($name) => self.$name.map(Value::number),)*
                    _ => None,
                }
            }

            /// Gives a setting.
            ///
            /// # Errors
            /// When the number is no value of it. Whether it is in range is for [`TopicConfig::validate`] to say.
            pub fn set(&mut self, setting: &Setting, number: i64) -> Result<(), ConfigError> {
                match setting.name {
                    $(stringify!($name) => self.$name = Some(value(setting, number)?),)*
                    _ => {}
                }
                Ok(())
            }

            /// Takes the named settings from another; what is absent there follows the defaults again. A named
            /// setting loses its Kafka value, unless [`KafkaValues::NAME`] is named too.
            pub fn take(&mut self, names: &[&str], from: &TopicConfig) {
                $(if names.contains(&stringify!($name)) {
                    self.$name = from.$name;
                })*
                match names.contains(&KafkaValues::NAME) {
                    true => self.kafka = from.kafka.clone(),
                    false => self.kafka.forget(names),
                }
            }

            /// What is in force where these are a topic's own settings.
            pub fn effective(&self, defaults: &EffectiveConfig) -> EffectiveConfig {
                let mut config = EffectiveConfig { $($name: self.$name.unwrap_or(defaults.$name),)* };
                self.kafka.apply(&mut config);
                config
            }
        }

        impl Default for EffectiveConfig {
            /// What is in force where nobody says anything.
            fn default() -> EffectiveConfig {
                EffectiveConfig { $($name: default(stringify!($name)),)* }
            }
        }

        impl From<EffectiveConfig> for TopicConfig {
            fn from(config: EffectiveConfig) -> TopicConfig {
                TopicConfig { $($name: Some(config.$name),)* kafka: KafkaValues::default() }
            }
        }
    };
}
topic_settings!(configs);

fn value<T: Value>(setting: &Setting, number: i64) -> Result<T, ConfigError> {
    T::from_number(number).ok_or_else(|| refused(setting, number, REPLICATION_FACTOR_MAX))
}

fn default<T: Value>(name: &str) -> T {
    let setting = TOPIC_SETTINGS.iter().find(|setting| setting.name == name);
    let number = setting.and_then(|setting| setting.form.read(setting.default).ok());
    let value = number.and_then(T::from_number);
    value.expect("every default in the table is a value of its setting")
}

/// A value of a setting as the number that it has in the API.
pub(super) trait Value: Copy {
    fn from_number(number: i64) -> Option<Self>;
    fn number(self) -> i64;
}

impl Value for Retention {
    fn from_number(number: i64) -> Option<Retention> {
        match number {
            -1 => Some(Retention::Unbounded),
            _ => u64::from_number(number).map(Retention::Bounded),
        }
    }

    fn number(self) -> i64 {
        self.bound().map_or(-1, Value::number)
    }
}

impl Value for u64 {
    fn from_number(number: i64) -> Option<u64> {
        number.try_into().ok()
    }

    fn number(self) -> i64 {
        self.try_into().unwrap_or(i64::MAX)
    }
}

impl Value for u32 {
    fn from_number(number: i64) -> Option<u32> {
        number.try_into().ok()
    }

    fn number(self) -> i64 {
        self.into()
    }
}

impl Value for bool {
    fn from_number(number: i64) -> Option<bool> {
        [false, true]
            .into_iter()
            .find(|value| value.number() == number)
    }

    fn number(self) -> i64 {
        self.into()
    }
}

impl Value for Durability {
    fn from_number(number: i64) -> Option<Durability> {
        let all = [Durability::Fsync, Durability::Replicated];
        all.into_iter().find(|value| value.number() == number)
    }

    fn number(self) -> i64 {
        match self {
            Durability::Fsync => 1,
            Durability::Replicated => 2,
        }
    }
}

impl Value for CleanupPolicy {
    fn from_number(number: i64) -> Option<CleanupPolicy> {
        use CleanupPolicy::{Compact, CompactAndDelete, Delete};
        let all = [Delete, Compact, CompactAndDelete];
        all.into_iter().find(|value| value.number() == number)
    }

    fn number(self) -> i64 {
        match self {
            CleanupPolicy::Delete => 1,
            CleanupPolicy::Compact => 2,
            CleanupPolicy::CompactAndDelete => 3,
        }
    }
}

impl Value for Compression {
    fn from_number(number: i64) -> Option<Compression> {
        use Compression::{Gzip, Lz4, None, Snappy, Zstd};
        let all = [None, Gzip, Snappy, Lz4, Zstd];
        all.into_iter().find(|value| value.number() == number)
    }

    /// One more than Kafka's number: 0 is "not said".
    fn number(self) -> i64 {
        self as i64 + 1
    }
}

impl EffectiveConfig {
    /// Milliseconds and bytes beyond which retention removes records.
    pub fn kept(&self) -> (Option<u64>, Option<u64>) {
        match self.cleanup_policy {
            CleanupPolicy::Compact => (None, None),
            CleanupPolicy::Delete | CleanupPolicy::CompactAndDelete => {
                (self.retention_ms.bound(), self.retention_bytes.bound())
            }
        }
    }
}

/// A setting that cannot be.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field} is {given}; {allowed}")]
pub struct ConfigError {
    /// The setting, as the API calls it.
    pub field: &'static str,
    /// What was given.
    pub given: i128,
    /// What is allowed, and what to do for more.
    pub allowed: String,
}

/// What a topic of so many replicas may be given: the least and the greatest number, and what else there is to say.
///
/// It is more than the broker's configuration takes for all topics: clients write the greatest number where they want no
/// bound. It is less where they write 0 and do not mean that everything is to be deleted.
pub(super) fn allowed(setting: &Setting, replicas: u32) -> (u64, u64, &'static str) {
    const NUMBER_MAX: u64 = i64::MAX as u64;
    let (least, most) = setting.form.range();
    match setting.name {
        "retention_ms" => (1, most, ", or -1 to keep everything"),
        "retention_bytes" => (1, NUMBER_MAX, ", or -1 to keep everything"),
        "local_retention_ms" => (
            least,
            most,
            ", or -1 to keep local copies as long as the records",
        ),
        "local_retention_bytes" => (
            least,
            NUMBER_MAX,
            ", or -1 to keep local copies as long as the records",
        ),
        "min_in_sync_replicas" => (
            least,
            most.min(replicas.into()),
            " (the replication factor)",
        ),
        _ => (least, most, ""),
    }
}

fn refused(setting: &Setting, given: i64, replicas: u32) -> ConfigError {
    let (least, most, more) = allowed(setting, replicas);
    ConfigError {
        field: setting.name,
        given: given.into(),
        allowed: format!("give {least} to {most}{more}"),
    }
}

impl TopicConfig {
    /// Whether every setting lies in its range. `replication_factor` is the topic's.
    pub fn validate(&self, replication_factor: u32) -> Result<(), ConfigError> {
        let replication_factor = match self.kafka.caps_min_in_sync() {
            true => REPLICATION_FACTOR_MAX,
            false => replication_factor,
        };
        for setting in TOPIC_SETTINGS {
            let (least, most, _) = allowed(setting, replication_factor);
            let given = self.get(setting).unwrap_or(-1);
            // Below 0 is only what is not given, or without bound.
            if u64::try_from(given).is_ok_and(|given| !(least..=most).contains(&given)) {
                return Err(refused(setting, given, replication_factor));
            }
        }
        Ok(())
    }

    /// The feature level that these settings need.
    pub(super) fn feature_level(&self) -> u32 {
        if !self.kafka.is_empty() {
            return KAFKA_LEVEL;
        }
        let given = TOPIC_SETTINGS
            .iter()
            .filter(|setting| self.get(setting).is_some());
        given.map(|setting| setting.level).max().unwrap_or(1)
    }
}

#[cfg(test)]
mod tests {
    use headwater_settings::TIME_MS_MAX;

    use super::*;

    fn check(change: impl FnOnce(&mut TopicConfig), refused: Option<&str>) {
        let mut config = TopicConfig::default();
        change(&mut config);
        let error = config.validate(3).err().map(|error| error.to_string());
        assert_eq!(error.as_deref(), refused);
    }

    #[test]
    fn a_setting_out_of_its_range_is_refused_with_field_limit_and_remedy() {
        check(|_| {}, None);
        check(|c| c.retention_ms = Some(Retention::Unbounded), None);
        check(
            |c| c.retention_ms = Some(Retention::Bounded(0)),
            Some("retention_ms is 0; give 1 to 3153600000000, or -1 to keep everything"),
        );
        check(
            |c| c.segment_bytes = Some(1),
            Some("segment_bytes is 1; give 65536 to 2147483647"),
        );
        check(
            |c| c.segment_ms = Some(59_999),
            Some("segment_ms is 59999; give 60000 to 3153600000000"),
        );
        check(|c| c.message_bytes_max = Some(16 << 20), None);
        check(
            |c| c.message_bytes_max = Some((16 << 20) + 1),
            Some("message_bytes_max is 16777217; give 1024 to 16777216"),
        );
        check(|c| c.timestamp_ahead_ms_max = Some(0), None);
        check(|c| c.min_in_sync_replicas = Some(3), None);
        check(
            |c| c.min_in_sync_replicas = Some(4),
            Some("min_in_sync_replicas is 4; give 1 to 3 (the replication factor)"),
        );
        check(|c| c.local_retention_ms = Some(Retention::Bounded(0)), None);
        check(
            |c| c.local_retention_bytes = Some(Retention::Unbounded),
            None,
        );
        check(
            |c| c.local_retention_ms = Some(Retention::Bounded(TIME_MS_MAX + 1)),
            Some(
                "local_retention_ms is 3153600000001; give 0 to 3153600000000, or -1 to keep local \
                 copies as long as the records",
            ),
        );
    }

    #[test]
    fn a_topics_own_settings_stand_over_the_defaults() {
        let defaults = EffectiveConfig::default();
        assert_eq!(TopicConfig::default().effective(&defaults), defaults);
        let own = TopicConfig {
            retention_ms: Some(Retention::Unbounded),
            durability: Some(Durability::Replicated),
            tiering: Some(false),
            local_retention_bytes: Some(Retention::Bounded(0)),
            ..TopicConfig::default()
        };
        let expected = EffectiveConfig {
            retention_ms: Retention::Unbounded,
            durability: Durability::Replicated,
            tiering: false,
            local_retention_bytes: Retention::Bounded(0),
            ..defaults.clone()
        };
        assert_eq!(own.effective(&defaults), expected);
    }

    #[test]
    fn what_is_named_is_taken_over_and_returns_to_the_default() {
        let mut config = TopicConfig {
            retention_ms: Some(Retention::Unbounded),
            segment_bytes: Some(1 << 20),
            ..TopicConfig::default()
        };
        let change = TopicConfig {
            segment_ms: Some(60_000),
            tiering: Some(false),
            ..TopicConfig::default()
        };
        config.take(&["segment_bytes", "segment_ms"], &change);
        let expected = TopicConfig {
            retention_ms: Some(Retention::Unbounded),
            segment_ms: Some(60_000),
            ..TopicConfig::default()
        };
        assert_eq!(config, expected);
    }

    /// Every setting with its default, and the least and the greatest number that its form has.
    #[test]
    fn what_the_table_allows_is_a_value_and_the_words_are_those_of_the_types() {
        let defaults = TopicConfig::from(EffectiveConfig::default());
        assert_eq!(defaults.validate(1), Ok(()));
        for setting in TOPIC_SETTINGS {
            let (least, most) = setting.form.range();
            for number in [least, most] {
                let mut config = TopicConfig::default();
                config.set(setting, number as i64).unwrap();
                assert_eq!(config.get(setting), Some(number as i64));
            }
            let mut config = TopicConfig::default();
            let error = config.set(setting, -2).unwrap_err().to_string();
            assert!(
                error.starts_with(&format!("{} is -2; give ", setting.name)),
                "{error}"
            );
            let word = |value: &dyn std::fmt::Debug| format!("{value:?}").to_lowercase();
            for number in least as i64..=most.min(5) as i64 {
                config.set(setting, number).unwrap();
                let value = match setting.name {
                    "durability" => word(&config.durability.unwrap()),
                    "compression" => word(&config.compression.unwrap()),
                    _ => continue,
                };
                assert_eq!(setting.form.plain(number), value);
            }
        }
    }
}
