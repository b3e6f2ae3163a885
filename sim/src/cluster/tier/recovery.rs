//! The state that the tier must reach once faults have ended, and the faults that it cannot recover
//! from, which therefore come last.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_core::metadata::Partition;
use headwater_log::PartitionKey;
use headwater_tier::limits::{FENCE_AGE_MS_MAX, HOLD_CHECK_INTERVAL_MS};
use headwater_tier::{Entry, Head, VerifyDepth, keys};

use super::TierWorld;
use super::check::{ReadRequest, check_segment};
use super::faults::TierFault;
use super::observe::topic_config;
use super::runtime::SPEEDUP;
use super::store::flip_bit;
use crate::cluster::simulation::Simulation;

/// A collection is aborted if it takes a grace period to read its pages. Simulated pages are tiny,
/// and the drivers' clocks are fast. The shortest grace period is 3.3 s of the simulation, and counts
/// from the broker's confirmed metadata, which is up to 2.6 s old on a quorum follower. A page takes
/// about 8 ms of the rest.
const COLLECTED_PAGES_MAX: usize = 75;

impl Simulation {
    /// Checks that no running broker has given up the tier. The cluster has no copy, so none has a
    /// reason to.
    pub(in crate::cluster) fn check_tier_ownership(&self) {
        let Some(world) = self
            .tier
            .as_ref()
            .filter(|it| it.check.fenced_from_ms.is_none())
        else {
            return;
        };
        for (id, process) in &world.processes {
            let has_given_up = !process.is_zombie && process.state.has_lost_ownership();
            assert!(!has_given_up, "{id} has given up the tier");
        }
    }

    /// Checks that all sealed segments are uploaded, and that no garbage is left.
    pub(in crate::cluster) fn has_tier_recovered(&mut self) -> Result<(), String> {
        if self.tier.is_none() {
            return Ok(());
        }
        for (key, partition) in self.check.image.clone().all_partitions() {
            self.has_uploaded(key, partition)?;
            if let Some(head) = partition.tier {
                let is_tiered = topic_config(&self.check.image, key).is_some_and(|it| it.tiering);
                self.tier_world()
                    .has_collected_garbage(key, head, is_tiered)?;
            }
        }
        Ok(())
    }

    /// Counts the objects in the bucket that were written before a time of the simulation.
    pub(in crate::cluster) fn objects_older_than(&self, time_ms: u64) -> usize {
        let objects = self.tier.iter().flat_map(|world| world.bucket.objects(""));
        objects
            .filter(|(_, object)| object.written_ms < time_ms * SPEEDUP)
            .count()
    }

    fn has_uploaded(&mut self, key: PartitionKey, partition: &Partition) -> Result<(), String> {
        let is_tiered = topic_config(&self.check.image, key).is_some_and(|it| it.tiering);
        let leader = partition.leader.and_then(|it| self.machine_of(it));
        let replica = leader.and_then(|it| self.serving(it)?.replicas.replica(key));
        let view = replica.ok_or("a partition has no leader")?.tier_view();
        let head = partition.tier;
        let start = view.log_start;
        let uploaded_end = head.map_or(start, |head| head.end.max(start));
        let sealed_end = view.sealed.last().map_or(start, |it| it.end_offset);
        if is_tiered && uploaded_end < sealed_end {
            return Err(format!(
                "{key:?} is sealed up to {sealed_end}, with {head:?}"
            ));
        }
        if head.is_some_and(|head| head.start < start.min(head.end)) {
            return Err(format!("{key:?} starts at {start}, with {head:?}"));
        }
        Ok(())
    }

    /// Checks the objects of a recovered cluster. Then damages some, or lets another cluster adopt
    /// them.
    pub(in crate::cluster) fn finish_tier(&mut self) {
        let Some(world) = &self.tier else {
            return;
        };
        world.check_deleted_topics();
        let damages = world.runtime.within(0, 3) == 0;
        let adopts = world.runtime.within(0, 3) == 0;
        let partitions = world.check.partitions.iter();
        let tiered: Vec<_> = partitions
            .filter_map(|(key, it)| Some((*key, it.head?, it.entries.clone())))
            .collect();
        for (key, head, entries) in tiered {
            for entry in entries {
                let (world, history) = self.tier_and_history(key);
                check_segment(&world.bucket, history, key, &entry);
                if damages && world.runtime.within(0, 7) == 0 {
                    self.damage_object(key, head, entry);
                }
            }
        }
        if adopts {
            self.adopt_tier();
        }
        self.run_until(self.now_ms + 200);
    }

