//! Simulated producers and consumers.

mod consumer;
mod producer;

pub(super) use self::consumer::{Consumer, Read, ReadResponse};
pub(super) use self::producer::{Produce, Produced, Producer, batch_name};
use super::simulation::Simulation;

/// A broker's response to a client.
pub(super) enum Response {
    Produced(Produced),
    Read(ReadResponse),
}

impl Simulation {
    pub(super) fn hear(&mut self, response: Response) {
        match response {
            Response::Produced(produced) => self.produced(produced),
            Response::Read(read) => self.has_read(read),
        }
    }
}
