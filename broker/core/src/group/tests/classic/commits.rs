//! Offsets of classic groups.

use super::*;
use crate::group::testing::offset;

impl Harness {
    fn commit_as(&mut self, caller: &Caller, position: u64) -> Result<(), Rejection> {
        let offsets = vec![(partition(1, 0), offset(position))];
        let caller = caller.clone();
        match self.request_classic(classic::Request::Commit { caller, offsets })? {
            classic::Response::Committed(mut results) => results.pop().unwrap(),
            other => panic!("{other:?}"),
        }
    }

    fn commit_as_non_member(&mut self, position: u64) -> Result<(), Rejection> {
        let offsets = vec![(partition(1, 0), offset(position))];
        self.request(
            GROUP,
            Request::Commit {
                caller: None,
                offsets,
                condition: CommitCondition::Always,
            },
        )
        .map(drop)
    }

    fn committed(&mut self) -> Progress {
        let partitions = Some(vec![partition(1, 0)]);
        match self
            .request(
                GROUP,
                Request::FetchOffsets {
                    partitions,
                    requires_stable: false,
                },
            )
            .unwrap()
        {
            Response::Offsets(mut offsets) => offsets.pop().unwrap().1,
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn only_members_of_the_current_generation_commit() {
    let mut harness = Harness::new(&[("orders", 2)]);
    harness.commit_as_non_member(1).unwrap();
    let [leader, other] = harness.stable_pair();
    assert_eq!(harness.committed(), Progress::Committed(offset(1)));
    harness.commit_as(&caller(&other), 2).unwrap();
    let rejected = harness.commit_as_non_member(3).unwrap_err();
    assert!(
        matches!(rejected, Rejection::GroupNotEmpty { .. }),
        "{rejected}"
    );

    // During the join phase, a member may still commit before it rejoins.
    let leader_rejoin = harness.join_classic(JoinRequest {
        member: Some(leader.member.clone()),
        ..join("a")
    });
    harness.commit_as(&caller(&other), 4).unwrap();
    harness.join_classic(JoinRequest {
        member: Some(other.member.clone()),
        ..join("b")
    });
    let next_generation = harness.expect_joined(leader_rejoin);
    let commit_before_sync = harness.commit_as(&caller(&next_generation), 5).unwrap_err();
    assert_eq!(commit_before_sync.reason(), Reason::RebalanceInProgress);
    let stale_commit = harness.commit_as(&caller(&other), 5).unwrap_err();
    assert_eq!(stale_commit.reason(), Reason::StaleGeneration);
    let non_member = Caller {
        member: MemberId::new("x").unwrap(),
        ..caller(&next_generation)
    };
    let non_member_commit = harness.commit_as(&non_member, 5).unwrap_err();
    assert_eq!(non_member_commit.reason(), Reason::UnknownMember);
    assert_eq!(harness.committed(), Progress::Committed(offset(4)));
}

#[test]
fn offsets_of_subscribed_topics_cannot_be_deleted() {
    let mut harness = Harness::new(&[("orders", 2), ("bills", 1)]);
    for topic in [1, 2] {
        let offsets = vec![(partition(topic, 0), offset(1))];
        harness
            .request(
                GROUP,
                Request::Commit {
                    caller: None,
                    offsets,
                    condition: CommitCondition::Always,
                },
            )
            .unwrap();
    }
    harness.stable_pair();
    let partitions = vec![partition(1, 0), partition(2, 0)];
    let deleted = harness
        .request(GROUP, Request::DeleteOffsets(partitions))
        .unwrap();
    let Response::Partitions(deleted) = deleted else {
        panic!("{deleted:?}");
    };
    assert!(matches!(deleted[0], Err(Rejection::TopicSubscribed { .. })));
    assert_eq!(deleted[1], Ok(()));
    assert!(harness.request(GROUP, Request::Delete).is_err());
}

#[test]
fn classic_groups_survive_a_log_rewrite() {
    let config = GroupConfig {
        rewrite_threshold_bytes: 0,
        ..GroupConfig::default()
    };
    let mut harness = Harness::with_config(&[("orders", 16)], config);
    harness.verify_rewrites = true;
    let [leader, other] = harness.stable_pair();
    for position in 0..200 {
        harness.commit_as(&caller(&other), position).unwrap();
    }
    assert!(harness.log_start > headwater_record::Offset::ZERO);
    harness.restart();
    harness.heartbeat(&caller(&leader)).unwrap();
    assert_eq!(harness.committed(), Progress::Committed(offset(199)));
}
