//! The state of the whole cluster, with the history that the properties compare it to.

use std::fmt;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Command, Image, OffsetBounds, Partition};
use headwater_record::Offset;

use super::broker::Event;
use super::interned::Interned;
use super::metadata;
use super::records::{RecordId, Records};
use super::snapshot::{LogSnapshot, Snapshot};

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct State {
    /// The committed metadata. Brokers may still act on an older image.
    pub(super) image: Interned<Image>,
    /// Ordered by broker id, from 1.
    pub(super) brokers: Vec<Interned<Snapshot>>,
    /// Commands in flight to the quorum, sorted by id. They outlive their proposer.
    pub(super) proposals: Vec<Interned<Command>>,
    /// Copies of fetches and responses that may arrive at any later time, with their receivers.
    pub(super) delayed: Vec<(u32, Event)>,
    pub(super) tier: Records,
    pub(super) history: History,
    pub(super) budget: Budget,
    pub(super) next_record: RecordId,
    pub(super) has_panicked: bool,
}

/// The promises made to clients. No broker reads them.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct History {
    pub(super) acknowledged: Records,
    /// The first record that any replica had below its high watermark, for each offset.
    pub(super) committed: Records,
    /// A client has requested the deletion of the records below this offset.
    pub(super) deletable_before: Offset,
    /// The deletion of the records below this offset has succeeded.
    pub(super) deleted_before: Offset,
    /// Like `committed`, with two differences. A loss of records removes no entry. And records are
    /// added even from a broker that does not know of the latest loss yet.
    pub(super) ever_committed: Records,
    /// Like `deleted_before`, but an election that loses records does not lower this offset.
    pub(super) ever_deleted_before: Offset,
}

/// The remaining numbers of actions that are not part of the protocol.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Budget {
    pub(super) appends: u8,
    pub(super) faults: u8,
    pub(super) scripted: u8,
}

impl State {
    pub(super) fn partition(&self) -> &Partition {
        metadata::partition(&self.image)
    }

    pub(super) fn bounds(&self) -> &OffsetBounds {
        let bounds = self.partition().bounds.as_deref();
        bounds.expect("the partition was created at the newest feature level")
    }

    pub(super) fn broker(&self, id: u32) -> &Interned<Snapshot> {
        &self.brokers[id as usize - 1]
    }

    pub(super) fn log(&self, id: u32) -> Option<&LogSnapshot> {
        self.broker(id).log.as_ref()
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = u32> + use<> {
        1..=self.brokers.len() as u32
    }

    pub(super) fn leader(&self) -> Option<u32> {
        self.partition().leader.map(|id| id.0)
    }

    pub(super) fn is_in_sync(&self, id: u32) -> bool {
        self.partition().isr.contains(&BrokerId(id))
    }

    /// Whether the broker has seen the last recorded loss. Until then, its high watermark and its
    /// acknowledgements refer to records that the loss may include.
    pub(super) fn has_seen_loss(&self, id: u32) -> bool {
        self.broker(id).view.role.epoch() >= self.partition().loss_epoch
    }

    /// Whether the broker, as leader, would serve all of `records` that no client has deleted.
    pub(super) fn holds(&self, id: u32, records: &Records) -> bool {
        let local = self.broker(id).records();
        records.iter().all(|(offset, record)| {
            offset < self.history.deletable_before
                || [local.get(offset), self.tier.get(offset)].contains(&Some(record))
        })
    }

    /// Returns the local records below the broker's high watermark, or no records if the broker
    /// does not know of the partition's latest loss of records yet.
    pub(super) fn readable(&self, id: u32) -> Records {
        if self.has_seen_loss(id) {
            self.broker(id).committed_records()
        } else {
            Records::default()
        }
    }

    /// Withdraws the promises for the records that neither the leader nor the tier has.
    pub(super) fn accept_loss(&mut self) {
        let leader = self.broker(self.leader().expect("an election records the loss"));
        let (local, tier) = (leader.records(), self.tier);
        let log_start = leader
            .log
            .as_ref()
            .map_or(Offset::ZERO, |log| log.durable_log_start);
        let survives =
            |offset, record| [local.get(offset), tier.get(offset)].contains(&Some(record));
        let history = &mut self.history;
        history.acknowledged = history.acknowledged.filter(survives);
        history.committed = history.committed.filter(survives);
        history.deleted_before = history.deleted_before.min(log_start);
    }
}

/// Omits the replicas' internals, which would make a counterexample unreadable.
impl fmt::Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.partition())?;
        for (id, broker) in self.ids().zip(&self.brokers) {
            write!(
                f,
                "\n  broker {id}: {:?}, {:?}",
                broker.view.role, broker.log
            )?;
        }
        write!(f, "\n  tier: {:?}\n  {:?}", self.tier, self.history)
    }
}
