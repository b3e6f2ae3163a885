//! Classic groups, whose members assign partitions on the client side.

mod commits;
mod generations;
mod kinds;
mod statics;
mod timeouts;

use bytes::Bytes;

use crate::group::classic::{self, Assigned, Caller, Join, Joined, Leaver, Protocol, Sync, Synced};
use crate::group::testing::{Bench, name, partition};
use crate::group::*;
use crate::reason::Reason;
use crate::replica::Ticket;

const GROUP: &str = "billing";

/// A join request from a Kafka client that supports the `range` assignor.
pub(super) fn join(client: &str) -> Join {
    Join {
        member: None,
        instance: None,
        client: Client {
            id: client.to_owned(),
            address: "10.0.0.7".to_owned(),
        },
        session_timeout_ms: 10_000,
        rebalance_timeout_ms: 30_000,
        protocol_type: "consumer".to_owned(),
        protocols: protocols(&["range"]),
        subscription: Subscription::of_topics(vec![name("orders")]).unwrap(),
        id_first: false,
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
fn caller(joined: &Joined) -> Caller {
    Caller {
        member: joined.member.clone(),
        instance: None,
        generation: joined.generation,
    }
}

impl Bench {
    fn send_classic(&mut self, request: classic::Request) -> Ticket {
        self.send(GROUP, Request::Classic(request))
    }

    fn ask_classic(&mut self, request: classic::Request) -> Result<classic::Answer, Refusal> {
        let ticket = self.send_classic(request);
        self.hear(ticket).expect("the response is immediate")
    }

    /// Takes the response, if it has arrived.
    fn hear(&mut self, ticket: Ticket) -> Option<Result<classic::Answer, Refusal>> {
        let answer = self.answer(ticket)?;
        Some(answer.map(|answer| match answer {
            Answer::Classic(answer) => answer,
            other => panic!("{other:?}"),
        }))
    }

    fn join_classic(&mut self, join: Join) -> Ticket {
        let name = join
            .instance
            .as_ref()
            .map_or(join.client.id.as_str(), |it| it.as_str());
        let new_id = MemberId::new(&format!("{name}-{}", self.tickets)).unwrap();
        let join = Box::new(join);
        self.send_classic(classic::Request::Join { join, new_id })
    }

    fn joined(&mut self, ticket: Ticket) -> Joined {
        match self.hear(ticket) {
            Some(Ok(classic::Answer::Joined(joined))) => *joined,
            other => panic!("{other:?}"),
        }
    }

    fn sync(&mut self, joined: &Joined, assignments: &[(&Joined, &'static str)]) -> Ticket {
        let assignments = assignments.iter().map(|(to, text)| {
            let assigned = Assigned {
                bytes: Bytes::from_static(text.as_bytes()),
                partitions: vec![partition(1, text.len() as u32), partition(1, 0)],
            };
            (to.member.clone(), assigned)
        });
        self.send_classic(classic::Request::Sync(Box::new(Sync {
            by: caller(joined),
            protocol_type: Some(joined.protocol_type.clone()),
            protocol: None,
            assignments: assignments.collect(),
        })))
    }

    fn synced(&mut self, ticket: Ticket) -> Synced {
        match self.hear(ticket) {
            Some(Ok(classic::Answer::Synced(synced))) => synced,
            other => panic!("{other:?}"),
        }
    }

    fn beat(&mut self, caller: &Caller) -> Result<(), Refusal> {
        let answer = self.ask_classic(classic::Request::Heartbeat(caller.clone()))?;
        assert_eq!(answer, classic::Answer::Done);
        Ok(())
    }

    fn leave_classic(&mut self, id: &MemberId) -> Result<(), Refusal> {
        let leaver = Leaver::Member {
            id: id.clone(),
            instance: None,
        };
        match self.ask_classic(classic::Request::Leave(vec![leaver]))? {
            classic::Answer::Left(mut left) => left.pop().unwrap(),
            other => panic!("{other:?}"),
        }
    }

    /// Forms a stable group of two members: the leader and one other.
    fn pair(&mut self) -> [Joined; 2] {
        self.pair_of(join("a"), join("b"))
    }

    fn pair_of(&mut self, first: Join, second: Join) -> [Joined; 2] {
        let tickets = [self.join_classic(first), self.join_classic(second)];
        self.pass(3_000);
        let [leader, other] = tickets.map(|ticket| self.joined(ticket));
        assert_eq!(leader.leader, leader.member, "the first one leads");
        let other_waits = self.sync(&other, &[]);
        let leader_has = self.sync(&leader, &[(&leader, "a's"), (&other, "some of b")]);
        assert_eq!(self.synced(leader_has).assignment, "a's");
        assert_eq!(self.synced(other_waits).assignment, "some of b");
        [leader, other]
    }

    fn describe_group(&mut self) -> GroupDescription {
        match self.ask(GROUP, Request::Describe).unwrap() {
            Answer::Group(description) => *description,
            other => panic!("{other:?}"),
        }
    }

    fn group_state(&mut self) -> GroupState {
        self.describe_group().summary.state
    }
}