    /// Checks that a verification reports a damaged object, and that no read returns wrong records.
    fn damage_object(&mut self, key: PartitionKey, head: Head, entry: Entry) {
        let world = self.tier_world();
        let object = entry.object_key(key);
        let runtime = &world.runtime;
        let bytes = &world
            .bucket
            .get(&object)
            .expect("the object was checked")
            .bytes;
        let damaged = match runtime.within(0, 2) {
            0 => None,
            1 => Some(flip_bit(runtime, bytes)),
            _ => Some(bytes.slice(..runtime.within(0, bytes.len() as u64 - 1) as usize)),
        };
        runtime.record_fault(TierFault::ObjectDamaged);
        world.check.damaged.insert(object.clone(), bytes.clone());
        world.bucket.damage(&object, damaged);
        let tier = Arc::new(world.open("an operator".to_owned(), world.check.cluster));
        let from = entry.start.max(head.start);
        let isolation = self.random_isolation();
        let request = ReadRequest {
            key,
            head,
            from,
            isolation,
        };
        self.spawn_read((None, tier.clone()), request, head.end, |_, _| {});
        self.spawn_tier_task(None, async move {
            let problem = tier.verify_entry(key, &entry, VerifyDepth::Checksum).await;
            assert!(
                problem.is_some(),
                "the damaged {object} passes verification"
            );
        });
    }

    /// Checks that every broker stops writing after another cluster has placed its fence.
    fn adopt_tier(&mut self) {
        let now_ms = self.store_now_ms();
        let world = self.tier_world();
        let cluster = world.check.cluster;
        let adopter = world.runtime.random(|rng| rng.uuid());
        let tier = world.open("another cluster".to_owned(), adopter);
        world.runtime.record_fault(TierFault::Adoption);
        world.check.fenced_from_ms = Some(now_ms + 2 * FENCE_AGE_MS_MAX);
        self.spawn_tier_task(None, async move {
            tier.put_fence(cluster).await.expect("faults have ended");
        });
        self.run_until(self.now_ms + 2 * (FENCE_AGE_MS_MAX + HOLD_CHECK_INTERVAL_MS) / SPEEDUP);
        for (id, process) in &self.tier_world().processes {
            assert!(
                process.state.has_lost_ownership(),
                "{id} ignores the adoption"
            );
        }
    }
}

impl TierWorld {
    fn has_collected_garbage(
        &self,
        key: PartitionKey,
        head: Head,
        is_tiered: bool,
    ) -> Result<(), String> {
        let prefix = keys::partition_prefix(self.check.cluster, key);
        let stored: BTreeSet<&String> = self.bucket.objects(&prefix).map(|it| it.0).collect();
        let referenced = &self.check.partitions[&key].objects;
        if referenced.iter().filter(|it| it.contains("/page/")).count() > COLLECTED_PAGES_MAX {
            return Ok(());
        }
        // The objects of a failed commit stay until the next head.
        let next = keys::manifest(self.check.cluster, key, head.number + 1);
        let is_manifest = |it: &str| it.contains("/manifest/");
        if stored
            .range::<&String, _>(&next..)
            .any(|it| is_manifest(it))
        {
            return Ok(());
        }
        // So do the later uploads, and without tiering no further head follows.
        let later = format!("{prefix}{:020}", head.end.get());
        let may_remain = |it: &str| !is_tiered && !is_manifest(it) && *it >= *later;
        let garbage = stored
            .into_iter()
            .find(|it| !referenced.contains(*it) && !may_remain(it));
        garbage.map_or(Ok(()), |object| Err(format!("{object} is not collected")))
    }

    /// Checks that deleted topics have left no objects. An object that was written after the
    /// deletion may remain, because the deletion does not wait for other brokers' writes.
    fn check_deleted_topics(&self) {
        for (topic, deleted_ms) in &self.check.deleted_topics {
            let prefix = keys::topic_prefix(self.check.cluster, topic.0);
            for (key, object) in self.bucket.objects(&prefix) {
                let may_remain = object.written_ms >= *deleted_ms;
                assert!(may_remain, "{key} remains after the deletion of its topic");
            }
        }
    }
}
