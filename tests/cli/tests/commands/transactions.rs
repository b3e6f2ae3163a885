//! The SDK's transactions against a real broker, and `headwater transaction`.

use headwater_client::{
    Client, ClientConfig, CommitOutcome, Position, ProducerRecord, TransactionConfig,
    TransactionalProducer,
};
use headwater_test_support::cli::Broker;

async fn start(broker: &Broker) -> (Client, TransactionalProducer) {
    let client = Client::connect(ClientConfig::new(&broker.endpoint))
        .await
        .unwrap();
    let producer = client
        .transactional_producer(TransactionConfig::new("till"))
        .await
        .unwrap();
    (client, producer)
}

fn order(value: &'static str) -> ProducerRecord {
    ProducerRecord::new("orders", value).partition(0)
}

fn values(broker: &Broker, topic: &str) -> String {
    broker
        .run(&["consume", topic, "-o", "template={value}"])
        .exits(0)
        .stdout
}

fn abort_reason(outcome: CommitOutcome) -> String {
    match outcome {
        CommitOutcome::Aborted(error) => error.reason().to_owned(),
        other => panic!("{other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_complete_transaction_commits() {
    let broker = Broker::start();
    broker.run(&["topic", "create", "orders"]).exits(0);
    let (client, mut producer) = start(&broker).await;
    producer
        .begin()
        .await
        .unwrap()
        .commit()
        .await
        .into_result()
        .unwrap();

    // More than one batch, so that some records are stored before the commit.
    let large = || ProducerRecord::new("orders", vec![b'x'; 400 << 10]).partition(0);
    let mut dropped = producer.begin().await.unwrap();
    for _ in 0..3 {
        dropped.send(large()).await.unwrap();
    }
    drop(dropped);

    let mut failed = producer.begin().await.unwrap();
    failed.send(order("failed")).await.unwrap();
    assert!(
        failed
            .send(ProducerRecord::new("missing", ""))
            .await
            .is_err()
    );
    assert!(matches!(failed.commit().await, CommitOutcome::Aborted(_)));

    let mut stopped = producer.begin().await.unwrap();
    for _ in 0..3 {
        stopped.send(large()).await.unwrap();
    }
    let listed = broker.run(&["transaction", "list"]).exits(0).stdout;
    assert!(
        listed.contains("default/till") && listed.contains("open"),
        "{listed}"
    );
    let described = broker
        .run(&["transaction", "describe", "till"])
        .exits(0)
        .stdout;
    assert!(described.contains("default/orders: 0"), "{described}");
    assert_eq!(values(&broker, "orders"), "");
    broker
        .run(&["transaction", "abort", "till", "--yes"])
        .exits(0);
    assert!(matches!(stopped.commit().await, CommitOutcome::Aborted(_)));
    broker
        .run(&["transaction", "describe", "other"])
        .stderr_contains("no such transactional id");

    let mut committed = producer.begin().await.unwrap();
    committed.send(order("committed")).await.unwrap();
    committed.commit().await.into_result().unwrap();

    let mut zombie = producer.begin().await.unwrap();
    zombie.send(order("zombie")).await.unwrap();
    start(&broker).await;
    assert_eq!(abort_reason(zombie.commit().await), "FENCED");
    assert_eq!(producer.begin().await.unwrap_err().reason(), "FENCED");
    assert_eq!(values(&broker, "orders"), "committed\n");

    let all = Client::connect(client.config().clone().read_uncommitted(true))
        .await
        .unwrap();
    let mut consumer = all
        .consumer()
        .topic("orders", Position::Earliest)
        .build()
        .await
        .unwrap();
    assert_eq!(
        consumer.next_batch().await.unwrap().unwrap().records[0].value,
        large().value
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_continues_after_the_last_committed_transaction() {
    let broker = Broker::start();
    for topic in ["orders", "invoices"] {
        broker
            .run(&["topic", "create", topic, "--partitions", "1"])
            .exits(0);
    }
    let (client, mut producer) = start(&broker).await;
    for (input, is_committed) in [("1\n", true), ("2\n", false), ("", true), ("3\n", true)] {
        if !input.is_empty() {
            broker
                .run_with_input(&["produce", "orders"], input.as_bytes())
                .exits(0);
        }
        let group = client
            .group("invoicing")
            .topic("orders")
            .start(Position::Earliest);
        let mut consumer = group.auto_commit(None).build().await.unwrap();
        let batch = consumer.next_batch().await.unwrap();
        let mut transaction = producer.begin().await.unwrap();
        for record in &batch.records {
            let invoice = ProducerRecord::new("invoices", record.value.clone().unwrap());
            transaction.send(invoice).await.unwrap();
        }
        transaction.consumed(&consumer, &batch).unwrap();
        if is_committed {
            transaction.commit().await.into_result().unwrap();
            consumer.close().await.unwrap();
        } else {
            consumer.close().await.unwrap();
            assert_eq!(abort_reason(transaction.commit().await), "NOT_ASSIGNED");
        }
    }
    assert_eq!(values(&broker, "invoices"), "1\n2\n3\n");
}
