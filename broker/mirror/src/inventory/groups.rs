//! Accounts for each selected group that has offsets in a mirror's topics, on either side.

mod comparison;

use std::collections::BTreeMap;

use headwater_core::health::FindingReason;
use headwater_core::metadata::Mirror;

use self::comparison::{Comparison, is_from_source};
pub(super) use self::comparison::{exclusion, shell_word};
use super::{Item, Subject};
use crate::controller::Context;
use crate::error::MirrorError;
use crate::group_id;
use crate::host::{Host, MirroredOffset};
use crate::links::Linked;
use crate::offsets::GroupOffsets;
use crate::offsets::local::{self, LocalGroups};
use crate::state::{Notes, Problem};

/// The lag that still counts as copied. An offset lags if only the source has changed it, and
/// nothing prevents its copy.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Lag {
    /// An offset may trail the source's while checkpoints run. For `describe` and `verify`.
    Checkpoint,
    /// Any, because a planned promotion will copy the last offsets.
    Any,
    /// None, because no copy follows. For a forced promotion, and after the last copy.
    None,
}

/// Compares the groups' offsets in the unpromoted topics among `topics`. A side that cannot be read
/// makes the list of groups unknown, so the result is empty only if nothing is selected.
pub(crate) async fn take(context: Context<'_>, topics: &[Linked<'_>], lag: Lag) -> Vec<Item> {
    let Context { host, mirror, .. } = context;
    let comparison = Comparison::new(host, mirror, topics, lag);
    if comparison.is_empty() {
        return Vec::new();
    }
    // Read this side first. A checkpoint could otherwise add an offset in between, which would seem
    // to have been deleted at the source.
    let mut local = match read_selected(host, mirror, &comparison).await {
        Ok(local) => local,
        Err(error) => return vec![unreadable_here(&error)],
    };
    let source = match read_source(context, &comparison.topics()).await {
        Ok(source) => source,
        Err(error) => {
            let detail = format!("cannot be read at the source: {error}");
            return without_source(host, &comparison, &local, &detail);
        }
    };
    let mut items = Vec::new();
    let mut remove = |id: &str| {
        let group = local::key_of(host, id).and_then(|key| local.remove(&key));
        group.unwrap_or_default()
    };
    for (id, offsets) in &source.groups {
        items.push(comparison.item(id, &remove(id), offsets));
    }
    for (id, cause) in &source.errors {
        remove(id);
        items.push(Item::unknown(subject(id), cause));
    }
    let mut own = Vec::new();
    for (key, group) in &local {
        let id = local::id_of(host, key);
        if source.doubt.is_some() {
            items.extend(comparison.last_known(&id, group));
        } else if group.offsets.values().any(is_from_source) {
            items.push(comparison.item(&id, group, &[]));
        } else if !group.offsets.is_empty() {
            own.push(id);
        }
    }
    items.push(match &source.doubt {
        Some(doubt) => Item::unknown(Subject::AllGroups, doubt),
        None => complete_list(Subject::AllGroups, &own),
    });
    items
}

/// Returns the item of a complete list. It names the groups or queues with the ids `own`, which
/// have positions only in this cluster.
pub(super) fn complete_list(subject: Subject, own: &[String]) -> Item {
    let mut item = Item::copied(subject);
    if !own.is_empty() {
        let names = Vec::from_iter(own.iter().map(|id| group_id::display_name(id)));
        item.detail = format!(
            "omits those that the source lacks, which keep their positions here: {}",
            names.join(", ")
        );
    }
    item
}

/// Lists the groups with the offsets that they have here, if the source cannot be reached. `detail`
/// describes the list.
pub(crate) async fn last_known(
    Context { host, mirror, .. }: Context<'_>,
    topics: &[Linked<'_>],
    detail: &str,
) -> Vec<Item> {
    let comparison = Comparison::new(host, mirror, topics, Lag::None);
    match read_selected(host, mirror, &comparison).await {
        Ok(local) => without_source(host, &comparison, &local, detail),
        Err(error) => vec![unreadable_here(&error)],
    }
}

/// Describes the groups that have refused offsets in a checkpoint. A conflict is a problem.
pub(crate) async fn explain_refusals(
    Context { host, mirror, .. }: Context<'_>,
    topics: &[Linked<'_>],
    refused: &BTreeMap<String, Vec<MirroredOffset>>,
) -> Result<Notes, MirrorError> {
    let mut notes = Notes::default();
    if refused.is_empty() {
        return Ok(notes);
    }
    let comparison = Comparison::new(host, mirror, topics, Lag::Any);
    let is_refused = |key: &_| refused.contains_key(&local::id_of(host, key));
    let mut local = local::read(host, &comparison.topic_ids(), is_refused).await?;
    for (id, offsets) in refused {
        let group = local::key_of(host, id).and_then(|key| local.remove(&key));
        let mut group = group.unwrap_or_default();
        // A checkpoint leaves some topics out, so an offset that it lacks need not be deleted.
        group
            .offsets
            .retain(|key, _| offsets.binary_search_by_key(key, |it| it.partition).is_ok());
        let item = comparison.item(id, &group, offsets);
        if comparison.has_conflict(&group, offsets) {
            let reason = FindingReason::MirrorGroupConflict;
            notes.problems.push(Problem::new(reason, item.to_string()));
        } else if !item.is_copied() {
            notes.ignored.push(item.to_string());
        }
    }
    Ok(notes)
}

async fn read_selected(
    host: &dyn Host,
    mirror: &Mirror,
    comparison: &Comparison<'_>,
) -> Result<LocalGroups, MirrorError> {
    let is_selected = |key: &_| {
        let id = local::id_of(host, key);
        group_id::is_selected(&mirror.config.groups, &id)
    };
    local::read(host, &comparison.topic_ids(), is_selected).await
}

async fn read_source(
    Context { source, mirror, .. }: Context<'_>,
    topics: &[Linked<'_>],
) -> Result<GroupOffsets, MirrorError> {
    let offsets = GroupOffsets::read(source, mirror, topics, false).await?;
    // A source silently omits the offsets in topics that the login may not describe. It omits those
    // topics from its metadata too.
    let metadata = source.metadata().await?;
    for (_, link) in topics {
        metadata.topic(&link.source_name, link.source_id)?;
    }
    Ok(offsets)
}

fn without_source(
    host: &dyn Host,
    comparison: &Comparison<'_>,
    local: &LocalGroups,
    detail: &str,
) -> Vec<Item> {
    let groups = local
        .iter()
        .filter_map(|(key, group)| comparison.last_known(&local::id_of(host, key), group));
    let list = Item::unknown(Subject::AllGroups, detail);
    [list].into_iter().chain(groups).collect()
}

fn unreadable_here(error: &MirrorError) -> Item {
    let detail = format!("cannot be read in this cluster: {error}");
    Item::unknown(Subject::AllGroups, detail)
}

fn subject(id: &str) -> Subject {
    let id = group_id::display_name(id).to_owned();
    Subject::Group { id }
}
