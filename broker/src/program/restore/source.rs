//! Reads a cluster's metadata from a bucket: its newest snapshot, and any newer topic objects. A
//! topic object is the copy of one topic's metadata in the bucket.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use headwater_core::ids::{ClusterId, TopicId};
use headwater_core::metadata::{Image, Topic};
use headwater_log::PartitionKey;
use headwater_tier::bucket::{self, Newest, Snapshot};
use headwater_tier::{Store, keys};
use uuid::Uuid;

use super::{CommittedHead, UnreadableObject, VanishedTopic};

/// A cluster's metadata as stored in its bucket.
pub(super) struct SourceMetadata {
    /// The old cluster's image, including the tier head of each partition. It is the newest
    /// snapshot merged with the newer topic objects.
    pub(super) image: Image,
    /// Revision of the snapshot used, and its modification time in milliseconds since the Unix
    /// epoch.
    pub(super) snapshot: Option<(u64, Option<i64>)>,
    /// Names of the topics that were created or changed after the snapshot.
    pub(super) newer_topics: BTreeMap<TopicId, String>,
    /// Topics in the snapshot that have since been deleted.
    pub(super) vanished_topics: Vec<VanishedTopic>,
    /// Unreadable objects for which an older version was used.
    pub(super) unreadable_objects: Vec<UnreadableObject>,
}

impl SourceMetadata {
    /// Reads a cluster's metadata, and fails if there is none.
    pub(super) async fn read(store: &dyn Store, cluster: Uuid) -> anyhow::Result<SourceMetadata> {
        SourceMetadata::find(store, cluster)
            .await?
            .with_context(|| {
                format!("cluster {cluster} no longer has a metadata snapshot or a topic")
            })
    }

    /// Returns `None` if there is neither a readable snapshot nor a readable topic object.
    pub(super) async fn find(
        store: &dyn Store,
        cluster: Uuid,
    ) -> anyhow::Result<Option<SourceMetadata>> {
        let context = || format!("reading the metadata of cluster {cluster}");
        let mut unread = Vec::new();
        let mut record_unreadable = |skipped: Vec<(String, String)>| {
            let object = |(object, reason)| UnreadableObject {
                object,
                why: reason,
            };
            unread.extend(skipped.into_iter().map(object));
        };
        let Newest {
            value: found,
            skipped,
        } = bucket::newest_snapshot(store, cluster)
            .await
            .with_context(context)?;
        record_unreadable(skipped);
        let mut topic_images: Vec<(Uuid, Option<Image>)> = Vec::new();
        for (topic, newest) in bucket::topics(store, cluster).await.with_context(context)? {
            record_unreadable(newest.skipped);
            let image = newest
                .value
                .map(|snapshot| decode(&snapshot, cluster))
                .transpose()?;
            topic_images.push((topic, image));
        }
        let (image, snapshot) = match found {
            Some(snapshot) => {
                let stat = store
                    .stat(&keys::snapshot(cluster, snapshot.revision))
                    .await;
                let written_ms = stat.ok().and_then(|meta| meta.modified_ms);
                let image = decode(&snapshot, cluster)?;
                (image, Some((snapshot.revision, written_ms)))
            }
            None => {
                // Without a snapshot, the newest topic object has the most recent cluster-wide
                // state.
                let images = topic_images.iter().filter_map(|(_, image)| image.as_ref());
                let Some(newest) = images.max_by_key(|image| image.revision()) else {
                    return Ok(None);
                };
                (newest.clone(), None)
            }
        };
        let mut source = SourceMetadata {
            image,
            snapshot,
            newer_topics: BTreeMap::new(),
            vanished_topics: Vec::new(),
            unreadable_objects: unread,
        };
        source.merge_newer_topics(&topic_images);
        Ok(Some(source))
    }

    /// Merges in the topic objects that are newer than the snapshot.
    fn merge_newer_topics(&mut self, topic_images: &[(Uuid, Option<Image>)]) {
        let revision = self.snapshot.map(|(revision, _)| revision);
        let mut newer: Vec<&Topic> = Vec::new();
        for (id, image) in topic_images {
            let topic = image
                .as_ref()
                .and_then(|image| image.topic_by_id(TopicId(*id)));
            // Skip topic objects that are not newer than the snapshot. The snapshot either contains
            // such a topic already, or was taken after the topic was deleted.
            newer.extend(
                topic.filter(|topic| revision.is_none_or(|revision| topic.revision.0 > revision)),
            );
        }
        // If two topics had the same name, the later one wins.
        newer.sort_by_key(|topic| topic.revision);
        for topic in newer {
            let head_of = |index: usize| {
                let partition = self.image.topic_by_id(topic.id)?.partitions.get(index)?;
                partition.tier
            };
            let mut topic = topic.clone();
            for (index, partition) in topic.partitions.iter_mut().enumerate() {
                let snapshot_head = head_of(index);
                // The snapshot may have a newer head, because a head commit does not change the
                // topic's revision.
                if partition.tier.map(|head| head.number) < snapshot_head.map(|head| head.number) {
                    partition.tier = snapshot_head;
                }
            }
            if let Some(replaced_id) = self.image.import_topic(&topic) {
                self.newer_topics.remove(&replaced_id);
                self.vanished_topics.push(VanishedTopic {
                    topic: topic.name.to_string(),
                    topic_id: replaced_id.0,
                    why: "another topic of this name is newer",
                });
            }
            self.newer_topics.insert(topic.id, topic.name.to_string());
        }
        // A topic's object is written before any snapshot that contains the topic, and is the last
        // to be deleted. A missing object thus means a deleted topic.
        let deleted: Vec<_> = self
            .image
            .topics()
            .filter(|topic| !topic_images.iter().any(|(id, _)| *id == topic.id.0))
            .map(|topic| (topic.id, topic.name.to_string()))
            .collect();
        for (id, name) in deleted {
            self.image.remove_topic(id);
            self.vanished_topics.push(VanishedTopic {
                topic: name,
                topic_id: id.0,
                why: "it was deleted after the snapshot",
            });
        }
    }

    /// Returns every partition with its topic's name and its last known head.
    pub(super) fn partitions(&self) -> Vec<(String, PartitionKey, CommittedHead)> {
        self.image
            .topics()
            .flat_map(|topic| {
                topic.partitions.iter().zip(0..).map(|(partition, index)| {
                    let key = PartitionKey {
                        topic: topic.id.0,
                        index,
                    };
                    (topic.name.to_string(), key, partition.tier)
                })
            })
            .collect()
    }
}

fn decode(snapshot: &Snapshot, cluster: Uuid) -> anyhow::Result<Image> {
    let image = Image::decode(&snapshot.image).with_context(|| {
        format!(
            "the metadata of cluster {cluster} at revision {} cannot be read; if a newer release wrote it, restore with \
             that one",
            snapshot.revision
        )
    })?;
    let cluster_id = image.cluster().map(|formed| formed.id);
    ensure!(
        cluster_id == Some(ClusterId(cluster)),
        "the metadata stored for cluster {cluster} belongs to another cluster"
    );
    Ok(image)
}
