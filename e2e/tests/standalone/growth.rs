//! Under load, the quickstart's broker, with records in its tier, becomes the first broker of a
//! three-broker cluster.

use std::time::Duration;

use headwater_e2e::kubernetes::{expect_intact, produce};
use headwater_e2e::{
    Broker, BrokerOptions, Load, free_port, headwater, headwater_with_home, read_all,
};
use headwater_wait::Wait;

const PARTITIONS: u32 = 2;
const WAIT: Wait = Wait::seconds(180).every_ms(100);

fn run(broker: &Broker, command: &str) {
    let output = headwater(&broker.endpoint(), &command.split(' ').collect::<Vec<_>>());
    assert!(output.status.success(), "{command}: {output:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn the_quickstart_grows_to_three_replicas_and_its_records_outlive_its_broker() {
    let directory = tempfile::tempdir().unwrap();
    let [data, tier, secret] = ["data", "tier", "secret"].map(|name| directory.path().join(name));
    let quickstart = [
        "quickstart",
        "--once",
        "--listen",
        "127.0.0.1:0",
        "--dir",
        data.to_str().unwrap(),
    ];
    assert!(
        headwater_with_home(directory.path(), &quickstart)
            .status
            .success()
    );
    let mut single = Broker::start_with(BrokerOptions {
        data_dir: Some(data.clone()),
        settings: [
            "tier.url=fs:",
            "tier.commit_interval=250ms",
            "topics.segment_bytes=64KiB",
            "topics.message_bytes_max=64KiB",
        ]
        .map(str::to_owned)
        .into(),
        ..BrokerOptions::default()
    });
    run(&single, "topic create tiered --partitions 2");
    let client = single.client().await;
    let mut history = produce(&client, "tiered", PARTITIONS, 20_000).await;
    WAIT.until("local copies are deleted", async || {
        let status = client.admin().tier_status(&["tiered"]).await.unwrap();
        status
            .partitions
            .iter()
            .all(|partition| partition.local_start_offset > 0)
    })
    .await;
    assert!(single.stop().success());

    // One restart configures the broker with the cluster secret and with a tier that all brokers
    // can reach.
    std::fs::rename(data.join("tier"), &tier).unwrap();
    std::fs::write(&secret, "5e".repeat(32)).unwrap();
    let internal = [(); 3].map(|()| format!("127.0.0.1:{}", free_port()));
    let start = |number: usize| {
        Broker::start_with(BrokerOptions {
            data_dir: (number == 0).then(|| data.clone()),
            join: (number > 0).then(|| internal[0].clone()),
            settings: vec![
                format!("node_name=broker-{number}"),
                format!("listen.internal={}", internal[number]),
                format!("internal.secret_file={}", secret.display()),
                format!("tier.url=fs://{}", tier.display()),
            ],
            ..BrokerOptions::default()
        })
    };
    let mut first = start(0);
    let load = Load::start_throttled(
        &first.client().await,
        "tiered",
        PARTITIONS,
        2,
        Duration::from_millis(1),
    );
    let others = [start(1), start(2)];
    let client = others[0].client().await;
    for topic in ["flights", "tiered"] {
        run(
            &first,
            &format!("topic edit {topic} --replication-factor 3"),
        );
        WAIT.until("three replicas are in sync", async || {
            let partitions = client.admin().list_partitions(topic).await.unwrap();
            partitions
                .iter()
                .all(|partition| partition.in_sync_replicas.len() == 3)
        })
        .await;
    }
    history.merge(load.finish().await);
    assert!(history.acked_count() > 20_000 && history.unknown_count() == 0);

    first.kill();
    WAIT.until("the others lead", async || {
        let brokers = client.admin().brokers().await;
        brokers.is_ok_and(|brokers| brokers[0].leaders == 0)
    })
    .await;
    expect_intact(&client, "tiered", &history).await;
    assert_eq!(read_all(&client, "flights").await.len(), 842);
}
