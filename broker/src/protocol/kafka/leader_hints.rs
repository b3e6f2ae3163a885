//! The leader hints in a Produce response (KIP-951), which let a client retry without a Metadata
//! request.

use std::collections::BTreeMap;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Image, Topic};
use headwater_kafka::Str;
use headwater_kafka::messages::ProduceResponse;
use headwater_kafka::messages::produce::{LeaderIdAndEpoch, NodeEndpoint, TopicProduceResponse};

use super::Caller;

#[derive(Default)]
pub(super) struct LeaderHints {
    /// By topic name and partition.
    leaders: BTreeMap<(Str, i32), LeaderIdAndEpoch>,
    endpoints: BTreeMap<BrokerId, NodeEndpoint>,
}

impl LeaderHints {
    /// Records a partition's leader, if it is another broker that the client can reach.
    pub(super) fn add(
        &mut self,
        caller: &Caller,
        image: &Image,
        (name, topic): (&Str, &Topic),
        index: i32,
    ) -> Option<()> {
        let partition = topic.partitions.get(usize::try_from(index).ok()?)?;
        let own_id = caller.broker.id();
        let leader = partition
            .leader
            .filter(|id| *id != own_id && !caller.is_proxied())?;
        let address = caller.address_of(image, leader)?;
        let endpoint = NodeEndpoint {
            node_id: leader.0 as i32,
            host: address.host.into(),
            port: address.port.into(),
            rack: Some(Str::from(image.broker(leader)?.rack.as_str())).filter(|it| !it.is_empty()),
        };
        let hint = LeaderIdAndEpoch {
            leader_id: endpoint.node_id,
            leader_epoch: partition.leader_epoch.0 as i32,
        };
        self.endpoints.insert(leader, endpoint);
        self.leaders.insert((name.clone(), index), hint);
        Some(())
    }

    pub(super) fn into_response(self, mut responses: Vec<TopicProduceResponse>) -> ProduceResponse {
        for topic in responses.iter_mut().filter(|_| !self.leaders.is_empty()) {
            for partition in &mut topic.partition_responses {
                if let Some(hint) = self.leaders.get(&(topic.name.clone(), partition.index)) {
                    partition.current_leader = hint.clone();
                }
            }
        }
        ProduceResponse {
            responses,
            node_endpoints: self.endpoints.into_values().collect(),
            ..Default::default()
        }
    }
}
