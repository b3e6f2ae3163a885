//! Messages between brokers and clients, and their faults in transit.

use std::collections::BTreeSet;

use headwater_core::ids::{BrokerId, Peer};
use headwater_core::metadata::EncodedCommand;
use headwater_core::{quorum, replica};
use headwater_log::PartitionKey;

use super::broker::ProcessId;
use super::clients::{Produce, Read, Response};
use super::faults::Fault;
use super::simulation::{Event, Simulation};

/// A message to a broker.
#[derive(Clone)]
pub(super) enum Message {
    Quorum(quorum::Message),
    /// For the quorum's leader.
    Command(EncodedCommand),
    /// A follower's fetch position and progress.
    Fetch {
        key: PartitionKey,
        by: Peer,
        process: ProcessId,
        fetch: replica::Fetch,
        /// Whether the follower expects a response.
        asks: bool,
    },
    /// The leader's response to the fetching process.
    Records(ProcessId, PartitionKey, replica::FetchedRecords),
    Diverged(ProcessId, PartitionKey, replica::Diverged),
    Produce(Produce),
    Read(Read),
}

#[derive(Clone)]
pub(super) struct Envelope {
    /// `None` for a client.
    from: Option<BrokerId>,
    to: BrokerId,
    /// The paused process in whose socket buffer the message waits.
    waits_for: Option<ProcessId>,
    message: Message,
}

/// Message fault rates, per mille.
#[derive(Clone, Copy, Default)]
pub(super) struct Rates {
    pub(super) lost: u64,
    pub(super) repeated: u64,
    pub(super) late: u64,
}

#[derive(Default)]
pub(super) struct Network {
    pub(super) rates: Rates,
    /// Directed links that drop all messages.
    cut: BTreeSet<(BrokerId, BrokerId)>,
    /// Records from these brokers do not arrive, but small messages do.
    pub(super) loses_records: BTreeSet<BrokerId>,
}

impl Network {
    pub(super) fn cut(&mut self, from: BrokerId, to: BrokerId) {
        self.cut.insert((from, to));
    }

    pub(super) fn heal(&mut self, from: BrokerId, to: BrokerId) {
        self.cut.remove(&(from, to));
    }

    pub(super) fn carries_records(&self, from: BrokerId, to: BrokerId) -> bool {
        !self.cut.contains(&(from, to)) && !self.loses_records.contains(&from)
    }

    /// Heals all network faults.
    pub(super) fn heal_all(&mut self) {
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

    /// Sends a client request. A connection is ordered, so it arrives after `after_ms`. Returns the
    /// arrival time.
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

    /// Sends a response to a client.
    pub(super) fn answer(&mut self, response: Response) {
        let delay_ms = self.delay_ms();
        if !self.meets(Fault::MessageLost, self.network.rates.lost) {
            self.after(delay_ms, Event::Hear(response));
        }
    }

    fn delay_ms(&mut self) -> u64 {
        if self.meets(Fault::MessageLate, self.network.rates.late) {
            self.rng.within(10, 400)
        } else {
            self.rng.below(3)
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
