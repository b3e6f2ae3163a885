//! The README's tour on three brokers. Every command goes to a broker that leads no partition.

use std::process::Command;

use headwater_e2e::{BrokerOptions, Program, Tool, free_port, require, sample_day, start_cluster};

/// Each command, with a substring of its output. grpcurl uses base64 for bytes: `bWlsaw==` is
/// `milk`.
const TOUR: [(&str, &str); 15] = [
    ("headwater topic create orders --partitions 3", "orders"),
    (
        r#"echo '{"key":"alice","value":{"item":"tea"}}' | headwater produce orders --format ndjson"#,
        "1 record",
    ),
    ("headwater consume orders -o json", "alice"),
    ("headwater tail flights --from -5 --max 1", "2013"),
    (
        "headwater consume flights --from @2013-01-01T12:00-05:00 --max 3",
        "2013",
    ),
    ("headwater consume orders -g billing --max 1", "tea"),
    ("headwater group describe billing", "orders"),
    ("headwater topic describe orders", "orders"),
    ("headwater cluster health", ""),
    (
        "grpcurl -plaintext $HEADWATER_ENDPOINT list",
        "ProducerService",
    ),
    (
        r#"grpcurl -plaintext -d '{"topic": "orders", "records": [{"key": "Ym9i", "value": "bWlsaw=="}]}' \
           $HEADWATER_ENDPOINT headwater.v1.ProducerService/Produce"#,
        "acks",
    ),
    (
        r#"grpcurl -plaintext -d '{"subscriptions": [{"topic": "orders"}], "until_latest": true}' \
           $HEADWATER_ENDPOINT headwater.v1.ConsumerService/Subscribe"#,
        "bWlsaw==",
    ),
    ("echo carol:honey | kcat -b $KAFKA -P -t orders -K:", ""),
    (
        r"kcat -b $KAFKA -C -t orders -o beginning -e -f '%k\n' | sort",
        "alice\nbob\ncarol\n",
    ),
    (
        "kcat -b $KAFKA -X auto.offset.reset=earliest -c 2 -G billing orders | sort",
        "honey\nmilk\n",
    ),
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs kcat and grpcurl"]
async fn a_broker_that_leads_nothing_serves_the_tour() {
    require(&[Tool::Kcat, Tool::Grpcurl]);
    let listeners = [(); 3].map(|()| format!("127.0.0.1:{}", free_port()));
    let (brokers, _secret) = start_cluster(listeners.iter().map(|listener| BrokerOptions {
        settings: vec![
            format!("listen.kafka={listener}"),
            "listen.kafka_brokers=one".to_owned(),
        ],
        ..BrokerOptions::default()
    }));
    let home = tempfile::tempdir().unwrap();
    let run = |line: &str| {
        let script = format!("headwater() {{ \"$CLI\" \"$@\"; }}; {line}");
        let output = Command::new("timeout")
            .args(["90", "bash", "-o", "pipefail", "-c", &script])
            .env("CLI", Program::Cli.path())
            .env("FLIGHTS", sample_day())
            .env("HEADWATER_ENDPOINT", brokers[2].endpoint())
            .env("KAFKA", &listeners[2])
            .env("XDG_CONFIG_HOME", home.path())
            .output()
            .unwrap();
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(output.status.success(), "{line}\n{printed}");
        printed
    };
    let admin = brokers[2].client().await.admin();
    let id = admin.cluster().await.unwrap().broker_id;
    run("headwater topic create flights --partitions 6");
    run(&format!("headwater broker drain {id} --yes --wait"));
    run(r#"headwater produce flights --file "$FLIGHTS""#);
    for (line, expected) in TOUR {
        let printed = run(line);
        assert!(printed.contains(expected), "{line}\n{printed}");
    }
    for topic in ["flights", "orders"] {
        let partitions = admin.list_partitions(topic).await.unwrap();
        assert!(partitions.iter().all(|it| it.leader != id), "{topic}");
    }
}
