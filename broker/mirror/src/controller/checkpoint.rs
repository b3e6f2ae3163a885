//! A checkpoint copies the groups' committed offsets from the source. It first waits until the
//! mirror has copied all records that the source had when those offsets were committed.
//!
//! Clamping each offset to its own partition's end is not enough. A job's input offset could be
//! copied before the output that the job wrote to another partition, and a failover would then lose
//! that output.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::health::FindingReason;
use headwater_core::ids::TopicId;
use headwater_core::metadata::MirrorChange;
use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::Context;
use crate::ends::{Leaders, Offsets, leaders, of_topic, source_offsets};
use crate::error::MirrorError;
use crate::host::MirroredOffset;
use crate::inventory::{Item, Subject, groups};
use crate::limits::{
    CHECKPOINT_IDLE_MS_MAX, CHECKPOINT_RECORD_INTERVAL_MS, OFFSET_REFRESH_MS, POLL_INTERVAL_MS,
};
use crate::links::{self, Linked};
use crate::offsets::GroupOffsets;
use crate::queues::{Scope, SourceQueues};
use crate::source::Position;
use crate::state::{Duty, Notes, Problem, SharedState};

#[derive(Default)]
pub(super) struct Checkpoints {
    /// For each partition whose history is still being copied, the source's end offset when the
    /// partition was first seen. This first copy is complete once it reaches that offset.
    first_ends: Offsets,
    /// The offsets that the last checkpoint committed, by group. Unchanged ones are not committed
    /// again.
    committed: BTreeMap<String, Vec<MirroredOffset>>,
    /// Monotonic time at which all offsets are committed again, changed or not.
    refresh_at_ms: u64,
}

impl Checkpoints {
    pub(super) async fn run(
        &mut self,
        context: Context<'_>,
        state: &SharedState,
    ) -> Result<Notes, MirrorError> {
        let Context {
            host,
            source,
            mirror,
        } = context;
        let image = host.image();
        let started = host.now();
        let linked = image.linked_topics(&mirror.name);
        let mut topics: Vec<_> = linked
            .filter(|(topic, _)| links::mirroring(topic, mirror).is_some())
            .collect();
        if topics.is_empty() {
            return Ok(Notes::default());
        }
        let mut offsets = GroupOffsets::read(source, mirror, &topics, false).await?;
        let queues = SourceQueues::read(context).await;
        // Read the metadata after the offsets, so that it lists every partition to which the
        // groups' jobs wrote before they committed.
        let metadata = source.metadata().await?;
        topics.retain(|(_, link)| metadata.topic(&link.source_name, link.source_id).is_ok());
        let mut ends = source_offsets(source, &metadata, &topics, Position::HighWatermark).await?;
        let included = self.without_first_copies(context, &topics, &ends).await;
        ends.retain(|key, _| included.contains(&TopicId(key.topic)));
        offsets.groups.retain(|_, offsets| {
            offsets.retain(|it| ends.contains_key(&it.partition));
            !offsets.is_empty()
        });
        let included: Vec<_> = included.into_iter().collect();
        if included.is_empty() || !wait_for_records(context, state, &included, &ends).await? {
            return Ok(Notes::default());
        }
        topics.retain(|(topic, _)| included.binary_search(&topic.id).is_ok());
        let scope = Scope {
            metadata: &metadata,
            topics: &topics,
            serial: image.revision(),
            is_final: false,
        };
        let mut queue_notes = SourceQueues::checkpoint(queues, context, &scope).await;
        let mut committed = std::mem::take(&mut self.committed);
        if self.refresh_at_ms <= started.monotonic_ms {
            self.refresh_at_ms = started.monotonic_ms + OFFSET_REFRESH_MS;
            committed.clear();
        }
        let has_changed =
            |group: &str, offsets: &[_]| committed.get(group).is_none_or(|it| it != offsets);
        let refused = offsets.commit(host, image.revision(), has_changed).await;
        self.committed = std::mem::take(&mut offsets.groups);
        if offsets.errors.is_empty() {
            state.lock().checkpoint_time_ms = Some(started.wall_ms);
            record(context, &included, started.wall_ms).await?;
        }
        let mut notes = groups::explain_refusals(context, &topics, &refused).await?;
        notes.problems.append(&mut queue_notes.problems);
        notes.ignored.append(&mut queue_notes.ignored);
        let mut errors = offsets.error_messages();
        let doubt = offsets.doubt;
        errors.extend(doubt.map(|it| Item::unknown(Subject::AllGroups, it).to_string()));
        let stalled = |it| Problem::new(FindingReason::MirrorStalled, it);
        notes.problems.extend(errors.into_iter().map(stalled));
        Ok(notes)
    }

