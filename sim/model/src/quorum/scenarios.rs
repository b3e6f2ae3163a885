//! The scenarios: a prepared state, the bounds of the search from it, and states that it must reach.

use std::fmt::{self, Display};

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{AdminState, Command};
use headwater_core::quorum::model::{State, Timer};
use headwater_log::planted::Bug;

use super::nodes::{Event, REJOINED};
use super::setup::{Setup, allocate};

pub(super) struct Scenario {
    pub(super) name: &'static str,
    pub(super) prepare: fn(Option<Bug>) -> Setup,
    pub(super) small: Bounds,
    pub(super) full: Bounds,
    pub(super) goals: &'static [Goal],
}

/// The limits of a search. The network's faults and the leader's other timers have none.
#[derive(Clone, Copy)]
pub(super) struct Bounds {
    /// Number of terms after the highest one of the prepared state.
    pub(super) terms: u64,
    /// Brokers whose election timer can expire, any number of times.
    pub(super) timeouts: &'static [u32],
    pub(super) proposals: u8,
    /// Number of crashes, of any broker and at any disk operation.
    pub(super) crashes: u8,
    /// Brokers that can compact their log, any number of times.
    pub(super) compactions: &'static [u32],
    /// A step can receive two messages.
    pub(super) has_batches: bool,
    /// A broker that leaders can take for dead.
    pub(super) silent: Option<u32>,
    /// A broker that takes no steps.
    pub(super) down: Option<u32>,
    /// A broker that can start to shut down.
    pub(super) resigning: Option<u32>,
    /// The crash destroys this broker's log, vote or both, and the proposal registers it again.
    pub(super) damaged: Option<u32>,
}

/// A state that the search must reach, with the small and the full bounds.
pub(super) struct Goal {
    pub(super) name: &'static str,
    pub(super) is_met: fn(&Observation<'_>) -> bool,
}

pub(super) struct Observation<'a> {
    pub(super) brokers: &'a [&'a State],
    pub(super) start_term: u64,
    pub(super) start_commit_index: u64,
}

impl Observation<'_> {
    fn broker(&self, id: usize) -> &State {
        self.brokers[id - 1]
    }

    /// Whether the broker was elected during the search, and has committed its whole log.
    fn has_taken_over(&self, id: usize) -> bool {
        let broker = self.broker(id);
        broker.is_leader() && broker.term > self.start_term && is_committed(broker)
    }

    /// Whether a broker has committed these voters, with no change in progress.
    fn has_voters(&self, ids: &[u32]) -> bool {
        self.brokers.iter().any(|it| {
            let current = it.voters.current.iter().map(|id| &id.0);
            current.eq(ids) && it.voters.outgoing.is_empty() && is_committed(it)
        })
    }

    fn elects_under_joint_consensus(&self) -> bool {
        self.brokers.iter().any(|it| {
            let is_new = it.is_leader() && it.term > self.start_term;
            let is_first_step = it.commit_index <= self.start_commit_index;
            is_new && is_first_step && !it.voters.outgoing.is_empty()
        })
    }
}

fn is_committed(state: &State) -> bool {
    state.log.last().map(|it| it.0.index) == Some(state.commit_index)
}

const NONE: Bounds = Bounds {
    terms: 0,
    timeouts: &[],
    proposals: 0,
    crashes: 0,
    compactions: &[],
    has_batches: false,
    silent: None,
    down: None,
    resigning: None,
    damaged: None,
};

pub(super) const fn elections(terms: u64, timeouts: &'static [u32]) -> Bounds {
    Bounds {
        terms,
        timeouts,
        ..NONE
    }
}

const fn goal(name: &'static str, is_met: fn(&Observation<'_>) -> bool) -> Goal {
    Goal { name, is_met }
}

const JOINT_ELECTION: Goal = goal("a leader is elected under joint consensus", |it| {
    it.elects_under_joint_consensus()
});

