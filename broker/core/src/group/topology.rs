//! The topics that groups can consume, and the other metadata that coordinators need.

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use crate::ids::{PartitionIdx, TopicId};
use crate::metadata::{GAPS_LEVEL, GroupSettings, Image, RECOVERY_LEVEL, Topic};
use crate::names::{GroupKey, TopicName};
use crate::shared_map::SharedMap;
use crate::transaction::{LossEpochs, Participant};

/// A topic's id and partition count.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TopicInfo {
    pub id: TopicId,
    pub partition_count: u32,
}

/// The cause for which clients cannot write to a topic.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ReadOnly {
    Mirrored,
    /// An operator has made it read-only, or has removed it from its mirror.
    Unlinked,
}

/// A snapshot of all topics that clients may read. Shared by all coordinators of a broker.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Topology {
    topics: SharedMap<TopicName, TopicInfo>,
    names: SharedMap<TopicId, TopicName>,
    pub(super) read_only: SharedMap<TopicId, ReadOnly>,
    /// While set, no offsets expire.
    pub(super) is_cleanup_paused: bool,
    /// Whether the feature level is below 13. Records must then omit the members' racks, and the
    /// times at which topics became unused.
    pub(super) is_below_recovery_level: bool,
    pub(super) group_settings: SharedMap<GroupKey, GroupSettings>,
    /// Whether the feature level is below 14. The coordinator's records must then omit loss epochs
    /// (the leader epoch in which a partition last lost committed records).
    pub(crate) is_below_gaps_level: bool,
    /// The leader epoch in which each partition last lost committed records. Partitions without a
    /// loss have no entry. The partitions of the groups topic are covered too.
    pub(crate) loss_epochs: SharedMap<Participant, LeaderEpoch>,
    /// The partitions without a leader, including those of the groups topic.
    pub(crate) leaderless: SharedMap<Participant, ()>,
}

impl Topology {
    /// `topics` must exclude internal topics.
    pub fn new(topics: impl IntoIterator<Item = (TopicName, TopicInfo)>) -> Topology {
        let topics: SharedMap<_, _> = topics.into_iter().collect();
        let by_id = |(name, info): (&TopicName, &TopicInfo)| (info.id, name.clone());
        let names = topics.iter().map(by_id).collect();
        Topology {
            topics,
            names,
            ..Topology::default()
        }
    }

    pub fn from_image(image: &Image) -> Topology {
        Topology::default().updated(&Image::default(), image)
    }

    /// Turns the topology of `before` into that of `after`, at the cost of the changed topics.
    pub fn updated(&self, before: &Image, after: &Image) -> Topology {
        let mut topology = self.clone();
        topology.is_cleanup_paused = after.is_cleanup_paused();
        topology.is_below_recovery_level = after.feature_level() < RECOVERY_LEVEL;
        topology.group_settings.clone_from(&after.group_settings);
        topology.is_below_gaps_level = after.feature_level() < GAPS_LEVEL;
        for change in after.changed_topics(before) {
            let is_groups_topic = [before, after]
                .iter()
                .any(|it| it.groups_topic() == Some(change.id()));
            for (index, _, partition) in change.partitions() {
                let participant = if is_groups_topic {
                    Participant::Offsets(PartitionIdx(index))
                } else {
                    Participant::Partition(change.id().partition(PartitionIdx(index)))
                };
                topology.set_loss_epoch(participant, partition.map(|it| it.loss_epoch));
                let is_leaderless = partition.is_some_and(|it| it.leader.is_none());
                topology.set_leaderless(participant, is_leaderless);
            }
            if is_groups_topic {
                continue;
            }
            topology.set_read_only(change.id(), change.after);
            // A renamed topic's former name may belong to no topic any more.
            if let Some(old) = change.before.filter(|it| after.topic(&it.name).is_none()) {
                topology.topics.remove(&old.name);
            }
            if let Some(topic) = change.after {
                let info = TopicInfo {
                    id: topic.id,
                    partition_count: topic.partitions.len() as u32,
                };
                topology.topics.insert(topic.name.clone(), info);
                topology.names.insert(topic.id, topic.name.clone());
            } else if let Some(name) = topology.names.remove(&change.id()) {
                topology.topics.remove(&name);
            }
        }
        topology
    }

    /// `topic` is `None` if it no longer exists.
    fn set_read_only(&mut self, id: TopicId, topic: Option<&Topic>) {
        let topic = topic.filter(|it| it.is_read_only);
        let cause = topic.map(|it| match it.unpromoted_link() {
            Some(_) => ReadOnly::Mirrored,
            None => ReadOnly::Unlinked,
        });
        if self.read_only.get(&id) != cause.as_ref() {
            match cause {
                Some(cause) => self.read_only.insert(id, cause),
                None => self.read_only.remove(&id),
            };
        }
    }

