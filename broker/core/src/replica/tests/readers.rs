//! The delay with which a follower learns of a commit.

use super::follower::FOLLOWER;
use super::support::{at, fetch_at, leader_with};
use super::*;
use crate::metadata::{Command, Image, ReplicaHealth, ReportReplicas, testing};
use crate::node::{FetchSession, FetchUpdate, LeaderPartition, MoveThrottle, PublishedState};

struct Published(Arc<PublishedState>);

impl LeaderPartition for Published {
    fn published(&self) -> Option<Arc<PublishedState>> {
        Some(self.0.clone())
    }

    fn is_opening(&self) -> bool {
        false
    }

    fn watch(&self, _: usize) {}
}

fn high_watermarks(has_readers: bool, is_delay_over: bool) -> Vec<Offset> {
    high_watermarks_of(
        leader_with(&[], &[3]),
        &Image::default(),
        has_readers,
        is_delay_over,
    )
}

/// Sends two fetches at the log end, and returns the high watermarks in the responses.
/// `is_delay_over` says whether the delay for sending a new high watermark has passed.
fn high_watermarks_of(
    leader: Harness,
    image: &Image,
    has_readers: bool,
    is_delay_over: bool,
) -> Vec<Offset> {
    let role = crate::role::Role::Lead {
        has_intact_peer: false,
        offsets: Default::default(),
        epoch: LeaderEpoch(1),
        partition_epoch: 0,
        in_sync: Vec::new(),
        followers: vec![FOLLOWER],
        absent: Vec::new(),
        successors: None,
        unclean: None,
    };
    let published = Arc::new(PublishedState::of(&leader.replica, &role));
    let update = FetchUpdate {
        key: PartitionKey {
            topic: testing::topic_id(1).0,
            index: 0,
        },
        fetch: fetch_at(1, 3),
        wants_records: true,
        has_readers,
    };
    let (mut session, throttle) = (FetchSession::new(FOLLOWER.broker), MoveThrottle::new(1));
    let respond = |()| {
        session.add_fetch(update, |_| Some(Published(published.clone())));
        let planned = session.plan_response(0, image, &throttle).or_else(|| {
            if is_delay_over {
                session.expire_deferred();
            }
            session.plan_response(0, image, &throttle)
        })?;
        let response = session.complete(&planned, planned.read(1), leader.now, &throttle)?;
        Some(response.high_watermark)
    };
    [(); 2].into_iter().filter_map(respond).collect()
}

#[test]
fn only_a_follower_with_readers_gets_a_new_high_watermark_without_delay() {
    assert_eq!(high_watermarks(false, false), []);
    assert_eq!(high_watermarks(true, false), [at(3)]);
}

/// The follower may have ignored the first response, so the leader repeats the high watermark.
#[test]
fn a_repeated_fetch_gets_the_high_watermark_again() {
    assert_eq!(high_watermarks(false, true), [at(3), at(3)]);
}

#[test]
fn an_offline_follower_gets_a_response_before_anything_is_committed() {
    let mut image = testing::cluster(3);
    image
        .apply(&Command::CreateTopic(testing::create("orders", 1, 1)))
        .unwrap();
    let responses =
        |image: &Image| high_watermarks_of(leader_with(&[FOLLOWER], &[3]), image, false, true);
    assert_eq!(responses(&image), []);
    let (key, _) = image.all_partitions().next().unwrap();
    let report = ReportReplicas {
        broker: testing::peer(&image, FOLLOWER.broker.0),
        conditions: vec![(key, ReplicaHealth::Damaged)],
    };
    image.apply(&Command::ReportReplicas(report)).unwrap();
    assert_eq!(responses(&image), [at(0), at(0)]);
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::BoundsSentOnce,
        a_repeated_fetch_gets_the_high_watermark_again,
    );
}

#[test]
fn a_fetch_that_waits_for_its_leader_survives_the_reopening_of_that_replica() {
    struct Closed;
    impl LeaderPartition for Closed {
        fn published(&self) -> Option<Arc<PublishedState>> {
            None
        }
        fn is_opening(&self) -> bool {
            false
        }
        fn watch(&self, _: usize) {}
    }
    let mut image = testing::cluster(3);
    image
        .apply(&Command::CreateTopic(testing::create("orders", 1, 1)))
        .unwrap();
    let (key, partition) = image.all_partitions().next().unwrap();
    let update = FetchUpdate {
        key,
        fetch: Fetch {
            leader_epoch: partition.leader_epoch,
            fetch_offset: at(0),
            last_epoch: None,
            stored_end: at(0),
            log_start: None,
            rejected_truncation: None,
            is_leaving: false,
            local_tombstone_removal_offset: at(0),
        },
        wants_records: true,
        has_readers: false,
    };
    // The second image lacks the topic.
    for (image, is_kept) in [(&image, true), (&testing::cluster(3), false)] {
        let mut session = FetchSession::new(FOLLOWER.broker);
        session.add_fetch(update, |_| Some(Closed));
        assert!(
            session
                .plan_response(0, image, &MoveThrottle::new(1))
                .is_none()
        );
        assert_eq!(session.has_unmatched_fetches(), is_kept);
    }
}
