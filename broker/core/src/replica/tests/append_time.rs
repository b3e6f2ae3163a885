//! Topics whose timestamp type is the append time.

use headwater_record::batches;

use super::duplicate::build;
use super::follower::{catch_up, empty_replica};
use super::*;

const RECORDS: [(&str, Option<i64>); 2] = [("a", None), ("b", Some(7))];
const STAMP_MS: i64 = START_MS + 1_234;

fn stamping(stamps_append_time: bool) -> ReplicaConfig {
    ReplicaConfig {
        stamps_append_time,
        timestamp_age_ms_max: stamps_append_time.then_some(1_000),
        ..config(Durability::Fsync)
    }
}

fn leader(stamps_append_time: bool) -> Harness {
    let mut leader = Harness::open(Arc::new(SimDisk::new(7)), stamping(stamps_append_time));
    leader.lead(1, &[]);
    leader
}

impl Harness {
    /// Returns whether the batch was a duplicate, and the time that replaced its timestamps.
    fn send_at(
        &mut self,
        wall_ms: i64,
        (batch, duplicate_match): (Batch, DuplicateMatch),
    ) -> Result<(bool, Option<i64>), Rejection> {
        self.now.wall_ms = wall_ms;
        let request = Append {
            duplicate_match,
            ..self.request(batch)
        };
        match self.run(Input::Append(request)).1.remove(0).1? {
            Outcome::Appended {
                appended,
                duplicate,
                has_append_time,
            } => Ok((
                duplicate,
                has_append_time.then_some(appended.append_time_ms),
            )),
            other => panic!("expected an append, got {other:?}"),
        }
    }

    fn timestamps(&self) -> Vec<i64> {
        let records = batches(self.bytes()).flat_map(|it| it.unwrap().records(1 << 20).unwrap());
        records.map(|it| it.record.timestamp_ms).collect()
    }

    /// Checks that each kind of retry gets `append_time_ms`, and that other records are no retry.
    fn check_retries(&mut self, append_time_ms: Option<i64>) {
        let (end, later_ms) = (self.end(), STAMP_MS + 90_000);
        let (rebuilt, same_records) = build(&RECORDS, later_ms);
        for retry in [
            (build(&RECORDS, START_MS).0, DuplicateMatch::SameBytes),
            (rebuilt.clone(), same_records),
            (rebuilt, DuplicateMatch::SameSequences),
        ] {
            assert_eq!(self.send_at(later_ms, retry), Ok((true, append_time_ms)));
        }
        for other in [[("a", None), ("z", Some(7))], [("a", None), ("b", Some(8))]] {
            let (batch, same_records) = build(&other, START_MS);
            for rule in [DuplicateMatch::SameBytes, same_records] {
                let reused = Rejection::SequenceReused { base_sequence: 0 };
                assert_eq!(self.send_at(later_ms, (batch.clone(), rule)), Err(reused));
            }
        }
        assert_eq!(self.end(), end);
    }
}

#[test]
fn the_append_time_replaces_timestamps_that_are_too_old_or_too_far_ahead() {
    let mut leader = leader(true);
    let sent = build(&[("a", Some(7)), ("b", Some(START_MS * 2))], START_MS);
    let result = leader.send_at(STAMP_MS, sent.clone());
    assert_eq!(result, Ok((false, Some(STAMP_MS))));
    assert_eq!(leader.timestamps(), [STAMP_MS; 2]);
    leader.run(Input::Configure(stamping(false)));
    assert_eq!(leader.send_at(STAMP_MS, sent), Ok((true, Some(STAMP_MS))));
}

#[test]
fn the_response_has_the_stored_time_after_the_clock_moves_backwards() {
    let mut leader = leader(true);
    leader.now.wall_ms = STAMP_MS + 600_000;
    leader.write(1);
    let result = leader.send_at(STAMP_MS, build(&RECORDS, START_MS));
    assert_eq!(result, Ok((false, Some(STAMP_MS))));
    assert_eq!(leader.timestamps()[1..], [STAMP_MS; 2]);
    leader.check_retries(Some(STAMP_MS));
}

#[test]
fn a_retry_gets_the_stored_time_after_a_new_setting_an_election_or_a_restart() {
    for was_stamping in [true, false] {
        let stored_ms = was_stamping.then_some(STAMP_MS);
        let mut first = leader(was_stamping);
        first.write(1);
        let result = first.send_at(STAMP_MS, build(&RECORDS, START_MS));
        assert_eq!(result, Ok((false, stored_ms)));
        for is_stamping in [true, false] {
            first.run(Input::Configure(stamping(is_stamping)));
            first.check_retries(stored_ms);

            let mut second = empty_replica();
            second.run(Input::Configure(stamping(is_stamping)));
            let fetch = second.follow(1);
            catch_up(&mut first, &mut second, fetch);
            assert_eq!(second.bytes(), first.bytes(), "a follower never stamps");
            second.lead(2, &[]);
            second.check_retries(stored_ms);

            let disk = second.disk.clone();
            drop(second);
            let mut restarted = Harness::open(disk, stamping(is_stamping));
            restarted.lead(3, &[]);
            restarted.check_retries(stored_ms);
        }
    }
}

#[test]
fn an_identical_retry_is_recognised_when_the_stored_batch_cannot_be_read() {
    let mut leader = leader(true);
    let sent = (build(&RECORDS, START_MS).0, DuplicateMatch::SameBytes);
    leader.send_at(STAMP_MS, sent.clone()).unwrap();
    leader.run(super::support::delete_before(2));
    assert_eq!(leader.replica.log().log_start(), Offset::new(2));
    let result = leader.send_at(STAMP_MS + 1, sent);
    assert_eq!(result, Ok((true, Some(STAMP_MS))));
}
