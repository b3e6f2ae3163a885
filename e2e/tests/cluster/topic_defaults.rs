//! Topic defaults change only when every broker is configured with the new values.

use headwater_e2e::Broker;
use headwater_wait::observe;

use crate::fixture::{WAIT, health, restart, run, start, wait_until_live};

const DIFFER: &str = "TOPIC_DEFAULTS_DIFFER";

fn has_unlimited_retention(broker: &Broker) -> bool {
    let topic = run(broker, "topic describe t");
    topic
        .lines()
        .find(|line| line.contains("retention"))
        .expect(&topic)
        .contains("forever")
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn topic_defaults_change_only_when_all_brokers_agree() {
    let (mut brokers, _secret) = start(3, &["topics.retention_time=forever"]);
    run(&brokers[0], "topic create t --partitions 1");
    assert!(has_unlimited_retention(&brokers[0]));

    for index in [2, 1] {
        brokers[index].set("topics.retention_time=3d");
        restart(&mut brokers[index]);
        wait_until_live(&brokers[index], 3);
        assert!(has_unlimited_retention(&brokers[index]));
        assert!(health(&brokers[index]).contains(DIFFER));
    }

    brokers[0].set("topics.retention_time=3d");
    restart(&mut brokers[0]);
    for broker in &brokers {
        WAIT.until_blocking("the new default applies", || {
            !has_unlimited_retention(broker)
        });
        WAIT.until_blocking("the finding is cleared", || {
            observe(health(broker), |health| !health.contains(DIFFER))
        });
    }
}
