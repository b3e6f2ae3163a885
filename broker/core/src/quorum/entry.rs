//! Entries of the quorum's log.

use bytes::Bytes;
use headwater_log::{crc32c, crc32c_append};
use prost::Message as _;

use super::voters::Voters;
use crate::metadata::{Command, MetadataError, WireError, decode_command, newer, unreadable};
use crate::pb::quorum as pb;

/// Where an entry is. Two different entries never have the same position.
///
/// Of two logs the one with the later last position knows more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Position {
    /// Number of the leadership that wrote it.
    pub term: u64,
    /// Its place in the log, from 1.
    pub index: u64,
}

/// An entry, the same on every broker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Entry {
    pub(super) term: u64,
    /// CRC-32C of the checksum before, the index, the term and the payload: two logs that agree in one agree in all
    /// before it.
    pub(super) checksum: u32,
    payload: Bytes,
}

/// What an entry says.
pub(super) enum Payload {
    /// A leadership begins.
    Begin,
    /// Others vote, from here on.
    Voters(Voters),
    /// A command in its persisted form.
    Command(Bytes),
}

impl Entry {
    /// The entry at `at`, behind one with the checksum `before`.
    pub(super) fn new(at: Position, before: u32, payload: Payload) -> Entry {
        let (command, voters) = match payload {
            Payload::Begin => (None, None),
            Payload::Voters(voters) => (None, Some(pb::Voters::from(&voters))),
            Payload::Command(command) => (Some(command), None),
        };
        let payload = Bytes::from(pb::EntryPayload { command, voters }.encode_to_vec());
        Entry {
            term: at.term,
            checksum: checksum(at, before, &payload),
            payload,
        }
    }

    /// Whether it is the entry with this index behind one with the checksum `before`.
    pub(super) fn follows(&self, index: u64, before: u32) -> bool {
        let at = Position {
            term: self.term,
            index,
        };
        self.checksum == checksum(at, before, &self.payload)
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.payload.len()
    }

    /// The command, if it holds one.
    pub(super) fn command(&self) -> Result<Option<Command>, MetadataError> {
        let command = self.read()?.command;
        let command = command.map(|command| decode_command(&command)).transpose();
        command.map_err(unread)
    }

    /// Who votes from here on, if it says so.
    pub(super) fn voters(&self) -> Result<Option<Voters>, MetadataError> {
        Ok(self.read()?.voters.map(Voters::from))
    }

    fn read(&self) -> Result<pb::EntryPayload, MetadataError> {
        pb::EntryPayload::decode(self.payload.clone()).map_err(|error| unread(error.into()))
    }
}

/// What an entry says cannot be understood, although its checksum is right.
pub(super) fn unread(error: WireError) -> MetadataError {
    match error {
        WireError::Newer { what, found, known } => newer(what, found, known),
        WireError::Malformed(detail) => unreadable(&detail),
    }
}

fn checksum(at: Position, before: u32, payload: &[u8]) -> u32 {
    let crc = crc32c(&before.to_le_bytes());
    let crc = crc32c_append(crc, &at.index.to_le_bytes());
    let crc = crc32c_append(crc, &at.term.to_le_bytes());
    crc32c_append(crc, payload)
}

impl From<&Entry> for pb::Entry {
    fn from(entry: &Entry) -> pb::Entry {
        pb::Entry {
            term: entry.term,
            checksum: entry.checksum,
            payload: entry.payload.clone(),
        }
    }
}

impl From<pb::Entry> for Entry {
    fn from(message: pb::Entry) -> Entry {
        Entry {
            term: message.term,
            checksum: message.checksum,
            payload: message.payload,
        }
    }
}
