//! Repairs this broker's replicas. `Image::next_repair_step` decides each step.

use headwater_core::ids::TopicId;
use headwater_core::limits::REPLICA_REPORTS_PER_COMMAND_MAX;
use headwater_core::metadata::{Command, RepairAction, ReplicaHealth, ReportReplicas};
use headwater_log::PartitionKey;
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::{Link, Reconciler};
use crate::metadata::{Decision, send};
use crate::runtime::findings::{Finding, FindingReason};

/// The pending result of a replica report.
type PendingReport = oneshot::Receiver<Decision>;

impl Reconciler {
    /// Takes the next step for every faulty or offline replica. Returns whether that left files to unlink.
    pub(super) fn repair(
        &mut self,
        link: &Link,
        pending_report: &mut Option<PendingReport>,
    ) -> bool {
        if self.image.brokers().count() < 2 {
            return false;
        }
        let handles = self.registry.handles().into_iter();
        let open = handles.filter_map(|handle| {
            if handle.published()?.view.is_damaged() {
                Some((handle.key, ReplicaHealth::Damaged))
            } else {
                Some((handle.key, ReplicaHealth::Healthy))
            }
        });
        let unopened = self
            .unopened_replicas
            .iter()
            .map(|key| (*key, ReplicaHealth::OpenFailed));
        let (mut conditions, mut discarded) = (Vec::new(), Vec::new());
        for (key, condition) in open.chain(unopened) {
            match self.image.next_repair_step(key, self.own_id, condition) {
                Some(RepairAction::Discard) => discarded.push(key),
                Some(_) => conditions.push((key, condition)),
                None => {}
            }
        }
        let is_pending =
            |response: &mut PendingReport| matches!(response.try_recv(), Err(TryRecvError::Empty));
        if !conditions.is_empty() && !pending_report.as_mut().is_some_and(is_pending) {
            *pending_report = self.send_report(link, conditions);
        }
        discarded.iter().for_each(|key| self.discard(*key));
        !discarded.is_empty()
    }

    /// Proposes a report of the replicas' conditions without waiting for the quorum. If the report
    /// is lost, or exceeds the size limit of a command, the next repair round sends the missing
    /// conditions.
    fn send_report(
        &self,
        link: &Link,
        mut conditions: Vec<(PartitionKey, ReplicaHealth)>,
    ) -> Option<PendingReport> {
        let broker = self.image.broker(self.own_id)?.peer();
        conditions.truncate(REPLICA_REPORTS_PER_COMMAND_MAX);
        let report = Command::ReportReplicas(ReportReplicas { broker, conditions });
        let level = report.feature_level();
        let command = if level > self.image.feature_level() {
            Command::RaiseFeatureLevel { level }
        } else {
            report
        };
        Some(send(&link.proposals.upgrade()?, command))
    }

    /// Replaces a replica's log with an empty one. Returns the topic's name if that succeeded.
    pub(super) fn reopen_empty(&mut self, key: PartitionKey) -> Option<String> {
        let topic = self.image.topic_by_id(TopicId(key.topic))?.name.to_string();
        self.close([key].into_iter());
        if let Err(error) = self.trash.delete_replica(key) {
            self.mark_offline(&topic, key, &error);
            return None;
        }
        self.open(&[key], false);
        Some(topic)
    }

    fn discard(&mut self, key: PartitionKey) {
        let Some(topic) = self.reopen_empty(key) else {
            return;
        };
        let subject = format!("{topic}/{}", key.index);
        self.findings.remove(FindingReason::DataLoss, &subject);
        let message = format!(
            "the replica on broker {} was damaged and was deleted, to be copied from the leader",
            self.own_id
        );
        self.findings.add(Finding::new(
            FindingReason::ReplicaRebuilt,
            subject,
            message,
        ));
    }
}
