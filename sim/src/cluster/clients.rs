//! Simulated producers and consumers.

mod consumer;
mod producer;

pub(super) use self::consumer::{Consumer, Read, ReadAnswer};
pub(super) use self::producer::{Produce, Produced, Producer, batch_name};
use super::simulation::Simulation;

/// A broker's response to a client.
pub(super) enum Answer {
    Produced(Produced),
    Read(ReadAnswer),
}

impl Simulation {
    pub(super) fn hear(&mut self, answer: Answer) {
        match answer {
            Answer::Produced(produced) => self.produced(produced),
            Answer::Read(read) => self.has_read(read),
        }
    }
}
