//! Balancing of replicas and leaders.

use std::time::Duration;

use headwater_proto::v1;

use super::{Admin, required};
use crate::error::Error;
use crate::types::Plan;

/// The result of [`Admin::rebalance`].
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Rebalance {
    /// The reassignments and leader changes.
    pub plan: Plan,
    /// `None` below feature level 14, where the plan only balances counts.
    pub cost: Option<PlanCost>,
}

/// The work that a plan causes, based on the current sizes and traffic of the partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PlanCost {
    /// The bytes that the new replicas must copy.
    pub bytes_to_copy: u64,
    /// The time that the busiest sender needs at its `replication.move_bytes_per_second`. A slower
    /// disk or network takes longer.
    pub estimated_time: Duration,
    /// The live brokers, ordered by id.
    pub brokers: Vec<BrokerLoadChange>,
}

/// The load of a broker before and after a plan.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BrokerLoadChange {
    /// The broker id.
    pub broker_id: i32,
    /// The size of its replicas plus the free space that they may use.
    pub capacity_bytes: u64,
    /// The size of its replicas, without the segments that are only in the tier.
    pub disk_bytes_before: u64,
    /// That size once all moves are complete.
    pub disk_bytes_after: u64,
    /// The bytes per second that clients write to and read from the partitions that it leads.
    pub leader_bytes_per_second_before: u64,
    /// That traffic once all moves are complete.
    pub leader_bytes_per_second_after: u64,
}

impl Admin {
    /// Balances replicas by disk use and leaders by traffic.
    ///
    /// Returns the planned moves, which continue in the background, and their cost. With
    /// `validate_only`, nothing is changed.
    pub async fn rebalance(&self, validate_only: bool) -> Result<Rebalance, Error> {
        let request = v1::RebalancePartitionsRequest { validate_only };
        let request = self.transport().unary_request(request);
        let mut service = self.transport().cluster_service();
        let response = self.unwrap_response(service.rebalance_partitions(request).await)?;
        Ok(Rebalance {
            plan: required(response.plan, "RebalancePartitionsResponse.plan")?,
            cost: response.cost.map(cost_from_wire),
        })
    }

    /// Like [`Admin::rebalance`], but returns only the moves.
    pub async fn rebalance_partitions(&self, validate_only: bool) -> Result<Plan, Error> {
        Ok(self.rebalance(validate_only).await?.plan)
    }
}

fn cost_from_wire(cost: v1::PlanCost) -> PlanCost {
    let unsigned = |value: i64| u64::try_from(value).unwrap_or(0);
    let broker = |it: v1::BrokerLoadChange| BrokerLoadChange {
        broker_id: it.broker_id,
        capacity_bytes: unsigned(it.capacity_bytes),
        disk_bytes_before: unsigned(it.disk_bytes_before),
        disk_bytes_after: unsigned(it.disk_bytes_after),
        leader_bytes_per_second_before: unsigned(it.leader_bytes_per_second_before),
        leader_bytes_per_second_after: unsigned(it.leader_bytes_per_second_after),
    };
    PlanCost {
        bytes_to_copy: unsigned(cost.bytes_to_copy),
        estimated_time: Duration::from_millis(unsigned(cost.estimated_ms)),
        brokers: cost.brokers.into_iter().map(broker).collect(),
    }
}
