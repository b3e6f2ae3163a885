//! Raft consensus on the metadata, as a function of time, messages and a disk.
//!
//! The leader appends each [`Command`] to a log that all brokers replicate. An entry is committed
//! once a majority of the [`Voters`] has it on disk, and each broker then applies it to its own
//! [`Image`]. Rejected commands are in the log too and change nothing, so every broker derives each
//! command's result itself.
//!
//! ```text
//!   start        applied = committed            end
//!     |  entries applied to the   |  not yet on a     |
//!     |  image                    |  majority         |
//! ```
//!
//! Non-voting brokers are learners, which replicate the log too. Once enough have caught up, the
//! leader promotes them, from one voter straight to three and from three to five: two voters would
//! be less available than one.
//!
//! A [`Quorum`] changes only inside [`Quorum::turn`], which syncs votes, terms and entries before
//! it returns its outputs. Every message carries its send time and echoes that of the peer's latest
//! message, so each broker knows the latest time at which the quorum certainly heard from it
//! ([`Status::confirmed_ms`]).
//!
//! `docs/format/metadata.md` describes the files. `tests/` runs a cluster on faulty disks and
//! networks.

mod ballot;
mod contact;
mod entry;
mod follow;
#[cfg(test)]
mod golden;
mod lead;
mod log;
mod message;
mod rejoin;
mod stand;
mod survivor;
#[cfg(test)]
mod tests;
mod transfer;
mod upkeep;
mod voters;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_log::Disk;

use self::ballot::Ballot;
use self::contact::Contact;
pub use self::entry::Position;
use self::entry::{Payload, unread};
use self::lead::Leading;
pub use self::lead::Progress;
use self::log::Log;
use self::message::Body;
pub use self::message::Message;
use self::rejoin::Rejoin;
use self::stand::Candidate;
pub use self::survivor::Survivor;
pub use self::voters::Voters;
use crate::ids::BrokerId;
use crate::metadata::{
    Applied, Command, EncodedCommand, Image, LocalBackend, MetadataError, Refused, decode_image,
};
use crate::replica::Ticket;

/// An input to the Raft state machine.
#[derive(Debug)]
pub enum Input {
    /// A message from another broker.
    Message { from: BrokerId, message: Message },
    /// Proposes a command.
    Propose {
        /// Identifies the proposal in the outputs.
        ticket: Ticket,
        command: EncodedCommand,
    },
}

/// An output of a Raft step.
#[derive(Debug)]
pub enum Output {
    /// Sends a message to another broker, best effort.
    Send { to: BrokerId, message: Message },
    /// The command was appended to the log. It takes effect only if [`Output::Decided`] reports
    /// exactly this position.
    Placed { ticket: Ticket, at: Position },
    /// The proposal was dropped, because this broker is not the leader.
    NotLeader {
        ticket: Ticket,
        /// The current leader, if known.
        leader: Option<BrokerId>,
    },
    /// An entry is committed. Any proposal of a lower term at this index or after it is lost.
    Decided {
        at: Position,
        /// The command's result, or `None` if the entry is not a command.
        result: Option<Result<Applied, Refused>>,
    },
}

/// The time and randomness for one step.
#[derive(Clone, Copy, Debug)]
pub struct Context {
    /// Monotonic time.
    pub now_ms: u64,
    /// Randomizes the election timeout.
    pub random: u64,
}

/// This broker's view of the quorum.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Status {
    /// The current Raft term.
    pub term: u64,
    /// The current leader, if known.
    pub leader: Option<BrokerId>,
    pub voters: Voters,
    /// Index of the last entry applied to the image.
    pub applied: u64,
    /// Monotonic send time of this broker's latest message that the quorum has certainly received.
    pub confirmed_ms: Option<u64>,
    /// `confirmed_ms` while this broker may act on its leaderships; see [`lease`](crate::lease).
    pub lease_ms: Option<u64>,
    /// The image contains everything committed before this monotonic time.
    pub informed_ms: Option<u64>,
    /// Progress of every current or former voter. Empty unless this broker is the leader.
    pub progress: BTreeMap<BrokerId, Progress>,
}

