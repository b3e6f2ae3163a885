use super::*;
use crate::group::consumer::{Heartbeat, MemberEpoch};
use crate::group::testing::{join, name};
use crate::metadata::ResetPolicy;

#[test]
fn an_acknowledgement_waits_for_its_commit_and_an_acquisition_does_not() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..5);
    queue.acknowledge(1, 1..2, Outcome::Accept).unwrap();
    queue.0.commits_paused = true;
    let accept = acknowledgement(
        1,
        vec![AcknowledgedRange::new(offsets(3..4), Outcome::Accept)],
    );
    let ticket = queue.0.send("q", group::Request::Queue(accept));
    assert_eq!(queue.acquire(1, 5..6), [(5..6, 1)]);
    assert_eq!(queue.0.take_response(ticket), None);
    queue.0.lose_uncommitted();
    assert_eq!(queue.acknowledge(1, 0..1, Outcome::Accept), not_locked(0));
    assert_eq!(queue.acquire(2, 0..6), [(0..1, 1), (2..6, 1)]);
}

#[test]
fn a_rewrite_keeps_the_unfinished_ranges() {
    let mut queue = Queue::with_config(
        &[],
        GroupConfig {
            rewrite_threshold_bytes: 1_000,
            ..GroupConfig::default()
        },
    );
    queue.0.verify_rewrites = true;
    queue.acquire(1, 0..1_000);
    let mut next = 1;
    while queue.0.log_start == Offset::ZERO {
        queue
            .acknowledge(1, next..next + 1, Outcome::Accept)
            .unwrap();
        next += 1;
    }
    queue.0.restart();
    assert_eq!(queue.acquire(1, 0..1_000), [(0..1, 1), (next..1_000, 1)]);
}

#[test]
fn records_at_reused_offsets_are_delivered_and_deleted_ones_are_counted() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..10);
    queue.acknowledge(1, 0..2, Outcome::Release).unwrap();
    queue.acknowledge(1, 2..9, Outcome::Accept).unwrap();
    let leader_epoch = LeaderEpoch(2);
    let previous = Some(EPOCH);
    let log_start = Offset::new(1);
    let mut request = acquisition(2, 1..12);
    request.read.leader_epoch = leader_epoch;
    assert_eq!(queue.acquire_with(request.clone()), []);
    assert_eq!(
        queue.position().next_step(leader_epoch, log_start),
        FetchStep::Align { previous }
    );
    let align = Request::Align(Align {
        partition: partition(1, 0),
        previous,
        leader_epoch,
        log_start,
        end: Offset::new(5),
        epochs: Vec::new(),
        gaps: Vec::new(),
    });
    queue.request(align.clone()).unwrap();
    assert_eq!(queue.acquire_with(request), [(1..2, 2), (5..12, 1)]);
    queue.request(align).unwrap();
    assert_eq!(queue.acknowledge(1, 9..10, Outcome::Accept), not_locked(9));
    assert_eq!((queue.status().removed, queue.status().acquired), (1, 8));
}

#[test]
fn a_gap_that_retention_has_passed_does_not_count_as_removed_records() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..10);
    queue.acknowledge(1, 0..10, Outcome::Accept).unwrap();
    let align = Align {
        partition: partition(1, 0),
        previous: Some(EPOCH),
        leader_epoch: EPOCH,
        log_start: Offset::new(1_000_003),
        end: Offset::new(1_000_003),
        epochs: Vec::new(),
        gaps: vec![offsets(12..1_000_000)],
    };
    queue.request(Request::Align(align)).unwrap();
    assert_eq!(queue.status().removed, 5);
}

#[test]
fn the_unreplicated_records_of_a_returning_leader_are_delivered() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..10);
    queue.acknowledge(1, 0..10, Outcome::Accept).unwrap();
    queue.0.restart();
    // The new leader's epoch 0 ends at offset 7. In the log that the queue has read, it ended at
    // offset 3.
    let leader_epoch = LeaderEpoch(2);
    let end = Offset::new(7);
    let align = Align {
        partition: partition(1, 0),
        previous: Some(EPOCH),
        leader_epoch,
        log_start: Offset::ZERO,
        end,
        epochs: vec![(LeaderEpoch(0), Offset::ZERO), (leader_epoch, end)],
        gaps: Vec::new(),
    };
    queue.request(Request::Align(align)).unwrap();
    let mut request = acquisition(2, 0..8);
    request.read.leader_epoch = leader_epoch;
    assert_eq!(queue.acquire_with(request), [(3..8, 1)]);
}

#[test]
fn the_backlog_leaves_out_locked_records_that_a_gap_has_replaced() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..10);
    let count = |range| crate::metadata::count_outside(range, [offsets(4..100)].into_iter());
    assert_eq!(queue.status().backlog(offsets(0..103), count), 7);
}

#[test]
fn a_reset_drops_the_record_states_and_a_deletion_frees_all_memory() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..10);
    queue.acknowledge(1, 3..5, Outcome::Accept).unwrap();
    queue
        .request(Request::Reset(vec![(partition(1, 0), Offset::new(2))]))
        .unwrap();
    assert_eq!(queue.acknowledge(1, 2..3, Outcome::Accept), not_locked(2));
    let status = queue.status();
    let undelivered = status.undelivered(offsets(0..10));
    assert_eq!(
        status.unfinished() + undelivered.end.since(undelivered.start),
        8
    );
    queue.0.request("q", group::Request::Delete).unwrap();
    assert_eq!(queue.0.coordinator.memory_bytes(), 0);
}

