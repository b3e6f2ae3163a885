//! What brokers of the quorum tell each other.

use bytes::Bytes;
use prost::Message as _;

use super::entry::{Entry, Position};
use super::voters::Voters;
use crate::metadata::WireError;
use crate::pb::quorum as pb;
use crate::pb::quorum::raft_message::Body as Kind;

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

impl Message {
    /// The form in which it travels.
    pub fn encode(&self) -> Vec<u8> {
        let kind = match &self.body {
            Body::AskVote {
                last,
                is_trial,
                is_transfer,
            } => Kind::VoteRequest(pb::VoteRequest {
                last_log_term: last.term,
                last_log_index: last.index,
                pre_vote: *is_trial,
                leadership_transfer: *is_transfer,
            }),
            Body::Vote {
                is_granted,
                is_trial,
            } => Kind::VoteResponse(pb::VoteResponse {
                granted: *is_granted,
                pre_vote: *is_trial,
            }),
            Body::Append {
                previous,
                entries,
                committed,
            } => Kind::AppendRequest(pb::AppendRequest {
                prev_log_term: previous.term,
                prev_log_index: previous.index,
                entries: entries.iter().map(pb::Entry::from).collect(),
                commit_index: *committed,
            }),
            Body::TimeoutNow => Kind::TimeoutNow(pb::TimeoutNow {}),
            Body::Install(snapshot) => Kind::InstallSnapshot(snapshot.into()),
            Body::Appended { has, is_refused } => Kind::AppendResponse(pb::AppendResponse {
                match_index: *has,
                rejected: *is_refused,
            }),
        };
        let envelope = pb::RaftMessage {
            term: self.term,
            sent_ms: self.sent_ms,
            echo_ms: self.echo_ms,
            body: Some(kind),
        };
        envelope.encode_to_vec()
    }

    /// Reads what [`Message::encode`] has made.
    pub fn decode(bytes: Bytes) -> Result<Message, WireError> {
        let envelope = pb::RaftMessage::decode(bytes)?;
        let kind = envelope.body.ok_or_else(|| {
            WireError::Malformed("a message of the quorum says nothing that is known".to_owned())
        })?;
        let body = match kind {
            Kind::VoteRequest(ask) => Body::AskVote {
                last: Position {
                    term: ask.last_log_term,
                    index: ask.last_log_index,
                },
                is_trial: ask.pre_vote,
                is_transfer: ask.leadership_transfer,
            },
            Kind::VoteResponse(vote) => Body::Vote {
                is_granted: vote.granted,
                is_trial: vote.pre_vote,
            },
            Kind::AppendRequest(append) => Body::Append {
                previous: Position {
                    term: append.prev_log_term,
                    index: append.prev_log_index,
                },
                entries: append.entries.into_iter().map(Entry::from).collect(),
                committed: append.commit_index,
            },
            Kind::TimeoutNow(pb::TimeoutNow {}) => Body::TimeoutNow,
            Kind::InstallSnapshot(snapshot) => Body::Install(snapshot.into()),
            Kind::AppendResponse(response) => Body::Appended {
                has: response.match_index,
                is_refused: response.rejected,
            },
        };
        Ok(Message {
            term: envelope.term,
            sent_ms: envelope.sent_ms,
            echo_ms: envelope.echo_ms,
            body,
        })
    }
}

impl From<&Snapshot> for pb::Snapshot {
    fn from(snapshot: &Snapshot) -> pb::Snapshot {
        pb::Snapshot {
            term: snapshot.last.term,
            index: snapshot.last.index,
            checksum: snapshot.checksum,
            voters: Some((&snapshot.voters).into()),
            image: snapshot.image.clone(),
        }
    }
}

impl From<pb::Snapshot> for Snapshot {
    fn from(message: pb::Snapshot) -> Snapshot {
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
