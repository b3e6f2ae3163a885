//! Plans a rebalance from the brokers' loads, and estimates its cost.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::Image;
use headwater_core::placement::{
    BrokerCost, Cost, Loads, Plan, PlannedOperation, rebalance_by_load,
};
use headwater_log::PartitionKey;
use tokio::time::{Instant, sleep};

use super::{Broker, blocking};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{LOAD_RETRY_INTERVAL, LOAD_WAIT};

/// The work that a rebalance causes, and its effect on each live broker.
pub struct RebalanceCost {
    pub bytes_to_copy: u64,
    /// The time that the copies take at the brokers' rate limits.
    pub estimated_ms: u64,
    pub brokers: Vec<BrokerCost>,
}

impl Broker {
    /// Also returns the image that the plan is based on.
    #[boxed]
    pub(super) async fn plan_rebalance(
        &self,
    ) -> Result<(PlannedOperation, RebalanceCost, Arc<Image>), BrokerError> {
        let deadline = Instant::now() + LOAD_WAIT;
        let (image, loads, move_rates) = loop {
            let cluster = self.collect_load().await;
            let image = self.image();
            let now = self.now();
            let reports = cluster.reports;
            let snapshot = image.clone();
            match blocking(move || Loads::new(&snapshot, &reports, now)).await {
                Ok(loads) => break (image, loads, cluster.move_rates),
                Err(_) if Instant::now() < deadline => sleep(LOAD_RETRY_INTERVAL).await,
                Err(unknown) => {
                    let cause = cluster.errors.get(&unknown.broker);
                    let cause = cause.map(|it| format!(" ({it})")).unwrap_or_default();
                    return Err(BrokerError::LoadUnknown(format!("{unknown}{cause}")));
                }
            }
        };
        let policy = self.balance_policy(&image);
        blocking(move || {
            let planned = rebalance_by_load(&image, &loads, &policy)?;
            let cost = Cost::of(&planned.plan, &image, &loads);
            let size_of = |key| loads.size_bytes(key).unwrap_or(0);
            let cost = RebalanceCost {
                bytes_to_copy: cost.bytes_to_copy,
                estimated_ms: estimate_ms(&planned.plan, size_of, &move_rates),
                brokers: cost.brokers,
            };
            Ok((planned, cost, image))
        })
        .await
    }
}

/// New replicas copy from their partition's leader, and each leader has its own rate limit. So the
/// leader that needs longest determines the time.
fn estimate_ms(
    plan: &Plan,
    size_of: impl Fn(PartitionKey) -> u64,
    move_rates: &BTreeMap<BrokerId, u64>,
) -> u64 {
    let mut sent_bytes = BTreeMap::<BrokerId, u64>::new();
    for planned in &plan.moves {
        let before = &planned.before;
        let after = &planned.after;
        let added = after.replicas.iter();
        let copies = added.filter(|id| !before.replicas.contains(id)).count() as u64;
        if let Some(leader) = before.leader {
            *sent_bytes.entry(leader).or_default() += copies * size_of(planned.partition);
        }
    }
    let times = sent_bytes.into_iter().filter_map(|(leader, bytes)| {
        let rate = *move_rates.get(&leader)?;
        bytes.saturating_mul(1_000).checked_div(rate)
    });
    times.max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use headwater_core::placement::{Placement, PlannedMove};

    use super::*;

    fn planned(before: [u32; 2], after: [u32; 2]) -> PlannedMove {
        let placement = |ids: [u32; 2]| Placement {
            replicas: ids.map(BrokerId).to_vec(),
            leader: Some(BrokerId(ids[0])),
        };
        PlannedMove {
            partition: PartitionKey {
                topic: uuid::Uuid::nil(),
                index: 0,
            },
            before: placement(before),
            after: placement(after),
        }
    }

    #[test]
    fn the_slowest_sender_determines_the_time() {
        let moves = vec![
            planned([1, 2], [3, 4]),
            planned([1, 2], [1, 3]),
            planned([1, 2], [2, 1]),
            planned([2, 1], [2, 3]),
        ];
        let plan = Plan { moves };
        let estimate = |rate_of_two| {
            let rates = BTreeMap::from([(BrokerId(1), 100), (BrokerId(2), rate_of_two)]);
            estimate_ms(&plan, |_| 1_000, &rates)
        };
        assert_eq!(estimate(100), 30_000, "broker 1 sends three copies");
        assert_eq!(estimate(10), 100_000, "broker 2 sends one");
    }
}
