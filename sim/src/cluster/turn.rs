//! Steps replicas and executes their outputs, modelled on `broker/src/storage/partition/shard.rs`, with one
//! step per input.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{AlterIsr, Command, IsrChange};
use headwater_core::replica::{Acks, Input, IsrProposal, Outcome, Output, Rejection, Ticket};
use headwater_log::PartitionKey;

use super::broker::Process;
use super::clients::{Produce, Produced, Response};
use super::simulation::Simulation;

impl Simulation {
    /// Handles a client's produce request.
    pub(super) fn append(&mut self, id: BrokerId, produce: Produce) {
        let process = self.process(id);
        let is_stopping = process
            .as_ref()
            .is_some_and(|process| process.stopping_since_ms.is_some());
        let storage = process.and_then(Process::storage);
        let slot = storage.and_then(|storage| {
            storage.next_ticket += 1;
            let ticket = Ticket(storage.next_ticket);
            Some((ticket, storage.slots.get_mut(&produce.key)?))
        });
        let Some((ticket, slot)) = slot.filter(|_| !is_stopping) else {
            return self.reject(id, produce);
        };
        let (key, append) = (produce.key, produce.append(ticket));
        slot.appends.insert(ticket, produce);
        self.turn(id, key, vec![Input::Append(append)]);
    }

    fn reject(&mut self, id: BrokerId, produce: Produce) {
        self.answer(Response::Produced(Produced {
            by: id,
            result: Err(Rejection::NotLeader),
            leader: None,
            produce,
        }));
    }

    /// Steps a replica and executes its outputs.
    pub(super) fn turn(&mut self, id: BrokerId, key: PartitionKey, inputs: Vec<Input>) {
        let now_ms = self.now_ms;
        let Some(process) = self.process(id) else {
            return;
        };
        let context = process.turn_context(now_ms);
        let storage = process.storage();
        let Some(slot) = storage.and_then(|storage| storage.slots.get_mut(&key)) else {
            return;
        };
        let outputs = slot.replica.step(&context, inputs);
        let broker = self.brokers.get_mut(&id).expect("it is one of them");
        let slot = broker.slot(key).expect("it is open");
        self.check.replica(id, key, slot);
        for output in outputs {
            self.carry_out(id, key, output);
        }
        self.answer_followers(id, key, false);
        self.begin_round(id);
    }

    fn carry_out(&mut self, id: BrokerId, key: PartitionKey, output: Output) {
        let storage = self.storage(id).expect("it has just taken a turn");
        match output {
            Output::Complete(ticket, result) => self.completed(id, key, ticket, result),
            Output::NeedSync => storage.rounds.sync(key),
            Output::StartEpoch(job) => storage.rounds.next.epochs.push(job),
            Output::MoveStart(job) => storage.rounds.next.starts.push(job),
            Output::NeedTruncate => storage.rounds.cut(key),
            Output::NeedReclaim => {
                let slot = storage.slots.get_mut(&key).expect("it is open");
                while slot.replica.reclaim(8).expect("the disk is well") {}
            }
            Output::Publish => {}
            Output::Fetch(fetch) => self.fetch(id, key, fetch),
            Output::AlterIsr(proposed) => self.change_in_sync(id, key, proposed),
            Output::StorageFailed(error) => panic!("storage failed: {error}"),
        }
    }

    fn completed(
        &mut self,
        id: BrokerId,
        key: PartitionKey,
        ticket: Ticket,
        result: Result<Outcome, Rejection>,
    ) {
        let now_ms = self.now_ms;
        let process = self.process(id).expect("it has just taken a turn");
        let (is_cut_off, process_id) = (process.is_cut_off(now_ms), process.id);
        let storage = process.storage().expect("it is open");
        let slot = storage.slots.get_mut(&key).expect("it is open");
        let epoch = slot.role.epoch();
        let Some(produce) = slot.appends.remove(&ticket) else {
            return;
        };
        let partition = storage.image.partition(key);
        let leader = partition.and_then(|partition| partition.leader);
        let result = result.map(|outcome| match outcome {
            Outcome::Appended { appended, .. } => appended.base_offset,
            Outcome::StartMoved(start) => start,
        });
        if let Ok(offset) = &result {
            // `Check::confirmed` verifies that an `acks=all` batch is committed, with a lease or without.
            assert!(
                !is_cut_off || produce.acks == Acks::All,
                "{process_id} confirms {offset} of {key:?}, and its session is over"
            );
            self.check.confirmed(process_id, epoch, &produce, *offset);
            self.trace.line(
                now_ms,
                format_args!(
                    "{process_id} confirms {}/{} at {offset}",
                    produce.producer, produce.first
                ),
            );
        }
        self.answer(Response::Produced(Produced {
            by: id,
            result,
            leader,
            produce,
        }));
    }

    fn change_in_sync(&mut self, id: BrokerId, key: PartitionKey, proposed: IsrProposal) {
        let change = IsrChange {
            partition: key,
            leader_epoch: proposed.leader_epoch,
            partition_epoch: proposed.partition_epoch,
            in_sync_followers: proposed.in_sync,
            resign_in_favor_of: proposed.resign_in_favor_of,
        };
        let (broker, changes) = (id, vec![change]);
        self.propose(id, &Command::AlterIsr(AlterIsr { broker, changes }));
    }

    /// Ticks all replicas of a broker.
    pub(super) fn tick(&mut self, id: BrokerId) {
        let Some(storage) = self.storage(id) else {
            return;
        };
        storage.empty_trash();
        let keys: Vec<_> = storage.slots.keys().copied().collect();
        for key in keys {
            self.turn(id, key, vec![Input::Tick]);
            self.answer_followers(id, key, true);
            self.fetch_again(id, key);
        }
    }
}
