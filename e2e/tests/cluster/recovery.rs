//! Damaged quorum files, and a lost majority.

use std::fs;

use headwater_e2e::{Broker, headwater, read_all};
use headwater_wait::observe;

use crate::fixture::{WAIT, health, json, run, start, wait_until_live};

fn produce(broker: &Broker) {
    run(
        broker,
        "perf produce --topic t --record-size 1KiB --count 300 --batch-size 8KiB --warm-up 0s",
    );
}

async fn wait_in_sync(broker: &Broker, count: usize) {
    let admin = broker.client().await.admin();
    let runtime = tokio::runtime::Handle::current();
    let list = || {
        runtime
            .block_on(admin.list_partitions("t"))
            .unwrap_or_default()
    };
    tokio::task::block_in_place(|| {
        WAIT.until_blocking(&format!("{count} replicas are in sync"), || {
            observe(list(), |all| {
                !all.is_empty() && all.iter().all(|it| it.in_sync_replicas.len() == count)
            })
        })
    });
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_broker_with_a_damaged_log_or_vote_rejoins_with_its_partitions() {
    let (mut brokers, _secret) = start(3, &[]);
    run(
        &brokers[0],
        "topic create t --partitions 3 --replication-factor 1",
    );
    produce(&brokers[0]);
    // The second iteration only succeeds if the broker that rejoined in the first one can vote
    // again.
    for (index, file) in [(2, "metadata/log"), (0, "metadata/vote")] {
        brokers[index].kill();
        let path = brokers[index].data_dir().join(file);
        fs::write(&path, &fs::read(&path).unwrap()[..10]).unwrap();
        brokers[index].restart();
        wait_until_live(&brokers[index], 3);
        assert!(health(&brokers[index]).contains("METADATA_DAMAGED"));
        assert!(path.with_extension("damaged").exists());
        assert!(!path.with_file_name("rejoining").exists());
    }
    assert_eq!(read_all(&brokers[0].client().await, "t").await.len(), 300);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn one_survivor_of_three_recovers_into_a_full_cluster() {
    let tier = tempfile::tempdir().unwrap();
    let url = format!("fs://{}", tier.path().display());
    let settings = [
        &format!("tier.url={url}"),
        "topics.segment_bytes=64KiB",
        "topics.message_bytes_max=32KiB",
    ];
    let (mut brokers, _secret) = start(3, &settings);
    run(&brokers[0], "topic create t --partitions 2");
    wait_in_sync(&brokers[0], 3).await;
    produce(&brokers[0]);
    let mut survivor = brokers.remove(0);
    let dir = survivor.data_dir().display();
    let recover = format!("quorum recover --data-dir {dir} --tier {url}");
    let words: Vec<&str> = recover.split(' ').collect();
    assert_eq!(
        headwater(&survivor.endpoint(), &words).status.code(),
        Some(1)
    );
    survivor.kill();
    brokers.iter_mut().for_each(|lost| _ = lost.kill());

    assert_eq!(
        headwater(&survivor.endpoint(), &words).status.code(),
        Some(2)
    );
    let plan = json(&survivor, &format!("{recover} --yes"));
    assert_eq!(plan["brokers_given_up"], serde_json::json!([2, 3]));
    assert_eq!(plan["partitions"][0]["local_copy"], "complete");
    assert_eq!(json(&survivor, &recover)["is_needed"], false);
    survivor.restart();
    assert_eq!(read_all(&survivor.client().await, "t").await.len(), 300);
    produce(&survivor);

    // The new brokers take the names and internal addresses of the lost ones.
    let replace = |lost: Broker| Broker::start_with(lost.options().clone());
    let new: Vec<Broker> = brokers.into_iter().map(replace).collect();
    wait_until_live(&survivor, 3);
    let report = health(&survivor);
    assert!(
        report.contains("fewer replicas than their topic"),
        "{report}"
    );
    let command = plan["commands_for_replicas"][0].as_str().unwrap();
    run(&survivor, command.strip_prefix("headwater ").unwrap());
    wait_in_sync(&survivor, 3).await;
    assert_eq!(read_all(&new[0].client().await, "t").await.len(), 600);
    assert!(!health(&new[0]).contains("TIER_"));
}
