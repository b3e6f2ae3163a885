//! Deletes a replaced topic once its successor has caught up with the source.
//!
//! Groups store their positions by topic id. A checkpoint has by then given the successor
//! the positions that the source knows. All others are carried over first: without a position, a
//! group could start at the end, and skip records. Queues have moved with the replacement itself.

use std::collections::BTreeSet;

use headwater_core::ids::{PartitionIdx, Revision, TopicId};
use headwater_core::metadata::{DeleteTopic, MirrorChange, Replacement};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::controller::Context;
use crate::error::MirrorError;
use crate::host::{Host, MirroredOffset};
use crate::offsets::local::{self, LocalGroups};
use crate::state::Notes;

/// Precedes every checkpoint, so the source's position replaces a carried one if it appears later.
const CARRIED_SERIAL: Revision = Revision(0);

/// A replaced topic whose successor has caught up.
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
    let mut topics = Vec::new();
    for (successor, link) in image.linked_topics(&mirror.name) {
        if let Some(replaced) = image.predecessor(successor)
            && let Some(replacement) = replaced.replacement.as_deref()
            && successor.has_caught_up()
        {
            topics.push(Retiring {
                id: replaced.id,
                replacement,
                source_name: &link.source_name,
            });
        }
    }
    if topics.is_empty() {
        return Ok(notes);
    }
    let ids = topics
        .iter()
        .flat_map(|it| [it.id, it.replacement.successor]);
    let groups = local::read(host, &BTreeSet::from_iter(ids), |_| true).await?;
    for topic in &topics {
        let retire = async {
            topic.carry_groups(host, &groups).await?;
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

impl Retiring<'_> {
    fn partitions(&self) -> impl Iterator<Item = PartitionPair> {
        let ends = (0..).map(PartitionIdx).zip(&self.replacement.shared_ends);
        ends.map(|(index, end)| PartitionPair {
            replaced: self.id.partition(index),
            successor: self.replacement.successor.partition(index),
            shared_end: *end,
        })
    }

    async fn carry_groups(&self, host: &dyn Host, groups: &LocalGroups) -> Result<(), MirrorError> {
        for (key, group) in groups {
            let missing = self.partitions();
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
            let accepted = host.commit_offsets(&id, CARRIED_SERIAL, &offsets).await?;
            if accepted.contains(&false) {
                return Err(MirrorError::Local(format!(
                    "group {key} has members here, so it cannot get its offsets from before the reversal; stop them"
                )));
            }
        }
        Ok(())
    }
}
