use super::*;
use crate::metadata::testing::{cluster, create, peer, topic_id};
use crate::metadata::{AlterIsr, IsrChange, Partition};

/// Broker 1 and its monitor, in a cluster of three brokers with one partition, which broker 1
/// leads.
struct Harness {
    image: Image,
    monitor: Monitor,
    observation: Observation,
    probes_pass: bool,
}

impl Harness {
    fn new() -> Harness {
        let mut image = cluster(3);
        image
            .apply(&Command::CreateTopic(create("t", 1, 1)))
            .unwrap();
        Harness {
            monitor: Monitor::new(peer(&image, 1), true),
            image,
            observation: Observation::default(),
            probes_pass: true,
        }
    }

    fn partition(&self) -> &Partition {
        &self.image.topic_by_id(topic_id(1)).unwrap().partitions[0]
    }

    /// Runs for some seconds and returns the leader and the ISR size.
    fn run(&mut self, seconds: u64) -> (u32, usize) {
        for _ in 0..seconds {
            self.observation.now_ms += 1_000;
            let targets = self.monitor.probe_targets(&self.image).into_iter();
            self.observation.probes = targets.map(|id| (id, self.probes_pass)).collect();
            if let Some(command) = self.monitor.step(&self.image, &self.observation) {
                self.image.apply(&command).unwrap();
            }
        }
        (
            self.partition().leader.unwrap().0,
            self.partition().isr.len(),
        )
    }

    fn set_follower_lag(&mut self, followers: &[u32], idle_ms: u64) {
        let lag_ms = STALL_MS;
        let lags = followers
            .iter()
            .map(|id| (BrokerId(*id), FollowerLag { lag_ms, idle_ms }));
        self.observation.followers = FollowerLags(lags.collect());
    }

    fn set_isr(&mut self, followers: &[u32]) {
        let partition = self.partition();
        let change = IsrChange {
            resign_in_favor_of: None,
            partition: self.image.all_partitions().next().unwrap().0,
            leader_epoch: partition.leader_epoch,
            partition_epoch: partition.epoch,
            in_sync_followers: followers.iter().map(|id| peer(&self.image, *id)).collect(),
        };
        let (broker, changes) = (partition.leader.unwrap(), vec![change]);
        self.image
            .apply(&AlterIsr { broker, changes }.into())
            .unwrap();
    }
}

#[test]
fn a_broker_with_a_full_disk_yields_leadership_and_recovers_later_each_time() {
    let mut harness = Harness::new();
    for recovering_seconds in [10, 20, 40] {
        harness.observation.disk_full = true;
        assert_eq!(harness.run(1), (2, 2));
        assert_eq!(
            Image::decode(&harness.image.encode()).unwrap(),
            harness.image
        );
        assert_eq!(harness.run(100), (2, 2));
        harness.observation.disk_full = false;
        harness.run(5);
        harness.set_isr(&[1, 3]);
        assert_eq!(harness.run(recovering_seconds), (2, 3));
        assert_eq!(harness.run(3), (1, 3));
    }
}

#[test]
fn lagging_followers_count_against_the_leader_only_if_its_probes_fail() {
    let mut harness = Harness::new();
    harness.set_follower_lag(&[2, 3], 0);
    assert_eq!(harness.run(60), (1, 3));
    harness.probes_pass = false;
    assert_eq!(harness.run(2), (2, 2));
    harness.set_follower_lag(&[], 0);
    harness.run(3_600);
    assert!(harness.image.broker(BrokerId(1)).unwrap().is_impaired());
}

#[test]
fn an_eligible_replica_takes_over_when_all_followers_stall() {
    let mut harness = Harness::new();
    harness.set_follower_lag(&[2], STALL_MS);
    assert_eq!(harness.run(60), (1, 3));
    harness.set_isr(&[]);
    harness.set_follower_lag(&[2, 3], STALL_MS);
    assert_eq!(harness.run(1), (2, 1));
    assert_eq!(harness.partition().eligible, [BrokerId(1), BrokerId(3)]);
}

#[test]
fn a_stalled_disk_transfers_leadership() {
    let mut harness = Harness::new();
    harness.observation.disk_probe_age_ms = STALL_MS;
    assert_eq!(harness.run(1), (2, 2));
}

#[test]
fn a_broker_that_is_too_slow_to_renew_its_session_transfers_leadership() {
    let mut harness = Harness::new();
    harness.run(10);
    harness.observation.session_expired = true;
    let leaders = [(); 6].map(|()| {
        harness.observation.session_confirmed_ms = harness.observation.now_ms - 3_000;
        harness.run(1).0
    });
    assert_eq!(leaders, [1, 1, 1, 1, 1, 2]);
    harness.observation.session_expired = false;
    harness.run(10);
    harness.set_isr(&[1, 3]);
    assert_eq!(harness.run(20), (1, 3));
}

#[test]
fn a_broker_without_contact_to_the_quorum_reports_no_impairment() {
    let mut harness = Harness::new();
    harness.run(10);
    harness.observation.session_expired = true;
    for confirmed_ms in [8_000, 0] {
        harness.observation.session_confirmed_ms = confirmed_ms;
        assert_eq!(harness.run(60), (1, 3));
    }
}

#[test]
fn partitions_led_by_a_fenced_broker_are_spread_over_all_other_brokers() {
    let mut image = cluster(5);
    image
        .apply(&Command::CreateTopic(create("t", 1, 50)))
        .unwrap();
    image.apply(&Command::FenceBroker(peer(&image, 4))).unwrap();
    for id in [1, 2, 3, 5] {
        let led = image
            .all_partitions()
            .filter(|(_, it)| it.leader == Some(BrokerId(id)))
            .count();
        assert!((11..=14).contains(&led), "broker {id} leads {led}");
    }
}
