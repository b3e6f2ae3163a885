//! Tracks this broker's commands from proposal to decision.

use std::collections::{BTreeMap, VecDeque};

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Applied, EncodedCommand, Rejected};
use headwater_core::quorum::{Input, Position};
use headwater_core::replica::Ticket;

use super::{Decision, Reply};
use crate::error::BrokerError;
use crate::limits::{QUORUM_DECISIONS_KEPT, QUORUM_WAIT};

/// The outcome of forwarding a command to the quorum's leader.
#[derive(Debug)]
pub(crate) enum Forwarded {
    /// The command was appended at this position.
    Placed(Position),
    /// The command was not appended, and never will be.
    NotPlaced,
    /// The command may or may not have been appended.
    Unknown,
}

/// Commands that await a decision.
#[derive(Default)]
pub(super) struct Underway {
    next: u64,
    commands: BTreeMap<Ticket, Waiting>,
    /// Replies held back until the resulting image is published.
    answers: Vec<(Reply, Decision)>,
    /// Recent decisions. An entry can be applied here before this broker learns that it is its own
    /// command.
    decided: VecDeque<(Position, Result<Applied, Rejected>)>,
}

struct Waiting {
    command: EncodedCommand,
    reply: Reply,
    until_ms: u64,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// Not in any log.
    Idle,
    /// Proposed to the local quorum state machine, or forwarded to another broker.
    Asked,
    Placed(Position),
}

impl Underway {
    pub(super) fn add(&mut self, now_ms: u64, command: EncodedCommand, reply: Reply) {
        self.next += 1;
        let waiting = Waiting {
            command,
            reply,
            until_ms: now_ms + QUORUM_WAIT.as_millis() as u64,
            state: State::Idle,
        };
        self.commands.insert(Ticket(self.next), waiting);
    }

    /// Returns the commands to propose next. A command whose caller is gone is dropped unless it
    /// may be in a log: a dead process's registration would displace its successor.
    pub(super) fn proposals(&mut self) -> Vec<Input> {
        self.commands
            .retain(|_, waiting| waiting.state != State::Idle || !waiting.reply.is_closed());
        let idle = self
            .commands
            .iter_mut()
            .filter(|(_, waiting)| waiting.state == State::Idle);
        idle.map(|(&ticket, waiting)| {
            waiting.state = State::Asked;
            Input::Propose {
                ticket,
                command: waiting.command.clone(),
            }
        })
        .collect()
    }

    /// Handles a proposal that failed because this broker does not lead. Returns the command to
    /// forward if the leader is known; otherwise it is proposed again later.
    pub(super) fn not_leader(
        &mut self,
        ticket: Ticket,
        leader: Option<BrokerId>,
    ) -> Option<(BrokerId, EncodedCommand)> {
        let waiting = self.commands.get_mut(&ticket)?;
        if leader.is_none() {
            waiting.state = State::Idle;
        }
        Some((leader?, waiting.command.clone()))
    }

    pub(super) fn forwarded(&mut self, ticket: Ticket, forwarded: Forwarded) {
        match forwarded {
            Forwarded::Placed(at) => self.placed(ticket, at),
            Forwarded::NotPlaced => {
                if let Some(waiting) = self.commands.get_mut(&ticket) {
                    waiting.state = State::Idle;
                }
            }
            Forwarded::Unknown => self.reply(ticket, Err(BrokerError::CommandUnknown)),
        }
    }

    pub(super) fn placed(&mut self, ticket: Ticket, at: Position) {
        let known = self.decided.iter().find(|(position, _)| *position == at);
        if let Some((_, result)) = known {
            let result = result.clone();
            self.reply(ticket, result.map_err(BrokerError::from));
        } else if let Some(waiting) = self.commands.get_mut(&ticket) {
            waiting.state = State::Placed(at);
        }
    }

    /// Handles a committed entry. Commands that an earlier term appended at or after this index are
    /// lost, and are proposed again.
    pub(super) fn decided(&mut self, at: Position, result: Option<Result<Applied, Rejected>>) {
        let mut own = None;
        for (&ticket, waiting) in &mut self.commands {
            match waiting.state {
                State::Placed(placed) if placed == at => own = Some(ticket),
                State::Placed(placed) if placed.term < at.term && placed.index >= at.index => {
                    waiting.state = State::Idle;
                }
                _ => {}
            }
        }
        let Some(result) = result else { return };
        if let Some(ticket) = own {
            return self.reply(ticket, result.map_err(BrokerError::from));
        }
        self.decided.truncate(QUORUM_DECISIONS_KEPT - 1);
        self.decided.push_front((at, result));
    }

