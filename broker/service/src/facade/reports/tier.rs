//! Merges the tier status of all brokers. Each reports on the partitions that it leads.

use std::collections::HashMap;
use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::ids::BrokerId;
use headwater_proto::v1;
use headwater_proto::v1::tier_service_client::TierServiceClient;
use headwater_record::Offset;

use super::Reports;
use crate::facade::PartitionTier;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::REPORT_BYTES_MAX;

impl Reports<'_> {
    #[boxed]
    pub async fn tier_status(
        &self,
        principal: &Principal,
        topics: &[String],
        timeout: Duration,
    ) -> Result<v1::GetTierStatusResponse, BrokerError> {
        let local = self.local_tier_status(principal, topics, timeout);
        if principal.is_direct() {
            return local.await;
        }
        let image = self.broker.image();
        let visible = self.broker.tier_topics(&image, principal, topics)?;
        // Send fully qualified topic names, because other brokers may have a different default
        // namespace.
        let names = visible.iter().filter(|_| !topics.is_empty());
        let request = v1::GetTierStatusRequest {
            topics: names.map(|topic| topic.name.to_string()).collect(),
        };
        let call = |channel, request| async move {
            let client = TierServiceClient::new(channel);
            let mut client = client.max_decoding_message_size(REPORT_BYTES_MAX);
            client.get_tier_status(request).await
        };
        let others = self.broker.remote_brokers().fan_out(
            self.broker.remote_brokers().other_brokers(),
            timeout,
            request,
            call,
        );
        let (local, mut responses) = tokio::join!(local, others);
        let id = self.broker.id();
        responses.succeeded.insert(0, (id, local?));
        let (mut tier, mut reported) = (None, HashMap::new());
        for (broker, response) in responses.succeeded {
            tier = tier.into_iter().chain(response.tier).reduce(merge);
            let key = |it: &v1::PartitionTierStatus| (broker, it.topic.clone(), it.partition);
            reported.extend(response.partitions.into_iter().map(|it| (key(&it), it)));
        }
        let mut partitions = Vec::new();
        for topic in visible {
            let tiering = tier.is_some() && self.broker.effective_config(topic).tiering;
            for (index, partition) in (0..).zip(&topic.partitions) {
                let report_of =
                    |leader: BrokerId| reported.remove(&(leader, topic.name.to_string(), index));
                let unreported = || v1::PartitionTierStatus {
                    topic: topic.name.to_string(),
                    partition: index,
                    tiering,
                    unreported: true,
                    ..Default::default()
                };
                partitions.push(
                    partition
                        .leader
                        .and_then(report_of)
                        .unwrap_or_else(unreported),
                );
            }
        }
        if let Some(tier) = &mut tier {
            tier.tiered_bytes = partitions.iter().map(|it| it.tiered_bytes).sum();
        }
        Ok(v1::GetTierStatusResponse {
            tier,
            partitions,
            unanswered: responses.failed,
        })
    }

    async fn local_tier_status(
        self,
        principal: &Principal,
        topics: &[String],
        timeout: Duration,
    ) -> Result<v1::GetTierStatusResponse, BrokerError> {
        let status = self.broker.tier_status(principal, topics, timeout).await?;
        let wall_ms = self.broker.wall_ms();
        let partitions: Vec<_> = status
            .iter()
            .map(|it| partition_to_wire(it, wall_ms))
            .collect();
        Ok(v1::GetTierStatusResponse {
            tier: self.tier_info(&partitions),
            partitions,
            unanswered: Vec::new(),
        })
    }

    fn tier_info(self, partitions: &[v1::PartitionTierStatus]) -> Option<v1::TierInfo> {
        let tier = self.broker.tier().ok()?;
        let state = tier.state.status();
        let stopped = match (&state.fenced_by, state.superseded, &state.unusable_reason) {
            (Some(adopting_cluster), _, _) => Some(format!(
                "cluster {adopting_cluster} has adopted the objects"
            )),
            (_, true, _) => Some("another process has taken over the objects".to_owned()),
            (_, _, unusable) => unusable.clone(),
        };
        let own_id = self.broker.id();
        let stopped = stopped.map(|cause| format!("broker {own_id} uploads nothing: {cause}"));
        let (last_error, last_error_time_ms) = state.last_error.unzip();
        // Also compute the backlog from the partitions, because the uploader's count can be out of
        // date and is no longer updated once uploads have stopped.
        let backlog_bytes = partitions.iter().map(|it| it.backlog_bytes).sum();
        Some(v1::TierInfo {
            url: tier.url.clone(),
            reachable: state.failing_since_ms.is_none(),
            last_error: last_error.unwrap_or_default(),
            last_error_time_ms,
            last_success_time_ms: state.last_success_ms,
            upload_backlog_bytes: (state.backlog_bytes as i64).max(backlog_bytes),
            tiered_bytes: partitions.iter().map(|it| it.tiered_bytes).sum(),
            garbage_objects: state.garbage_objects as i64,
            uploads_stopped: stopped.unwrap_or_default(),
        })
    }
}

