//! Takeover of the objects by another process of the same cluster, running on a reattached disk or
//! a copy of it.

use headwater_log::frame;
use headwater_log::planted::{self, Bug};
use headwater_tier::limits::{CONFIRMED_AGE_MS_MAX, FENCE_AGE_MS_MAX, OWNERS_KEPT};
use headwater_tier::{FenceWatch, Members, Owner, SweepReport, TierError, keys};
use uuid::Uuid;

use crate::bench::{Bench, CLUSTER, block_on};
use crate::sweep::GRACE_MS;

impl Bench {
    fn sweep_as(&mut self, watch: &FenceWatch, head: u64) -> Result<SweepReport, TierError> {
        let job = self.sweep_job(&[head], &[]);
        let store = self.store.clone();
        block_on(self.tier.sweep(&job, watch, &move || store.now_ms()))
    }

    fn owners(&self) -> Vec<String> {
        let owners = keys::owner_prefix(CLUSTER);
        let keys = self.store.keys().into_iter();
        keys.filter(|key| key.starts_with(&owners)).collect()
    }
}

fn is_superseded<T>(result: &Result<T, TierError>) -> bool {
    matches!(result, Err(TierError::Superseded))
}

/// Returns the watch and head number of a process that keeps running after a successor has taken
/// over and committed a segment.
fn beside_a_successor(successor_epoch: u64) -> (Bench, FenceWatch, u64) {
    let mut bench = Bench::new();
    let watch = bench.watch_of(5).unwrap();
    bench.fill(1, 1);
    let head = bench.head.unwrap().number;
    block_on(watch.check(&bench.tier, bench.store.now_ms())).unwrap();
    bench.watch_of(successor_epoch).unwrap();
    let uploaded = bench.upload(10);
    bench.commit(vec![uploaded], 0);
    (bench, watch, head)
}

#[test]
fn who_goes_on_beside_a_successor_deletes_nothing_of_it() {
    // A copy of the data directory may reach the same epoch as the original.
    for successor_epoch in [5, 6] {
        let (mut bench, watch, head) = beside_a_successor(successor_epoch);
        bench.store.wait(GRACE_MS + 1);
        let before = bench.keys();
        assert!(is_superseded(&bench.sweep_as(&watch, head)));
        assert_eq!(bench.keys(), before);
        let now_ms = bench.store.now_ms();
        let head_checked = block_on(watch.check(&bench.tier, now_ms));
        assert!(
            is_superseded(&head_checked),
            "a superseded process must not commit a head"
        );
    }
}

#[test]
fn without_the_look_for_an_owner_the_successor_would_lose_an_object() {
    let (mut bench, watch, head) = beside_a_successor(6);
    bench.store.wait(GRACE_MS + 1);
    planted::plant(Some(Bug::OwnerIgnored));
    let swept = bench.sweep_as(&watch, head);
    planted::plant(None);
    assert_eq!(swept.unwrap().deleted, 1);
    bench.forget();
    assert!(bench.read(10, 20, 1 << 20).is_err());
}

#[test]
fn what_a_successor_writes_is_young_until_its_predecessor_has_looked() {
    let (mut bench, watch, head) = beside_a_successor(6);
    let look = |bench: &Bench| {
        let store = bench.store.clone();
        block_on(watch.check_deletion(&bench.tier, &move || store.now_ms()))
    };
    bench.store.wait(FENCE_AGE_MS_MAX / 2 - 1);
    look(&bench).unwrap();
    let report = bench.sweep_as(&watch, head).unwrap();
    assert_eq!(
        (report.deleted, report.waiting),
        (0, 1),
        "the cached check still applies"
    );
    bench.store.wait(1);
    assert!(is_superseded(&look(&bench)));
}

#[test]
fn who_was_started_before_the_owner_does_not_take_over_from_it() {
    let bench = Bench::new();
    let successor = bench.watch_of(7).unwrap();
    // The older process could not reach the store until now.
    assert!(is_superseded(&bench.watch_of(6)));
    assert!(!FenceWatch::default().is_owner() && successor.is_owner());
    block_on(successor.check(&bench.tier, bench.store.now_ms())).unwrap();
}

