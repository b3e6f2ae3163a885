//! Replication between a leader and a follower, message by message.

use std::collections::VecDeque;

use headwater_record::batches;

use super::support::{at, delete_before, leader_with};
use super::*;
use crate::ids::BrokerEpoch;

pub(super) type Responses = Vec<(u64, Result<Outcome, Rejection>)>;

pub(super) const FOLLOWER: Peer = Peer {
    broker: BrokerId(2),
    epoch: BrokerEpoch(7),
};

/// A follower that never fetches.
pub(super) const SILENT_FOLLOWER: Peer = Peer {
    broker: BrokerId(3),
    epoch: BrokerEpoch(8),
};

/// The leader's response to a fetch, with records up to `bytes_max`.
#[expect(clippy::result_large_err, reason = "a divergence is a response")]
pub(super) fn fetch_response(
    leader: &Harness,
    fetch: Fetch,
    bytes_max: usize,
) -> Result<FetchedRecords, Diverged> {
    let replica = &leader.replica;
    if let Some(diverged) = fetch.divergence_in(&replica.view()) {
        return Err(diverged);
    }
    let read = replica
        .view()
        .read_copy(fetch.fetch_offset, bytes_max)
        .unwrap();
    Ok(FetchedRecords {
        leader_epoch: fetch.leader_epoch,
        batches: batches(read.bytes).map(Result::unwrap).collect(),
        append_time_ms: leader.now.wall_ms,
        append_markers: replica
            .view()
            .copy_append_markers(fetch.fetch_offset..read.next_offset),
        high_watermark: replica.high_watermark(),
        log_start: replica.log().log_start(),
        tombstone_removal_offset: replica.log().compaction().tombstone_removal_offset,
        referenced_end: Some(replica.view().referenced_end()),
    })
}

impl Harness {
    /// Runs a step and all jobs that it requests. Returns the final fetch and the responses.
    pub(super) fn run(&mut self, input: Input) -> (Option<Fetch>, Responses) {
        let (mut fetch, mut responses) = (None, Vec::new());
        let mut inputs = vec![input];
        loop {
            let (mut next, mut truncated) = (Vec::new(), false);
            for output in self.step(inputs) {
                match output {
                    Output::Complete(ticket, result) => responses.push((ticket.0, result)),
                    Output::NeedSync => {
                        if let Some(job) = self.replica.take_sync_job() {
                            job.run().unwrap();
                            next.push(Input::Synced(job.end));
                        }
                    }
                    Output::StartEpoch(job) => {
                        job.run().unwrap();
                        next.push(Input::EpochStarted(job.epoch));
                    }
                    Output::MoveStart(job) => {
                        job.run().unwrap();
                        next.push(Input::StartMoved(job.log_start));
                    }
                    Output::NeedTruncate => {
                        self.replica.truncate().unwrap();
                        truncated = true;
                    }
                    Output::Fetch(request) => fetch = Some(request),
                    Output::Publish | Output::NeedReclaim | Output::Call(_) => {}
                    Output::AlterIsr(request) => self.proposed = Some(request),
                    Output::Reserve(request) => self.reserved = Some(request),
                    Output::StorageFailed(error) => panic!("{error}"),
                }
            }
            if next.is_empty() && !truncated {
                return (fetch, responses);
            }
            inputs = next;
        }
    }

    pub(super) fn write(&mut self, count: usize) -> Responses {
        let request = self.request(batch_of(count, None));
        self.run(Input::Append(request)).1
    }

    pub(super) fn lead(&mut self, epoch: u32, in_sync: &[Peer]) {
        self.lead_with(epoch, in_sync, &[]);
    }

    /// Makes this replica the leader. Each call uses a new partition epoch.
    pub(super) fn lead_with(&mut self, epoch: u32, in_sync: &[Peer], followers: &[Peer]) {
        self.partition_epoch += 1;
        self.run(Input::Lead {
            has_intact_peer: false,
            offsets: Default::default(),
            unclean: None,
            successors: Some(in_sync.iter().map(|peer| peer.broker).collect()),
            epoch: LeaderEpoch(epoch),
            partition_epoch: self.partition_epoch,
            in_sync: in_sync.to_vec(),
            followers: followers.to_vec(),
            absent: Vec::new(),
        });
    }