/// Merges the tier status of two brokers. Counts are summed; reachability and the last error come
/// from the less healthy broker.
fn merge(first: v1::TierInfo, second: v1::TierInfo) -> v1::TierInfo {
    let last_success_time_ms = first.last_success_time_ms.max(second.last_success_time_ms);
    let stopped: Vec<_> = [&first.uploads_stopped, &second.uploads_stopped]
        .map(String::as_str)
        .into_iter()
        .filter(|it| !it.is_empty())
        .collect();
    let uploads_stopped = stopped.join("; ");
    let upload_backlog_bytes = first.upload_backlog_bytes + second.upload_backlog_bytes;
    let garbage_objects = first.garbage_objects + second.garbage_objects;
    let worse = std::cmp::max_by_key(second, first, |it| (!it.reachable, it.last_error_time_ms));
    v1::TierInfo {
        last_success_time_ms: if worse.reachable {
            last_success_time_ms
        } else {
            worse.last_success_time_ms
        },
        uploads_stopped,
        upload_backlog_bytes,
        garbage_objects,
        ..worse
    }
}

fn partition_to_wire(status: &PartitionTier, wall_ms: i64) -> v1::PartitionTierStatus {
    let view = &status.view;
    let end = status
        .head
        .map_or(Offset::ZERO, |head| head.end)
        .max(view.log_start);
    let backlog = view
        .sealed
        .iter()
        .filter(|segment| status.tiering && segment.end_offset > end);
    let oldest_ms = backlog
        .clone()
        .next()
        .and_then(|segment| segment.latest_append_ms);
    let (tiered_bytes, tiered_segments) = status.tiered_size.unwrap_or_default();
    v1::PartitionTierStatus {
        topic: status.topic.clone(),
        partition: status.partition as i32,
        tiering: status.tiering,
        log_start_offset: view.log_start.to_i64(),
        local_start_offset: status.local_start.to_i64(),
        tier_start_offset: status
            .head
            .map(|head| head.start.max(view.log_start).to_i64()),
        tier_end_offset: status
            .head
            .map(|head| head.end.max(view.log_start).to_i64()),
        high_watermark: status.high_watermark.to_i64(),
        local_bytes: status.local_bytes as i64,
        tiered_bytes: tiered_bytes as i64,
        tiered_segments: tiered_segments as i64,
        uploading_segments: status.uploading_count as i32,
        backlog_segments: backlog.clone().count() as i32,
        backlog_bytes: backlog.map(|segment| segment.size_bytes as i64).sum(),
        backlog_age_ms: oldest_ms.map(|ms| wall_ms.saturating_sub(ms).max(0)),
        last_error: status.error.clone().unwrap_or_default(),
        unreported: false,
        tiered_size_unknown: status.tiered_size.is_none(),
    }
}
