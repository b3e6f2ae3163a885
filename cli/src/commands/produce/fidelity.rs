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

pub(super) struct Fidelity {
    partitions: InputPartitions,
    topic: String,
    partition_count: u32,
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
            warns_of_timestamp: config
                .is_some_and(|it| it.timestamp_type() == TimestampType::AppendTime),
        }
    }

    /// Applies `named`, the partition in the input, to the record of a line. Returns warnings for the
    /// user, each kind only once.
    pub(super) fn apply(
        &mut self,
        line: u64,
        named: Option<u32>,
        record: &mut ProducerRecord,
    ) -> Outcome<Vec<String>> {
        let mut warnings = Vec::new();
        match (self.partitions, named) {
            (InputPartitions::Keep, _) => record.partition = Some(self.require(line, named)?),
            (InputPartitions::WarnOfMove, Some(named)) => {
                let default = default_partition(record.key.as_deref(), self.partition_count);
                if default != Some(named) {
                    self.partitions = InputPartitions::Ignore;
                    warnings.push(describe_move(line, named, default));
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

    fn require(&self, line: u64, named: Option<u32>) -> Outcome<u32> {
        let failure = || Failure::new(format!("cannot keep the partition of line {line}"));
        match named {
            Some(partition) if partition < self.partition_count => Ok(partition),
            Some(partition) => Err(failure()
                .why(format!(
                    "it names partition {partition}, and {} has {}",
                    self.topic,
                    pluralize(self.partition_count, "partition")
                ))
                .fix("give the topic as many partitions as its source has, or replace --keep-partitions with --repartition")),
            None => Err(failure()
                .why("it has no field `partition` with a partition's number")
                .fix("export with `headwater consume TOPIC -o ndjson --keep-partitions`")),
        }
    }
}

fn describe_move(line: u64, named: u32, default: Option<u32>) -> String {
    let destination = match default {
        Some(partition) => format!("goes to partition {partition}"),
        None => "may go to any, because it has no key".to_owned(),
    };
    format!(
        "line {line} names partition {named}, but {destination}, and later lines may move too; \
         --keep-partitions keeps the input's partitions, and --repartition silences this warning"
    )
}
