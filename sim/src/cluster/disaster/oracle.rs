//! Works out which metadata, records and offsets must survive a disaster. It does not rely on the
//! production code that plans a restore, except to check that a recovery keeps at least as much as
//! a restore would.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::ids::TopicId;
use headwater_core::metadata::Image;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use headwater_tier::bucket;
use headwater_tier::recovery::RestorePlan;

use super::Method;
use super::offsets::{Offsets, flatten};
use crate::cluster::check::Exemption;
use crate::cluster::simulation::Simulation;

/// An offset that the rebuilt cluster must reach, and a text for failure messages. The text says
/// where the records below the offset have survived, such as "a restore".
pub(super) type Bound = (Offset, &'static str);

pub(super) struct Expected {
    /// The last committed image of the destroyed cluster.
    pub(super) last: Arc<Image>,
    /// The newest complete metadata image that has survived the disaster.
    pub(super) known: Arc<Image>,
    /// The metadata of single topics, which is uploaded to the bucket separately from the
    /// snapshots.
    pub(super) topic_images: Vec<Image>,
    /// `known` and all later committed metadata images. The new cluster may take its settings from
    /// any of them.
    pub(super) candidates: Vec<Arc<Image>>,
    pub(super) ends: BTreeMap<PartitionKey, Bound>,
    /// For a restore to a point in time, the latest timestamp that each partition's last batch may
    /// have. A partition has no entry if the restore has reported that it includes later records.
    pub(super) until_ms: BTreeMap<PartitionKey, i64>,
    /// The offsets that the groups must have at least. Each set comes with the name of its source,
    /// such as "a restore", for failure messages.
    pub(super) offsets: Vec<(Offsets, &'static str)>,
}

impl Expected {
    fn require(&mut self, key: PartitionKey, end: Offset, holder: &'static str) {
        if self.last.topic_by_id(TopicId(key.topic)).is_some() {
            let bound = self.ends.entry(key).or_insert((end, holder));
            *bound = (end, holder).max(*bound);
        }
    }

    pub(super) fn require_as_much_as(&mut self, restore: &RestorePlan, resumed: &Offsets) {
        for scan in &restore.scan.partition_scans {
            self.require(scan.key, scan.seed.end, "a restore");
        }
        // The previous disaster may have moved a group's offset back, while an older backup still
        // has the higher offset. This restore may read that backup. So require at most the offset
        // with which the group resumed after the previous disaster.
        let mut offsets = flatten(&restore.offsets.groups);
        for (entry, offset) in &mut offsets {
            if let Some(lower) = resumed.get(entry).filter(|it| **it < *offset) {
                Exemption::RewoundGroup.count();
                *offset = *lower;
            }
        }
        self.offsets.push((offsets, "a restore"));
    }
}

impl Simulation {
    pub(in crate::cluster) fn record_image_for_disasters(&mut self) {
        if self.scenario.has_disasters {
            self.disasters.images.push(self.check.image.clone());
        }
    }

    pub(super) fn bucket_snapshot(&mut self) -> Option<Image> {
        let cluster = self.cluster.0;
        let newest = self.with_quiet_tier(cluster, async |tier| {
            bucket::newest_snapshot(tier.store(), cluster).await
        });
        Some(decode(&newest.expect("the store has no faults").value?))
    }

    fn bucket_topics(&mut self) -> Vec<Image> {
        let cluster = self.cluster.0;
        let topics = self.with_quiet_tier(cluster, async |tier| {
            bucket::topics(tier.store(), cluster).await
        });
        let topics = topics.expect("the store has no faults").into_iter();
        topics
            .filter_map(|(_, newest)| newest.value.as_ref().map(decode))
            .collect()
    }

    /// Works out what must survive the disaster. `idle_offsets` is set if the cluster was idle for
    /// the whole of `tier.recovery_point`. Everything has then reached the tier, so nothing may be
    /// lost.
    pub(super) fn expect(&mut self, method: &Method, idle_offsets: Option<Offsets>) -> Expected {
        let last = self.check.image.clone();
        let is_idle = idle_offsets.is_some();
        let mut known = Arc::new(
            self.bucket_snapshot()
                .expect("the bucket has lost its snapshots"),
        );
        if is_idle {
            self.check.counts.count("disasters: of idle clusters");
            known = last.clone();
        }
        if let Method::Recover(survivor) = method {
            if survivor.image.revision() < known.revision() {
                self.check
                    .counts
                    .count("disasters: survivors older than the bucket");
            } else {
                known = survivor.image.clone();
            }
        }
        let later = self
            .disasters
            .images
            .iter()
            .filter(|image| image.revision() > known.revision());
        let mut expected = Expected {
            candidates: later.chain([&known]).cloned().collect(),
            topic_images: self.bucket_topics(),
            last,
            known,
            ends: BTreeMap::new(),
            until_ms: BTreeMap::new(),
            offsets: Vec::from_iter(idle_offsets.map(|offsets| (offsets, "the idle cluster"))),
        };
        for key in self.check.user_partitions() {
            let lacks_partition = |image: &Image| image.partition(key).is_none();
            if lacks_partition(&expected.known) && expected.topic_images.iter().all(lacks_partition)
            {
                continue;
            }
            let head = expected
                .last
                .partition(key)
                .and_then(|partition| partition.tier);
            let mut end = head.map_or(Offset::ZERO, |head| head.end);
            if let Method::RestoreUntil(point) = method {
                end = end.min(point.committed_ends.get(&key).copied().unwrap_or_default());
            }
            expected.require(key, end, "the bucket");
            let history = self.check.history(key);
            if is_idle && history.deletable_end < history.end {
                expected.require(key, history.end, "the idle cluster");
            }
        }
        if let Method::Recover(survivor) = method {
            for (key, end) in &survivor.ends {
                expected.require(*key, *end, "the survivor");
            }
        }
        expected
    }
}

fn decode(snapshot: &bucket::Snapshot) -> Image {
    Image::decode(&snapshot.image).expect("a broker has encoded the image")
}
