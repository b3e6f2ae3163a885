//! Checks each state that a replica publishes against the partition's history.

use headwater_core::ids::TopicId;
use headwater_core::metadata::GAPS_LEVEL;
use headwater_core::node::{PublishedState, ReconcileEvent};
use headwater_core::replica::{Outcome, Rejection};
use headwater_log::{Disk as _, Log, PartitionKey};
use headwater_record::{Batch, LeaderEpoch, Offset, batches};

use super::history::{holds, is_compacted};
use crate::cluster::check::Exemption;
use crate::cluster::machine::MachineId;
use crate::cluster::process::LocalPartition;
use crate::cluster::simulation::Simulation;

impl Simulation {
    pub(in crate::cluster) fn observe_replica(&mut self, id: MachineId, local: &LocalPartition) {
        let key = local.key;
        let Some(state) = local.published() else {
            return;
        };
        // Skip a stale view of the log. If resetting the log fails halfway, the broker stops
        // without publishing a new view.
        if state.view.is_stale() && self.serving(id).is_some_and(|it| it.storage.has_failed()) {
            return;
        }
        // Skip a leader that is still recovering from a loss of records or from a disaster. Its log
        // may still change, and nothing reads it yet.
        if state.is_recovering || !self.try_inherit_history(key, &state) {
            return;
        }
        self.observe_tiered_replica(id, key, &state);
        let Some(head) = self.check.image.partition(key).map(|it| it.tier) else {
            return;
        };
        if !self.check.history(key).covers(state.role_epoch) {
            return;
        }
        if let Some(epoch) = state.leading_epoch {
            if epoch > self.check.history(key).started_epoch {
                self.note_unrecorded_loss(id, key, &state);
            }
            // After a loss, a leader may first reset its log to the tier's end.
            let is_behind_tier = head.is_some_and(|head| state.high_watermark < head.end);
            if is_behind_tier && self.check.history(key).may_lose() {
                return;
            }
            self.check_new_leader(id, key, epoch, &state);
        } else if local.compared_end.get() == Offset::ZERO {
            self.note_unrecorded_loss(id, key, &state);
        }
        if self.check.history(key).is_abandoned {
            return;
        }
        self.check_loss_is_applied_once(id, key, &state);
        self.observe_compacted_replica(id, local, &state);
        let history = self.check.history(key);
        let (view, end) = (&state.view, state.high_watermark);
        let start = view.log_start();
        history.highest_log_start = start.max(history.highest_log_start);
        let is_deletable = start <= history.deletable_end
            || history.is_internal
            || history.gaps.joins(history.deletable_end, start);
        assert!(is_deletable, "{id} has deleted {key:?} up to {start}");
        if let Some(epoch) = state.serving_epoch {
            history.check_deletion(id, epoch, start);
        }
        let known_end = history.end;
        let mut position = local.compared_end.get().min(end).max(view.local_start());
        while position < end {
            let slice = match view.read(position, end, 1 << 20) {
                Ok(slice) => slice,
                // Continue with the records that the history lacks.
                Err(_) if history.damaged_on == Some(id) && position < history.end => {
                    Exemption::DamagedReplicaUnread.count();
                    position = history.end.min(end);
                    continue;
                }
                Err(error) => panic!("{id} cannot read {key:?} at {position}: {error}"),
            };
            for batch in batches(slice.bytes) {
                let batch = batch.expect("the log has verified the batch");
                local.audit.borrow_mut().is_due |= is_compacted(batch.header());
                history.commit(id, batch);
            }
            position = slice.next_offset;
        }
        local.compared_end.set(position);
        if state.leading_epoch.is_some() {
            history.check_earlier_acknowledgements();
        }
        if known_end < history.end {
            self.check_mirrored_history(key, known_end);
        }
        self.observe_transactions(id, key, &state);
    }

