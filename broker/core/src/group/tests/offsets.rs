//! Committing, fetching and expiring offsets.

use headwater_log::PartitionKey;

use crate::group::testing::{Bench, Consumer, join, name, offset, partition, settle, topic_id};
use crate::group::*;

const GROUP: &str = "billing";
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

fn progress(bench: &mut Bench, partition: PartitionKey) -> Progress {
    let partitions = Some(vec![partition]);
    match bench
        .ask(GROUP, Request::FetchOffsets { partitions })
        .unwrap()
    {
        Answer::Offsets(mut offsets) => offsets.pop().unwrap().1,
        other => panic!("{other:?}"),
    }
}

fn commit_outside(bench: &mut Bench, partition: PartitionKey, at: u64) -> Result<(), Refusal> {
    let offsets = vec![(partition, offset(at))];
    match bench.ask(GROUP, Request::Commit { by: None, offsets })? {
        Answer::Partitions(mut results) => results.pop().unwrap(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_member_commits_what_it_reads_and_nothing_else() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let mut second = Consumer::join(&mut bench, GROUP, join("b", &["orders"]));
    settle(&mut bench, &mut [&mut first, &mut second]);
    let (own, foreign) = (first.reads[0], second.reads[0]);
    let offsets = vec![
        (own, offset(7)),
        (foreign, offset(9)),
        (partition(1, 2), offset(1)),
    ];
    let by = Some(first.caller.clone());
    let answer = bench.ask(GROUP, Request::Commit { by, offsets }).unwrap();
    let Answer::Partitions(results) = answer else {
        panic!("{answer:?}");
    };
    assert_eq!(results[0], Ok(()));
    assert!(matches!(results[1], Err(Refusal::NotAssigned { .. })));
    assert!(matches!(results[2], Err(Refusal::UnknownPartition { .. })));
    assert_eq!(progress(&mut bench, own), Progress::Committed(offset(7)));
    assert_eq!(progress(&mut bench, foreign), Progress::Nowhere);
}

#[test]
fn a_partition_that_came_back_takes_no_commit_from_before() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let before = first.clone();
    let mut second = Consumer::join(&mut bench, GROUP, join("b", &["orders"]));
    settle(&mut bench, &mut [&mut first, &mut second]);
    let moved = second.reads[0];
    second.commit(&mut bench, moved, 100).unwrap();
    bench.ask(GROUP, Request::Leave(second.caller)).unwrap();
    settle(&mut bench, &mut [&mut first]);

    let late = before.commit(&mut bench, moved, 50).unwrap_err();
    assert!(matches!(late, Refusal::StaleEpoch { .. }), "{late}");
    assert_eq!(
        progress(&mut bench, moved),
        Progress::Committed(offset(100))
    );
    let stayed = before
        .reads
        .iter()
        .find(|partition| **partition != moved)
        .unwrap();
    before.commit(&mut bench, *stayed, 50).unwrap();
    first.commit(&mut bench, moved, 101).unwrap();
}

#[test]
fn who_is_to_give_up_a_partition_may_commit_it_until_it_has() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let all = first.reads.clone();
    let mut second = Consumer::join(&mut bench, GROUP, join("b", &["orders"]));
    assert!(first.beat(&mut bench));
    let given_up = *all
        .iter()
        .find(|partition| !first.reads.contains(partition))
        .unwrap();
    first.commit(&mut bench, given_up, 8).unwrap();
    first.beat(&mut bench);
    assert!(first.commit(&mut bench, given_up, 9).is_err());
    assert!(second.beat(&mut bench));
    assert_eq!(
        progress(&mut bench, given_up),
        Progress::Committed(offset(8))
    );
}

#[test]
fn only_partitions_that_came_later_begin_at_their_first_record() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let mut consumer = Consumer::join(&mut bench, GROUP, join("a", &["orders", "later"]));
    bench.change_topics(&[("orders", 2), ("later", 1)]);
    consumer.beat(&mut bench);
    for restarted in [false, true] {
        assert_eq!(
            progress(&mut bench, partition(1, 0)),
            Progress::Nowhere,
            "{restarted}"
        );
        assert_eq!(
            progress(&mut bench, partition(1, 1)),
            Progress::Added,
            "{restarted}"
        );
        assert_eq!(
            progress(&mut bench, partition(2, 0)),
            Progress::Added,
            "{restarted}"
        );
        bench.restart();
    }
}

