//! A running broker's standing in its cluster, and how it leaves.

use crate::ids::{BrokerId, Peer};
use crate::metadata::{Command, Image, LostWrites, RegisterBroker};

/// The state of a process's registration, according to the metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    Live,
    /// The broker proposes [`Command::UnfenceBroker`] once it has reconciled this image. Only a
    /// broker whose partitions are open can lead or rejoin an ISR.
    Fenced,
    /// Another process has registered from a copy of the data directory. This one must stop.
    Superseded,
    /// The broker was decommissioned.
    Retired,
}

impl Standing {
    pub fn of(image: &Image, registration: Peer) -> Standing {
        match image.broker(registration.broker) {
            None => Standing::Retired,
            Some(broker) if broker.epoch != registration.epoch => Standing::Superseded,
            Some(broker) if broker.fenced => Standing::Fenced,
            Some(_) => Standing::Live,
        }
    }

    /// Whether this is the broker's current registration. Leaders serve only such followers.
    pub fn is_registered(self) -> bool {
        matches!(self, Standing::Live | Standing::Fenced)
    }
}

/// Returns the command with which a stopping broker transfers the leadership of its partitions.
/// Without it, they get new leaders only when the quorum notices that the broker has stopped.
pub fn shutdown_command(image: &Image, own_id: BrokerId) -> Option<Command> {
    let broker = image.broker(own_id)?;
    let has_peers = image.brokers().nth(1).is_some();
    (has_peers && !broker.fenced).then(|| Command::FenceBroker(broker.peer()))
}

/// Returns the registration with which a starting process repeats a rejected one, if `image` shows
/// that its data directory is an old copy. It names the recorded incarnation, and so cannot displace
/// any later one.
pub fn claim_registration(image: &Image, rejected: &RegisterBroker) -> Option<RegisterBroker> {
    let mut brokers = image.brokers();
    let recorded = brokers
        .find(|it| it.storage == rejected.storage)?
        .incarnation;
    let own = *rejected.incarnations.last()?;
    (!rejected.incarnations.contains(&recorded)).then(|| RegisterBroker {
        incarnations: vec![recorded, own],
        lost_writes: LostWrites::Any,
        ..rejected.clone()
    })
}
