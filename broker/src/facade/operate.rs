//! What the people who run the cluster do with its brokers.

use std::collections::BTreeSet;

use headwater_core::ids::TopicId;
use headwater_core::metadata::Command;
use headwater_core::placement::{Operation, Plan};

use super::Broker;
use crate::auth::{Action, Principal, Resource};
use crate::error::BrokerError;

impl Broker {
    /// Begins an operation, which then goes on by itself, and says what it moves. With `validate_only` nothing is done.
    pub async fn operate(
        &self,
        principal: &Principal,
        operation: Operation,
        validate_only: bool,
    ) -> Result<Plan, BrokerError> {
        self.authorize(principal, Action::Administer, Resource::Cluster)?;
        if !validate_only {
            // A plan leaves out what is already so, which a stale image would get wrong.
            self.metadata.catch_up().await;
        }
        let image = self.image();
        // A tier on a lost disk is lost with it.
        let keeps_tier = !matches!(operation, Operation::Replace { .. });
        let planned = operation.plan(&image)?;
        let copied = planned.plan.moves.iter().filter(|one| {
            keeps_tier
                && one
                    .after
                    .replicas
                    .iter()
                    .any(|id| !one.before.replicas.contains(id))
        });
        let topics: BTreeSet<TopicId> = copied.map(|one| TopicId(one.partition.topic)).collect();
        for topic in topics.into_iter().filter_map(|id| image.topic_by_id(id)) {
            self.check_reach("replicas", topic)?;
        }
        if !validate_only {
            for command in planned.commands {
                self.metadata.propose(command).await?;
            }
        }
        Ok(planned.plan)
    }

    /// Proposes a command about a broker. Raises the feature level first if the command needs that.
    pub(crate) async fn command(
        &self,
        principal: &Principal,
        command: Command,
    ) -> Result<(), BrokerError> {
        self.authorize(principal, Action::Administer, Resource::Cluster)?;
        self.metadata
            .raise_feature_level(command.feature_level())
            .await?;
        // A refused command would take a place in the quorum's log all the same, and the operator asks again and again.
        (*self.image()).clone().apply(&command)?;
        self.metadata.propose(command).await?;
        Ok(())
    }
}
