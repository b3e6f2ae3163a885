//! Remedies for brokers and replicas.

use headwater_e2e::{Broker, free_port};
use headwater_wait::observe;

use crate::fixture::{WAIT, health, remedies, start, wait_until_live};
use crate::no_loss::{consume, copy, produce, wait_for_isr};
use crate::quorum::set;

/// Starts a broker with an empty data directory and a new name.
fn join(member: &Broker) -> Broker {
    let mut options = member.options().clone();
    let port = free_port();
    options.join = Some(member.setting("listen.internal").to_owned());
    set(&mut options, "node_name", &format!("broker-{port}"));
    set(
        &mut options,
        "listen.internal",
        &format!("127.0.0.1:{port}"),
    );
    Broker::start_with(options)
}

/// Creates the topic `t` on these brokers, with ten records.
fn create_on(broker: &Broker, replicas: &str) {
    let factor = replicas.split(',').count();
    broker.run(&format!(
        "topic create t --partitions 1 --replication-factor {factor}"
    ));
    broker.run(&format!("cluster move t 0 --to {replicas} --yes --wait"));
    produce(broker, "one", 10, "");
}

fn restart_together<'a>(brokers: impl IntoIterator<Item = &'a mut Broker>) {
    std::thread::scope(|scope| {
        for broker in brokers {
            scope.spawn(|| broker.restart());
        }
    });
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn a_topic_is_replicated_and_brokers_are_undrained_and_replaced() {
    let (mut brokers, _secret) = start(3, &[]);
    let remedies = remedies(&brokers[0]);
    create_on(&brokers[0], "3");
    remedies.apply("TOPIC_UNREPLICATED", "topic edit");
    wait_for_isr(&brokers[0], &[1, 2, 3]);

    brokers[0].run("broker drain 3 --yes");
    remedies.apply("BROKER_DRAINED", "broker undrain");

    brokers[2].kill();
    let replace = remedies.printed("BROKER_FENCED", "broker replace");
    brokers.push(join(&brokers[0]));
    wait_until_live(&brokers[0], 3);
    replace.apply();
    wait_for_isr(&brokers[0], &[1, 2, 4]);
    assert_eq!(consume(&brokers[0]).len(), 10);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn a_removal_that_has_stopped_continues() {
    let (mut brokers, _secret) = start(4, &[]);
    let remedies = remedies(&brokers[0]);
    create_on(&brokers[0], "1,4");
    brokers[0].run("topic create everywhere --partitions 4 --replication-factor 2");
    // No empty broker exists to take over from broker 4, so `broker replace` only marks it as
    // leaving.
    brokers[3].stop();
    wait_until_live(&brokers[0], 3);
    brokers[0].run("broker replace 4 --yes");
    brokers[3].restart();
    remedies.apply("BROKER_DRAINED", "broker decommission");

    brokers[2].stop();
    wait_until_live(&brokers[0], 2);
    brokers[0].run("broker replace 3 --yes");
    let replace = remedies.printed("BROKER_DRAINED", "broker replace");
    brokers.push(join(&brokers[0]));
    wait_until_live(&brokers[0], 3);
    replace.apply();
    assert_eq!(consume(&brokers[0]).len(), 10);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn partitions_get_leaders_after_their_last_complete_copy_is_lost() {
    let (mut brokers, _secret) = start(3, &[]);
    let remedies = remedies(&brokers[0]);
    create_on(&brokers[0], "3,2");
    brokers[0].run("topic create alone --partitions 3 --replication-factor 1");
    brokers[0].run("cluster move alone 0 --to 3 --yes --wait");
    brokers[1].stop();
    wait_for_isr(&brokers[0], &[3]);
    brokers[2].kill();
    brokers[1].restart();
    remedies.printed("NO_LEADER", "cluster elect-leader").run(0);
    assert_eq!(consume(&brokers[0]).len(), 10);

    brokers.push(join(&brokers[0]));
    wait_until_live(&brokers[0], 3);
    remedies.apply("NO_LEADER", "broker replace");
    assert_eq!(brokers[0].run("consume alone"), "");
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn a_leader_serves_once_the_broker_that_it_awaits_is_replaced() {
    let (mut brokers, _secret) = start(3, &["replication.reclaim_leadership=false"]);
    let remedies = remedies(&brokers[0]);
    create_on(&brokers[0], "2,3");
    brokers[0].run("topic edit t --min-in-sync-replicas 2");
    brokers.iter_mut().for_each(|broker| _ = broker.kill());
    restart_together(&mut brokers[..2]);
    wait_until_live(&brokers[0], 2);
    remedies.apply("LEADER_UNVERIFIED", "broker replace");
    wait_for_isr(&brokers[0], &[1, 2]);
    assert_eq!(consume(&brokers[0]).len(), 10);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn a_partition_moves_back_to_the_broker_that_has_kept_its_records() {
    let (mut brokers, _secret) = start(3, &[]);
    create_on(&brokers[0], "2,3");
    let snapshot = tempfile::tempdir().unwrap();
    let saved = ["topics", "marks"]
        .map(|name| (brokers[1].data_dir().join(name), snapshot.path().join(name)));
    brokers[1].stop();
    saved.iter().for_each(|(live, old)| copy(live, old));
    brokers[1].restart();
    wait_for_isr(&brokers[0], &[2, 3]);
    brokers[0].run("cluster move t 0 --to 3,2 --yes --wait");
    produce(&brokers[0], "two", 10, "");
    brokers[2].stop();
    brokers[0].run("topic edit t --replication-factor 1");
    brokers[0].run("cluster move t 0 --to 2 --yes --wait");
    // Replace the only replica's files with an older copy, so that it loses its newest records
    // without noticing.
    brokers[1].stop();
    for (live, old) in &saved {
        std::fs::remove_dir_all(live).unwrap();
        copy(old, live);
    }
    restart_together(&mut brokers[1..]);
    wait_until_live(&brokers[0], 3);
    remedies(&brokers[0]).apply("REMOVED_REPLICA_KEPT", "cluster move");
    wait_for_isr(&brokers[0], &[3]);
    assert_eq!(consume(&brokers[0]).len(), 20);
}

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn a_survivor_recovers_the_quorum_and_then_the_replicas() {
    let tier = tempfile::Builder::new()
        .prefix("it's a $tier")
        .tempdir()
        .unwrap();
    let (mut brokers, _secret) = start(2, &[&format!("tier.url=fs://{}", tier.path().display())]);
    let mut survivor = brokers.remove(1);
    let remedies = remedies(&survivor);
    create_on(&survivor, "1,2");
    super::tier::wait_for_file(tier.path(), "/topic-");
    drop(brokers);
    let recover = remedies.printed("QUORUM_LOST", "quorum recover");
    survivor.kill();
    recover.run(0);
    survivor.restart();
    recover.wait_until_cleared();

    let new = join(&survivor);
    wait_until_live(&survivor, 2);
    remedies.apply("REPLICAS_BEHIND", "topic edit");
    WAIT.until_blocking("the pause of cleanup has an end", || {
        observe(health(&new), |report| report.contains("paused until"))
    });
    crate::fixture::remedies(&new).apply("CLEANUP_PAUSED", "cluster resume-cleanup");
    crate::fixture::remedies(&new).apply("DATA_LOSS_POSSIBLE", "cluster clear-findings");
    assert_eq!(consume(&new).len(), 10);
}
