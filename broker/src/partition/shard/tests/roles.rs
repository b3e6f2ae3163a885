//! Tests of replicas whose leader changes.

use headwater_core::ids::{BrokerEpoch, BrokerId};
use headwater_core::replica::{Diverged, Fetch, Peer};
use headwater_log::sim::Survival;
use headwater_log::{Log, MarkState};

use super::*;

const OTHER: Peer = Peer {
    broker: BrokerId(2),
    epoch: BrokerEpoch(1),
};

impl Bench {
    /// Leads with a second in-sync replica, so nothing is committed until that one reports it.
    fn lead(&self, epoch: u32) {
        let lead = Role::Lead {
            unclean: None,
            successors: None,
            epoch: LeaderEpoch(epoch),
            partition_epoch: epoch,
            in_sync: vec![OTHER],
            followers: Vec::new(),
        };
        self.shard.send(Message::Role(self.handle.key, lead));
    }

    fn follow(&self, epoch: u32) {
        let follow = Role::Follow {
            is_leaving: false,
            loss_epoch: LeaderEpoch::default(),
            epoch: LeaderEpoch(epoch),
            leader: Some(OTHER.broker),
        };
        self.shard.send(Message::Role(self.handle.key, follow));
    }

    /// Follows a leader that immediately reports a divergence at `end`.
    fn cut(&self, epoch: u32, end: u64) {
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
                from,
                last_epoch,
                stored_end: from,
            },
            epoch: last_epoch,
            end: Offset::new(end),
            log_start: Offset::ZERO,
        };
        let key = self.handle.key;
        self.shard.send(Message::To(key, Input::Diverged(diverged)));
    }

    fn until_end(&self, end: u64) {
        self.until(|view| view.end() == Offset::new(end));
    }
}

#[test]
fn a_record_that_was_cut_never_comes_back() {
    let disk = SimDisk::new(1);
    let bench = Bench::start_on(|_| Arc::new(disk.clone()));
    let key = bench.handle.key;
    for round in 0..4 {
        // Append more than a segment. Each truncation also removes some of it.
        bench.lead(2 + 2 * round);
        for _ in 0..8 {
            bench.append().unwrap();
        }
        let end = u64::from(2 + 3 * round);
        bench.cut(3 + 2 * round, end);
        bench.until_end(end);
        let kept = bench.view().read(Offset::ZERO, Offset::MAX, usize::MAX);
        let kept = kept.unwrap().bytes;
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
            let found = log.view().read(Offset::ZERO, Offset::MAX, usize::MAX);
            assert_eq!(found.unwrap().bytes, kept, "{context}");
        }
    }
    assert!(!bench.storage.has_failed());
}

#[test]
fn a_log_is_not_cut_while_its_sync_mark_may_still_be_raised() {
    let (bench, gate) = gated();
    bench.lead(2);
    bench.append().unwrap();
    let closed = gate.marks.write().unwrap();
    // This append is confirmed before its mark is written.
    bench.append().unwrap();
    bench.cut(3, 1);
    std::thread::sleep(Duration::from_millis(200));
    assert_eq!(bench.view().end(), Offset::new(2));
    drop(closed);
    bench.until_end(1);
    let mark = bench.marks.get(bench.handle.key);
    assert_eq!(
        mark,
        MarkState::Valid {
            synced_end: Offset::new(1)
        }
    );
}

#[test]
fn what_a_follower_says_before_its_leader_has_heard_of_it_counts() {
    let bench = Bench::start();
    let key = bench.handle.key;
    bench.lead(2);
    bench.append().unwrap();
    bench.follow(3);
    let fetch = Fetch {
        leader_epoch: LeaderEpoch(4),
        from: Offset::new(1),
        last_epoch: Some(LeaderEpoch(2)),
        stored_end: Offset::new(1),
        log_start: None,
        rejected_truncation: None,
        is_leaving: false,
    };
    let by = OTHER;
    bench.shard.send(Message::Fetched { key, by, fetch });
    bench.lead(4);
    let committed = || bench.handle.published().unwrap().high_watermark;
    bench.until(|_| committed() == Offset::new(1));
}

#[test]
fn a_response_for_a_closed_replica_gives_its_memory_back() {
    let bench = Bench::start();
    let key = bench.handle.key;
    let (done, closed) = oneshot::channel();
    bench.shard.send(Message::Close { key, done });
    closed.blocking_recv().unwrap();

    let responses = Arc::new(tokio::sync::Semaphore::new(2));
    let memory = Arc::new([(); 2].map(|()| responses.clone().try_acquire_owned().unwrap()));
    let input = Input::Tick;
    bench.shard.send(Message::Replicate { key, input, memory });
    WAIT.until_blocking("the memory is free", || {
        responses.try_acquire_many(2).ok().map(drop)
    });
}
