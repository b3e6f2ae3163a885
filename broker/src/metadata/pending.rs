//! Tracks this broker's commands from proposal to decision.

use std::collections::{BTreeMap, VecDeque};

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Applied, EncodedCommand, Rejected};
use headwater_core::quorum::{Input, Position};
use headwater_core::replica::Ticket;

use super::{Decision, Reply};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{QUORUM_DECISIONS_KEPT, QUORUM_WAIT};

/// The outcome of forwarding a command to the quorum's leader.
#[derive(Debug)]
pub(crate) enum ForwardOutcome {
    /// The command was appended at this position.
    Appended(Position),
    /// The command was not appended, and never will be.
    NotAppended,
    /// The command may or may not have been appended.
    Unknown,
}

/// Commands that await a decision.
#[derive(Default)]
pub(super) struct PendingCommands {
    next_ticket: u64,
    commands: BTreeMap<Ticket, PendingCommand>,
    /// Replies held back until the resulting image is published.
    replies: Vec<(Reply, Decision)>,
    /// Results of recently committed entries. A forwarded command can be applied here before the
    /// leader's response says at which position it was appended; its result is then looked up here.
    recent_results: VecDeque<(Position, Result<Applied, Rejected>)>,
}

struct PendingCommand {
    command: EncodedCommand,
    reply: Reply,
    deadline_ms: u64,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// Not in any log.
    Idle,
    /// Proposed to the local quorum state machine, or forwarded to another broker.
    Proposed,
    Appended(Position),
}

impl PendingCommands {
    pub(super) fn add(&mut self, now_ms: u64, command: EncodedCommand, reply: Reply) {
        self.next_ticket += 1;
        let pending_command = PendingCommand {
            command,
            reply,
            deadline_ms: now_ms + QUORUM_WAIT.as_millis() as u64,
            state: State::Idle,
        };
        self.commands
            .insert(Ticket(self.next_ticket), pending_command);
    }

    /// Returns the commands to propose next. A command whose caller has cancelled is dropped,
    /// unless it may already be in a log. Proposing it late could do harm: the registration of a
    /// broker process that has since died would displace the registration of its successor.
    pub(super) fn proposals(&mut self) -> Vec<Input> {
        self.commands.retain(|_, pending_command| {
            pending_command.state != State::Idle || !pending_command.reply.is_closed()
        });
        self.commands
            .iter_mut()
            .filter(|(_, pending_command)| pending_command.state == State::Idle)
            .map(|(&ticket, pending_command)| {
                pending_command.state = State::Proposed;
                Input::Propose {
                    ticket,
                    command: pending_command.command.clone(),
                }
            })
            .collect()
    }

    /// Handles a proposal that failed because this broker does not lead. Returns the command to
    /// forward if the leader is known; otherwise it is proposed again later.
    pub(super) fn on_not_leader(
        &mut self,
        ticket: Ticket,
        leader: Option<BrokerId>,
    ) -> Option<(BrokerId, EncodedCommand)> {
        let pending_command = self.commands.get_mut(&ticket)?;
        if leader.is_none() {
            pending_command.state = State::Idle;
        }
        Some((leader?, pending_command.command.clone()))
    }

    pub(super) fn outcome(&mut self, ticket: Ticket, outcome: ForwardOutcome) {
        match outcome {
            ForwardOutcome::Appended(at) => self.on_appended(ticket, at),
            ForwardOutcome::NotAppended => {
                if let Some(pending_command) = self.commands.get_mut(&ticket) {
                    pending_command.state = State::Idle;
                }
            }
            ForwardOutcome::Unknown => self.reply(ticket, Err(BrokerError::CommandOutcomeUnknown)),
        }
    }

    pub(super) fn on_appended(&mut self, ticket: Ticket, at: Position) {
        let decision = self
            .recent_results
            .iter()
            .find(|(position, _)| *position == at);
        if let Some((_, result)) = decision {
            let result = result.clone();
            self.reply(ticket, result.map_err(BrokerError::from));
        } else if let Some(pending_command) = self.commands.get_mut(&ticket) {
            pending_command.state = State::Appended(at);
        }
    }

    /// Handles a committed entry. A pending command that was appended in an earlier term, at or
    /// after this entry's index, can no longer be committed and is proposed again.
    pub(super) fn on_committed(&mut self, at: Position, result: Option<Result<Applied, Rejected>>) {
        let mut own_ticket = None;
        for (&ticket, pending_command) in &mut self.commands {
            match pending_command.state {
                State::Appended(position) if position == at => own_ticket = Some(ticket),
                State::Appended(position)
                    if position.term < at.term && position.index >= at.index =>
                {
                    pending_command.state = State::Idle;
                }
                _ => {}
            }
        }
        let Some(result) = result else { return };
        if let Some(ticket) = own_ticket {
            return self.reply(ticket, result.map_err(BrokerError::from));
        }
        self.recent_results.truncate(QUORUM_DECISIONS_KEPT - 1);
        self.recent_results.push_front((at, result));
    }