/// One broker's Raft node.
pub struct Quorum {
    own: BrokerId,
    log: Log,
    ballot: Ballot,
    image: Arc<Image>,
    /// Index of the last entry applied to the image.
    applied: u64,
    /// The commit index.
    committed: u64,
    role: Role,
    leader: Option<BrokerId>,
    /// The most recent known leader.
    former_leader: Option<BrokerId>,
    /// Start of the election timer: the last message from the leader, or the last vote granted.
    calm_since_ms: u64,
    /// The current randomized election timeout.
    patience_ms: u64,
    contacts: BTreeMap<BrokerId, Contact>,
    /// Local send time of the latest message that the leader echoed while this broker had caught up
    /// with its commit index.
    followed_ms: Option<u64>,
    /// Set until the broker has caught up after damage to its log or vote.
    rejoin: Option<Rejoin>,
    /// The newest confirmation under any leader, which bridges elections.
    last_confirmed_ms: Option<u64>,
    /// [`Status::lease_ms`].
    lease_ms: Option<u64>,
    /// Set by [`Quorum::resign`].
    is_resigning: bool,
    outputs: Vec<Output>,
}

enum Role {
    Follower,
    Candidate(Candidate),
    Leader(Leading),
}

impl Quorum {
    /// Opens a data directory whose metadata has [`Format::Quorum`](crate::metadata::Format).
    ///
    /// # Errors
    /// [`MetadataError::Damaged`] if an acknowledged entry or vote cannot be read.
    pub fn open(disk: Arc<dyn Disk>, own: BrokerId) -> Result<Quorum, MetadataError> {
        let (log, image) = Log::open(disk.clone())?;
        let ballot = Ballot::open(disk.as_ref())?;
        Ok(Quorum::new(own, log, ballot, image))
    }

    /// Starts with an empty data directory. The leader sends all state.
    pub fn join(disk: Arc<dyn Disk>, own: BrokerId) -> Result<Quorum, MetadataError> {
        let image = Image::default();
        let ballot = Ballot::create(disk.as_ref())?;
        let log = Log::create(disk, &image)?;
        Ok(Quorum::new(own, log, ballot, image))
    }

    /// Converts a standalone broker's metadata into a quorum with that broker as its only voter.
    /// Older versions can no longer open the data directory.
    pub fn found(
        disk: Arc<dyn Disk>,
        alone: &mut LocalBackend,
        own: BrokerId,
    ) -> Result<Quorum, MetadataError> {
        Ballot::create(disk.as_ref())?;
        let (file, image) = alone.parts();
        log::found(file, image, own)?;
        Quorum::open(disk, own)
    }

    fn new(own: BrokerId, log: Log, ballot: Ballot, image: Image) -> Quorum {
        let start = log.start().index;
        Quorum {
            own,
            ballot,
            image: Arc::new(image),
            applied: start,
            committed: start,
            role: Role::Follower,
            leader: None,
            former_leader: None,
            calm_since_ms: 0,
            patience_ms: 0,
            contacts: BTreeMap::new(),
            followed_ms: None,
            rejoin: None,
            last_confirmed_ms: None,
            lease_ms: None,
            is_resigning: false,
            outputs: Vec::new(),
            log,
        }
    }

    /// Returns the image with all entries applied that are known to be committed.
    pub fn image(&self) -> &Arc<Image> {
        &self.image
    }

    /// Returns each broker's address for `listener` from its newest registration on this disk,
    /// committed or not. After a restart, the image alone is as old as the snapshot until a leader
    /// is found.
    pub fn logged_addresses(&self, listener: &str) -> BTreeSet<String> {
        let mut addresses = BTreeMap::new();
        for broker in self.image.brokers() {
            addresses.insert(broker.storage, broker.addresses.get(listener).cloned());
        }
        for entry in (self.applied + 1..).map_while(|index| self.log.entry(index)) {
            if let Ok(Some(Command::RegisterBroker(mut broker))) = entry.command() {
                addresses.insert(broker.storage, broker.addresses.remove(listener));
            }
        }
        addresses.into_values().flatten().collect()
    }

    pub fn status(&self, context: &Context) -> Status {
        Status {
            term: self.ballot.term(),
            leader: self.leader,
            voters: self.log.voters().clone(),
            applied: self.applied,
            confirmed_ms: self.session_ms(context),
            lease_ms: self.lease_ms,
            informed_ms: self.informed_ms(context),
            progress: self.progress(context),
        }
    }

