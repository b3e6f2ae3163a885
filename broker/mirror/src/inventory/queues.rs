//! Compares the source's queues with their copies.

use futures::{StreamExt as _, stream};

use super::{Item, Subject};
use crate::controller::Context;
use crate::error::MirrorError;
use crate::group_id::display_name;
use crate::limits::CONCURRENT_COMMITS_MAX;
use crate::links::Linked;
use crate::queues::{
    LocalQueue, OtherTopic, SourceQueues, Topics, changed_settings, dead_letter_topic, local_key,
};
use crate::source::{SourceMetadata, SourceQueue};

/// Returns an item for each selected queue that reads one of the topics, or cannot be read. A copy
/// that is only behind its source counts as copied, because it skips no record.
pub(crate) async fn take(
    context: Context<'_>,
    topics: &[Linked<'_>],
) -> Result<Vec<Item>, MirrorError> {
    let queues = SourceQueues::read(context).await?;
    if queues.0.is_empty() {
        return Ok(Vec::new());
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
    Ok(items.collect().await)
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
    queue.redrive_starts.as_ref().map_err(Clone::clone)?;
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
    if topics.other(&name) == Some(OtherTopic::NotCopied) {
        return Ok(Some(format!(
            "waits for the first copy of its dead-letter topic {name}"
        )));
    }
    let image = host.image();
    let local_name = image.resolve_kafka_name(&name, host.default_namespace(), |_| false);
    let is_missing = !local_name.is_ok_and(|it| image.topic(&it).is_some());
    Ok((is_missing && metadata.topics.contains_key(&name)).then(|| {
        format!("lacks its dead-letter topic {name}; include that topic in the mirror, or create it here")
    }))
}
