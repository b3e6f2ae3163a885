use super::*;
use crate::ids::Revision;

impl Queue {
    fn copy(&mut self, mirror: u64, serial: u64, start: u64) {
        let copy = CopyStarts {
            mirror: Revision(mirror),
            serial: Revision(serial),
            starts: vec![(partition(1, 0), Offset::new(start))],
        };
        let response = self.request(Request::CopyStarts(copy));
        assert_eq!(response, Ok(group::Response::Done));
    }

    /// Aligns the queue with a log that ends at 100, as a worker's first fetch does.
    fn align(&mut self) {
        let align = Align {
            partition: partition(1, 0),
            previous: None,
            leader_epoch: EPOCH,
            log_start: Offset::ZERO,
            end: Offset::new(100),
            epochs: Vec::new(),
            gaps: Vec::new(),
        };
        self.request(Request::Align(align)).unwrap();
    }

    fn finish(&mut self, range: Range<u64>) {
        assert_eq!(self.acquire(1, range.clone()), [(range.clone(), 1)]);
        self.acknowledge(1, range, Outcome::Accept).unwrap();
    }

    fn start(&mut self) -> u64 {
        self.status().start.get()
    }
}

#[test]
fn a_copy_replaces_state_that_derives_from_no_copy_of_its_mirror() {
    let mut queue = Queue::new(&[]);
    queue.finish(0..50);
    queue.copy(1, 2, 10);
    assert_eq!(queue.start(), 10);
    queue.align();
    queue.finish(10..50);
    queue.copy(7, 8, 20);
    assert_eq!(queue.start(), 20, "the clusters have swapped roles twice");
}

#[test]
fn progress_on_both_sides_adds_up_also_after_a_failover() {
    let mut queue = Queue::new(&[]);
    queue.copy(1, 2, 10);
    queue.align();
    queue.acquire(1, 10..30);
    queue.acknowledge(1, 20..25, Outcome::Accept).unwrap();
    queue.0.lose_uncommitted();
    queue.copy(1, 3, 15);
    assert_eq!(queue.acquire(2, 0..32), [(15..20, 1), (25..32, 1)]);
    assert_eq!(queue.status().removed, 0);
    queue.copy(1, 3, 40);
    assert_eq!(queue.start(), 40);
}

#[test]
fn a_reset_at_the_source_is_followed_and_a_delayed_checkpoint_is_not() {
    let mut queue = Queue::new(&[]);
    queue.copy(1, 2, 10);
    queue.align();
    queue.finish(10..20);
    queue.copy(1, 4, 5);
    assert_eq!(queue.start(), 5);
    queue.copy(1, 3, 30);
    assert_eq!(queue.start(), 5);
}

#[test]
fn a_partition_that_no_checkpoint_has_covered_is_read_from_its_start() {
    let mut queue = Queue(Harness::new(&[("jobs", 2)]));
    let subscribe = Request::Subscribe(vec![topic_id(1)]);
    queue.request(subscribe).unwrap();
    queue.copy(1, 2, 10);
    let positions = queue.request(Request::Positions(vec![partition(1, 1)]));
    let expected = Response::Positions(vec![Position::NewPartition]);
    assert_eq!(positions, Ok(group::Response::Queue(expected)));
}
