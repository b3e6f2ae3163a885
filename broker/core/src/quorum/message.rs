//! What brokers of the quorum tell each other.

use bytes::Bytes;
use prost::Message as _;

use super::entry::{Entry, EntryMessage, Position};
use super::voters::{Voters, VotersMessage};
use crate::metadata::WireError;

/// One message. It may get lost, come twice, or after later ones.
#[derive(Clone, Debug)]
pub struct Message {
    /// The sender's term, or the one that it asks for.
    pub(super) term: u64,
    /// When it was sent, by the sender's clock.
    pub(super) sent_ms: u64,
    /// [`Message::sent_ms`] of the receiver's last message that the sender has got; 0 if there was none.
    pub(super) echo_ms: u64,
    pub(super) body: Body,
}

#[derive(Clone, Debug)]
pub(super) enum Body {
    /// May the sender lead? In a trial it only asks whether it would be elected.
    AskVote {
        last: Position,
        is_trial: bool,
        /// The leader has asked for this election, so voters that still hear it vote too.
        is_transfer: bool,
    },
    /// The answer.
    Vote { is_granted: bool, is_trial: bool },
    /// The leader's entries behind `previous`, perhaps none.
    Append {
        previous: Position,
        entries: Vec<Entry>,
        /// Index of the last entry that is committed.
        committed: u64,
    },
    /// The leader's image, in the place of entries that it does not have any more.
    Install(Snapshot),
    /// The sender's log agrees with the leader's up to the index `has`, and what lies behind it was not taken if
    /// `is_refused`.
    Appended { has: u64, is_refused: bool },
    /// The leader asks the receiver to campaign at once. Only for brokers that support feature level 7.
    TimeoutNow,
}

/// An image, and where in the log it stands.
#[derive(Clone, Debug)]
pub(super) struct Snapshot {
    pub(super) last: Position,
    pub(super) checksum: u32,
    pub(super) voters: Voters,
    pub(super) image: Bytes,
}

#[derive(Clone, PartialEq, prost::Message)]
struct Envelope {
    #[prost(uint64, tag = "1")]
    term: u64,
    #[prost(uint64, tag = "2")]
    sent_ms: u64,
    #[prost(uint64, tag = "3")]
    echo_ms: u64,
    #[prost(oneof = "Kind", tags = "4, 5, 6, 7, 8, 9")]
    kind: Option<Kind>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum Kind {
    #[prost(message, tag = "4")]
    AskVote(AskVoteMessage),
    #[prost(message, tag = "5")]
    Vote(VoteMessage),
    #[prost(message, tag = "6")]
    Append(AppendMessage),
    #[prost(message, tag = "7")]
    Install(SnapshotMessage),
    #[prost(message, tag = "8")]
    Appended(AppendedMessage),
    #[prost(message, tag = "9")]
    TimeoutNow(()),
}

#[derive(Clone, PartialEq, prost::Message)]
struct AskVoteMessage {
    #[prost(uint64, tag = "1")]
    last_term: u64,
    #[prost(uint64, tag = "2")]
    last_index: u64,
    #[prost(bool, tag = "3")]
    is_trial: bool,
    #[prost(bool, tag = "4")]
    is_transfer: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
struct VoteMessage {
    #[prost(bool, tag = "1")]
    is_granted: bool,
    #[prost(bool, tag = "2")]
    is_trial: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
struct AppendMessage {
    #[prost(uint64, tag = "1")]
    previous_term: u64,
    #[prost(uint64, tag = "2")]
    previous_index: u64,
    #[prost(message, repeated, tag = "3")]
    entries: Vec<EntryMessage>,
    #[prost(uint64, tag = "4")]
    committed: u64,
}

/// A snapshot on the disk and between brokers.
#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct SnapshotMessage {
    #[prost(uint64, tag = "1")]
    term: u64,
    #[prost(uint64, tag = "2")]
    index: u64,
    #[prost(fixed32, tag = "3")]
    checksum: u32,
    #[prost(message, optional, tag = "4")]
    voters: Option<VotersMessage>,
    #[prost(bytes = "bytes", tag = "5")]
    image: Bytes,
}

#[derive(Clone, PartialEq, prost::Message)]
struct AppendedMessage {
    #[prost(uint64, tag = "1")]
    has: u64,
    #[prost(bool, tag = "2")]
    is_refused: bool,
}

impl Message {
    /// The form in which it travels.
    pub fn encode(&self) -> Vec<u8> {
        let kind = match &self.body {
            Body::AskVote {
                last,
                is_trial,
                is_transfer,
            } => Kind::AskVote(AskVoteMessage {
                last_term: last.term,
                last_index: last.index,
                is_trial: *is_trial,
                is_transfer: *is_transfer,
            }),
            Body::Vote {
                is_granted,
                is_trial,
            } => Kind::Vote(VoteMessage {
                is_granted: *is_granted,
                is_trial: *is_trial,
            }),
            Body::Append {
                previous,
                entries,
                committed,
            } => Kind::Append(AppendMessage {
                previous_term: previous.term,
                previous_index: previous.index,
                entries: entries.iter().map(EntryMessage::from).collect(),
                committed: *committed,
            }),
            Body::TimeoutNow => Kind::TimeoutNow(()),
            Body::Install(snapshot) => Kind::Install(snapshot.into()),
            Body::Appended { has, is_refused } => Kind::Appended(AppendedMessage {
                has: *has,
                is_refused: *is_refused,
            }),
        };
        let envelope = Envelope {
            term: self.term,
            sent_ms: self.sent_ms,
            echo_ms: self.echo_ms,
            kind: Some(kind),
        };
        envelope.encode_to_vec()
    }

