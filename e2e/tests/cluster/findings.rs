//! Faults that lose no data raise no finding that claims a loss.

use headwater_e2e::{Broker, change_boot_id, headwater};
use headwater_wait::observe;
use serde_json::json;

use crate::fixture::{WAIT, health, json, run, start};
use crate::no_loss::{consume, copy, partition, produce, wait_for_isr};

fn assert_nothing_is_lost(brokers: &[Broker], records: usize) {
    wait_for_isr(&brokers[0], &[1, 2, 3]);
    assert_eq!(consume(&brokers[0]).len(), records);
    let claims = ["STORAGE_ROLLED_BACK", "JOURNAL_DAMAGED", "DATA_LOSS"];
    WAIT.until_blocking("no broker reports a loss", || {
        let reports: String = brokers.iter().map(health).collect();
        observe(reports, |it| !claims.iter().any(|claim| it.contains(claim)))
    });
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn a_restored_broker_reports_no_loss_once_it_has_caught_up() {
    let (mut brokers, _secret) = start(3, &[]);
    run(&brokers[0], "topic create t --partitions 1");
    produce(&brokers[0], "one", 10, "");
    let snapshot = tempfile::tempdir().unwrap();
    brokers[2].stop();
    copy(brokers[2].data_dir(), snapshot.path());
    brokers[2].restart();
    wait_for_isr(&brokers[0], &[1, 2, 3]);
    produce(&brokers[0], "two", 10, "");
    brokers[2].stop();
    std::fs::remove_dir_all(brokers[2].data_dir()).unwrap();
    copy(snapshot.path(), brokers[2].data_dir());
    brokers[2].restart();
    assert_nothing_is_lost(&brokers, 20);
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn a_damaged_journal_reports_no_loss_once_the_replicas_have_caught_up() {
    let (mut brokers, _secret) = start(3, &[]);
    run(&brokers[0], "topic create t --partitions 1");
    for _ in 0..5 {
        produce(&brokers[0], "one", 1, "");
    }
    brokers[2].kill();
    for file in std::fs::read_dir(brokers[2].data_dir().join("journal")).unwrap() {
        let path = file.unwrap().path();
        let mut bytes = std::fs::read(&path).unwrap();
        if let Some(record) = bytes.windows(4).position(|it| it == b"one0") {
            bytes[record] ^= 1;
            std::fs::write(path, bytes).unwrap();
        }
    }
    brokers[2].restart();
    assert!(
        brokers[2].log().contains("JOURNAL_DAMAGED"),
        "{}",
        brokers[2].log()
    );
    assert_nothing_is_lost(&brokers, 5);
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn a_power_cut_of_one_replica_reports_no_loss_if_another_was_only_killed() {
    let (mut brokers, _secret) = start(3, &[]);
    run(
        &brokers[0],
        "topic create t --partitions 1 --replication-factor 2 --durability replicated",
    );
    run(&brokers[0], "cluster move t 0 --to 2,3 --yes --wait");
    wait_for_isr(&brokers[0], &[2, 3]);
    produce(&brokers[0], "one", 10, "");
    brokers.iter_mut().for_each(|broker| _ = broker.kill());
    change_boot_id(&brokers[2]);

    // Broker 3 reports its log end while the partition waits for broker 2.
    std::thread::scope(|scope| {
        for broker in brokers.iter_mut().step_by(2) {
            scope.spawn(|| broker.restart());
        }
    });
    WAIT.until_blocking("the partition has no leader", || {
        observe(health(&brokers[2]), |it| it.contains("NO_LEADER"))
    });
    assert_eq!(partition(&brokers[2])["in_sync_replicas"], json!([2]));
    brokers[1].restart();
    wait_for_isr(&brokers[0], &[2, 3]);
    assert_eq!(consume(&brokers[0]).len(), 10);
    for report in brokers.iter().map(health) {
        assert!(!report.contains("DATA_LOSS"), "{report}");
    }
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn a_lost_quorum_does_not_count_as_a_blocked_upload() {
    let tier = tempfile::tempdir().unwrap();
    let url = format!("tier.url=fs://{}", tier.path().display());
    let (mut brokers, _secret) = start(3, &[&url, "tier.commit_interval=250ms"]);
    run(
        &brokers[0],
        "topic create t --partitions 1 --replication-factor 1 --segment-bytes 64KiB",
    );
    run(&brokers[0], "cluster move t 0 --to 1 --yes --wait");
    // The first producer id needs the quorum.
    produce(&brokers[0], "one", 1, "");
    let (survivor, others) = brokers.split_first_mut().unwrap();
    let survivor = &*survivor;
    others.iter_mut().for_each(|broker| _ = broker.kill());
    let report = |broker: &Broker| {
        let report = health(broker);
        assert!(!report.contains("TIER_UPLOAD_BLOCKED"), "{report}");
        report
    };
    std::thread::scope(|scope| {
        // The leader's lease lasts longer than the quorum, so it still uploads a segment, but
        // cannot commit the new tier head.
        scope.spawn(|| produce(survivor, "one", 300, "--batch-size 8KiB"));
        WAIT.until_blocking("the quorum is lost", || {
            report(survivor).contains("QUORUM_LOST")
        });
        // Wait for that commit to time out, by issuing a later command that waits for the quorum
        // equally long.
        let create = ["topic", "create", "later", "--timeout", "11s"];
        assert!(!headwater(&survivor.endpoint(), &create).status.success());
        report(survivor);
        others.iter_mut().for_each(|broker| broker.restart());
    });
    WAIT.until_blocking("the upload is committed", || {
        report(survivor);
        let status = json(survivor, "tier status t");
        status["partitions"][0]["tier_end_offset"].as_u64() >= Some(200)
    });
}

mod long {
    use std::collections::VecDeque;

    use headwater_client::{Client, GroupConsumer, Position, Record};
    use headwater_e2e::Broker;
    use headwater_wait::{Wait, observe};

    use crate::fixture::{health, run};

    async fn join(client: &Client, group: &str) -> GroupConsumer {
        let builder = client.group(group).topic("t").start(Position::Earliest);
        builder.build().await.unwrap()
    }

    async fn append(client: &Client) {
        let records = vec![Record::default()];
        client.append("t", 0, None, records).await.unwrap();
    }

    /// A broker first sees a group when the group is created or its coordinator moves to that
    /// broker. This test creates a group every few seconds, so one is first seen just before an
    /// observation window ends.
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs a broker process, and the five minutes of one window of group findings"]
    async fn a_group_that_keeps_committing_is_not_stuck_at_a_new_coordinator() {
        let broker = Broker::start();
        run(&broker, "topic create t --partitions 1");
        let client = broker.client().await;
        append(&client).await;
        // This group rebalances constantly. Its `GROUP_RESTLESS` finding shows that the window has
        // ended.
        let _resident = join(&client, "restless").await;
        let (mut members, mut groups) = (VecDeque::new(), 0);
        let round = async || {
            join(&client, "restless").await.close().await.unwrap();
            groups += 1;
            members.push_back(join(&client, &format!("group-{groups}")).await);
            if members.len() > 8 {
                members.pop_front().unwrap().close().await.unwrap();
            }
            for member in &mut members {
                member.next_batch().await.unwrap();
            }
            // Every group lags by this record until the next round.
            append(&client).await;
            for member in &mut members {
                member.commit().await.unwrap();
            }
            observe(health(&broker), |it| it.contains("GROUP_RESTLESS"))
        };
        let wait = Wait::seconds(400).every_ms(3_000);
        let report = wait.until("the first window ends", round).await;
        assert!(!report.contains("GROUP_STUCK"), "{report}");
    }
}
