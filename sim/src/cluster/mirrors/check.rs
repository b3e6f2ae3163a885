//! Compares the committed batches of mirrored topics with the source's committed records.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use headwater_core::ids::{Revision, TopicId};
use headwater_core::metadata::{LinkState, LinkUpdate, Retention};
use headwater_log::PartitionKey;
use headwater_record::{Batch, Offset, Record, StoredRecord};

use super::source::SourceLog;
use crate::cluster::check::{History, records_of};
use crate::cluster::faults::Fault;
use crate::cluster::simulation::Simulation;

/// What the checks remember about a mirrored topic. It is kept after the topic is unlinked from its
/// source, and after a disaster.
#[derive(Default)]
pub(super) struct TopicFacts {
    pub(super) source_name: String,
    pub(super) source_id: Option<TopicId>,
    /// The number of times that the source topic had been truncated or recreated when the copy
    /// began. A higher count later means that the copy may have diverged.
    former_count: usize,
    /// The topic that this one has replaced in a reversal.
    pub(super) predecessor: Option<TopicId>,
    was_writable: bool,
    /// Whether the topic was linked to its source again, by an adoption or a restore, after it had
    /// been writable.
    is_linked_again: bool,
    pub(super) was_adopted: bool,
    /// The metadata revision from which each checkpoint must include this topic. A checkpoint is
    /// the mirror's periodic copy of the source's group offsets.
    pub(super) checkpointed_since: Option<Revision>,
    promoted_ends: Vec<Offset>,
    pub(super) has_missed_tombstone: bool,
}

impl Simulation {
    pub(in crate::cluster) fn observe_mirror_metadata(&mut self) {
        let (image, Some(world)) = (self.check.image.clone(), &mut self.mirrors) else {
            return;
        };
        for topic in image.topics() {
            if let Some(replacement) = &topic.replacement
                && let Some((name, _)) = world.drill.topics.iter().find(|it| it.1.id == topic.id)
            {
                let successor = world.topics.entry(replacement.successor).or_default();
                (*name).clone_into(&mut successor.source_name);
                successor.source_id = world.source.topics[*name].id;
                successor.predecessor = Some(topic.id);
            }
            let is_new = !world.topics.contains_key(&topic.id);
            let first_link = world.proposed_links.get(&topic.id).filter(|_| is_new);
            if let Some(link) = topic.link.as_deref().or(first_link) {
                let name = &link.source_name;
                let source = &world.source;
                // The link may refer to an earlier source topic of this name, if the source
                // recreated the topic after the mirror had planned its command.
                let is_current = link.source_id == source.topics[name].id
                    && topic.partitions.len() <= source.topics[name].logs.len();
                let facts = world.topics.entry(topic.id).or_insert_with(|| TopicFacts {
                    source_name: name.clone(),
                    former_count: if is_current {
                        source.former_count(name)
                    } else {
                        0
                    },
                    ..TopicFacts::default()
                });
                facts.source_id = link.source_id;
                facts.was_adopted |= link.phase.is_adopted();
                if link.state == LinkState::Mirroring {
                    world.offsets.on_mirroring(topic.id);
                }
                match &link.state {
                    LinkState::Promoted { ends } => facts.promoted_ends.clone_from(ends),
                    _ => facts.is_linked_again = facts.was_writable,
                }
            }
            if let Some(facts) = world.topics.get_mut(&topic.id) {
                facts.was_writable |= !topic.is_read_only;
                let is_covered = topic.link.as_ref().is_some_and(|it| {
                    it.state == LinkState::Mirroring && it.phase.is_checkpointed()
                });
                facts.checkpointed_since =
                    is_covered.then(|| facts.checkpointed_since.unwrap_or(image.revision()));
            }
        }
        if self.tier.is_none() {
            for key in self.check.user_partitions() {
                self.allow_local_retention(key);
            }
        }
    }

