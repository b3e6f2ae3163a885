//! A group's settings. Each applies either to members that use Kafka's consumer protocol, or to
//! queues.

use std::collections::BTreeMap;

use super::{GROUP_KEYS, KafkaConfigError, QueueSettings};
use crate::limits::{CONSUMER_SESSION_TIMEOUT_MS, HEARTBEAT_INTERVAL_MS};
use crate::names::GroupKey;

const HEARTBEAT_INTERVAL: &str = "consumer.heartbeat.interval.ms";
const SESSION_TIMEOUT: &str = "consumer.session.timeout.ms";

/// See [`Command::AlterGroupSettings`](crate::metadata::Command::AlterGroupSettings).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AlterGroupSettings {
    pub group: GroupKey,
    /// The broker's default namespace, which is needed to determine the group's tenant.
    pub default_namespace: String,
    pub values: BTreeMap<String, String>,
    /// The settings that revert to their defaults, unless `values` sets them.
    pub deleted_keys: Vec<String>,
}

/// The normalized values of the [`GROUP_KEYS`] that a group overrides.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct GroupSettings(pub(in crate::metadata) BTreeMap<String, String>);

impl GroupSettings {
    pub(in crate::metadata) fn new(
        mut values: BTreeMap<String, String>,
    ) -> Result<GroupSettings, KafkaConfigError> {
        for (name, value) in &mut values {
            let Some(key) = GROUP_KEYS.iter().find(|key| key.name == name) else {
                let names: Vec<_> = GROUP_KEYS.iter().map(|key| key.name).collect();
                let problem = format!(
                    "is not a setting of consumer groups; give one of {}",
                    names.join(", ")
                );
                return Err(KafkaConfigError::new(name, problem));
            };
            *value = key.normalize(value)?;
        }
        let settings = GroupSettings(values);
        let interval_ms = settings
            .heartbeat_interval_ms()
            .unwrap_or(HEARTBEAT_INTERVAL_MS);
        let timeout_ms = settings
            .session_timeout_ms()
            .unwrap_or(CONSUMER_SESSION_TIMEOUT_MS);
        check_less(
            (HEARTBEAT_INTERVAL, interval_ms),
            (SESSION_TIMEOUT, timeout_ms),
        )?;
        let queue = settings.queue();
        check_less(
            (
                QueueSettings::HEARTBEAT_INTERVAL,
                queue.heartbeat_interval_ms,
            ),
            (QueueSettings::SESSION_TIMEOUT, queue.session_timeout_ms),
        )?;
        Ok(settings)
    }

    /// # Errors
    /// If a key is unknown, a value is out of range, or the resulting values conflict.
    pub fn altered(
        mut self,
        alter: &AlterGroupSettings,
    ) -> Result<GroupSettings, KafkaConfigError> {
        self.0.retain(|name, _| !alter.deleted_keys.contains(name));
        self.0.extend(alter.values.clone());
        GroupSettings::new(self.0)
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    pub fn heartbeat_interval_ms(&self) -> Option<u32> {
        self.get(HEARTBEAT_INTERVAL)?.parse().ok()
    }

    pub fn session_timeout_ms(&self) -> Option<u32> {
        self.get(SESSION_TIMEOUT)?.parse().ok()
    }
}

fn check_less(
    (key, value): (&str, u32),
    (limit_key, limit): (&str, u32),
) -> Result<(), KafkaConfigError> {
    if value < limit {
        return Ok(());
    }
    let problem = format!("is {value}; give less than {limit_key}, which is {limit}");
    Err(KafkaConfigError::new(key, problem))
}
