//! Invariants of the tier's heads and objects: heads form a chain, their objects hold exactly the
//! committed records, and no referenced object is deleted.

mod history;
mod reads;
mod replicas;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use headwater_core::ids::TopicId;
use headwater_core::metadata::Partition;
use headwater_log::{PartitionKey, crc32c};
use headwater_record::{Offset, batches};
use headwater_tier::store::sim::Bucket;
use headwater_tier::{Entry, Head, Manifest, decode_page, keys};
use uuid::Uuid;

pub(super) use self::history::History;
pub(super) use self::reads::ReadRequest;
use self::replicas::ReplicaFacts;
use crate::cluster::check::Isolation;

/// The ground truth about the store. All times are by the store's clock.
#[derive(Default)]
pub(super) struct TierCheck {
    pub(super) cluster: Uuid,
    /// Time for which the objects of a replaced head must stay.
    pub(super) grace_ms: u64,
    pub(super) partitions: BTreeMap<PartitionKey, TieredPartition>,
    /// The time until which each object that a head has referenced must stay.
    protected_until_ms: BTreeMap<String, u64>,
    /// The old cluster's objects after a restore that did not adopt them. The new cluster must
    /// never delete these.
    held: BTreeSet<String>,
    uploaded: BTreeSet<String>,
    /// Objects of which a read was corrupted.
    pub(super) corrupted_in_transit: BTreeSet<String>,
    /// Objects that were damaged in the store, with their earlier contents.
    pub(super) damaged: BTreeMap<String, Bytes>,
    /// The time at which each topic was deleted.
    pub(super) deleted_topics: BTreeMap<TopicId, u64>,
    /// The time from which no head may be committed and no object deleted, after an adoption.
    pub(super) fenced_from_ms: Option<u64>,
    /// Set from a disaster until the operator resumes the cleanup.
    pub(super) is_cleanup_paused: bool,
}

#[derive(Default)]
pub(super) struct TieredPartition {
    pub(super) head: Option<Head>,
    pub(super) entries: Vec<Entry>,
    /// The keys of the head's manifest, pages and segments.
    pub(super) objects: BTreeSet<String>,
    replicas: ReplicaFacts,
}

impl TierCheck {
    pub(super) fn on_upload(&mut self, key: String) {
        assert!(!self.uploaded.contains(&key), "{key} is uploaded twice");
        self.uploaded.insert(key);
    }

    pub(super) fn on_deletion(&mut self, key: &str, now_ms: u64) {
        let is_referenced = self.is_protected(key, now_ms);
        assert!(!is_referenced, "{key} is deleted, but a head references it");
        assert!(!self.held.contains(key), "{key} is deleted despite a hold");
        let is_allowed = !self.is_fenced(now_ms) || key.contains("/clock/");
        assert!(is_allowed, "{key} is deleted after the adoption");
    }

    pub(super) fn on_topic_deleted(&mut self, topic: TopicId, now_ms: u64) {
        // Match the topic's directory under any prefix. After a restore, a topic can have adopted
        // objects, which stay under the old cluster's prefix.
        let directory = format!("/{}/", topic.0);
        self.protected_until_ms
            .retain(|key, _| !key.contains(&directory));
        self.partitions.retain(|key, _| key.topic != topic.0);
        self.deleted_topics.insert(topic, now_ms);
    }

    /// Resets the checks for the cluster that is rebuilt after a disaster. `heads` has each
    /// partition's current manifest in the tier, if any.
    pub(super) fn on_rebuild(
        &mut self,
        bucket: &Bucket,
        cluster: Uuid,
        heads: impl Iterator<Item = (PartitionKey, Option<Head>)>,
        is_held: bool,
    ) {
        self.cluster = cluster;
        self.is_cleanup_paused = true;
        self.deleted_topics.clear();
        self.protected_until_ms.clear();
        self.held.extend(
            bucket
                .objects("")
                .map(|(object, _)| object)
                .filter(|object| is_held && !object.starts_with(&cluster.to_string()))
                .cloned(),
        );
        let mut old = std::mem::take(&mut self.partitions);
        for (key, head) in heads {
            let partition = self.partitions.entry(key).or_default();
            partition.replicas = old.remove(&key).unwrap_or_default().replicas;
            partition.replicas.retentions.clear();
            partition.head = head;
            if let Some(head) = head {
                (_, partition.entries, partition.objects) = read_head(bucket, cluster, key, head);
            }
            let protected = partition
                .objects
                .iter()
                .map(|object| (object.clone(), u64::MAX));
            self.protected_until_ms.extend(protected);
        }
    }

    fn is_protected(&self, key: &str, now_ms: u64) -> bool {
        self.protected_until_ms.get(key) > Some(&now_ms)
    }

    fn is_fenced(&self, now_ms: u64) -> bool {
        self.fenced_from_ms.is_some_and(|from_ms| now_ms > from_ms)
    }