    /// Whether the copy may differ from the source. It may if the source has lost records since the
    /// copy began, or if the copy has been writable for clients.
    pub(super) fn may_have_diverged(&mut self, topic: TopicId) -> bool {
        let world = self.mirror_world();
        let facts = &world.topics[&topic];
        facts.was_writable || world.source.former_count(&facts.source_name) > facts.former_count
    }

    /// Compares a mirrored partition's committed batches from offset `from` on with the source's
    /// records.
    pub(in crate::cluster) fn check_mirrored_history(
        &mut self,
        key: PartitionKey,
        from: Offset,
    ) -> Option<()> {
        self.mirrors.as_ref()?.topics.get(&TopicId(key.topic))?;
        let inherited_start = self.inherited_start(key);
        let world = self.mirrors.as_mut()?;
        let facts = world.topics.get_mut(&TopicId(key.topic))?;
        let logs = world
            .source
            .logs(&facts.source_name, facts.source_id, key.index);
        let is_compacted = world.source.topics[&facts.source_name]
            .delete_retention_ms
            .is_some();
        let history = &*self.check.history(key);
        let mut events = Vec::new();
        for (&offset, batch) in history.batches.range(from..) {
            let header = batch.header();
            // After a loss of records, a topic that is no longer mirrored skips a range of offsets
            // (a gap), even while it is read-only. This batch fills such a gap. The topic's offsets
            // no longer match the source's, so treat the topic as if a client had written to it.
            if !history.is_mirrored(batch) && history.gaps.is_filled_by(batch) {
                facts.was_writable = true;
                continue;
            }
            if !history.is_mirrored(batch) {
                let end = facts
                    .promoted_ends
                    .get(key.index as usize)
                    .copied()
                    .unwrap_or_default();
                assert!(
                    facts.was_writable && (end <= offset || history.may_have_lost()),
                    "a client's batch or marker takes the source's offset {offset} in {key:?}"
                );
                events.push("mirrors: clients' batches after a promotion");
                continue;
            }
            let previous = history.batches.range(..offset).next_back();
            assert!(
                facts.is_linked_again || previous.is_none_or(|it| history.is_mirrored(it.1)),
                "the mirrored batch at {offset} follows a client's in {key:?}"
            );
            assert_eq!(
                header.producer, None,
                "the producer of the mirrored {offset} in {key:?}"
            );
            let offsets = offset..header.end_offset();
            if header.is_filler() && offsets.end <= inherited_start {
                continue;
            }
            let records = records_of(batch);
            let mut origins = logs
                .iter()
                .filter(|log| is_copy(log, offsets.clone(), &records))
                .peekable();
            assert!(
                origins.peek().is_some(),
                "{key:?} has other records at {offsets:?} than the source has committed: {records:?}"
            );
            let log = origins.rfind(|log| continues(log, history, offset, is_compacted));
            let log = log.unwrap_or_else(|| {
                panic!("{key:?} continues at {offset}, although the source has diverged")
            });
            let mut skipped = log
                .committed
                .range(offsets)
                .filter(|(at, _)| records.iter().all(|it| it.offset != **at));
            facts.has_missed_tombstone |= is_compacted && skipped.any(|(_, it)| it.value.is_none());
            events.push(label(batch));
        }
        events
            .into_iter()
            .for_each(|it| self.check.counts.count(it));
        Some(())
    }

    pub(super) fn allow_mirrored_start(&mut self, key: PartitionKey, start: Offset) {
        let inherited_start = self.inherited_start(key);
        let world = self.mirror_world();
        let facts = &world.topics[&TopicId(key.topic)];
        let logs = world
            .source
            .logs(&facts.source_name, facts.source_id, key.index);
        assert!(
            start <= inherited_start || logs.iter().any(|log| start <= log.start),
            "the mirror deletes {key:?} up to {start}, which the source keeps"
        );
        let history = self.check.history(key);
        history.deletable_end = history.deletable_end.max(start);
        self.check.counts.count("mirrors: moves of the log start");
    }

