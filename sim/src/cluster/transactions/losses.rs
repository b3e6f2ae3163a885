//! Checks that a transaction does not commit once its coordinator knows that a participant has lost
//! records. A participant is a partition to which the transaction writes records or offsets.
//!
//! A partition's loss epoch is the leader epoch in which it last lost committed records. The
//! coordinator notes that epoch when it adds the participant, which happens before the participant
//! acknowledges a write. A loss after the acknowledgement therefore has a higher epoch than the
//! noted one, even if the coordinator's metadata was stale.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::coordinator;
use headwater_core::metadata::{GAPS_LEVEL, Image};
use headwater_core::transaction::{Participant, Producer, Request, TransactionOutcome};
use headwater_record::LeaderEpoch;

use super::rpc::{Requester, Target};
use crate::cluster::simulation::Simulation;

/// Works out which transactions must abort because a participant has lost records. The maps are
/// keyed by the transaction's number in the checker's list of transactions (`ledger.rs`).
#[derive(Default)]
pub(super) struct KnownLosses {
    /// For each transaction, the participants that have acknowledged a write. Each participant maps
    /// to the loss epoch (the leader epoch of its last loss of records) that it had when it first
    /// acknowledged a write of that transaction.
    acknowledged: BTreeMap<usize, BTreeMap<Participant, LeaderEpoch>>,
    /// Whether each transaction must abort. It must if a participant has lost records since it
    /// first acknowledged a write, and the broker that received the commit request knew of that
    /// loss. If the producer has sent the request several times, this must hold for every attempt.
    must_abort: BTreeMap<usize, bool>,
    /// Below feature level 14, a coordinator does not note a participant's loss epoch, so it cannot
    /// detect a later loss of records. This set has the id and epoch of each producer that added a
    /// participant at such a level. The check skips their transactions.
    unchecked: BTreeSet<(i64, i16)>,
}

impl KnownLosses {
    pub(super) fn must_abort(&self, number: usize, producer: Producer) -> bool {
        self.must_abort.get(&number) == Some(&true)
            && !self.unchecked.contains(&(producer.id, producer.epoch))
    }

    /// Observes a request as it arrives at a broker. `image` is that broker's view of the metadata.
    pub(super) fn on_request(&mut self, image: &Image, target: &Target, requester: &Requester) {
        let Target::Coordinator(_, request) = target else {
            return;
        };
        match (request, requester) {
            (Request::AddPartitions { producer, .. }, _) if image.feature_level() < GAPS_LEVEL => {
                self.unchecked.insert((producer.id, producer.epoch));
            }
            (
                Request::End {
                    outcome: TransactionOutcome::Commit,
                    ..
                },
                Requester::Producer(attempt),
            ) => {
                let number = attempt.transaction.expect("a transaction is open");
                let mut participants = self.acknowledged.get(&number).into_iter().flatten();
                let knows_loss = participants.any(|(it, epoch)| loss_epoch(image, *it) > *epoch);
                *self.must_abort.entry(number).or_insert(true) &= knows_loss;
            }
            _ => {}
        }
    }
}

fn loss_epoch(image: &Image, participant: Participant) -> LeaderEpoch {
    let key = match participant {
        Participant::Partition(key) => Some(key),
        Participant::Offsets(partition) => coordinator::partition_key(image, partition),
    };
    let partition = key.and_then(|key| image.partition(key));
    partition.map(|it| it.loss_epoch).unwrap_or_default()
}

impl Simulation {
    /// Notes that `participant` has acknowledged a write in the current transaction of the producer
    /// instance `index`.
    pub(super) fn on_participant_acknowledged(&mut self, index: usize, participant: Participant) {
        let number = self.transactions.instances[index].transaction;
        let number = number.expect("a transaction is open");
        let epoch = loss_epoch(&self.check.image, participant);
        let acknowledged = &mut self.transactions.ledger.losses.acknowledged;
        let participants = acknowledged.entry(number).or_default();
        participants.entry(participant).or_insert(epoch);
    }
}
