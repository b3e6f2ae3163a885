//! The actions that change the cluster's state.

use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{
    Command, CommitTierHeads, LostWrites, MoveReplicas, RepairAction, ReplicaMove, ReportLogEnds,
    ReportReplicas, TierHead, TierHeadCommit, TopicConfig, UpdateTopic,
};
use headwater_core::replica::Disposal;
use headwater_record::Offset;

use super::broker::{Crash, Event};
use super::interned::Interned;
use super::metadata::{self, KEY};
use super::records::RecordId;
use super::state::State;
use super::transitions::Transitions;

/// A `u32` is a broker id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Action {
    /// The broker catches up with the committed metadata.
    Reconcile(u32),
    /// The follower's current fetch reaches the broker that it follows.
    Fetch(u32),
    /// The leader responds to the last fetch that it has received from the follower.
    Respond {
        leader: u32,
        follower: u32,
    },
    Sync(u32),
    /// The quorum applies the proposal at this position.
    Commit(usize),
    Unfence(u32),
    ReportLogEnd(u32),
    /// The broker deletes a removed replica, or resets a log that differs below its start.
    Dispose(u32),
    /// The broker takes the next repair step.
    Repair(u32),
    /// Applies local retention.
    Tick(u32),
    /// The leader uploads its sealed segments, and the quorum commits the head.
    Upload(u32),
    /// The delayed message at this position arrives.
    Deliver(usize),

    Append(u32),
    /// Deletes the records below the leader's high watermark.
    DeleteRecords(u32),
    Reassign(&'static [u32]),
    SetMinInSync(u32),
    ElectUnclean(u32),

    /// The quorum fences the broker, which keeps running.
    Fence(u32),
    /// The broker crashes and registers again. The time in between is like that of a slow broker.
    Restart(u32, Crash),
    /// The leader's clock advances past the time for which a follower may lag.
    Timeout(u32),
    Damage(u32),
    /// Keeps a copy of the message of [`Action::Fetch`], for [`Action::Deliver`].
    DelayFetch(u32),
    /// Keeps a copy of the message of [`Action::Respond`], for [`Action::Deliver`].
    DelayResponse {
        leader: u32,
        follower: u32,
    },
}

/// Adds the actions by which the brokers converge if no client and no fault interferes.
pub(super) fn protocol_actions(state: &State, mut add: impl FnMut(Action)) {
    state.ids().for_each(|id| add(Action::Reconcile(id)));
    (0..state.proposals.len()).for_each(|position| add(Action::Commit(position)));
    for id in state.ids() {
        let broker = state.broker(id);
        if broker.has_unsynced_writes {
            add(Action::Sync(id));
        }
        if state.image.broker(BrokerId(id)).is_some_and(|it| it.fenced) {
            add(Action::Unfence(id));
        }
        if broker.view.awaits_log_end {
            add(Action::ReportLogEnd(id));
        }
        if let Some(log) = &broker.log {
            if broker.view.disposal(log.log_match) != Disposal::Keep {
                add(Action::Dispose(id));
            }
            if broker.view.repair(broker.health).is_some() {
                add(Action::Repair(id));
            }
        }
        if broker.fetch.is_some() {
            add(Action::Fetch(id));
        }
        for (follower, _) in &broker.responses {
            add(Action::Respond {
                leader: id,
                follower: follower.broker.0,
            });
        }
    }
}

/// Computes the successors of states.
pub(super) struct Executor {
    pub(super) transitions: Transitions,
    /// Whether an election may record a loss. Otherwise a recorded loss excuses nothing.
    pub(super) allows_loss: bool,
    /// Before a leader appends, it must reserve the offsets in the metadata. If this is set, a
    /// reservation is committed in a later step, like any other proposal. If not, the quorum
    /// applies it in the step that requests it, and a leader with current metadata sees the result
    /// in that step too.
    pub(super) defers_reservations: bool,
}

impl Executor {
    /// Returns `None` if the action is impossible or changes nothing.
    pub(super) fn next(&mut self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        self.perform(&mut next, action)?;
        (next != *state).then_some(next)
    }

