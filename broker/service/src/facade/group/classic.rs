//! Groups that use Kafka's classic protocol, in which the members assign the partitions themselves.
//!
//! A classic client chooses its next step from the error code in the response. The code is derived
//! from the [`Reason`](headwater_core::reason::Reason), or from the [`Rejection`] variant where one
//! reason covers several codes.

use headwater_boxed::boxed;
use headwater_core::group::classic::{
    Caller, JoinRequest, JoinResponse, LeavingMember, Request as ClassicRequest,
    Response as ClassicResponse, SyncRequest, SyncResponse,
};
use headwater_core::group::limits::MEMBER_ID_BYTES_MAX;
use headwater_core::group::{CommittedOffset, MemberId, Rejection, Request, Response};
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use uuid::Uuid;

use crate::facade::Broker;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;

/// The outcome of a join.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ClassicJoin {
    /// The member was assigned an id and must rejoin with it. Returned only if it set
    /// [`JoinRequest::require_known_member_id`].
    MemberIdRequired(MemberId),
    Joined(Box<JoinResponse>),
}

impl Broker {
    /// Joins a member to the group, and completes once all other members have joined too. That can
    /// take as long as the slowest member's rebalance timeout. If the future is dropped, the group
    /// stops waiting for this member.
    #[boxed]
    pub async fn join_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        join: JoinRequest,
    ) -> Result<ClassicJoin, BrokerError> {
        let new_id = new_member_id(&join);
        let join = Box::new(join);
        let request = ClassicRequest::Join { join, new_id };
        match self.wait_for_classic(principal, group, request).await? {
            ClassicResponse::MemberIdRequired(id) => Ok(ClassicJoin::MemberIdRequired(id)),
            ClassicResponse::Joined(joined) => Ok(ClassicJoin::Joined(joined)),
            other => unreachable!("unexpected response to a join: {other:?}"),
        }
    }

    /// Returns a member's assignment once the group leader has sent the assignments of all members.
    /// Drop the future to cancel.
    #[boxed]
    pub async fn sync_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        sync: SyncRequest,
    ) -> Result<SyncResponse, BrokerError> {
        let request = ClassicRequest::Sync(Box::new(sync));
        match self.wait_for_classic(principal, group, request).await? {
            ClassicResponse::Synced(mut synced) => {
                if let Some(partitions) = &mut synced.partitions {
                    partitions.retain(|key| !self.is_hidden(principal, *key));
                }
                Ok(synced)
            }
            other => unreachable!("unexpected response to a sync: {other:?}"),
        }
    }

    /// Processes a member's heartbeat. It is rejected if the member must rejoin.
    #[boxed]
    pub async fn heartbeat_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        caller: Caller,
    ) -> Result<(), BrokerError> {
        let request = ClassicRequest::Heartbeat(caller);
        self.classic_request(principal, group, request)
            .await
            .map(drop)
    }

    /// Removes members from the group. Returns a result for each, in order.
    #[boxed]
    pub async fn leave_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        members: Vec<LeavingMember>,
    ) -> Result<Vec<Result<(), Rejection>>, BrokerError> {
        let request = ClassicRequest::Leave(members);
        match self.classic_request(principal, group, request).await? {
            ClassicResponse::Left(results) => Ok(results),
            other => unreachable!("unexpected response to a leave: {other:?}"),
        }
    }

    /// Commits a member's offsets. Returns a result for each, in order.
    #[boxed]
    pub async fn commit_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        caller: Caller,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) -> Result<Vec<Result<(), Rejection>>, BrokerError> {
        let request = ClassicRequest::Commit { caller, offsets };
        match self.classic_request(principal, group, request).await? {
            ClassicResponse::Committed(results) => Ok(results),
            other => unreachable!("unexpected response to a commit: {other:?}"),
        }
    }

    /// Sends a request whose response may wait for other members. Stops waiting when the broker
    /// shuts down.
    async fn wait_for_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        request: ClassicRequest,
    ) -> Result<ClassicResponse, BrokerError> {
        let mut draining = self.draining();
        tokio::select! {
            biased;
            response = self.classic_request(principal, group, request) => response,
            _ = draining.wait_for(|draining| *draining) => Err(BrokerError::Draining),
        }
    }

    async fn classic_request(
        &self,
        principal: &Principal,
        group: &GroupKey,
        request: ClassicRequest,
    ) -> Result<ClassicResponse, BrokerError> {
        let request = Request::Classic(request);
        match self.group_request(principal, group, request).await? {
            Response::Classic(response) => Ok(response),
            other => unreachable!("unexpected response to a classic request: {other:?}"),
        }
    }
}

/// Generates a unique member id, prefixed with the instance id or else the client id. Some clients
/// rely on this prefix to recognise the group leader.
fn new_member_id(join: &JoinRequest) -> MemberId {
    let name = match &join.instance {
        Some(instance) => instance.as_str(),
        None => &join.client.id,
    };
    let suffix = format!("-{}", Uuid::new_v4());
    let name = &name[..name.floor_char_boundary(MEMBER_ID_BYTES_MAX - suffix.len())];
    MemberId::new(&format!("{name}{suffix}")).expect("the member id is neither empty nor too long")
}
