//! Reads the offsets of the source's groups, and commits them locally.

pub(crate) mod local;

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, stream};
use headwater_core::ids::{PartitionIdx, Revision};
use headwater_core::metadata::Mirror;
use headwater_core::names::NameFilter;

use crate::error::MirrorError;
use crate::group_id;
use crate::host::{Host, MirroredOffset};
use crate::limits::{CHECKPOINT_BYTES_MAX, CONCURRENT_COMMITS_MAX, NAMES_PER_REQUEST_MAX};
use crate::links::Linked;
use crate::source::{Source, SourceError, SourceOffset};

#[derive(Default)]
pub(crate) struct GroupOffsets {
    pub(crate) groups: BTreeMap<String, Vec<MirroredOffset>>,
    /// The cause for each group that could not be read or committed.
    pub(crate) errors: BTreeMap<String, String>,
    /// See [`Selection::doubt`].
    pub(crate) doubt: Option<String>,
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
        let selection = selected_groups(source, mirror).await?;
        result.doubt = selection.doubt;
        for groups in selection.ids.chunks(NAMES_PER_REQUEST_MAX) {
            let responses = source.group_offsets(groups, requires_stable).await?;
            for (group, response) in groups.iter().zip(responses) {
                let response = response.inspect_err(|error| {
                    let cause = format!("cannot be read at the source: {error}");
                    result.errors.insert(group.clone(), cause);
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

    /// Commits the offsets of each group for which `is_due` holds. Returns the groups that have
    /// refused an offset, and removes them from `groups`.
    pub(crate) async fn commit(
        &mut self,
        host: &dyn Host,
        serial: Revision,
        is_due: impl Fn(&str, &[MirroredOffset]) -> bool,
    ) -> BTreeMap<String, Vec<MirroredOffset>> {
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
        let mut refused = BTreeMap::new();
        while let Some((group, offsets, result)) = results.next().await {
            match result {
                Err(error) => {
                    let cause = format!("cannot be committed here: {error}");
                    self.errors.insert(group, cause);
                }
                Ok(results) if results.contains(&false) => drop(refused.insert(group, offsets)),
                Ok(_) => drop(self.groups.insert(group, offsets)),
            }
        }
        refused
    }

    pub(crate) fn error_messages(&self) -> Vec<String> {
        let errors = self.errors.iter();
        errors
            .map(|(id, cause)| format!("group {} {cause}", group_id::display_name(id)))
            .collect()
    }
}

/// The source's groups that a mirror selects.
#[derive(Default)]
pub struct Selection {
    pub ids: Vec<String>,
    /// Set if the source may have more such groups. It holds the cause and the remedies.
    pub doubt: Option<String>,
}

pub(crate) async fn selected_groups(
    source: &dyn Source,
    mirror: &Mirror,
) -> Result<Selection, MirrorError> {
    let naming = format!("headwater mirror edit {} --groups A,B", mirror.name);
    Ok(select_groups(source, &mirror.config.groups, &naming).await?)
}

/// Returns the groups that `filter` selects. `naming` is the command that names each group instead.
pub async fn select_groups(
    source: &dyn Source,
    filter: &NameFilter,
    naming: &str,
) -> Result<Selection, SourceError> {
    if filter.include.is_empty() {
        return Ok(Selection::default());
    }
    let mut ids = source.groups().await?;
    ids.retain(|id| group_id::is_selected(filter, id));
    let cause = match source.check_group_visibility().await {
        Ok(()) => return Ok(Selection { ids, doubt: None }),
        Err(error @ SourceError::Unavailable(_)) => return Err(error),
        Err(error) => error,
    };
    // A request for a named group fails if the login may not see it, so a selection without
    // patterns needs no listing. A name with a slash is ambiguous, unless the source lists it.
    let listed: BTreeSet<_> = ids.iter().map(|id| group_id::display_name(id)).collect();
    let (named, open): (BTreeSet<_>, BTreeSet<_>) = filter
        .include
        .iter()
        .filter(|it| it.contains('*') || filter.matches(it) && !listed.contains(it.as_str()))
        .cloned()
        .partition(|it| !it.contains(['*', '/']));
    ids.extend(named);
    let doubt = (!open.is_empty()).then(|| {
        format!(
            "may be incomplete: {cause}. Or name each group with `{naming}`, or copy none with `--groups=`"
        )
    });
    Ok(Selection { ids, doubt })
}
