//! The offsets that this cluster's groups have in a mirror's topics.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, stream};
use headwater_core::group::{
    CommitCondition, CommittedOffset, GroupKind, GroupSummary, Request, Response,
};
use headwater_core::ids::TopicId;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;

use crate::ends::Leaders;
use crate::error::MirrorError;
use crate::group_id;
use crate::host::Host;
use crate::limits::CONCURRENT_COMMITS_MAX;

#[derive(Default)]
pub(crate) struct LocalGroup {
    pub(crate) has_members: bool,
    /// A queue's offsets are not read.
    pub(crate) is_queue: bool,
    pub(crate) offsets: BTreeMap<PartitionKey, CommittedOffset>,
}

pub(crate) type LocalGroups = BTreeMap<GroupKey, LocalGroup>;

/// Returns the local group for a source's qualified id, unless the id is invalid here.
pub(crate) fn key_of(host: &dyn Host, id: &str) -> Option<GroupKey> {
    match group_id::split(id) {
        ("", name) => GroupKey::new(host.default_namespace(), name).ok(),
        (namespace, name) => GroupKey::new(namespace, name).ok(),
    }
}

/// The inverse of [`key_of`].
pub(crate) fn id_of(host: &dyn Host, key: &GroupKey) -> String {
    let is_default = key.namespace() == host.default_namespace();
    let namespace = if is_default { "" } else { key.namespace() };
    group_id::qualify(namespace, key.name())
}

/// Reads the groups for which `is_wanted` holds, with their offsets in `topics`.
pub(crate) async fn read(
    host: &dyn Host,
    topics: &BTreeSet<TopicId>,
    is_wanted: impl Fn(&GroupKey) -> bool,
) -> Result<LocalGroups, MirrorError> {
    let mut summaries = host.local_groups().await?;
    summaries.retain(|it| is_wanted(&it.key));
    let mut results = stream::iter(summaries)
        .map(|summary| read_group(host, topics, summary))
        .buffered(CONCURRENT_COMMITS_MAX);
    let mut groups = LocalGroups::new();
    while let Some(result) = results.next().await {
        let (key, group) = result?;
        groups.insert(key, group);
    }
    Ok(groups)
}

async fn read_group(
    host: &dyn Host,
    topics: &BTreeSet<TopicId>,
    summary: GroupSummary,
) -> Result<(GroupKey, LocalGroup), MirrorError> {
    let mut group = LocalGroup {
        has_members: summary.member_count > 0,
        is_queue: summary.kind == GroupKind::Queue,
        offsets: BTreeMap::new(),
    };
    if !group.is_queue {
        group.offsets = fetch(host, &summary.key, None).await?;
        let offsets = &mut group.offsets;
        offsets.retain(|partition, _| topics.contains(&TopicId(partition.topic)));
    }
    Ok((summary.key, group))
}

async fn fetch(
    host: &dyn Host,
    key: &GroupKey,
    partitions: Option<Vec<PartitionKey>>,
) -> Result<BTreeMap<PartitionKey, CommittedOffset>, MirrorError> {
    let request = Request::FetchOffsets {
        partitions,
        requires_stable: false,
    };
    let Response::Offsets(offsets) = host.call_group(key, request).await? else {
        return Err(unexpected_response(key));
    };
    let offsets = offsets.into_iter().filter_map(|(partition, progress)| {
        let mut committed = progress.committed()?;
        // No comparison needs the metadata, which can be much larger than the rest.
        committed.metadata = Box::default();
        Some((partition, committed))
    });
    Ok(offsets.collect())
}

/// The groups that have offsets in each of the topics that await their adoption. It includes the
/// groups that the source lacks, and those that the mirror excludes.
#[derive(Default)]
pub(crate) struct Readers(BTreeMap<TopicId, BTreeSet<GroupKey>>);

impl Readers {
    pub(crate) async fn list(
        host: &dyn Host,
        topics: &BTreeSet<TopicId>,
    ) -> Result<Readers, MirrorError> {
        let mut readers = Readers::default();
        if topics.is_empty() {
            return Ok(readers);
        }
        for (key, group) in read(host, topics, |_| true).await? {
            for partition in group.offsets.keys() {
                let keys = readers.0.entry(TopicId(partition.topic)).or_default();
                keys.insert(key.clone());
            }
        }
        Ok(readers)
    }

    /// Lowers each offset that lies beyond the end of its log, as after a truncation. The source
    /// has other records at those offsets, and the group would skip them.
    pub(crate) async fn lower_to_ends(
        &self,
        host: &dyn Host,
        topic: TopicId,
        leaders: &Leaders,
    ) -> Result<(), MirrorError> {
        for key in self.0.get(&topic).into_iter().flatten() {
            let stored = fetch(host, key, Some(leaders.keys().copied().collect())).await?;
            let lowered = stored.into_iter().filter_map(|(partition, committed)| {
                let end = leaders.get(&partition)?.leader.log_end;
                (committed.offset > end).then(|| (partition, CommittedOffset::at(end)))
            });
            let offsets: Vec<_> = lowered.collect();
            if !offsets.is_empty() {
                commit(host, key, offsets).await.map_err(|error| {
                    MirrorError::Local(format!(
                        "group {key} has offsets beyond the topic's end, and they cannot be lowered yet: {error}"
                    ))
                })?;
            }
        }
        Ok(())
    }
}

/// Fails while the group has members, which could commit their old positions again.
async fn commit(
    host: &dyn Host,
    key: &GroupKey,
    offsets: Vec<(PartitionKey, CommittedOffset)>,
) -> Result<(), MirrorError> {
    let request = Request::Commit {
        caller: None,
        offsets,
        condition: CommitCondition::Always,
    };
    let Response::Partitions(results) = host.call_group(key, request).await? else {
        return Err(unexpected_response(key));
    };
    let result: Result<(), _> = results.into_iter().collect();
    result.map_err(|error| MirrorError::Local(error.to_string()))
}

fn unexpected_response(key: &GroupKey) -> MirrorError {
    MirrorError::Local(format!(
        "the coordinator of group {key} has sent an unexpected response"
    ))
}
