//! The persisted form of reports about replicas.

use super::in_sync::PeerMessage;
use super::{WireError, id, malformed};
use crate::ids::{PartitionIdx, TopicId};
use crate::metadata::repair::{Condition, ReportReplicas};

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct ReportReplicasMessage {
    #[prost(message, optional, tag = "1")]
    broker: Option<PeerMessage>,
    #[prost(message, repeated, tag = "2")]
    conditions: Vec<ConditionMessage>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct ConditionMessage {
    #[prost(bytes = "vec", tag = "1")]
    topic: Vec<u8>,
    #[prost(uint32, tag = "2")]
    partition: u32,
    #[prost(uint32, tag = "3")]
    condition: u32,
}

impl From<&ReportReplicas> for ReportReplicasMessage {
    fn from(report: &ReportReplicas) -> ReportReplicasMessage {
        let conditions = report.conditions.iter();
        let conditions = conditions.map(|(key, condition)| ConditionMessage {
            topic: key.topic.into(),
            partition: key.index,
            condition: match condition {
                Condition::Sound => 0,
                Condition::Damaged => 1,
                Condition::Unopened => 2,
            },
        });
        ReportReplicasMessage {
            broker: Some((&report.broker).into()),
            conditions: conditions.collect(),
        }
    }
}

impl ReportReplicasMessage {
    pub(super) fn read(self) -> Result<ReportReplicas, WireError> {
        let conditions = self.conditions.into_iter().map(|one| {
            let topic = id("topic id", &one.topic, TopicId::from_slice)?;
            let condition = match one.condition {
                0 => Condition::Sound,
                1 => Condition::Damaged,
                2 => Condition::Unopened,
                other => return Err(malformed("condition of a replica", other)),
            };
            Ok((topic.partition(PartitionIdx(one.partition)), condition))
        });
        Ok(ReportReplicas {
            broker: self.broker.unwrap_or_default().read(),
            conditions: conditions.collect::<Result<_, _>>()?,
        })
    }
}
