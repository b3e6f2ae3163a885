//! How several brokers agree on the metadata: Raft, as a function of time, messages and a disk.
//!
//! One broker leads the quorum. It puts each [`Command`] at the end of a log that all brokers
//! copy; what a majority of the [`Voters`] has on its disks is committed, and each broker applies it to its own
//! [`Image`]. Refused commands are in the log as well and change nothing, so every broker knows for itself what became of
//! each command.
//!
//! ```text
//!   start        applied = committed            end
//!     |  entries that changed the |  on the way to a  |
//!     |  image                    |  majority         |
//! ```
//!
//! Brokers that do not vote learn: they copy the log like all others. Once enough of them have caught up, the leader makes
//! them voters, from one to three in one step and from three to five: two voters would be worse than one.
//!
//! A [`Quorum`] changes only inside [`Quorum::turn`]. What a turn answers has been synced in it: votes, terms and entries.
//! Every message says when it was sent and which of the other side's has come last, so that each broker knows until when
//! the quorum has surely heard it ([`Status::confirmed_ms`]).
//!
//! `docs/format/metadata.md` has the files, `tests/` a cluster on bad disks and networks.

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

/// What a broker of the quorum is told.
#[derive(Debug)]
pub enum Input {
    /// Another broker says something.
    Message {
        /// Who.
        from: BrokerId,
        /// What.
        message: Message,
    },
    /// A command is to be decided.
    Propose {
        /// For the answer.
        ticket: Ticket,
        /// What.
        command: EncodedCommand,
    },
}

/// What follows from a turn.
#[derive(Debug)]
pub enum Output {
    /// Tell another broker, if it can be reached.
    Send {
        /// Whom.
        to: BrokerId,
        /// What.
        message: Message,
    },
    /// The command stands in the log. It counts once [`Output::Decided`] names this very position.
    Placed {
        /// Of the proposal.
        ticket: Ticket,
        /// Where.
        at: Position,
    },
    /// This broker does not lead the quorum, so it has done nothing.
    NotLeader {
        /// Of the proposal.
        ticket: Ticket,
        /// Who leads, if that is known.
        leader: Option<BrokerId>,
    },
    /// An entry is committed. If another one of a lower term was placed here or behind, that is lost for good.
    Decided {
        /// Where.
        at: Position,
        /// What became of the command; `None` if the entry is none.
        result: Option<Result<Applied, Refused>>,
    },
}

/// What surrounds a turn.
#[derive(Clone, Copy, Debug)]
pub struct Context {
    /// The monotonic clock, in milliseconds.
    pub now_ms: u64,
    /// A random number.
    pub random: u64,
}

/// How the quorum stands, as this broker knows it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Status {
    /// Number of the present leadership.
    pub term: u64,
    /// Who leads, if that is known.
    pub leader: Option<BrokerId>,
    /// Who votes.
    pub voters: Voters,
    /// Index of the last entry that the image holds.
    pub applied: u64,
    /// When this broker sent the last message that the quorum has surely got, by its monotonic clock in milliseconds.
    pub confirmed_ms: Option<u64>,
    /// `confirmed_ms` while this broker may act on its leaderships; see [`lease`](crate::lease).
    pub lease_ms: Option<u64>,
    /// The image holds all that was committed before this time, by this broker's monotonic clock in milliseconds.
    pub informed_ms: Option<u64>,
    /// Every present or former voter. Empty unless this broker leads.
    pub progress: BTreeMap<BrokerId, Progress>,
}

/// One broker's part in the quorum.
pub struct Quorum {
    own: BrokerId,
    log: Log,
    ballot: Ballot,
    image: Arc<Image>,
    /// Index of the last entry that the image holds.
    applied: u64,
    /// Index of the last entry that is known to be committed.
    committed: u64,
    role: Role,
    leader: Option<BrokerId>,
    /// Who was last heard as leader.
    former_leader: Option<BrokerId>,
    /// When the leader was last heard, or somebody else was given a vote.
    calm_since_ms: u64,
    /// How long it may be silent until this broker stands for election.
    patience_ms: u64,
    contacts: BTreeMap<BrokerId, Contact>,
    /// When the leader was last asked for news of which this broker has all, by this broker's clock.
    followed_ms: Option<u64>,
    /// Set until the broker has caught up after damage to its log or vote.
    rejoin: Option<Rejoin>,
    /// The newest confirmation under any leader. It bridges an election.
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
    /// Reads the metadata of a data directory in which it is [`Format::Quorum`](crate::metadata::Format).
    ///
    /// # Errors
    /// [`MetadataError::Damaged`] where something that was promised to others cannot be read.
    pub fn open(disk: Arc<dyn Disk>, own: BrokerId) -> Result<Quorum, MetadataError> {
        let (log, image) = Log::open(disk.clone())?;
        let ballot = Ballot::open(disk.as_ref())?;
        Ok(Quorum::new(own, log, ballot, image))
    }

    /// Begins in an empty data directory: the leader sends everything else.
    pub fn join(disk: Arc<dyn Disk>, own: BrokerId) -> Result<Quorum, MetadataError> {
        let image = Image::default();
        let ballot = Ballot::create(disk.as_ref())?;
        let log = Log::create(disk, &image)?;
        Ok(Quorum::new(own, log, ballot, image))
    }

    /// Makes the metadata of a broker that was alone the quorum's, of which it is the only voter. An older program does not
    /// open the data directory any more.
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

    /// The metadata after everything that is known to be committed.
    pub fn image(&self) -> &Arc<Image> {
        &self.image
    }

    /// Each broker's address for `listener`, from its newest registration on this disk, committed or not. After a restart the
    /// image alone is as old as the snapshot until a leader is found.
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

    /// How the quorum stands.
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

    /// Applies inputs in order, and time, and says what follows.
    ///
    /// # Errors
    /// When the disk fails. Nothing is said then. On a full disk the next turn tries again; else the broker has to stop.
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
            // The successor could never catch up. The proposer retries.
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
        // Brokers that a recovery gave up can elect a leader among themselves. A decommissioned one only acknowledges.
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

    /// Brings the image up to what is committed.
    fn apply(&mut self) -> Result<(), MetadataError> {
        while self.applied < self.committed {
            let index = self.applied + 1;
            let entry = self.log.entry(index).expect("what is committed is here");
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

    /// Goes on under a later term, in which nobody was given a vote yet.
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
