//! The searched scenarios.

use headwater_core::metadata::{Durability, ReplicaHealth};
use headwater_core::replica::LogMatch;
use headwater_record::Offset;

use super::action::Action::{self, *};
use super::broker::Crash::{Kill, LogLoss, PowerLoss};
use super::scenario::Setup::{Do, Settle};
use super::scenario::{Fault, Scenario};
use super::state::State;
use crate::Size;

pub(super) type Constructor = fn(Size) -> Scenario;

pub(super) const ALL: &[(&str, Constructor)] = &[
    ("failover", failover),
    ("failover-three", failover_among_three),
    ("isr-change", isr_change),
    ("eligible", eligible),
    ("min-isr", min_in_sync_change),
    ("power-loss-fsync", power_loss_with_fsync),
    ("power-loss-replicated", power_loss_with_replicated),
    ("longest-log", longest_log),
    ("move-back", move_back),
    ("move-leader", move_leader),
    ("repair", repair),
    ("delete-records", delete_records),
    ("tier", tier),
    ("unclean", unclean),
    ("unclean-tier", unclean_with_tier),
    ("unclean-conflict", unclean_with_conflict),
    ("unclean-twice", unclean_twice),
    ("only-replica", only_replica),
];

fn by_size<T>(size: Size, small: T, full: T) -> T {
    match size {
        Size::Small => small,
        Size::Full => full,
    }
}

/// Faults that lose no write.
fn transient_faults() -> Vec<Fault> {
    vec![
        Fault::Fence,
        Fault::Restart(Kill),
        Fault::Timeout,
        Fault::Delay,
    ]
}

fn has_diverged(state: &State, id: u32) -> bool {
    let committed = &state.history.committed;
    let records = state.broker(id).records();
    records
        .iter()
        .any(|(offset, record)| committed.get(offset).is_some_and(|it| it != record))
}

fn is_script_done(state: &State) -> bool {
    state.budget.scripted == 0
}

fn has_recorded_loss(state: &State) -> bool {
    state.partition().loss_epoch.0 > 0
}

/// Whether a record has been acknowledged beyond a gap (the offsets that a partition skips after a
/// loss of records).
fn has_continued_after_gap(state: &State) -> bool {
    let gap_end = state.bounds().gap_end();
    let mut acknowledged = state.history.acknowledged.iter();
    gap_end > Offset::ZERO && acknowledged.any(|(offset, _)| offset >= gap_end)
}

/// The leader is fenced with a record that only it has, and keeps running.
pub(super) fn failover(size: Size) -> Scenario {
    Scenario {
        setup: vec![Do(Append(1))],
        script: vec![Fence(1)],
        appends_max: 1,
        faults_max: by_size(size, 0, 1),
        faults: transient_faults(),
        goals: vec![
            ("two brokers lead", |_, it| {
                it.broker(1).leads() && it.broker(2).leads()
            }),
            ("the old leader's log diverges", |_, it| has_diverged(it, 1)),
            ("the old leader rejoins", |_, it| {
                is_script_done(it) && it.is_in_sync(1)
            }),
        ],
        ..Scenario::new(2, 1)
    }
}

/// The followers may have different logs when one of them takes over.
pub(super) fn failover_among_three(size: Size) -> Scenario {
    Scenario {
        setup: vec![Do(Append(1))],
        script: vec![Fence(1)],
        appends_max: by_size(size, 0, 1),
        goals: vec![(
            "a follower has a record that the new leader lacks",
            |_, it| {
                it.broker(2).leads()
                    && it.broker(3).records().count() > it.broker(2).records().count()
            },
        )],
        ..Scenario::new(3, 2)
    }
}

/// A follower leaves and joins the ISR while records are committed.
pub(super) fn isr_change(size: Size) -> Scenario {
    Scenario {
        setup: vec![Do(Append(1))],
        script: vec![Timeout(1)],
        appends_max: 1,
        faults_max: by_size(size, 0, 1),
        faults: transient_faults(),
        goals: vec![
            ("the leader commits alone", |_, it| {
                !it.holds(2, &it.history.acknowledged)
            }),
            ("a follower is proposed", |_, it| {
                !it.is_in_sync(2) && !it.proposals.is_empty()
            }),
        ],
        ..Scenario::new(2, 1)
    }
}

