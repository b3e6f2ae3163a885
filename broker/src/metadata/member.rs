//! Drives this broker's quorum state machine: feeds it messages, commands and time, and executes
//! its outputs.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::limits::QUORUM_SESSION_MS;
use headwater_core::metadata::{Command, EncodedCommand, Image, MetadataError};
use headwater_core::quorum::{Context, Input, Message, Output, Position, Quorum, Status};
use headwater_core::replica::Ticket;
use tokio::sync::{mpsc, oneshot, watch};

use super::Reply;
use super::pending::{ForwardOutcome, PendingCommands};
use crate::runtime::clock::Clock;
use crate::storage::session::Session;

/// The channels and clock of a quorum member.
#[derive(Clone)]
pub(crate) struct MemberParts {
    /// Queue of messages for other brokers.
    pub(crate) outbox: mpsc::UnboundedSender<Outgoing>,
    pub(crate) clock: Clock,
    /// Extended whenever the quorum acknowledges this broker.
    pub(crate) session: Session,
    /// Publishes the quorum's status.
    pub(crate) status: watch::Sender<Status>,
}

/// An outgoing message for another broker.
pub(crate) enum Outgoing {
    /// A Raft message.
    Message { to: BrokerId, message: Message },
    /// A command for the quorum's leader.
    Command {
        to: BrokerId,
        ticket: Ticket,
        command: EncodedCommand,
    },
}

/// An input to a quorum member other than this broker's own commands.
pub(super) enum MemberEvent {
    /// A message from another broker of the quorum.
    Input(Input),
    /// Another broker's command to append to the log.
    Append {
        command: EncodedCommand,
        reply: oneshot::Sender<Option<Position>>,
    },
    /// This broker is shutting down. The reply says whether it is the quorum's leader and another
    /// voter can take over.
    Resign { reply: oneshot::Sender<bool> },
    /// The outcome of forwarding a command.
    Forwarded {
        ticket: Ticket,
        forwarded: ForwardOutcome,
    },
}

pub(super) struct Member {
    quorum: Quorum,
    parts: MemberParts,
    pending: PendingCommands,
    /// Reply channels for other brokers' commands. Their tickets count down from `u64::MAX`, so
    /// that they do not collide with those of local commands, which count up.
    remote_appends: BTreeMap<Ticket, oneshot::Sender<Option<Position>>>,
    inputs: Vec<Input>,
    /// The last known leader and the time when it was last seen. Cleared once the loss of the
    /// quorum has been logged.
    last_leader: Option<(BrokerId, u64)>,
}

impl Member {
    pub(super) fn new(quorum: Quorum, parts: MemberParts) -> Member {
        Member {
            quorum,
            parts,
            pending: PendingCommands::default(),
            remote_appends: BTreeMap::new(),
            inputs: Vec::new(),
            last_leader: None,
        }
    }

    pub(super) fn image(&self) -> &Arc<Image> {
        self.quorum.image()
    }

    /// Queues a command of this broker.
    pub(super) fn propose(&mut self, command: &Command, reply: Reply) {
        match EncodedCommand::encode(command, self.quorum.image()) {
            Ok(command) => self.pending.add(self.now_ms(), command, reply),
            Err(rejected) => drop(reply.send(Err(rejected.into()))),
        }
    }

    pub(super) fn handle_event(&mut self, event: MemberEvent) {
        match event {
            MemberEvent::Input(input) => self.inputs.push(input),
            MemberEvent::Append { command, reply } => {
                let last = self.remote_appends.first_key_value();
                let ticket = Ticket(last.map_or(u64::MAX, |(last, _)| last.0 - 1));
                self.remote_appends.insert(ticket, reply);
                self.inputs.push(Input::Propose { ticket, command });
            }
            MemberEvent::Resign { reply } => {
                let context = self.context();
                let _ = reply.send(self.quorum.resign(&context));
            }
            MemberEvent::Forwarded { ticket, forwarded } => {
                self.pending.outcome(ticket, forwarded);
            }
        }
    }

    fn now_ms(&self) -> u64 {
        self.parts.clock.now().monotonic_ms
    }

    fn context(&self) -> Context {
        Context {
            now_ms: self.now_ms(),
            random: rand::random(),
        }
    }

    /// Logs one warning when the quorum has had no leader for a full session timeout. A normal
    /// election takes less time than that.
    fn warn_if_quorum_lost(&mut self, now_ms: u64, status: &Status) {
        if let Some(leader) = status.leader {
            self.last_leader = Some((leader, now_ms));
        } else if let Some((last_leader, seen_ms)) = self
            .last_leader
            .take_if(|(_, seen_ms)| now_ms.saturating_sub(*seen_ms) >= QUORUM_SESSION_MS)
        {
            let voters: Vec<u32> = status.voters.current.iter().map(|id| id.0).collect();
            tracing::warn!(
                %last_leader,
                term = status.term,
                ?voters,
                leaderless_ms = now_ms - seen_ms,
                "this broker has lost the quorum"
            );
        }
    }

    /// Steps the quorum with all queued inputs.
    pub(super) fn step(&mut self) -> Result<(), MetadataError> {
        let context = self.context();
        let mut inputs = std::mem::take(&mut self.inputs);
        inputs.extend(self.pending.proposals());
        for output in self.quorum.step(&context, inputs)? {
            self.execute(output);
        }
        let status = self.quorum.status(&context);
        self.pending.expire(context.now_ms, status.applied_index);
        self.warn_if_quorum_lost(context.now_ms, &status);
        self.parts.session.update(&status);
        self.parts.status.send_if_modified(|published| {
            let is_changed = (published.term, published.leader, &published.voters)
                != (status.term, status.leader, &status.voters);
            if is_changed {
                let leader = status.leader.map(tracing::field::display);
                let voters = &status.voters.current;
                tracing::info!(
                    leader,
                    term = status.term,
                    ?voters,
                    "the quorum state has changed"
                );
            }
            *published = status;
            is_changed
        });
        Ok(())
    }

    /// Replies to the commands proposed on this broker. Call it after publishing the image, so that
    /// a caller sees the effect of its command, such as a topic that it has created.
    pub(super) fn send_replies(&mut self) {
        self.pending.send_replies();
    }

    fn execute(&mut self, output: Output) {
        match output {
            Output::Send { to, message } => self.send(Outgoing::Message { to, message }),
            Output::Appended {
                ticket,
                position: at,
            } => match self.remote_appends.remove(&ticket) {
                Some(reply) => _ = reply.send(Some(at)),
                None => self.pending.on_appended(ticket, at),
            },
            Output::NotLeader { ticket, leader } => {
                if let Some(reply) = self.remote_appends.remove(&ticket) {
                    let _ = reply.send(None);
                } else if let Some((to, command)) = self.pending.on_not_leader(ticket, leader) {
                    self.send(Outgoing::Command {
                        to,
                        ticket,
                        command,
                    });
                }
            }
            Output::Committed {
                position: at,
                result,
            } => self.pending.on_committed(at, result),
        }
    }

    fn send(&self, outgoing: Outgoing) {
        drop(self.parts.outbox.send(outgoing));
    }
}
