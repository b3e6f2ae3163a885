//! The settings of this or another broker.

use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::Rejected;
use headwater_proto::v1;
use headwater_proto::v1::cluster_service_client::ClusterServiceClient;

use super::Reports;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;

impl Reports<'_> {
    #[boxed]
    pub async fn broker_settings(
        &self,
        principal: &Principal,
        broker: BrokerId,
        timeout: Duration,
    ) -> Result<v1::GetBrokerSettingsResponse, BrokerError> {
        self.broker
            .authorize(principal, Action::DescribeConfigs, Resource::Cluster)?;
        let mut response = v1::GetBrokerSettingsResponse {
            broker_id: broker.0 as i32,
            ..Default::default()
        };
        if broker == self.broker.id() {
            let described = self.broker.settings.described.iter().cloned();
            response
                .settings
                .extend(described.map(|it| v1::BrokerSetting {
                    name: it.name.to_owned(),
                    value: it.value,
                    source: it.source,
                    resolved_value: it.resolved_value,
                }));
            return Ok(response);
        }
        if self.broker.image().broker(broker).is_none() {
            return Err(Rejected::BrokerNotFound { broker }.into());
        }
        let call = |channel, request| async move {
            ClusterServiceClient::new(channel)
                .get_broker_settings(request)
                .await
        };
        let remote = self.broker.remote_brokers();
        let request = v1::GetBrokerSettingsRequest::default();
        let mut responses = remote.fan_out([broker], timeout, request, call).await;
        response.unanswered = responses.failed.pop();
        Ok(responses.succeeded.pop().map_or(response, |(_, it)| it))
    }
}
