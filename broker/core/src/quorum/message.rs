//! Raft messages between brokers.

use bytes::Bytes;
use prost::Message as _;

use super::entry::{Entry, Position};
use super::voters::Voters;
use crate::metadata::WireError;
use crate::pb::quorum as pb;
use crate::pb::quorum::raft_message::Body as Kind;

/// A Raft message. It may be lost, duplicated or reordered.
#[derive(Clone, Debug)]
pub struct Message {
    /// The sender's term, or the term it is campaigning for.
    pub(super) term: u64,
    /// Send time, by the sender's clock, from a random origin.
    pub(super) sent_ms: u64,
    /// [`Message::sent_ms`] of the last message that the sender got from the receiver, or 0 if
    /// none.
    pub(super) echo_ms: u64,
    pub(super) body: Body,
}

#[derive(Clone, Debug)]
pub(super) enum Body {
    /// Requests a vote. A pre-vote only checks whether the sender would win.
    RequestVote {
        last_log: Position,
        is_pre_vote: bool,
        /// The current leader requested this election as part of a leadership transfer, so voters
        /// grant the vote even if they have a live leader.
        is_transfer: bool,
    },
    /// The response to a vote request.
    Vote { is_granted: bool, is_pre_vote: bool },
    /// AppendEntries: the entries after `prev_log`, or none for a heartbeat.
    Append {
        prev_log: Position,
        entries: Vec<Entry>,
        commit_index: u64,
    },
    /// InstallSnapshot: replaces entries that the leader has compacted.
    InstallSnapshot(Snapshot),
    /// The response to an append or snapshot. The sender's log matches the leader's up to
    /// `match_index`. If `is_rejected`, the entries were not appended.
    AppendResponse { match_index: u64, is_rejected: bool },
    /// Instructs the receiver to campaign immediately. Sent only to brokers that support feature
    /// level 7.
    TimeoutNow,
    /// Requests the leader's snapshot, because the sender's image has diverged.
    RequestSnapshot,
}

/// An encoded image and its position in the log.
#[derive(Clone, Debug)]
pub(super) struct Snapshot {
    pub(super) last: Position,
    pub(super) checksum: u32,
    pub(super) voters: Voters,
    pub(super) image: Bytes,
}

impl Message {
    /// Encodes the message for the network.
    pub fn encode(&self) -> Vec<u8> {
        let kind = match &self.body {
            Body::RequestVote {
                last_log: last,
                is_pre_vote,
                is_transfer,
            } => Kind::VoteRequest(pb::VoteRequest {
                last_log_term: last.term,
                last_log_index: last.index,
                pre_vote: *is_pre_vote,
                leadership_transfer: *is_transfer,
            }),
            Body::Vote {
                is_granted,
                is_pre_vote,
            } => Kind::VoteResponse(pb::VoteResponse {
                granted: *is_granted,
                pre_vote: *is_pre_vote,
            }),
            Body::Append {
                prev_log: previous,
                entries,
                commit_index: committed,
            } => Kind::AppendRequest(pb::AppendRequest {
                prev_log_term: previous.term,
                prev_log_index: previous.index,
                entries: entries.iter().map(pb::Entry::from).collect(),
                commit_index: *committed,
            }),
            Body::TimeoutNow => Kind::TimeoutNow(pb::TimeoutNow {}),
            Body::RequestSnapshot => Kind::SnapshotRequest(pb::SnapshotRequest {}),
            Body::InstallSnapshot(snapshot) => Kind::InstallSnapshot(snapshot.into()),
            Body::AppendResponse {
                match_index,
                is_rejected,
            } => Kind::AppendResponse(pb::AppendResponse {
                match_index: *match_index,
                rejected: *is_rejected,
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

    /// Decodes the output of [`Message::encode`].
    pub fn decode(bytes: Bytes) -> Result<Message, WireError> {
        let envelope = pb::RaftMessage::decode(bytes)?;
        let kind = envelope.body.ok_or_else(|| {
            WireError::Malformed("a quorum message has an unknown kind".to_owned())
        })?;
        let body = match kind {
            Kind::VoteRequest(request) => Body::RequestVote {
                last_log: Position {
                    term: request.last_log_term,
                    index: request.last_log_index,
                },
                is_pre_vote: request.pre_vote,
                is_transfer: request.leadership_transfer,
            },
            Kind::VoteResponse(vote) => Body::Vote {
                is_granted: vote.granted,
                is_pre_vote: vote.pre_vote,
            },
            Kind::AppendRequest(append) => Body::Append {
                prev_log: Position {
                    term: append.prev_log_term,
                    index: append.prev_log_index,
                },
                entries: append.entries.into_iter().map(Entry::from).collect(),
                commit_index: append.commit_index,
            },
            Kind::TimeoutNow(pb::TimeoutNow {}) => Body::TimeoutNow,
            Kind::SnapshotRequest(pb::SnapshotRequest {}) => Body::RequestSnapshot,
            Kind::InstallSnapshot(snapshot) => Body::InstallSnapshot(snapshot.into()),
            Kind::AppendResponse(response) => Body::AppendResponse {
                match_index: response.match_index,
                is_rejected: response.rejected,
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