#[test]
fn a_topic_that_was_made_again_begins_afresh() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let mut consumer = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    consumer.commit(&mut bench, partition(1, 0), 70).unwrap();
    let again = TopicShape {
        id: topic_id(9),
        partitions: 1,
    };
    bench.set_topology(Topology::new([(name("orders"), again)]));
    assert!(consumer.beat(&mut bench));
    assert_eq!(consumer.reads, [partition(9, 0)]);
    assert_eq!(progress(&mut bench, partition(9, 0)), Progress::Added);
    assert!(consumer.commit(&mut bench, partition(1, 0), 71).is_err());
    let all = bench
        .ask(GROUP, Request::FetchOffsets { partitions: None })
        .unwrap();
    assert_eq!(
        all,
        Answer::Offsets(Vec::new()),
        "offsets of deleted topics are removed"
    );
}

#[test]
fn from_outside_offsets_change_only_while_nobody_reads() {
    let mut bench = Bench::new(&[("orders", 2)]);
    commit_outside(&mut bench, partition(1, 1), 40).unwrap();
    let consumer = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    assert_eq!(
        progress(&mut bench, partition(1, 1)),
        Progress::Committed(offset(40))
    );
    let refused = commit_outside(&mut bench, partition(1, 1), 41).unwrap_err();
    assert!(
        matches!(refused, Refusal::GroupNotEmpty { members: 1, .. }),
        "{refused}"
    );
    assert!(matches!(
        bench.ask(GROUP, Request::Delete),
        Err(Refusal::GroupNotEmpty { .. })
    ));
    let delete = Request::DeleteOffsets(vec![partition(1, 1)]);
    let answer = bench.ask(GROUP, delete.clone()).unwrap();
    assert!(
        matches!(&answer, Answer::Partitions(results) if results[0].is_err()),
        "{answer:?}"
    );

    bench.ask(GROUP, Request::Leave(consumer.caller)).unwrap();
    commit_outside(&mut bench, partition(1, 0), 41).unwrap();
    assert_eq!(
        bench.ask(GROUP, delete),
        Ok(Answer::Partitions(vec![Ok(())]))
    );
    assert_eq!(progress(&mut bench, partition(1, 1)), Progress::Nowhere);
    assert_eq!(
        progress(&mut bench, partition(1, 0)),
        Progress::Committed(offset(41))
    );

    assert_eq!(bench.ask(GROUP, Request::Delete), Ok(Answer::Done));
    assert!(matches!(
        bench.ask(GROUP, Request::Delete),
        Err(Refusal::GroupNotFound { .. })
    ));
    assert!(matches!(
        bench.ask(GROUP, Request::Describe),
        Err(Refusal::GroupNotFound { .. })
    ));
    assert_eq!(progress(&mut bench, partition(1, 0)), Progress::Nowhere);
}

#[test]
fn offsets_go_a_week_after_the_last_member_or_commit() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let consumer = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    consumer.commit(&mut bench, partition(1, 0), 70).unwrap();
    // Advance an hour at a time, to keep up with the coordinator's wall-clock checks.
    let wait = |bench: &mut Bench, days: u64| (0..24 * days).for_each(|_| bench.pass(DAY_MS / 24));
    bench.ask(GROUP, Request::Leave(consumer.caller)).unwrap();
    wait(&mut bench, 6);
    commit_outside(&mut bench, partition(1, 0), 71).unwrap();
    bench.restart();
    wait(&mut bench, 6);
    assert_eq!(
        progress(&mut bench, partition(1, 0)),
        Progress::Committed(offset(71))
    );
    bench.context.wall_clock_suspect = true;
    wait(&mut bench, 2);
    assert_eq!(
        progress(&mut bench, partition(1, 0)),
        Progress::Committed(offset(71))
    );
    bench.context.wall_clock_suspect = false;
    wait(&mut bench, 1);
    assert!(matches!(
        bench.ask(GROUP, Request::Describe),
        Err(Refusal::GroupNotFound { .. })
    ));
}

#[test]
fn a_long_note_is_refused_beside_its_offset() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let long = CommittedOffset {
        metadata: "x".repeat(limits::METADATA_BYTES_MAX + 1).into(),
        ..offset(1)
    };
    let offsets = vec![(partition(1, 0), long)];
    let answer = bench
        .ask(GROUP, Request::Commit { by: None, offsets })
        .unwrap();
    let refused = Refusal::MetadataTooLong { bytes: 4_097 };
    assert_eq!(answer, Answer::Partitions(vec![Err(refused)]));
}