    pub(super) fn follow(&mut self, epoch: u32) -> Fetch {
        let epoch = LeaderEpoch(epoch);
        self.run(Input::Follow {
            is_leaving: false,
            is_electable: true,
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

pub(super) fn empty_replica() -> Harness {
    Harness::open(Arc::new(SimDisk::new(8)), config(Durability::Fsync))
}

/// Replicates until the follower has nothing new to fetch. Returns the leader's responses to its
/// clients.
pub(super) fn catch_up(
    leader: &mut Harness,
    follower: &mut Harness,
    mut fetch: Fetch,
) -> Responses {
    let mut responses = Vec::new();
    loop {
        let peer = FOLLOWER;
        responses.extend(
            leader
                .run(Input::FetchReceived {
                    follower: peer,
                    fetch,
                })
                .1,
        );
        let input = match fetch_response(leader, fetch, 100) {
            Ok(records) => Input::Replicate(records),
            Err(diverged) => Input::Diverged(diverged),
        };
        match follower.run(input).0 {
            Some(next) => fetch = next,
            None => return responses,
        }
    }
}

#[test]
fn a_follower_has_the_leaders_bytes_with_their_offsets_and_epochs() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    for epoch in [1, 4] {
        leader.lead(epoch, &[]);
        leader.write(3);
        leader.write(2);
    }
    let fetch = follower.follow(4);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.bytes(), leader.bytes());
    let ends = |harness: &Harness| {
        let log = harness.replica.log();
        [1, 4].map(|epoch| log.epoch_end(LeaderEpoch(epoch)))
    };
    assert_eq!(ends(&follower), ends(&leader));
    assert_eq!(follower.replica.high_watermark(), Offset::new(10));
    assert_eq!(follower.replica.leader_epoch(), None);
}

#[test]
fn an_acks_all_append_waits_for_the_slowest_in_sync_replica() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(1, &[FOLLOWER]);
    assert!(leader.write(3).is_empty());
    assert_eq!(leader.replica.high_watermark(), Offset::ZERO);
    let fetch = follower.follow(1);
    let responses = catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(appended_range(&responses[0].1), (0, 2, false));
    assert_eq!(leader.replica.high_watermark(), Offset::new(3));
    leader.write(1);
    leader.lead(1, &[]);
    assert_eq!(
        leader.replica.high_watermark(),
        Offset::new(4),
        "the follower has left the ISR"
    );
}

#[test]
fn follower_progress_counts_only_for_the_current_registration_and_leader_epoch() {
    let mut leader = empty_replica();
    leader.lead(3, &[FOLLOWER]);
    let (peer, fetch) = (FOLLOWER, empty_replica().follow(3));
    leader.run(Input::FetchReceived {
        follower: peer,
        fetch,
    });
    leader.write(5);
    let current = Fetch {
        leader_epoch: LeaderEpoch(3),
        fetch_offset: Offset::new(5),
        last_epoch: Some(LeaderEpoch(3)),
        stored_end: Offset::new(5),
        log_start: None,
        rejected_truncation: None,
        is_leaving: false,
        local_tombstone_removal_offset: Offset::ZERO,
    };
    let earlier = Peer {
        epoch: BrokerEpoch(6),
        ..FOLLOWER
    };
    let in_epoch = |epoch| Fetch {
        leader_epoch: LeaderEpoch(epoch),
        ..current
    };
    let other_records = Fetch {
        last_epoch: Some(LeaderEpoch(2)),
        ..current
    };
    for (peer, fetch) in [
        (earlier, current),
        (FOLLOWER, in_epoch(2)),
        (FOLLOWER, in_epoch(4)),
        (FOLLOWER, other_records),
    ] {
        leader.run(Input::FetchReceived {
            follower: peer,
            fetch,
        });
        assert_eq!(leader.replica.high_watermark(), Offset::ZERO, "{fetch:?}");
    }
    let (peer, fetch) = (FOLLOWER, current);
    leader.run(Input::FetchReceived {
        follower: peer,
        fetch,
    });
    assert_eq!(leader.replica.high_watermark(), Offset::new(5));
}

#[test]
fn follower_progress_is_discarded_on_a_new_leader_epoch() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(1, &[FOLLOWER, SILENT_FOLLOWER]);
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
fn a_log_is_truncated_where_it_diverges_from_the_leader() {
    let (mut leader, mut deposed) = (empty_replica(), empty_replica());
    leader.lead(1, &[]);
    leader.write(4);
    let fetch = deposed.follow(1);
    catch_up(&mut leader, &mut deposed, fetch);
    // `deposed` leads epoch 2 and writes records that no follower fetches.
    deposed.lead(2, &[FOLLOWER]);
    deposed.write(3);
    leader.lead(3, &[]);
    leader.write(2);
    let fetch = deposed.follow(3);
    assert_eq!(fetch.fetch_offset, Offset::new(7));
    catch_up(&mut leader, &mut deposed, fetch);
    assert_eq!(deposed.bytes(), leader.bytes());
}

#[test]
fn a_stale_divergence_response_truncates_nothing() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    follower.lead(1, &[SILENT_FOLLOWER]);
    follower.write(3);
    leader.lead(2, &[FOLLOWER, SILENT_FOLLOWER]);
    leader.write(5);
    let fetch = follower.follow(2);
    let diverged = fetch_response(&leader, fetch, 100).unwrap_err();
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.bytes(), leader.bytes());
    follower.run(Input::Diverged(diverged));
    assert_eq!(follower.bytes(), leader.bytes());
}

