use super::*;

#[test]
fn a_slow_record_does_not_stall_its_partition_or_grow_its_state() {
    let mut queue = Queue::new(&[(QueueSettings::UNFINISHED_MAX, "100")]);
    queue.acquire(1, 0..1);
    let mut sizes = Vec::new();
    for start in (1..10_000).step_by(99) {
        assert_eq!(
            queue.acquire(2, start..start + 500),
            [(start..start + 99, 1)]
        );
        assert_eq!(queue.position(), Position::Full);
        queue
            .acknowledge(2, start..start + 99, Outcome::Accept)
            .unwrap();
        sizes.push(queue.0.coordinator.memory_bytes());
    }
    assert_eq!(sizes.first(), sizes.last());
    let status = queue.status();
    let undelivered = status.undelivered(offsets(0..10_005));
    assert_eq!(
        status.unfinished() + undelivered.end.since(undelivered.start),
        6
    );
    queue.acknowledge(1, 0..1, Outcome::Accept).unwrap();
    assert_eq!(queue.status().start, Offset::new(10_000));
}

#[test]
fn a_late_or_foreign_acknowledgement_changes_nothing() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..5);
    queue.acquire(2, 0..10);
    assert_eq!(queue.acknowledge(1, 0..6, Outcome::Accept), not_locked(5));
    let twice = vec![AcknowledgedRange::new(offsets(0..1), Outcome::Accept); 2];
    assert_eq!(
        queue.acknowledge_all(1, twice),
        Err(QueueError::InvalidRanges.into())
    );
    queue.0.advance(29_999);
    queue.acknowledge(2, 5..10, Outcome::Renew).unwrap();
    queue.0.advance(1);
    assert_eq!(queue.acquire(3, 0..10), [(0..5, 2)]);
    assert_eq!(queue.acknowledge(1, 0..5, Outcome::Accept), not_locked(0));
    assert_eq!(queue.status().acquired, 10);
}

#[test]
fn offsets_without_records_are_done_and_only_a_batch_may_exceed_the_limit() {
    let mut queue = Queue::new(&[]);
    let mut request = acquisition(1, 0..1 << 31);
    request.read.batches = vec![offsets(5..10), offsets(20..30)];
    request.records_max = 2;
    assert_eq!(queue.acquire_with(request.clone()), [(5..7, 1)]);
    request.completes_batch = true;
    assert_eq!(queue.acquire_with(request.clone()), [(7..10, 1)]);
    assert_eq!(queue.acquire_with(request), [(20..30, 1)]);
    assert_eq!(queue.position(), at(1 << 31));
}

#[test]
fn a_read_beyond_the_position_skips_nothing() {
    let mut queue = Queue::new(&[]);
    assert_eq!(queue.acquire(1, 1..10), []);
    assert_eq!(queue.position(), at(0));
}

#[test]
fn the_backoff_doubles_up_to_its_maximum_and_survives_a_failover() {
    let mut queue = Queue::new(&[
        (QueueSettings::BACKOFF, "1000"),
        (QueueSettings::BACKOFF_MAX, "3000"),
    ]);
    for (count, delay_ms) in [(1, 1_000), (2, 2_000), (3, 3_000), (4, 3_000)] {
        assert_eq!(queue.acquire(1, 0..1), [(0..1, count)]);
        queue.acknowledge(1, 0..1, Outcome::Release).unwrap();
        queue.0.advance(delay_ms - 1);
        queue.0.restart();
        assert_eq!(queue.acquire(1, 0..1), []);
        queue.0.advance(1);
    }
}

#[test]
fn a_returned_record_keeps_its_count_and_a_closed_session_releases_only_its_own() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..2);
    queue.acquire(2, 0..3);
    queue.acknowledge(1, 0..1, Outcome::Return).unwrap();
    queue.request(Request::CloseSession(1)).unwrap();
    assert_eq!(queue.acquire(3, 0..3), [(0..1, 1), (1..2, 2)]);
}

#[test]
fn a_record_that_crashes_workers_fails_alone() {
    let mut queue = Queue::new(&[]);
    while let [(range, _)] = &queue.acquire(1, 0..50)[..] {
        let outcome = if range.contains(&7) {
            Outcome::Release
        } else {
            Outcome::Accept
        };
        queue.acknowledge(1, range.clone(), outcome).unwrap();
    }
    let status = queue.status();
    assert_eq!((status.start.get(), status.discarded), (50, 1));
}

