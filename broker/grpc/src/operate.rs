//! Converts administrative operations on brokers between wire messages and domain types.

use headwater_broker_service::facade::RebalanceCost;
use headwater_broker_service::runtime::auth::Principal;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{Broker, COMPACTION_LEVEL, FEATURE_LEVEL, Image, ReplicaMove};
use headwater_core::placement::{
    BrokerCost, LastCopies, Operation, Plan, PlannedMove, default_replacement,
};
use headwater_proto::v1;
use tonic::Request;

use super::{Service, convert};

impl Service {
    /// Starts an operation on one broker.
    pub(super) async fn operate_on(
        &self,
        principal: &Principal,
        operation: fn(BrokerId) -> Operation,
        broker_id: i32,
        validate_only: bool,
    ) -> Result<Option<v1::Plan>, BrokerError> {
        let operation = operation(parse_broker_id("broker_id", broker_id)?);
        self.operate(principal, operation, validate_only).await
    }

    pub(super) async fn operate(
        &self,
        principal: &Principal,
        operation: Operation,
        validate_only: bool,
    ) -> Result<Option<v1::Plan>, BrokerError> {
        let planned = self
            .broker
            .start_operation(principal, operation, validate_only);
        let plan = planned.await?.plan;
        Ok(Some(plan_to_wire(&plan, &self.broker.image())))
    }

    pub(super) async fn rebalance(
        &self,
        principal: &Principal,
        validate_only: bool,
    ) -> Result<v1::RebalancePartitionsResponse, BrokerError> {
        let started = self
            .broker
            .start_operation(principal, Operation::Rebalance, validate_only)
            .await?;
        Ok(v1::RebalancePartitionsResponse {
            plan: Some(plan_to_wire(&started.plan, &self.broker.image())),
            cost: started.cost.as_ref().map(cost_to_wire),
        })
    }

    pub(super) async fn replace(
        &self,
        request: Request<v1::ReplaceBrokerRequest>,
    ) -> Result<v1::ReplaceBrokerResponse, BrokerError> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let old = parse_broker_id("broker_id", request.broker_id)?;
        let new = match request.replacement_id {
            0 => default_replacement(&self.broker.image(), old),
            id => Some(parse_broker_id("replacement_id", id)?),
        };
        let operation = Operation::Replace {
            old,
            new,
            last_copies: if request.accept_loss {
                LastCopies::Abandon
            } else {
                LastCopies::Reject
            },
        };
        let plan = self.operate(&principal, operation, request.validate_only);
        Ok(v1::ReplaceBrokerResponse {
            plan: plan.await?,
            replacement_id: new.map_or(0, |new| new.0 as i32),
        })
    }

    pub(super) async fn start_partition_move(
        &self,
        request: Request<v1::MovePartitionRequest>,
    ) -> Result<v1::MovePartitionResponse, BrokerError> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let replicas = request
            .replicas
            .iter()
            .map(|id| parse_broker_id("replicas", *id));
        let operation = Operation::Move(ReplicaMove {
            partition: self.broker.administered_partition(
                &principal,
                &request.topic,
                request.partition,
            )?,
            replicas: replicas.collect::<Result<_, _>>()?,
        });
        let plan = self.operate(&principal, operation, request.validate_only);
        Ok(v1::MovePartitionResponse { plan: plan.await? })
    }

    pub(super) async fn elect(
        &self,
        request: Request<v1::ElectLeaderRequest>,
    ) -> Result<v1::ElectLeaderResponse, BrokerError> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        if !request.accept_loss {
            let message = "records missing on this replica will be lost; set this field to confirm";
            return Err(BrokerError::invalid("accept_loss", message));
        }
        let operation = Operation::ElectUncleanLeader {
            partition: self.broker.administered_partition(
                &principal,
                &request.topic,
                request.partition,
            )?,
            broker: parse_broker_id("broker_id", request.broker_id)?,
        };
        let plan = self.operate(&principal, operation, request.validate_only);
        Ok(v1::ElectLeaderResponse { plan: plan.await? })
    }

    pub(super) async fn upgrade(
        &self,
        request: Request<v1::UpgradeClusterRequest>,
    ) -> Result<v1::UpgradeClusterResponse, BrokerError> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let level = match u32::try_from(request.feature_level) {
            Ok(0) => FEATURE_LEVEL,
            Ok(level) => level,
            Err(_) => {
                let message = format!(
                    "{} is negative; 0 is the highest level",
                    request.feature_level
                );
                return Err(BrokerError::invalid("feature_level", message));
            }
        };
        let before = self
            .broker
            .upgrade_cluster(&principal, level, request.validate_only)
            .await?;
        let plan = Some(upgrade_plan(&before, level));
        Ok(v1::UpgradeClusterResponse { plan })
    }
}

/// Parses a broker id in a request field.
pub(super) fn parse_broker_id(field: &str, id: i32) -> Result<BrokerId, BrokerError> {
    match u32::try_from(id) {
        Ok(id) if id > 0 => Ok(BrokerId(id)),
        _ => Err(BrokerError::invalid(
            field,
            format!("{id} is not a broker id"),
        )),
    }
}

fn upgrade_plan(image: &Image, level: u32) -> v1::UpgradePlan {
    let outdated = image.brokers().filter(|it| it.feature_level_max < level);
    let to_wire = |broker: &Broker| v1::OutdatedBroker {
        broker_id: broker.id.0 as i32,
        node_name: broker.node_name.clone(),
        version: broker.version.clone(),
        feature_level_max: broker.feature_level_max as i32,
    };
    let compacted = image
        .topics_awaiting_compaction()
        .filter(|_| level >= COMPACTION_LEVEL);
    v1::UpgradePlan {
        current_level: image.feature_level() as i32,
        target_level: level.max(image.feature_level()) as i32,
        outdated_brokers: outdated.map(to_wire).collect(),
        compacted_topics: compacted.map(|topic| topic.name.to_string()).collect(),
    }
}

fn cost_to_wire(cost: &RebalanceCost) -> v1::PlanCost {
    let broker_to_wire = |it: &BrokerCost| v1::BrokerLoadChange {
        broker_id: it.broker.0 as i32,
        capacity_bytes: it.capacity_bytes as i64,
        disk_bytes_before: it.before.disk_bytes as i64,
        disk_bytes_after: it.after.disk_bytes as i64,
        leader_bytes_per_second_before: it.before.leader_bytes_per_second as i64,
        leader_bytes_per_second_after: it.after.leader_bytes_per_second as i64,
    };
    v1::PlanCost {
        bytes_to_copy: cost.bytes_to_copy as i64,
        estimated_ms: cost.estimated_ms as i64,
        brokers: cost.brokers.iter().map(broker_to_wire).collect(),
    }
}

fn plan_to_wire(plan: &Plan, image: &Image) -> v1::Plan {
    let leader = |leader: Option<BrokerId>| leader.map_or(-1, |leader| leader.0 as i32);
    let move_to_wire = |planned: &PlannedMove| {
        let topic = image.topic_by_id(TopicId(planned.partition.topic))?;
        Some(v1::PartitionMove {
            topic: topic.name.to_string(),
            partition: planned.partition.index as i32,
            replicas_before: convert::broker_ids(&planned.before.replicas),
            replicas_after: convert::broker_ids(&planned.after.replicas),
            leader_before: leader(planned.before.leader),
            leader_after: leader(planned.after.leader),
        })
    };
    v1::Plan {
        moves: plan.moves.iter().filter_map(move_to_wire).collect(),
    }
}
