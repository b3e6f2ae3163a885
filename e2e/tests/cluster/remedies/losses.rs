//! A loss of records stays in the health report until an operator clears the finding about it.

use headwater_e2e::{Broker, change_boot_id, headwater};
use headwater_wait::observe;
use serde_json::Value;

use crate::fixture::{WAIT, health, json, remedies, restart};
use crate::no_loss::produce;

/// Simulates a power cut. Then waits until the health finding about lost records in the topic `t`
/// counts `losses` events, and returns that finding.
fn cut_power(broker: &mut Broker, losses: u64) -> Value {
    broker.kill();
    change_boot_id(broker);
    broker.restart();
    let listed = WAIT.until_blocking("the loss is recorded", || {
        observe(json(broker, "cluster clear-findings t --dry-run"), |it| {
            it["findings"][0]["event_count"] == losses
        })
    });
    listed["findings"][0].clone()
}

#[test]
fn a_loss_survives_restarts_and_is_cleared_only_once_it_was_seen() {
    let mut broker = Broker::start();
    broker.run("topic create t --partitions 1 --durability replicated");
    produce(&broker, "one", 10, "");
    let first = cut_power(&mut broker, 1);
    assert_eq!(first["start_offset"], 10);
    let last = first["end_offset"].as_u64().unwrap() - 1;

    restart(&mut broker);
    let report = broker.run("cluster health");
    assert!(report.starts_with("! needs attention\n"), "{report}");
    assert_eq!(report.matches("DATA_LOSS_POSSIBLE").count(), 1, "{report}");
    let offsets = format!("default/t/0 within offsets 10 to {last} (");
    assert!(report.contains(&offsets), "{report}");
    assert_eq!(json(&broker, "cluster health")["healthy"], true);

    let remedies = remedies(&broker);
    let outdated = remedies.printed("DATA_LOSS_POSSIBLE", "cluster clear-findings");
    cut_power(&mut broker, 2);
    outdated.run(0);
    let future = ["cluster", "clear-findings", "--revision=999999", "--yes"];
    assert!(!headwater(&broker.endpoint(), &future).status.success());
    let report = health(&broker);
    assert!(report.contains("2 losses from"), "{report}");

    remedies.apply("DATA_LOSS_POSSIBLE", "cluster clear-findings");
    restart(&mut broker);
    let report = broker.run("cluster health");
    assert!(!report.contains("DATA_LOSS_POSSIBLE"), "{report}");
}
