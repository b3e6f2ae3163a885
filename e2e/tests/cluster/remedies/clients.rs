//! Remedies for findings that clients cause.

use std::io::Write as _;
use std::net::TcpStream;
use std::time::Duration;

use headwater_client::{CommitOutcome, ProducerRecord, TransactionConfig};
use headwater_e2e::{AuthenticatedCluster, free_port, headwater};

use super::start_single;
use crate::fixture::{remedies, start};

#[test]
fn a_missing_topic_is_created() {
    let kafka = format!("127.0.0.1:{}", free_port());
    let broker = start_single(&[&format!("listen.kafka={kafka}")]);
    // Metadata, version 4: length, key, version, correlation id, client id, one topic, auto-create.
    let request = b"\0\0\0\x17\0\x03\0\x04\0\0\0\x01\0\0\0\0\0\x01\0\x06orders\x01";
    let mut connection = TcpStream::connect(kafka).unwrap();
    connection.write_all(request).unwrap();
    remedies(&broker).apply("TOPIC_MISSING", "topic create");
    broker.run("topic describe orders");
}

#[test]
fn optional_logins_become_required() {
    let kafka = format!("listen.kafka=0.0.0.0:{}", free_port());
    let (brokers, files) = start(1, &[&kafka, "tls.terminated_elsewhere=true"]);
    let [secret, password] =
        ["secret", "password"].map(|name| files.path().join(name).display().to_string());
    std::fs::write(&password, "a long enough password for a test").unwrap();
    let create = format!(
        "user create admin --role admin --all --new-password-file {password} --secret-file {secret}"
    );
    let internal = brokers[0].setting("listen.internal");
    let created = headwater(internal, &Vec::from_iter(create.split(' ')));
    assert!(created.status.success(), "{created:?}");
    remedies(&brokers[0])
        .with_flags(&format!("--user admin --password-file {password}"))
        .apply("OPEN_TO_ALL", "security login");
    let anonymous = headwater(&brokers[0].endpoint(), &["topic", "list"]);
    assert!(!anonymous.status.success(), "{anonymous:?}");
}

#[test]
fn logins_that_were_made_optional_become_required_again() {
    let cluster = AuthenticatedCluster::start([Vec::new()]);
    cluster.create_user(
        "admin",
        "a long enough password for a test",
        "--role admin --all",
    );
    cluster.administer("security login optional --yes");
    let ca = cluster.path("tls/ca.crt");
    let password = cluster.path("admin.password");
    remedies(&cluster.brokers[0])
        .with_flags(&format!(
            "--ca-file {ca} --user admin --password-file {password}"
        ))
        .apply("LOGIN_REOPENED", "security login");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a broker process, and a third of a transaction's timeout"]
async fn the_transaction_that_blocks_readers_is_aborted() {
    let broker = start_single(&["transactions.timeout_max=45s"]);
    broker.run("topic create t --partitions 1");
    let config = TransactionConfig::new("shop/till").timeout(Duration::from_secs(45));
    let client = broker.client().await;
    let mut producer = client.transactional_producer(config).await.unwrap();
    let mut transaction = producer.begin().await.unwrap();
    // Send more than fits into one batch, so that some records are stored while the transaction is
    // still open.
    for _ in 0..3 {
        let record = ProducerRecord::new("t", vec![b'x'; 400 << 10]);
        transaction.send(record).await.unwrap();
    }
    let remedies = remedies(&broker);
    let abort = remedies.printed("STABLE_OFFSET_STALLED", "transaction abort");
    abort.run(0);
    assert!(matches!(
        transaction.commit().await,
        CommitOutcome::Aborted(_)
    ));
    abort.wait_until_cleared();
}

mod long {
    use std::time::Duration;

    use headwater_client::Position;
    use headwater_e2e::Broker;
    use headwater_wait::Wait;

    use crate::fixture::remedies;
    use crate::no_loss::produce;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs a broker process, and three windows of group findings of five minutes each"]
    async fn the_member_of_a_stuck_group_is_named() {
        let broker = Broker::start();
        broker.run("topic create t --partitions 1");
        produce(&broker, "one", 1, "");
        let group = broker
            .client()
            .await
            .group("it's $stuck; really")
            .topic("t");
        let group = group
            .start(Position::Earliest)
            .processing_max(Duration::from_secs(3_600));
        let hung = group.clone().build().await.unwrap();
        let remedies = remedies(&broker).with_wait(Wait::seconds(700).every_ms(5_000));
        let describe = remedies.printed("GROUP_STUCK", "group describe");
        assert!(describe.run(0).contains(&hung.member_id()));
        hung.abort().await.unwrap();
        let mut restarted = group.build().await.unwrap();
        restarted.next_batch().await.unwrap();
        restarted.commit().await.unwrap();
        describe.wait_until_cleared();
    }
}