    /// A partition's only in-sync replica loses its unsynced records in a power cut. Below feature
    /// level 14, the metadata does not record such a loss. This function detects the case, and
    /// tells the checks to allow the loss.
    fn note_unrecorded_loss(&mut self, id: MachineId, key: PartitionKey, state: &PublishedState) {
        let Some(serving) = self.serving(id) else {
            return;
        };
        let (own_id, image) = (
            serving.registration.broker,
            serving.reconciler.image().clone(),
        );
        let is_only_replica = image.partition(key).is_some_and(|it| it.isr == [own_id]);
        let has_lost_power = self.machine(id).power_loss_ends.contains_key(&key);
        let history = self.check.history(key);
        let is_short = state.view.end() < history.end;
        let may_lose =
            is_only_replica && has_lost_power && history.has_unsynced_commits && is_short;
        if may_lose && history.was_below_gaps_level && !history.may_lose() {
            Exemption::UnrecordedLoss.count();
            history.may_have_unrecorded_loss = true;
        }
    }

    /// Checks that the leader of a new epoch has all committed records, unless a loss is allowed.
    fn check_new_leader(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        epoch: LeaderEpoch,
        state: &PublishedState,
    ) {
        if epoch <= self.check.history(key).started_epoch {
            return;
        }
        let head = self.check.image.partition(key).and_then(|it| it.tier);
        let history = self.check.history(key);
        let (may_lose, is_recorded) = (
            history.may_lose(),
            history.loss_epoch > history.started_epoch,
        );
        (history.started_epoch, history.may_have_unrecorded_loss) = (epoch, false);
        if history.damaged_on == Some(id) {
            // The checker cannot compare a damaged log.
            if may_lose {
                history.abandon();
            }
            return;
        }
        let missing = history.first_missing(&state.view, head.map(|it| it.end).unwrap_or_default());
        let end = missing
            .as_ref()
            .map_or(history.end, |it| it.header().base_offset);
        let committed_end = history.end;
        assert!(
            may_lose || missing.is_none(),
            "{id} leads {key:?} without the committed records {end}..{committed_end}"
        );
        if may_lose {
            // After an earlier loss, the history may start beyond the end of this log.
            let end = end.min(state.view.end());
            let starts_at_tier_end = head.is_some_and(|it| it.end == state.view.local_start());
            if starts_at_tier_end && end == state.view.local_start() {
                history.keep_tiered_outcomes(end);
            }
            let reuses_offsets = history.check_gap(end..committed_end);
            history.truncate(end, state.view.log_start());
            let loss_end = &mut history.compaction.loss_end;
            *loss_end = state.view.end().max(*loss_end);
            if starts_at_tier_end {
                history.forget_producers();
            }
            if end < committed_end {
                self.notify_consumers_of_loss(key, reuses_offsets.then_some(end));
            }
        }
        self.check.history(key).gaps.may_reuse_offsets = !self.leaves_gaps(key);
        self.check.history(key).was_below_gaps_level =
            self.check.image.feature_level() < GAPS_LEVEL;
        if let Some(first) = missing {
            self.check.history(key).loss_epoch = epoch;
            self.note(format_args!("{key:?} loses {end}..{committed_end}"));
            self.check_loss(id, key, &first, is_recorded);
        }
    }

    pub(super) fn leaves_gaps(&self, key: PartitionKey) -> bool {
        let image = &self.check.image;
        let topic = image.topic_by_id(TopicId(key.topic));
        topic.is_some_and(|topic| image.leaves_gaps(topic))
    }

    /// Checks the loss of records from `first` on. Unless an operator has accepted it, they were
    /// unsynced, and every replica that had them has lost power or was fenced at the election.
    fn check_loss(
        &mut self,
        leader: MachineId,
        key: PartitionKey,
        first: &Batch,
        is_recorded: bool,
    ) {
        let history = self.check.history(key);
        if history.accepted_loss_count > 0 && is_recorded {
            history.accepted_loss_count -= 1;
            return self.check.counts.count("losses that an operator accepted");
        }
        let from = first.header().base_offset;
        assert!(
            history.has_unsynced_commits,
            "{key:?} has lost synced records from {from}"
        );
        self.check
            .counts
            .count("losses that durability `replicated` allows");
        let replicas = self
            .check
            .image
            .partition(key)
            .map(|it| it.replicas.clone());
        let mut replicas = replicas.unwrap_or_default();
        let fenced = &self.check.history(key).fenced_at_loss;
        replicas.retain(|it| !fenced.contains(it));
        for id in self.machine_ids().into_iter().filter(|id| *id != leader) {
            let machine = self.machine(id);
            if !is_recorded {
                // A former replica refuses to give up the records.
                let has_log = machine.disk.exists(&Log::dir(key)).unwrap_or(true);
                if has_log {
                    self.check.history(key).abandon();
                }
                continue;
            }
            let has_lost_power = machine
                .power_loss_ends
                .get(&key)
                .is_some_and(|end| from < *end);
            let is_replica = machine.broker.is_some_and(|it| replicas.contains(&it));
            let state = self.serving(id).and_then(|it| it.replicas.state(key));
            let has_records =
                state.is_some_and(|it| it.view.local_start() <= from && holds(&it.view, first));
            assert!(
                !has_records || has_lost_power || !is_replica,
                "{key:?} has lost offset {from}, which {id} holds"
            );
        }
    }

