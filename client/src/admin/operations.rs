//! Admin operations on brokers, replica placement and the feature level.
//!
//! An operation returns its plan as soon as it is accepted, and continues in the background. With
//! `validate_only`, only the plan is computed.

use headwater_proto::v1;

use super::{Admin, required};
use crate::error::Error;
use crate::types::{GetQuorumResponse, Plan, ReplaceBrokerResponse, UpgradePlan};
use crate::wire::partition_number;

/// The result of [`Admin::resume_cleanup`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ResumedCleanup {
    /// Whether cleanup was paused when the request arrived.
    pub was_paused: bool,
}

impl Admin {
    /// Returns the state of the metadata quorum: its leader, term and voters.
    pub async fn quorum(&self) -> Result<GetQuorumResponse, Error> {
        let request = self.transport().unary_request(v1::GetQuorumRequest {});
        self.unwrap_response(self.transport().cluster_service().get_quorum(request).await)
    }

    /// Moves leadership off a broker and stops placing new replicas on it.
    ///
    /// Returns the planned moves, which continue in the background. With `validate_only`, nothing
    /// is changed.
    pub async fn drain_broker(&self, broker_id: i32, validate_only: bool) -> Result<Plan, Error> {
        let request = self.transport().unary_request(v1::DrainBrokerRequest {
            broker_id,
            validate_only,
        });
        let response = self.unwrap_response(
            self.transport()
                .cluster_service()
                .drain_broker(request)
                .await,
        )?;
        required(response.plan, "DrainBrokerResponse.plan")
    }

    /// Reverts a drain, or cancels a decommission that is still in progress.
    ///
    /// With `validate_only`, returns the plan without changing anything.
    pub async fn undrain_broker(&self, broker_id: i32, validate_only: bool) -> Result<Plan, Error> {
        let request = self.transport().unary_request(v1::UndrainBrokerRequest {
            broker_id,
            validate_only,
        });
        let response = self.unwrap_response(
            self.transport()
                .cluster_service()
                .undrain_broker(request)
                .await,
        )?;
        required(response.plan, "UndrainBrokerResponse.plan")
    }

    /// Moves all replicas off a broker, then permanently removes it from the cluster.
    ///
    /// Returns the planned moves, which continue in the background. With `validate_only`, nothing
    /// is changed.
    pub async fn decommission_broker(
        &self,
        broker_id: i32,
        validate_only: bool,
    ) -> Result<Plan, Error> {
        let request = self
            .transport()
            .unary_request(v1::DecommissionBrokerRequest {
                broker_id,
                validate_only,
            });
        let mut service = self.transport().cluster_service();
        let response = self.unwrap_response(service.decommission_broker(request).await)?;
        required(response.plan, "DecommissionBrokerResponse.plan")
    }

    /// Reassigns the replicas of a broker whose disk is lost to the broker `replacement`. If that
    /// is `None`, the cluster picks the live broker with the same node name, or else the only
    /// broker without replicas.
    ///
    /// If the lost disk held the only complete copy of a partition, the request is rejected unless
    /// `accept_loss` is set. With `validate_only`, nothing is changed.
    pub async fn replace_broker(
        &self,
        broker_id: i32,
        replacement: Option<i32>,
        accept_loss: bool,
        validate_only: bool,
    ) -> Result<ReplaceBrokerResponse, Error> {
        let request = self.transport().unary_request(v1::ReplaceBrokerRequest {
            broker_id,
            replacement_id: replacement.unwrap_or(0),
            accept_loss,
            validate_only,
        });
        self.unwrap_response(
            self.transport()
                .cluster_service()
                .replace_broker(request)
                .await,
        )
    }

    /// Reassigns one partition to the brokers in `replicas`. The first is the preferred leader.
    ///
    /// An empty list cancels the partition's current reassignment. With `validate_only`, returns
    /// the plan without changing anything.
    pub async fn move_partition(
        &self,
        topic: &str,
        partition: u32,
        replicas: &[i32],
        validate_only: bool,
    ) -> Result<Plan, Error> {
        let request = self.transport().unary_request(v1::MovePartitionRequest {
            topic: topic.to_owned(),
            partition: partition_number(partition),
            replicas: replicas.to_vec(),
            validate_only,
        });
        let response = self.unwrap_response(
            self.transport()
                .cluster_service()
                .move_partition(request)
                .await,
        )?;
        required(response.plan, "MovePartitionResponse.plan")
    }

    /// Forces an unclean leader election: makes a broker the leader of a partition that has none.
    ///
    /// Records that this broker's replica lacks are lost. With `validate_only`, returns the plan
    /// without changing anything.
    pub async fn elect_leader_with_loss(
        &self,
        topic: &str,
        partition: u32,
        broker_id: i32,
        validate_only: bool,
    ) -> Result<Plan, Error> {
        let request = self.transport().unary_request(v1::ElectLeaderRequest {
            topic: topic.to_owned(),
            partition: partition_number(partition),
            broker_id,
            accept_loss: true,
            validate_only,
        });
        let response = self.unwrap_response(
            self.transport()
                .cluster_service()
                .elect_leader(request)
                .await,
        )?;
        required(response.plan, "ElectLeaderResponse.plan")
    }

    /// Raises the cluster's feature level to `level`, or to the highest that the responding broker
    /// supports. This cannot be undone, and brokers of versions without the level can no longer
    /// start. The topics that the plan names start compacting.
    ///
    /// Fails while a broker lacks the level. With `validate_only`, returns the plan without changing
    /// anything, and the plan names such brokers.
    pub async fn upgrade_cluster(
        &self,
        level: Option<i32>,
        validate_only: bool,
    ) -> Result<UpgradePlan, Error> {
        let request = self.transport().unary_request(v1::UpgradeClusterRequest {
            feature_level: level.unwrap_or(0),
            validate_only,
        });
        let mut service = self.transport().cluster_service();
        let response = self.unwrap_response(service.upgrade_cluster(request).await)?;
        required(response.plan, "UpgradeClusterResponse.plan")
    }

    /// Resumes retention, compaction, garbage collection and the expiry of group offsets, which are
    /// paused for 24 hours after a restore or a quorum recovery.
    ///
    /// With `validate_only`, nothing is changed.
    pub async fn resume_cleanup(&self, validate_only: bool) -> Result<ResumedCleanup, Error> {
        let request = self
            .transport()
            .unary_request(v1::ResumeCleanupRequest { validate_only });
        let mut service = self.transport().cluster_service();
        let response = self.unwrap_response(service.resume_cleanup(request).await)?;
        Ok(ResumedCleanup {
            was_paused: response.was_paused,
        })
    }
}
