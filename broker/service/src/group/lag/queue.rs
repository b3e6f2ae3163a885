//! Samples a queue's backlog and the states of its records.

use std::collections::BTreeMap;

use headwater_core::group::{Rejection, Request};
use headwater_core::groups_topic::Input;
use headwater_core::ids::TopicId;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::Image;

use super::Positions;
use super::logs::Logs;
use crate::group::Groups;
use crate::group::queues::{Statuses, queue_topics, unstarted_partitions};
use crate::runtime::metrics::GroupLag;

pub(super) struct QueueSample {
    pub(super) started: Statuses,
    pub(super) unstarted: Statuses,
    pub(super) has_topics: bool,
}

impl Positions {
    /// If the group is a queue, adds those of its partitions that have no start offset yet.
    pub(super) async fn add_unstarted(
        &mut self,
        coordinators: &Groups,
        image: &Image,
    ) -> Result<(), Rejection> {
        let (Some(queue), key) = (&mut self.queue, &self.key) else {
            return Ok(());
        };
        let call = |request| {
            let group = key.clone();
            let request = Request::Queue(request);
            let input = move |ticket| Input::Request {
                ticket,
                group,
                request,
            };
            coordinators.query_partition(key.partition(GROUPS_TOPIC_PARTITIONS), input)
        };
        let topics = queue_topics(call).await?;
        queue.has_topics = !topics.is_empty();
        queue.unstarted = unstarted_partitions(image, key, &topics, &queue.started, call).await?;
        self.offsets
            .extend(queue.unstarted.iter().map(|(key, it)| (*key, it.start)));
        Ok(())
    }
}

impl QueueSample {
    pub(super) fn topic_lags(&self, logs: &Logs, now_ms: i64) -> BTreeMap<TopicId, GroupLag> {
        let mut lags = BTreeMap::<_, GroupLag>::new();
        for (&key, status) in self.started.iter().chain(&self.unstarted) {
            let lag = lags.entry(TopicId(key.topic)).or_default();
            lag.queue.get_or_insert_default().add(status);
            let Some(log) = logs.offsets(key) else {
                lag.records.unknown_count += 1;
                lag.age_ms.unknown_count += 1;
                continue;
            };
            let oldest = status.start.max(log.start);
            let backlog = status.backlog(log.clone(), |offsets| logs.count(key, offsets));
            if oldest < log.end && backlog > 0 {
                match logs.append_time_ms((key, oldest)) {
                    Some(time_ms) => {
                        let age_ms = now_ms.saturating_sub(time_ms).max(0) as u64;
                        lag.age_ms.known = lag.age_ms.known.max(age_ms);
                    }
                    None => lag.age_ms.unknown_count += 1,
                }
            }
            lag.records.known = lag.records.known.saturating_add(backlog);
        }
        lags
    }
}
