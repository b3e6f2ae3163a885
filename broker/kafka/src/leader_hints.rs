//! The leader hints in Produce, Fetch and ShareFetch responses (KIP-951), which let a client retry
//! without a Metadata request.

use std::collections::BTreeMap;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Image, Topic};
use headwater_kafka::messages::{fetch, produce, share_fetch};
use headwater_kafka::{ErrorCode, Str};

use super::Caller;

/// The endpoints of the leaders that a response names.
#[derive(Default)]
pub(super) struct LeaderHints {
    endpoints: BTreeMap<BrokerId, produce::NodeEndpoint>,
}

impl LeaderHints {
    /// Returns the id and epoch of a partition's leader, if they help the client to recover from
    /// `error_code`, and records the leader's endpoint.
    pub(super) fn add(
        &mut self,
        caller: &Caller,
        image: &Image,
        (topic, index): (&Topic, i32),
        error_code: i16,
    ) -> Option<(i32, i32)> {
        let partition = topic.partitions.get(usize::try_from(index).ok()?)?;
        let leader = partition.leader?;
        let helps = error_code == i16::from(ErrorCode::FencedLeaderEpoch)
            || (error_code == i16::from(ErrorCode::NotLeaderOrFollower)
                && leader != caller.broker.id());
        if !helps || caller.is_proxied() {
            return None;
        }
        let address = caller.address_of(image, leader)?;
        let endpoint = produce::NodeEndpoint {
            node_id: leader.0 as i32,
            host: address.host.into(),
            port: address.port.into(),
            rack: Some(Str::from(image.broker(leader)?.rack.as_str())).filter(|it| !it.is_empty()),
        };
        self.endpoints.insert(leader, endpoint);
        Some((leader.0 as i32, partition.leader_epoch.0 as i32))
    }

    pub(super) fn into_produce_endpoints(self) -> Vec<produce::NodeEndpoint> {
        self.endpoints.into_values().collect()
    }

    pub(super) fn into_fetch_endpoints(self) -> Vec<fetch::NodeEndpoint> {
        let convert = |endpoint: produce::NodeEndpoint| fetch::NodeEndpoint {
            node_id: endpoint.node_id,
            host: endpoint.host,
            port: endpoint.port,
            rack: endpoint.rack,
        };
        self.endpoints.into_values().map(convert).collect()
    }

    pub(super) fn into_share_endpoints(self) -> Vec<share_fetch::NodeEndpoint> {
        let convert = |endpoint: produce::NodeEndpoint| share_fetch::NodeEndpoint {
            node_id: endpoint.node_id,
            host: endpoint.host,
            port: endpoint.port,
            rack: endpoint.rack,
        };
        self.endpoints.into_values().map(convert).collect()
    }
}
