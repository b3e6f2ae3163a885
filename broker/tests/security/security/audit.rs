//! The lines of the audit log.

use serde_json::Value;

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_dialled_broker_logs_logins_denials_and_changes_but_no_records() {
    let mut cluster = TestCluster::authenticated(3, &[]).await;
    cluster.create("t").await;
    cluster
        .change([
            set_password("alice", "password"),
            allow("alice", Action::All, Topic, "t"),
        ])
        .await;
    let (path, dialled) = (
        cluster.files.path("audit.log"),
        (cluster.leader("t").unwrap() + 1) % 3,
    );
    // A rotated file is created again.
    std::fs::remove_file(&path).unwrap();

    let (alice, channel) = (
        Login::Plain("alice", "password"),
        cluster.grpc(dialled).await,
    );
    Login::Plain("alice", "wrong").principal(&channel).await;
    let mut kafka = cluster.kafka(dialled, &alice).await;
    for topic in ["t", "other", "other"] {
        kafka.call(12, &kafka_produce(topic, "x")).await;
    }
    let partitions = [message!(DeleteRecordsPartition { before_offset: 1 })];
    let request = alice.request(message!(DeleteRecordsRequest {
        topic: "t",
        partitions
    }));
    assert_eq!(
        grpc_errors(
            TopicServiceClient::new(channel)
                .delete_records(request)
                .await
        ),
        ""
    );
    let change = v1::security_change::Change::DeletePrincipal(true);
    let changes = [message!(SecurityChange {
        principal: "alice",
        change
    })];
    let mut admin = SecurityServiceClient::new(cluster.brokers[dialled].channel.clone());
    admin
        .change_security(message!(ChangeSecurityRequest { changes }))
        .await
        .unwrap();

    let text = std::fs::read_to_string(&path).unwrap();
    let lines = text.lines().map(|line| {
        let line: Value = serde_json::from_str(line).unwrap();
        line["time"]
            .as_str()
            .unwrap()
            .parse::<jiff::Timestamp>()
            .unwrap();
        assert_eq!(line["address"], "127.0.0.1");
        let fields = ["audit", "principal", "protocol", "action", "resource"];
        let fields = fields.iter().filter_map(|it| line[it].as_str());
        format!("{}: {}", Vec::from_iter(fields).join(", "), line["allowed"])
    });
    let expected = [
        "login, alice, grpc, password: false",
        "login, alice, kafka, password: true",
        "request, alice, kafka, write, topic default/other: false",
        "login, alice, grpc, password: true",
        "request, alice, grpc, delete, topic default/t: true",
        "request, cert:admin, grpc, alter, the cluster: true",
        "change, cert:admin, grpc, delete alice: true",
    ];
    assert_eq!(lines.collect::<Vec<_>>(), expected);
    assert!(
        text.contains(r#""reason":"alice: allow all on topic t""#),
        "{text}"
    );
}

#[tokio::test]
async fn a_mirror_its_verification_and_the_rules_that_it_copies_are_audited() {
    let (mut source, sources) = mirror::start_source(&[]).await;
    source.create("t", 1).await;
    let principal = headwater_broker::runtime::auth::Principal::local();
    let changes = vec![allow("alice", Action::Read, Topic, "t")];
    source
        .broker
        .facade()
        .change_security(&principal, changes)
        .await
        .unwrap();
    let cluster = TestCluster::authenticated(1, &[sources.setting()]).await;
    let config = v1::MirrorConfig {
        copy_acls: true,
        ..mirror::everything()
    };
    cluster.brokers[0].create_mirror(config).await.unwrap();
    cluster.brokers[0]
        .await_state(v1::MirrorState::Mirroring)
        .await;
    let request = message!(VerifyMirrorRequest {
        name: mirror::NAME,
        topic: "t"
    });
    cluster.brokers[0]
        .mirrors()
        .verify_mirror(request)
        .await
        .unwrap();
    for words in [
        ["cert:admin", "CreateMirror old"],
        ["cert:admin", "VerifyMirror old topic=t partition=0"],
        ["alice", "mirror:old"],
    ] {
        WAIT.until("the change is audited", async || {
            let text = std::fs::read_to_string(cluster.files.path("audit.log")).unwrap();
            observe(text, |text| {
                text.lines()
                    .any(|line| words.iter().all(|it| line.contains(it)))
            })
        })
        .await;
    }
}
