//! One partition loses records twice: while brokers of both versions run, and after the feature level
//! has risen. The other topics are under load, and lose nothing.

use std::path::PathBuf;

use super::{common_feature_level, feature_levels, finalize};
use crate::admin::fleet::Fleet;
use crate::admin::operation::Operation;
use crate::admin::records::Records;
use crate::gaps::{accept_loss, create_pair, read};
use crate::no_loss::{consume, produce, wait_for_isr};

/// The number of records in each step. They fit into one segment, so the records that the test
/// loses are never uploaded to the tier.
const COUNT: usize = 10;

pub(super) async fn upgrade(released: PathBuf) {
    let mut fleet = Fleet::start(true, Some(released)).await;
    let mut records = Records::create(&fleet).await;
    let released_level = common_feature_level(&fleet).await;
    Operation::Upgrade(1)
        .run_checked(&mut fleet, &mut records)
        .await;
    create_pair(fleet.broker(1), 1);
    produce(fleet.broker(1), "one", COUNT, "");

    // In the first loss, the elected broker 2 runs the new build. The former leader, broker 3,
    // still runs the released build when it returns.
    lose_records(&mut fleet, &mut records, "two").await;
    assert_eq!(feature_levels(&fleet).await, [released_level; 3]);
    let mut expected = [["one"; COUNT], ["two"; COUNT]].concat();
    assert_eq!(consume(fleet.broker(1)), expected);

    Operation::Upgrade(3)
        .run_checked(&mut fleet, &mut records)
        .await;
    finalize(&fleet, released_level).await;
    lose_records(&mut fleet, &mut records, "new").await;
    expected.extend(["new"; COUNT]);
    assert_eq!(consume(fleet.broker(1)), expected);
    // At the new feature level, the partition skips the offsets of lost records. So a reader whose
    // position is just after the lost records must still get all new records.
    let after_lost = format!("consume t --from {}", 3 * COUNT);
    assert_eq!(read(fleet.broker(1), &after_lost).len(), COUNT);
}

/// Writes records to broker 3 alone, and loses them by electing broker 2, which restarts with the
/// build under test. Then produces new records with `prefix`. Broker 3 is the leader before and
/// after this function.
async fn lose_records(fleet: &mut Fleet, records: &mut Records, prefix: &str) {
    move_leadership_back(fleet).await;
    let client = fleet.client().await;
    let lose = async |_: &mut Records| {
        fleet.broker(2).stop();
        wait_for_isr(fleet.broker(1), &[3]);
        produce(fleet.broker(1), "bad", COUNT, "");
        fleet.broker(3).kill();
        fleet.broker(2).upgrade();
        accept_loss(fleet.broker(1));
        produce(fleet.broker(1), prefix, COUNT, "");
        fleet.broker(3).restart();
        move_leadership_back(fleet).await;
    };
    records.under_load(&client, lose).await;
    records.verify(&client).await;
}

async fn move_leadership_back(fleet: &mut Fleet) {
    fleet.wait_until_settled(|_| true).await;
    fleet
        .broker(1)
        .run("cluster move t 0 --to 3,2 --yes --wait");
}
