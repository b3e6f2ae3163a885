//! Replication between a leader and a follower, message by message.

use std::collections::VecDeque;

use headwater_record::batches;

use super::*;
use crate::ids::{BrokerEpoch, BrokerId};

pub(super) type Answers = Vec<(u64, Result<Outcome, Refusal>)>;

pub(super) const FOLLOWER: Peer = Peer {
    broker: BrokerId(2),
    epoch: BrokerEpoch(7),
};

/// A follower that never fetches.
pub(super) const SILENT: Peer = Peer {
    broker: BrokerId(3),
    epoch: BrokerEpoch(8),
};

/// The leader's response to a fetch, with records up to `bytes_max`.
pub(super) fn answer(leader: &Bench, fetch: Fetch, bytes_max: usize) -> Result<Records, Diverged> {
    let replica = &leader.replica;
    if let Some(diverged) = fetch.divergence(replica.log()) {
        return Err(diverged);
    }
    let read = replica.view().read_copy(fetch.from, bytes_max);
    Ok(Records {
        leader_epoch: fetch.leader_epoch,
        batches: batches(read.unwrap().bytes).map(Result::unwrap).collect(),
        append_time_ms: leader.now.wall_ms,
        high_watermark: replica.high_watermark(),
        log_start: replica.log().log_start(),
    })
}

impl Bench {
    /// Runs a step and all jobs that it requests. Returns the final fetch and the responses.
    pub(super) fn finish(&mut self, input: Input) -> (Option<Fetch>, Answers) {
        let (mut fetch, mut answers) = (None, Vec::new());
        let mut inputs = vec![input];
        loop {
            let (mut next, mut is_cut) = (Vec::new(), false);
            for output in self.turn(inputs) {
                match output {
                    Output::Complete(ticket, result) => answers.push((ticket.0, result)),
                    Output::NeedSync => {
                        if let Some(job) = self.replica.take_sync_job() {
                            job.run().unwrap();
                            next.push(Input::Synced(job.end));
                        }
                    }
                    Output::BeginEpoch(job) => {
                        job.run().unwrap();
                        next.push(Input::EpochBegun(job.epoch));
                    }
                    Output::MoveStart(job) => {
                        job.run().unwrap();
                        next.push(Input::StartMoved(job.log_start));
                    }
                    Output::NeedTruncate => {
                        self.replica.truncate().unwrap();
                        is_cut = true;
                    }
                    Output::Fetch(asked) => fetch = Some(asked),
                    Output::Published | Output::NeedReclaim => {}
                    Output::ChangeInSync(asked) => self.asked = Some(asked),
                    Output::StorageFailed(error) => panic!("{error}"),
                }
            }
            if next.is_empty() && !is_cut {
                return (fetch, answers);
            }
            inputs = next;
        }
    }

    pub(super) fn write(&mut self, count: usize) -> Answers {
        let request = self.request(batch_of(count, None));
        self.finish(Input::Append(request)).1
    }

    pub(super) fn lead(&mut self, epoch: u32, in_sync: &[Peer]) {
        self.lead_with(epoch, in_sync, &[]);
    }

    /// Uses a new partition epoch each time.
    pub(super) fn lead_with(&mut self, epoch: u32, in_sync: &[Peer], followers: &[Peer]) {
        self.partition_epoch += 1;
        self.finish(Input::Lead {
            unclean: None,
            successors: Some(in_sync.iter().map(|peer| peer.broker).collect()),
            epoch: LeaderEpoch(epoch),
            partition_epoch: self.partition_epoch,
            in_sync: in_sync.to_vec(),
            followers: followers.to_vec(),
        });
    }

    pub(super) fn follow(&mut self, epoch: u32) -> Fetch {
        let epoch = LeaderEpoch(epoch);
        self.finish(Input::Follow {
            is_leaving: false,
            epoch,
            loss_epoch: LeaderEpoch::default(),
        })
        .0
        .unwrap()
    }

    /// Returns the bytes of all batches.
    pub(super) fn bytes(&self) -> Bytes {
        let view = self.replica.view();
        view.read(Offset::ZERO, Offset::MAX, 1 << 20).unwrap().bytes
    }
}

pub(super) fn idle() -> Bench {
    Bench::open(Arc::new(SimDisk::new(8)), config(Durability::Fsync))
}

/// Replicates until the follower has nothing new to fetch. Returns the leader's responses to its
/// clients.
pub(super) fn catch_up(leader: &mut Bench, follower: &mut Bench, mut fetch: Fetch) -> Answers {
    let mut answers = Vec::new();
    loop {
        let by = FOLLOWER;
        answers.extend(leader.finish(Input::Fetched { by, fetch }).1);
        let input = match answer(leader, fetch, 100) {
            Ok(records) => Input::Replicate(records),
            Err(diverged) => Input::Diverged(diverged),
        };
        match follower.finish(input).0 {
            Some(next) => fetch = next,
            None => return answers,
        }
    }
}

