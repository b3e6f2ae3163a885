use super::*;
use crate::metadata::testing::{cluster, create, peer, topic_id};
use crate::metadata::{ChangeInSync, InSyncChange, Partition};

/// Broker 1 and its monitor, in a cluster of three with one partition that it leads.
struct World {
    image: Image,
    monitor: Monitor,
    seen: Observation,
    probes_pass: bool,
}

impl World {
    fn new() -> World {
        let mut image = cluster(3);
        image
            .apply(&Command::CreateTopic(create("t", 1, 1)))
            .unwrap();
        World {
            monitor: Monitor::new(peer(&image, 1), true),
            image,
            seen: Observation::default(),
            probes_pass: true,
        }
    }

    fn partition(&self) -> &Partition {
        &self.image.topic_by_id(topic_id(1)).unwrap().partitions[0]
    }

    /// Runs for some seconds and returns the leader and the ISR size.
    fn run(&mut self, seconds: u64) -> (u32, usize) {
        for _ in 0..seconds {
            self.seen.now_ms += 1_000;
            let targets = self.monitor.probe_targets(&self.image).into_iter();
            self.seen.probes = targets.map(|id| (id, self.probes_pass)).collect();
            if let Some(command) = self.monitor.turn(&self.image, &self.seen) {
                self.image.apply(&command).unwrap();
            }
        }
        (
            self.partition().leader.unwrap().0,
            self.partition().isr.len(),
        )
    }

    fn lag(&mut self, followers: &[u32], idle_ms: u64) {
        let lag_ms = STALL_MS;
        let lags = followers
            .iter()
            .map(|id| (BrokerId(*id), FollowerLag { lag_ms, idle_ms }));
        self.seen.followers = FollowerLags(lags.collect());
    }

    fn set_isr(&mut self, followers: &[u32]) {
        let partition = self.partition();
        let change = InSyncChange {
            resigns_for: None,
            partition: self.image.all_partitions().next().unwrap().0,
            leader_epoch: partition.leader_epoch,
            partition_epoch: partition.epoch,
            in_sync: followers.iter().map(|id| peer(&self.image, *id)).collect(),
        };
        let (broker, changes) = (partition.leader.unwrap(), vec![change]);
        self.image
            .apply(&ChangeInSync { broker, changes }.into())
            .unwrap();
    }
}

#[test]
fn a_full_broker_hands_over_and_returns_later_after_each_relapse() {
    let mut world = World::new();
    for recovering_seconds in [10, 20, 40] {
        world.seen.disk_full = true;
        assert_eq!(world.run(1), (2, 2));
        assert_eq!(Image::decode(&world.image.encode()).unwrap(), world.image);
        assert_eq!(world.run(100), (2, 2));
        world.seen.disk_full = false;
        world.run(5);
        world.set_isr(&[1, 3]);
        assert_eq!(world.run(recovering_seconds), (2, 3));
        assert_eq!(world.run(3), (1, 3));
    }
}

#[test]
fn lagging_followers_count_against_the_leader_only_if_its_probes_fail() {
    let mut world = World::new();
    world.lag(&[2, 3], 0);
    assert_eq!(world.run(60), (1, 3));
    world.probes_pass = false;
    assert_eq!(world.run(2), (2, 2));
    world.lag(&[], 0);
    world.run(3_600);
    assert!(world.image.broker(BrokerId(1)).unwrap().is_impaired());
}

#[test]
fn an_eligible_replica_takes_over_when_all_followers_stall() {
    let mut world = World::new();
    world.lag(&[2], STALL_MS);
    assert_eq!(world.run(60), (1, 3));
    world.set_isr(&[]);
    world.lag(&[2, 3], STALL_MS);
    assert_eq!(world.run(1), (2, 1));
    assert_eq!(world.partition().eligible, [BrokerId(1), BrokerId(3)]);
}

#[test]
fn a_stalled_disk_hands_over() {
    let mut world = World::new();
    world.seen.disk_probe_ms = STALL_MS;
    assert_eq!(world.run(1), (2, 2));
}

#[test]
fn all_other_brokers_share_the_leaderships_of_a_fenced_one() {
    let mut image = cluster(5);
    image
        .apply(&Command::CreateTopic(create("t", 1, 50)))
        .unwrap();
    image.apply(&Command::FenceBroker(peer(&image, 4))).unwrap();
    for id in [1, 2, 3, 5] {
        let led = image
            .all_partitions()
            .filter(|(_, it)| it.leader == Some(BrokerId(id)));
        let led = led.count();
        assert!((11..=14).contains(&led), "broker {id} leads {led}");
    }
}
