//! Adoption: lets a mirror continue an existing local topic whose records are a prefix of the
//! source's.

use std::collections::BTreeMap;

use headwater_core::ids::{Revision, TopicId};
use headwater_core::metadata::{Command, CopyPhase, MirrorChange, Rejected, Topic};
use headwater_record::Offset;

use super::Context;
use super::topics::{Unlinked, copied_config, unlinked, update};
use crate::ends::leaders;
use crate::error::MirrorError;
use crate::limits::ADOPTION_RETRY_MS;
use crate::offsets::local::Readers;
use crate::promote::wait_until_stopped;
use crate::source::{Position, SourceMetadata};
use crate::state::{Duty, Notes, SharedState};
use crate::verify::Comparison;

/// The prefix of the status note for a topic that awaits its adoption.
/// `headwater mirror describe --wait` matches this text, so it must not change.
const ADOPTION_NOTE_PREFIX: &str = "adoption in progress: ";

/// The topics whose adoption has failed, by id and revision.
#[derive(Default)]
pub(super) struct Adoptions(BTreeMap<(TopicId, Revision), Failure>);

struct Failure {
    error: MirrorError,
    /// Monotonic time of the next attempt.
    retry_at_ms: u64,
}

impl Adoptions {
    pub(super) async fn run(
        &mut self,
        context: Context<'_>,
        state: &SharedState,
    ) -> Result<Notes, MirrorError> {
        let host = context.host;
        let mut notes = Notes::default();
        let image = host.image();
        let metadata = context.source.metadata().await?;
        let candidates = unlinked(context, &image, &metadata);
        let mut candidates: Vec<_> = candidates
            .iter()
            .filter_map(|it| Some((it, it.local?)))
            .collect();
        // A successor is empty until it is linked, so it must not wait for a long comparison.
        candidates.sort_by_key(|(_, topic)| image.predecessor(topic).is_none());
        state
            .lock()
            .set_ignored(Duty::Adoption, self.pending(&candidates));
        self.0
            .retain(|_, failure| host.now().monotonic_ms < failure.retry_at_ms);
        let is_due = |topic: &Topic| !self.0.contains_key(&(topic.id, topic.revision));
        let topics = candidates.iter().map(|(_, topic)| topic);
        let read_only = topics.filter(|it| it.is_read_only && is_due(it));
        let readers = Readers::list(host, &read_only.map(|it| it.id).collect()).await?;
        for (candidate, topic) in &candidates {
            let key = (topic.id, topic.revision);
            if let Some(Failure { error, .. }) = self.0.get(&key) {
                notes.add_topic_error(candidate.name, error);
            } else if let Err(error) = adopt(context, &metadata, &readers, candidate, topic).await {
                notes.add_topic_error(candidate.name, &error);
                if matches!(error, MirrorError::Mismatch(_)) {
                    let delay_ms = if topic.is_read_only {
                        ADOPTION_RETRY_MS
                    } else {
                        0
                    };
                    let retry_at_ms = host.now().monotonic_ms + delay_ms;
                    self.0.insert(key, Failure { error, retry_at_ms });
                }
            }
        }
        // Other brokers learn of an adoption a little later than this one. Until then, they would
        // show the topic as neither pending nor mirrored. So a topic that was just adopted is still
        // reported as pending, until the next round.
        notes.ignored = self.pending(&candidates);
        Ok(notes)
    }

