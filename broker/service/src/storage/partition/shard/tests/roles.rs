//! Tests of replicas whose leader changes.

use headwater_core::ids::{BrokerEpoch, BrokerId};
use headwater_core::replica::{Diverged, Fetch, Peer};
use headwater_log::sim::Survival;
use headwater_log::{FileCache, Journal, JournalLimits, Log, LogEnv, MarkState};

use super::*;

const OTHER: Peer = Peer {
    broker: BrokerId(2),
    epoch: BrokerEpoch(1),
};

impl Fixture {
    /// Makes the replica a leader with a second in-sync replica, so that nothing is committed until
    /// that follower has fetched it.
    fn lead(&self, epoch: u32) {
        let lead = Role::Lead {
            has_intact_peer: false,
            offsets: Default::default(),
            unclean: None,
            successors: None,
            epoch: LeaderEpoch(epoch),
            partition_epoch: epoch,
            in_sync: vec![OTHER],
            followers: Vec::new(),
            absent: Vec::new(),
        };
        self.shard.send(Message::Role(self.handle.key, lead));
    }

    fn follow(&self, epoch: u32) {
        let follow = Role::Follow {
            is_leaving: false,
            is_electable: true,
            loss_epoch: LeaderEpoch::default(),
            epoch: LeaderEpoch(epoch),
            leader: Some(OTHER.broker),
        };
        self.shard.send(Message::Role(self.handle.key, follow));
    }

    /// Follows a leader that immediately reports a divergence at `end`.
    fn truncate(&self, epoch: u32, end: u64) {
        self.follow(epoch);
        let last_epoch = self.view().last_epoch();
        let from = self.view().end();
        let diverged = Diverged {
            producers: Default::default(),
            fetch: Fetch {
                log_start: None,
                rejected_truncation: None,
                is_leaving: false,
                leader_epoch: LeaderEpoch(epoch),
                fetch_offset: from,
                last_epoch,
                stored_end: from,
                local_tombstone_removal_offset: Offset::ZERO,
            },
            epoch: last_epoch,
            end: Offset::new(end),
            log_start: Offset::ZERO,
        };
        let key = self.handle.key;
        self.shard
            .send(Message::Input(key, Input::Diverged(diverged)));
    }

    fn wait_for_log_end(&self, end: u64) {
        self.wait_until(|view| view.end() == Offset::new(end));
    }
}

#[test]
fn a_truncated_record_never_reappears() {
    let disk = SimDisk::new(1);
    let fixture = Fixture::start_on(|_| Arc::new(disk.clone()));
    let key = fixture.handle.key;
    for round in 0..4 {
        // Append more than one segment in each round. The truncation then removes part of what was
        // appended.
        fixture.lead(2 + 2 * round);
        for _ in 0..8 {
            fixture.append().unwrap();
        }
        let end = u64::from(2 + 3 * round);
        fixture.truncate(3 + 2 * round, end);
        fixture.wait_for_log_end(end);
        let kept = fixture
            .view()
            .read(Offset::ZERO, Offset::MAX, usize::MAX)
            .unwrap()
            .bytes;
        for seed in 0..20 {
            let crashed = Arc::new(disk.crash(Survival::Seeded(seed)));
            let marks = Arc::new(MarkStore::open(crashed.clone(), 1).unwrap());
            let journal = Journal::open(crashed.clone(), &marks, 1, JournalLimits::SMALL, 2);
            let env = LogEnv {
                disk: crashed,
                marks,
                journal: Arc::new(journal.unwrap().0),
                files: Arc::new(FileCache::new(16)),
            };
            let now = Clock::start(None).now();
            let (log, report) = Log::open(&env, key, config().log, now, false).unwrap();
            let context = format!("round {round}, seed {seed}");
            assert!(report.damaged.is_empty(), "{context}: {report:?}");
            assert_eq!(log.end(), Offset::new(end), "{context}");
            let recovered = log.view().read(Offset::ZERO, Offset::MAX, usize::MAX);
            assert_eq!(recovered.unwrap().bytes, kept, "{context}");
        }
    }
    assert!(!fixture.storage.has_failed());
}

#[test]
fn a_log_is_not_truncated_while_its_sync_mark_may_still_be_raised() {
    let (fixture, gate) = gated_fixture();
    fixture.lead(2);
    fixture.append().unwrap();
    let mark = || fixture.marks.get(fixture.handle.key);
    let first_mark = MarkState::Valid {
        synced_end: Offset::new(1),
    };
    // A mark is written after the acknowledgement. If the gate blocked this one, the syncer would
    // never reach the next append.
    WAIT.until_blocking("the first mark is written", || mark() == first_mark);
    let gate_guard = gate.marks.write().unwrap();
    // This append is acknowledged even though the write of its sync mark is blocked.
    fixture.append().unwrap();
    fixture.truncate(3, 1);
    fixture.await_step();
    assert_eq!(fixture.view().end(), Offset::new(2));
    drop(gate_guard);
    fixture.wait_for_log_end(1);
    assert_eq!(mark(), first_mark);
}

#[test]
fn a_fetch_that_arrives_before_the_leader_role_advances_the_high_watermark() {
    let fixture = Fixture::start();
    let key = fixture.handle.key;
    fixture.lead(2);
    fixture.append().unwrap();
    fixture.follow(3);
    let fetch = Fetch {
        leader_epoch: LeaderEpoch(4),
        fetch_offset: Offset::new(1),
        last_epoch: Some(LeaderEpoch(2)),
        stored_end: Offset::new(1),
        log_start: None,
        rejected_truncation: None,
        is_leaving: false,
        local_tombstone_removal_offset: Offset::ZERO,
    };
    let other_broker = OTHER;
    fixture.shard.send(Message::FollowerFetch {
        key,
        follower: other_broker,
        fetch,
    });
    fixture.lead(4);
    let committed = || fixture.handle.published().unwrap().high_watermark;
    fixture.wait_until(|_| committed() == Offset::new(1));
}

#[test]
fn a_response_for_a_closed_replica_releases_its_memory() {
    let fixture = Fixture::start();
    let key = fixture.handle.key;
    let (done, closed) = oneshot::channel();
    fixture.shard.send(Message::Close { key, done });
    closed.blocking_recv().unwrap();

    let responses = Arc::new(tokio::sync::Semaphore::new(2));
    let memory = Arc::new([(); 2].map(|()| responses.clone().try_acquire_owned().unwrap()));
    let input = Input::Tick;
    fixture
        .shard
        .send(Message::Replicate { key, input, memory });
    WAIT.until_blocking("the memory is free", || {
        responses.try_acquire_many(2).ok().map(drop)
    });
}
