//! Keeps removed replicas until their leader has confirmed the records, and reports logs that
//! conflict with the leader's.

use headwater_core::ids::TopicId;
use headwater_core::replica::{Disposal, LogMatch};
use headwater_log::{Log, LogError, PartitionKey};

use super::Reconciler;
use crate::runtime::findings::{Finding, FindingReason};

impl Reconciler {
    /// Opens the logs on this disk whose partitions moved away while the broker was down.
    pub(crate) fn open_removed(&mut self, clean: bool) -> Result<(), LogError> {
        let mut removed = self.trash.stored_replicas()?;
        removed.retain(|key| {
            self.image
                .partition(*key)
                .is_some_and(|it| !it.replicas.contains(&self.own_id))
        });
        self.open(&removed, clean);
        self.removed_replicas.extend(removed);
        Ok(())
    }

    /// Makes the removed replicas follow their current leaders. A removed replica that is assigned
    /// to this broker again keeps its log.
    pub(super) fn update_removed(&mut self, newly_removed: &[PartitionKey]) {
        self.removed_replicas.extend(newly_removed);
        for key in self.removed_replicas.clone() {
            let Some(partition) = self.image.partition(key) else {
                self.delete_removed(key);
                continue;
            };
            if partition.replicas.contains(&self.own_id) {
                self.removed_replicas.remove(&key);
                self.send_tiered_range(key);
            }
            self.send_role(key);
        }
    }

    /// Deletes removed replicas and resets logs replaced by an unclean election, where that is
    /// safe. Raises findings for logs that hold committed records that the leader lacks. Returns
    /// whether there are files to unlink.
    pub(crate) fn dispose(&mut self) -> bool {
        let (mut conflicts, mut has_trash) = (Vec::new(), false);
        for handle in self.registry.handles() {
            let (key, published) = (handle.key, handle.published());
            let Some((published, partition)) = published.zip(self.image.partition(key)) else {
                continue;
            };
            conflicts.extend(self.conflict_finding(key, published.log_match));
            if published.role_epoch != partition.leader_epoch {
                continue;
            }
            match Disposal::decide(partition, self.own_id, published.log_match) {
                Disposal::Keep => continue,
                Disposal::Delete => self.delete_removed(key),
                Disposal::Reset => {
                    tracing::warn!(
                        ?key,
                        "discarding a log that an unclean election has replaced"
                    );
                    self.reopen_empty(key);
                }
            }
            has_trash = true;
        }
        let reasons = [
            FindingReason::TruncationRefused,
            FindingReason::RemovedReplicaKept,
        ];
        self.findings
            .resolve(|it| reasons.contains(&it.reason) && !conflicts.contains(it));
        conflicts.into_iter().for_each(|it| self.findings.add(it));
        has_trash
    }

    fn conflict_finding(&self, key: PartitionKey, log_match: LogMatch) -> Option<Finding> {
        let LogMatch::LeaderMissingRecords { from, committed } = log_match else {
            return None;
        };
        let topic = self.image.topic_by_id(TopicId(key.topic))?;
        let reason = if self.removed_replicas.contains(&key) {
            FindingReason::RemovedReplicaKept
        } else {
            FindingReason::TruncationRefused
        };
        let message = format!(
            "broker {} holds the committed records {from} to {} in {}, and the leader does not",
            self.own_id,
            committed.get() - 1,
            Log::dir(key).display()
        );
        Some(Finding::new(
            reason,
            format!("{}/{}", topic.name, key.index),
            message,
        ))
    }

    fn delete_removed(&mut self, key: PartitionKey) {
        self.removed_replicas.remove(&key);
        self.close([key].into_iter());
        if let Err(error) = self.trash.delete_replica(key) {
            tracing::error!(?key, %error, "cannot delete the files of a removed replica");
        }
    }
}
