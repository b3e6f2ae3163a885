//! Raft messages and entries with every field set keep their bytes.

use bytes::Bytes;

use super::entry::{Entry, Payload, Position};
use super::message::{Body, Message, Snapshot};
use super::voters::Voters;
use crate::golden::check;
use crate::ids::BrokerId;
use crate::pb::quorum as pb;

const POSITION: Position = Position {
    term: 4,
    index: 300,
};

fn voters() -> Voters {
    Voters {
        current: [1, 2, 3].map(BrokerId).into(),
        outgoing: [1, 4].map(BrokerId).into(),
    }
}

fn entries() -> [Entry; 3] {
    let command = Payload::Command(Bytes::from_static(b"command"));
    [command, Payload::Voters(voters()), Payload::Noop]
        .map(|payload| Entry::new(POSITION, 77, payload))
}

#[test]
fn messages_keep_their_bytes() {
    let vote_request = |pre_vote: bool| Body::RequestVote {
        last_log: POSITION,
        is_pre_vote: pre_vote,
        is_transfer: !pre_vote,
    };
    let vote_response = |granted: bool| Body::Vote {
        is_granted: granted,
        is_pre_vote: !granted,
    };
    let bodies = [
        vote_request(true),
        vote_request(false),
        vote_response(true),
        vote_response(false),
        Body::Append {
            prev_log: POSITION,
            entries: entries().into(),
            commit_index: 299,
        },
        Body::InstallSnapshot(Snapshot {
            last: POSITION,
            checksum: 77,
            voters: voters(),
            image: Bytes::from_static(b"image"),
        }),
        Body::AppendResponse {
            match_index: 298,
            is_rejected: true,
        },
        Body::TimeoutNow,
        Body::RequestSnapshot,
    ];
    let messages = bodies.map(|body| Message {
        term: 5,
        sent_ms: 6_000,
        echo_ms: 7_000,
        body,
    });
    check("quorum.RaftMessage", &messages, Message::encode, |bytes| {
        Message::decode(Bytes::copy_from_slice(bytes)).unwrap()
    });
}

#[test]
fn entry_payloads_keep_their_bytes() {
    let outcome = Entry::new(
        POSITION,
        77,
        Payload::Outcome(Bytes::from_static(b"outcome")),
    );
    let entries = entries().into_iter().chain([outcome]);
    let payloads: Vec<_> = entries
        .map(|it| pb::Entry::from(&it).payload.to_vec())
        .collect();
    check("quorum.EntryPayload", &payloads, Vec::clone, <[u8]>::to_vec);
}