    /// Checks a head that has replaced the one in `before`.
    pub(super) fn on_head(
        &mut self,
        bucket: &Bucket,
        history: History<'_>,
        (key, before): (PartitionKey, &Partition),
        head: Head,
        now_ms: u64,
    ) {
        assert!(
            !self.is_fenced(now_ms),
            "{head:?} is committed after the adoption"
        );
        let epoch = before.leader_epoch;
        assert!(
            head.leader_epoch >= epoch,
            "{head:?} is committed in {epoch:?}"
        );
        let (manifest, entries, objects) = read_head(bucket, self.cluster, key, head);
        for object in objects.iter().filter(|it| !self.damaged.contains_key(*it)) {
            assert!(
                bucket.get(object).is_some(),
                "{head:?} references the missing {object}"
            );
        }
        let parent = before.tier;
        assert!(
            !self.is_cleanup_paused
                || head.first_dirty_offset
                    <= parent
                        .map_or(Offset::ZERO, |parent| parent.first_dirty_offset)
                        .max(head.start),
            "{head:?} is compacted while the cleanup is paused"
        );
        let extends = |old: Head| old.start <= head.start && old.end <= head.end;
        assert!(
            manifest.parent == parent.map(|parent| parent.number) && parent.is_none_or(extends),
            "{head:?} with parent {:?} replaces {parent:?}",
            manifest.parent
        );
        let partition = self.partitions.entry(key).or_default();
        partition.replicas.check_head(head, parent);
        let verified_end = parent.map_or(head.start, |parent| parent.end.max(head.start));
        for batch in history.between(verified_end, head.end) {
            let (offset, epoch) = (batch.header().base_offset, batch.header().leader_epoch);
            let listed = manifest.epochs.at(offset.max(head.start));
            assert_eq!(listed, Some(epoch), "the epoch of {offset} in {head:?}");
        }
        for entry in entries
            .iter()
            .filter(|entry| !partition.entries.contains(entry))
        {
            check_segment(bucket, history, key, entry);
        }
        for object in std::mem::take(&mut partition.objects) {
            self.protected_until_ms
                .insert(object, now_ms + self.grace_ms);
        }
        let protected = objects.iter().map(|object| (object.clone(), u64::MAX));
        self.protected_until_ms.extend(protected);
        (partition.head, partition.entries, partition.objects) = (Some(head), entries, objects);
    }
}

/// Reads a head's manifest and pages without faults, and checks that its entries are contiguous.
/// Also returns the keys of all its objects.
pub(super) fn read_head(
    bucket: &Bucket,
    cluster: Uuid,
    key: PartitionKey,
    head: Head,
) -> (Manifest, Vec<Entry>, BTreeSet<String>) {
    let mut objects = BTreeSet::new();
    let mut read = |object: String| {
        let stored = bucket.get(&object);
        let stored = stored.unwrap_or_else(|| panic!("{head:?} references the missing {object}"));
        assert!(
            objects.insert(object),
            "{head:?} references an object twice"
        );
        &stored.bytes
    };
    let manifest = Manifest::decode(read(keys::manifest(cluster, key, head.number)));
    let manifest = manifest.unwrap_or_else(|error| panic!("the manifest of {head:?} {error}"));
    let mut expected = manifest.head();
    // Heads lack it below feature level 9.
    expected
        .record_epoch
        .take_if(|_| head.record_epoch.is_none());
    assert_eq!((manifest.key, expected), (key, head), "the head's manifest");
    let mut entries = Vec::new();
    for page in &manifest.pages {
        let page = decode_page(read(page.object_key(key)), page);
        entries.extend(page.unwrap_or_else(|error| panic!("a page of {head:?} {error}")));
    }
    entries.extend(&manifest.entries);
    // A page may begin below the start.
    entries.retain(|entry| entry.end > head.start);
    let mut end = head.start;
    for entry in &entries {
        let is_new = objects.insert(entry.object_key(key));
        assert!(is_new, "{head:?} references an object twice");
        assert_eq!(
            entry.start.max(head.start),
            end,
            "{head:?} has a gap or an overlap"
        );
        end = entry.end;
    }
    assert_eq!(end, head.end, "the last entry of {head:?}");
    (manifest, entries, objects)
}

/// Checks that an object is intact and holds exactly the committed records.
pub(super) fn check_segment(
    bucket: &Bucket,
    history: History<'_>,
    key: PartitionKey,
    entry: &Entry,
) {
    let object = entry.object_key(key);
    let Some(bytes) = bucket.get(&object).map(|it| &it.bytes) else {
        panic!("a head references the missing {object}");
    };
    let checksummed = entry.segment_bytes as usize + entry.footer_bytes as usize;
    assert!(
        bytes.len() as u64 == entry.object_bytes() && crc32c(&bytes[..checksummed]) == entry.crc,
        "a head references the damaged {object}"
    );
    let mut records = bytes.slice(..entry.segment_bytes as usize);
    // After a restore to a point in time, the manifest entry may end before its object does. Ignore
    // the batches beyond the entry's end.
    if history.is_inherited(entry.leader_epoch) {
        let kept = batches(records.clone())
            .flatten()
            .take_while(|batch| batch.header().base_offset < entry.end);
        records.truncate(kept.map(|batch| batch.bytes().len()).sum());
    }
    let end = history.check_batches(records, entry.base_offset, Isolation::Uncommitted, &object);
    assert_eq!(end, entry.end, "the end of {object}");
}