#[test]
fn a_follower_has_the_leaders_bytes_with_their_offsets_and_epochs() {
    let (mut leader, mut follower) = (idle(), idle());
    for epoch in [1, 4] {
        leader.lead(epoch, &[]);
        leader.write(3);
        leader.write(2);
    }
    let fetch = follower.follow(4);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.bytes(), leader.bytes());
    let ends = |bench: &Bench| {
        let log = bench.replica.log();
        [1, 4].map(|epoch| log.epoch_end(LeaderEpoch(epoch)))
    };
    assert_eq!(ends(&follower), ends(&leader));
    assert_eq!(follower.replica.high_watermark(), Offset::new(10));
    assert_eq!(follower.replica.leader_epoch(), None);
}

#[test]
fn an_append_to_all_waits_for_the_slowest_in_sync_replica() {
    let (mut leader, mut follower) = (idle(), idle());
    leader.lead(1, &[FOLLOWER]);
    assert!(leader.write(3).is_empty());
    assert_eq!(leader.replica.high_watermark(), Offset::ZERO);
    let fetch = follower.follow(1);
    let answers = catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(stored(&answers[0].1), (0, 2, false));
    assert_eq!(leader.replica.high_watermark(), Offset::new(3));
    leader.write(1);
    leader.lead(1, &[]);
    assert_eq!(
        leader.replica.high_watermark(),
        Offset::new(4),
        "the follower has left the set"
    );
}

#[test]
fn what_a_follower_reports_counts_under_its_registration_and_this_leadership_alone() {
    let mut leader = idle();
    leader.lead(3, &[FOLLOWER]);
    let (by, fetch) = (FOLLOWER, idle().follow(3));
    leader.finish(Input::Fetched { by, fetch });
    leader.write(5);
    let present = Fetch {
        leader_epoch: LeaderEpoch(3),
        from: Offset::new(5),
        last_epoch: Some(LeaderEpoch(3)),
        stored_end: Offset::new(5),
        log_start: None,
        refused_truncation: None,
        is_leaving: false,
    };
    let earlier = Peer {
        epoch: BrokerEpoch(6),
        ..FOLLOWER
    };
    let of_leadership = |epoch| Fetch {
        leader_epoch: LeaderEpoch(epoch),
        ..present
    };
    let other_records = Fetch {
        last_epoch: Some(LeaderEpoch(2)),
        ..present
    };
    for (by, fetch) in [
        (earlier, present),
        (FOLLOWER, of_leadership(2)),
        (FOLLOWER, of_leadership(4)),
        (FOLLOWER, other_records),
    ] {
        leader.finish(Input::Fetched { by, fetch });
        assert_eq!(leader.replica.high_watermark(), Offset::ZERO, "{fetch:?}");
    }
    let (by, fetch) = (FOLLOWER, present);
    leader.finish(Input::Fetched { by, fetch });
    assert_eq!(leader.replica.high_watermark(), Offset::new(5));
}

#[test]
fn what_a_follower_has_stored_under_one_leadership_may_be_cut_before_the_next() {
    let (mut leader, mut follower) = (idle(), idle());
    leader.lead(1, &[FOLLOWER, SILENT]);
    leader.write(5);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    leader.lead(3, &[FOLLOWER]);
    assert_eq!(leader.replica.high_watermark(), Offset::ZERO);
    let fetch = follower.follow(3);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(leader.replica.high_watermark(), Offset::new(5));
}

#[test]
fn a_log_is_cut_where_the_leader_has_other_records() {
    let (mut leader, mut deposed) = (idle(), idle());
    leader.lead(1, &[]);
    leader.write(4);
    let fetch = deposed.follow(1);
    catch_up(&mut leader, &mut deposed, fetch);
    // It leads for a while without any follower fetching.
    deposed.lead(2, &[FOLLOWER]);
    deposed.write(3);
    leader.lead(3, &[]);
    leader.write(2);
    let fetch = deposed.follow(3);
    assert_eq!(fetch.from, Offset::new(7));
    catch_up(&mut leader, &mut deposed, fetch);
    assert_eq!(deposed.bytes(), leader.bytes());
}

#[test]
fn a_late_answer_cuts_nothing_that_the_leader_counts_on() {
    let (mut leader, mut follower) = (idle(), idle());
    follower.lead(1, &[SILENT]);
    follower.write(3);
    leader.lead(2, &[FOLLOWER, SILENT]);
    leader.write(5);
    let fetch = follower.follow(2);
    let diverged = answer(&leader, fetch, 100).unwrap_err();
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.bytes(), leader.bytes());
    follower.finish(Input::Diverged(diverged));
    assert_eq!(follower.bytes(), leader.bytes());
}

