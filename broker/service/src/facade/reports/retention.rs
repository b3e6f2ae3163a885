//! Previews a change of retention: the topic's leaders work out which records the new limits would
//! delete, without deleting them.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::{StreamExt as _, stream};
use headwater_boxed::boxed;
use headwater_core::metadata::Topic;
use headwater_proto::v1;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use headwater_tier::{RetainJob, Retention};

use super::Reports;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;

/// Maximum number of checks that run at once. Each may load a manifest and a page from the tier.
const CONCURRENT_CHECKS_MAX: usize = 16;

impl Reports<'_> {
    #[boxed]
    pub async fn preview_retention(
        &self,
        principal: &Principal,
        mut request: v1::PreviewRetentionRequest,
        timeout: Duration,
    ) -> Result<v1::PreviewRetentionResponse, BrokerError> {
        let topic = self.broker.get_topic(principal, &request.topic)?;
        request.topic = topic.name.to_string();
        let limit = |value: Option<i64>| u64::try_from(value?).ok();
        let retention = Retention {
            ms: limit(request.retention_ms),
            bytes: limit(request.retention_bytes),
        };
        let local = stream::iter(0..topic.partitions.len())
            .map(|index| self.preview_partition(&topic, index, retention))
            .buffer_unordered(CONCURRENT_CHECKS_MAX)
            .take_until(tokio::time::sleep(timeout))
            .collect::<Vec<_>>();
        let others: BTreeSet<_> = topic
            .partitions
            .iter()
            .filter_map(|partition| partition.leader)
            .filter(|leader| *leader != self.broker.id() && !principal.is_direct())
            .collect();
        let call = |channel, request| async move {
            TopicServiceClient::new(channel)
                .preview_retention(request)
                .await
        };
        let remote = self
            .broker
            .remote_brokers()
            .fan_out(others, timeout, request, call);
        let (local, remote) = tokio::join!(local, remote);
        let remote = remote
            .succeeded
            .into_iter()
            .flat_map(|(_, it)| it.partitions);
        let mut partitions: Vec<_> = local.into_iter().flatten().chain(remote).collect();
        partitions.sort_by_key(|it| it.partition);
        // Two brokers may report a partition while its leader changes.
        partitions.dedup_by_key(|it| it.partition);
        Ok(v1::PreviewRetentionResponse { partitions })
    }

    /// Previews one partition. Returns `None` if this broker does not serve the partition, or
    /// cannot read its manifest (the list of its segments in the tier).
    async fn preview_partition(
        self,
        topic: &Topic,
        index: usize,
        retention: Retention,
    ) -> Option<v1::PartitionRetention> {
        let partition = self.broker.partition_of(topic, index as i32).ok()?;
        let log = partition.handle.tier_view().await?;
        let high_watermark = partition.bounds().ok()?.high_watermark;
        let latest_append_ms = log.view.latest_append_ms(high_watermark);
        let job = RetainJob {
            key: partition.handle.key,
            head: topic.partitions[index].tier,
            log_start: log.view.log_start(),
            local_start: log.local_start,
            sealed: log.sealed,
            active_bytes: log.remaining_bytes,
            latest_append_ms,
            high_watermark,
            retention,
            now: self.broker.now(),
        };
        let start = if job.now.is_expired(latest_append_ms, retention.ms) {
            // Even the newest record has expired. Retention would roll the active segment and
            // delete it too.
            Some(high_watermark)
        } else if job.head.is_some() {
            let tier = self.broker.tier().ok()?;
            tier.tier.retain(&job).await.ok()?
        } else {
            job.retain_local()
        };
        Some(v1::PartitionRetention {
            partition: index as i32,
            log_start_offset: job.log_start.to_i64(),
            retained_start_offset: start.unwrap_or_default().max(job.log_start).to_i64(),
            high_watermark: high_watermark.to_i64(),
        })
    }
}
