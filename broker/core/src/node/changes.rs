//! Computes the changes that a newer image requires of this broker. Does no I/O.

use headwater_log::PartitionKey;

use crate::ids::{BrokerId, PartitionIdx, TopicId};
use crate::metadata::{AdminState, Broker, COMPACTION_LEVEL, Image, KAFKA_LEVEL, Partition, Topic};
use crate::replica::ReadOnly;
use crate::role::Role;

/// The difference between two images, as it affects one broker.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// Partitions of which the broker now holds a replica.
    pub(super) added_replicas: Vec<PartitionKey>,
    /// Existing partitions of which the broker no longer holds a replica.
    pub(super) removed_replicas: Vec<PartitionKey>,
    /// Partitions in which the broker's role has changed, for example its epoch or its peers.
    pub(super) changed_roles: Vec<PartitionKey>,
    /// Topics whose settings have changed.
    pub(super) reconfigured_topics: Vec<TopicId>,
    /// Topics whose new settings lower the minimum ISR size. They are not in `reconfigured_topics`.
    pub(super) lowered_min_in_sync: Vec<TopicId>,
    /// Partitions whose tier head has changed.
    pub(super) changed_tier_heads: Vec<PartitionKey>,
    /// Changed partitions whose election waits for this broker's log end.
    pub(super) awaited_log_ends: Vec<PartitionKey>,
    /// Deleted topics that had a replica here, with their partition counts.
    pub(super) deleted_topics: Vec<(TopicId, u32)>,
    /// Topics with a replica here that were both created and deleted between the two images.
    pub(super) transient_topics: Vec<TopicId>,
    /// Whether topics, leaders or brokers have changed, which clients must learn. Also set if
    /// another part of the coordinators' [`Topology`](crate::group::Topology) has changed.
    pub has_topology_changed: bool,
}

/// The two images being compared for one broker.
struct ImagePair<'a> {
    before: &'a Image,
    after: &'a Image,
    own_id: BrokerId,
    /// Whether the brokers or the feature level have changed, which can change the role in an
    /// unchanged partition.
    have_peers_changed: bool,
}

impl Changes {
    pub(super) fn diff(before: &Image, after: &Image, own_id: BrokerId) -> Changes {
        let mut changes = Changes::default();
        let images = ImagePair {
            before,
            after,
            own_id,
            have_peers_changed: peers(before) != peers(after)
                || before.feature_level() != after.feature_level(),
        };
        // The feature level determines the producer limit, and whether topics are compacted.
        let same_defaults = before.topic_defaults() == after.topic_defaults()
            && before.is_cleanup_paused() == after.is_cleanup_paused()
            && [KAFKA_LEVEL, COMPACTION_LEVEL].iter().all(|level| {
                (before.feature_level() >= *level) == (after.feature_level() >= *level)
            });
        // Other defaults or peers can affect any topic.
        let topics: Vec<(Option<&Topic>, &Topic)> = if same_defaults && !images.have_peers_changed {
            let changed = after.changed_topics(before);
            changed
                .filter_map(|it| Some((it.before, it.after?)))
                .collect()
        } else {
            let all = after.all_topics();
            all.map(|it| (before.topic_by_id(it.id), it)).collect()
        };
        for (previous, topic) in topics {
            let configured = previous.is_some_and(|previous| {
                let in_sync = (previous.min_in_sync(), topic.min_in_sync());
                !same_defaults
                    || previous.config != topic.config
                    || in_sync.0 != in_sync.1
                    || ReadOnly::of(previous) != ReadOnly::of(topic)
            });
            if configured {
                if previous.is_some_and(|it| topic.min_in_sync() < it.min_in_sync()) {
                    changes.lowered_min_in_sync.push(topic.id);
                } else {
                    changes.reconfigured_topics.push(topic.id);
                }
                changes.has_topology_changed = true;
            }
            changes.diff_topic(&images, previous, topic);
        }
        let deleted = after.changed_topics(before).filter(|it| it.after.is_none());
        for topic in deleted.filter_map(|it| it.before) {
            changes.has_topology_changed = true;
            let mut partitions = topic.partitions.iter();
            if partitions.any(|partition| partition.replicas.contains(&own_id)) {
                let partitions = topic.partitions.len() as u32;
                changes.deleted_topics.push((topic.id, partitions));
            }
        }
        changes.transient_topics = changes.find_transient_topics(&images);
        let brokers = |image: &Image| -> Vec<_> {
            let registered = image.brokers();
            let client_view = |broker: &Broker| {
                (
                    broker.peer(),
                    broker.fenced,
                    broker.admin_state,
                    broker.addresses.clone(),
                )
            };
            registered.map(client_view).collect()
        };
        changes.has_topology_changed |= brokers(before) != brokers(after)
            || before.group_settings != after.group_settings
            || before.feature_level() != after.feature_level();
        changes
    }

