//! Reports the damage in this broker's logs, with remedies for each partition's present state.

use std::collections::HashSet;

use headwater_core::health::DamagedReplica;
use headwater_core::ids::TopicId;

use super::Broker;
use crate::runtime::findings::{Finding, FindingReason as Reason};

/// Maximum number of damaged ranges per partition that each get a finding.
const RANGES_MAX: usize = 10;

impl Broker {
    /// Adds findings for each damaged log, in place of the stored ones. The remedy depends on the
    /// tier and on the other replicas, which may have changed since the damage was found.
    pub(super) fn explain_damage(&self, findings: &mut Vec<Finding>) {
        let image = self.image();
        let mut current = Vec::new();
        for handle in self.registry.handles() {
            let topic = image.topic_by_id(TopicId(handle.key.topic));
            let (Some(topic), Some(partition), Some(published)) =
                (topic, image.partition(handle.key), handle.published())
            else {
                continue;
            };
            let own_id = self.identity.broker_id;
            let mut others = partition.isr.iter().filter(|id| **id != own_id);
            let replica = DamagedReplica {
                topic: topic.name.as_str(),
                partition: handle.key.index,
                log_start: published.view.log_start(),
                tiered: partition.tier.as_ref().map(|head| head.start..head.end),
                has_other_replica: partition.replicas.len() > 1,
                has_intact_replica: others.any(|id| !partition.damaged.contains(id)),
            };
            let ranges = published.view.damaged();
            current.extend(ranges.iter().take(RANGES_MAX).map(|it| replica.finding(it)));
        }
        let subjects: HashSet<&String> = current.iter().map(|it| &it.subject).collect();
        findings.retain(|it| it.reason != Reason::DataLoss || !subjects.contains(&it.subject));
        findings.extend(current);
    }
}
