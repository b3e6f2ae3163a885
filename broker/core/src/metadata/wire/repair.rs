//! The persisted form of reports about replicas.

use prost::UnknownEnumValue;

use super::{WireError, id, malformed};
use crate::ids::{PartitionIdx, TopicId};
use crate::metadata::repair::{Condition, ReportReplicas};
use crate::pb::metadata as pb;

impl From<&ReportReplicas> for pb::ReportReplicas {
    fn from(report: &ReportReplicas) -> pb::ReportReplicas {
        let conditions = report
            .conditions
            .iter()
            .map(|(key, condition)| pb::ReplicaReport {
                topic: key.topic.into(),
                partition: key.index,
                health: match condition {
                    Condition::Healthy => pb::ReplicaHealth::Healthy.into(),
                    Condition::Damaged => pb::ReplicaHealth::Damaged.into(),
                    Condition::Unopened => pb::ReplicaHealth::OpenFailed.into(),
                },
            });
        pb::ReportReplicas {
            broker: Some((&report.broker).into()),
            replicas: conditions.collect(),
        }
    }
}

impl pb::ReportReplicas {
    pub(super) fn read(self) -> Result<ReportReplicas, WireError> {
        let conditions = self.replicas.into_iter().map(|item| {
            let topic = id("topic id", &item.topic, TopicId::from_slice)?;
            let condition = match item.health.try_into() {
                Ok(pb::ReplicaHealth::Healthy) => Condition::Healthy,
                Ok(pb::ReplicaHealth::Damaged) => Condition::Damaged,
                Ok(pb::ReplicaHealth::OpenFailed) => Condition::Unopened,
                Err(UnknownEnumValue(other)) => {
                    return Err(malformed("condition of a replica", other));
                }
            };
            Ok((topic.partition(PartitionIdx(item.partition)), condition))
        });
        Ok(ReportReplicas {
            broker: self.broker.unwrap_or_default().read(),
            conditions: conditions.collect::<Result<_, _>>()?,
        })
    }
}
