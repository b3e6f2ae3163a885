//! Chooses the partition of records without a key, avoiding partitions without a leader. If the
//! producer names its rack, partitions whose leader is in that rack are preferred (KIP-1123, ADR
//! 58).

use crate::ids::BrokerId;
use crate::metadata::{Image, Partition, Topic};

/// Returns a partition with a leader for records without a key, in the producer's `rack` if possible.
pub fn keyless_partition(
    image: &Image,
    topic: &Topic,
    rack: Option<&str>,
    turn: u64,
) -> Option<u32> {
    if let Some(rack) = rack {
        return rack_partition(image, topic, rack, turn);
    }
    let is_online = |index: &usize| {
        let partition = topic.partitions.get(*index);
        partition.is_some_and(|it| live_leader_rack(image, it).is_some())
    };
    let count = topic.partitions.len();
    let usual = turn.checked_rem(count as u64)? as usize;
    if is_online(&usual) {
        return Some(usual as u32);
    }
    let online = Vec::from_iter((0..count).filter(is_online));
    rotate(&online, turn).map(|index| index as u32)
}

/// Returns a partition whose leader is in `rack`, or else any that has a leader. Consecutive turns
/// rotate through them.
fn rack_partition(image: &Image, topic: &Topic, rack: &str, turn: u64) -> Option<u32> {
    let mut local = Vec::new();
    let mut remote = Vec::new();
    for (index, partition) in (0..).zip(&topic.partitions) {
        match live_leader_rack(image, partition) {
            Some(leader_rack) if leader_rack == rack => local.push(index),
            Some(_) => remote.push(index),
            None => {}
        }
    }
    rotate(&local, turn).or_else(|| rotate(&remote, turn))
}

/// Returns `None` if the partition has no leader, or a fenced one.
fn live_leader_rack<'a>(image: &'a Image, partition: &Partition) -> Option<&'a str> {
    let leader = image.broker(partition.leader?)?;
    (!leader.fenced).then_some(&leader.rack)
}

/// Returns a broker in `rack` that a client should use instead of `current`. Returns `None` if
/// `current` is already in that rack.
pub fn nearest_broker(image: &Image, current: BrokerId, rack: &str, turn: u64) -> Option<BrokerId> {
    if image.broker(current)?.rack == rack {
        return None;
    }
    let local = image
        .brokers()
        .filter(|it| it.rack == rack && it.accepts_replicas());
    rotate(&Vec::from_iter(local.map(|it| it.id)), turn)
}

fn rotate<T: Copy>(choices: &[T], turn: u64) -> Option<T> {
    let index = turn.checked_rem(choices.len() as u64)?;
    choices.get(index as usize).copied()
}