    /// Whether the topic exists, and is not read-only.
    pub(super) fn is_writable(&self, id: TopicId) -> bool {
        self.name(id).is_some() && self.read_only.get(&id).is_none()
    }

    /// `epoch` is `None` if the partition no longer exists.
    fn set_loss_epoch(&mut self, participant: Participant, epoch: Option<LeaderEpoch>) {
        let epoch = epoch.filter(|it| *it != LeaderEpoch::default());
        if self.loss_epochs.get(&participant) != epoch.as_ref() {
            match epoch {
                Some(epoch) => self.loss_epochs.insert(participant, epoch),
                None => self.loss_epochs.remove(&participant),
            };
        }
    }

    fn set_leaderless(&mut self, participant: Participant, is_leaderless: bool) {
        if is_leaderless {
            self.leaderless.insert(participant, ());
        } else if self.is_leaderless(participant) {
            self.leaderless.remove(&participant);
        }
    }

    pub fn topics(&self) -> impl Iterator<Item = (&TopicName, &TopicInfo)> {
        self.topics.iter()
    }

    pub fn topic(&self, name: &TopicName) -> Option<&TopicInfo> {
        self.topics.get(name)
    }

    /// Returns a topic's name, if it exists.
    pub fn name(&self, id: TopicId) -> Option<&TopicName> {
        self.names.get(&id)
    }

    /// Returns a partition's topic name and index, if it exists.
    pub(super) fn partition(&self, key: PartitionKey) -> Option<(&TopicName, PartitionIdx)> {
        let name = self.name(TopicId(key.topic))?;
        let exists = key.index < self.topic(name)?.partition_count;
        exists.then_some((name, PartitionIdx(key.index)))
    }
}

impl LossEpochs for Topology {
    fn loss_epoch(&self, participant: Participant) -> Option<LeaderEpoch> {
        let epoch = self.loss_epochs.get(&participant).copied();
        (!self.is_below_gaps_level).then_some(epoch.unwrap_or_default())
    }

    fn is_leaderless(&self, participant: Participant) -> bool {
        self.leaderless.get(&participant).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::BrokerId;
    use crate::metadata::testing::{cluster, create, name, topic_id};
    use crate::metadata::{Command, CreateGroupsTopic, DeleteTopic};

    #[test]
    fn an_update_follows_deleted_and_recreated_topics_and_omits_the_groups_topic() {
        let mut before = cluster(1);
        for create in [create("again", 1, 1), create("gone", 2, 1)] {
            before.apply(&Command::CreateTopic(create)).unwrap();
        }
        let mut after = before.clone();
        let delete = |number| DeleteTopic {
            id: topic_id(number),
            tiered: false,
        };
        let groups = CreateGroupsTopic {
            id: topic_id(9),
            create_time_ms: 1,
        };
        for command in [
            Command::DeleteTopic(delete(1)),
            Command::DeleteTopic(delete(2)),
            Command::CreateTopic(create("again", 3, 4)),
            Command::CreateGroupsTopic(groups),
        ] {
            after.apply(&command).unwrap();
        }
        let again = TopicInfo {
            id: topic_id(3),
            partition_count: 4,
        };
        let updated = Topology::from_image(&before).updated(&before, &after);
        assert_eq!(updated, Topology::new([(name("again"), again)]));
    }

    #[test]
    fn loss_epochs_follow_user_topics_and_the_groups_topic() {
        let mut before = cluster(1);
        let groups = CreateGroupsTopic {
            id: topic_id(9),
            create_time_ms: 1,
        };
        before.apply(&Command::CreateGroupsTopic(groups)).unwrap();
        let orders = Command::CreateTopic(create("orders", 1, 2));
        before.apply(&orders).unwrap();
        let key = |topic, index| topic_id(topic).partition(PartitionIdx(index));
        let mut lost = before.clone();
        for partition in [key(1, 1), key(9, 3)] {
            let broker = BrokerId(1);
            let election = Command::ElectUncleanLeader { partition, broker };
            lost.apply(&election).unwrap();
        }
        let have_lost = |topology: &Topology| {
            [
                Participant::Partition(key(1, 0)),
                Participant::Partition(key(1, 1)),
                Participant::Offsets(PartitionIdx(1)),
                Participant::Offsets(PartitionIdx(3)),
            ]
            .map(|it| topology.loss_epoch(it) > Some(LeaderEpoch(0)))
        };
        let topology = Topology::from_image(&before).updated(&before, &lost);
        assert_eq!(have_lost(&topology), [false, true, false, true]);

        let mut after = lost.clone();
        let delete = DeleteTopic {
            id: topic_id(1),
            tiered: false,
        };
        after.apply(&Command::DeleteTopic(delete)).unwrap();
        let topology = topology.updated(&lost, &after);
        assert_eq!(have_lost(&topology), [false, false, false, true]);
    }
}
