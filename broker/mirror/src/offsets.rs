//! Reads the offsets of the source's groups, and commits them locally.

use std::collections::BTreeMap;

use futures::{StreamExt, stream};
use headwater_core::ids::{PartitionIdx, Revision};
use headwater_core::metadata::Mirror;

use crate::error::MirrorError;
use crate::group_id;
use crate::host::{Host, MirroredOffset};
use crate::limits::{CHECKPOINT_BYTES_MAX, CONCURRENT_COMMITS_MAX, NAMES_PER_REQUEST_MAX};
use crate::links::Linked;
use crate::source::{Source, SourceOffset};

#[derive(Default)]
pub(crate) struct GroupOffsets {
    pub(crate) groups: BTreeMap<String, Vec<MirroredOffset>>,
    /// Describes each group that could not be read or committed.
    pub(crate) errors: Vec<String>,
}

impl GroupOffsets {
    /// Reads the offsets that the mirror's groups have in these topics.
    pub(crate) async fn read(
        source: &dyn Source,
        mirror: &Mirror,
        topics: &[Linked<'_>],
        requires_stable: bool,
    ) -> Result<GroupOffsets, MirrorError> {
        let mut result = GroupOffsets::default();
        let mut bytes = 0;
        if topics.is_empty() {
            return Ok(result);
        }
        let topics: BTreeMap<&str, Linked<'_>> = topics
            .iter()
            .map(|&(topic, link)| (link.source_name.as_str(), (topic, link)))
            .collect();
        let convert = |offset: SourceOffset| {
            let (topic, link) = topics.get(offset.topic.as_str())?;
            topic.partitions.get(offset.partition as usize)?;
            Some(MirroredOffset {
                partition: topic.id.partition(PartitionIdx(offset.partition)),
                offset: offset.offset,
                metadata: offset.metadata,
                replaces_own: link.phase.is_adopted(),
            })
        };
        for groups in selected_groups(source, mirror)
            .await?
            .chunks(NAMES_PER_REQUEST_MAX)
        {
            let responses = source.group_offsets(groups, requires_stable).await?;
            for (group, response) in groups.iter().zip(responses) {
                let response = response.inspect_err(|error| {
                    result
                        .errors
                        .push(format!("cannot read the offsets of group {group}: {error}"))
                });
                let mut offsets: Vec<_> =
                    response.into_iter().flatten().filter_map(convert).collect();
                offsets.sort_by_key(|it| it.partition);
                bytes += offsets
                    .iter()
                    .map(|it| size_of_val(it) + it.metadata.len())
                    .sum::<usize>();
                if !offsets.is_empty() {
                    result.groups.insert(group.clone(), offsets);
                }
            }
            if bytes > CHECKPOINT_BYTES_MAX {
                let message = format!(
                    "the groups' offsets exceed {CHECKPOINT_BYTES_MAX} bytes; exclude unused groups"
                );
                return Err(MirrorError::Local(message));
            }
        }
        Ok(result)
    }

    /// Commits the offsets of each group for which `is_due` holds. A group that does not accept all
    /// of its offsets is removed from `groups`. Returns a message for each group whose local
    /// offsets stay different from the source's.
    pub(crate) async fn commit(
        &mut self,
        host: &dyn Host,
        serial: Revision,
        is_due: impl Fn(&str, &[MirroredOffset]) -> bool,
    ) -> Vec<String> {
        let due: Vec<_> = self
            .groups
            .extract_if(.., |group, offsets| is_due(group, offsets))
            .collect();
        let commit = |(group, offsets): (String, Vec<MirroredOffset>)| async move {
            let result = host.commit_offsets(&group, serial, &offsets).await;
            (group, offsets, result)
        };
        let mut results = stream::iter(due)
            .map(commit)
            .buffered(CONCURRENT_COMMITS_MAX);
        let mut differing = Vec::new();
        while let Some((group, offsets, result)) = results.next().await {
            match result {
                Err(error) => self.errors.push(format!("cannot commit the offsets of group {group}: {error}")),
                Ok(results) if results.contains(&false) => differing.push(format!(
                    "group {group} keeps other offsets than the source's, because it has members or its own commits here, or its id or metadata is too long"
                )),
                Ok(_) => drop(self.groups.insert(group, offsets)),
            }
        }
        differing
    }
}

pub(crate) async fn selected_groups(
    source: &dyn Source,
    mirror: &Mirror,
) -> Result<Vec<String>, MirrorError> {
    if mirror.config.groups.include.is_empty() {
        return Ok(Vec::new());
    }
    let mut groups = source.groups().await?;
    groups.retain(|group| mirror.config.groups.matches(group_id::display_name(group)));
    Ok(groups)
}
