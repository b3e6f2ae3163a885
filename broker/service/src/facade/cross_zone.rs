//! Counts the bytes that this broker exchanges with clients in other availability zones.

use headwater_core::ids::BrokerId;

use super::Broker;
use crate::runtime::auth::Principal;
use crate::runtime::metrics::{TrafficCause, rack_of};

impl Broker {
    /// Counts the bytes of a produce request. Call it when the request arrives, because a request
    /// that is later rejected has crossed the network too.
    pub fn observe_received(&self, principal: &Principal, bytes: usize) {
        self.observe_client(TrafficCause::Produce, principal, bytes);
    }

    /// Counts a fetch response. A fetch that another broker has forwarded is skipped, because that
    /// broker counts it.
    pub(super) fn observe_sent(&self, principal: &Principal, bytes: usize) {
        if bytes > 0 && !principal.is_broker() {
            self.observe_client(TrafficCause::Fetch, principal, bytes);
        }
    }

    pub(super) fn observe_forwarded(&self, leader: BrokerId, bytes: usize) {
        let image = self.image();
        let racks = [self.id(), leader].map(|id| rack_of(&image, id));
        self.metrics
            .cross_zone
            .observe(TrafficCause::Forwarding, racks, bytes);
    }

    fn observe_client(&self, cause: TrafficCause, principal: &Principal, bytes: usize) {
        let image = self.image();
        let racks = [
            rack_of(&image, self.id()),
            principal.rack().unwrap_or_default(),
        ];
        self.metrics.cross_zone.observe(cause, racks, bytes);
    }
}
