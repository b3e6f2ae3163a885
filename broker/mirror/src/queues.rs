//! Copies the source's queues: their topics, their settings and the oldest unfinished offset of each
//! partition. The coordinator decides how such an offset combines with local progress.

mod carry;
mod copy;
mod local;
mod promotion;
mod settings;

use std::collections::BTreeMap;

use headwater_core::group::queue::REDRIVE_SUFFIX;
use headwater_core::metadata::Topic;
use headwater_core::names::GroupKey;

pub(crate) use self::carry::{carry, lower_to_ends};
pub(crate) use self::copy::Scope;
pub(crate) use self::local::LocalQueue;
pub(crate) use self::settings::{
    changed_settings, dead_letter_topic, has_dead_letter_topic, has_placeholder_settings,
};
use crate::controller::Context;
use crate::error::MirrorError;
use crate::group_id;
use crate::host::Host;
use crate::limits::{CHECKPOINT_BYTES_MAX, NAMES_PER_REQUEST_MAX};
use crate::links::Linked;
use crate::selection::selects_topic;
use crate::source::{QueueStarts, SourceError, SourceMetadata, SourceQueue};

/// Upper bound on the memory of one entry in a [`SourceQueue`], excluding its strings.
const ENTRY_BYTES: usize = 64;

/// The source's queues that the mirror's group patterns select, by qualified id.
#[derive(Default)]
pub(crate) struct SourceQueues(pub(crate) BTreeMap<String, Result<SourceQueue, SourceError>>);

impl SourceQueues {
    pub(crate) async fn read(context: Context<'_>) -> Result<SourceQueues, MirrorError> {
        let filter = &context.mirror.config.groups;
        let mut queues = BTreeMap::new();
        if filter.include.is_empty() {
            return Ok(SourceQueues(queues));
        }
        let mut ids = context.source.queue_ids().await?;
        ids.retain(|id| group_id::is_selected(filter, id));
        let mut bytes = 0;
        for ids in ids.chunks(NAMES_PER_REQUEST_MAX) {
            let results = context.source.queues(ids).await?;
            let read = results.iter().flatten();
            bytes += read.map(SourceQueue::bytes).sum::<usize>();
            if bytes > CHECKPOINT_BYTES_MAX {
                return Err(MirrorError::Local(format!(
                    "the queues' offsets and settings exceed {CHECKPOINT_BYTES_MAX} bytes; exclude unused queues with --exclude-groups"
                )));
            }
            queues.extend(ids.iter().cloned().zip(results));
        }
        Ok(SourceQueues(queues))
    }
}

impl SourceQueue {
    fn bytes(&self) -> usize {
        let starts = |starts: &QueueStarts| -> usize {
            let topics = starts.iter();
            topics
                .map(|(name, partitions)| name.len() + (1 + partitions.len()) * ENTRY_BYTES)
                .sum()
        };
        let settings = self.settings.iter().flatten();
        let settings = settings.map(|it| ENTRY_BYTES + it.key.len() + it.value.len());
        settings.sum::<usize>()
            + starts(&self.starts)
            + self.redrive_starts.as_ref().map_or(0, starts)
    }
}

/// The source's topics as a checkpoint, a promotion or an inventory sees them.
pub(crate) struct Topics<'a> {
    /// The topics at which the operation is aimed, by their names at the source.
    included: BTreeMap<&'a str, &'a Topic>,
    /// The other topics that the mirror selects and has not promoted.
    others: BTreeMap<&'a str, OtherTopic>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OtherTopic {
    /// The first copy is incomplete, or has not begun.
    NotCopied,
    Checkpointed,
}

impl<'a> Topics<'a> {
    pub(crate) fn new(
        context: Context<'_>,
        metadata: &'a SourceMetadata,
        included: &[Linked<'a>],
    ) -> Topics<'a> {
        let included: BTreeMap<_, _> = included
            .iter()
            .map(|(topic, link)| (link.source_name.as_str(), *topic))
            .collect();
        let image = context.host.image();
        let links: BTreeMap<_, _> = image
            .linked_topics(&context.mirror.name)
            .map(|(_, link)| (link.source_name.as_str(), link))
            .collect();
        let mut others = BTreeMap::new();
        for (name, topic) in &metadata.topics {
            let other = match links.get(name.as_str()) {
                _ if included.contains_key(name.as_str()) => continue,
                Some(link) if link.is_promoted() => continue,
                Some(link) if link.phase.is_checkpointed() => OtherTopic::Checkpointed,
                None if !selects_topic(&context.mirror.config.topics, name, topic) => continue,
                _ => OtherTopic::NotCopied,
            };
            others.insert(name.as_str(), other);
        }
        Topics { included, others }
    }

    pub(crate) fn included(&self, name: &str) -> Option<&'a Topic> {
        self.included.get(name).copied()
    }

    pub(crate) fn other(&self, name: &str) -> Option<OtherTopic> {
        self.others.get(name).copied()
    }

    pub(crate) fn concern(&self, queue: &SourceQueue) -> bool {
        queue.starts.keys().any(|it| self.included(it).is_some())
    }
}

/// Returns the local key of the queue with this qualified id.
pub(crate) fn local_key(host: &dyn Host, id: &str) -> Result<GroupKey, MirrorError> {
    let (namespace, name) = match group_id::split(id) {
        ("", name) => (host.default_namespace(), name),
        qualified => qualified,
    };
    GroupKey::new(namespace, name).map_err(|error| {
        MirrorError::Mismatch(format!("{error}; exclude it with --exclude-groups"))
    })
}

/// Returns the key of the local queue that stores the progress of this queue's redrives.
pub(crate) fn redrive_key(host: &dyn Host, id: &str) -> Option<GroupKey> {
    local_key(host, &format!("{id}{REDRIVE_SUFFIX}")).ok()
}