/// The ISR is below its minimum size: broker 2 is eligible, and broker 3 lacks a committed record.
pub(super) fn eligible(size: Size) -> Scenario {
    Scenario {
        setup: vec![
            Do(Fence(3)),
            Settle(&[1, 2]),
            Do(Append(1)),
            Settle(&[1, 2]),
            Do(Fence(2)),
            Settle(&[1]),
        ],
        script: by_size(size, vec![], vec![Restart(1, LogLoss)]),
        appends_max: 1,
        goals: vec![("a record commits without the eligible replica", |_, it| {
            !it.holds(2, &it.history.committed)
        })],
        ..Scenario::new(3, 2)
    }
}

/// The minimum ISR size is lowered and raised again while the follower is eligible.
pub(super) fn min_in_sync_change(size: Size) -> Scenario {
    Scenario {
        setup: vec![Do(Append(1)), Do(Fence(2))],
        script: [
            &[SetMinInSync(1)][..],
            by_size(size, &[], &[SetMinInSync(2)]),
        ]
        .concat(),
        faults_max: by_size(size, 0, 1),
        faults: transient_faults(),
        goals: vec![(
            "a record commits without the formerly eligible replica",
            |_, it| !it.holds(2, &it.history.committed),
        )],
        ..Scenario::new(2, 2)
    }
}

/// With `fsync`, any number of power losses lose no acknowledged record.
pub(super) fn power_loss_with_fsync(size: Size) -> Scenario {
    Scenario {
        defers_syncs: true,
        appends_max: 1,
        faults_max: by_size(size, 1, 2),
        faults: vec![Fault::Restart(PowerLoss)],
        goals: vec![("an unsynced record is lost", |_, it| {
            it.budget.appends == 0
                && it
                    .brokers
                    .iter()
                    .all(|broker| broker.records().count() == 0)
        })],
        ..Scenario::new(2, 1)
    }
}

/// With `replicated`, fewer power losses than the minimum ISR size lose no acknowledged record.
pub(super) fn power_loss_with_replicated(size: Size) -> Scenario {
    Scenario {
        durability: Durability::Replicated,
        defers_syncs: true,
        setup: vec![Do(Append(1))],
        script: vec![Restart(1, PowerLoss)],
        faults_max: by_size(size, 0, 1),
        faults: transient_faults(),
        goals: vec![("a broker loses an acknowledged record", |_, it| {
            !it.holds(1, &it.history.acknowledged)
        })],
        ..Scenario::new(2, 2)
    }
}

/// With `replicated`, all replicas lose power.
pub(super) fn longest_log(size: Size) -> Scenario {
    Scenario {
        durability: Durability::Replicated,
        defers_syncs: true,
        allows_loss: true,
        setup: vec![
            Do(Append(1)),
            Do(Fetch(2)),
            Do(Respond {
                leader: 1,
                follower: 2,
            }),
            Do(Fetch(2)),
        ],
        script: vec![Restart(2, PowerLoss), Restart(1, PowerLoss)],
        appends_max: by_size(size, 0, 1),
        goals: vec![("the longest log keeps an acknowledged record", |_, it| {
            has_recorded_loss(it) && it.history.acknowledged.count() > 0
        })],
        ..Scenario::new(2, 1)
    }
}

/// A replica is removed, and then the partition moves to its broker.
pub(super) fn move_back(size: Size) -> Scenario {
    Scenario {
        setup: vec![Do(Append(1)), Settle(&[1, 2])],
        script: vec![Reassign(&[1]), Reassign(&[2])],
        appends_max: by_size(size, 0, 1),
        faults_max: by_size(size, 0, 1),
        faults: transient_faults(),
        goals: vec![
            ("the replica returns empty", |_, it| {
                is_script_done(it) && it.log(2).is_none()
            }),
            ("the first broker deletes its replica", |_, it| {
                it.log(1).is_none()
            }),
        ],
        ..Scenario::new(2, 1)
    }
}