#[test]
fn what_is_committed_is_not_cut_whatever_a_leader_says() {
    let (mut leader, mut follower) = (idle(), idle());
    follower.lead(1, &[]);
    follower.write(3);
    leader.lead(2, &[]);
    leader.write(5);
    let fetch = follower.follow(2);
    let diverged = answer(&leader, fetch, 100).unwrap_err();
    assert_eq!(diverged.end, Offset::ZERO);
    follower.finish(Input::Diverged(diverged));
    assert_eq!(follower.replica.log().end(), Offset::new(3));
}

#[test]
fn a_follower_commits_no_further_than_it_has_and_begins_no_later_than_it_has_synced() {
    let (mut leader, mut follower) = (idle(), idle());
    leader.lead(1, &[]);
    leader.write(4);
    let records = Records {
        leader_epoch: LeaderEpoch(1),
        batches: batches(leader.bytes()).map(Result::unwrap).collect(),
        append_time_ms: START_MS,
        high_watermark: Offset::new(9),
        log_start: Offset::new(7),
    };
    let later = Records {
        batches: VecDeque::new(),
        ..records.clone()
    };
    follower.follow(1);
    for output in follower.turn([Input::Replicate(records)]) {
        if let Output::BeginEpoch(job) = output {
            job.run().unwrap();
            follower.turn([Input::EpochBegun(job.epoch)]);
        }
    }
    let positions = |bench: &Bench| {
        let (replica, log) = (&bench.replica, bench.replica.log());
        [replica.high_watermark(), log.log_start()].map(Offset::get)
    };
    assert_eq!(positions(&follower), [4, 0]);
    follower.sync();
    follower.finish(Input::Replicate(later));
    assert_eq!(positions(&follower), [4, 4]);
}

#[test]
fn records_wait_for_the_epochs_file_as_it_was_last_asked_for() {
    let (mut leader, mut follower) = (idle(), idle());
    leader.lead(4, &[]);
    leader.write(2);
    let fetch = follower.follow(4);
    let records = answer(&leader, fetch, 100).unwrap();
    follower.turn([Input::Replicate(records.clone())]);
    // Before epoch 4 is durable, another leader makes the follower drop it and then sends the same
    // records.
    let fetch = follower.follow(5);
    follower.finish(Input::Diverged(Diverged {
        fetch,
        epoch: None,
        end: Offset::ZERO,
        log_start: Offset::ZERO,
        producers: Default::default(),
    }));
    assert_eq!(follower.replica.log().last_epoch(), None);
    let leader_epoch = LeaderEpoch(5);
    follower.turn([Input::Replicate(Records {
        leader_epoch,
        ..records
    })]);
    for expected in [0, 2] {
        follower.turn([Input::EpochBegun(LeaderEpoch(4))]);
        assert_eq!(follower.replica.log().end(), Offset::new(expected));
    }
}

#[test]
fn a_deposed_leader_answers_all_who_wait() {
    let mut bench = idle();
    bench.lead(1, &[FOLLOWER]);
    bench.write(1);
    bench.lead(2, &[FOLLOWER]);
    let never_written = bench.request(batch_of(1, None));
    bench.turn([Input::Append(never_written)]);
    let epoch = LeaderEpoch(3);
    let answers = bench
        .finish(Input::Follow {
            is_leaving: false,
            epoch,
            loss_epoch: LeaderEpoch::default(),
        })
        .1;
    let refusals = [
        (1, Err(Refusal::OutcomeUnknown)),
        (2, Err(Refusal::NotLeader)),
    ];
    assert_eq!(answers, refusals);
    assert_eq!(bench.write(1), [(3, Err(Refusal::NotLeader))]);
}

#[test]
fn a_new_leader_is_shown_when_all_that_it_found_is_committed() {
    let (mut old, mut new) = (idle(), idle());
    old.lead(1, &[]);
    old.write(3);
    let fetch = new.follow(1);
    let Ok(mut records) = answer(&old, fetch, 100) else {
        panic!("an empty log is a prefix of any log")
    };
    records.high_watermark = Offset::ZERO;
    new.finish(Input::Replicate(records));
    new.lead(2, &[FOLLOWER]);
    assert_eq!(new.replica.leader_epoch(), None);
    let fetch = old.follow(2);
    catch_up(&mut new, &mut old, fetch);
    assert_eq!(new.replica.leader_epoch(), Some(LeaderEpoch(2)));
}
