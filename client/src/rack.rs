//! Sends records without a key to partitions whose leader is in the client's rack (KIP-1123).

use std::collections::HashMap;

use crate::config::ClientConfig;
use crate::error::Error;
use crate::types::{Broker, TopicMetadata};

pub(crate) fn validate(client: &ClientConfig, rack_aware: bool) -> Result<(), Error> {
    if rack_aware && client.rack.as_ref().is_none_or(String::is_empty) {
        return Err(Error::invalid_config(
            "rack_aware needs a rack; set ClientConfig::rack or HEADWATER_CLIENT_RACK",
        ));
    }
    Ok(())
}

/// Returns the partitions that should receive records without a key. The first choice is the
/// partitions whose leader is in `rack`. The second choice is all partitions that have a leader.
pub(crate) fn keyless_partitions(
    brokers: &[Broker],
    topic: &TopicMetadata,
    rack: Option<&str>,
) -> Vec<u32> {
    let racks: HashMap<_, _> = brokers.iter().map(|it| (it.broker_id, &*it.rack)).collect();
    let distance = |leader| match (rack, racks.get(&leader)) {
        (_, None) => 2,
        (Some(own), Some(other)) if own != *other => 1,
        _ => 0,
    };
    let distances = topic.partitions.iter().map(|it| distance(it.leader));
    let shortest = distances.clone().min();
    let nearest = (0..).zip(distances).filter(|(_, it)| Some(*it) == shortest);
    nearest.map(|(partition, _)| partition).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::PartitionMetadata;

    #[test]
    fn keyless_records_prefer_the_rack_and_then_any_leader() {
        let brokers = [(1, "a"), (2, "b")].map(|(broker_id, rack)| Broker {
            broker_id,
            rack: rack.to_owned(),
            ..Broker::default()
        });
        let chosen = |leaders: [i32; 4], rack| {
            let partition = |leader| PartitionMetadata {
                leader,
                ..PartitionMetadata::default()
            };
            let topic = TopicMetadata {
                partitions: leaders.map(partition).to_vec(),
                ..TopicMetadata::default()
            };
            keyless_partitions(&brokers, &topic, rack)
        };
        assert_eq!(chosen([1, 2, -1, 1], Some("a")), [0, 3]);
        assert_eq!(chosen([1, 2, -1, 1], Some("c")), [0, 1, 3]);
        assert_eq!(chosen([1, 2, -1, 1], None), [0, 1, 3]);
        assert_eq!(chosen([-1; 4], Some("a")), [0, 1, 2, 3]);
    }
}