    /// Fails commands that timed out, and those whose result is unknown because this broker
    /// installed a snapshot instead of applying their entry.
    pub(super) fn expire(&mut self, now_ms: u64, applied: u64) {
        let is_expired = |pending_command: &PendingCommand| match pending_command.state {
            State::Appended(at) if at.index <= applied => true,
            _ => pending_command.deadline_ms <= now_ms,
        };
        let expired = self
            .commands
            .extract_if(.., |_, pending_command| is_expired(pending_command))
            .collect::<Vec<_>>();
        for (_, pending_command) in expired {
            drop(pending_command.reply.send(Err(match pending_command.state {
                State::Idle => BrokerError::NoQuorum,
                State::Proposed | State::Appended(_) => BrokerError::CommandOutcomeUnknown,
            })));
        }
    }

    fn reply(&mut self, ticket: Ticket, decision: Decision) {
        if let Some(pending_command) = self.commands.remove(&ticket) {
            self.replies.push((pending_command.reply, decision));
        }
    }

    /// Sends the held replies. Call it once the resulting image is published.
    pub(super) fn send_replies(&mut self) {
        for (reply, decision) in self.replies.drain(..) {
            drop(reply.send(decision));
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_core::metadata::{AllocateProducerIds, Command, Image};
    use tokio::sync::oneshot;

    use super::*;

    type Response = oneshot::Receiver<Result<Applied, BrokerError>>;

    fn at(term: u64, index: u64) -> Position {
        Position { term, index }
    }

    fn propose(pending: &mut PendingCommands) -> (Ticket, Response) {
        let (reply, response) = oneshot::channel();
        let command = Command::from(AllocateProducerIds { count: 1 });
        let command = EncodedCommand::encode(&command, &Image::default()).unwrap();
        pending.add(0, command, reply);
        (ticket(pending), response)
    }

    fn ticket(pending: &mut PendingCommands) -> Ticket {
        match pending.proposals().pop() {
            Some(Input::Propose { ticket, .. }) => ticket,
            other => panic!("expected a proposal, got {other:?}"),
        }
    }

    #[test]
    fn a_decision_that_arrives_before_the_position_is_found() {
        let mut pending = PendingCommands::default();
        let (ticket, mut response) = propose(&mut pending);
        pending.on_committed(at(2, 9), Some(Ok(Applied::NoChange)));
        pending.outcome(ticket, ForwardOutcome::Appended(at(2, 9)));
        pending.send_replies();
        assert_eq!(response.try_recv().unwrap().unwrap(), Applied::NoChange);
    }

    #[test]
    fn a_command_lost_by_a_deposed_leader_is_proposed_again() {
        let mut pending = PendingCommands::default();
        let (first, mut response) = propose(&mut pending);
        pending.on_appended(first, at(2, 9));
        pending.on_committed(at(2, 8), Some(Ok(Applied::NoChange)));
        assert!(pending.proposals().is_empty(), "it may still be committed");
        pending.on_committed(at(3, 9), None);
        assert_eq!(ticket(&mut pending), first);
        pending.on_appended(first, at(3, 10));
        pending.on_committed(at(3, 10), Some(Ok(Applied::TopicDefaultsSet)));
        pending.send_replies();
        assert_eq!(
            response.try_recv().unwrap().unwrap(),
            Applied::TopicDefaultsSet
        );
    }

    #[test]
    fn a_cancelled_command_is_not_proposed_later() {
        let mut pending = PendingCommands::default();
        let (ticket, response) = propose(&mut pending);
        assert!(pending.on_not_leader(ticket, None).is_none());
        drop(response);
        assert!(pending.proposals().is_empty());
    }

    #[test]
    fn every_command_eventually_gets_a_reply() {
        let mut pending = PendingCommands::default();
        let (ticket, mut skipped) = propose(&mut pending);
        pending.on_appended(ticket, at(1, 5));
        pending.expire(0, 4);
        assert!(skipped.try_recv().is_err());
        pending.expire(0, 5);
        let unknown = skipped.try_recv().unwrap().unwrap_err();
        assert!(matches!(unknown, BrokerError::CommandOutcomeUnknown));
        let (ticket, mut idle) = propose(&mut pending);
        assert!(pending.on_not_leader(ticket, None).is_none());
        pending.expire(QUORUM_WAIT.as_millis() as u64, 5);
        let lost = idle.try_recv().unwrap().unwrap_err();
        assert!(matches!(lost, BrokerError::NoQuorum));
    }
}
