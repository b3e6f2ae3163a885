//! Administrative operations on the cluster's brokers.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_core::ids::TopicId;
use headwater_core::metadata::{Command, Image};
use headwater_core::placement::{Cost, Loads, Operation, Plan};

use super::load::LOAD_LEVEL;
use super::{Broker, RebalanceCost, blocking};
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;

/// The effect of an operation.
pub struct StartedOperation {
    pub plan: Plan,
    /// Set for a rebalance that is based on the brokers' loads.
    pub cost: Option<RebalanceCost>,
}

impl Broker {
    /// Starts an operation, which then continues in the background, and returns its plan. With
    /// `validate_only`, nothing is changed.
    #[boxed]
    pub async fn start_operation(
        &self,
        principal: &Principal,
        operation: Operation,
        validate_only: bool,
    ) -> Result<StartedOperation, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        if !validate_only {
            // A plan omits changes that are already in effect, so it must not be based on a stale
            // image.
            self.metadata.catch_up().await;
        }
        let image = self.image();
        // If the tier is stored on a broker's own disk, it was lost together with the broker being
        // replaced, so a replacement does not require a shared tier.
        let requires_shared_tier = !matches!(operation, Operation::Replace { .. });
        let description = format!("{operation:?}");
        let is_by_load =
            operation == Operation::Rebalance && image.supports_feature_level(LOAD_LEVEL);
        // The operator starts a repair without an administrator's review, so check that it fills no disk.
        let is_space_checked =
            matches!(operation, Operation::Repair(_)) && image.supports_feature_level(LOAD_LEVEL);
        let (planned, cost, image) = if is_by_load {
            let (planned, cost, image) = self.plan_rebalance().await?;
            (planned, Some(cost), image)
        } else {
            let unclean = operation.unclean_partitions(&image);
            let copies = self.live_copies(&image, &unclean).await?;
            // A rebalance of a large cluster takes seconds to plan.
            let (planned, image) = blocking(move || (operation.plan(&image, &copies), image)).await;
            (planned?, None, image)
        };
        if is_space_checked {
            let reports = self.collect_load().await.reports;
            let loads = Loads::new(&image, &reports, self.now())
                .map_err(|unknown| BrokerError::LoadUnknown(unknown.to_string()))?;
            Cost::of(&planned.plan, &image, &loads).check_disk_space()?;
        }
        let copied = planned.plan.moves.iter().filter(|replica_move| {
            requires_shared_tier
                && replica_move
                    .after
                    .replicas
                    .iter()
                    .any(|id| !replica_move.before.replicas.contains(id))
        });
        let topics: BTreeSet<TopicId> = copied
            .map(|replica_move| TopicId(replica_move.partition.topic))
            .collect();
        for topic in topics.into_iter().filter_map(|id| image.topic_by_id(id)) {
            self.check_tier_is_shared("replicas", topic)?;
        }
        if !validate_only {
            for command in planned.commands {
                self.metadata.propose(command).await?;
            }
            self.audit_change(principal, &description);
        }
        let plan = planned.plan;
        Ok(StartedOperation { plan, cost })
    }

    /// Raises the feature level, and returns the image from before. With `validate_only`, nothing is
    /// changed, and brokers that lack the level are no error.
    #[boxed]
    pub async fn upgrade_cluster(
        &self,
        principal: &Principal,
        level: u32,
        validate_only: bool,
    ) -> Result<Arc<Image>, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        if !validate_only {
            self.metadata.catch_up().await;
        }
        let image = self.image();
        if !validate_only && level > image.feature_level() {
            self.metadata.raise_feature_level(level).await?;
            self.audit_change(principal, &format!("Upgrade {{ level: {level} }}"));
        }
        Ok(image)
    }

    /// Proposes a command about a broker, first raising the feature level if the command requires
    /// it.
    #[boxed]
    pub async fn propose_broker_command(
        &self,
        principal: &Principal,
        command: Command,
    ) -> Result<(), BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        self.metadata
            .raise_feature_level(command.feature_level())
            .await?;
        // Validate against the local image first. Even a rejected command takes an entry in the
        // quorum's log, and the Kubernetes operator retries continually.
        (*self.image()).clone().apply(&command)?;
        self.metadata.propose(command).await?;
        Ok(())
    }
}