    /// A planned promotion makes a topic writable by updating the topic's link to its source. This
    /// checks such an update. The source has not changed since the promotion began, so the copy
    /// must match it.
    pub(super) fn check_planned_promotion(&mut self, update: &LinkUpdate) -> Option<()> {
        let LinkState::Promoted { ends } = &update.link.state else {
            return None;
        };
        let image = self.check.image.clone();
        let name = &update.link.source_name;
        let topic = image
            .topic_by_id(update.topic)
            .filter(|it| it.revision == update.expected_revision)?;
        let source = self.mirror_world().source.topics[name].clone();
        assert_eq!(
            update.link.source_id, source.id,
            "the source of the promoted {name}"
        );
        assert_eq!(
            *ends,
            Vec::from_iter(source.logs.iter().map(|it| it.end)),
            "the promoted ends of {name}"
        );
        let retention =
            u64::try_from(source.retention_ms).map_or(Retention::Unbounded, Retention::Bounded);
        assert_eq!(
            topic.config.retention_ms,
            Some(retention),
            "the retention of the promoted {name}"
        );
        let is_exempt =
            self.may_have_diverged(topic.id) || self.scenario.faults.contains(&Fault::ClockJump);
        for ((key, _), log) in topic.keyed_partitions().zip(&source.logs) {
            let history = self.check.history(key);
            if history.may_have_lost() {
                continue;
            }
            assert_eq!(
                history.end, log.end,
                "the committed end of the promoted {key:?}"
            );
            let start = log.start.max(history.deletable_end).min(log.end);
            let records: Vec<_> = history
                .batches
                .values()
                .flat_map(records_of)
                .filter(|it| it.offset >= start)
                .collect();
            let copied = table(records.iter().map(|it| (it.offset, &it.record)));
            assert!(
                is_exempt || copied == table(log.readable(start..log.end)),
                "the promoted {key:?} has another table than its source"
            );
        }
        self.expect_final_offset(topic.id);
        self.check
            .counts
            .count("mirrors: planned promotions that equal the source");
        Some(())
    }
}

/// Whether `records` are a correct copy of the source's `log` at `offsets`. Each record must be
/// committed in `log`, and `records` must include every record that a consumer can still read from
/// `log` at those offsets.
fn is_copy(log: &SourceLog, offsets: Range<Offset>, records: &[StoredRecord]) -> bool {
    offsets.end <= log.last_stable_offset()
        && records
            .iter()
            .all(|it| log.committed.get(&it.offset) == Some(&it.record))
        && log
            .readable(offsets)
            .all(|(offset, _)| records.iter().any(|it| it.offset == offset))
}

/// Whether the copy (`history`) may continue from the source's `log` at `end`. The source must have
/// the copy's last record, and no other record between that one and `end`. Offsets that either side
/// may have deleted are not compared. In a compacted topic, a record may also exist on only one
/// side.
fn continues(log: &SourceLog, history: &History, end: Offset, is_compacted: bool) -> bool {
    let earlier = history
        .batches
        .range(..end)
        .rev()
        .filter(|it| !history.is_hidden(*it.0));
    let last = earlier.map(|it| it.1).find_map(|it| records_of(it).pop());
    let Some(last) = last.filter(|it| it.offset >= log.start.max(history.deletable_end)) else {
        return true;
    };
    if is_compacted {
        let mut same_offset = log.readable(last.offset..last.offset.plus(1));
        return history.may_have_lost() || same_offset.all(|it| *it.1 == last.record);
    }
    is_copy(log, last.offset..end, &[last])
}

/// Replays `records` as a table. Returns the offset of the latest value of each key that is not
/// deleted.
fn table<'a>(
    records: impl Iterator<Item = (Offset, &'a Record)>,
) -> BTreeMap<Option<Bytes>, Offset> {
    let mut table = BTreeMap::new();
    for (offset, record) in records {
        match record.value {
            Some(_) => table.insert(record.key.clone(), offset),
            None => table.remove(&record.key),
        };
    }
    table
}

fn label(batch: &Batch) -> &'static str {
    match batch.header() {
        header if header.is_filler() => "mirrors: fillers",
        header if header.has_gaps() => "mirrors: filtered batches",
        _ => "mirrors: whole batches",
    }
}
