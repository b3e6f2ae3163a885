//! Pulsar's `Key_Shared` subscriptions have had each of the faults that a test cites by its number
//! in apache/pulsar.

use super::*;

const ORDERED: (&str, &str) = (QueueSettings::ORDER, "key");

/// Offers the records from `from` on. Each character of `log` is a record's key; `-` stands for no
/// key, and a space for an offset without a record.
pub(super) fn keyed(worker: u64, log: &str, from: u64) -> Acquire {
    let mut request = acquisition(worker, from..log.len() as u64);
    request.read.batches.clear();
    for (offset, key) in (0..).zip(log.bytes()).skip(from as usize) {
        if key != b' ' {
            request.read.batches.push(offsets(offset..offset + 1));
            request
                .read
                .keys
                .push(KeyHash::of((key != b'-').then_some(&[key])));
        }
    }
    request
}

impl Queue {
    /// Reads at the queue's position until it has nothing more, as a broker does. Returns the locked
    /// offsets.
    fn drain(&mut self, worker: u64, log: &str) -> Vec<u64> {
        let mut locked = Vec::new();
        for _ in 0..10 {
            match self.position() {
                Position::At { offset, .. } if offset.get() < log.len() as u64 => {
                    let ranges = self.acquire_with(keyed(worker, log, offset.get()));
                    locked.extend(ranges.into_iter().flat_map(|it| it.0));
                }
                _ => return locked,
            }
        }
        panic!("the position does not advance");
    }

    fn end(&mut self, worker: u64, offset: u64, outcome: Outcome) {
        self.acknowledge(worker, offset..offset + 1, outcome)
            .unwrap();
    }
}

#[test]
fn a_key_has_one_locked_record_and_records_without_a_key_never_wait() {
    let log = "aab--ab";
    let mut queue = Queue::new(&[ORDERED]);
    assert_eq!(queue.drain(1, log), [0, 2, 3, 4]);
    let status = queue.status();
    let busiest = status.busiest_key.unwrap();
    assert_eq!(
        (status.blocked, busiest.offset.get(), busiest.waiting),
        (3, 0, 2)
    );
    // PIP-379: a worker that joins gets nothing of a key that another still holds.
    assert!(queue.drain(2, log).is_empty());
    queue.end(1, 0, Outcome::Accept);
    assert_eq!(queue.drain(2, log), [1]);
}

/// 10762, and negative acknowledgements in PIP-379.
#[test]
fn a_retry_holds_back_only_its_key_and_a_dead_letter_releases_it() {
    let log = "abab";
    let mut queue = Queue::new(&[
        ORDERED,
        (QueueSettings::BACKOFF, "1000"),
        (QueueSettings::DEAD_LETTER_TOPIC, "dead"),
    ]);
    queue.drain(1, log);
    queue.end(1, 0, Outcome::Release);
    queue.end(1, 1, Outcome::Accept);
    assert_eq!(queue.drain(2, log), [3]);
    queue.0.advance(1_000);
    assert_eq!(queue.drain(2, log), [0]);
    queue.end(2, 0, Outcome::Reject);
    assert!(queue.drain(2, log).is_empty());
    queue.finish_call(1, None);
    assert_eq!(queue.drain(2, log), [2]);
}

/// 23870: a read that was in flight must not overtake the record that has just been freed.
#[test]
fn an_outdated_read_cannot_overtake_a_freed_record() {
    let log = "aaa";
    let mut queue = Queue::new(&[ORDERED]);
    queue.drain(1, "aa");
    queue.end(1, 0, Outcome::Accept);
    assert_eq!(queue.acquire_with(keyed(2, log, 2)), []);
    assert_eq!(queue.drain(2, log), [1]);
}

/// 25627: retention passes a record that a worker still processes.
#[test]
fn a_removed_record_holds_its_key_while_it_is_locked() {
    for restarts in [false, true] {
        let mut queue = Queue::new(&[ORDERED]);
        queue.drain(1, "aa");
        if restarts {
            queue.0.advance(limits::LOCK_STORED_AFTER_MS);
            queue.0.restart();
        }
        assert!(queue.drain(2, " a").is_empty());
        queue.end(1, 0, Outcome::Release);
        assert_eq!(queue.drain(2, " a"), [1]);
    }
}

