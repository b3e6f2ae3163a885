//! The conditions that the source's queues must meet in a planned promotion.

use headwater_core::ids::Revision;
use headwater_core::metadata::ResetPolicy;

use super::{Scope, SourceQueues, Topics, dead_letter_topic, local_key};
use crate::controller::Context;
use crate::ends::{Leaders, leaders, of_topic};
use crate::error::MirrorError;
use crate::group_id::display_name;
use crate::links::{self, Linked};
use crate::source::SourceQueue;

/// The result of checking the queues of the topics to promote.
#[derive(Default)]
pub(crate) struct QueueChecks {
    pub(crate) blockers: Vec<String>,
    pub(crate) warnings: Vec<String>,
}

impl SourceQueues {
    /// Checks that the queues are at rest. A comparison with an `earlier` read finds the workers
    /// that are neither members nor waiting at the moment, as those that poll over HTTP.
    pub(crate) async fn check(
        &self,
        context: Context<'_>,
        promoted: &[Linked<'_>],
        earlier: Option<&SourceQueues>,
    ) -> Result<QueueChecks, MirrorError> {
        let mut checks = QueueChecks::default();
        if self.0.is_empty() {
            return Ok(checks);
        }
        let Context { host, mirror, .. } = context;
        let metadata = context.source.metadata().await?;
        let topics = Topics::new(context, &metadata, promoted);
        let leaders = leaders(host.reports(&mirror.name, &links::ids(promoted)).await);
        for (id, queue) in &self.0 {
            // The inventory reports a queue that cannot be read.
            let Some(queue) = queue.as_ref().ok().filter(|it| topics.concern(it)) else {
                continue;
            };
            let name = display_name(id);
            let before = earlier.and_then(|it| it.0.get(id)?.as_ref().ok());
            if queue.has_workers || before.is_some_and(|it| it.starts != queue.starts) {
                checks.blockers.push(format!(
                    "queue {name} still has workers at the source; stop them, and wait until their locks and sessions have ended"
                ));
            }
            if let Some(topic) = dead_letter_topic(host, queue)
                && topics.other(&topic).is_some()
            {
                checks.blockers.push(format!(
                    "queue {name} writes its dead letters to topic {topic}; promote that topic with the queue's"
                ));
            }
            if let Ok(key) = local_key(host, id)
                && host.image().group_settings(&key).queue().reset_policy != ResetPolicy::Earliest
                && let Some(partition) = first_unstarted(queue, &topics, &leaders)
            {
                checks.warnings.push(format!(
                    "queue {name} has no start offset in partition {partition} at the source, so it delivers all records of such partitions here; to skip them, reset its offsets at the source"
                ));
            }
        }
        Ok(checks)
    }

    /// Copies the queues for the last time, and returns the blockers. The paused topics must have
    /// all records that the source had after the queues were read.
    pub(crate) async fn copy_last(
        &self,
        context: Context<'_>,
        topics: &[Linked<'_>],
        serial: Revision,
    ) -> Result<Vec<String>, MirrorError> {
        let blockers = self.check(context, topics, None).await?.blockers;
        if self.0.is_empty() || !blockers.is_empty() {
            return Ok(blockers);
        }
        let scope = Scope {
            metadata: &context.source.metadata().await?,
            topics,
            serial,
            is_final: true,
        };
        let problems = self.copy(context, &scope).await.problems;
        Ok(problems.into_iter().map(|it| it.message).collect())
    }
}

/// Returns the first partition that has records, and in which the source's queue has not started.
fn first_unstarted(queue: &SourceQueue, topics: &Topics<'_>, leaders: &Leaders) -> Option<String> {
    queue.starts.iter().find_map(|(name, starts)| {
        let (key, _) = of_topic(leaders, topics.included(name)?.id).find(|(key, it)| {
            !starts.contains_key(&key.index) && it.leader.log_start < it.leader.log_end
        })?;
        Some(format!("{name}/{}", key.index))
    })
}