#[test]
fn an_owner_whose_bytes_are_not_what_was_sent_counts_for_nobody() {
    let bench = Bench::new();
    bench.watch_of(7).unwrap();
    // A takeover attempt that failed its read-back and was abandoned.
    let attempt = keys::owner(CLUSTER, 2);
    block_on(bench.tier.store().put_if_absent(&attempt, "x".into())).unwrap();
    assert!(is_superseded(&bench.watch_of(6)));
    bench.watch_of(8).unwrap();
    let owners: Vec<String> = (1..=3).map(|n| keys::owner(CLUSTER, n)).collect();
    assert_eq!(bench.owners(), owners);
}

#[test]
fn who_wakes_after_its_successors_are_forgotten_is_superseded_all_the_same() {
    let (mut bench, watch, head) = beside_a_successor(6);
    for epoch in 7..7 + OWNERS_KEPT {
        bench.watch_of(epoch).unwrap();
    }
    let owners = bench.owners();
    let successor = keys::owner(CLUSTER, 2);
    assert!(!owners.contains(&successor), "{:?} is the first", owners[0]);
    bench.store.wait(GRACE_MS + 1);
    assert!(is_superseded(&bench.sweep_as(&watch, head)));
}

#[test]
fn owners_that_are_long_superseded_go() {
    let bench = Bench::new();
    for epoch in 1..=OWNERS_KEPT + 3 {
        bench.watch_of(epoch).unwrap();
    }
    let owners = bench.owners();
    assert_eq!(owners.len() as u64, OWNERS_KEPT);
    assert_eq!(owners[0], keys::owner(CLUSTER, 4));
}

/// Returns the owner record of a broker process in a multi-broker cluster.
fn own(broker: u32, epoch: u64, process: u128) -> Owner {
    let process = Uuid::from_u128(process);
    Owner {
        broker,
        epoch,
        process,
    }
}

fn members(revision: u64, epochs: &[(u32, u64)]) -> Members {
    Members {
        confirmed_ms: 0,
        revision,
        epochs: epochs.iter().copied().collect(),
        next_broker: epochs.last().map_or(1, |(broker, _)| broker + 1),
    }
}

impl Bench {
    fn take_over(&self, own: Owner, members: Members) -> Result<FenceWatch, TierError> {
        let watch = FenceWatch::default();
        watch.follow(members);
        block_on(watch.take_over(&self.tier, own))?;
        Ok(watch)
    }

    /// Advances the clock past the cached result and runs the fence check.
    fn look(&self, watch: &FenceWatch) -> Result<(), TierError> {
        self.store.wait(FENCE_AGE_MS_MAX);
        block_on(watch.check(&self.tier, self.store.now_ms()))
    }
}

#[test]
fn brokers_of_one_cluster_own_the_objects_beside_each_other() {
    let bench = Bench::new();
    let first = bench
        .take_over(own(1, 10, 1), members(10, &[(1, 10)]))
        .unwrap();
    let second = members(11, &[(1, 10), (2, 11)]);
    let second = bench.take_over(own(2, 11, 2), second).unwrap();
    // The first broker learns of the second only after its first check.
    let unknown = bench.look(&first);
    assert!(matches!(
        unknown,
        Err(TierError::UnknownOwner { broker: 2, .. })
    ));
    first.follow(members(12, &[(1, 10), (2, 11)]));
    bench.look(&first).unwrap();
    bench.look(&second).unwrap();

    // The second broker restarts: its old process is superseded, and the first broker is
    // unaffected.
    let again = members(13, &[(1, 10), (2, 13)]);
    bench.take_over(own(2, 13, 3), again.clone()).unwrap();
    assert!(is_superseded(&bench.look(&second)));
    first.follow(again);
    bench.look(&first).unwrap();
}