/// The leader's replica moves to a new broker, and the move may be cancelled.
pub(super) fn move_leader(size: Size) -> Scenario {
    let (brokers, script): (u32, Vec<Action>) = by_size(
        size,
        (2, vec![Reassign(&[2]), Reassign(&[])]),
        (3, vec![Reassign(&[3, 2]), Reassign(&[])]),
    );
    Scenario {
        replicas: brokers - 1,
        setup: vec![Do(Append(1)), Settle(&[1, 2])],
        script,
        appends_max: 1,
        goals: vec![
            ("the old leader deletes its replica", |_, it| {
                it.log(1).is_none()
            }),
            ("the move is cancelled", |_, it| {
                is_script_done(it) && it.leader() == Some(1)
            }),
        ],
        ..Scenario::new(brokers, brokers - 1)
    }
}

/// A follower's log is damaged, discarded and copied again.
pub(super) fn repair(size: Size) -> Scenario {
    Scenario {
        setup: vec![Do(Append(1)), Settle(&[1, 2])],
        script: vec![Damage(2)],
        appends_max: by_size(size, 0, 1),
        faults_max: by_size(size, 0, 1),
        faults: [transient_faults(), vec![Fault::Damage]].concat(),
        goals: vec![
            ("the log is discarded", |_, it| {
                it.broker(2).records().count() == 0
            }),
            ("the repaired replica rejoins", |_, it| {
                is_script_done(it)
                    && it.broker(2).health == ReplicaHealth::Healthy
                    && it.is_in_sync(2)
            }),
        ],
        ..Scenario::new(2, 1)
    }
}

/// Records are deleted while the leader changes.
pub(super) fn delete_records(size: Size) -> Scenario {
    Scenario {
        defers_syncs: true,
        setup: vec![Do(Append(1)), Settle(&[1, 2])],
        script: vec![DeleteRecords(1)],
        faults_max: by_size(size, 1, 2),
        faults: vec![Fault::Fence, Fault::Timeout],
        goals: vec![("the leader changes after a deletion", |_, it| {
            it.history.deleted_before > Offset::ZERO && it.leader() == Some(2)
        })],
        ..Scenario::new(2, 1)
    }
}

/// Broker 1 has an uncommitted record at an offset that broker 2 has since committed and uploaded.
/// Broker 3 was added later, so its log starts after that offset. The leadership moves to broker 3.
pub(super) fn tier(size: Size) -> Scenario {
    let mut setup = vec![
        Do(Append(1)),
        Do(Fence(1)),
        Settle(&[2]),
        Do(Append(2)),
        Do(Append(2)),
        Do(Upload(2)),
        Settle(&[2]),
        Do(Tick(2)),
        Do(Reassign(&[1, 2, 3])),
        Settle(&[2, 3]),
    ];
    setup.extend(by_size(size, Some(Do(Fence(2))), None));
    Scenario {
        replicas: 2,
        has_tier: true,
        setup: [setup, by_size(size, vec![Settle(&[3])], vec![])].concat(),
        script: by_size(size, vec![], vec![Fence(2)]),
        goals: vec![(
            "the old leader resets its log to follow broker 3",
            |_, it| {
                let has_reset = it.log(1).is_some_and(|log| log.end.leader_epoch.is_none());
                has_reset && it.leader() == Some(3)
            },
        )],
        ..Scenario::new(3, 1)
    }
}

/// Broker 2 is elected although it lacks a record that broker 1 has committed and deleted.
pub(super) fn unclean(size: Size) -> Scenario {
    Scenario {
        allows_loss: true,
        defers_reservations: true,
        setup: vec![
            Do(Fence(2)),
            Settle(&[1]),
            Do(Append(1)),
            Settle(&[1]),
            Do(DeleteRecords(1)),
            Settle(&[1]),
            Do(Fence(1)),
            Do(Reconcile(2)),
            Do(Unfence(2)),
        ],
        script: vec![ElectUnclean(2)],
        appends_max: 1,
        faults_max: by_size(size, 0, 1),
        faults: transient_faults(),
        goals: vec![
            ("the logs differ below the old leader's start", |_, it| {
                it.log(1)
                    .is_some_and(|log| log.log_match == LogMatch::MustCopyAgain)
            }),
            ("the old leader rejoins", |_, it| {
                has_recorded_loss(it) && it.is_in_sync(1)
            }),
            ("a record follows the gap", |_, it| {
                has_continued_after_gap(it)
            }),
        ],
        ..Scenario::new(2, 1)
    }
}

