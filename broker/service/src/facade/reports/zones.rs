//! Adds up the brokers' traffic between zones.

use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::ids::BrokerId;
use headwater_proto::internal::v1::traffic_service_client::TrafficServiceClient;
use headwater_proto::internal::v1::{GetZoneTrafficRequest, ZoneTraffic};

use super::Reports;
use crate::peer::traffic_service::LocalTraffic as _;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;

pub struct ZoneReport {
    pub causes: Vec<ZoneTraffic>,
    /// The brokers that did not respond, or whose version does not count this traffic.
    pub missing_brokers: Vec<BrokerId>,
}

impl Reports<'_> {
    /// Returns `None` if no broker has a rack.
    #[boxed]
    pub async fn zones(
        &self,
        principal: &Principal,
        timeout: Duration,
    ) -> Result<Option<ZoneReport>, BrokerError> {
        self.broker
            .authorize(principal, Action::Describe, Resource::Cluster)?;
        if self.broker.image().brokers().all(|it| it.rack.is_empty()) {
            return Ok(None);
        }
        let call = |channel, request| async move {
            TrafficServiceClient::new(channel)
                .get_zone_traffic(request)
                .await
        };
        let remote = self.broker.remote_brokers();
        let responses = remote
            .fan_out(
                remote.other_brokers(),
                timeout,
                GetZoneTrafficRequest {},
                call,
            )
            .await;
        let mut causes = self.broker.zone_traffic();
        for other in responses.succeeded.iter().flat_map(|(_, it)| &it.causes) {
            if let Some(sum) = causes.iter_mut().find(|it| it.cause == other.cause) {
                sum.minute_bytes = sum.minute_bytes.saturating_add(other.minute_bytes);
                sum.hour_bytes = sum.hour_bytes.saturating_add(other.hour_bytes);
                sum.unknown_hour_bytes = sum
                    .unknown_hour_bytes
                    .saturating_add(other.unknown_hour_bytes);
            }
        }
        let missing = responses.failed.iter();
        let missing_brokers = missing.map(|it| BrokerId(it.broker_id as u32)).collect();
        Ok(Some(ZoneReport {
            causes,
            missing_brokers,
        }))
    }
}
