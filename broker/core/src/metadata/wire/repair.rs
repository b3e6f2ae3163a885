//! The persisted form of reports about replicas.

use prost::UnknownEnumValue;

use super::{WireError, id, malformed};
use crate::ids::{PartitionIdx, TopicId};
use crate::metadata::repair::{ReplicaHealth, ReportReplicas};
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
                    ReplicaHealth::Healthy => pb::ReplicaHealth::Healthy.into(),
                    ReplicaHealth::Damaged => pb::ReplicaHealth::Damaged.into(),
                    ReplicaHealth::OpenFailed => pb::ReplicaHealth::OpenFailed.into(),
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
                Ok(pb::ReplicaHealth::Healthy) => ReplicaHealth::Healthy,
                Ok(pb::ReplicaHealth::Damaged) => ReplicaHealth::Damaged,
                Ok(pb::ReplicaHealth::OpenFailed) => ReplicaHealth::OpenFailed,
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