/// Broker 1 has an uncommitted record. Broker 2 has committed and uploaded a different record at
/// the same offset. Broker 1 then wins an unclean election.
pub(super) fn unclean_with_tier(size: Size) -> Scenario {
    Scenario {
        has_tier: true,
        allows_loss: true,
        defers_reservations: true,
        setup: vec![
            Do(Append(1)),
            Settle(&[1]),
            Do(Fence(1)),
            Settle(&[2]),
            Do(Append(2)),
            Do(Append(2)),
            Settle(&[2]),
            Do(Upload(2)),
            Do(Fence(2)),
            Do(Reconcile(1)),
            Do(Unfence(1)),
        ],
        script: vec![ElectUnclean(1)],
        faults_max: by_size(size, 0, 1),
        faults: transient_faults(),
        goals: vec![("the elected leader discards its log", |_, it| {
            it.broker(1).leads() && it.log(1).is_some_and(|log| log.local_start > Offset::ZERO)
        })],
        ..Scenario::new(2, 1)
    }
}

/// Broker 1 has an uncommitted record, and broker 2 has committed a different record at the same
/// offset. Broker 2 has also used up its reserved offsets and reserved more. Broker 1 then wins an
/// unclean election, while broker 2 keeps running.
pub(super) fn unclean_with_conflict(size: Size) -> Scenario {
    Scenario {
        allows_loss: true,
        defers_reservations: true,
        setup: vec![
            Do(Append(1)),
            Settle(&[1]),
            Do(Fence(1)),
            Settle(&[2]),
            Do(Append(2)),
            Do(Append(2)),
            Do(Append(2)),
            Settle(&[2]),
            Do(Fence(2)),
            Do(Reconcile(1)),
            Do(Unfence(1)),
        ],
        script: vec![ElectUnclean(1)],
        appends_max: 1,
        faults_max: by_size(size, 0, 1),
        faults: transient_faults(),
        goals: vec![
            ("the elected leader truncates its record", |_, it| {
                it.broker(1).leads() && it.broker(1).records().count() == 0
            }),
            ("a record follows the gap", |_, it| {
                has_continued_after_gap(it)
            }),
        ],
        ..Scenario::new(2, 1)
    }
}

/// Broker 2 is elected although it lacks a committed record. At any point while broker 2 recovers
/// from that loss, it is fenced, and the old leader wins a second unclean election.
pub(super) fn unclean_twice(size: Size) -> Scenario {
    fn has_old_record(state: &State) -> bool {
        state.readable(1).get(Offset::ZERO).is_some()
    }
    fn has_recovered_twice(state: &State) -> bool {
        is_script_done(state) && state.bounds().pending_loss.is_none()
    }
    Scenario {
        allows_loss: true,
        defers_reservations: true,
        setup: vec![
            Do(Fence(2)),
            Settle(&[1]),
            Do(Append(1)),
            Settle(&[1]),
            Do(Fence(1)),
            Do(Reconcile(2)),
            Do(Unfence(2)),
            Do(ElectUnclean(2)),
        ],
        script: vec![Fence(2), ElectUnclean(1)],
        appends_max: by_size(size, 0, 1),
        goals: vec![
            ("the record returns", |_, it| {
                has_recovered_twice(it) && has_old_record(it)
            }),
            ("the record stays lost", |_, it| {
                has_recovered_twice(it) && it.broker(1).records().count() == 0
            }),
        ],
        ..Scenario::new(2, 1)
    }
}

/// The only replica loses power, possibly while it is still recovering from an earlier power loss.
/// The durability is `replicated`, so acknowledged records may be unsynced and get lost.
pub(super) fn only_replica(size: Size) -> Scenario {
    Scenario {
        durability: Durability::Replicated,
        defers_syncs: true,
        allows_loss: true,
        defers_reservations: true,
        appends_max: by_size(size, 2, 3),
        faults_max: by_size(size, 2, 3),
        faults: vec![Fault::Restart(PowerLoss), Fault::Restart(Kill)],
        goals: vec![("a record follows a lost one", |_, it| {
            let history = &it.history;
            has_continued_after_gap(it) && !history.committed.includes(&history.ever_committed)
        })],
        ..Scenario::new(1, 1)
    }
}