pub(super) const SCENARIOS: &[Scenario] = &[
    Scenario {
        name: "election",
        prepare: |bug| Setup::stable(3, bug),
        small: Bounds {
            crashes: 1,
            ..elections(1, &[2, 3])
        },
        full: Bounds {
            crashes: 2,
            ..elections(1, &[1, 2, 3])
        },
        goals: &[
            goal("the vote is split", |it| {
                let voted_for_itself = |id| it.broker(id as usize).voted_for == Some(BrokerId(id));
                voted_for_itself(2) && voted_for_itself(3)
            }),
            goal("two brokers lead at once", |it| {
                it.broker(1).is_leader() && it.broker(2).is_leader()
            }),
        ],
    },
    Scenario {
        name: "replication",
        prepare: |bug| Setup::stable(3, bug),
        small: Bounds {
            proposals: 1,
            ..elections(1, &[2])
        },
        full: Bounds {
            proposals: 1,
            crashes: 1,
            ..elections(1, &[2])
        },
        goals: &[goal("a new leader commits its predecessor's entry", |it| {
            it.has_taken_over(2) && it.broker(2).log[1].0.term == it.start_term
        })],
    },
    Scenario {
        name: "batches",
        prepare: conflicting_logs,
        small: Bounds {
            has_batches: true,
            ..NONE
        },
        full: Bounds {
            has_batches: true,
            crashes: 1,
            compactions: &[1, 3],
            ..NONE
        },
        goals: &[goal("the former leader's entry is replaced", |it| {
            it.broker(1).commit_index > it.start_commit_index
        })],
    },
    Scenario {
        name: "overwrite",
        prepare: |bug| {
            let mut setup = conflicting_logs(bug);
            setup.apply(1, Event::Expire(Timer::Election));
            setup.apply(3, Event::Expire(Timer::Election));
            setup
        },
        small: elections(1, &[1]),
        full: elections(2, &[1, 3]),
        goals: &[goal(
            "the entry of the first term commits in a later one",
            |it| it.has_taken_over(1) && it.broker(1).log[1].0.term < it.start_term,
        )],
    },
    Scenario {
        name: "snapshot",
        prepare: |bug| {
            let mut setup = conflicting_logs(bug);
            setup.settle(&[3, 2]);
            setup
        },
        small: Bounds {
            compactions: &[3],
            crashes: 1,
            ..NONE
        },
        full: Bounds {
            compactions: &[1, 2, 3],
            crashes: 1,
            ..elections(1, &[2])
        },
        goals: &[goal("a snapshot replaces a conflicting log", |it| {
            it.broker(1).log[0].0.index == it.start_commit_index
        })],
    },
    Scenario {
        name: "growth",
        prepare: |bug| {
            let mut setup = Setup::new(3, bug);
            setup.deliver_until(&[1, 2, 3], |it| !it.state(1).voters.outgoing.is_empty());
            setup
        },
        small: Bounds {
            down: Some(3),
            ..elections(1, &[1])
        },
        full: elections(1, &[1, 2]),
        goals: &[
            JOINT_ELECTION,
            goal("three brokers vote", |it| it.has_voters(&[1, 2, 3])),
        ],
    },
    Scenario {
        name: "replacement",
        prepare: |bug| Setup::stable(4, bug),
        small: Bounds {
            silent: Some(3),
            down: Some(3),
            ..NONE
        },
        full: Bounds {
            silent: Some(3),
            down: Some(3),
            ..elections(1, &[2])
        },
        goals: &[goal("the learner replaces the silent voter", |it| {
            it.has_voters(&[1, 2, 4])
        })],
    },
    Scenario {
        name: "follower-leaves",
        prepare: |bug| leaving(3, bug),
        small: elections(1, &[2]),
        full: Bounds {
            crashes: 1,
            ..elections(1, &[2])
        },
        goals: &[goal("the leader is the only voter", |it| {
            it.has_voters(&[1])
        })],
    },
    Scenario {
        name: "leader-leaves",
        prepare: |bug| leaving(1, bug),
        small: elections(1, &[]),
        full: elections(1, &[1]),
        goals: &[
            goal(
                "the only voter lacks the entry that removes the others",
                |it| {
                    let is_removed = |id| !it.broker(id as usize).voters.contains(BrokerId(id));
                    is_removed(1) && is_removed(3) && !it.broker(2).voters.outgoing.is_empty()
                },
            ),
            goal("the remaining voter takes over", |it| it.has_taken_over(2)),
        ],
    },
    Scenario {
        name: "transfer",
        prepare: |bug| Setup::stable(3, bug),
        small: Bounds {
            resigning: Some(1),
            ..elections(1, &[])
        },
        full: Bounds {
            resigning: Some(1),
            crashes: 1,
            ..elections(1, &[])
        },
        goals: &[goal("broker 2 takes over", |it| it.has_taken_over(2))],
    },
    Scenario {
        name: "rejoin",
        prepare: |bug| Setup::stable(3, bug),
        small: Bounds {
            damaged: Some(2),
            crashes: 1,
            proposals: 1,
            ..NONE
        },
        full: Bounds {
            damaged: Some(2),
            crashes: 1,
            proposals: 1,
            ..elections(1, &[3])
        },
        goals: &[goal("the damaged broker finishes rejoining", |it| {
            !it.broker(2).is_rejoining
                && it
                    .broker(2)
                    .image
                    .broker(BrokerId(2))
                    .is_some_and(|it| it.incarnation == REJOINED)
        })],
    },
];

/// Broker 1 still leads the first term and broker 3 the second. Each has an entry at the same index
/// that no other broker has (figure 3.7 of the Raft thesis, with three brokers).
fn conflicting_logs(bug: Option<Bug>) -> Setup {
    let mut setup = Setup::stable(3, bug);
    setup.propose(1, allocate());
    setup.elect(&[3, 2]);
    setup
}

/// All three voters know that `broker` is being decommissioned, and the leader is about to remove it.
fn leaving(broker: u32, bug: Option<Bug>) -> Setup {
    let mut setup = Setup::stable(3, bug);
    let command = Command::SetAdminState {
        broker: BrokerId(broker),
        admin_state: AdminState::Leaving,
    };
    setup.propose(1, command);
    setup.deliver_until(&[1, 2, 3], |it| is_committed(it.state(1)));
    setup.in_flight.clear();
    setup
}

impl Display for Bounds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "new terms {}, timeouts {:?}", self.terms, self.timeouts)?;
        write!(
            f,
            ", proposals {}, crashes {}",
            self.proposals, self.crashes
        )?;
        write!(f, ", compactions {:?}", self.compactions)?;
        let roles = [
            ("silent", self.silent),
            ("down", self.down),
            ("resigning", self.resigning),
            ("damaged", self.damaged),
        ];
        for (role, broker) in roles {
            broker.map_or(Ok(()), |broker| write!(f, ", {role} [{broker}]"))?;
        }
        f.write_str(if self.has_batches { ", batches" } else { "" })
    }
}
