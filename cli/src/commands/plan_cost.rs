//! The cost of a rebalance, and its effect on each broker.

use std::time::Duration;

use headwater_client::{BrokerLoadChange, PlanCost};
use serde::Serialize;

use super::operation::format_change;
use crate::output::columns;
use crate::units::{format_bytes, format_duration};

#[derive(Serialize)]
pub(super) struct CostView {
    bytes_to_copy: u64,
    estimated_ms: u64,
    brokers: Vec<LoadView>,
}

#[derive(Serialize)]
struct LoadView {
    broker_id: i32,
    capacity_bytes: u64,
    disk_bytes_before: u64,
    disk_bytes_after: u64,
    leader_bytes_per_second_before: u64,
    leader_bytes_per_second_after: u64,
}

impl From<PlanCost> for CostView {
    fn from(cost: PlanCost) -> CostView {
        let view = |it: BrokerLoadChange| LoadView {
            broker_id: it.broker_id,
            capacity_bytes: it.capacity_bytes,
            disk_bytes_before: it.disk_bytes_before,
            disk_bytes_after: it.disk_bytes_after,
            leader_bytes_per_second_before: it.leader_bytes_per_second_before,
            leader_bytes_per_second_after: it.leader_bytes_per_second_after,
        };
        CostView {
            bytes_to_copy: cost.bytes_to_copy,
            estimated_ms: cost.estimated_time.as_millis() as u64,
            brokers: cost.brokers.into_iter().map(view).collect(),
        }
    }
}

impl CostView {
    pub(super) fn table(&self) -> String {
        let header = ["broker", "on disk", "use", "traffic as leader"];
        let brokers = columns(&header, &[0], self.brokers.iter().map(LoadView::row));
        if self.bytes_to_copy == 0 {
            return brokers;
        }
        let time = Duration::from_secs(self.estimated_ms.div_ceil(1_000));
        format!(
            "{brokers}\n\n{} to copy, in about {} at the limit of replication.move_bytes_per_second",
            format_bytes(self.bytes_to_copy),
            format_duration(time),
        )
    }
}

impl LoadView {
    fn row(&self) -> Vec<String> {
        let percent = |bytes: u64| {
            let share = bytes as f64 / self.capacity_bytes.max(1) as f64;
            format!("{:.0}%", share * 100.0)
        };
        let rate = |bytes| format!("{}/s", format_bytes(bytes));
        let before = self.disk_bytes_before;
        let after = self.disk_bytes_after;
        vec![
            self.broker_id.to_string(),
            format_change(format_bytes(before), format_bytes(after)),
            format_change(percent(before), percent(after)),
            format_change(
                rate(self.leader_bytes_per_second_before),
                rate(self.leader_bytes_per_second_after),
            ),
        ]
    }
}
