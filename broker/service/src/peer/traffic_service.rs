//! `TrafficService`. Each broker knows only the traffic that it has counted.

use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::traffic_service_server::TrafficService;
use tonic::{Request, Response, Status};

/// This broker's measurements of the traffic between zones.
pub trait LocalTraffic: Send + Sync {
    fn zone_traffic(&self) -> Vec<v1::ZoneTraffic>;
}

pub struct TrafficServer(pub Arc<dyn LocalTraffic>);

#[boxed]
impl TrafficService for TrafficServer {
    async fn get_zone_traffic(
        &self,
        _: Request<v1::GetZoneTrafficRequest>,
    ) -> Result<Response<v1::GetZoneTrafficResponse>, Status> {
        let causes = self.0.zone_traffic();
        Ok(Response::new(v1::GetZoneTrafficResponse { causes }))
    }
}