    fn perform(&mut self, state: &mut State, action: Action) -> Option<()> {
        match action {
            Action::Reconcile(id) => {
                let view = self.transitions.view(&state.image, BrokerId(id));
                if view != state.broker(id).view {
                    self.step(state, id, Event::Reconcile(view));
                }
            }
            Action::Fetch(follower) => {
                let (leader, fetch) = fetch_message(state, follower)?;
                self.step(state, leader, fetch);
            }
            Action::Respond { leader, follower } => {
                let response = response_message(state, leader, follower)?;
                self.step(state, follower, response);
            }
            Action::Sync(id) => self.step(state, id, Event::Sync),
            Action::Commit(position) => {
                let command = state.proposals.remove(position);
                self.commit_interned(state, &command)?;
            }
            Action::Unfence(id) => {
                // A broker requests unfencing only after it has given up its old roles.
                self.is_current(state, id).then_some(())?;
                self.commit(state, Command::UnfenceBroker(state.broker(id).view.peer))?;
            }
            Action::ReportLogEnd(id) => {
                let end = state.log(id)?.candidate_end(state.bounds());
                let (broker, ends) = (state.broker(id).view.peer, vec![(KEY, end)]);
                self.commit(
                    state,
                    Command::ReportLogEnds(ReportLogEnds { broker, ends }),
                )?;
            }
            Action::Dispose(id) => match state.broker(id).view.disposal(state.log(id)?.log_match) {
                Disposal::Keep => {}
                Disposal::Delete | Disposal::Quarantine => self.step(state, id, Event::Delete),
                Disposal::Reset => self.step(state, id, Event::ReopenEmpty),
            },
            Action::Repair(id) => self.repair(state, id)?,
            Action::Tick(id) => self.step(state, id, Event::Tick),
            Action::Upload(id) => self.upload(state, id)?,
            Action::Deliver(position) => {
                let (receiver, message) = state.delayed.remove(position);
                self.step(state, receiver, message);
            }

            Action::Append(id) => {
                let (record, before) = (state.next_record, state.broker(id).clone());
                self.step(state, id, Event::Append(record));
                let after = state.broker(id).clone();
                // A leader appends only after it has seen its reservation of offsets in the
                // metadata. So if its metadata is outdated, the append may still be waiting.
                let is_complete = after.records() != before.records() || self.is_current(state, id);
                (after != before && (is_complete || self.defers_reservations)).then_some(())?;
                state.next_record = RecordId(record.0 + 1);
            }
            Action::DeleteRecords(id) => {
                let before = state
                    .log(id)
                    .filter(|_| state.broker(id).leads())?
                    .high_watermark;
                state.history.deletable_before = state.history.deletable_before.max(before);
                self.step(state, id, Event::DeleteRecords(before));
            }
            Action::Reassign(target) => {
                let replicas = target.iter().copied().map(BrokerId).collect();
                let moves = vec![ReplicaMove {
                    partition: KEY,
                    replicas,
                }];
                self.commit(state, Command::ReassignPartitions(MoveReplicas { moves }))?;
            }
            Action::SetMinInSync(min) => self.commit(state, set_min_in_sync(state, min))?,
            Action::ElectUnclean(id) => {
                let (partition, broker) = (KEY, BrokerId(id));
                self.commit(state, Command::ElectUncleanLeader { partition, broker })?;
            }

            Action::Fence(id) => {
                self.commit(state, Command::FenceBroker(state.broker(id).view.peer))?
            }
            Action::Restart(id, crash) => self.restart(state, id, crash)?,
            Action::Timeout(id) => {
                state.broker(id).leads().then_some(())?;
                self.step(state, id, Event::Timeout);
            }
            Action::Damage(id) => {
                state.log(id)?;
                self.step(state, id, Event::Damage);
            }
            Action::DelayFetch(follower) => state.delayed.push(fetch_message(state, follower)?),
            Action::DelayResponse { leader, follower } => {
                let response = response_message(state, leader, follower)?;
                state.delayed.push((follower, response));
            }
        }
        Some(())
    }

    /// Whether the broker has caught up with the committed metadata.
    fn is_current(&mut self, state: &State, id: u32) -> bool {
        self.transitions.view(&state.image, BrokerId(id)) == state.broker(id).view
    }

    fn step(&mut self, state: &mut State, id: u32, event: Event) {
        let Some(transition) = self.transitions.step(state.broker(id), event) else {
            state.has_panicked = true;
            return;
        };
        state.brokers[id as usize - 1] = transition.next.clone();
        let (committed, has_seen_loss) =
            (transition.next.committed_records(), state.has_seen_loss(id));
        let history = &mut state.history;
        for (offset, record) in committed.iter() {
            history.ever_committed.add(offset, record);
        }
        history.ever_deleted_before = history.ever_deleted_before.max(transition.deleted_before);
        if has_seen_loss {
            for (offset, record) in committed.iter() {
                history.committed.add(offset, record);
            }
            for &(offset, record) in &transition.acknowledged {
                history.acknowledged.add(offset, record);
            }
            history.deleted_before = history.deleted_before.max(transition.deleted_before);
        }
        for command in transition.proposals.clone() {
            if matches!(*command, Command::ReserveOffsets(_)) && !self.defers_reservations {
                self.reserve_at_once(state, id, &command);
            } else {
                self.propose(state, command);
            }
        }
    }

    fn reserve_at_once(&mut self, state: &mut State, id: u32, command: &Interned<Command>) {
        let was_current = self.is_current(state, id);
        if self.commit_interned(state, command).is_some() && was_current {
            let view = self.transitions.view(&state.image, BrokerId(id));
            self.step(state, id, Event::Reconcile(view));
        }
    }

