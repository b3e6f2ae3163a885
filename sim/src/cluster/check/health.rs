//! A cluster that reports healthy can write and read every partition.

use std::collections::BTreeMap;

use headwater_core::health::{ClusterView, Finding, FindingReason, HealthReport, cluster_findings};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::Isolation;
use super::liveness::RECORDS_BOUND_MS;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

#[derive(Default)]
pub(super) struct Health {
    /// The brokers whose report is healthy, each with the time since which it has been.
    healthy_since_ms: BTreeMap<MachineId, u64>,
    /// Each consumer's position, with the time since which it has been waiting there.
    reads: BTreeMap<usize, (Offset, u64)>,
}

impl Simulation {
    /// Runs `cluster health` on every broker, and checks the consumers' progress against it.
    pub(super) fn check_health(&mut self) {
        let ids = self.machine_ids().into_iter();
        let reports = ids.filter_map(|id| Some((id, self.own_report(id)?)));
        let reports: BTreeMap<MachineId, HealthReport> = reports.collect();
        let before = std::mem::take(&mut self.check.health.healthy_since_ms);
        for &id in reports.keys() {
            if self
                .cluster_report(id, &reports)
                .is_some_and(|it| it.is_healthy())
            {
                self.check.counts.count("healthy reports");
                let since_ms = before.get(&id).copied().unwrap_or(self.now_ms);
                self.check.health.healthy_since_ms.insert(id, since_ms);
            }
        }
        for index in 0..self.consumers.len() {
            self.check_read_progress(index);
        }
    }

    /// Fails if a broker has reported healthy during the whole bound in which a partition stalled.
    pub(super) fn assert_reported_unhealthy(&self, key: PartitionKey, stall: &str) {
        let mut brokers = self.check.health.healthy_since_ms.iter();
        if let Some((id, _)) = brokers.find(|(_, ms)| self.now_ms - **ms >= RECORDS_BOUND_MS) {
            let partition = self.check.image.partition(key);
            panic!("{id} reports healthy, but {key:?} {stall}: {partition:?}");
        }
    }

    fn check_read_progress(&mut self, index: usize) {
        let consumer = &self.consumers[index];
        let (key, position, isolation) = (consumer.key, consumer.position, consumer.isolation);
        let is_reachable =
            self.is_usable(consumer.server(), key) && !self.awaits_store(key, position);
        let exists = self.check.image.partition(key).is_some();
        let history = self.check.history(key);
        let end = match isolation {
            Isolation::Uncommitted => history.end,
            // Require no progress from this consumer. If records may have been lost, or the history
            // is incomplete, the log may have an open transaction that the history does not know.
            // That transaction would block the consumer.
            Isolation::Committed if history.may_lose() || history.is_incomplete => Offset::ZERO,
            Isolation::Committed => history.first_open(Offset::ZERO).unwrap_or(history.end),
        };
        let is_waiting = exists && is_reachable && !history.is_abandoned && position < end;
        let current = (position, self.now_ms);
        let read = self.check.health.reads.entry(index).or_insert(current);
        if !is_waiting || read.0 != position {
            *read = current;
        } else if self.now_ms - read.1 >= RECORDS_BOUND_MS {
            self.assert_reported_unhealthy(key, "cannot be read");
        }
    }

    /// Returns a broker's own findings, or `None` if it does not respond.
    fn own_report(&mut self, id: MachineId) -> Option<HealthReport> {
        self.accepting(id)?;
        let machine = self.machine(id);
        let process = machine.process.as_ref()?;
        let (metadata, serving) = process.metadata.as_ref().zip(process.serving.as_ref())?;
        if self.now_ms < machine.faults.paused_until_ms {
            return None;
        }
        let replicas = &serving.replicas;
        let mut findings = cluster_findings(&ClusterView {
            own_id: metadata.own_id,
            image: &metadata.image,
            quorum: &metadata.status,
            is_session_expired: process.session.is_expired(process.clock.now().monotonic_ms),
            is_disk_stalled: serving.storage.is_stalled(),
            is_unverified_leader: &|key| {
                replicas
                    .state(key)
                    .is_some_and(|it| it.unverified.is_some())
            },
        });
        if serving.storage.is_full() {
            findings.push(Finding::new(FindingReason::StorageFull, "", ""));
        }
        if replicas
            .partitions
            .values()
            .any(|it| it.published().is_none())
        {
            findings.push(Finding::new(FindingReason::PartitionOffline, "", ""));
        }
        let mut states = replicas.partitions.values().filter_map(|it| it.published());
        if states.any(|state| state.view.is_damaged()) {
            findings.push(Finding::new(FindingReason::DataLoss, "", ""));
        }
        Some(findings.into_iter().collect())
    }

    /// Merges the reports that a broker can collect.
    fn cluster_report(
        &self,
        id: MachineId,
        reports: &BTreeMap<MachineId, HealthReport>,
    ) -> Option<HealthReport> {
        let metadata = self.machine(id).process.as_ref()?.metadata.as_ref()?;
        let own_id = metadata.own_id;
        let (mut collected, mut failed) = (vec![(own_id, reports.get(&id)?.clone())], Vec::new());
        for broker in metadata.image.brokers().filter(|it| it.id != own_id) {
            let target = self
                .resolve(id, broker.id)
                .filter(|it| !self.is_cut(id, *it));
            match target.and_then(|it| reports.get(&it)) {
                Some(report) => collected.push((broker.id, report.clone())),
                None => failed.push((broker.id, "timeout")),
            }
        }
        let node_name = |broker| metadata.image.broker(broker).map(|it| it.node_name.clone());
        let node_name = |broker| node_name(broker).unwrap_or_default();
        Some(HealthReport::merge(own_id, collected, &failed, node_name))
    }
}
