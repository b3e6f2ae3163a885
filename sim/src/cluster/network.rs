//! What brokers and clients send each other, and what becomes of it on the way.

use std::collections::BTreeSet;

use headwater_core::ids::{BrokerId, Peer};
use headwater_core::metadata::EncodedCommand;
use headwater_core::{quorum, replica};
use headwater_log::PartitionKey;

use super::broker::ProcessId;
use super::clients::{Answer, Produce, Read};
use super::faults::Fault;
use super::simulation::{Event, Simulation};

/// What reaches a broker.
#[derive(Clone)]
pub(super) enum Message {
    Quorum(quorum::Message),
    /// For whoever leads the quorum.
    Command(EncodedCommand),
    /// A follower says what it needs and how far it has got.
    Fetch {
        key: PartitionKey,
        by: Peer,
        process: ProcessId,
        fetch: replica::Fetch,
        /// It needs an answer.
        asks: bool,
    },
    /// Its leader answers the process that has asked.
    Records(ProcessId, PartitionKey, replica::Records),
    Diverged(ProcessId, PartitionKey, replica::Diverged),
    Produce(Produce),
    Read(Read),
}

#[derive(Clone)]
pub(super) struct Envelope {
    /// `None`: a client.
    from: Option<BrokerId>,
    to: BrokerId,
    /// Which process has it in its buffers, and does not look at them.
    waits_for: Option<ProcessId>,
    message: Message,
}

/// How often something becomes of a message, in 1,000 cases.
#[derive(Clone, Copy, Default)]
pub(super) struct Rates {
    pub(super) lost: u64,
    pub(super) repeated: u64,
    pub(super) late: u64,
}

#[derive(Default)]
pub(super) struct Network {
    pub(super) rates: Rates,
    /// From one broker to another one, nothing arrives.
    cut: BTreeSet<(BrokerId, BrokerId)>,
    /// Records from these brokers do not arrive, but small messages do.
    pub(super) loses_records: BTreeSet<BrokerId>,
}

impl Network {
    pub(super) fn cut(&mut self, from: BrokerId, to: BrokerId) {
        self.cut.insert((from, to));
    }

    pub(super) fn mend(&mut self, from: BrokerId, to: BrokerId) {
        self.cut.remove(&(from, to));
    }

    pub(super) fn carries_records(&self, from: BrokerId, to: BrokerId) -> bool {
        !self.cut.contains(&(from, to)) && !self.loses_records.contains(&from)
    }

    /// Everything arrives soon, and once.
    pub(super) fn mend_all(&mut self) {
        *self = Network::default();
    }
}

impl Simulation {
    pub(super) fn send(&mut self, from: BrokerId, to: BrokerId, message: Message) {
        let is_large = matches!(&message, Message::Records(_, _, it) if !it.batches.is_empty());
        if is_large && self.network.loses_records.contains(&from) {
            return;
        }
        let envelope = Envelope {
            from: Some(from),
            to,
            waits_for: None,
            message,
        };
        if self.meets(Fault::MessageRepeated, self.network.rates.repeated) {
            self.post(envelope.clone());
        }
        self.post(envelope);
    }

    fn post(&mut self, envelope: Envelope) {
        let delay_ms = self.delay_ms();
        if !self.meets(Fault::MessageLost, self.network.rates.lost) {
            self.after(delay_ms, Event::Arrive(envelope));
        }
    }

    /// A client asks. What it sends on one connection arrives in order: not before `after_ms`, and the time at which it does
    /// is returned.
    pub(super) fn ask(&mut self, to: BrokerId, after_ms: u64, message: Message) -> u64 {
        let arrives_ms = (self.now_ms + self.delay_ms()).max(after_ms + 1);
        let envelope = Envelope {
            from: None,
            to,
            waits_for: None,
            message,
        };
        self.after(arrives_ms - self.now_ms, Event::Arrive(envelope));
        arrives_ms
    }

    /// A client is answered.
    pub(super) fn answer(&mut self, answer: Answer) {
        let delay_ms = self.delay_ms();
        if !self.meets(Fault::MessageLost, self.network.rates.lost) {
            self.after(delay_ms, Event::Hear(answer));
        }
    }

    fn delay_ms(&mut self) -> u64 {
        match self.meets(Fault::MessageLate, self.network.rates.late) {
            true => self.rng.within(10, 400),
            false => self.rng.below(3),
        }
    }

    fn meets(&mut self, fault: Fault, per_mille: u64) -> bool {
        let meets = self.rng.per_mille(per_mille);
        if meets {
            self.check.counts.struck(fault);
        }
        meets
    }

    pub(super) fn arrive(&mut self, mut envelope: Envelope) {
        let Envelope {
            from,
            to,
            waits_for,
            ..
        } = envelope;
        let process = self.process(to).map(|process| process.id);
        let is_cut = from.is_some_and(|from| self.network.cut.contains(&(from, to)));
        if is_cut || process.is_none() || waits_for.is_some_and(|it| Some(it) != process) {
            return;
        }
        if let Some(wait_ms) = self.stands_still_for(to) {
            envelope.waits_for = process;
            return self.after(wait_ms, Event::Arrive(envelope));
        }
        match envelope.message {
            Message::Quorum(message) => {
                let from = from.expect("clients have no part in the quorum");
                self.quorum_turn(to, vec![quorum::Input::Message { from, message }]);
            }
            Message::Command(command) => self.place(to, command),
            Message::Fetch {
                key,
                by,
                process,
                fetch,
                asks,
            } => self.fetched(to, key, by, process, fetch, asks),
            Message::Records(process, key, records) => {
                self.fetch_answered(process, key, replica::Input::Replicate(records));
            }
            Message::Diverged(process, key, diverged) => {
                self.fetch_answered(process, key, replica::Input::Diverged(diverged));
            }
            Message::Produce(produce) => self.append(to, produce),
            Message::Read(read) => self.read(to, read),
        }
    }
}
