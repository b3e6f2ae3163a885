//! Appends, their acknowledgements, and the bounds on the work of one step.

use super::script::Script;
use super::*;
use crate::limits::{QUORUM_APPEND_BYTES_MAX, QUORUM_APPLY_BYTES_MAX, QUORUM_APPLY_ENTRIES_MAX};
use crate::metadata::testing::allocate_producer_ids;
use crate::quorum::entry::{Entry, Payload};

/// Returns an append of one no-op that follows the entry at `previous_index` of the leader's log.
/// `checksum_error` flips bits of the checksum that the no-op chains to.
fn append_noop(script: &Script, term: u64, previous_index: u64, checksum_error: u32) -> Body {
    let log = &script.broker(1).log;
    let checksum = log.entry(previous_index).unwrap().checksum ^ checksum_error;
    let index = previous_index + 1;
    Body::Append {
        prev_log: log.position(previous_index).unwrap(),
        entries: vec![Entry::new(
            Position { term, index },
            checksum,
            Payload::Noop,
        )],
        commit_index: 0,
    }
}

/// Returns a broker whose log has a no-op, and then entries of these sizes from 16 KiB to 2 MiB.
fn with_entries_of(sizes: &[usize]) -> Quorum {
    let mut quorum = Quorum::join(Arc::new(SimDisk::new(0)), BrokerId(1)).unwrap();
    quorum.log.push(1, Payload::Noop);
    for &size in sizes {
        // The field's tag and length take four bytes.
        let command = vec![0; size - 4].into();
        let index = quorum.log.push(1, Payload::Command(command)).index;
        assert_eq!(quorum.log.entry(index).unwrap().size_bytes(), size);
    }
    quorum
}

#[test]
fn a_follower_rejects_an_entry_whose_checksum_does_not_chain_to_its_log() {
    let mut script = Script::stable(3);
    let last = script.last(2).index;
    for (checksum_error, last_after) in [(1, last), (0, last + 1)] {
        let responses = script.inject(1, 2, 1, append_noop(&script, 1, last, checksum_error));
        let [Body::AppendResponse { is_rejected, .. }] = responses[..] else {
            panic!("{responses:?}");
        };
        assert_eq!(is_rejected, checksum_error != 0);
        assert_eq!(script.last(2).index, last_after);
    }
}

#[test]
fn a_follower_stops_rather_than_overwrite_a_committed_entry() {
    let mut script = Script::stable(3);
    let committed = script.last(2);
    let append = append_noop(&script, 2, committed.index - 1, 0);
    let error = script.try_inject(3, 2, 2, append).unwrap_err();
    assert!(error.to_string().contains("a committed entry"), "{error}");
    assert_eq!(script.last(2), committed);
}

#[test]
fn an_acknowledgement_from_an_earlier_term_commits_nothing() {
    let mut script = Script::stable(3);
    assert!(script.campaign(&[2, 3]));
    let noop = script.last(2).index;
    for (term, commit_index) in [(1, noop - 1), (2, noop)] {
        let acknowledgement = Body::AppendResponse {
            match_index: noop,
            is_rejected: false,
        };
        script.inject(3, 2, term, acknowledgement);
        assert_eq!(script.broker(2).commit_index, commit_index);
    }
}

#[test]
fn a_new_leader_reports_no_lag_for_a_voter_until_it_acknowledges_an_entry() {
    let mut script = Script::stable(3);
    assert!(script.campaign(&[2, 3]));
    script.settle(&[2, 3]);
    let progress = script.status(2).progress;
    let lags = [1, 3].map(|id| progress[&BrokerId(id)].lag);
    assert_eq!(lags, [None, Some(0)]);
}

#[test]
fn heartbeats_cause_no_disk_io() {
    let mut script = Script::stable(3);
    let call_counts = |script: &Script| [1, 2].map(|id| script.disk(id).call_count());
    let before = call_counts(&script);
    script.run(&[1, 2, 3], 1_000);
    assert_eq!(call_counts(&script), before);
}

#[test]
fn an_append_is_bounded_in_bytes_but_holds_at_least_one_entry() {
    let (oversized, part) = (QUORUM_APPEND_BYTES_MAX + 1, QUORUM_APPEND_BYTES_MAX * 2 / 5);
    let log = with_entries_of(&[oversized, part, part, part]).log;
    let count_from = |index| log.entries_from(index, QUORUM_APPEND_BYTES_MAX).len();
    assert_eq!([1, 2, 3, 5, 6].map(count_from), [1, 1, 2, 1, 0]);
}

#[test]
fn a_step_applies_no_further_entry_once_it_reaches_the_byte_limit() {
    let quorum = with_entries_of(&[QUORUM_APPLY_BYTES_MAX / 2; 3]);
    assert_eq!(quorum.apply_limit(1, 4), 3);
}

#[test]
fn a_new_leader_rejects_proposals_until_it_has_applied_a_long_inherited_log() {
    let mut script = Script::stable(3);
    for _ in 0..QUORUM_APPLY_ENTRIES_MAX {
        script.broker_mut(2).log.push(1, Payload::Noop);
    }
    assert!(script.campaign(&[2, 3]));
    let last = script.last(2);
    script.propose(2, &allocate_producer_ids(1));
    assert_eq!(script.last(2), last);
    script.settle(&[2, 3]);
    script.write(2);
}

#[test]
fn a_response_beyond_the_leaders_log_commits_nothing() {
    let mut script = Script::stable(3);
    let term = script.term(1);
    let last = script.write(1).index;
    for (match_index, is_rejected) in [(last + 1, false), (u64::MAX, false), (u64::MAX, true)] {
        for follower in [2, 3] {
            script.inject(
                follower,
                1,
                term,
                Body::AppendResponse {
                    match_index,
                    is_rejected,
                },
            );
        }
        assert_eq!(script.broker(1).commit_index, last - 1);
    }
}

#[test]
#[should_panic(expected = "are out of order")]
fn a_step_panics_if_an_uncommitted_entry_is_applied() {
    let mut script = Script::stable(3);
    script.broker_mut(2).commit_index -= 1;
    script.advance(2, 1);
}
