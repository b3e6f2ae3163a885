//! A queue of this cluster, as a mirror sees it.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::group::queue::PartitionStatus;
use headwater_core::group::{GroupKind, Request, Response};
use headwater_core::ids::{Revision, TopicId};
use headwater_core::metadata::GAPS_LEVEL;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::ends::of_topic;
use crate::error::MirrorError;
use crate::host::Host;

/// The partitions in which a local queue has a start offset. A missing queue has none.
#[derive(Default)]
pub(crate) struct LocalQueue(pub(super) BTreeMap<PartitionKey, PartitionStatus>);

impl LocalQueue {
    /// Fails if this cluster cannot have a copy of that name.
    pub(crate) async fn read(host: &dyn Host, key: &GroupKey) -> Result<LocalQueue, MirrorError> {
        if host.image().feature_level() < GAPS_LEVEL {
            return Err(MirrorError::Mismatch(format!(
                "a copy needs feature level {GAPS_LEVEL}; run `headwater cluster upgrade`, or exclude it with --exclude-groups"
            )));
        }
        match host.call_queue(key, Request::Describe).await? {
            Some(Response::Group(group)) if group.summary.kind == GroupKind::Queue => {
                Ok(LocalQueue(group.queue.into_iter().collect()))
            }
            Some(_) => Err(MirrorError::Mismatch(
                "a consumer group has its name here; delete that, or exclude the queue with --exclude-groups".to_owned(),
            )),
            None => Ok(LocalQueue::default()),
        }
    }

    pub(super) async fn remove_topics(
        &self,
        host: &dyn Host,
        key: &GroupKey,
        topics: &BTreeSet<TopicId>,
    ) -> Result<(), MirrorError> {
        let partitions = topics.iter().flat_map(|it| of_topic(&self.0, *it));
        let partitions: Vec<_> = partitions.map(|(key, _)| *key).collect();
        if partitions.is_empty() {
            return Ok(());
        }
        match host
            .call_queue(key, Request::DeleteOffsets(partitions))
            .await?
        {
            Some(Response::Partitions(results)) => {
                let result: Result<(), _> = results.into_iter().collect();
                result.map_err(|error| MirrorError::Local(error.to_string()))
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn starts(&self) -> impl Iterator<Item = (PartitionKey, Offset)> {
        self.0.iter().map(|(partition, it)| (*partition, it.start))
    }

    pub(crate) fn start(&self, partition: PartitionKey) -> Option<Offset> {
        self.0.get(&partition).map(|it| it.start)
    }

    /// Returns the source's start offset as the mirror with this id has last copied it.
    pub(crate) fn copied(&self, partition: PartitionKey, mirror: Revision) -> Option<Offset> {
        let copied = self.0.get(&partition)?.copied?;
        copied.is_from(mirror).then_some(copied.offset)
    }
}
