//! Faults that lose nothing leave no finding that says otherwise.

use headwater_e2e::{Broker, headwater};
use headwater_wait::observe;

use crate::fixture::{WAIT, health, json, run, start, wait_until_live};
use crate::no_loss::{consume, copy, produce, wait_for_isr};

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
        // The lease outlasts the quorum, so a segment is uploaded and its commit fails.
        scope.spawn(|| produce(survivor, "one", 300, "--batch-size 8KiB"));
        WAIT.until_blocking("the quorum is lost", || {
            report(survivor).contains("QUORUM_LOST")
        });
        // A later command waits for the quorum as long as the commit does.
        let create = ["topic", "create", "later", "--timeout", "11s"];
        assert!(!headwater(&survivor.endpoint(), &create).status.success());
        report(survivor);
        others.iter_mut().for_each(Broker::restart);
    });
    WAIT.until_blocking("the upload is committed", || {
        report(survivor);
        let status = json(survivor, "tier status t");
        status["partitions"][0]["tier_end_offset"].as_u64() >= Some(200)
    });
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn the_remedy_for_a_dead_broker_that_leaves_names_the_next_step() {
    let (mut brokers, _secret) = start(3, &[]);
    run(&brokers[0], "topic create t --partitions 1");
    brokers[2].kill();
    wait_until_live(&brokers[0], 2);
    run(&brokers[0], "broker replace 3 --yes");
    let report = health(&brokers[0]);
    assert!(
        report.contains("then run `headwater broker replace 3 --wait`"),
        "{report}"
    );
}