#[test]
fn a_failed_record_stays_until_its_dead_letter_is_written() {
    let mut queue = Queue::new(&[(QueueSettings::DEAD_LETTER_TOPIC, "dead")]);
    queue.acquire(1, 0..4);
    let rejection = AcknowledgedRange {
        reason: "é".repeat(200),
        ..AcknowledgedRange::new(offsets(1..4), Outcome::Reject)
    };
    queue.acknowledge_all(1, vec![rejection]).unwrap();
    queue.acknowledge(1, 0..1, Outcome::Reject).unwrap();
    queue.finish_call(2, Some("no topic"));
    let status = queue.status();
    assert_eq!(
        (status.archiving, status.dead_letter_error.as_deref()),
        (3, Some("no topic"))
    );
    assert_eq!(queue.0.dead_letters, []);
    queue.0.restart();
    assert_eq!(queue.acquire(1, 0..4), []);
    let ranges = queue.finish_call(4, None).ranges;
    assert_eq!(
        [&ranges[0].offsets, &ranges[1].offsets],
        [&offsets(0..1), &offsets(2..4)]
    );
    assert_eq!(*ranges[1].message, "é".repeat(128));
    assert_eq!(queue.status().start, Offset::new(4));
}

#[test]
fn the_result_of_a_replaced_call_finishes_nothing() {
    let mut queue = Queue::new(&[(QueueSettings::DEAD_LETTER_TOPIC, "dead")]);
    queue.acquire(1, 0..700);
    queue.acknowledge(1, 0..700, Outcome::Reject).unwrap();
    queue.0.advance(limits::DEAD_LETTER_TIMEOUT_MS);
    for remaining in [700, 200, 0] {
        queue.finish_call(700, None);
        assert_eq!(queue.status().archiving, remaining);
    }
}

#[test]
fn a_watch_ends_when_an_earlier_record_becomes_available() {
    let mut queue = Queue::new(&[]);
    queue.acquire(1, 0..5);
    let watch = Request::Watch {
        known: vec![(partition(1, 0), at(5))],
        wait_ms: 1_000,
    };
    let ticket = queue.0.send("q", group::Request::Queue(watch));
    queue.acquire(1, 5..9);
    assert_eq!(queue.0.take_response(ticket), None);
    queue.acknowledge(1, 3..4, Outcome::Release).unwrap();
    assert_eq!(
        queue.0.take_response(ticket),
        Some(Ok(group::Response::Queue(Response::Positions(vec![at(3)]))))
    );
}

/// A successor may have inherited the lock, and renewed it or accepted its record.
#[test]
fn the_end_of_a_lock_is_committed_before_its_record_is_delivered_again() {
    let endings: [fn(&mut Queue); 4] = [
        |queue| queue.0.advance(30_000),
        // The acquisition itself ends the lock.
        |queue| queue.0.context.now.monotonic_ms += 30_000,
        |queue| {
            queue.0.commits_paused = false;
            queue.0.restart();
            queue.0.commits_paused = true;
            queue.0.advance(30_000);
        },
        |queue| {
            let request = group::Request::Queue(Request::CloseSession(1));
            queue.0.send("q", request);
        },
    ];
    for (index, (end_lock, count)) in endings.into_iter().zip([2, 2, 1, 2]).enumerate() {
        let mut queue = Queue::new(&[]);
        queue.acquire(1, 0..1);
        queue.0.advance(limits::LOCK_STORED_AFTER_MS);
        queue.0.commits_paused = true;
        end_lock(&mut queue);
        let request = Request::Acquire(Box::new(acquisition(2, 0..1)));
        let ticket = queue.0.send("q", group::Request::Queue(request));
        assert_eq!(queue.0.take_response(ticket), None, "{index}");
        // However long the commit takes, it uses up no delivery.
        queue.0.advance(30_000);
        queue.0.commits_paused = false;
        queue.0.run(Vec::new());
        assert!(queue.0.take_response(ticket).is_some());
        assert_eq!(queue.acquire(2, 0..1), [(0..1, count)], "{index}");
    }
}

#[test]
fn full_memory_stops_only_new_records() {
    let mut queue = Queue::with_config(
        &[],
        GroupConfig {
            state_bytes_max: 64 << 10,
            ..GroupConfig::default()
        },
    );
    let end = queue.acquire(1, 0..2_000)[0].0.end;
    let bytes = queue.0.coordinator.memory_bytes();
    assert!((48 << 10..64 << 10).contains(&bytes), "{bytes}");
    assert_eq!(queue.position(), Position::Full);
    queue.acknowledge(1, 0..1, Outcome::Release).unwrap();
    assert_eq!(queue.acquire(1, 0..2_000), [(0..1, 2)]);
    queue.acknowledge(1, 0..end, Outcome::Accept).unwrap();
    assert_eq!(queue.position(), at(end));
}
