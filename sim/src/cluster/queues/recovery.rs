//! Checks the state of queues once the faults have ended, and after a disaster. Also checks that
//! their coordinators' memory stays bounded.

use std::collections::BTreeMap;

use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::QueueCase;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

/// A coordinator's memory may exceed its limit by this factor. The coordinator stops locking
/// records at the limit, but the records that are already locked can still use more memory: each
/// can gain a stored copy of its state, and an owner or a failure reason.
const MEMORY_FACTOR_MAX: usize = 3;

impl Simulation {
    /// Checks that each queue has finished all records, and has no members other than the running
    /// ones.
    pub(in crate::cluster) fn have_queues_finished(&mut self) -> Result<(), String> {
        for (index, queue) in self.queues.queues.iter().enumerate() {
            let key = &queue.key;
            for partition in queue.partitions(&self.check.image) {
                let start = queue.check.start(partition);
                let end = self.check.committed_end(partition);
                if start != Some(end) {
                    return Err(format!(
                        "{partition:?} ends at {end}, but {key} starts at {start:?}"
                    ));
                }
            }
            let workers = self.queues.workers.iter();
            let running = workers
                .filter(|it| it.queue == index && it.member.is_some())
                .count();
            let described = queue.check.member_count;
            if described != running {
                return Err(format!(
                    "{key} has {described} members, of which {running} run"
                ));
            }
        }
        Ok(())
    }

    /// Returns the index and the start offset of each queue whose start offset in partition `key`
    /// is known.
    pub(in crate::cluster) fn queue_starts(
        &self,
        key: PartitionKey,
    ) -> impl Iterator<Item = (usize, Offset)> {
        let queues = self.queues.queues.iter().enumerate();
        queues.filter_map(move |(index, queue)| Some((index, queue.check.start(key)?)))
    }

    /// Checks the offsets of a rebuilt cluster before any worker has connected.
    pub(in crate::cluster) fn check_restored_queues(
        &mut self,
        offsets: &BTreeMap<(GroupKey, PartitionKey), Offset>,
    ) {
        for queue in &mut self.queues.queues {
            let start = |partition| offsets.get(&(queue.key.clone(), partition)).copied();
            queue.check.on_restore(start, &mut self.check);
        }
    }

    pub(super) fn check_queue_memory(&mut self, broker: MachineId) {
        let Some((limit, serving)) = self.scenario.queue_memory_bytes.zip(self.serving(broker))
        else {
            return;
        };
        let used = serving.coordinators.memory.used_bytes();
        assert!(
            used <= MEMORY_FACTOR_MAX * limit,
            "a queue uses {used} bytes on {broker}, whose limit is {limit}"
        );
        if used >= limit / 8 * 7 {
            self.check.counts.count_queue_case(QueueCase::MemoryFull);
        }
    }
}
