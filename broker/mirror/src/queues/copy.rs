//! Writes the source's queues to this cluster, once it has the records that precede their offsets.

use std::collections::BTreeSet;

use futures::{StreamExt as _, stream};
use headwater_core::group::Request;
use headwater_core::group::queue::{self, CopyStarts};
use headwater_core::health::FindingReason;
use headwater_core::ids::{Revision, TopicId};
use headwater_core::metadata::Command;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::settings::placeholder_settings;
use super::{
    LocalQueue, SourceQueues, Topics, changed_settings, dead_letter_topic, has_dead_letter_topic,
    local_key, redrive_key,
};
use crate::controller::Context;
use crate::ends::{Leaders, leaders};
use crate::error::MirrorError;
use crate::group_id::display_name;
use crate::limits::CONCURRENT_COMMITS_MAX;
use crate::links::{self, Linked};
use crate::source::{QueueStarts, SourceMetadata, SourceQueue};
use crate::state::{Notes, Problem};

/// The topics whose records are copied up to the ends that the source had after its queues were
/// read.
pub(crate) struct Scope<'a> {
    pub(crate) metadata: &'a SourceMetadata,
    pub(crate) topics: &'a [Linked<'a>],
    /// See [`CopyStarts::serial`].
    pub(crate) serial: Revision,
    /// Whether this is a promotion's copy. It also writes unchanged offsets, so that no delayed
    /// checkpoint can replace them.
    pub(crate) is_final: bool,
}

struct Writer<'a> {
    context: Context<'a>,
    scope: &'a Scope<'a>,
    topics: Topics<'a>,
    topic_ids: BTreeSet<TopicId>,
    leaders: Leaders,
}

type Starts = Vec<(PartitionKey, Offset)>;

impl SourceQueues {
    /// A failed read is only a problem, so that it does not stop the checkpoint of the groups.
    pub(crate) async fn checkpoint(
        read: Result<SourceQueues, MirrorError>,
        context: Context<'_>,
        scope: &Scope<'_>,
    ) -> Notes {
        match read {
            Ok(queues) => queues.copy(context, scope).await,
            Err(error) => {
                let message = format!("cannot copy queues: {error}");
                let mut notes = Notes::default();
                notes
                    .problems
                    .push(Problem::new(FindingReason::MirrorStalled, message));
                notes
            }
        }
    }

    /// Copies the queues that read one of the topics. A queue that fails does not affect another.
    pub(super) async fn copy(&self, context: Context<'_>, scope: &Scope<'_>) -> Notes {
        let mut notes = Notes::default();
        if self.0.is_empty() {
            return notes;
        }
        let ids = links::ids(scope.topics);
        let writer = &Writer {
            context,
            scope,
            topics: Topics::new(context, scope.metadata, scope.topics),
            leaders: leaders(context.host.reports(&context.mirror.name, &ids).await),
            topic_ids: ids.into_iter().collect(),
        };
        let mut copies = Vec::new();
        for (id, queue) in &self.0 {
            let name = display_name(id);
            let note = queue.as_ref().ok().and_then(|it| writer.note(it));
            notes
                .ignored
                .extend(note.map(|it| format!("queue {name}: {it}")));
            copies.push(async move {
                let result = match queue {
                    Ok(queue) if !writer.topics.concern(queue) => Ok(()),
                    Ok(queue) => writer.copy(id, queue).await,
                    Err(error) => Err(error.clone().into()),
                };
                result.map_err(|error| format!("cannot copy queue {name}: {error}"))
            });
        }
        let mut results = stream::iter(copies).buffered(CONCURRENT_COMMITS_MAX);
        while let Some(result) = results.next().await {
            let problem = |message| Problem::new(FindingReason::MirrorStalled, message);
            notes.problems.extend(result.err().map(problem));
        }
        notes
    }
}

