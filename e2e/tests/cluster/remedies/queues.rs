//! Remedies for the findings about queues.

use super::start_single;
use crate::fixture::remedies;
use crate::no_loss::produce;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a broker process, and two samples of the groups, 15 seconds apart"]
async fn each_finding_about_a_queue_clears() {
    let broker = start_single(&[]);
    broker.run("topic create t --partitions 1");
    produce(&broker, "one", 101, "");
    broker.run("queue create failing --topic t --max-unfinished 100");
    broker.run("queue create idle --topic t");
    broker.run("topic delete failing.dlq --yes");
    broker.run("topic create gone");
    broker.run("queue create orphan --topic gone");
    broker.run("topic delete gone --yes");
    let client = broker.client().await;
    let mut worker = client.worker("failing").build().await.unwrap();
    for _ in 0..100 {
        worker.next().await.unwrap().reject("broken").await.unwrap();
    }
    worker.close().await.unwrap();
    broker.run("topic delete-records t --before 1 --yes");

    let remedies = remedies(&broker);
    let printed = [
        remedies.printed("QUEUE_FULL", "queue edit"),
        remedies.printed("DEAD_LETTERS_BLOCKED", "queue edit"),
        remedies.printed("QUEUE_RECORDS_REMOVED", "queue describe"),
        remedies.printed("QUEUE_HAS_NO_TOPIC", "queue describe"),
    ];
    for commands in &printed {
        commands.run(0);
    }
    broker.run("queue edit orphan --topic t");
    broker.run("group reset idle --to begin --yes");
    for commands in printed {
        commands.wait_until_cleared();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a broker process, and two samples of the groups, 15 seconds apart"]
async fn a_higher_limit_lets_other_keys_pass_a_blocking_key() {
    let broker = start_single(&[]);
    broker.run("topic create t --partitions 1");
    produce(&broker, "hot", 150, "--key hot");
    produce(&broker, "end", 1, "--key other");
    broker.run("queue create ordered --topic t --order key --max-unfinished 100");
    // The worker's prefetch makes the queue read the records behind the held one.
    let client = broker.client().await;
    let mut worker = client.worker("ordered").build().await.unwrap();
    let held = worker.next().await.unwrap();

    let remedies = remedies(&broker);
    let remedy = remedies.printed("QUEUE_BLOCKED_BY_KEY", "queue edit");
    let report = broker.run("cluster health");
    assert!(report.contains(" behind offset 0\n"), "{report}");
    remedy.apply();
    assert_eq!(worker.next().await.unwrap().record().offset, 150);
    held.accept().await.unwrap();
}
