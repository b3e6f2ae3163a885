//! Collects the state of a topic's partitions from their leaders.

use std::collections::BTreeSet;
use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::metadata::Topic;
use headwater_proto::v1;
use headwater_proto::v1::topic_service_client::TopicServiceClient;

use super::Reports;
use crate::runtime::limits::REPORT_BYTES_MAX;

impl Reports<'_> {
    /// Fills in the partitions that other brokers lead. Returns the leaders that did not respond.
    #[boxed]
    pub async fn query_leaders(
        &self,
        topic: &Topic,
        timeout: Duration,
        partitions: &mut [v1::Partition],
    ) -> Vec<v1::UnansweredBroker> {
        let own_id = Some(self.broker.id());
        let leaders = topic.partitions.iter().map(|partition| partition.leader);
        let others: BTreeSet<_> = leaders
            .filter(|leader| *leader != own_id)
            .flatten()
            .collect();
        let request = v1::ListPartitionsRequest {
            topic: topic.name.to_string(),
        };
        let call = |channel, request| async move {
            let client = TopicServiceClient::new(channel);
            let mut client = client.max_decoding_message_size(REPORT_BYTES_MAX);
            client.list_partitions(request).await
        };
        let responses = self
            .broker
            .remote_brokers()
            .fan_out(others, timeout, request, call)
            .await;
        for (broker, response) in responses.succeeded {
            for reported in response.partitions {
                let index = usize::try_from(reported.partition).unwrap_or(usize::MAX);
                // Ignore reports from a former leader that does not yet know that it has been
                // replaced.
                if let Some(current) = partitions.get_mut(index)
                    && reported.leader == broker.0 as i32
                    && reported.leader_epoch >= current.leader_epoch
                {
                    *current = reported;
                }
            }
        }
        responses.failed
    }
}
