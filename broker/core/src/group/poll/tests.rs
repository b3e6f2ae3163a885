use bytes::Bytes;

use super::*;
use crate::cursor::InvalidCursor;
use crate::group::testing::{join, key, partition};
use crate::groups_topic::testing::Harness;

const GROUP: &str = "billing";

fn start(member: &str, cursor: &[u8], is_leaving: bool) -> PollCall {
    let join = join(member, &["orders"]);
    let cursor = match cursor {
        [] => PollCursor::new(&key(GROUP), join.member.clone()),
        bytes => PollCursor::from_bytes(&key(GROUP), bytes).unwrap(),
    };
    PollCall::new(cursor, join, is_leaving)
}

/// Runs a call until it is ready to read or respond. Start positions resolve to `log_end`. If that
/// is `None`, the call stops where it would look them up.
fn run(harness: &mut Harness, mut call: PollCall, log_end: Option<u64>) -> PollCall {
    loop {
        match (call.step(), log_end) {
            (PollStep::Request(request), _) => {
                call.on_result(harness.request(GROUP, request)).unwrap()
            }
            (PollStep::Resolve(starts), Some(end)) => {
                call.on_resolved(starts.iter().map(|it| (it.0, Offset::new(end))).collect())
            }
            _ => return call,
        }
    }
}

fn poll(harness: &mut Harness, member: &str, cursor: &[u8]) -> PollCall {
    run(harness, start(member, cursor, false), Some(0))
}

/// Returns the cursor that the client gets after the call has read each partition up to `next`.
fn read_to(mut call: PollCall, next: u64) -> Bytes {
    for (key, _) in call.cursor.reads() {
        call.cursor.move_to(key, Offset::new(next));
    }
    call.cursor.to_bytes()
}

fn positions(call: &PollCall) -> Vec<u64> {
    call.cursor.reads().iter().map(|it| it.1.get()).collect()
}

fn committed(harness: &mut Harness) -> Vec<u64> {
    let request = Request::FetchOffsets {
        partitions: None,
        requires_stable: false,
    };
    let Ok(Response::Offsets(offsets)) = harness.request(GROUP, request) else {
        panic!("the offsets cannot be fetched");
    };
    let offset = |(_, progress): (_, Progress)| progress.committed().unwrap().offset.get();
    offsets.into_iter().map(offset).collect()
}

#[test]
fn a_cursor_commits_its_response_and_a_delayed_one_does_not_move_the_group_back() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let first = read_to(poll(&mut harness, "a", &[]), 10);
    assert_eq!(committed(&mut harness), [0]);
    let second = read_to(poll(&mut harness, "a", &first), 20);
    assert_eq!(committed(&mut harness), [10]);
    assert_eq!(positions(&poll(&mut harness, "a", &first)), [10]);
    poll(&mut harness, "a", &second);
    poll(&mut harness, "a", &first);
    assert_eq!(committed(&mut harness), [20]);
}

#[test]
fn a_repeated_first_call_starts_at_the_same_log_end() {
    let mut harness = Harness::new(&[("orders", 1)]);
    run(&mut harness, start("a", &[], false), Some(5));
    let repeated = run(&mut harness, start("a", &[], false), Some(9));
    assert_eq!(positions(&repeated), [5]);
}

#[test]
fn a_delayed_lookup_does_not_replace_the_start() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let delayed = run(&mut harness, start("a", &[], false), None);
    let cursor = delayed.cursor.to_bytes();
    run(&mut harness, start("a", &cursor, false), Some(5));
    run(&mut harness, delayed, Some(50));
    assert_eq!(committed(&mut harness), [5]);
}

#[test]
fn a_partition_moves_only_after_the_client_has_confirmed_its_revocation() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let owner = read_to(poll(&mut harness, "a", &[]), 10);
    let waiting = poll(&mut harness, "b", &[]).cursor.to_bytes();
    poll(&mut harness, "a", &owner);
    let revoked = poll(&mut harness, "a", &owner);
    assert!(matches!(revoked.step(), PollStep::Respond));
    assert!(positions(&poll(&mut harness, "b", &waiting)).is_empty());
    let kept = poll(&mut harness, "a", &revoked.cursor.to_bytes());
    assert_eq!(positions(&kept), [10]);
    assert_eq!(positions(&poll(&mut harness, "b", &waiting)), [10]);
}

