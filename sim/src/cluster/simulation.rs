//! The event loop: virtual time, randomness and the event queue.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use headwater_core::ids::{BrokerId, TopicId};

use super::broker::{Broker, ProcessId, Step};
use super::check::Check;
use super::clients::{Consumer, Producer, Response};
use super::faults::Weather;
use super::network::{Envelope, Network};
use crate::rng::Rng;
use crate::trace::Trace;

/// Range of the duration of the fault phase.
const FAULTS_MS: (u64, u64) = (45_000, 70_000);
/// Producers continue for this long after the last fault.
const CALM_MS: u64 = 4_000;
/// Deadline for the cluster to recover by itself.
const RECOVERY_MS: u64 = 60_000;

/// A scheduled event.
pub(super) enum Event {
    /// A message reaches a broker.
    Arrive(Envelope),
    /// A response reaches a client.
    Hear(Response),
    /// A process runs a step, if it still exists.
    Go(ProcessId, Step),
    /// A broker restarts.
    Start(BrokerId),
    Produce(usize),
    Consume(usize),
    /// Topics are created if there are too few.
    LookAfterTopics,
    Strike,
    /// A directed link is healed.
    Heal(BrokerId, BrokerId),
    /// A broker's large messages arrive again.
    HealMtu(BrokerId),
}

pub(super) struct Simulation {
    pub(super) now_ms: u64,
    pub(super) rng: Rng,
    queue: BTreeMap<(u64, u64, u64), Event>,
    queued: u64,
    pub(super) trace: Trace,
    pub(super) weather: Weather,
    pub(super) network: Network,
    pub(super) brokers: BTreeMap<BrokerId, Broker>,
    pub(super) producers: Vec<Producer>,
    pub(super) consumers: Vec<Consumer>,
    /// Whether producers have stopped creating batches.
    pub(super) is_quiet: bool,
    /// Topics from which a replica may have been removed.
    pub(super) shrunk: BTreeSet<TopicId>,
    pub(super) check: Check,
}

impl Simulation {
    pub(super) fn new(seed: u64, keep_trace: bool) -> Simulation {
        let mut rng = Rng::new(seed);
        let brokers = Broker::found(&mut rng);
        let mut simulation = Simulation {
            now_ms: 1,
            weather: Weather::draw(&mut rng),
            rng,
            queue: BTreeMap::new(),
            queued: 0,
            trace: Trace::new(keep_trace),
            network: Network::default(),
            brokers,
            producers: Vec::new(),
            consumers: Vec::new(),
            is_quiet: false,
            shrunk: BTreeSet::new(),
            check: Check::default(),
        };
        simulation.network.rates = simulation.weather.network;
        let ids: Vec<BrokerId> = simulation.brokers.keys().copied().collect();
        for id in ids {
            simulation.after(0, Event::Start(id));
        }
        simulation.after(500, Event::LookAfterTopics);
        simulation.after(8_000, Event::Strike);
        simulation
    }

    /// Runs the fault phase, then runs without faults until the cluster has recovered.
    pub(super) fn run(&mut self) {
        let faults_ms = self.rng.within(FAULTS_MS.0, FAULTS_MS.1);
        self.run_until(faults_ms);
        self.end_faults();
        self.run_until(faults_ms + CALM_MS);
        self.is_quiet = true;
        while let Err(missing) = self.has_recovered() {
            assert!(
                self.now_ms < faults_ms + RECOVERY_MS,
                "it does not come back by itself: {missing}"
            );
            self.run_until(self.now_ms + 500);
        }
        self.note(format_args!("all is well"));
    }

    fn run_until(&mut self, end_ms: u64) {
        while let Some(next) = self.queue.first_entry()
            && next.key().0 <= end_ms
        {
            self.now_ms = next.key().0;
            match next.remove() {
                Event::Arrive(envelope) => self.arrive(envelope),
                Event::Hear(response) => self.hear(response),
                Event::Go(process, step) => self.go(process, step),
                Event::Start(broker) => self.start(broker),
                Event::Produce(producer) => self.produce(producer),
                Event::Consume(consumer) => self.consume(consumer),
                Event::LookAfterTopics => self.look_after_topics(),
                Event::HealMtu(broker) => _ = self.network.loses_records.remove(&broker),
                Event::Strike => self.strike(),
                Event::Heal(from, to) => self.network.heal(from, to),
            }
        }
        self.now_ms = end_ms;
    }

    pub(super) fn after(&mut self, delay_ms: u64, event: Event) {
        self.queued += 1;
        let key = (self.now_ms + delay_ms, self.rng.bits(), self.queued);
        self.queue.insert(key, event);
    }

    pub(super) fn note(&mut self, line: fmt::Arguments<'_>) {
        self.trace.line(self.now_ms, line);
    }

    /// Picks a random broker, running or not.
    pub(super) fn any_broker(&mut self) -> BrokerId {
        BrokerId(1 + self.rng.below(self.brokers.len() as u64) as u32)
    }
}
