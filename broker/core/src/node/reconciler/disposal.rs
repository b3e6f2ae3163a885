//! Deletes the files of replicas: damaged ones once others are in sync, and removed ones once their
//! leader has confirmed the records.

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use super::Reconciler;
use super::host::{Conflict, ReconcileEvent, ReplicaHost};
use super::scan::ScannedReplicas;
use crate::ids::BrokerId;
use crate::metadata::{Image, RepairAction, ReplicaHealth};
use crate::node::PublishedState;
use crate::replica::{Disposal, LogMatch};

impl Reconciler {
    /// Makes the removed replicas follow their current leaders. A removed replica that is assigned
    /// to this broker again keeps its log.
    pub(super) fn update_removed(
        &mut self,
        host: &mut impl ReplicaHost,
        newly_removed: &[PartitionKey],
    ) {
        self.removed_replicas.extend(newly_removed);
        for key in self.removed_replicas.clone() {
            let Some(partition) = self.image.partition(key) else {
                self.delete_removed(host, key);
                continue;
            };
            if partition.replicas.contains(&self.own_id) {
                self.removed_replicas.remove(&key);
                self.send_tiered_range(host, key);
            }
            self.send_role(host, key);
        }
    }

    /// Deletes removed replicas and resets logs that cannot follow their leader, where that is
    /// safe. Reports logs that hold committed records that the leader lacks.
    pub(super) fn dispose(&mut self, host: &mut impl ReplicaHost, replicas: ScannedReplicas) {
        let mut conflicts = Vec::new();
        for (key, published) in replicas {
            let Some(partition) = self.image.partition(key) else {
                continue;
            };
            // A leader that is behind the tier lacks nothing once it has reset its log.
            if let LogMatch::LeaderMissingRecords { from, committed } = published.log_match
                && partition.tier.is_none_or(|head| head.end < committed)
            {
                conflicts.push(Conflict {
                    key,
                    from,
                    committed,
                    is_removed: self.removed_replicas.contains(&key),
                });
            }
            if published.role_epoch != partition.leader_epoch {
                continue;
            }
            match Disposal::decide(partition, self.own_id, published.log_match) {
                Disposal::Keep => {}
                Disposal::Delete => self.delete_removed(host, key),
                Disposal::Quarantine => self.quarantine_removed(host, key),
                Disposal::Reset => {
                    tracing::warn!(
                        ?key,
                        "discarding a log that an unclean election or compaction has outdated"
                    );
                    self.reopen_empty(host, key);
                }
            }
        }
        host.report(&self.image, ReconcileEvent::Conflicts(conflicts));
    }

    /// Takes the next step for every faulty or offline replica. Removes from `replicas` those that
    /// it discards.
    pub(super) fn repair(&mut self, host: &mut impl ReplicaHost, replicas: &mut ScannedReplicas) {
        self.due.conditions.clear();
        if self.image.brokers().nth(1).is_none() {
            return;
        }
        let open = replicas.iter().map(|(key, published)| {
            if published.view.is_damaged() {
                (*key, ReplicaHealth::Damaged)
            } else {
                (*key, ReplicaHealth::Healthy)
            }
        });
        let unopened = self.unopened_replicas.iter();
        let unopened = unopened.map(|key| (*key, ReplicaHealth::OpenFailed));
        let mut discarded = Vec::new();
        for (key, condition) in open.chain(unopened) {
            match self.image.next_repair_step(key, self.own_id, condition) {
                Some(RepairAction::Discard) => {
                    let state = replicas.get(&key);
                    if state.is_some_and(|state| self.has_leader_responded(key, state)) {
                        discarded.push(key);
                    }
                }
                Some(_) => self.due.conditions.push((key, condition)),
                None => {}
            }
        }
        for key in discarded {
            replicas.remove(&key);
            if self.reopen_empty(host, key) {
                host.report(&self.image, ReconcileEvent::Rebuilt(key));
            }
        }
    }

    /// Whether the current leader has responded to this replica. A log is discarded only after such
    /// a response proves that the leader is running. The ISR is no proof, because it lists a dead
    /// leader until that broker is fenced.
    fn has_leader_responded(&self, key: PartitionKey, state: &PublishedState) -> bool {
        let epoch = self
            .image
            .partition(key)
            .map(|partition| partition.leader_epoch);
        epoch == Some(state.role_epoch)
            && matches!(
                state.log_match,
                LogMatch::Confirmed | LogMatch::MustCopyAgain
            )
    }

    /// Replaces a replica's log with an empty one. Returns whether the old one is gone.
    pub(super) fn reopen_empty(&mut self, host: &mut impl ReplicaHost, key: PartitionKey) -> bool {
        self.close(host, vec![key]);
        self.has_trash = true;
        if let Err(error) = self.trash.delete_replica(key) {
            self.mark_offline(host, key, error);
            return false;
        }
        self.keep_old_logs();
        self.open(host, &[key], false);
        true
    }

    /// After a loss of records, a replica may discard its log and copy the leader's log again. This
    /// function keeps such discarded logs on disk. If the leader fails before the copy is complete,
    /// a discarded log may be the last copy of the partition's records.
    pub(super) fn keep_old_logs(&mut self) {
        self.trash
            .keep(|key| is_copying_after_loss(&self.image, key, self.own_id));
    }

    /// Deletes each discarded log that was kept during a copy, once its replica is in sync again.
    /// Deletes all of them if the disk is nearly full, because the copies could otherwise never
    /// complete.
    pub(super) fn release_old_logs(&mut self) {
        if !self.trash.has_kept() {
            return;
        }
        let needs_space = self.storage.as_ref().is_some_and(|storage| {
            storage.is_full() || storage.space().free_bytes < storage.limits().high_bytes
        });
        if needs_space {
            tracing::warn!("the disk is nearly full; deleting the logs that a loss has outdated");
        }
        let is_needed = |key| !needs_space && is_copying_after_loss(&self.image, key, self.own_id);
        self.has_trash |= self.trash.release(is_needed);
    }

    fn quarantine_removed(&mut self, host: &mut impl ReplicaHost, key: PartitionKey) {
        self.removed_replicas.remove(&key);
        self.close(host, vec![key]);
        match self.trash.quarantine_replica(key) {
            Ok(name) => host.report(&self.image, ReconcileEvent::Quarantined(key, name)),
            Err(error) => tracing::error!(?key, %error, "cannot quarantine a removed replica"),
        }
    }

    fn delete_removed(&mut self, host: &mut impl ReplicaHost, key: PartitionKey) {
        self.removed_replicas.remove(&key);
        self.close(host, vec![key]);
        self.has_trash = true;
        if let Err(error) = self.trash.delete_replica(key) {
            tracing::error!(?key, %error, "cannot delete the files of a removed replica");
        }
    }
}

/// Whether the partition has had a loss, and `broker` has a replica of it that is not in sync.
fn is_copying_after_loss(image: &Image, key: PartitionKey, broker: BrokerId) -> bool {
    image.partition(key).is_some_and(|partition| {
        partition.loss_epoch > LeaderEpoch::default()
            && partition.replicas.contains(&broker)
            && !partition.isr.contains(&broker)
    })
}
