//! Stores the facts that a mirror could not find again after a restart, or without its source.
//!
//! Below feature level 14, the metadata cannot hold them. They are then reported from memory.

use std::collections::BTreeSet;

use headwater_core::ids::TopicId;
use headwater_core::metadata::{
    EventKind, FindingKey, GAPS_LEVEL, Image, Mirror, MirrorChange, MirrorEvent,
};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::controller::{Context, topics};
use crate::error::MirrorError;
use crate::host::Host;
use crate::limits::{RECORDED_ITEMS_MAX, WRITTEN_RECORD_INTERVAL_MS};
use crate::source::SourceMetadata;

pub(crate) fn is_supported(image: &Image) -> bool {
    image.feature_level() >= GAPS_LEVEL
}

/// Records that the source has deleted these offsets before they were copied.
pub(crate) async fn store_missed(
    host: &dyn Host,
    mirror: &Mirror,
    events: &[MirrorEvent],
) -> Result<(), MirrorError> {
    for events in events.chunks(RECORDED_ITEMS_MAX) {
        let change = MirrorChange::RecordEvents {
            missed: events.to_vec(),
            written: Vec::new(),
            time_ms: host.now().wall_ms,
        };
        host.propose(mirror.command(change)).await?;
    }
    Ok(())
}

/// Records that the sources of promoted partitions have these offsets.
pub(crate) async fn store_written(
    host: &dyn Host,
    mirror: &Mirror,
    mut events: Vec<MirrorEvent>,
) -> Result<(), MirrorError> {
    let image = host.image();
    let time_ms = host.now().wall_ms;
    events.retain(|event| {
        let finding = image.recorded_finding(FindingKey {
            partition: event.partition,
            kind: EventKind::SourceWritten,
        });
        finding.is_none_or(|it| {
            it.end < Some(event.end)
                && it.last_time_ms.abs_diff(time_ms) >= WRITTEN_RECORD_INTERVAL_MS
        })
    });
    for events in events.chunks(RECORDED_ITEMS_MAX) {
        let change = MirrorChange::RecordEvents {
            missed: Vec::new(),
            written: events.to_vec(),
            time_ms,
        };
        host.propose(mirror.command(change)).await?;
    }
    Ok(())
}

/// Returns the source's last recorded end, if it is beyond the end of this promoted partition.
pub(crate) fn written_end(image: &Image, partition: PartitionKey) -> Option<Offset> {
    let kind = EventKind::SourceWritten;
    image.recorded_finding(FindingKey { partition, kind })?.end
}

/// Describes each recorded event of the mirror's partitions.
pub(crate) fn messages(image: &Image, mirror: &str, kind: EventKind) -> Vec<String> {
    let findings = image.recorded_findings(None).into_iter();
    let messages = findings.filter(|it| it.key.kind == kind).filter_map(|it| {
        let partition = it.key.partition;
        let topic = image.topic_by_id(TopicId(partition.topic))?;
        topic.link.as_ref().filter(|link| link.mirror == mirror)?;
        let event = MirrorEvent {
            partition,
            start: it.start,
            end: it.end?,
        };
        Some(message(image, kind, event))
    });
    messages.collect()
}

pub(crate) fn message(image: &Image, kind: EventKind, event: MirrorEvent) -> String {
    let MirrorEvent {
        partition,
        start,
        end,
    } = event;
    let topic = image.topic_by_id(TopicId(partition.topic));
    let name = topic.map_or("", |it| it.name.as_str());
    let index = partition.index;
    if kind == EventKind::SourceWritten {
        format!(
            "partition {name}/{index} was promoted at offset {start}, and its source ends at {end}"
        )
    } else {
        let last = end.get().saturating_sub(1);
        format!(
            "partition {name}/{index}: the source deleted offsets {start} to {last} before they were copied"
        )
    }
}

/// Returns the stored names of uncopied topics that are still selected, and still have no copy.
pub(crate) fn uncopied_topics<'a>(image: &'a Image, mirror: &Mirror) -> BTreeSet<&'a str> {
    // A running task's copy of the mirror lacks the stored names, so read them from the image.
    let stored = image.mirror(&mirror.name).into_iter();
    let stored = stored.flat_map(|it| &it.uncopied_topics);
    let mut names: BTreeSet<&str> = stored
        .filter(|name| mirror.config.topics.matches(name))
        .map(String::as_str)
        .collect();
    for (_, link) in image.linked_topics(&mirror.name) {
        names.remove(link.source_name.as_str());
    }
    names
}

/// Stores the names of the selected topics that have no copy. A name stays when the source no longer
/// lists it, because the login may only have lost the permission to see it.
pub(crate) async fn store_uncopied_topics(
    context: Context<'_>,
    metadata: &SourceMetadata,
) -> Result<(), MirrorError> {
    let Context { host, mirror, .. } = context;
    let image = host.image();
    if !is_supported(&image) {
        return Ok(());
    }
    let mut names = uncopied_topics(&image, mirror);
    names.extend(
        topics::unlinked(context, &image, metadata)
            .iter()
            .map(|it| it.name),
    );
    let names = names.into_iter().take(RECORDED_ITEMS_MAX);
    let names = Vec::from_iter(names.map(str::to_owned));
    if names == image.mirror(&mirror.name)?.uncopied_topics {
        return Ok(());
    }
    host.propose(mirror.command(MirrorChange::SetUncopiedTopics { names }))
        .await
}