impl Writer<'_> {
    /// Describes the part of a queue that the mirror's patterns leave out.
    fn note(&self, queue: &SourceQueue) -> Option<String> {
        if queue.starts.is_empty() {
            return Some("it reads no topic that the mirror's login may describe".to_owned());
        }
        let filter = &self.context.mirror.config.topics;
        let name = queue.starts.keys().find(|it| !filter.matches(it))?;
        Some(format!("its topic {name} is not mirrored"))
    }

    async fn copy(&self, id: &str, queue: &SourceQueue) -> Result<(), MirrorError> {
        let Context { host, mirror, .. } = self.context;
        let key = local_key(host, id)?;
        let local = LocalQueue::read(host, &key).await?;
        // Copy the settings first, so that a new queue never runs with Kafka's defaults, which
        // discard failed records. Copy the offsets even if that fails: a missing queue would be
        // created by its first Kafka client, at the log's end.
        let settings = self.copy_settings(&key, queue).await;
        if settings.is_err()
            && local.0.is_empty()
            && let Some(alter) = placeholder_settings(host, &key)
        {
            host.propose(Command::AlterGroupSettings(alter)).await?;
        }
        let mut starts = self.starts(&queue.starts)?;
        // The source counts a failed record as finished once its dead letter is written. So the
        // queue may advance only if the dead letters are copied too. Without the settings, their
        // topic is unknown.
        let dead_letters = dead_letter_topic(host, queue);
        if queue.settings.is_err() || dead_letters.is_some_and(|it| self.may_lack_letters(&it)) {
            for (partition, start) in &mut starts {
                let log_start = self.leaders.get(partition).map(|it| it.leader.log_start);
                let copied = local.copied(*partition, mirror.id);
                let kept = copied.or(local.start(*partition)).or(log_start);
                *start = kept.unwrap_or_default().min(*start);
            }
        }
        self.remove_topics(&key, &local, &starts).await?;
        self.write(&key, &local, starts).await?;
        settings?;
        self.copy_redrive_progress(id, queue).await
    }

    /// A topic that the source does not list may be hidden from the mirror's login. Creating it here
    /// declares that its letters are not needed.
    fn may_lack_letters(&self, topic: &str) -> bool {
        let is_listed = self.scope.metadata.topics.contains_key(topic);
        self.topics.other(topic).is_some()
            || !(is_listed || has_dead_letter_topic(self.context.host, topic))
    }

    async fn copy_settings(&self, key: &GroupKey, queue: &SourceQueue) -> Result<(), MirrorError> {
        let host = self.context.host;
        let settings = queue.settings.as_ref().map_err(Clone::clone)?;
        match changed_settings(host, key, settings)? {
            Some(alter) => host.propose(Command::AlterGroupSettings(alter)).await,
            None => Ok(()),
        }
    }

    /// A redrive appends to the queue's topics before it stores its progress. So the progress must
    /// wait for all of those topics. Progress that the source lacks is removed, because it would
    /// skip dead letters: the source's queue was recreated, or a failover has lost the redrive.
    async fn copy_redrive_progress(
        &self,
        id: &str,
        queue: &SourceQueue,
    ) -> Result<(), MirrorError> {
        let host = self.context.host;
        let starts = self.starts(queue.redrive_starts.as_ref().map_err(Clone::clone)?)?;
        // A queue whose name is too long for the suffix cannot be redriven.
        let key = redrive_key(host, id).filter(|_| dead_letter_topic(host, queue).is_some());
        let Some(key) = key else {
            return Ok(());
        };
        let local = LocalQueue::read(host, &key).await?;
        let kept: BTreeSet<_> = starts.iter().map(|(it, _)| TopicId(it.topic)).collect();
        let topics = local.0.keys().map(|it| TopicId(it.topic));
        let removed = topics.filter(|it| self.topic_ids.contains(it) && !kept.contains(it));
        let removed: BTreeSet<_> = removed.collect();
        local.remove_topics(host, &key, &removed).await?;
        let mut names = queue.starts.keys();
        if names.any(|it| self.topics.other(it).is_some()) {
            return Ok(());
        }
        self.write(&key, &local, starts).await
    }

    /// Returns a start offset for each partition of the included topics. Where the source has none,
    /// it is the log start. Kafka stores a start offset only with the first acknowledgement, so its
    /// workers may have received any record of such a partition.
    fn starts(&self, source: &QueueStarts) -> Result<Starts, MirrorError> {
        let mut starts = Vec::new();
        for (name, offsets) in source {
            let Some(topic) = self.topics.included(name) else {
                continue;
            };
            for (key, _) in topic.keyed_partitions() {
                let Some(log) = self.leaders.get(&key).map(|it| it.leader) else {
                    let message = format!("partition {name}/{} has no leader here", key.index);
                    return Err(MirrorError::Local(message));
                };
                // A reset can put a start offset beyond the log's end.
                let start = offsets.get(&key.index).copied().unwrap_or(log.log_start);
                starts.push((key, start.min(log.last_stable_offset)));
            }
        }
        Ok(starts)
    }

    /// Removes the topics that the mirror has added to the queue, and that the source's queue no
    /// longer reads.
    async fn remove_topics(
        &self,
        key: &GroupKey,
        local: &LocalQueue,
        starts: &Starts,
    ) -> Result<(), MirrorError> {
        let Context { host, mirror, .. } = self.context;
        let topic = |partition: &PartitionKey| TopicId(partition.topic);
        let kept: BTreeSet<_> = starts.iter().map(|(it, _)| topic(it)).collect();
        let copied = local
            .0
            .keys()
            .filter(|it| local.copied(**it, mirror.id).is_some());
        let removed: BTreeSet<_> = copied
            .map(topic)
            .filter(|it| self.topic_ids.contains(it) && !kept.contains(it))
            .collect();
        local.remove_topics(host, key, &removed).await
    }

    async fn write(
        &self,
        key: &GroupKey,
        local: &LocalQueue,
        mut starts: Starts,
    ) -> Result<(), MirrorError> {
        let Context { host, mirror, .. } = self.context;
        let is_copied = |local: &LocalQueue, (partition, start): &(PartitionKey, Offset)| {
            local.copied(*partition, mirror.id) == Some(*start)
        };
        starts.retain(|it| self.scope.is_final || !is_copied(local, it));
        if starts.is_empty() {
            return Ok(());
        }
        let request = queue::Request::CopyStarts(CopyStarts {
            mirror: mirror.id,
            serial: self.scope.serial,
            starts: starts.clone(),
        });
        host.call_queue(key, Request::Queue(request)).await?;
        if self.scope.is_final {
            let written = LocalQueue::read(host, key).await?;
            if !starts.iter().all(|it| is_copied(&written, it)) {
                let message = "the copy has not taken the last offsets; repeat the promotion, or delete the copy to have it made again";
                return Err(MirrorError::Local(message.to_owned()));
            }
        }
        Ok(())
    }
}
