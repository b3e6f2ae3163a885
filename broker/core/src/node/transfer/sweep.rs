//! Decides which transfer objects a broker deletes. Deleting an object too early is harmless: its
//! records are then sent directly. So this needs neither a clock nor a confirmation.

use std::collections::BTreeSet;

use headwater_log::planted::{self, Bug};

use super::messages::ObjectId;
use super::packer::Packer;
use crate::ids::{BrokerId, Peer};
use crate::metadata::Image;
use crate::node::lock;

/// One pass over a listing of transfer objects. Each broker deletes its own objects. The unfenced
/// broker with the lowest id also deletes those of fenced and removed brokers.
pub struct Sweep {
    own: Peer,
    first_needed: u64,
    unfenced: BTreeSet<BrokerId>,
}

impl Sweep {
    pub fn new(packer: &Packer, image: &Image) -> Sweep {
        let unfenced = image
            .brokers()
            .filter(|it| !it.fenced)
            .map(|it| it.id)
            .collect();
        let index = &lock(&packer.state).index;
        let oldest = index.objects.keys().next();
        Sweep {
            own: packer.leader,
            first_needed: *oldest.unwrap_or(&index.next_sequence),
            unfenced,
        }
    }

    /// Returns whose transfer objects the sweep must list: this broker's id if it deletes only its
    /// own objects, or `None` for the objects of all brokers.
    pub fn scope(&self) -> Option<BrokerId> {
        Some(self.own.broker).filter(|own| self.unfenced.first() != Some(own))
    }

    pub fn deletes(&self, ObjectId { leader, sequence }: ObjectId) -> bool {
        if leader == self.own {
            return sequence < self.first_needed;
        }
        let is_orphan = leader.broker == self.own.broker
            || (self.scope().is_none() && !self.unfenced.contains(&leader.broker));
        planted::substitute(Bug::TransferOrphansKept, is_orphan, false)
    }
}
