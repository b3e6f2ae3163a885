//! Log end reports, used to elect a leader when every replica may have lost records.

use std::sync::Arc;

use headwater_log::PartitionKey;

use super::Image;
use super::elections::ElectionSettings;
use crate::ids::{BrokerId, TopicId};
use crate::limits::LOG_ENDS_PER_COMMAND_MAX;
use crate::metadata::applied::Applied;
use crate::metadata::entities::{Partition, Topic};
use crate::metadata::log_ends::ReportLogEnds;
use crate::metadata::rejected::Rejected;

impl Image {
    /// Returns the partitions that wait for this broker's log end.
    pub fn awaited_log_ends(&self, broker: BrokerId) -> impl Iterator<Item = PartitionKey> {
        self.unsettled_topics()
            .flat_map(Topic::keyed_partitions)
            .filter(move |(_, partition)| partition.awaits_log_end_from(broker))
            .map(|(key, _)| key)
    }

    pub(super) fn report_log_ends(&mut self, report: &ReportLogEnds) -> Result<Applied, Rejected> {
        if report.ends.len() > LOG_ENDS_PER_COMMAND_MAX {
            return Err(Rejected::LimitExceeded {
                what: "log ends in one command".into(),
                limit: LOG_ENDS_PER_COMMAND_MAX as u64,
                remedy: "send several commands".into(),
            });
        }
        // Rejects a report from an earlier registration.
        self.is_fenced(report.broker)?;
        let broker = report.broker.broker;
        let (live, durability) = (self.live_brokers(), self.default_durability());
        let mut applied = Applied::NoChange;
        for &(key, end) in &report.ends {
            let existing = self.partition(key);
            if !existing.is_some_and(|partition| partition.awaits_log_end_from(broker)) {
                continue;
            }
            let topic = self.topic_mut(TopicId(key.topic));
            let topic = Arc::make_mut(topic.expect("the partition exists"));
            let settings = ElectionSettings::of(topic, durability);
            let partition = topic.partitions.get_mut(key.index as usize);
            partition
                .expect("the partition exists")
                .change(|partition| {
                    partition.last_known.insert(broker, Some(end));
                    partition.elect(&live, settings);
                });
            applied = Applied::LogEndsReported;
        }
        Ok(applied)
    }
}

impl Partition {
    pub(crate) fn awaits_log_end_from(&self, broker: BrokerId) -> bool {
        let is_awaited = match self.last_known.get(&broker) {
            Some(end) => end.is_none(),
            None => self.isr.is_empty() && self.replicas.contains(&broker),
        };
        self.leader.is_none() && is_awaited
    }
}
