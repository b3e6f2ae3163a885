//! The visited states, which let the search skip a state that an earlier one covers.
//!
//! A message is never removed from the network, so an additional one can only enable more
//! behaviour. A state therefore covers another with the same brokers and history, if it has all its
//! messages and at least its budget.

use stateright::util::{HashableHashMap as Map, HashableHashSet as Set};

use super::network::Inboxes;
use super::space::World;

/// The treatment of runs that reach the same brokers and history with different messages.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Precision {
    /// They stay separate states, so a counterexample is a real run.
    Exact,
    /// They become one state with the messages of both. This keeps every real run and is far
    /// smaller, but a counterexample may mix messages of runs that exclude each other.
    Merged,
}

#[derive(Default)]
pub(super) struct Visited {
    /// The states of each cluster that no other one covers.
    by_cluster: Map<u32, Vec<World>>,
    /// The result of each merge. With `expanded`, it makes the replay of a trace repeat the search.
    pub(super) merges: Map<World, World>,
    expanded: Set<World>,
}

impl Visited {
    fn of_cluster(&self, world: &World) -> impl Iterator<Item = &World> {
        self.by_cluster.get(&world.cluster).into_iter().flatten()
    }

    pub(super) fn find_cover(&self, inboxes: &Inboxes, world: &World) -> Option<World> {
        let mut states = self.of_cluster(world).copied();
        states.find(|it| covers(inboxes, it, world))
    }

    /// Returns the state that differs from `world` only in its network.
    pub(super) fn find_twin(&self, world: &World) -> Option<World> {
        let budget = |it: &World| (it.crashes_left, it.proposals_left);
        let mut states = self.of_cluster(world).copied();
        states.find(|it| budget(it) == budget(world))
    }

    pub(super) fn insert(&mut self, inboxes: &Inboxes, world: World) {
        let states = self.by_cluster.entry(world.cluster).or_default();
        states.retain(|it| !covers(inboxes, &world, it));
        states.push(world);
    }

    /// Returns `false` if a state that covers `world` was found while `world` was queued.
    pub(super) fn expand(&mut self, world: &World) -> bool {
        if self.of_cluster(world).any(|it| it == world) {
            self.expanded.insert(*world);
        }
        self.expanded.contains(world)
    }
}

fn covers(inboxes: &Inboxes, larger: &World, smaller: &World) -> bool {
    larger.crashes_left >= smaller.crashes_left
        && larger.proposals_left >= smaller.proposals_left
        && inboxes.includes(&larger.network, &smaller.network)
}
