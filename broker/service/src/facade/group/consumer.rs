//! Members that use Kafka's consumer group protocol.

use headwater_boxed::boxed;
use headwater_core::group::consumer::{Heartbeat, HeartbeatResponse};
use headwater_core::group::{MemberId, Request, Response};
use headwater_core::names::GroupKey;

use crate::facade::Broker;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;

impl Broker {
    /// Processes a member's heartbeat. The assignment omits the topics that are hidden from the
    /// principal, which a pattern can match.
    #[boxed]
    pub async fn consumer_heartbeat(
        &self,
        principal: &Principal,
        group: &GroupKey,
        heartbeat: Heartbeat,
    ) -> Result<HeartbeatResponse, BrokerError> {
        let member = heartbeat.member.clone();
        let mut release = Heartbeat::new(member, heartbeat.epoch, heartbeat.session_timeout_ms);
        let mut response = self.send_heartbeat(principal, group, heartbeat).await?;
        let hidden = response
            .revoking
            .extract_if(.., |key| self.is_hidden(principal, *key));
        release.withheld = hidden.collect();
        if !release.withheld.is_empty() {
            self.send_heartbeat(principal, group, release).await?;
        }
        if let Some(partitions) = &mut response.assignment {
            partitions.retain(|key| !self.is_hidden(principal, *key));
        }
        Ok(response)
    }

    /// Adds the current assignment to the heartbeat response of a member that subscribes by
    /// pattern. An assignment is normally sent only with a new member epoch. But the member sees
    /// only the topics that its permissions allow, and permissions can change without a new epoch.
    #[boxed]
    pub async fn repeat_assignment(
        &self,
        principal: &Principal,
        group: &GroupKey,
        member: &MemberId,
        response: &mut HeartbeatResponse,
    ) -> Result<(), BrokerError> {
        let described = self
            .group_request(&Principal::local(), group, Request::Describe)
            .await?;
        if let Response::Group(described) = described
            && let Some(mut member) = described.members.into_iter().find(|it| it.id == *member)
            && member.subscription.pattern().is_some()
            && response.epoch == member.epoch.into()
        {
            member
                .assigned
                .retain(|key| !self.is_hidden(principal, *key));
            response.assignment = Some(member.assigned);
        }
        Ok(())
    }

    async fn send_heartbeat(
        &self,
        principal: &Principal,
        group: &GroupKey,
        heartbeat: Heartbeat,
    ) -> Result<HeartbeatResponse, BrokerError> {
        let request = Request::Consumer(Box::new(heartbeat));
        match self.group_request(principal, group, request).await? {
            Response::Consumer(response) => Ok(response),
            other => unreachable!("unexpected response to a heartbeat: {other:?}"),
        }
    }
}