#[test]
fn committed_records_are_never_truncated() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    follower.lead(1, &[]);
    follower.write(3);
    leader.lead(2, &[]);
    leader.write(5);
    let fetch = follower.follow(2);
    let diverged = fetch_response(&leader, fetch, 100).unwrap_err();
    assert_eq!(diverged.end, Offset::ZERO);
    follower.run(Input::Diverged(diverged));
    assert_eq!(follower.replica.log().end(), Offset::new(3));
}

#[test]
fn a_followers_high_watermark_and_start_are_capped_by_its_log() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(1, &[]);
    leader.write(4);
    let records = FetchedRecords {
        leader_epoch: LeaderEpoch(1),
        batches: batches(leader.bytes()).map(Result::unwrap).collect(),
        append_time_ms: START_MS,
        append_markers: Vec::new(),
        high_watermark: Offset::new(9),
        log_start: Offset::new(7),
        tombstone_removal_offset: Offset::ZERO,
        referenced_end: None,
    };
    let later = FetchedRecords {
        batches: VecDeque::new(),
        ..records.clone()
    };
    follower.follow(1);
    for output in follower.step([Input::Replicate(records)]) {
        if let Output::StartEpoch(job) = output {
            job.run().unwrap();
            follower.step([Input::EpochStarted(job.epoch)]);
        }
    }
    let positions = |harness: &Harness| {
        let (replica, log) = (&harness.replica, harness.replica.log());
        [replica.high_watermark(), log.log_start()].map(Offset::get)
    };
    assert_eq!(positions(&follower), [4, 0]);
    follower.sync();
    follower.run(Input::Replicate(later));
    assert_eq!(positions(&follower), [4, 4]);
}

#[test]
fn truncating_an_epoch_without_records_publishes_a_new_view() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(4, &[]);
    leader.write(2);
    let fetch = follower.follow(4);
    let records = fetch_response(&leader, fetch, 100).unwrap();
    follower.step([Input::Replicate(records)]);
    let fetch = follower.follow(5);
    follower.step([Input::Diverged(Diverged {
        fetch,
        epoch: None,
        end: Offset::ZERO,
        log_start: Offset::ZERO,
        producers: Default::default(),
    })]);
    follower.replica.truncate().unwrap();
    let outputs = follower.step([]);
    assert!(matches!(outputs.first(), Some(Output::Publish)));
}