    pub(in crate::cluster) fn observe_reconcile_event(
        &mut self,
        id: MachineId,
        event: ReconcileEvent,
    ) {
        match event {
            ReconcileEvent::Opened(key, report) => {
                let is_intact = report.damaged.is_empty() && !report.start_lost;
                let is_expected = is_intact || self.check.history(key).damaged_on == Some(id);
                assert!(
                    is_expected,
                    "{id} has lost synced data of {key:?}: {report:?}"
                );
                let own_id = self.machine(id).broker;
                let partition = self.check.image.partition(key);
                let is_only_copy = partition.is_some_and(|it| it.isr == own_id.as_slice());
                let history = self.check.history(key);
                if is_only_copy && history.damaged_on == Some(id) {
                    // When a log is opened, it also replays the batches of its first segment that
                    // are below the log start. Damage there destroys a batch too, but
                    // `report.damaged` omits it. So add such a batch here.
                    let batch = history.damaged_batch.clone();
                    let deleted = batch.filter(|it| it.end <= history.highest_log_start);
                    history.destroyed.extend(deleted);
                }
                if !is_intact && is_only_copy {
                    self.note(format_args!(
                        "{id} has the only copy of {key:?}, without {:?}",
                        report.damaged
                    ));
                    self.check.history(key).destroyed.extend(report.damaged);
                }
            }
            ReconcileEvent::Offline(key, error) => {
                self.note(format_args!("{id} cannot open {key:?}: {error}"));
                assert!(
                    self.machine(id).may_disk_fail(),
                    "{id} cannot open {key:?}: {error}"
                );
            }
            ReconcileEvent::Rebuilt(key) => {
                self.note(format_args!("{id} rebuilds {key:?}"));
                self.check.counts.count("replicas that were rebuilt");
                let damaged_on = self.check.history(key).damaged_on.take();
                assert_eq!(
                    damaged_on,
                    Some(id),
                    "an intact replica of {key:?} was discarded"
                );
            }
            ReconcileEvent::Quarantined(key, _) => {
                self.check
                    .counts
                    .count("former replicas that were quarantined");
                let has_loss = self.check.history(key).loss_epoch > LeaderEpoch::default();
                assert!(has_loss, "{id} quarantines {key:?} without a recorded loss");
            }
            ReconcileEvent::LossPossible(_) => {}
            ReconcileEvent::Conflicts(conflicts) => {
                for conflict in conflicts {
                    let is_abandoned = self.check.history(conflict.key).is_abandoned;
                    assert!(
                        is_abandoned,
                        "the leader lacks records of {id}: {conflict:?}"
                    );
                }
            }
        }
    }

    pub(in crate::cluster) fn on_records_deleted(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        before: Offset,
        result: Result<Outcome, Rejection>,
    ) {
        let state = self.serving(id).and_then(|it| it.replicas.state(key));
        if let (Ok(_), Some(epoch)) = (result, state.and_then(|it| it.leading_epoch)) {
            self.note(format_args!("{id} has deleted {key:?} up to {before}"));
            self.check.counts.count("deletions of records");
            let image = self.serving(id).map(|it| it.reconciler.image().clone());
            let topic = image
                .as_ref()
                .and_then(|it| it.topic_by_id(TopicId(key.topic)));
            let is_recorded = image
                .as_ref()
                .zip(topic)
                .is_some_and(|(image, topic)| image.leaves_gaps(topic));
            let history = self.check.history(key);
            if history.deletion < (epoch, before) {
                history.deletion = (epoch, before);
                history.is_deletion_recorded = is_recorded;
            }
        }
    }
}
