//! A broker's Raft node and the commands it proposes. Commands may be lost, so proposers retry.

use std::sync::Arc;

use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{Command, EncodedCommand, LogEnd, Partition, ReportLogEnds};
use headwater_core::quorum::{Context, Input, Output};
use headwater_core::replica::Ticket;
use headwater_log::PartitionKey;

use super::broker::{Step, registration};
use super::check::has;
use super::network::Message;
use super::simulation::Simulation;

impl Simulation {
    /// Steps a broker's Raft node, if the broker is running.
    pub(super) fn quorum_turn(&mut self, id: BrokerId, inputs: Vec<Input>) {
        let (now_ms, random) = (self.now_ms, self.rng.bits());
        let Some(process) = self.process(id) else {
            return;
        };
        let now_ms = process.now(now_ms).monotonic_ms;
        let context = Context { now_ms, random };
        let before = process.quorum.image().clone();
        let outputs = process
            .quorum
            .step(&context, inputs)
            .expect("the disk is well");
        let status = process.quorum.status(&context);
        process.lease_ms = status.lease_renewed_at_ms.unwrap_or(0);
        let confirmed_ms = status.confirmed_ms.unwrap_or(0);
        process.last_confirmed_ms = process.last_confirmed_ms.max(confirmed_ms);
        let informed_ms = status.fresh_as_of_ms.map(|ms| process.started_ms + ms - 1);
        let image = process.quorum.image().clone();
        if !Arc::ptr_eq(&before, &image) {
            self.hear_news(id);
        }
        for output in outputs {
            match output {
                Output::Send { to, message } => self.send(id, to, Message::Quorum(message)),
                Output::Committed {
                    position: at,
                    result,
                } => self.check.decided(self.now_ms, at, result),
                // The proposer retries.
                Output::Appended { .. } | Output::NotLeader { .. } => {}
            }
        }
        for (key, partition) in self.check.metadata(id, (&status, informed_ms), &image) {
            let name = &image
                .topic_by_id(TopicId(key.topic))
                .expect("it is there")
                .name;
            self.note(format_args!("{name}/{} is {partition:?}", key.index));
            self.check_candidates(key, &partition);
        }
    }

    /// Checks that all in-sync and eligible replicas have every committed record.
    fn check_candidates(&mut self, key: PartitionKey, partition: &Partition) {
        let Some(last) = self.check.committed(key).last(partition.loss_epoch) else {
            return;
        };
        for id in partition.isr.iter().chain(&partition.eligible) {
            let broker = self.brokers.get_mut(id).expect("it is one of them");
            let has_all = broker
                .slot(key)
                .is_none_or(|slot| has(&slot.replica, &last));
            assert!(
                has_all,
                "{id} may lead and lacks {:?}: {partition:?}",
                last.header()
            );
        }
    }

    /// Schedules the reconciliation of a new image.
    fn hear_news(&mut self, id: BrokerId) {
        let delay_ms = match self.rng.below(50) {
            0 => self.rng.below(1_000),
            _ => self.rng.below(10),
        };
        let process = self.process(id).expect("it has just taken a turn");
        if !std::mem::replace(&mut process.has_news, true) {
            let process = process.id;
            self.later(process, delay_ms, Step::Reconcile);
        }
    }

    /// Sends a command to the quorum's leader, as far as this broker knows it.
    pub(super) fn propose(&mut self, id: BrokerId, command: &Command) {
        let now_ms = self.now_ms;
        let Some(process) = self.process(id) else {
            return;
        };
        let command =
            EncodedCommand::encode(command, process.quorum.image()).expect("it has bounds");
        let now_ms = process.now(now_ms).monotonic_ms;
        let status = process.quorum.status(&Context { now_ms, random: 0 });
        match status.leader {
            Some(leader) if leader == id => self.place(id, command),
            Some(leader) => self.send(id, leader, Message::Command(command)),
            None => {}
        }
    }

    /// Appends a command to the Raft log, if this broker is the leader.
    pub(super) fn place(&mut self, id: BrokerId, command: EncodedCommand) {
        let ticket = Ticket(0);
        self.quorum_turn(id, vec![Input::Propose { ticket, command }]);
    }

    /// Proposes the commands that a broker currently needs.
    pub(super) fn wish(&mut self, id: BrokerId) {
        for command in self.wishes(id) {
            self.propose(id, &command);
        }
    }

    fn wishes(&mut self, id: BrokerId) -> Vec<Command> {
        let Some(process) = self.process(id) else {
            return Vec::new();
        };
        let Some(peer) = process.peer() else {
            return vec![registration(&process.identity).into()];
        };
        let is_stopping = process.stopping_since_ms.is_some();
        let storage = process.storage().expect("it has registered");
        // Use the reconciled image: a broker is only useful once its partitions are open.
        let image = storage.image.clone();
        let own = image.broker(id).expect("it has registered");
        let mut wishes = Vec::new();
        match (own.fenced, is_stopping) {
            (true, false) => wishes.push(Command::UnfenceBroker(peer)),
            (false, true) => wishes.push(Command::FenceBroker(peer)),
            _ => {}
        }
        let ends: Vec<_> = image
            .awaited_log_ends(id)
            .filter_map(|key| {
                let slot = storage.slots.get(&key)?;
                Some((key, LogEnd::of(slot.replica.log())))
            })
            .collect();
        if !ends.is_empty() {
            let broker = peer;
            wishes.push(Command::ReportLogEnds(ReportLogEnds { broker, ends }));
        }
        let unconfirmed = |topic: &&uuid::Uuid| {
            image
                .deleted_topics()
                .any(|(id, gone)| id.0 == **topic && gone.pending_brokers.contains(&peer.broker))
        };
        let gone = storage.gone.iter().filter(unconfirmed);
        wishes.extend(gone.map(|topic| Command::ConfirmTopicDeleted {
            id: TopicId(*topic),
            broker: id,
        }));
        wishes
    }
}