#[test]
fn records_wait_for_the_latest_epochs_file_job() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(4, &[]);
    leader.write(2);
    let fetch = follower.follow(4);
    let records = fetch_response(&leader, fetch, 100).unwrap();
    follower.step([Input::Replicate(records.clone())]);
    // Before epoch 4 is durable in the epochs file, the leader of epoch 5 makes the follower
    // truncate that epoch, and then sends the same records again.
    let fetch = follower.follow(5);
    follower.run(Input::Diverged(Diverged {
        fetch,
        epoch: None,
        end: Offset::ZERO,
        log_start: Offset::ZERO,
        producers: Default::default(),
    }));
    assert_eq!(follower.replica.log().last_epoch(), None);
    let leader_epoch = LeaderEpoch(5);
    follower.step([Input::Replicate(FetchedRecords {
        leader_epoch,
        ..records
    })]);
    for expected in [0, 2] {
        follower.step([Input::EpochStarted(LeaderEpoch(4))]);
        assert_eq!(follower.replica.log().end(), Offset::new(expected));
    }
}

#[test]
fn a_deposed_leader_fails_all_pending_appends() {
    let mut harness = empty_replica();
    harness.lead(1, &[FOLLOWER]);
    harness.write(1);
    harness.lead(2, &[FOLLOWER]);
    let never_written = harness.request(batch_of(1, None));
    harness.step([Input::Append(never_written)]);
    let epoch = LeaderEpoch(3);
    let responses = harness
        .run(Input::Follow {
            is_leaving: false,
            is_electable: true,
            epoch,
            loss_epoch: LeaderEpoch::default(),
        })
        .1;
    let rejections = [
        (1, Err(Rejection::OutcomeUnknown)),
        (2, Err(Rejection::NotLeader)),
    ];
    assert_eq!(responses, rejections);
    assert_eq!(harness.write(1), [(3, Err(Rejection::NotLeader))]);
}

#[test]
fn a_new_leader_serves_reads_once_its_initial_log_is_committed() {
    let (mut old_leader, mut new_leader) = (empty_replica(), empty_replica());
    old_leader.lead(1, &[]);
    old_leader.write(3);
    let fetch = new_leader.follow(1);
    let Ok(mut records) = fetch_response(&old_leader, fetch, 100) else {
        panic!("an empty log is a prefix of any log")
    };
    records.high_watermark = Offset::ZERO;
    new_leader.run(Input::Replicate(records));
    new_leader.lead(2, &[FOLLOWER]);
    assert_eq!(new_leader.replica.leader_epoch(), None);
    let fetch = old_leader.follow(2);
    catch_up(&mut new_leader, &mut old_leader, fetch);
    assert_eq!(new_leader.replica.leader_epoch(), Some(LeaderEpoch(2)));
}

#[test]
fn records_that_await_their_epoch_are_not_fetched_again() {
    let mut leader = empty_replica();
    let mut follower = empty_replica();
    leader.lead(1, &[FOLLOWER]);
    leader.write(3);
    let records = fetch_response(&leader, follower.follow(1), 1 << 20).unwrap();
    let mut outputs = follower.step(vec![Input::Replicate(records)]);
    outputs.retain(|it| matches!(it, Output::StartEpoch(_) | Output::Fetch(_)));
    let [Output::StartEpoch(job)] = &outputs[..] else {
        panic!("the follower must start the epoch, and not fetch")
    };
    job.run().unwrap();
    let fetch = follower.run(Input::EpochStarted(job.epoch)).0.unwrap();
    assert_eq!(fetch.fetch_offset, Offset::new(3));
}

#[test]
fn a_reset_keeps_no_log_start_from_before_a_loss() {
    for leader_start in [0, 2] {
        let mut former = leader_with(&[], &[2, 2]);
        former.run(delete_before(2));
        assert_eq!(former.replica.log().log_start(), at(2));
        let (fetch, _) = former.run(Input::Follow {
            epoch: LeaderEpoch(2),
            loss_epoch: LeaderEpoch(2),
            is_leaving: false,
            is_electable: false,
        });
        // The leader has its records below offset 9 only in the tier.
        former.step([Input::Diverged(Diverged {
            fetch: fetch.unwrap(),
            epoch: None,
            end: at(9),
            log_start: at(leader_start),
            producers: Default::default(),
        })]);
        assert_eq!(former.replica.log_match(), LogMatch::MustCopyAgain);
    }
}
