//! Settings of a topic under Kafka's names, and their values as Kafka writes them.

use headwater_core::metadata::TopicConfig;
use headwater_settings::{Form, Setting, TOPIC_SETTINGS};

use crate::error::BrokerError;

/// What a value is, as Kafka numbers it.
#[derive(Clone, Copy)]
pub(super) enum Type {
    Boolean = 1,
    String = 2,
    Long = 5,
    Double = 6,
    List = 7,
}

/// Settings of Kafka that have one value here. It is shown, for tools read it back, and no other is accepted.
pub(super) const FIXED: &[(&str, &str, Type)] = &[
    ("compression.type", "producer", Type::String),
    ("compression.gzip.level", "-1", Type::Long),
    ("compression.lz4.level", "9", Type::Long),
    ("compression.zstd.level", "3", Type::Long),
    ("delete.retention.ms", "86400000", Type::Long),
    ("file.delete.delay.ms", "60000", Type::Long),
    ("flush.messages", "9223372036854775807", Type::Long),
    ("flush.ms", "9223372036854775807", Type::Long),
    ("follower.replication.throttled.replicas", "", Type::List),
    ("index.interval.bytes", "4096", Type::Long),
    ("leader.replication.throttled.replicas", "", Type::List),
    ("max.compaction.lag.ms", "9223372036854775807", Type::Long),
    (
        "message.timestamp.before.max.ms",
        "9223372036854775807",
        Type::Long,
    ),
    ("message.timestamp.type", "CreateTime", Type::String),
    ("min.cleanable.dirty.ratio", "0.5", Type::Double),
    ("min.compaction.lag.ms", "0", Type::Long),
    ("preallocate", "false", Type::Boolean),
    ("remote.log.copy.disable", "false", Type::Boolean),
    ("remote.log.delete.on.disable", "false", Type::Boolean),
    ("segment.index.bytes", "10485760", Type::Long),
    ("segment.jitter.ms", "0", Type::Long),
    ("unclean.leader.election.enable", "false", Type::Boolean),
];

/// A setting of ours under Kafka's name.
#[derive(Clone, Copy)]
pub(super) struct Known {
    pub(super) name: &'static str,
    pub(super) setting: &'static Setting,
}

/// All settings that are ours.
pub(super) fn known() -> impl Iterator<Item = Known> {
    TOPIC_SETTINGS.iter().filter_map(|setting| {
        let name = setting.kafka?;
        Some(Known { name, setting })
    })
}

impl Known {
    pub(super) fn kind(self) -> Type {
        match self.setting.form {
            Form::Choice(_) => Type::List,
            Form::Switch => Type::Boolean,
            _ => Type::Long,
        }
    }

    /// Kafka has a number of its own for local copies that are kept as long as the records.
    fn is_local(self) -> bool {
        self.setting.name.starts_with("local_retention")
    }

    /// A value as Kafka writes it.
    pub(super) fn show(self, number: i64) -> String {
        match (self.kind(), number) {
            (Type::List, _) => self.setting.form.plain(number).replace("_and_", ","),
            (_, -1) if self.is_local() => "-2".to_owned(),
            _ => self.setting.form.plain(number),
        }
    }

    fn read(self, text: &str) -> Result<i64, String> {
        let form = self.setting.form;
        match self.kind() {
            Type::List => {
                let mut words: Vec<&str> = text.split(',').map(str::trim).collect();
                words.sort_unstable();
                words.dedup();
                form.read(&words.join("_and_"))
                    .map_err(|_| NO_POLICY.to_owned())
            }
            Type::Boolean => form.read(text),
            _ => match text.trim().parse() {
                Ok(-2) if self.is_local() => Ok(-1),
                number => number.map_err(|_| "is not a whole number".to_owned()),
            },
        }
    }
}

const NO_POLICY: &str = "is none of delete, compact and compact,delete";

/// Settings that were given, and the names of ours among them.
pub(super) type Given = (TopicConfig, Vec<&'static str>);

/// Reads settings under Kafka's names. One without a value follows the default.
pub(super) fn read<'a>(
    given: impl Iterator<Item = (&'a str, Option<&'a str>)>,
) -> Result<Given, BrokerError> {
    let (mut config, mut named) = (TopicConfig::default(), Vec::new());
    for (name, value) in given {
        let refused = |problem: String| BrokerError::Setting {
            name: name.to_owned(),
            problem,
        };
        if let Some((_, fixed, _)) = FIXED.iter().find(|(known, ..)| *known == name) {
            match value {
                Some(value) if value != *fixed => {
                    let problem = format!("is always {fixed:?}: leave it out");
                    return Err(refused(problem));
                }
                _ => continue,
            }
        }
        let known = known().find(|known| known.name == name);
        let known = known.ok_or_else(|| refused("is no setting of a topic".to_owned()))?;
        named.push(known.setting.name);
        if let Some(value) = value {
            let number = known.read(value);
            let number = number.map_err(|problem| refused(format!("{value:?} {problem}")))?;
            let set = config.set(known.setting, number);
            set.map_err(|error| refused(error.to_string()))?;
        }
    }
    Ok((config, named))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(name: &str, value: &str) -> Result<String, String> {
        let (config, _) =
            read([(name, Some(value))].into_iter()).map_err(|error| error.to_string())?;
        let known = known().find(|known| known.name == name);
        Ok(known.map_or_else(String::new, |known| {
            known.show(config.get(known.setting).expect("it was given"))
        }))
    }

    #[test]
    fn values_are_read_and_shown_as_kafka_writes_them() {
        let same = |name, value| assert_eq!(shown(name, value).as_deref(), Ok(value));
        same("retention.ms", "-1");
        same("local.retention.ms", "-2");
        same("remote.storage.enable", "false");
        same("cleanup.policy", "compact");
        same("cleanup.policy", "compact,delete");
        assert_eq!(
            shown("cleanup.policy", "delete, compact").as_deref(),
            Ok("compact,delete")
        );
        assert_eq!(shown("segment.jitter.ms", "0").as_deref(), Ok(""));
    }

    #[test]
    fn what_cannot_be_set_says_why() {
        let refused = |name, value, why: &str| assert_eq!(shown(name, value), Err(why.to_owned()));
        refused(
            "retention.ms",
            "1d",
            "retention.ms \"1d\" is not a whole number",
        );
        refused(
            "retention.mss",
            "1",
            "retention.mss is no setting of a topic",
        );
        refused(
            "cleanup.policy",
            "compress",
            "cleanup.policy \"compress\" is none of delete, compact and compact,delete",
        );
        refused(
            "message.timestamp.type",
            "LogAppendTime",
            "message.timestamp.type is always \"CreateTime\": leave it out",
        );
    }
}
