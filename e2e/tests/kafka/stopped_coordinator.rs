//! Clients continue after their group's coordinator has stopped.

use headwater_e2e::Broker;
use headwater_wait::observe;
use serde_json::{Value, json};

use crate::client::{ClientProcess, KafkaClient};
use crate::cluster::{Cluster, WAIT};
use crate::fixture::{PARTITIONS, TOPIC};

/// The source topic. It is also the group's name, because the clients' step `transact` names its
/// group after that topic.
const SOURCE: &str = "g";

async fn run(job: &mut ClientProcess, command: &str) {
    job.send_line(command);
    let done = json!({"done": command.split(' ').next()});
    assert_eq!(job.take::<Value>(1).await, [done]);
}

async fn transact(job: &mut ClientProcess, offset: i64) {
    run(job, "begin").await;
    run(job, "send a b c d e f").await;
    run(job, &format!("offset {offset}")).await;
    run(job, "commit").await;
}

async fn continues_after(stop: fn(&mut Broker)) {
    let mut cluster = Cluster::start().await;
    let admin = cluster.client.admin();
    let created = admin.create_topic(SOURCE, 1, Default::default(), false);
    created.await.unwrap();
    let args = ["transact", TOPIC, SOURCE];
    let mut job = KafkaClient::named("librdkafka").start(&cluster.bootstrap, &args);
    transact(&mut job, 0).await;

    // The job must refresh its metadata before it sends offsets. To force that, make the
    // coordinator, which the test will stop, also the leader of the job's output partitions.
    let coordinator = cluster.coordinator(SOURCE).await;
    let [second, third] = [0, 1].map(|step| (coordinator + step) % 3 + 1);
    for partition in 0..PARTITIONS {
        cluster.brokers[0].run(&format!(
            "cluster move {TOPIC} {partition} --to {coordinator},{second},{third} --yes --wait"
        ));
    }
    WAIT.until("the coordinator leads", async || {
        let partitions = admin.list_partitions(TOPIC).await.unwrap();
        observe(partitions, |all| {
            all.iter().all(|it| it.leader == coordinator)
        })
    })
    .await;
    transact(&mut job, 0).await;

    stop(&mut cluster.brokers[coordinator as usize - 1]);
    // The stopped coordinator stays down. So the job finishes only if it finds the new one.
    transact(&mut job, 1).await;
    WAIT.until("the offset is committed", async || {
        let offsets = admin.group_offsets(SOURCE).await;
        observe(offsets.map_err(|error| error.to_string())?, |all| {
            all[0].offset == 1
        })
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn librdkafka_continues_its_transactions_after_sigkill() {
    continues_after(|broker| assert!(!broker.kill().success())).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn librdkafka_continues_its_transactions_after_sigterm() {
    continues_after(|broker| assert!(broker.stop().success())).await;
}

/// A coordinator that shuts down must respond with `NOT_COORDINATOR`, as Apache Kafka 4.4.0 does.
/// Without that response, KafkaJS crashes and joins as a new member, which waits for the old one's
/// session to expire.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn kafkajs_keeps_its_membership_after_sigterm() {
    let mut cluster = Cluster::start().await;
    let admin = cluster.client.admin();
    let args = ["follow", TOPIC, SOURCE];
    let _member = KafkaClient::named("kafkajs").start(&cluster.bootstrap, &args);
    let members_after_commit = async |offset| {
        WAIT.until("the member commits", async || {
            let offsets = admin.group_offsets(SOURCE).await;
            offsets.is_ok_and(|all| all.iter().any(|it| it.offset == offset))
        })
        .await;
        let members = admin.get_group(SOURCE).await.unwrap().members;
        members
            .into_iter()
            .map(|it| it.member_id)
            .collect::<Vec<_>>()
    };
    cluster.produce(1, 1).await;
    let before = members_after_commit(1).await;
    let coordinator = cluster.coordinator(SOURCE).await;
    assert!(cluster.brokers[coordinator as usize - 1].stop().success());
    cluster.produce(1, 1).await;
    assert_eq!(members_after_commit(2).await, before);
}
