//! Controls and checks the tier between a disaster and the start of the next cluster.

use std::pin::pin;
use std::sync::Arc;

use futures::FutureExt as _;
use headwater_core::metadata::Image;
use headwater_log::PartitionKey;
use headwater_tier::store::sim::QuietStore;
use headwater_tier::{Head, Tier};
use uuid::Uuid;

use super::check::check_segment;
use super::faults::FaultRates;
use super::process::CACHE_LIMITS;
use super::store::LATE_MS_MAX;
use crate::cluster::simulation::Simulation;

impl Simulation {
    /// Runs until all requests that the destroyed cluster has sent to the object store have
    /// arrived.
    pub(in crate::cluster) fn drain_tier(&mut self) {
        self.end_tier_faults();
        self.run_until(self.now_ms + LATE_MS_MAX);
    }

    pub(in crate::cluster) fn restart_tier_faults(&mut self) {
        let runtime = &self.tier_world().runtime;
        let drawn = runtime.random(FaultRates::random);
        runtime.rates(|rates| *rates = drawn);
    }

    /// Runs an operator's command on a cluster's objects, without faults and without advancing the
    /// simulated time.
    pub(in crate::cluster) fn with_quiet_tier<T>(
        &mut self,
        cluster: Uuid,
        command: impl AsyncFnOnce(&Tier) -> T,
    ) -> T {
        let store = QuietStore::default();
        let now_ms = self.store_now_ms();
        let bucket = &mut self.tier_world().bucket;
        store.wait(now_ms);
        store.swap_bucket(bucket);
        let tier = Tier::new(Arc::new(store.clone()), cluster, CACHE_LIMITS);
        let mut command = pin!(command(&tier));
        loop {
            if let Some(result) = command.as_mut().now_or_never() {
                store.swap_bucket(bucket);
                return result;
            }
        }
    }

    /// Starts the tier's checks from the manifests of a rebuilt cluster. With `is_held`, the old
    /// cluster's objects were not adopted, and must never be deleted.
    pub(in crate::cluster) fn inherit_tier(&mut self, image: &Image, is_held: bool) {
        let world = self.tier.as_mut().expect("the run has a tier");
        let heads = image
            .all_partitions()
            .filter(|(key, _)| !self.check.history(*key).is_abandoned);
        let heads = heads.map(|(key, partition)| (key, partition.tier));
        world
            .check
            .on_rebuild(&world.bucket, self.cluster.0, heads, is_held);
    }

    /// After a disaster, a partition takes over records from the old cluster. This checks that the
    /// objects in the partition's first manifest hold those records.
    pub(in crate::cluster) fn check_inherited_objects(&mut self, key: PartitionKey, head: Head) {
        self.allow_tier_compaction(key, head);
        let (world, history) = self.tier_and_history(key);
        for entry in &world.check.partitions[&key].entries {
            check_segment(&world.bucket, history, key, entry);
        }
        self.audit_tier(key, None, head);
    }
}