    /// Fails commands that timed out, and those whose decision was skipped when this broker
    /// installed a whole image.
    pub(super) fn expire(&mut self, now_ms: u64, applied: u64) {
        let is_over = |waiting: &Waiting| match waiting.state {
            State::Placed(at) if at.index <= applied => true,
            _ => waiting.until_ms <= now_ms,
        };
        let over = self
            .commands
            .extract_if(.., |_, waiting| is_over(waiting))
            .collect::<Vec<_>>();
        for (_, waiting) in over {
            drop(waiting.reply.send(Err(match waiting.state {
                State::Idle => BrokerError::NoQuorum,
                State::Asked | State::Placed(_) => BrokerError::CommandUnknown,
            })));
        }
    }

    fn reply(&mut self, ticket: Ticket, decision: Decision) {
        if let Some(waiting) = self.commands.remove(&ticket) {
            self.answers.push((waiting.reply, decision));
        }
    }

    /// Sends the held replies. Call it once the resulting image is published.
    pub(super) fn answer(&mut self) {
        for (reply, decision) in self.answers.drain(..) {
            drop(reply.send(decision));
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_core::metadata::{AllocateProducerIds, Command, Image};
    use tokio::sync::oneshot;

    use super::*;

    type Answer = oneshot::Receiver<Result<Applied, BrokerError>>;

    fn at(term: u64, index: u64) -> Position {
        Position { term, index }
    }

    fn asked(underway: &mut Underway) -> (Ticket, Answer) {
        let (reply, answer) = oneshot::channel();
        let command = Command::from(AllocateProducerIds { count: 1 });
        let command = EncodedCommand::encode(&command, &Image::default()).unwrap();
        underway.add(0, command, reply);
        (ticket(underway), answer)
    }

    fn ticket(underway: &mut Underway) -> Ticket {
        match underway.proposals().pop() {
            Some(Input::Propose { ticket, .. }) => ticket,
            other => panic!("expected a proposal, got {other:?}"),
        }
    }

    #[test]
    fn a_decision_that_was_made_first_is_found() {
        let mut underway = Underway::default();
        let (ticket, mut answer) = asked(&mut underway);
        underway.decided(at(2, 9), Some(Ok(Applied::NoChange)));
        underway.forwarded(ticket, Forwarded::Placed(at(2, 9)));
        underway.answer();
        assert_eq!(answer.try_recv().unwrap().unwrap(), Applied::NoChange);
    }

    #[test]
    fn what_a_deposed_leader_had_is_proposed_again() {
        let mut underway = Underway::default();
        let (first, mut answer) = asked(&mut underway);
        underway.placed(first, at(2, 9));
        underway.decided(at(2, 8), Some(Ok(Applied::NoChange)));
        assert!(underway.proposals().is_empty(), "it may still be committed");
        underway.decided(at(3, 9), None);
        assert_eq!(ticket(&mut underway), first);
        underway.placed(first, at(3, 10));
        underway.decided(at(3, 10), Some(Ok(Applied::TopicDefaultsSet)));
        underway.answer();
        assert_eq!(
            answer.try_recv().unwrap().unwrap(),
            Applied::TopicDefaultsSet
        );
    }

    #[test]
    fn a_command_whose_caller_has_gone_is_not_proposed_later() {
        let mut underway = Underway::default();
        let (ticket, answer) = asked(&mut underway);
        assert!(underway.not_leader(ticket, None).is_none());
        drop(answer);
        assert!(underway.proposals().is_empty());
    }

    #[test]
    fn nobody_waits_for_ever() {
        let mut underway = Underway::default();
        let (ticket, mut skipped) = asked(&mut underway);
        underway.placed(ticket, at(1, 5));
        underway.expire(0, 4);
        assert!(skipped.try_recv().is_err());
        underway.expire(0, 5);
        let unknown = skipped.try_recv().unwrap().unwrap_err();
        assert!(matches!(unknown, BrokerError::CommandUnknown));
        let (ticket, mut idle) = asked(&mut underway);
        assert!(underway.not_leader(ticket, None).is_none());
        underway.expire(QUORUM_WAIT.as_millis() as u64, 5);
        let lost = idle.try_recv().unwrap().unwrap_err();
        assert!(matches!(lost, BrokerError::NoQuorum));
    }
}