#[test]
fn an_empty_queue_neither_expires_nor_shares_its_name() {
    let mut queue = Queue::new(&[]);
    queue
        .0
        .advance(2 * group::limits::OFFSETS_RETENTION_MS_DEFAULT);
    let join = group::Request::Join(Box::new(join("a", &["jobs"])));
    assert_eq!(
        queue.0.request("q", join.clone()),
        Err(QueueError::IsQueue { group: key("q") }.into())
    );
    queue.0.request("g", join).unwrap();
    let subscribe = group::Request::Queue(Request::Subscribe(vec![topic_id(1)]));
    assert_eq!(
        queue.0.request("g", subscribe),
        Err(QueueError::IsConsumerGroup { group: key("g") }.into())
    );
}

#[test]
fn a_member_gets_all_partitions_until_its_session_expires() {
    let mut queue = Queue(Harness::new(&[]));
    let heartbeat = |queue: &mut Queue, epoch| {
        let mut heartbeat = Heartbeat::new(MemberId::new("a").unwrap(), epoch, 0);
        heartbeat.topics = (epoch == MemberEpoch::JOIN).then(|| vec![name("jobs")]);
        match queue.request(Request::Heartbeat(Box::new(heartbeat))) {
            Ok(group::Response::Consumer(response)) => Some(response),
            _ => None,
        }
    };
    let epoch = heartbeat(&mut queue, MemberEpoch::JOIN).unwrap().epoch;
    assert_eq!(heartbeat(&mut queue, epoch).unwrap().assignment, None);
    queue.0.change_topics(&[("jobs", 2)]);
    assert_eq!(
        heartbeat(&mut queue, epoch).unwrap().assignment.unwrap(),
        [partition(1, 0), partition(1, 1)]
    );
    assert_eq!(queue.position(), Position::NewPartition);
    (0..45).for_each(|_| queue.0.advance(1_000));
    assert_eq!(heartbeat(&mut queue, epoch), None);
}

#[test]
fn a_reset_policy_takes_an_iso_duration() {
    let policy = |text| {
        Some(
            settings(&[(QueueSettings::RESET_POLICY, &format!("by_duration:{text}"))])?
                .queue()
                .reset_policy,
        )
    };
    assert_eq!(
        policy("P1DT2H3M4.5S"),
        Some(ResetPolicy::ByDuration(93_784_500))
    );
    assert_eq!(policy("pt0s"), Some(ResetPolicy::ByDuration(0)));
    for text in ["", "P", "PT", "P1M", "PT-1H", "PT1.5H", "PT1S1H", "1h"] {
        assert_eq!(policy(text), None, "{text}");
    }
}

#[test]
fn deleting_offsets_removes_a_topic_that_has_none() {
    let mut queue = Queue(Harness::new(&[("jobs", 1)]));
    queue
        .request(Request::Subscribe(vec![topic_id(1)]))
        .unwrap();
    let delete = group::Request::DeleteOffsets(vec![partition(1, 0)]);
    queue.0.request("q", delete).unwrap();
    assert_eq!(queue.position(), Position::Unknown);
}

#[test]
fn a_long_lock_survives_failovers_and_a_recent_one_does_not() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..3);
    queue.0.advance(limits::LOCK_STORED_AFTER_MS);
    queue.acquire(2, 3..4);
    queue.0.restart();
    assert_eq!(queue.acquire(3, 0..4), [(3..4, 1)]);
    assert_eq!(queue.acknowledge(3, 0..1, Outcome::Accept), not_locked(0));
    queue.acknowledge(1, 0..1, Outcome::Renew).unwrap();
    queue.acknowledge(1, 1..2, Outcome::Return).unwrap();
    queue.acknowledge(3, 3..4, Outcome::Accept).unwrap();
    queue.0.restart();
    queue.acknowledge(1, 0..1, Outcome::Accept).unwrap();
    assert_eq!(queue.acquire(3, 0..4), [(1..2, 1)]);
    queue.acknowledge(3, 1..2, Outcome::Accept).unwrap();
    // A lock that nobody claims is no failure.
    queue.0.advance(30_000);
    assert_eq!(queue.acquire(3, 0..4), [(2..3, 1)]);
}

#[test]
fn offsets_can_be_finished_in_any_order() {
    let mut queue = Queue::new(&[]);
    let partition = partition(1, 0);
    let mut finish = |ranges: &[Range<u64>]| {
        let ranges = ranges.iter().cloned().map(offsets).collect();
        queue.request(Request::Finish { partition, ranges })?;
        queue.0.restart();
        queue.request(Request::Finished(partition))
    };
    let finished = |ranges: [Range<u64>; 2]| {
        Ok(group::Response::Queue(Response::Finished(
            ranges.map(offsets).into(),
        )))
    };
    assert_eq!(
        finish(&[5..6, 1 << 30..1 << 31]),
        finished([5..6, 1 << 30..1 << 31])
    );
    assert_eq!(finish(&[0..3, 3..5]), finished([0..6, 1 << 30..1 << 31]));
    let too_far = [0..1, 1 << 33..1 << 34];
    assert_eq!(finish(&too_far), Err(QueueError::TooManyRanges.into()));
}

#[test]
fn the_stop_of_a_sessions_broker_fails_no_delivery_and_keeps_long_locks() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..1);
    queue.0.advance(limits::LOCK_STORED_AFTER_MS);
    queue.acquire(1, 1..2);
    queue.request(Request::AbandonSession(1)).unwrap();
    assert_eq!(queue.acquire(2, 0..2), [(1..2, 1)]);
    queue.0.advance(30_000 - limits::LOCK_STORED_AFTER_MS);
    assert_eq!(queue.acquire(2, 0..2), [(0..1, 1)]);
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::QueueIgnoresLoss,
        records_at_reused_offsets_are_delivered_and_deleted_ones_are_counted,
    );
}
