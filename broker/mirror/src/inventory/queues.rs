//! Compares the source's queues with their copies.

mod copies;

use futures::{StreamExt as _, stream};
use headwater_core::metadata::TopicConfig;

use self::copies::Copies;
use super::{Item, Subject};
use crate::controller::Context;
use crate::error::MirrorError;
use crate::group_id::display_name;
use crate::limits::CONCURRENT_COMMITS_MAX;
use crate::links::Linked;
use crate::queues::{
    LocalQueue, OtherTopic, SourceQueues, Topics, changed_settings, dead_letter_topic,
    has_dead_letter_topic, local_key, redrive_key,
};
use crate::source::{SourceMetadata, SourceQueue};

/// Returns an item for each selected queue that reads one of the topics, or cannot be read. A copy
/// that is only behind its source counts as copied, because it skips no record.
pub(crate) async fn take(
    context: Context<'_>,
    topics: &[Linked<'_>],
) -> Result<Vec<Item>, MirrorError> {
    // List this side first. A checkpoint could otherwise add a queue in between, which would seem
    // to have been deleted at the source.
    let copies = Copies::list(context, topics).await?;
    let queues = SourceQueues::read(context).await?;
    let mut all = copies.missing_in(&queues).await?;
    if queues.0.is_empty() {
        return Ok(all);
    }
    let metadata = &context.source.metadata().await?;
    let topics = &Topics::new(context, metadata, topics);
    let mut items = Vec::new();
    for (id, queue) in &queues.0 {
        if queue.as_ref().is_ok_and(|it| !topics.concern(it)) {
            continue;
        }
        items.push(async move {
            let result = match queue {
                Ok(queue) => compare(context, metadata, topics, id, queue).await,
                Err(error) => Err(error.clone().into()),
            };
            let id = display_name(id).to_owned();
            let subject = Subject::Queue { id };
            match result {
                Ok(None) => Item::copied(subject),
                Ok(Some(difference)) => Item::different(subject, difference),
                Err(MirrorError::Mismatch(cause)) => {
                    Item::different(subject, format!("cannot be copied: {cause}"))
                }
                Err(error) => Item::unknown(subject, format!("cannot be read: {error}")),
            }
        });
    }
    let items = stream::iter(items).buffered(CONCURRENT_COMMITS_MAX);
    all.extend(items.collect::<Vec<_>>().await);
    Ok(all)
}

/// Lists the queues with the positions that they have here, if the source cannot be reached.
/// `detail` describes the list.
pub(crate) async fn last_known(
    context: Context<'_>,
    topics: &[Linked<'_>],
    detail: &str,
) -> Vec<Item> {
    let read = async { Copies::list(context, topics).await?.last_known().await };
    let (mut items, detail) = match read.await {
        Ok(items) => (items, detail.to_owned()),
        Err(error) => (
            Vec::new(),
            format!("cannot be read on either side: {error}"),
        ),
    };
    items.push(Item::unknown(Subject::AllQueues, detail));
    items
}

/// Returns the first difference.
async fn compare(
    Context { host, mirror, .. }: Context<'_>,
    metadata: &SourceMetadata,
    topics: &Topics<'_>,
    id: &str,
    queue: &SourceQueue,
) -> Result<Option<String>, MirrorError> {
    const REMEDY: &str = "wait for a checkpoint, and resume its topics if they are paused";
    let key = local_key(host, id)?;
    let local = LocalQueue::read(host, &key).await?;
    let settings = queue.settings.as_ref().map_err(Clone::clone)?;
    let changed = changed_settings(host, &key, settings)?;
    let redriven = queue.redrive_starts.as_ref().map_err(Clone::clone)?;
    for (name, starts) in &queue.starts {
        let partitions = topics.included(name).into_iter();
        for (partition, _) in partitions.flat_map(|it| it.keyed_partitions()) {
            let index = partition.index;
            let copied = local.copied(partition, mirror.id);
            let difference = match (starts.get(&index), local.start(partition)) {
                (source, _) if copied.is_some_and(|it| source.is_none_or(|start| it <= *start)) => {
                    continue;
                }
                (Some(source), Some(own)) => format!(
                    "starts at offset {own} of partition {name}/{index} here, and at {source} at the source"
                ),
                _ => format!("is not copied yet in partition {name}/{index}"),
            };
            return Ok(Some(format!("{difference}; {REMEDY}")));
        }
    }
    if changed.is_some() {
        return Ok(Some(format!(
            "has other settings than at the source; {REMEDY}"
        )));
    }
    let Some(name) = dead_letter_topic(host, queue) else {
        return Ok(None);
    };
    if let Some((topic, key)) = topics.included(&name).zip(redrive_key(host, id)) {
        let progress = LocalQueue::read(host, &key).await?;
        let is_ahead = topic.keyed_partitions().any(|(partition, _)| {
            progress.start(partition).is_some_and(|own| {
                let source = redriven.get(&name);
                source.is_none_or(|it| it.get(&partition.index).is_some_and(|it| *it < own))
            })
        });
        if is_ahead {
            return Ok(Some(format!(
                "has redriven more dead letters here than at the source; {REMEDY}"
            )));
        }
    }
    if topics.other(&name) == Some(OtherTopic::NotCopied) {
        return Ok(Some(format!(
            "waits for the first copy of its dead-letter topic {name}"
        )));
    }
    let remedy = if metadata.topics.contains_key(&name) {
        "include that topic in the mirror"
    } else {
        "the source does not list it, so allow the mirror's login to read it"
    };
    Ok((!has_dead_letter_topic(host, &name)).then(|| {
        format!(
            "lacks its dead-letter topic {name}; {remedy}, or create it here with the setting {}=true",
            TopicConfig::DEAD_LETTERS_KEY
        )
    }))
}
