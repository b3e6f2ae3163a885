//! Serves consumers from a follower in their rack. [`headwater_core::nearest`] decides.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Image, Topic};
use headwater_core::nearest;
use headwater_core::produce::nearest_broker;
use headwater_log::PartitionKey;

use super::{Broker, Route, key_of};
use crate::runtime::auth::{Action, Principal};
use crate::runtime::error::BrokerError;
use crate::storage::partition::read::PartitionRef;

/// Returns the follower from which a client in `rack` should read. A client behind one address
/// cannot choose its broker.
pub fn nearest_follower(
    image: &Image,
    principal: &Principal,
    key: PartitionKey,
    rack: &str,
) -> Option<BrokerId> {
    nearest::follower(image, image.partition(key)?, rack).filter(|_| principal.is_direct())
}

impl Broker {
    /// Returns the address of a broker in the client's rack. A client of the external listener gets
    /// none, because it cannot reach other brokers.
    pub fn nearest_address(&self, principal: &Principal) -> Option<String> {
        let rack = principal.rack().filter(|_| !principal.is_external())?;
        // Use the time to choose among the rack's brokers, which spreads the clients over them.
        let nearest = nearest_broker(&self.image(), self.id(), rack, self.now().monotonic_ms)?;
        Some(self.client_address(nearest))
    }

    /// Whether this broker and the client both have a rack, and those differ.
    pub(super) fn is_in_other_rack(&self, principal: &Principal) -> bool {
        let image = self.image();
        let own = image.broker(self.id()).map_or("", |it| &it.rack);
        !own.is_empty() && principal.rack().is_some_and(|rack| rack != own)
    }

    /// Like [`Broker::route_for`], for a fetch at an offset by a client in `rack`, which may be
    /// empty.
    pub fn read_route_for(
        &self,
        principal: &Principal,
        topic: &Topic,
        partition: i32,
        rack: &str,
    ) -> Result<Route, BrokerError> {
        let follower = || {
            let key = key_of(topic, partition).ok()?;
            let partition = self.partition_by_key(key)?;
            self.admit_follower_read(&partition, rack)
                .then(|| PartitionRef {
                    follower_rack: Some(rack.into()),
                    ..partition
                })
        };
        match self.route_for(principal, topic, partition) {
            Err(error @ BrokerError::NotLeader { .. }) => follower().map(Route::Local).ok_or(error),
            route => route,
        }
    }

    /// Like [`Broker::read_route_for`], and authorises the read.
    pub fn authorized_read_route(
        &self,
        principal: &Principal,
        topic: &str,
        partition: i32,
        rack: &str,
    ) -> Result<Route, BrokerError> {
        let image = self.image();
        let topic = self.topic(&image, principal, Action::Read, topic)?;
        self.read_route_for(principal, topic, partition, rack)
    }

    /// Returns an error if a stream reads from a follower that may no longer serve it.
    pub fn check_follower_read(&self, route: &Route) -> Result<(), BrokerError> {
        if let Route::Local(partition) = route
            && let Some(rack) = &partition.follower_rack
            && !self.admit_follower_read(partition, rack)
        {
            return Err(self.refine_offline_error(partition, partition.offline_error()));
        }
        Ok(())
    }

    pub(super) fn admit_follower_read(&self, partition: &PartitionRef, rack: &str) -> bool {
        let (image, handle, now_ms) = (self.image(), &partition.handle, self.now().monotonic_ms);
        let nearest = image
            .partition(handle.key)
            .and_then(|it| nearest::follower(&image, it, rack));
        let is_admitted = nearest == Some(self.id())
            && handle
                .published()
                .is_some_and(|state| nearest::is_current(&state, &self.session, now_ms));
        if is_admitted {
            handle.note_follower_reader(now_ms);
        }
        is_admitted
    }

    /// Replaces a follower's error with one that sends the consumer to the leader. Only the leader
    /// may report an offset as out of range or a record as lost, because consumers then skip records.
    pub(super) fn defer_to_leader(
        &self,
        partition: &PartitionRef,
        error: BrokerError,
    ) -> BrokerError {
        if partition.is_follower_read() {
            self.refine_offline_error(partition, partition.offline_error())
        } else {
            error
        }
    }
}
