//! Runs the production code once for each distinct pair of state and input, and caches the result.
//!
//! A replica owns open files and cannot be cloned. To apply an event to a [`Snapshot`], the broker
//! is rebuilt from the events that first led to that snapshot.

use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Command, Image};
use headwater_core::node::{FetchResponse, LeaderProposal, LeaderProposals};
use headwater_record::Offset;

use super::broker::{Broker, Event, Settings};
use super::interned::{Interned, Interner};
use super::metadata::{KEY, View};
use super::records::RecordId;
use super::snapshot::Snapshot;

/// The result of an event.
pub(super) struct Transition {
    pub(super) next: Interned<Snapshot>,
    pub(super) proposals: Vec<Interned<Command>>,
    pub(super) acknowledged: Vec<(Offset, RecordId)>,
    pub(super) deleted_before: Offset,
}

/// A broker's initial view, and the events since.
type Origin = (Interned<View>, Vec<Event>);

pub(super) struct Transitions {
    settings: Settings,
    may_be_damaged: bool,
    pub(super) images: Interner<Image>,
    pub(super) commands: Interner<Command>,
    views: Interner<View>,
    responses: Interner<FetchResponse>,
    snapshots: Interner<Snapshot>,
    /// Indexed by snapshot id.
    origins: Vec<Origin>,
    /// The latest instance of each broker with its snapshot id, which saves rebuilding it for
    /// consecutive events.
    instances: HashMap<BrokerId, (usize, Broker)>,
    /// By snapshot id and event. `None` if the broker panicked.
    broker_results: HashMap<(usize, Event), Option<Transition>>,
    /// By image id and command id.
    image_results: HashMap<(usize, usize), Interned<Image>>,
    /// By image id.
    view_results: HashMap<(usize, BrokerId), Interned<View>>,
}

impl Transitions {
    pub(super) fn new(settings: Settings, may_be_damaged: bool) -> Transitions {
        Transitions {
            settings,
            may_be_damaged,
            images: Interner::default(),
            commands: Interner::default(),
            views: Interner::default(),
            responses: Interner::default(),
            snapshots: Interner::default(),
            origins: Vec::new(),
            instances: HashMap::new(),
            broker_results: HashMap::new(),
            image_results: HashMap::new(),
            view_results: HashMap::new(),
        }
    }

    /// Returns the image after a command. A rejected command leaves it unchanged.
    pub(super) fn apply(
        &mut self,
        image: &Interned<Image>,
        command: &Interned<Command>,
    ) -> Interned<Image> {
        let result = self.image_results.entry((image.id(), command.id()));
        let result = result.or_insert_with(|| {
            let mut next = Image::clone(image);
            let _ = next.apply(command);
            self.images.intern(next)
        });
        result.clone()
    }

    pub(super) fn view(&mut self, image: &Interned<Image>, id: BrokerId) -> Interned<View> {
        let view = self.view_results.entry((image.id(), id));
        view.or_insert_with(|| self.views.intern(View::of(image, id, self.may_be_damaged)))
            .clone()
    }

    /// Starts a broker on an empty disk.
    pub(super) fn start(&mut self, view: Interned<View>) -> Interned<Snapshot> {
        self.record(Broker::new(self.settings, view.clone()), (view, Vec::new()))
    }

    /// Returns `None` if the broker panics.
    pub(super) fn step(&mut self, from: &Interned<Snapshot>, event: Event) -> Option<&Transition> {
        let key = (from.id(), event);
        if !self.broker_results.contains_key(&key) {
            let result = catch_unwind(AssertUnwindSafe(|| self.execute(from, &key.1)));
            self.broker_results.insert(key.clone(), result.ok());
        }
        self.broker_results[&key].as_ref()
    }

    fn execute(&mut self, from: &Interned<Snapshot>, event: &Event) -> Transition {
        let id = from.view.peer.broker;
        let (view, mut events) = self.origins[from.id()].clone();
        let mut broker = match self.instances.remove(&id) {
            Some((snapshot_id, broker)) if snapshot_id == from.id() => broker,
            _ => {
                let mut broker = Broker::new(self.settings, view.clone());
                events.iter().for_each(|event| drop(broker.apply(event)));
                broker
            }
        };
        let effects = broker.apply(event);
        events.push(event.clone());
        let proposals = effects.proposals.into_iter();
        Transition {
            next: self.record(broker, (view, events)),
            proposals: proposals
                .map(|it| self.commands.intern(command_of(id, it)))
                .collect(),
            acknowledged: effects.acknowledged,
            deleted_before: effects.deleted_before,
        }
    }

    fn record(&mut self, broker: Broker, origin: Origin) -> Interned<Snapshot> {
        let snapshot = self
            .snapshots
            .intern(Snapshot::of(&broker, &mut self.responses));
        if snapshot.id() == self.origins.len() {
            self.origins.push(origin);
        }
        self.instances
            .insert(broker.view.peer.broker, (snapshot.id(), broker));
        snapshot
    }
}

fn command_of(broker: BrokerId, proposal: LeaderProposal) -> Command {
    let mut proposals = LeaderProposals::default();
    proposals.push(KEY, proposal);
    proposals
        .take_command(broker)
        .expect("one proposal is queued")
}
