//! The initial state and the bounds of one search.

use std::fmt;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::Durability;

use super::Cluster;
use super::action::{Action, Executor};
use super::broker::{Crash, Settings};
use super::metadata::initial_image;
use super::records::{RecordId, Records};
use super::recovery::first_successor;
use super::state::{Budget, History, State};
use super::transitions::Transitions;

/// A state that the search must reach, which shows that the bounds are wide enough.
pub(super) type Goal = (&'static str, fn(&Cluster, &State) -> bool);

pub(super) struct Scenario {
    pub(super) brokers: u32,
    /// The partition starts on the brokers from 1 to this one. Broker 1 leads.
    pub(super) replicas: u32,
    pub(super) min_in_sync: u32,
    pub(super) durability: Durability,
    pub(super) has_tier: bool,
    /// Syncs are separate actions. That matters only if a crash can lose an unsynced write.
    pub(super) defers_syncs: bool,
    /// See [`Executor::allows_loss`].
    pub(super) allows_loss: bool,
    /// See [`Executor::defers_reservations`]. If this is set, leaders also reserve as few offsets
    /// as possible, so that they use them up and must reserve again.
    pub(super) defers_reservations: bool,
    /// Leads to the initial state of the search.
    pub(super) setup: Vec<Setup>,
    /// These actions happen in this order, each at any time.
    pub(super) script: Vec<Action>,
    /// Appends, each at any time and to any broker that believes that it leads.
    pub(super) appends_max: u8,
    /// Faults of the kinds in `faults`, each at any time and on any broker.
    pub(super) faults_max: u8,
    pub(super) faults: Vec<Fault>,
    pub(super) goals: Vec<Goal>,
}

#[derive(Clone, Copy)]
pub(super) enum Setup {
    Do(Action),
    /// Runs the protocol among these brokers until nothing changes.
    Settle(&'static [u32]),
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Fault {
    Fence,
    Restart(Crash),
    Timeout,
    Damage,
    Delay,
}

impl Fault {
    pub(super) fn actions(self, state: &State, id: u32) -> Vec<Action> {
        match self {
            Fault::Fence => vec![Action::Fence(id)],
            Fault::Restart(crash) => vec![Action::Restart(id, crash)],
            Fault::Timeout => vec![Action::Timeout(id)],
            Fault::Damage => vec![Action::Damage(id)],
            Fault::Delay => {
                let delay = |follower| Action::DelayResponse {
                    leader: id,
                    follower,
                };
                state
                    .ids()
                    .map(delay)
                    .chain([Action::DelayFetch(id)])
                    .collect()
            }
        }
    }
}

impl Scenario {
    /// A partition with durability `fsync` on every broker, to which nothing happens.
    pub(super) fn new(brokers: u32, min_in_sync: u32) -> Scenario {
        Scenario {
            brokers,
            replicas: brokers,
            min_in_sync,
            durability: Durability::Fsync,
            has_tier: false,
            defers_syncs: false,
            allows_loss: false,
            defers_reservations: false,
            setup: Vec::new(),
            script: Vec::new(),
            appends_max: 0,
            faults_max: 0,
            faults: Vec::new(),
            goals: Vec::new(),
        }
    }

    pub(super) fn executor(&self) -> Executor {
        let settings = Settings {
            durability: self.durability,
            has_tier: self.has_tier,
            defers_syncs: self.defers_syncs,
            reserved_offsets_min: if self.defers_reservations { 0 } else { 16 },
        };
        let is_damage = |action: &Action| matches!(action, Action::Damage(_));
        let may_be_damaged =
            self.faults.contains(&Fault::Damage) || self.script.iter().any(is_damage);
        Executor {
            transitions: Transitions::new(settings, may_be_damaged),
            allows_loss: self.allows_loss,
            defers_reservations: self.defers_reservations,
        }
    }

    pub(super) fn initial_state(&self, executor: &mut Executor) -> State {
        let transitions = &mut executor.transitions;
        let image = transitions.images.intern(initial_image(self));
        let start = |id| {
            let view = transitions.view(&image, BrokerId(id));
            transitions.start(view)
        };
        let mut state = State {
            brokers: (1..=self.brokers).map(start).collect(),
            image,
            proposals: Vec::new(),
            delayed: Vec::new(),
            tier: Records::default(),
            history: History::default(),
            budget: Budget {
                appends: self.appends_max,
                faults: self.faults_max,
                scripted: self.script.len() as u8,
            },
            next_record: RecordId(0),
            has_panicked: false,
        };
        for step in &self.setup {
            match *step {
                Setup::Do(action) => {
                    let next = executor.next(&state, action);
                    state = next.unwrap_or_else(|| panic!("{action:?} has no effect on {state:?}"));
                }
                Setup::Settle(brokers) => {
                    while let Some(next) =
                        first_successor(executor, &state, |it| is_among(it, brokers))
                    {
                        state = next;
                    }
                }
            }
        }
        state
    }
}

fn is_among(action: Action, brokers: &[u32]) -> bool {
    match action {
        Action::Respond { leader, follower } => {
            brokers.contains(&leader) && brokers.contains(&follower)
        }
        Action::Reconcile(id)
        | Action::Fetch(id)
        | Action::Sync(id)
        | Action::Unfence(id)
        | Action::ReportLogEnd(id)
        | Action::Dispose(id)
        | Action::Repair(id) => brokers.contains(&id),
        _ => true,
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Scenario {
            brokers,
            min_in_sync,
            durability,
            appends_max,
            ..
        } = self;
        write!(
            f,
            "brokers: {brokers}, minimum ISR: {min_in_sync}, {durability:?}, appends: {appends_max}"
        )?;
        if !self.script.is_empty() {
            write!(f, ", script: {:?}", self.script)?;
        }
        if self.faults_max > 0 {
            write!(f, ", faults: {} of {:?}", self.faults_max, self.faults)?;
        }
        Ok(())
    }
}
