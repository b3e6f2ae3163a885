//! The broker's handling of classic members' requests.

use std::collections::BTreeMap;

use headwater_core::group::classic::Response as Said;
use headwater_core::group::{Input, MemberId, Progress, Rejection, Request, Response};
use headwater_core::replica::Ticket;
use headwater_log::PartitionKey;

use super::talk::{ClassicAsked, ClassicSaid, Question, read_assignment};
use super::{ClassicEvent, FIRST_NUMBER};
use crate::groups::check::Acknowledged;
use crate::groups::simulation::{Event, Simulation};

/// The broker's state of a pending request.
#[derive(Debug)]
pub(super) struct Open {
    place: usize,
    connection: u64,
    question: Question,
    /// For an offset fetch, the commits that had been acknowledged when the coordinator saw it.
    least: BTreeMap<PartitionKey, Acknowledged>,
}

impl Simulation {
    /// Sends a member's request. It arrives later, or not at all.
    pub(super) fn ask_classic(&mut self, place: usize, question: Question, request: Request) {
        if self.strikes("a connection broke", 4) {
            self.classic.members[place].broken = true;
        }
        let slow = self.strikes("a message took long", 5);
        let delay_ms = if slow {
            self.rng.within(500, 6_000)
        } else {
            self.rng.within(0, 8)
        };
        let member = &mut self.classic.members[place];
        member.asked_ms = Some(self.now_ms);
        if member.broken {
            return;
        }
        let asked = ClassicAsked {
            place,
            connection: member.connection,
            question,
            request,
        };
        let arrive = ClassicEvent::Arrive(Box::new(asked));
        self.after(delay_ms, Event::Classic(arrive));
    }

    pub(super) fn arrive_classic(&mut self, asked: ClassicAsked) {
        let member = &mut self.classic.members[asked.place];
        if asked.connection < member.connection_seen {
            return;
        }
        member.connection_seen = asked.connection;
        let group = member.group;
        self.note(format_args!(
            "classic {} asks {:?}",
            asked.place, asked.question
        ));
        let ticket = self.new_ticket();
        let open = Open {
            place: asked.place,
            connection: asked.connection,
            question: asked.question,
            least: BTreeMap::new(),
        };
        self.classic.open.insert(ticket.0, open);
        if !self.is_coordinated() {
            return self.say_classic(ticket, Err(Rejection::NotCoordinator));
        }
        let (group, request) = (self.classic.groups[group].key.clone(), asked.request);
        self.tell(Input::Request {
            ticket,
            group,
            request,
        });
    }

    /// Returns whether the request is a classic member's, and records the commits that its response
    /// must reflect.
    pub(in crate::groups) fn note_classic_turn(
        &mut self,
        ticket: Ticket,
        request: &Request,
    ) -> bool {
        let Some(open) = self.classic.open.get_mut(&ticket.0) else {
            return false;
        };
        if let Request::FetchOffsets {
            partitions: Some(partitions),
        } = request
        {
            let number = FIRST_NUMBER + self.classic.members[open.place].group;
            let known = |at: &PartitionKey| (*at, self.check.acknowledged((number, *at)));
            open.least = partitions.iter().map(known).collect();
        }
        true
    }

    /// Cancels the pending requests of a member's closed connections.
    pub(super) fn hang_up(&mut self, place: usize) {
        let member = &self.classic.members[place];
        let open = self.classic.open.iter();
        let gone: Vec<_> = open
            .filter(|(_, open)| open.place == place && open.connection < member.connection)
            .map(|(ticket, _)| Ticket(*ticket))
            .collect();
        for ticket in gone {
            self.tell(Input::Cancelled(ticket));
        }
    }

    /// Breaks all connections with a pending request, after the broker is lost.
    pub(in crate::groups) fn hang_up_all(&mut self) {
        for open in std::mem::take(&mut self.classic.open).into_values() {
            self.classic.members[open.place].broken = true;
        }
    }

    /// Sends a response, and checks that it is correct at this moment.
    pub(in crate::groups) fn say_classic(
        &mut self,
        ticket: Ticket,
        result: Result<Response, Rejection>,
    ) {
        let open = self
            .classic
            .open
            .remove(&ticket.0)
            .expect("each question is answered once");
        let wrong = match &result {
            Ok(response) => self.check_answer(&open, response),
            Err(Rejection::IllegalGeneration {
                generation,
                current,
                ..
            }) if current.0 < generation.0 => Some(format!(
                "{} has heard of {generation:?}, and its coordinator knows {current:?}",
                open.place
            )),
            Err(_) => None,
        };
        if let Some(wrong) = wrong {
            self.check.fail(wrong);
        }
        self.note(format_args!("classic {} hears {result:?}", open.place));
        if self.strikes("an answer got lost", 4) {
            self.classic.members[open.place].broken = true;
            return;
        }
        let said = ClassicSaid {
            connection: open.connection,
            result,
        };
        let delay_ms = self.rng.within(1, 8);
        let hear = ClassicEvent::Hear(open.place, Box::new(said));
        self.after(delay_ms, Event::Classic(hear));
    }

    /// Returns the invariant that a response violates, if any.
    fn check_answer(&mut self, open: &Open, response: &Response) -> Option<String> {
        let group = self.classic.members[open.place].group;
        let check = &mut self.classic.check;
        match (response, &open.question) {
            (Response::Classic(Said::Joined(joined)), _) => {
                check.joined(group, joined.generation, place_of(&joined.leader))
            }
            (Response::Classic(Said::Synced(synced)), Question::Sync(generation)) => {
                // A static member that returned during the join phase may have an empty assignment.
                let bytes = &synced.assignment;
                let number = (!bytes.is_empty()).then(|| read_assignment(bytes).0)?;
                check.synced(group, *generation, number)
            }
            (
                Response::Classic(Said::Committed(results)),
                Question::Commit {
                    number,
                    generation,
                    places,
                },
            ) => {
                for ((partition, offset), result) in places.iter().zip(results) {
                    let (number, offset) = (*number, *offset);
                    if result.is_ok() {
                        let commit = Acknowledged { number, offset };
                        let share = (FIRST_NUMBER + group, *partition);
                        self.check.acknowledge(share, commit);
                    }
                }
                check.committed(group, *generation)
            }
            (Response::Offsets(offsets), _) => {
                for (partition, progress) in offsets {
                    let number = match progress {
                        Progress::Committed(committed) => {
                            let is_start = committed.offset.get() == 0;
                            assert_eq!(committed.sentinel, is_start.then_some(-2));
                            committed.metadata.parse().expect("it was a number")
                        }
                        _ if !self.topics.has(*partition) => continue,
                        Progress::NoOffset | Progress::NewPartition => 0,
                    };
                    let least = open.least.get(partition).copied().unwrap_or_default();
                    let share = (FIRST_NUMBER + group, *partition);
                    self.check.finds(share, number, least);
                }
                None
            }
            _ => None,
        }
    }
}

/// Returns a member's index, which is part of its id.
fn place_of(id: &MemberId) -> usize {
    let mut parts = id.as_str().split('-');
    let place = parts.nth(1).and_then(|place| place.parse().ok());
    place.expect("ids have the place in them")
}
