//! Compares one group's offsets on both sides, and words the result.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use headwater_core::group::limits::METADATA_BYTES_MAX;
use headwater_core::group::{ChangedSide, CommittedOffset};
use headwater_core::ids::TopicId;
use headwater_core::metadata::{GAPS_LEVEL, LinkState, Mirror};
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::{Lag, subject};
use crate::group_id;
use crate::host::{Host, MirroredOffset};
use crate::inventory::Item;
use crate::links::Linked;
use crate::offsets::local::{self, LocalGroup};

pub(super) struct Comparison<'a> {
    host: &'a dyn Host,
    mirror: &'a Mirror,
    topics: BTreeMap<TopicId, Linked<'a>>,
    lag: Lag,
    stores_baselines: bool,
}

/// The reason for which an offset does not count as copied, the most serious first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    Conflict,
    /// A forced promotion has ended the baselines, so the side that has changed is unknown.
    Promoted,
    Queue,
    Members,
    LongMetadata,
    Deleted,
    Lag,
}

struct Difference {
    partition: PartitionKey,
    local: Option<Offset>,
    source: Option<Offset>,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(
        host: &'a dyn Host,
        mirror: &'a Mirror,
        topics: &[Linked<'a>],
        lag: Lag,
    ) -> Comparison<'a> {
        let unpromoted = topics.iter().filter(|(_, link)| !link.is_promoted());
        Comparison {
            host,
            mirror,
            topics: unpromoted.map(|it| (it.0.id, *it)).collect(),
            lag,
            stores_baselines: host.image().feature_level() >= GAPS_LEVEL,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.topics.is_empty() || self.mirror.config.groups.include.is_empty()
    }

    pub(super) fn topics(&self) -> Vec<Linked<'a>> {
        self.topics.values().copied().collect()
    }

    pub(super) fn topic_ids(&self) -> BTreeSet<TopicId> {
        self.topics.keys().copied().collect()
    }

    pub(super) fn has_conflict(&self, group: &LocalGroup, source: &[MirroredOffset]) -> bool {
        source
            .iter()
            .any(|it| self.changed_side(group, it) == ChangedSide::Both)
    }

    /// `source` is sorted by partition, and has all offsets of the group in the compared topics.
    pub(super) fn item(&self, id: &str, group: &LocalGroup, source: &[MirroredOffset]) -> Item {
        let Some(key) = local::key_of(self.host, id) else {
            let detail = format!(
                "has an id that is invalid here; {}",
                exclusion(self.mirror, id)
            );
            return Item::different(subject(id), detail);
        };
        let mut differences: BTreeMap<Cause, Vec<Difference>> = BTreeMap::new();
        for offset in source {
            if let Some(cause) = self.cause(group, offset) {
                differences.entry(cause).or_default().push(Difference {
                    partition: offset.partition,
                    local: group.offsets.get(&offset.partition).map(|it| it.offset),
                    source: Some(offset.offset),
                });
            }
        }
        let source_topics = BTreeSet::from_iter(source.iter().map(|it| it.partition.topic));
        for (partition, local) in &group.offsets {
            let position = source.binary_search_by_key(partition, |it| it.partition);
            // If the source's group reads this topic, an offset from before the mirror belongs to
            // an earlier life of the group, and would skip records.
            let is_outdated = self.stores_baselines
                && local.baseline.is_none()
                && local.offset > Offset::ZERO
                && source_topics.contains(&partition.topic);
            if position.is_err() && (is_from_source(local) || is_outdated) {
                let deleted = differences.entry(Cause::Deleted).or_default();
                deleted.push(Difference {
                    partition: *partition,
                    local: Some(local.offset),
                    source: None,
                });
            }
        }
        if differences.is_empty() {
            return Item::copied(subject(id));
        }
        let sentences: Vec<_> = differences
            .iter()
            .map(|(cause, differences)| self.explain(id, &key, *cause, differences))
            .collect();
        Item::different(subject(id), sentences.join(". It also "))
    }

    /// Describes a local group whose offsets at the source are unknown. Returns `None` if it has no
    /// offset in the compared topics.
    pub(super) fn last_known(&self, id: &str, group: &LocalGroup) -> Option<Item> {
        let describe = |(partition, committed): (&PartitionKey, &CommittedOffset)| {
            let origin = if is_from_source(committed) {
                "copied"
            } else {
                "committed here"
            };
            let name = self.name(*partition);
            format!("{name} at {} ({origin})", committed.offset)
        };
        let offsets: Vec<_> = group.offsets.iter().map(describe).collect();
        let detail = format!(
            "is unknown at the source; here it resumes {}",
            offsets.join(", ")
        );
        (!offsets.is_empty()).then(|| Item::unknown(subject(id), detail))
    }

    fn changed_side(&self, group: &LocalGroup, source: &MirroredOffset) -> ChangedSide {
        let stored = group.offsets.get(&source.partition);
        ChangedSide::of(stored, source, self.stores_baselines)
    }

