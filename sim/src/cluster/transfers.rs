//! Simulates replication through the bucket: the store of transfer objects, its faults and its
//! checks. Unlike the tier's store, whose clock runs faster, this store runs at the speed of the
//! brokers' clocks.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use headwater_core::limits::TRANSFER_SWEEP_INTERVAL_MS;
use headwater_core::metadata::{Partition, ReplicationTransport, TopicConfig};
use headwater_core::node::transfer::{ObjectId, Offer, Upload};

use super::process::{ProcessId, TransferEvent};
use super::simulation::{Event, Phase, Simulation};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub(super) enum TransferFault {
    /// A request gets an error. An upload may still have been applied.
    Rejected,
    /// A request takes up to three times its timeout.
    Delayed,
    /// The store stops responding for longer than a follower may lag before it leaves the ISR.
    Silence,
    /// The store acknowledges an upload, but the object does not exist.
    Vanished,
    BitFlipped,
    Shortened,
    /// The leader runs out of memory for transfer objects during a flush.
    MemoryExhausted,
}

#[derive(Default)]
pub(super) struct TransferStore {
    pub(super) objects: BTreeMap<ObjectId, Bytes>,
    silent_until_ms: u64,
}

impl Simulation {
    pub(super) fn randomize_transport(&mut self, config: &mut TopicConfig) {
        if self.scenario.transfers.is_some() {
            config.replication_transport =
                (self.rng.below(8) > 0).then_some(ReplicationTransport::Bucket);
        }
    }

    pub(super) fn injects_transfer_fault(&mut self, fault: TransferFault) -> bool {
        let scenario = self
            .scenario
            .transfers
            .as_ref()
            .filter(|_| self.phase == Phase::Faults);
        let injects = scenario
            .is_some_and(|it| it.faults.contains(&fault) && self.rng.per_mille(it.fault_per_mille));
        if injects {
            self.check.counts.count_transfer_fault(fault);
            self.note(format_args!("a transfer has the fault {fault:?}"));
        }
        injects
    }

    /// Schedules a request to reach the store after a random latency. Drops the request if the
    /// store is not responding.
    pub(super) fn request_transfer(
        &mut self,
        process: ProcessId,
        request: TransferEvent,
    ) -> Option<()> {
        if self.injects_transfer_fault(TransferFault::Silence) {
            self.transfers.silent_until_ms = self.now_ms + self.rng.within(1, 15_000);
        }
        let latency_ms_max = if self.injects_transfer_fault(TransferFault::Delayed) {
            3_000
        } else {
            self.scenario.transfers.as_ref()?.latency_ms_max
        };
        let latency_ms = self.rng.within(1, latency_ms_max);
        (self.transfers.silent_until_ms <= self.now_ms)
            .then(|| self.schedule(latency_ms, Event::Transfer(process, request)))
    }

    pub(super) fn put_transfer(&mut self, Upload { object, bytes }: Upload) -> Result<(), String> {
        self.check.counts.count("transfer objects");
        if !self.injects_transfer_fault(TransferFault::Vanished) {
            assert!(
                self.transfers.objects.insert(object, bytes).is_none(),
                "{object:?} is written twice"
            );
        }
        self.reject_sometimes()
    }

    /// Returns the bytes, and whether they are intact.
    pub(super) fn read_transfer(&mut self, offer: &Offer) -> Result<(Bytes, bool), String> {
        self.reject_sometimes()?;
        let object = self
            .transfers
            .objects
            .get(&offer.object)
            .ok_or("not found")?;
        let stored = object.slice(offer.bytes.clone());
        let mut bytes = stored.to_vec();
        let position = self.rng.below(stored.len() as u64) as usize;
        if self.injects_transfer_fault(TransferFault::BitFlipped) {
            bytes[position] ^= 1 << self.rng.below(8);
        } else if self.injects_transfer_fault(TransferFault::Shortened) {
            bytes.truncate(position);
        }
        let is_intact = stored == bytes;
        Ok((bytes.into(), is_intact))
    }

    fn reject_sometimes(&mut self) -> Result<(), String> {
        if self.injects_transfer_fault(TransferFault::Rejected) {
            Err("unavailable".to_owned())
        } else {
            Ok(())
        }
    }

    pub(super) fn check_transfers_keep_isr(&self, before: &Partition, after: &Partition) {
        if self.scenario.transfers.is_some()
            && self.scenario.is_healthy
            && before.replicas == after.replicas
        {
            assert!(
                before.isr.iter().all(|it| after.isr.contains(it)),
                "only transfers have faults, but an ISR shrinks from {before:?} to {after:?}"
            );
        }
    }

    /// Checks that all transfer objects that exist now are eventually deleted, including those of
    /// stopped processes.
    pub(super) fn finish_transfers(&mut self) {
        let mut remaining: BTreeSet<ObjectId> = self.transfers.objects.keys().copied().collect();
        let deadline_ms = self.now_ms + 2 * TRANSFER_SWEEP_INTERVAL_MS;
        while let Some(first) = remaining.first() {
            assert!(self.now_ms < deadline_ms, "{first:?} is never deleted");
            self.run_until(self.now_ms + 1_000);
            remaining.retain(|it| self.transfers.objects.contains_key(it));
        }
    }
}
