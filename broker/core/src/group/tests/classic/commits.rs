//! Offsets of classic groups.

use super::*;
use crate::group::testing::offset;

impl Bench {
    fn commit_as(&mut self, by: &Caller, at: u64) -> Result<(), Refusal> {
        let offsets = vec![(partition(1, 0), offset(at))];
        let by = by.clone();
        match self.ask_classic(classic::Request::Commit { by, offsets })? {
            classic::Answer::Committed(mut results) => results.pop().unwrap(),
            other => panic!("{other:?}"),
        }
    }

    fn commit_from_outside(&mut self, at: u64) -> Result<(), Refusal> {
        let offsets = vec![(partition(1, 0), offset(at))];
        self.ask(GROUP, Request::Commit { by: None, offsets })
            .map(drop)
    }

    fn committed(&mut self) -> Progress {
        let partitions = Some(vec![partition(1, 0)]);
        match self
            .ask(GROUP, Request::FetchOffsets { partitions })
            .unwrap()
        {
            Answer::Offsets(mut offsets) => offsets.pop().unwrap().1,
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn only_members_of_the_present_generation_commit() {
    let mut bench = Bench::new(&[("orders", 2)]);
    bench.commit_from_outside(1).unwrap();
    let [leader, other] = bench.pair();
    assert_eq!(bench.committed(), Progress::Committed(offset(1)));
    bench.commit_as(&caller(&other), 2).unwrap();
    let refused = bench.commit_from_outside(3).unwrap_err();
    assert!(
        matches!(refused, Refusal::GroupNotEmpty { .. }),
        "{refused}"
    );

    // A member that must rejoin can still commit first.
    let again = bench.join_classic(Join {
        member: Some(leader.member.clone()),
        ..join("a")
    });
    bench.commit_as(&caller(&other), 4).unwrap();
    bench.join_classic(Join {
        member: Some(other.member.clone()),
        ..join("b")
    });
    let next = bench.joined(again);
    let early = bench.commit_as(&caller(&next), 5).unwrap_err();
    assert_eq!(early.reason(), Reason::RebalanceInProgress);
    let late = bench.commit_as(&caller(&other), 5).unwrap_err();
    assert_eq!(late.reason(), Reason::StaleGeneration);
    let stranger = Caller {
        member: MemberId::new("x").unwrap(),
        ..caller(&next)
    };
    let unknown = bench.commit_as(&stranger, 5).unwrap_err();
    assert_eq!(unknown.reason(), Reason::UnknownMember);
    assert_eq!(bench.committed(), Progress::Committed(offset(4)));
}

#[test]
fn offsets_of_topics_that_members_read_stay() {
    let mut bench = Bench::new(&[("orders", 2), ("bills", 1)]);
    for topic in [1, 2] {
        let offsets = vec![(partition(topic, 0), offset(1))];
        bench
            .ask(GROUP, Request::Commit { by: None, offsets })
            .unwrap();
    }
    bench.pair();
    let partitions = vec![partition(1, 0), partition(2, 0)];
    let deleted = bench
        .ask(GROUP, Request::DeleteOffsets(partitions))
        .unwrap();
    let Answer::Partitions(deleted) = deleted else {
        panic!("{deleted:?}");
    };
    assert!(matches!(deleted[0], Err(Refusal::TopicSubscribed { .. })));
    assert_eq!(deleted[1], Ok(()));
    assert!(bench.ask(GROUP, Request::Delete).is_err());
}

#[test]
fn classic_groups_survive_when_the_log_is_written_again() {
    let config = GroupConfig {
        log_bytes_rewrite: 0,
        ..GroupConfig::default()
    };
    let mut bench = Bench::with_config(&[("orders", 16)], config);
    bench.watched = true;
    let [leader, other] = bench.pair();
    for at in 0..200 {
        bench.commit_as(&caller(&other), at).unwrap();
    }
    assert!(bench.log_start > headwater_record::Offset::ZERO);
    bench.restart();
    bench.beat(&caller(&leader)).unwrap();
    assert_eq!(bench.committed(), Progress::Committed(offset(199)));
}