    /// Whether there are files to unlink or deletions to confirm.
    pub(super) fn needs_cleanup(&self) -> bool {
        !self.deleted_topics.is_empty() || !self.transient_topics.is_empty()
    }

    /// Returns the topics that were both created and deleted between the two images. The search is
    /// skipped at startup, which finds all deleted topics anyway, and for consecutive revisions,
    /// because one command cannot both create and delete a topic.
    fn find_transient_topics(&self, images: &ImagePair<'_>) -> Vec<TopicId> {
        let ImagePair {
            before,
            after,
            own_id,
            ..
        } = images;
        let (since, revision) = (before.revision().0, after.revision().0);
        if since == 0 || revision <= since + 1 {
            return Vec::new();
        }
        let is_deleted = |id| {
            self.deleted_topics
                .iter()
                .any(|(deleted, _)| *deleted == id)
        };
        after
            .newly_deleted_topics(before)
            .filter(|(_, marker)| marker.pending_brokers.contains(own_id))
            .map(|(id, _)| id)
            .filter(|id| !is_deleted(*id))
            .collect()
    }

    fn diff_topic(&mut self, images: &ImagePair<'_>, before: Option<&Topic>, after: &Topic) {
        for (index, partition) in (0..).zip(&after.partitions) {
            let key = after.id.partition(PartitionIdx(index));
            let previous = before.and_then(|before| before.partitions.get(index as usize));
            self.diff_partition(images, key, previous, partition);
        }
    }

    fn diff_partition(
        &mut self,
        images: &ImagePair<'_>,
        key: PartitionKey,
        before: Option<&Partition>,
        after: &Partition,
    ) {
        let is_local = after.replicas.contains(&images.own_id);
        if after.awaits_log_end_from(images.own_id) {
            self.awaited_log_ends.push(key);
        }
        let Some(before) = before else {
            self.has_topology_changed = true;
            if is_local {
                self.added_replicas.push(key);
            }
            return;
        };
        self.has_topology_changed |= (before.leader, before.epoch) != (after.leader, after.epoch);
        match (before.replicas.contains(&images.own_id), is_local) {
            (false, false) => return,
            (false, true) => return self.added_replicas.push(key),
            (true, false) => return self.removed_replicas.push(key),
            (true, true) => {}
        }
        if (images.have_peers_changed || before != after)
            && !Role::from_metadata(images.before, before, images.own_id)
                .is_equivalent(&Role::from_metadata(images.after, after, images.own_id))
        {
            self.changed_roles.push(key);
        }
        if before.tier != after.tier {
            self.changed_tier_heads.push(key);
        }
    }
}

