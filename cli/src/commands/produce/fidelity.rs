//! Keeps the partition that the input names for a record, or reports that it is not kept. Also
//! reports timestamps that the topic replaces.

use headwater_client::ProducerRecord;
use headwater_client::types::{TimestampType, Topic};

use crate::failure::{Failure, Outcome};
use crate::records::omissions::default_partition;
use crate::units::pluralize;

/// The use of the input's field `partition`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InputPartitions {
    Keep,
    /// Keys choose the partitions, with a warning if a record moves. This is the default, because an
    /// input may come from a topic with another number of partitions. If its partitions were kept,
    /// later producers would send each key to another partition than its earlier records.
    WarnOfMove,
    /// The user has chosen other partitions, or has been warned.
    Ignore,
}

/// A record's place in the input, and in the topic from which it was exported.
#[derive(Clone, Copy)]
pub(super) struct Origin {
    pub(super) line: u64,
    pub(super) partition: Option<u32>,
    /// Only `consume -o ndjson --keep-partitions` exports it.
    pub(super) partition_count: Option<u32>,
}

pub(super) struct Fidelity {
    partitions: InputPartitions,
    topic: String,
    partition_count: u32,
    /// Whether a record has been sent to the partition that its line names.
    has_kept: bool,
    /// Whether the topic replaces timestamps, and the user has not been told yet.
    warns_of_timestamp: bool,
}

impl Fidelity {
    pub(super) fn new(partitions: InputPartitions, topic: &Topic) -> Fidelity {
        let config = topic.effective_config.as_ref();
        Fidelity {
            partitions,
            topic: topic.name.clone(),
            partition_count: topic.partitions as u32,
            has_kept: false,
            warns_of_timestamp: config
                .is_some_and(|it| it.timestamp_type() == TimestampType::AppendTime),
        }
    }

    /// Applies the partition in the input to a record. Returns warnings for the user, each kind only
    /// once.
    pub(super) fn apply(
        &mut self,
        origin: Origin,
        record: &mut ProducerRecord,
    ) -> Outcome<Vec<String>> {
        let line = origin.line;
        let mut warnings = Vec::new();
        match (self.partitions, origin.partition) {
            (InputPartitions::Keep, _) => {
                record.partition = Some(self.require(origin)?);
                if !self.has_kept && origin.partition_count.is_none() {
                    warnings.push(self.describe_unknown_count());
                }
                self.has_kept = true;
            }
            (InputPartitions::WarnOfMove, Some(named)) => {
                let default = default_partition(record.key.as_deref(), self.partition_count);
                if default != Some(named) {
                    self.partitions = InputPartitions::Ignore;
                    warnings.push(self.describe_move(origin, named, default));
                }
            }
            _ => {}
        }
        if self.warns_of_timestamp && record.timestamp_ms.is_some() {
            self.warns_of_timestamp = false;
            warnings.push(format!(
                "line {line} has a timestamp, but {} replaces timestamps with the time of the append; \
                 a topic with --timestamp-type create_time keeps them",
                self.topic
            ));
        }
        Ok(warnings)
    }

    /// Returns the partition to keep. No remedy may continue with `--repartition` after kept records,
    /// because a key would then have records in two partitions.
    fn require(&self, origin: Origin) -> Outcome<u32> {
        let failure = || Failure::new(format!("cannot keep the partition of line {}", origin.line));
        let Some(partition) = origin.partition else {
            return Err(failure()
                .why("it has no field `partition` with a partition's number")
                .fix("export with `headwater consume TOPIC -o ndjson --keep-partitions`"));
        };
        if let Some(count) = origin.partition_count
            && count != self.partition_count
        {
            let why = format!(
                "its source has {}, and {}, so later records of its key could go to another partition",
                pluralize(count, "partition"),
                self.describe_size()
            );
            let fix = if self.has_kept {
                format!("send the lines from this source to a topic with --partitions {count}")
            } else {
                format!(
                    "use a topic with --partitions {count}, or replace --keep-partitions with --repartition"
                )
            };
            return Err(failure().why(why).fix(fix));
        }
        if partition >= self.partition_count {
            return Err(failure()
                .why(format!("it names partition {partition}, and {}", self.describe_size()))
                .fix("give the topic exactly as many partitions as its source has, with `headwater topic add-partitions`"));
        }
        Ok(partition)
    }

    fn describe_size(&self) -> String {
        let partitions = pluralize(self.partition_count, "partition");
        format!("{} has {partitions}", self.topic)
    }

    fn describe_unknown_count(&self) -> String {
        format!(
            "{}, and the input does not say how many its source has; if they differ, later records \
             of a key may go to another partition than its copied ones",
            self.describe_size()
        )
    }

    fn describe_move(&self, origin: Origin, named: u32, default: Option<u32>) -> String {
        let destination = match default {
            Some(partition) => format!("goes to partition {partition}"),
            None => "may go to any, because it has no key".to_owned(),
        };
        let size = self.describe_size();
        let advice = match origin.partition_count {
            Some(count) if count != self.partition_count => {
                format!("{size} and its source has {count}, so they cannot be kept")
            }
            _ if named >= self.partition_count => format!("{size}, so they cannot be kept"),
            Some(_) => "--keep-partitions keeps the input's partitions".to_owned(),
            None => format!("{size}, and if its source has as many, --keep-partitions keeps them"),
        };
        format!(
            "line {} names partition {named}, but {destination}, and later lines may move too; \
             {advice}; --repartition silences this warning",
            origin.line
        )
    }
}
