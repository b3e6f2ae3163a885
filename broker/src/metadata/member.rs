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
use super::underway::{Forwarded, Underway};
use crate::clock::Clock;
use crate::session::Session;

/// The channels and clock of a quorum member.
#[derive(Clone)]
pub(crate) struct MemberParts {
    /// Queue of messages for other brokers.
    pub(crate) post: mpsc::UnboundedSender<Parcel>,
    pub(crate) clock: Clock,
    /// Extended whenever the quorum acknowledges this broker.
    pub(crate) session: Session,
    /// Publishes the quorum's status.
    pub(crate) status: watch::Sender<Status>,
}

/// An outgoing message for another broker.
pub(crate) enum Parcel {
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
pub(super) enum FromOthers {
    /// A message from another broker of the quorum.
    Input(Input),
    /// Another broker's command to append to the log.
    Place {
        command: EncodedCommand,
        reply: oneshot::Sender<Option<Position>>,
    },
    /// This broker is shutting down. The reply says whether it leads and has a successor.
    Resign { reply: oneshot::Sender<bool> },
    /// The outcome of forwarding a command.
    Forwarded {
        ticket: Ticket,
        forwarded: Forwarded,
    },
}

pub(super) struct Member {
    quorum: Quorum,
    parts: MemberParts,
    underway: Underway,
    /// Reply channels for other brokers' commands. Their tickets count down from `u64::MAX`.
    placing: BTreeMap<Ticket, oneshot::Sender<Option<Position>>>,
    inputs: Vec<Input>,
    /// The last known leader and when it was seen, until its loss is logged.
    last_leader: Option<(BrokerId, u64)>,
}

impl Member {
    pub(super) fn new(quorum: Quorum, parts: MemberParts) -> Member {
        Member {
            quorum,
            parts,
            underway: Underway::default(),
            placing: BTreeMap::new(),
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
            Ok(command) => self.underway.add(self.now_ms(), command, reply),
            Err(refused) => drop(reply.send(Err(refused.into()))),
        }
    }

    pub(super) fn take(&mut self, from_others: FromOthers) {
        match from_others {
            FromOthers::Input(input) => self.inputs.push(input),
            FromOthers::Place { command, reply } => {
                let last = self.placing.first_key_value();
                let ticket = Ticket(last.map_or(u64::MAX, |(last, _)| last.0 - 1));
                self.placing.insert(ticket, reply);
                self.inputs.push(Input::Propose { ticket, command });
            }
            FromOthers::Resign { reply } => {
                let context = self.context();
                let _ = reply.send(self.quorum.resign(&context));
            }
            FromOthers::Forwarded { ticket, forwarded } => {
                self.underway.forwarded(ticket, forwarded);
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

    /// Warns once when a whole session has passed without a leader. A normal election is shorter.
    fn warn_if_lost(&mut self, now_ms: u64, status: &Status) {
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
    pub(super) fn turn(&mut self) -> Result<(), MetadataError> {
        let context = self.context();
        let mut inputs = std::mem::take(&mut self.inputs);
        inputs.extend(self.underway.proposals());
        for output in self.quorum.step(&context, inputs)? {
            self.carry_out(output);
        }
        let status = self.quorum.status(&context);
        self.underway.expire(context.now_ms, status.applied);
        self.warn_if_lost(context.now_ms, &status);
        self.parts.session.update(&status);
        self.parts.status.send_if_modified(|known| {
            let is_news = (known.term, known.leader, &known.voters)
                != (status.term, status.leader, &status.voters);
            if is_news {
                let leader = status.leader.map(tracing::field::display);
                let voters = &status.voters.current;
                tracing::info!(
                    leader,
                    term = status.term,
                    ?voters,
                    "the quorum state has changed"
                );
            }
            *known = status;
            is_news
        });
        Ok(())
    }

    /// Replies to this broker's own commands. Call it after publishing the image, so that a caller
    /// finds the topic it has created.
    pub(super) fn answer(&mut self) {
        self.underway.answer();
    }

    fn carry_out(&mut self, output: Output) {
        match output {
            Output::Send { to, message } => self.post(Parcel::Message { to, message }),
            Output::Appended {
                ticket,
                position: at,
            } => match self.placing.remove(&ticket) {
                Some(reply) => _ = reply.send(Some(at)),
                None => self.underway.placed(ticket, at),
            },
            Output::NotLeader { ticket, leader } => {
                if let Some(reply) = self.placing.remove(&ticket) {
                    let _ = reply.send(None);
                } else if let Some((to, command)) = self.underway.not_leader(ticket, leader) {
                    self.post(Parcel::Command {
                        to,
                        ticket,
                        command,
                    });
                }
            }
            Output::Committed {
                position: at,
                result,
            } => self.underway.decided(at, result),
        }
    }

    fn post(&self, parcel: Parcel) {
        drop(self.parts.post.send(parcel));
    }
}
