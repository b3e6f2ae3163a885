//! Checks that neither the job's group nor the queue would skip a record, if this cluster were
//! promoted now. The source's queue has always finished the same records as its job.

use headwater_core::group::{Request, Response};
use headwater_core::ids::TopicId;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::host::SimHost;
use super::offsets::local_topic;
use super::source::{INPUT, JOB_GROUP, QUEUE};
use crate::cluster::simulation::Simulation;

impl Simulation {
    pub(super) fn inspect_mirrored_readers(&mut self) {
        let runtime = self.mirror_world().runtime.clone();
        let delay_ms = runtime.within(200, 2_000);
        runtime.after(delay_ms, Simulation::inspect_mirrored_readers);
        let topic = local_topic(&self.check.image, INPUT);
        let key = topic.and_then(|it| Some(it.keyed_partitions().next()?.0));
        let (Some(key), Some(id)) = (key, self.random_accepting_machine()) else {
            return;
        };
        // While this cluster is the primary, its own readers are ahead of the source's.
        if self.is_drill_in_control() {
            return;
        }
        self.spawn_mirror_task(id, |host| async move {
            let positions = [
                (JOB_GROUP, group_offset(&host, key).await),
                (QUEUE, queue_start(&host, key).await),
            ];
            host.runtime.after(0, move |simulation| {
                for (reader, position) in positions {
                    simulation.check_position(reader, key, position);
                }
            });
        });
    }

    fn check_position(
        &mut self,
        reader: &str,
        key: PartitionKey,
        position: Option<Offset>,
    ) -> Option<()> {
        let position = position.filter(|_| !self.is_drill_in_control())?;
        let history = self.check.history(key);
        let log_start = history.deletable_end.max(history.highest_log_start);
        let world = self.mirror_world();
        let facts = world.topics.get(&TopicId(key.topic))?;
        let log = *world.source.logs(INPUT, facts.source_id, 0).last()?;
        // Before a failover, this cluster's readers may have processed all records of both sides.
        let shared_end = world.drill.topics.get(INPUT).map(|it| it.promoted_ends[0]);
        let commits = world.source.job_commits.iter().map(|it| it.offset);
        let processed = commits.chain(world.source.job).map(|it| it.input);
        let processed_end = processed.chain(shared_end).fold(log_start, Offset::max);
        let skipped = log.readable(processed_end.min(position)..position).next();
        assert!(
            skipped.is_none(),
            "{reader} resumes at {position} in {key:?}, and skips {skipped:?}"
        );
        self.check.counts.count(match reader {
            QUEUE => "mirrors: queue positions that skip no record",
            _ => "mirrors: group positions that skip no record",
        });
        Some(())
    }
}

async fn group_offset(host: &SimHost, key: PartitionKey) -> Option<Offset> {
    let request = Request::FetchOffsets {
        partitions: Some(vec![key]),
        requires_stable: false,
    };
    match host.request_group(JOB_GROUP, request).await.ok()? {
        Response::Offsets(mut offsets) => Some(offsets.pop()?.1.committed()?.offset),
        _ => None,
    }
}

pub(super) async fn queue_start(host: &SimHost, key: PartitionKey) -> Option<Offset> {
    match host.request_group(QUEUE, Request::Describe).await.ok()? {
        Response::Group(group) => Some(group.queue.iter().find(|it| it.0 == key)?.1.start),
        _ => None,
    }
}
