//! Groups of Kafka's clients, whose members divide partitions themselves.
//!
//! Why something is refused decides what such a client does next. [`Reason`](headwater_core::reason::Reason) tells it, or the
//! variant of [`Refusal`] where one reason has several.

use headwater_core::group::classic::{
    Answer as ClassicAnswer, Caller, Join, Joined, Leaver, Request as ClassicRequest, Sync, Synced,
};
use headwater_core::group::limits::MEMBER_ID_BYTES_MAX;
use headwater_core::group::{Answer, CommittedOffset, GroupKey, MemberId, Refusal, Request};
use headwater_log::PartitionKey;
use uuid::Uuid;

use crate::auth::Principal;
use crate::error::BrokerError;
use crate::facade::Broker;

/// What became of a join.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ClassicJoin {
    /// The member has an id now, and joins again with it. Only who asks for it ([`Join::id_first`]) is told so.
    IdGiven(MemberId),
    /// It is in the group.
    Joined(Box<Joined>),
}

impl Broker {
    /// Lets a member join, once all others have done so too. That may take as long as the slowest member's rebalance
    /// timeout; whoever does not wait any more drops the future, and nobody waits for the member then.
    pub async fn join_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        join: Join,
    ) -> Result<ClassicJoin, BrokerError> {
        let new_id = new_member_id(&join);
        let join = Box::new(join);
        let request = ClassicRequest::Join { join, new_id };
        match self.wait_for_classic(principal, group, request).await? {
            ClassicAnswer::IdGiven(id) => Ok(ClassicJoin::IdGiven(id)),
            ClassicAnswer::Joined(joined) => Ok(ClassicJoin::Joined(joined)),
            other => unreachable!("a join is answered with {other:?}"),
        }
    }

    /// Gives a member its assignment, once the leader has divided the partitions. The leader brings the assignments of all.
    /// To give up, drop the future.
    pub async fn sync_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        sync: Sync,
    ) -> Result<Synced, BrokerError> {
        let request = ClassicRequest::Sync(Box::new(sync));
        match self.wait_for_classic(principal, group, request).await? {
            ClassicAnswer::Synced(synced) => Ok(synced),
            other => unreachable!("a sync is answered with {other:?}"),
        }
    }

    /// Takes a member's sign of life. It is refused when the member has to join again.
    pub async fn heartbeat_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        caller: Caller,
    ) -> Result<(), BrokerError> {
        let request = ClassicRequest::Heartbeat(caller);
        self.ask_classic(principal, group, request).await.map(drop)
    }

    /// Lets members leave: one result for each, in their order.
    pub async fn leave_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        leavers: Vec<Leaver>,
    ) -> Result<Vec<Result<(), Refusal>>, BrokerError> {
        let request = ClassicRequest::Leave(leavers);
        match self.ask_classic(principal, group, request).await? {
            ClassicAnswer::Left(left) => Ok(left),
            other => unreachable!("who leaves is answered with {other:?}"),
        }
    }

    /// Commits offsets of a member: one result for each, in their order.
    pub async fn commit_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        by: Caller,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) -> Result<Vec<Result<(), Refusal>>, BrokerError> {
        let request = ClassicRequest::Commit { by, offsets };
        match self.ask_classic(principal, group, request).await? {
            ClassicAnswer::Committed(results) => Ok(results),
            other => unreachable!("a commit is answered with {other:?}"),
        }
    }

    /// Asks something that others may have to answer for. A broker that is about to stop does not wait for them.
    async fn wait_for_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        request: ClassicRequest,
    ) -> Result<ClassicAnswer, BrokerError> {
        let mut draining = self.draining();
        tokio::select! {
            biased;
            answer = self.ask_classic(principal, group, request) => answer,
            _ = draining.wait_for(|draining| *draining) => Err(BrokerError::Draining),
        }
    }

    async fn ask_classic(
        &self,
        principal: &Principal,
        group: &GroupKey,
        request: ClassicRequest,
    ) -> Result<ClassicAnswer, BrokerError> {
        let request = Request::Classic(request);
        match self.ask_group(principal, group, request).await? {
            Answer::Classic(answer) => Ok(answer),
            other => unreachable!("a classic member is answered with {other:?}"),
        }
    }
}

/// An id that nobody has had. Some clients recognise the leader by what it begins with.
fn new_member_id(join: &Join) -> MemberId {
    let name = match &join.instance {
        Some(instance) => instance.as_str(),
        None => &join.client.id,
    };
    let suffix = format!("-{}", Uuid::new_v4());
    let name = &name[..name.floor_char_boundary(MEMBER_ID_BYTES_MAX - suffix.len())];
    MemberId::new(&format!("{name}{suffix}")).expect("it is neither empty nor too long")
}
