//! Random admin operations on idle and on busy partitions lose no acknowledged record.
//!
//! `HEADWATER_OPERATIONS` sets the number of operations, and `HEADWATER_SEED` their order and arguments.

pub(crate) mod fleet;
pub(crate) mod operation;
mod planner;
pub(crate) mod records;

use headwater_e2e::seed;

use self::fleet::Fleet;
use self::planner::{DECK, Planner};
use self::records::Records;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs several broker processes under load, and is slow"]
async fn random_operations_lose_no_record() {
    run(false).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs several broker processes under load, and is slow"]
async fn random_operations_lose_no_record_with_a_tier() {
    run(true).await;
}

async fn run(has_tier: bool) {
    let operations = std::env::var("HEADWATER_OPERATIONS").map_or(DECK.len(), |text| {
        text.parse().expect("HEADWATER_OPERATIONS is a number")
    });
    let mut planner = Planner::new(seed());
    let mut fleet = Fleet::start(has_tier, None).await;
    let mut records = Records::create(&fleet).await;
    for _ in 0..operations {
        planner.draw_goal();
        while let Some(operation) =
            planner.next_operation(&fleet.wait_until_settled(|_| true).await)
        {
            operation.run_checked(&mut fleet, &mut records).await;
        }
    }
}
