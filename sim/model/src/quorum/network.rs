//! A network that keeps every message ever sent. Any of them can arrive at any time, repeatedly or
//! never, which covers loss, duplication and reordering without a bound.

use stateright::util::HashableHashMap as Map;

use super::BROKERS_MAX;
use super::nodes::{MessageId, Nodes, slot};

/// A set of messages to one broker, as an index into [`Inboxes`]. 0 is the empty set.
pub(super) type InboxId = u32;
pub(super) type Network = [InboxId; BROKERS_MAX];

const WORD_BITS: usize = u64::BITS as usize;

/// Stores each distinct set of messages once, as a bit set without trailing zeros.
pub(super) struct Inboxes {
    sets: Vec<Vec<u64>>,
    ids: Map<Vec<u64>, InboxId>,
}

impl Inboxes {
    pub(super) fn new() -> Inboxes {
        Inboxes {
            sets: vec![Vec::new()],
            ids: Map::new(),
        }
    }

    /// Adds messages to the network, and returns whether any was new.
    pub(super) fn send(
        &mut self,
        network: &mut Network,
        nodes: &Nodes,
        sent: &[MessageId],
    ) -> bool {
        let mut grown = [const { None }; BROKERS_MAX];
        for &message in sent {
            let to = slot(nodes.messages[message].to);
            let set = &self.sets[network[to] as usize];
            if !contains(set, message) {
                let (word, set) = (
                    message / WORD_BITS,
                    grown[to].get_or_insert_with(|| set.clone()),
                );
                set.resize(set.len().max(word + 1), 0);
                set[word] |= 1 << (message % WORD_BITS);
            }
        }
        let before = *network;
        for (inbox, set) in network.iter_mut().zip(grown) {
            if let Some(set) = set {
                *inbox = self.intern(set);
            }
        }
        *network != before
    }

    /// Adds the messages of `other` to `network`.
    pub(super) fn merge(&mut self, network: &mut Network, other: &Network) {
        for (inbox, other) in network.iter_mut().zip(other).filter(|(a, b)| **a != **b) {
            let (mut set, other) = (
                self.sets[*inbox as usize].clone(),
                &self.sets[*other as usize],
            );
            set.resize(set.len().max(other.len()), 0);
            set.iter_mut()
                .zip(other)
                .for_each(|(word, other)| *word |= other);
            *inbox = self.intern(set);
        }
    }

    fn intern(&mut self, set: Vec<u64>) -> InboxId {
        *self.ids.entry(set).or_insert_with_key(|set| {
            self.sets.push(set.clone());
            self.sets.len() as InboxId - 1
        })
    }

    pub(super) fn messages(&self, inbox: InboxId) -> Vec<MessageId> {
        let set = &self.sets[inbox as usize];
        let all = 0..set.len() * WORD_BITS;
        all.filter(|message| contains(set, *message)).collect()
    }

    /// Whether `larger` has every message of `smaller`.
    pub(super) fn includes(&self, larger: &Network, smaller: &Network) -> bool {
        larger.iter().zip(smaller).all(|(&larger, &smaller)| {
            larger == smaller || {
                let [larger, smaller] = [larger, smaller].map(|it| &self.sets[it as usize]);
                smaller.len() <= larger.len()
                    && smaller.iter().zip(larger).all(|(a, b)| a & !b == 0)
            }
        })
    }
}

fn contains(set: &[u64], message: MessageId) -> bool {
    let word = set.get(message / WORD_BITS);
    word.is_some_and(|word| word >> (message % WORD_BITS) & 1 == 1)
}
