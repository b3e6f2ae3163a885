//! Checks that a transaction does not commit once its coordinator knows of a participant's loss.
//!
//! A participant is added before it acknowledges a write. A loss that is recorded after that
//! acknowledgement is therefore news to the coordinator, however stale its metadata was.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::coordinator;
use headwater_core::metadata::{GAPS_LEVEL, Image};
use headwater_core::transaction::{Participant, Producer, Request, TransactionOutcome};
use headwater_record::LeaderEpoch;

use super::rpc::{Requester, Target};
use crate::cluster::simulation::Simulation;

/// Transactions are identified by their number in the ledger.
#[derive(Default)]
pub(super) struct KnownLosses {
    /// The participants of each transaction, with their loss epochs at their first acknowledgement.
    acknowledged: BTreeMap<usize, BTreeMap<Participant, LeaderEpoch>>,
    /// For each transaction, whether all its commits reached a broker that knew of a loss.
    must_abort: BTreeMap<usize, bool>,
    /// The producer ids and epochs that have added a participant below feature level 14.
    unchecked: BTreeSet<(i64, i16)>,
}

impl KnownLosses {
    pub(super) fn must_abort(&self, number: usize, producer: Producer) -> bool {
        self.must_abort.get(&number) == Some(&true)
            && !self.unchecked.contains(&(producer.id, producer.epoch))
    }

    /// Observes a request that arrives at its server, whose metadata is `image`.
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
    /// Notes that a participant has acknowledged a write of an instance's current transaction.
    pub(super) fn on_participant_acknowledged(&mut self, index: usize, participant: Participant) {
        let number = self.transactions.instances[index].transaction;
        let number = number.expect("a transaction is open");
        let epoch = loss_epoch(&self.check.image, participant);
        let acknowledged = &mut self.transactions.ledger.losses.acknowledged;
        let participants = acknowledged.entry(number).or_default();
        participants.entry(participant).or_insert(epoch);
    }
}