    /// Applies the inputs in order, fires timers and returns the outputs.
    ///
    /// # Errors
    /// Fails on a disk error, without outputs. If the disk is full, the next step retries;
    /// otherwise the broker must stop.
    pub fn turn(
        &mut self,
        context: &Context,
        inputs: impl IntoIterator<Item = Input>,
    ) -> Result<Vec<Output>, MetadataError> {
        if self.patience_ms == 0 {
            self.calm(context);
        }
        for input in inputs {
            match input {
                Input::Message { from, message } => self.receive(context, from, message)?,
                Input::Propose { ticket, command } => self.propose(ticket, command),
            }
        }
        match &self.role {
            Role::Leader(_) => self.keep_up(context),
            Role::Follower | Role::Candidate(_) => self.stand_if_due(context),
        }
        self.ballot.save()?;
        self.log.save()?;
        self.commit();
        self.apply()?;
        self.finish_rejoin()?;
        self.spread(context);
        self.send_timeout_now(context);
        self.last_confirmed_ms = self.last_confirmed_ms.max(self.confirmed_ms(context));
        self.renew_lease(context);
        Ok(std::mem::take(&mut self.outputs))
    }

    fn propose(&mut self, ticket: Ticket, command: EncodedCommand) {
        self.outputs.push(match &self.role {
            // Accept nothing during a transfer, or the target could never catch up. The proposer
            // retries.
            Role::Leader(leading) if leading.transfer.is_some() => Output::NotLeader {
                ticket,
                leader: None,
            },
            Role::Leader(_) => Output::Placed {
                ticket,
                at: self
                    .log
                    .push(self.ballot.term(), Payload::Command(command.into())),
            },
            Role::Follower | Role::Candidate(_) => Output::NotLeader {
                ticket,
                leader: self.leader,
            },
        });
    }

    fn receive(
        &mut self,
        context: &Context,
        from: BrokerId,
        message: Message,
    ) -> Result<(), MetadataError> {
        // Ignore retired brokers: those dropped by a recovery can elect a leader among themselves.
        // A decommissioned one only sends acknowledgements.
        let is_acknowledgement =
            matches!(message.body, Body::Appended { .. }) && message.term <= self.ballot.term();
        if self.image.is_retired(from) && !self.log.voters().has(from) && !is_acknowledgement {
            return Ok(());
        }
        self.contacts
            .entry(from)
            .or_default()
            .heard(context.now_ms, self.ballot.term(), &message);
        let Message { term, body, .. } = message;
        match body {
            Body::AskVote {
                last,
                is_trial,
                is_transfer,
            } => {
                if is_transfer || !self.has_live_leader(context) {
                    self.asked_for_vote(context, from, term, last, is_trial);
                }
            }
            Body::TimeoutNow => self.receive_timeout_now(context, from, term),
            Body::Vote {
                is_granted,
                is_trial,
            } => self.voted(context, from, term, is_granted, is_trial),
            Body::Append {
                previous,
                entries,
                committed,
            } => {
                if self.is_led_by(context, from, term) {
                    self.append(context, from, previous, entries, committed)?;
                }
            }
            Body::Install(snapshot) => {
                let image = decode_image(&snapshot.image).map_err(unread)?;
                if self.is_foreign(&image) {
                    tracing::error!(%from, "refused the image of another cluster");
                } else if self.is_led_by(context, from, term) {
                    self.install(context, from, &snapshot, image)?;
                }
            }
            Body::Appended { has, is_refused } => {
                self.appended(context, from, term, has, is_refused)
            }
        }
        Ok(())
    }

    /// Applies all committed entries to the image.
    fn apply(&mut self) -> Result<(), MetadataError> {
        while self.applied < self.committed {
            let index = self.applied + 1;
            let entry = self
                .log
                .entry(index)
                .expect("committed entries are in the log");
            let at = Position {
                term: entry.term,
                index,
            };
            let result = match entry.command()? {
                Some(command) => Some(Arc::make_mut(&mut self.image).apply(&command)),
                None => None,
            };
            self.outputs.push(Output::Decided { at, result });
            self.applied = index;
        }
        self.log.compact_if_long(self.applied, &self.image)
    }

    /// Advances to a later term, with no vote cast yet.
    fn enter(&mut self, context: &Context, term: u64) {
        self.ballot.enter(term);
        self.follow(None);
        self.calm(context);
    }

    fn follow(&mut self, leader: Option<BrokerId>) {
        self.role = Role::Follower;
        self.leader = leader;
        self.former_leader = leader.or(self.former_leader);
    }

    fn send(&mut self, context: &Context, to: BrokerId, term: u64, body: Body) {
        let contact = self.contacts.entry(to).or_default();
        let message = Message {
            term,
            sent_ms: context.now_ms,
            echo_ms: match self.rejoin {
                Some(_) => 0,
                None => contact.echo_for(&body),
            },
            body,
        };
        self.outputs.push(Output::Send { to, message });
    }
}
