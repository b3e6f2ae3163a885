//! Accounts for the selected queues of this cluster that the source does not show.

use std::collections::BTreeMap;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use headwater_core::group::GroupKind;
use headwater_core::ids::TopicId;
use headwater_core::metadata::GAPS_LEVEL;
use headwater_core::names::GroupKey;

use crate::controller::Context;
use crate::error::MirrorError;
use crate::group_id::{display_name, is_selected};
use crate::inventory::groups::{complete_list, exclusion, shell_word};
use crate::inventory::{Item, Subject};
use crate::limits::CONCURRENT_COMMITS_MAX;
use crate::links::Linked;
use crate::offsets::local::id_of;
use crate::queues::{LocalQueue, SourceQueues, has_placeholder_settings};

pub(super) struct Copies<'a> {
    context: Context<'a>,
    /// The names at the source of the compared topics.
    names: BTreeMap<TopicId, &'a str>,
    /// The selected queues by their qualified ids.
    keys: BTreeMap<String, GroupKey>,
}

/// A local queue that reads a compared topic.
struct Positions {
    id: String,
    key: GroupKey,
    /// Whether this mirror has copied one of its start offsets.
    is_copy: bool,
    text: String,
}

impl<'a> Copies<'a> {
    pub(super) async fn list(
        context: Context<'a>,
        topics: &[Linked<'a>],
    ) -> Result<Copies<'a>, MirrorError> {
        let Context { host, mirror, .. } = context;
        let mut keys = BTreeMap::new();
        // Below this level, no queue is copied.
        if host.image().feature_level() >= GAPS_LEVEL {
            let groups = host.local_groups().await?.into_iter();
            let queues = groups.filter(|it| it.kind == GroupKind::Queue);
            keys.extend(queues.map(|it| (id_of(host, &it.key), it.key)));
            keys.retain(|id, _| is_selected(&mirror.config.groups, id));
        }
        let names = topics
            .iter()
            .map(|&(topic, link)| (topic.id, link.source_name.as_str()));
        Ok(Copies {
            context,
            names: names.collect(),
            keys,
        })
    }

    /// A copy that has lost its source is different: a client that creates the queue again would
    /// continue at the old position. This cluster's own queues are only named.
    pub(super) async fn missing_in(
        mut self,
        source: &SourceQueues,
    ) -> Result<Vec<Item>, MirrorError> {
        self.keys.retain(|id, _| !source.0.contains_key(id));
        let mut items = Vec::new();
        let mut own = Vec::new();
        for queue in self.read().await? {
            if !queue.is_copy {
                own.push(queue.id);
                continue;
            }
            let detail = format!(
                "was deleted at the source, or the mirror's login may not describe it; here it resumes {}. To drop it, run `headwater queue delete {} --yes`. To keep it, {}",
                queue.text,
                shell_word(queue.key.as_str()),
                exclusion(self.context.mirror, &queue.id)
            );
            items.push(Item::different(queue.subject(), detail));
        }
        if !own.is_empty() {
            items.push(complete_list(Subject::AllQueues, &own));
        }
        Ok(items)
    }

    pub(super) async fn last_known(self) -> Result<Vec<Item>, MirrorError> {
        let item = |queue: &Positions| {
            let mut detail = format!("is unknown at the source; here it resumes {}", queue.text);
            if has_placeholder_settings(self.context.host, &queue.key) {
                detail += &format!(
                    ". Its settings were never copied, so it keeps no order, and its failed records wait; set them with `headwater queue edit {} --dead-letter-topic TOPIC --order ORDER`",
                    shell_word(queue.key.as_str())
                );
            }
            Item::unknown(queue.subject(), detail)
        };
        Ok(self.read().await?.iter().map(item).collect())
    }

    async fn read(&self) -> Result<Vec<Positions>, MirrorError> {
        let mut reads = Vec::new();
        for (id, key) in &self.keys {
            reads.push(self.positions(id, key));
        }
        let reads = stream::iter(reads).buffered(CONCURRENT_COMMITS_MAX);
        let queues: Vec<_> = reads.try_collect().await?;
        Ok(queues.into_iter().flatten().collect())
    }

    async fn positions(&self, id: &str, key: &GroupKey) -> Result<Option<Positions>, MirrorError> {
        let Context { host, mirror, .. } = self.context;
        let queue = LocalQueue::read(host, key).await?;
        let mut is_copy = false;
        let mut starts = Vec::new();
        for (partition, start) in queue.starts() {
            if let Some(name) = self.names.get(&TopicId(partition.topic)) {
                is_copy |= queue.copied(partition, mirror.id).is_some();
                starts.push(format!("{name}/{} at {start}", partition.index));
            }
        }
        Ok((!starts.is_empty()).then(|| Positions {
            id: id.to_owned(),
            key: key.clone(),
            is_copy,
            text: starts.join(", "),
        }))
    }
}

impl Positions {
    fn subject(&self) -> Subject {
        let id = display_name(&self.id).to_owned();
        Subject::Queue { id }
    }
}