#[test]
fn a_key_is_freed_only_by_a_commit() {
    let mut queue = Queue::new(&[ORDERED]);
    queue.drain(1, "abb");
    queue.0.commits_paused = true;
    let accept = vec![AcknowledgedRange::new(offsets(0..2), Outcome::Accept)];
    queue
        .0
        .send("q", group::Request::Queue(acknowledgement(1, accept)));
    assert_eq!(queue.drain(2, "abbac"), [4]);
    queue.0.lose_uncommitted();
    assert_eq!(queue.drain(2, "abbac"), [0, 1, 4]);
}

/// A successor may read a replica that still has the compacted records.
#[test]
fn skipped_offsets_are_committed_before_a_later_record_is_delivered() {
    let mut queue = Queue::new(&[ORDERED]);
    queue.0.commits_paused = true;
    assert_eq!(queue.drain(1, "a b-c"), [0, 3]);
    queue.0.commits_paused = false;
    queue.0.run(Vec::new());
    assert_eq!(queue.drain(1, "a b-c"), [2, 4]);
}

#[test]
fn a_successor_reads_the_keys_of_waiting_records_before_it_delivers() {
    let log = "abab";
    let mut queue = Queue::new(&[ORDERED, (QueueSettings::BACKOFF, "1000")]);
    queue.drain(1, "aba");
    queue.end(1, 0, Outcome::Release);
    queue.end(1, 1, Outcome::Accept);
    queue.0.restart();
    assert_eq!(queue.acquire_with(keyed(2, log, 2)), []);
    assert_eq!(queue.drain(2, log), [3]);
    queue.0.advance(1_000);
    assert_eq!(queue.drain(2, log), [0]);
}

/// 21656: a blocked key must not make the broker read the same records without end.
#[test]
fn a_stuck_key_lets_others_pass_up_to_the_limit() {
    let log = "a".repeat(99) + "bcab";
    let mut queue = Queue::new(&[ORDERED, (QueueSettings::UNFINISHED_MAX, "100")]);
    assert_eq!(queue.drain(1, &log), [0, 99]);
    queue.end(1, 99, Outcome::Accept);
    assert_eq!(queue.drain(1, &log), [100]);
    queue.end(1, 100, Outcome::Accept);
    assert!(queue.drain(1, &log).is_empty());
    assert_eq!(queue.position(), Position::Full);
}

#[test]
fn memory_does_not_grow_with_the_number_of_keys() {
    let mut queue = Queue::new(&[ORDERED]);
    let mut sizes = Vec::new();
    for start in (0..10_000).step_by(100) {
        let mut request = acquisition(1, start..start + 100);
        request.read.keys = (start..start + 100)
            .map(|it| KeyHash(it as u32 + 1))
            .collect();
        assert_eq!(queue.acquire_with(request), [(start..start + 100, 1)]);
        queue
            .acknowledge(1, start..start + 100, Outcome::Accept)
            .unwrap();
        sizes.push(queue.0.coordinator.memory_bytes());
    }
    assert_eq!(sizes.first(), sizes.last());
}

#[test]
fn the_order_can_change_while_records_are_locked() {
    let log = "aaab";
    let mut queue = Queue::new(&[]);
    let set = |queue: &mut Queue, values| {
        let mut topology = topology(&[("jobs", 1)]);
        topology
            .group_settings
            .insert(key("q"), settings(values).unwrap());
        queue.0.set_topology(topology);
    };
    queue.acquire(1, 0..1);
    set(&mut queue, &[ORDERED]);
    let without_keys = Request::Acquire(Box::new(acquisition(2, 1..4)));
    assert_eq!(queue.request(without_keys), Err(Rejection::NotCoordinator));
    assert_eq!(queue.drain(2, log), [3]);
    set(&mut queue, &[]);
    assert_eq!(queue.drain(2, log), [1, 2]);
}
