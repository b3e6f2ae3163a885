//! Carries out the repair of this broker's replicas. `Image::repair` decides each step.

use headwater_core::ids::TopicId;
use headwater_core::limits::REPLICA_REPORTS_PER_COMMAND_MAX;
use headwater_core::metadata::{Command, Condition, Repair, ReportReplicas};
use headwater_log::PartitionKey;
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::{Link, Reconciler};
use crate::findings::{Finding, FindingReason};
use crate::metadata::{Decision, send};

/// The quorum's answer to a report.
type Reported = oneshot::Receiver<Decision>;

impl Reconciler {
    /// Takes the next step for every faulty or offline replica. Returns whether that left files to unlink.
    pub(super) fn repair(&mut self, link: &Link, reported: &mut Option<Reported>) -> bool {
        if self.image.brokers().count() < 2 {
            return false;
        }
        let (mut conditions, mut discarded) = (Vec::new(), Vec::new());
        for handle in self.registry.handles() {
            let key = handle.key;
            let condition = match handle.published() {
                Some(published) if published.view.is_damaged() => Condition::Damaged,
                Some(_) => Condition::Sound,
                None if self.unopened.contains(&key) => Condition::Unopened,
                // The broker stops.
                None => continue,
            };
            match self.image.repair(key, self.own, condition) {
                Some(Repair::TakeOffline | Repair::BringOnline) => {
                    conditions.push((key, condition));
                }
                Some(Repair::Discard) => discarded.push(key),
                None => {}
            }
        }
        let is_pending =
            |answer: &mut Reported| matches!(answer.try_recv(), Err(TryRecvError::Empty));
        if !conditions.is_empty() && !reported.as_mut().is_some_and(is_pending) {
            *reported = self.send_report(link, conditions);
        }
        self.take_away(&discarded);
        discarded.iter().for_each(|key| self.note_discarded(*key));
        self.open(&discarded, false);
        !discarded.is_empty()
    }

    /// Does not wait for the quorum. The next round repeats what was lost or did not fit.
    fn send_report(
        &self,
        link: &Link,
        mut conditions: Vec<(PartitionKey, Condition)>,
    ) -> Option<Reported> {
        let broker = self.image.broker(self.own)?.peer();
        conditions.truncate(REPLICA_REPORTS_PER_COMMAND_MAX);
        let report = Command::ReportReplicas(ReportReplicas { broker, conditions });
        let level = report.feature_level();
        let command = match level > self.image.feature_level() {
            true => Command::RaiseFeatureLevel { level },
            false => report,
        };
        Some(send(&link.proposals.upgrade()?, command))
    }

    fn note_discarded(&self, key: PartitionKey) {
        let Some(topic) = self.image.topic_by_id(TopicId(key.topic)) else {
            return;
        };
        let subject = format!("{}/{}", topic.name, key.index);
        self.findings.remove(FindingReason::DataLoss, &subject);
        let message = "the damaged replica was deleted and is copied from the leader again";
        self.findings.add(Finding::new(
            FindingReason::ReplicaRebuilt,
            subject,
            message,
        ));
    }
}