    /// Reads what [`Message::encode`] has made.
    pub fn decode(bytes: Bytes) -> Result<Message, WireError> {
        let envelope = Envelope::decode(bytes)?;
        let kind = envelope.kind.ok_or_else(|| {
            WireError::Malformed("a message of the quorum says nothing that is known".to_owned())
        })?;
        let body = match kind {
            Kind::AskVote(ask) => Body::AskVote {
                last: Position {
                    term: ask.last_term,
                    index: ask.last_index,
                },
                is_trial: ask.is_trial,
                is_transfer: ask.is_transfer,
            },
            Kind::Vote(vote) => Body::Vote {
                is_granted: vote.is_granted,
                is_trial: vote.is_trial,
            },
            Kind::Append(append) => Body::Append {
                previous: Position {
                    term: append.previous_term,
                    index: append.previous_index,
                },
                entries: append.entries.into_iter().map(Entry::from).collect(),
                committed: append.committed,
            },
            Kind::TimeoutNow(()) => Body::TimeoutNow,
            Kind::Install(snapshot) => Body::Install(snapshot.into()),
            Kind::Appended(AppendedMessage { has, is_refused }) => {
                Body::Appended { has, is_refused }
            }
        };
        Ok(Message {
            term: envelope.term,
            sent_ms: envelope.sent_ms,
            echo_ms: envelope.echo_ms,
            body,
        })
    }
}

impl From<&Snapshot> for SnapshotMessage {
    fn from(snapshot: &Snapshot) -> SnapshotMessage {
        SnapshotMessage {
            term: snapshot.last.term,
            index: snapshot.last.index,
            checksum: snapshot.checksum,
            voters: Some((&snapshot.voters).into()),
            image: snapshot.image.clone(),
        }
    }
}

impl From<SnapshotMessage> for Snapshot {
    fn from(message: SnapshotMessage) -> Snapshot {
        Snapshot {
            last: Position {
                term: message.term,
                index: message.index,
            },
            checksum: message.checksum,
            voters: message.voters.map(Voters::from).unwrap_or_default(),
            image: message.image,
        }
    }
}
