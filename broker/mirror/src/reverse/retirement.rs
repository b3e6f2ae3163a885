//! Deletes a replaced topic once its successor has caught up with the source.
//!
//! Groups store their positions by topic id. A checkpoint has by then given the successor
//! the positions that the source knows. All others are carried over first: without a position, a
//! group could start at the end, and skip records. Queues have moved with the replacement itself.

use std::collections::BTreeSet;

use headwater_core::ids::{PartitionIdx, Revision, TopicId};
use headwater_core::metadata::{DeleteTopic, Image, MirrorChange, Replacement};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::controller::Context;
use crate::ends::{Leaders, Offsets};
use crate::error::MirrorError;
use crate::host::{Host, MirroredOffset};
use crate::links::Linked;
use crate::offsets::local::{self, LocalGroups};
use crate::queues;
use crate::state::Notes;

/// Precedes every checkpoint, so the source's position replaces a carried one if it appears later.
const CARRIED_SERIAL: Revision = Revision(0);

/// A replaced topic whose groups move to its successor.
struct Retiring<'a> {
    id: TopicId,
    replacement: &'a Replacement,
    source_name: &'a str,
}

/// One partition of a replaced topic, and of its successor.
struct PartitionPair {
    replaced: PartitionKey,
    successor: PartitionKey,
    /// From here on, the successor has other records, which no local reader has seen.
    shared_end: Offset,
}

pub(crate) async fn run(Context { host, mirror, .. }: Context<'_>) -> Result<Notes, MirrorError> {
    let image = host.image();
    let mut notes = Notes::default();
    let linked = image.linked_topics(&mirror.name);
    let caught_up = linked.filter(|(topic, _)| topic.has_caught_up());
    let topics = Vec::from_iter(caught_up.filter_map(|it| Retiring::of(&image, it)));
    let groups = read_groups(host, &topics).await?;
    for topic in &topics {
        let retire = async {
            let errors = topic.carry_groups(host, &groups, &Leaders::new()).await;
            errors.into_iter().next().map_or(Ok(()), Err)?;
            if image.is_cleanup_paused() {
                return Ok(());
            }
            let delete = DeleteTopic {
                id: topic.id,
                tiered: host.has_tier(),
            };
            host.propose(mirror.command(MirrorChange::DeleteReplaced(delete)))
                .await
        };
        if let Err(error) = retire.await {
            notes.add_topic_error(topic.source_name, &error);
        }
    }
    Ok(notes)
}

/// Carries the groups' positions to stopped topics that are about to be promoted, whether or not
/// they have caught up. Returns a message for each failure.
pub(crate) async fn carry_before_promotion(
    host: &dyn Host,
    image: &Image,
    topics: &[Linked<'_>],
    leaders: &Leaders,
) -> Vec<String> {
    let topics = Vec::from_iter(topics.iter().filter_map(|it| Retiring::of(image, *it)));
    let groups = match read_groups(host, &topics).await {
        Ok(groups) => groups,
        Err(error) => {
            return vec![format!(
                "the groups' offsets from before the reversal cannot be read: {error}"
            )];
        }
    };
    let mut messages = Vec::new();
    let pairs = topics.iter().flat_map(|it| it.partitions(leaders));
    let ends =
        pairs.filter_map(|it| Some((it.successor, leaders.get(&it.successor)?.leader.log_end)));
    let ends: Offsets = ends.collect();
    if !ends.is_empty()
        && let Err(error) = queues::lower_to_ends(host, &ends).await
    {
        messages.push(format!(
            "the queues' offsets from before the reversal cannot be lowered to the topics' ends: {error}"
        ));
    }
    for topic in &topics {
        for error in topic.carry_groups(host, &groups, leaders).await {
            messages.push(format!("topic {}: {error}", topic.source_name));
        }
    }
    messages
}

async fn read_groups(host: &dyn Host, topics: &[Retiring<'_>]) -> Result<LocalGroups, MirrorError> {
    if topics.is_empty() {
        return Ok(LocalGroups::new());
    }
    let ids = topics
        .iter()
        .flat_map(|it| [it.id, it.replacement.successor]);
    local::read(host, &BTreeSet::from_iter(ids), |_| true).await
}

impl<'a> Retiring<'a> {
    fn of(image: &'a Image, (successor, link): Linked<'a>) -> Option<Retiring<'a>> {
        let replaced = image.predecessor(successor)?;
        Some(Retiring {
            id: replaced.id,
            replacement: replaced.replacement.as_deref()?,
            source_name: &link.source_name,
        })
    }

    /// A successor that `leaders` reports may end before the offsets that both clusters had.
    fn partitions(&self, leaders: &Leaders) -> impl Iterator<Item = PartitionPair> {
        let ends = (0..).map(PartitionIdx).zip(&self.replacement.shared_ends);
        ends.map(|(index, end)| {
            let successor = self.replacement.successor.partition(index);
            let log_end = leaders.get(&successor).map(|it| it.leader.log_end);
            PartitionPair {
                replaced: self.id.partition(index),
                successor,
                shared_end: log_end.map_or(*end, |it| it.min(*end)),
            }
        })
    }

    /// Returns an error for each group that could not get its offsets.
    async fn carry_groups(
        &self,
        host: &dyn Host,
        groups: &LocalGroups,
        leaders: &Leaders,
    ) -> Vec<MirrorError> {
        let mut errors = Vec::new();
        for (key, group) in groups {
            let missing = self.partitions(leaders);
            let missing = missing.filter(|it| !group.offsets.contains_key(&it.successor));
            let offsets = missing.filter_map(|it| {
                Some(MirroredOffset {
                    partition: it.successor,
                    offset: group.offsets.get(&it.replaced)?.offset.min(it.shared_end),
                    metadata: String::new(),
                    replaces_own: false,
                })
            });
            let offsets = Vec::from_iter(offsets);
            if offsets.is_empty() {
                continue;
            }
            let id = local::id_of(host, key);
            let cause = match host.commit_offsets(&id, CARRIED_SERIAL, &offsets).await {
                Ok(accepted) if !accepted.contains(&false) => continue,
                Ok(_) => "it has members here; stop them".to_owned(),
                Err(error) => error.to_string(),
            };
            errors.push(MirrorError::Local(format!(
                "group {key} cannot get its offsets from before the reversal: {cause}"
            )));
        }
        errors
    }
}