    /// Returns an "adoption in progress" note for each candidate whose adoption has not failed.
    fn pending(&self, candidates: &[(&Unlinked<'_>, &Topic)]) -> Vec<String> {
        candidates
            .iter()
            .filter(|(_, topic)| !self.0.contains_key(&(topic.id, topic.revision)))
            .map(|(it, _)| format!("{ADOPTION_NOTE_PREFIX}topic {}", it.name))
            .collect()
    }
}

async fn adopt(
    context: Context<'_>,
    metadata: &SourceMetadata,
    readers: &Readers,
    candidate: &Unlinked<'_>,
    topic: &Topic,
) -> Result<(), MirrorError> {
    let host = context.host;
    let id = topic.id;
    if let Some(link) = topic.unpromoted_link() {
        return Err(MirrorError::Mismatch(format!(
            "mirror {} copies a topic of this name; exclude it from one mirror",
            link.mirror
        )));
    }
    check_partition_count(topic, candidate)?;
    if topic.is_read_only {
        return link(context, metadata, readers, candidate, id).await;
    }
    let reports = leaders(host.reports(&context.mirror.name, &[id]).await);
    if reports.len() < topic.partitions.len() {
        return Err(MirrorError::Local(
            "a local partition has no leader".to_owned(),
        ));
    }
    // Do not take over a writable topic that is in use. A topic is in use if it has records, or if
    // it was mirrored before and a user has promoted it (made it writable) on purpose.
    if topic.link.is_some() || reports.values().any(|it| it.leader.log_end > Offset::ZERO) {
        let message = "a local topic of this name is in use; delete it, exclude it, or make it read-only to continue it";
        return Err(MirrorError::Mismatch(message.to_owned()));
    }
    host.propose(Command::SetReadOnly {
        id,
        is_read_only: true,
    })
    .await?;
    let result = link(context, metadata, readers, candidate, id).await;
    if matches!(result, Err(MirrorError::Mismatch(_))) {
        // The adoption has failed, because a producer wrote to the topic before it became
        // read-only. Make the topic writable again.
        host.propose(Command::SetReadOnly {
            id,
            is_read_only: false,
        })
        .await?;
    }
    result
}

async fn link(
    context: Context<'_>,
    metadata: &SourceMetadata,
    readers: &Readers,
    candidate: &Unlinked<'_>,
    id: TopicId,
) -> Result<(), MirrorError> {
    let Context {
        host,
        source,
        mirror,
    } = context;
    let (image, reports) = wait_until_stopped(host, mirror, &[id]).await?;
    let topic = image
        .topic_by_id(id)
        .ok_or(Rejected::TopicNotFound { id })?;
    // Partitions may have been added during the wait, so check the partition count again. The
    // command that links the topic to the mirror detects only changes made after this point.
    check_partition_count(topic, candidate)?;
    readers.lower_to_ends(host, id, &reports).await?;
    let settings = source
        .topic_settings(&[candidate.name.to_owned()])
        .await?
        .pop();
    let config = copied_config(&topic.config, settings.unwrap_or(Ok(Vec::new())))?;
    let mut link = candidate.link(context);
    // Groups may have committed in a former primary's topic even if it is empty.
    if candidate.local.is_some_and(|it| it.is_read_only) {
        link.phase = CopyPhase::Adopted;
    }
    for (key, report) in &reports {
        let start = report.leader.log_start;
        let end = report.leader.log_end;
        if end == Offset::ZERO {
            continue;
        }
        link.phase = CopyPhase::Adopted;
        let comparison = Comparison::new(
            context,
            metadata,
            &link,
            *key,
            config.has_compacting_policy(),
        )?;
        let result = comparison.run(Offset::ZERO..end).await?;
        let problem = match result.difference {
            Some((offset, difference)) => format!("at offset {offset}, {difference}"),
            None if result.offsets.end < end => {
                format!("the source lacks its offsets from {}", result.offsets.end)
            }
            // The two logs share no offsets, so nothing shows that they are related. Reject the
            // topic: once linked, its log start would follow the source's, which would delete the
            // local records.
            None if result.offsets.is_empty() && start < end => {
                "the source has deleted all of its offsets".to_owned()
            }
            None if result.offsets.is_empty()
                && comparison.source_offset(Position::LogStart).await? < end =>
            {
                format!("it is empty, and the source has records below its offset {end}")
            }
            None => continue,
        };
        return Err(differs(&format!("partition {}: {problem}", key.index)));
    }
    let updates = vec![topic.link_update(link)];
    host.propose(mirror.command(MirrorChange::SetLinks { updates }))
        .await?;
    // Copy the settings only after linking the topic, which suspends local retention. Any earlier,
    // the source's retention settings could delete local records.
    let image = host.image();
    match image.topic_by_id(id).filter(|it| it.config == topic.config) {
        Some(topic) => {
            update(
                context,
                topic,
                Some(candidate.source.leaders.len() as u32),
                config,
            )
            .await
        }
        None => Ok(()),
    }
}

fn check_partition_count(topic: &Topic, candidate: &Unlinked<'_>) -> Result<(), MirrorError> {
    if topic.partitions.len() > candidate.source.leaders.len() {
        return Err(differs("it has more partitions than the source"));
    }
    Ok(())
}

fn differs(problem: &str) -> MirrorError {
    MirrorError::Mismatch(format!(
        "the local topic cannot be continued ({problem}); `headwater mirror reverse` saves the records of a former primary; once they are saved, delete the topic to copy it again"
    ))
}
