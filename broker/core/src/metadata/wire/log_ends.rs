//! The persisted form of log ends.

use headwater_record::{LeaderEpoch, Offset};

use super::{WireError, id};
use crate::ids::{PartitionIdx, TopicId};
use crate::metadata::entities::LogEnd;
use crate::metadata::log_ends::ReportLogEnds;
use crate::pb::metadata as pb;

impl From<&LogEnd> for pb::LogEnd {
    fn from(end: &LogEnd) -> pb::LogEnd {
        pb::LogEnd {
            leader_epoch: end.leader_epoch.map(|epoch| epoch.0),
            offset: end.offset.get(),
        }
    }
}

impl pb::LogEnd {
    pub(super) fn read(self) -> LogEnd {
        LogEnd {
            leader_epoch: self.leader_epoch.map(LeaderEpoch),
            offset: Offset::new(self.offset),
        }
    }
}

impl From<&ReportLogEnds> for pb::ReportLogEnds {
    fn from(report: &ReportLogEnds) -> pb::ReportLogEnds {
        let ends = report.ends.iter().map(|(key, end)| pb::PartitionLogEnd {
            topic: key.topic.into(),
            partition: key.index,
            end: Some(end.into()),
        });
        pb::ReportLogEnds {
            broker: Some((&report.broker).into()),
            ends: ends.collect(),
        }
    }
}

impl pb::ReportLogEnds {
    pub(super) fn read(self) -> Result<ReportLogEnds, WireError> {
        let ends = self.ends.into_iter().map(|item| {
            let topic = id("topic id", &item.topic, TopicId::from_slice)?;
            let end = item.end.unwrap_or_default().read();
            Ok::<_, WireError>((topic.partition(PartitionIdx(item.partition)), end))
        });
        Ok(ReportLogEnds {
            broker: self.broker.unwrap_or_default().read(),
            ends: ends.collect::<Result<_, _>>()?,
        })
    }
}