/// Returns the part of each broker's state that is passed to partition leaders: its id, its epoch,
/// and whether it is fenced or leaving.
fn peers(image: &Image) -> Vec<impl PartialEq> {
    let registered = image.brokers();
    let peer_state = |broker: &Broker| {
        let is_leaving = broker.admin_state == AdminState::Leaving;
        (broker.id, broker.epoch, broker.fenced, is_leaving)
    };
    registered.map(peer_state).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use crate::ids::{ClusterId, IncarnationId, StorageId};
    use crate::metadata::{
        Command, CommitTierHeads, ConfirmIncarnation, CreateTopic, DeleteTopic, FEATURE_LEVEL,
        FormCluster, LostWrites, RegisterBroker, TierHead, TierHeadCommit, TopicConfig,
        UpdateTopic,
    };
    use crate::names::TopicName;
    use headwater_record::{LeaderEpoch, Offset};
    use uuid::Uuid;

    use super::*;

    const OWN: BrokerId = BrokerId(1);
    const TOPIC: TopicId = TopicId(Uuid::from_u128(3));

    fn cluster() -> Image {
        let mut image = Image::default();
        let storage = StorageId(Uuid::from_u128(1));
        for command in [
            Command::FormCluster(FormCluster {
                cluster: ClusterId(Uuid::from_u128(2)),
                first_storage: storage,
            }),
            Command::RegisterBroker(RegisterBroker {
                storage,
                incarnations: vec![IncarnationId(Uuid::from_u128(4))],
                node_name: "broker-1".to_owned(),
                version: String::new(),
                feature_level_max: FEATURE_LEVEL,
                addresses: BTreeMap::new(),
                rack: String::new(),
                lost_writes: LostWrites::None,
            }),
            Command::CreateTopic(CreateTopic {
                id: TOPIC,
                name: TopicName::parse("orders", "default").unwrap(),
                default_namespace: "default".to_owned(),
                partition_count: 2,
                replication_factor: None,
                assignments: Vec::new(),
                config: TopicConfig::default(),
                create_time_ms: 1,
            }),
        ] {
            image.apply(&command).unwrap();
        }
        image
    }

    fn changes_after(image: &Image, command: &Command) -> Changes {
        let mut after = image.clone();
        after.apply(command).unwrap();
        Changes::diff(image, &after, OWN)
    }

    fn key(index: u32) -> PartitionKey {
        TOPIC.partition(PartitionIdx(index))
    }

    #[test]
    fn startup_opens_all_local_partitions() {
        let changes = Changes::diff(&Image::default(), &cluster(), OWN);
        assert_eq!(changes.added_replicas, [key(0), key(1)]);
        assert!(changes.has_topology_changed);
        let other = Changes::diff(&Image::default(), &cluster(), BrokerId(2));
        assert!(other.added_replicas.is_empty());
    }

    #[test]
    fn a_topic_is_grown_configured_and_deleted() {
        let image = cluster();
        let revision = image.topic_by_id(TOPIC).unwrap().revision;
        let grown = changes_after(
            &image,
            &Command::UpdateTopic(UpdateTopic {
                id: TOPIC,
                expected_revision: revision,
                partition_count: Some(3),
                replication_factor: None,
                assignments: Vec::new(),
                config: TopicConfig {
                    segment_ms: Some(60_000),
                    ..TopicConfig::default()
                },
            }),
        );
        assert_eq!(
            (grown.added_replicas, grown.reconfigured_topics),
            (vec![key(2)], vec![TOPIC])
        );
        let delete = DeleteTopic {
            id: TOPIC,
            tiered: false,
        };
        let deleted = changes_after(&image, &Command::DeleteTopic(delete));
        assert_eq!(deleted.deleted_topics, [(TOPIC, 2)]);
        assert!(deleted.has_topology_changed);
    }

    #[test]
    fn the_deletion_of_a_topic_that_was_never_seen_is_confirmed() {
        let image = cluster();
        let mut after = image.clone();
        let (id, tiered) = (TopicId(Uuid::from_u128(9)), false);
        let create = CreateTopic {
            id,
            name: TopicName::parse("brief", "default").unwrap(),
            default_namespace: "default".to_owned(),
            partition_count: 1,
            replication_factor: None,
            assignments: Vec::new(),
            config: TopicConfig::default(),
            create_time_ms: 1,
        };
        after.apply(&Command::CreateTopic(create)).unwrap();
        for id in [id, TOPIC] {
            let delete = DeleteTopic { id, tiered };
            after.apply(&Command::DeleteTopic(delete)).unwrap();
        }
        let changes = Changes::diff(&image, &after, OWN);
        assert_eq!(changes.transient_topics, [id]);
        assert_eq!(changes.deleted_topics, [(TOPIC, 2)]);
    }

    #[test]
    fn tier_heads_and_incarnation_confirmations_do_not_wake_clients() {
        let image = cluster();
        let head = TierHeadCommit {
            partition: key(1),
            parent: None,
            head: TierHead {
                number: 1,
                leader_epoch: LeaderEpoch(0),
                start: Offset::ZERO,
                end: Offset::new(5),
                record_epoch: None,
                first_dirty_offset: Offset::ZERO,
            },
        };
        let commit = CommitTierHeads {
            broker: OWN,
            heads: vec![head],
        };
        let tiered = changes_after(&image, &Command::CommitTierHeads(commit));
        assert_eq!(
            (tiered.changed_tier_heads, tiered.has_topology_changed),
            (vec![key(1)], false)
        );
        let alive = Command::ConfirmIncarnation(ConfirmIncarnation {
            broker: OWN,
            epoch: image.broker(OWN).unwrap().epoch,
            incarnation: IncarnationId(Uuid::from_u128(5)),
            time_ms: None,
        });
        assert_eq!(changes_after(&image, &alive), Changes::default());
    }
}