    fn cause(&self, group: &LocalGroup, source: &MirroredOffset) -> Option<Cause> {
        match self.changed_side(group, source) {
            ChangedSide::Neither | ChangedSide::Local => None,
            ChangedSide::Both if self.is_promoted(source.partition) => Some(Cause::Promoted),
            ChangedSide::Both => Some(Cause::Conflict),
            ChangedSide::Source if group.is_queue => Some(Cause::Queue),
            ChangedSide::Source if group.has_members => Some(Cause::Members),
            ChangedSide::Source if source.metadata.len() > METADATA_BYTES_MAX => {
                Some(Cause::LongMetadata)
            }
            ChangedSide::Source => (!self.may_lag(group, source.partition)).then_some(Cause::Lag),
        }
    }

    fn is_promoted(&self, partition: PartitionKey) -> bool {
        let image = self.host.image();
        let topic = image.topic_by_id(TopicId(partition.topic));
        topic.is_some_and(|it| it.unpromoted_link().is_none())
    }

    fn may_lag(&self, group: &LocalGroup, partition: PartitionKey) -> bool {
        let topic = self.topics.get(&TopicId(partition.topic));
        let is_running = !self.mirror.is_paused
            && topic.is_some_and(|(_, link)| link.state == LinkState::Mirroring);
        match self.lag {
            Lag::Checkpoint => {
                let stored = group.offsets.get(&partition);
                is_running && stored.is_some_and(CommittedOffset::is_copy)
            }
            Lag::Any => true,
            Lag::None => false,
        }
    }

    fn explain(&self, id: &str, key: &GroupKey, cause: Cause, all: &[Difference]) -> String {
        let offsets: Vec<_> = all.iter().map(|it| self.both_offsets(it)).collect();
        let offsets = offsets.join("; ");
        let exclusion = exclusion(self.mirror, id);
        let group = shell_word(key.as_str());
        match cause {
            Cause::Conflict => {
                let change = if self.stores_baselines {
                    "has committed on both sides"
                } else {
                    "has committed here, and below feature level 14 it is unknown whether it has at the source too"
                };
                let reset = all
                    .first()
                    .map_or_else(String::new, |it| self.reset(&group, it));
                let others = if all.len() > 1 {
                    ", and likewise for the other partitions"
                } else {
                    ""
                };
                format!(
                    "{change} ({offsets}). To take the source's offset, stop the group here and run `{reset}`{others}. To keep this cluster's, {exclusion}"
                )
            }
            Cause::Promoted => format!("keeps the offsets that it has committed here ({offsets})"),
            Cause::Queue => format!(
                "is a queue here ({offsets}); run `headwater queue delete {group}`, or {exclusion}"
            ),
            Cause::Members => format!(
                "has members here, so its newer offsets cannot be copied ({offsets}); stop them, or {exclusion}"
            ),
            Cause::LongMetadata => format!(
                "has more than {METADATA_BYTES_MAX} bytes of metadata in a commit ({offsets}); commit again at the source, or {exclusion}"
            ),
            Cause::Deleted => format!(
                "has offsets that were deleted or have expired at the source ({offsets}). To drop them, run `headwater group delete {group} --yes`. To keep them, {exclusion}"
            ),
            Cause::Lag => format!("has offsets that are not copied ({offsets})"),
        }
    }

    fn both_offsets(&self, difference: &Difference) -> String {
        let text = |offset: Option<Offset>| offset.map_or("none".to_owned(), |it| it.to_string());
        format!(
            "{}: {} here, {} at the source",
            self.name(difference.partition),
            text(difference.local),
            text(difference.source)
        )
    }

    fn name(&self, partition: PartitionKey) -> String {
        let topic = self.topics.get(&TopicId(partition.topic));
        let name = topic.map_or("", |(_, link)| &link.source_name);
        format!("{name}/{}", partition.index)
    }

    fn reset(&self, group: &str, difference: &Difference) -> String {
        let topic = self.topics.get(&TopicId(difference.partition.topic));
        format!(
            "headwater group reset {group} --topic {} --partition {} --to {} --yes",
            topic.map_or_else(String::new, |(topic, _)| topic.name.to_string()),
            difference.partition.index,
            difference.source.unwrap_or_default()
        )
    }
}

/// The flag replaces the list of excluded groups, so the command repeats the present ones.
pub(crate) fn exclusion(mirror: &Mirror, id: &str) -> String {
    // The flag splits its value at commas. A wildcard matches one instead.
    let name = group_id::display_name(id).replace(',', "*");
    let mut excluded = mirror.config.groups.exclude.clone();
    excluded.push(name);
    format!(
        "exclude it with `headwater mirror edit {} --exclude-groups={}`",
        mirror.name,
        shell_word(&excluded.join(","))
    )
}

/// Whether the source is known to have had this offset. A reversal and a restore store offsets with
/// the lowest serial, also for groups that the source has never had.
pub(super) fn is_from_source(committed: &CommittedOffset) -> bool {
    committed.is_copy() && committed.checkpoint != Some(NonZeroU64::MIN)
}

/// Quotes text for a POSIX shell, if it needs that. The source's clients choose the groups' names.
pub(crate) fn shell_word(text: &str) -> String {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "._-/,".contains(it);
    if text.chars().all(is_plain) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::shell_word;

    #[test]
    fn a_name_stays_one_word_of_a_command() {
        assert_eq!(shell_word("default/billing"), "default/billing");
        assert_eq!(shell_word("tmp-*,a b"), "'tmp-*,a b'");
        assert_eq!(shell_word("it's"), r"'it'\''s'");
    }
}