    fn propose(&mut self, state: &mut State, command: Interned<Command>) {
        state.proposals.push(command);
        state.proposals.sort_by_key(Interned::id);
        state.proposals.dedup();
        self.drop_ineffective_proposals(state);
    }

    fn drop_ineffective_proposals(&mut self, state: &mut State) {
        let image = &state.image;
        state
            .proposals
            .retain(|command| self.transitions.apply(image, command) != *image);
    }

    fn commit(&mut self, state: &mut State, command: Command) -> Option<()> {
        let command = self.transitions.commands.intern(command);
        self.commit_interned(state, &command)
    }

    /// Returns `None` if the command is rejected or changes nothing.
    fn commit_interned(&mut self, state: &mut State, command: &Interned<Command>) -> Option<()> {
        let loss_epoch = state.partition().loss_epoch;
        let image = self.transitions.apply(&state.image, command);
        (image != state.image).then_some(())?;
        state.image = image;
        if self.allows_loss && state.partition().loss_epoch > loss_epoch {
            state.accept_loss();
        }
        self.drop_ineffective_proposals(state);
        Some(())
    }

    fn restart(&mut self, state: &mut State, id: u32, crash: Crash) -> Option<()> {
        let lost_writes = match crash {
            Crash::Kill => LostWrites::None,
            Crash::PowerLoss => LostWrites::Unsynced,
            Crash::LogLoss => LostWrites::Any,
        };
        let loss_epoch = state.partition().loss_epoch;
        self.commit(
            state,
            metadata::registration(&state.image, BrokerId(id), lost_writes),
        )?;
        state.delayed.retain(|(receiver, _)| *receiver != id);
        let view = self.transitions.view(&state.image, BrokerId(id));
        self.step(state, id, Event::Restart(crash, view));
        // If a partition's only replica may have lost writes, its registration records a loss in
        // the metadata. The restart has now shown which records survived, so the checks can stop
        // requiring the lost ones.
        if self.allows_loss && state.partition().loss_epoch > loss_epoch {
            state.accept_loss();
        }
        Some(())
    }

    fn repair(&mut self, state: &mut State, id: u32) -> Option<()> {
        let broker = state.broker(id);
        if broker.view.repair(broker.health)? == RepairAction::Discard {
            self.step(state, id, Event::ReopenEmpty);
        } else {
            let report = ReportReplicas {
                broker: broker.view.peer,
                conditions: vec![(KEY, broker.health)],
            };
            let command = self
                .transitions
                .commands
                .intern(Command::ReportReplicas(report));
            self.propose(state, command);
        }
        Some(())
    }

    fn upload(&mut self, state: &mut State, id: u32) -> Option<()> {
        let (log, previous) = (state.log(id)?, state.broker(id).view.tier);
        let from = previous.map_or(Offset::ZERO, |head| head.end);
        let (leader_epoch, end) = log.uploadable.filter(|(_, end)| from < *end)?;
        let (records, parent) = (log.records, previous.map(|head| head.number));
        let head = TierHead {
            number: parent.map_or(0, |number| number + 1),
            leader_epoch,
            start: Offset::ZERO,
            end,
            record_epoch: log.sealed_epoch,
            first_dirty_offset: Offset::ZERO,
        };
        let (broker, heads) = (
            BrokerId(id),
            vec![TierHeadCommit {
                partition: KEY,
                parent,
                head,
            }],
        );
        self.commit(
            state,
            Command::CommitTierHeads(CommitTierHeads { broker, heads }),
        )?;
        for (offset, record) in records.iter().filter(|it| (from..end).contains(&it.0)) {
            state.tier.add(offset, record);
        }
        Some(())
    }
}

fn fetch_message(state: &State, follower: u32) -> Option<(u32, Event)> {
    let broker = state.broker(follower);
    let (leader, fetch) = (broker.view.role.leader()?, broker.fetch?);
    Some((leader.0, Event::Fetch(broker.view.peer, fetch)))
}

/// A response reaches only the process that sent the fetch.
fn response_message(state: &State, leader: u32, follower: u32) -> Option<Event> {
    let process = state.broker(follower).view.peer;
    let mut responses = state.broker(leader).responses.iter();
    let (_, response) = responses.find(|(peer, _)| *peer == process)?;
    Some(Event::Response(response.clone()))
}

fn set_min_in_sync(state: &State, min: u32) -> Command {
    let topic = metadata::topic(&state.image);
    Command::UpdateTopic(UpdateTopic {
        id: TopicId(KEY.topic),
        expected_revision: topic.revision,
        partition_count: None,
        replication_factor: None,
        assignments: Vec::new(),
        config: TopicConfig {
            min_in_sync_replicas: Some(min),
            ..topic.config.clone()
        },
    })
}
