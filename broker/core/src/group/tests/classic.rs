//! Classic groups, whose members assign partitions on the client side.

mod abandoned;
mod commits;
mod generations;
mod kinds;
mod static_members;
mod timeouts;

use bytes::Bytes;
use headwater_settings::reason::Reason;

use crate::group::classic::{
    self, Caller, JoinRequest, JoinResponse, LeavingMember, MemberAssignment, Protocol,
    SyncRequest, SyncResponse,
};
use crate::group::testing::{name, partition};
use crate::group::*;
use crate::groups_topic::testing::Harness;
use crate::groups_topic::{GroupConfig, Input, Output};
use crate::step::Ticket;

const GROUP: &str = "billing";

/// A join request from a Kafka client that supports the `range` assignor.
pub(super) fn join(client: &str) -> JoinRequest {
    JoinRequest {
        owned: Vec::new(),
        member: None,
        instance: None,
        client: Client {
            id: client.to_owned(),
            address: "10.0.0.7".to_owned(),
            rack: None,
        },
        session_timeout_ms: 10_000,
        rebalance_timeout_ms: 30_000,
        protocol_type: "consumer".to_owned(),
        protocols: protocols(&["range"]),
        subscription: Subscription::from_topics(vec![name("orders")]).unwrap(),
        require_known_member_id: false,
        can_skip_assignment: true,
    }
}

fn protocols(names: &[&str]) -> Vec<Protocol> {
    let protocol = |name: &&str| Protocol {
        name: (*name).to_owned(),
        metadata: Bytes::from(format!("{name}: orders")),
    };
    names.iter().map(protocol).collect()
}

/// The caller identity of a member that has joined.
fn caller(joined: &JoinResponse) -> Caller {
    Caller {
        member: joined.member.clone(),
        instance: None,
        generation: joined.generation,
    }
}

impl Harness {
    fn send_classic(&mut self, request: classic::Request) -> Ticket {
        self.send(GROUP, Request::Classic(request))
    }

    fn request_classic(
        &mut self,
        request: classic::Request,
    ) -> Result<classic::Response, Rejection> {
        let ticket = self.send_classic(request);
        self.take_classic_response(ticket)
            .expect("the response is immediate")
    }

    /// Takes the response, if it has arrived.
    fn take_classic_response(
        &mut self,
        ticket: Ticket,
    ) -> Option<Result<classic::Response, Rejection>> {
        let response = self.take_response(ticket)?;
        Some(response.map(|response| match response {
            Response::Classic(response) => response,
            other => panic!("{other:?}"),
        }))
    }

    fn join_classic(&mut self, join: JoinRequest) -> Ticket {
        let name = join
            .instance
            .as_ref()
            .map_or(join.client.id.as_str(), |it| it.as_str());
        let new_id = MemberId::new(&format!("{name}-{}", self.last_ticket)).unwrap();
        let join = Box::new(join);
        self.send_classic(classic::Request::Join { join, new_id })
    }

    fn expect_joined(&mut self, ticket: Ticket) -> JoinResponse {
        match self.take_classic_response(ticket) {
            Some(Ok(classic::Response::Joined(joined))) => *joined,
            other => panic!("{other:?}"),
        }
    }

    fn sync(
        &mut self,
        joined: &JoinResponse,
        assignments: &[(&JoinResponse, &'static str)],
    ) -> Ticket {
        let assignments = assignments.iter().map(|(to, text)| {
            let assigned = MemberAssignment {
                bytes: Bytes::from_static(text.as_bytes()),
                partitions: vec![partition(1, text.len() as u32), partition(1, 0)],
            };
            (to.member.clone(), assigned)
        });
        self.send_classic(classic::Request::Sync(Box::new(SyncRequest {
            caller: caller(joined),
            protocol_type: Some(joined.protocol_type.clone()),
            protocol: None,
            assignments: assignments.collect(),
        })))
    }

    fn expect_synced(&mut self, ticket: Ticket) -> SyncResponse {
        match self.take_classic_response(ticket) {
            Some(Ok(classic::Response::Synced(synced))) => synced,
            other => panic!("{other:?}"),
        }
    }

    fn heartbeat(&mut self, caller: &Caller) -> Result<(), Rejection> {
        let response = self.request_classic(classic::Request::Heartbeat(caller.clone()))?;
        assert_eq!(response, classic::Response::Done);
        Ok(())
    }

    fn leave_classic(&mut self, id: &MemberId) -> Result<(), Rejection> {
        let leaver = LeavingMember::Member {
            id: id.clone(),
            instance: None,
        };
        match self.request_classic(classic::Request::Leave(vec![leaver]))? {
            classic::Response::Left(mut results) => results.pop().unwrap(),
            other => panic!("{other:?}"),
        }
    }

    /// Forms a stable group of two members: the leader and one other.
    fn stable_pair(&mut self) -> [JoinResponse; 2] {
        self.stable_pair_of(join("a"), join("b"))
    }

    fn stable_pair_of(&mut self, first: JoinRequest, second: JoinRequest) -> [JoinResponse; 2] {
        let tickets = [self.join_classic(first), self.join_classic(second)];
        self.advance(3_000);
        let [leader, other] = tickets.map(|ticket| self.expect_joined(ticket));
        assert_eq!(leader.leader, leader.member, "the first one leads");
        let other_sync = self.sync(&other, &[]);
        let leader_sync = self.sync(&leader, &[(&leader, "a's"), (&other, "some of b")]);
        assert_eq!(self.expect_synced(leader_sync).assignment, "a's");
        assert_eq!(self.expect_synced(other_sync).assignment, "some of b");
        [leader, other]
    }

    fn describe_group(&mut self) -> GroupDescription {
        match self.request(GROUP, Request::Describe).unwrap() {
            Response::Group(description) => *description,
            other => panic!("{other:?}"),
        }
    }

    fn group_state(&mut self) -> GroupState {
        self.describe_group().summary.state
    }
}