#[cfg(feature = "planted")]
#[test]
fn a_call_that_releases_partitions_early_is_found() {
    let test = a_partition_moves_only_after_the_client_has_confirmed_its_revocation;
    planted::assert_found(Bug::PollReleasesEarly, test);
}

#[test]
fn an_expired_member_joins_again_at_the_committed_offset() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let cursor = read_to(poll(&mut harness, "a", &[]), 10);
    (0..11).for_each(|_| harness.advance(1_000));
    // The first response is lost.
    assert!(poll(&mut harness, "a", &cursor).has_expired());
    assert_eq!(positions(&poll(&mut harness, "a", &cursor)), [0]);
}

#[test]
fn leaving_commits_the_cursor_and_may_be_repeated() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let cursor = read_to(poll(&mut harness, "a", &[]), 10);
    for _ in 0..2 {
        run(&mut harness, start("a", &cursor, true), None);
    }
    assert_eq!(positions(&poll(&mut harness, "b", &[])), [10]);
}

#[test]
fn a_waiting_call_does_not_undo_a_leave() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let cursor = read_to(poll(&mut harness, "a", &[]), 10);
    let mut waiting = poll(&mut harness, "a", &cursor);
    run(&mut harness, start("a", &cursor, true), None);
    waiting.renew();
    assert!(matches!(
        run(&mut harness, waiting, None).step(),
        PollStep::Respond
    ));
    assert_eq!(positions(&poll(&mut harness, "b", &[])), [10]);
}

#[test]
fn a_waiting_call_does_not_fence_a_later_one_and_its_cursor_stays_usable() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let cursor = read_to(poll(&mut harness, "a", &[]), 10);
    let mut waiting = poll(&mut harness, "a", &cursor);
    let later = poll(&mut harness, "a", &[]).cursor.to_bytes();
    waiting.renew();
    let waiting = run(&mut harness, waiting, None);
    assert!(waiting.was_replaced() && !poll(&mut harness, "a", &later).was_replaced());
    assert_eq!(
        positions(&poll(&mut harness, "a", &waiting.cursor.to_bytes())),
        [10]
    );
}

#[test]
fn a_cursor_has_a_limited_number_of_partitions() {
    let mut cursor = start("a", &[], false).cursor;
    let indexes = 0..=crate::limits::POLL_PARTITIONS_MAX as u32;
    cursor.positions = indexes
        .map(|it| (partition(1, it), Position::Unknown))
        .collect();
    let read = PollCursor::from_bytes(&key(GROUP), &cursor.to_bytes());
    assert_eq!(read, Err(InvalidCursor::TooManyPartitions));
}

#[test]
fn a_position_beyond_the_log_moves_the_group_back() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let cursor = read_to(poll(&mut harness, "a", &[]), 10);
    let rewound = read_to(poll(&mut harness, "a", &cursor), 4);
    poll(&mut harness, "a", &rewound);
    assert_eq!(committed(&mut harness), [4]);
}

#[test]
fn a_cursor_keeps_its_encoding_and_belongs_to_one_group() {
    let mut cursor = start("a", &[], false).cursor;
    cursor.positions = BTreeMap::from([
        (partition(1, 0), Position::Unknown),
        (partition(1, 9), Position::Committed(Offset::new(1))),
        (partition(2, 3), Position::Advanced(Offset::new(2))),
        (partition(2, 4), Position::Rewound(Offset::new(3))),
    ]);
    cursor.record_join(&join("a", &["orders"]), GroupEpoch(4));
    cursor.record_response(100);
    let bytes = cursor.to_bytes();
    let hexadecimal: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    assert_eq!(
        hexadecimal,
        "020de8e585971201611dce86867920043220000000000000000000000000000000010000000000000000\
         00000000000000023a020202420400250e134a04000102035001586499051eea"
    );
    assert_eq!(PollCursor::from_bytes(&key(GROUP), &bytes), Ok(cursor));
    assert_eq!(
        PollCursor::from_bytes(&key("audit"), &bytes),
        Err(InvalidCursor::OtherGroup)
    );
}