    /// Returns the topics that this checkpoint includes. It leaves out each topic whose existing
    /// records are still being copied for the first time. Waiting for such a topic would delay the
    /// offsets of all other topics.
    async fn without_first_copies(
        &mut self,
        context: Context<'_>,
        topics: &[Linked<'_>],
        ends: &Offsets,
    ) -> BTreeSet<TopicId> {
        let (known, new): (Vec<_>, Vec<_>) = topics
            .iter()
            .copied()
            .partition(|(_, link)| link.phase.is_checkpointed());
        let mut included = BTreeSet::from_iter(links::ids(&known));
        let new = links::ids(&new);
        let earlier = std::mem::take(&mut self.first_ends);
        if new.is_empty() {
            return included;
        }
        let leaders = leaders(context.host.reports(&context.mirror.name, &new).await);
        for topic in new {
            // The first copy is complete once it reaches the end offset that the source had when
            // the partition was first seen. Keep that earlier end as the goal, unless the source's
            // end is now lower because of a truncation.
            let first_ends = of_topic(ends, topic)
                .map(|(key, end)| (*key, *earlier.get(key).unwrap_or(end).min(end)));
            self.first_ends.extend(first_ends);
            if of_topic(&self.first_ends, topic).all(|(key, end)| has_reached(&leaders, key, *end))
            {
                included.insert(topic);
            }
        }
        included
    }
}

/// Whether the copy has the source's records up to `end`. The result is `false` until the copy's
/// last record has been compared with the source (the overlap check), because the copy may have
/// different records at these offsets.
fn has_reached(leaders: &Leaders, key: &PartitionKey, end: Offset) -> bool {
    leaders.get(key).is_some_and(|it| {
        planted::substitute(Bug::MirrorTrustsOffsets, it.progress.is_copying, true)
            && it.leader.last_stable_offset >= end
    })
}

/// Waits until the copies have reached `ends`. Returns `false` if a topic has stopped mirroring
/// meanwhile, so that the checkpoint must start again.
async fn wait_for_records(
    Context { host, mirror, .. }: Context<'_>,
    state: &SharedState,
    topics: &[TopicId],
    ends: &Offsets,
) -> Result<bool, MirrorError> {
    let started_ms = host.now().monotonic_ms;
    loop {
        let leaders = leaders(host.reports(&mirror.name, topics).await);
        let image = host.image();
        let now_ms = host.now().monotonic_ms;
        let link = |id: TopicId| links::mirroring(image.topic_by_id(id)?, mirror);
        if topics.iter().any(|id| link(*id).is_none()) {
            return Ok(false);
        }
        let behind = ends
            .iter()
            .find(|(key, end)| !has_reached(&leaders, key, **end));
        let Some((key, end)) = planted::substitute(Bug::MirrorClampsOffsets, behind, None) else {
            return Ok(true);
        };
        let name = link(TopicId(key.topic)).map_or("", |it| &it.source_name);
        let waited_ms = now_ms - started_ms;
        let is_approaching = leaders
            .get(key)
            .is_some_and(|it| it.progress.is_copying && it.progress.source_end >= Some(*end));
        if waited_ms >= CHECKPOINT_IDLE_MS_MAX && !is_approaching {
            return Err(MirrorError::Local(format!(
                "they wait for partition {name}/{}, which is not being copied",
                key.index
            )));
        }
        if waited_ms >= host.timers().checkpoint_wait_ms_max {
            let message = format!(
                "partition {name}/{} has not reached offset {end} for {} s; the copy lags, or the source has an open transaction",
                key.index,
                waited_ms / 1_000
            );
            state
                .lock()
                .record(Duty::Checkpoint, Err(MirrorError::Local(message)), now_ms);
        }
        host.sleep(waited_ms.clamp(POLL_INTERVAL_MS, CHECKPOINT_IDLE_MS_MAX))
            .await;
    }
}

/// Stores the time of a completed checkpoint in the metadata. To keep metadata changes rare, it
/// replaces a stored time only if that time is old enough.
async fn record(
    Context { host, mirror, .. }: Context<'_>,
    topics: &[TopicId],
    time_ms: i64,
) -> Result<(), MirrorError> {
    let now_ms = host.now().wall_ms;
    links::edit(host, mirror, topics, |topic, link| {
        link.phase = link.phase.after_checkpoint();
        let is_old = |retention_ms| time_ms.abs_diff(link.complete_time_ms) > retention_ms / 4;
        // `complete_time_ms` is the time up to which the copy has all of the source's tombstones.
        // If the mirror fell behind for too long, the source may have removed a tombstone before it
        // was copied, and catching up does not bring it back. Keep the old time for such a topic,
        // so that `needs_verification` still requires a full comparison with the source.
        if links::delete_retention_ms(topic).is_some_and(is_old)
            && !links::needs_verification((topic, link), now_ms)
        {
            link.complete_time_ms = time_ms;
        }
    })
    .await?;
    let recorded_ms = host.image().mirror(&mirror.name)?.checkpoint_time_ms;
    if recorded_ms.is_none_or(|it| it.abs_diff(time_ms) >= CHECKPOINT_RECORD_INTERVAL_MS) {
        host.propose(mirror.command(MirrorChange::RecordCheckpoint(time_ms)))
            .await?;
    }
    Ok(())
}