#[test]
fn a_copy_of_the_whole_cluster_takes_the_objects_from_all_its_brokers() {
    // Either both started at the same revision, or only the copy was restarted.
    for original_epoch in [10, 21] {
        let bench = Bench::new();
        let known = members(30, &[(1, original_epoch), (2, original_epoch + 1)]);
        let first = bench
            .take_over(own(1, original_epoch, 1), known.clone())
            .unwrap();
        let second = bench
            .take_over(own(2, original_epoch + 1, 2), known)
            .unwrap();
        let copied = members(21, &[(1, 21), (2, original_epoch + 1)]);
        let copy = bench.take_over(own(1, 21, 3), copied).unwrap();
        assert!(is_superseded(&bench.look(&first)));
        assert!(is_superseded(&bench.look(&second)), "{original_epoch}");
        bench.look(&copy).unwrap();
    }
}

#[test]
fn without_the_look_into_the_metadata_a_copy_would_own_the_objects_beside_the_original() {
    let bench = Bench::new();
    let known = members(30, &[(1, 10), (2, 11)]);
    let second = bench.take_over(own(2, 11, 2), known).unwrap();
    let copied = members(21, &[(1, 21), (2, 11)]);
    bench.take_over(own(1, 21, 3), copied).unwrap();
    planted::plant(Some(Bug::OwnerOfAnyHistory));
    let looked = bench.look(&second);
    planted::plant(None);
    looked.unwrap();
}

#[test]
fn an_owner_that_a_version_for_one_broker_has_put_is_that_brokers() {
    let bench = Bench::new();
    // {broker_epoch: 7}
    let put = frame(*b"HWTN", &[8, 7]);
    let key = keys::owner(CLUSTER, 1);
    block_on(bench.tier.store().put_if_absent(&key, put.clone().into())).unwrap();
    assert!(
        is_superseded(&bench.watch_of(6)),
        "an older process is superseded"
    );
    let watch = bench.watch_of(8).unwrap();
    bench.look(&watch).unwrap();
    let key = keys::owner(CLUSTER, 3);
    block_on(bench.tier.store().put_if_absent(&key, put.into())).unwrap();
    assert!(
        is_superseded(&bench.look(&watch)),
        "the old process is still running on another host"
    );
}

#[test]
fn nothing_is_deleted_while_the_quorum_does_not_confirm_the_leadership() {
    let bench = Bench::new();
    let mut known = members(10, &[(1, 10)]);
    known.confirmed_ms = bench.store.now_ms();
    let watch = bench.take_over(own(1, 10, 1), known.clone()).unwrap();
    let check = || {
        let store = bench.store.clone();
        block_on(watch.check_deletion(&bench.tier, &move || store.now_ms()))
    };
    bench.store.wait(CONFIRMED_AGE_MS_MAX);
    check().unwrap();
    bench.store.wait(1);
    assert!(matches!(check(), Err(TierError::Unconfirmed { .. })));
    known.confirmed_ms = bench.store.now_ms();
    watch.follow(known);
    check().unwrap();
}

#[test]
fn owner_objects_of_a_retired_broker_supersede_no_process() {
    let bench = Bench::new();
    let before = members(11, &[(1, 10), (2, 11)]);
    let running = bench.take_over(own(1, 10, 1), before.clone()).unwrap();
    bench.take_over(own(2, 11, 2), before).unwrap();
    let after = |epoch| Members {
        next_broker: 3,
        ..members(20, &[(1, epoch)])
    };
    running.follow(after(10));
    bench.look(&running).unwrap();
    let restarted = bench.take_over(own(1, 20, 3), after(20)).unwrap();
    bench.look(&restarted).unwrap();
}

#[test]
fn a_broker_keeps_the_tier_while_all_others_of_a_large_cluster_start() {
    let bench = Bench::new();
    let brokers = 1..=OWNERS_KEPT as u32 + 20;
    let epochs: Vec<_> = brokers.map(|id| (id, u64::from(id))).collect();
    let start = |&(broker, epoch): &(u32, u64)| {
        let process = own(broker, epoch, broker.into());
        bench.take_over(process, members(1_000, &epochs)).unwrap()
    };
    let watches: Vec<_> = epochs.iter().map(start).collect();
    bench.look(&watches[0]).unwrap();
}
