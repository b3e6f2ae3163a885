//! Entries of the quorum's log.

use bytes::Bytes;
use headwater_log::{crc32c, crc32c_append};
use prost::Message as _;

use super::voters::Voters;
use crate::metadata::{
    Command, MetadataError, Outcome, WireError, decode_command, unreadable, unsupported_version,
};
use crate::pb::quorum as pb;

/// An entry's term and index, which identify it uniquely.
///
/// The log with the greater last position is the more up-to-date one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Position {
    /// The term of the leader that wrote the entry.
    pub term: u64,
    /// Starts at 1.
    pub index: u64,
}

/// A log entry, identical on every broker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Entry {
    pub(super) term: u64,
    /// CRC-32C of the previous checksum, the index, the term and the payload. Two logs that agree
    /// on it agree on all earlier entries.
    pub(super) checksum: u32,
    payload: Bytes,
}

/// The content of an entry.
pub(super) enum Payload {
    /// The no-op entry that a new leader appends.
    Noop,
    /// A membership change, effective from this entry on.
    Voters(Voters),
    /// A command in its persisted form, below feature level 9.
    Command(Bytes),
    /// A command's outcome in its persisted form.
    Outcome(Bytes),
}

impl Entry {
    /// Creates the entry at `position`, chained to `previous_checksum`.
    pub(super) fn new(position: Position, previous_checksum: u32, payload: Payload) -> Entry {
        let mut message = pb::EntryPayload::default();
        match payload {
            Payload::Noop => {}
            Payload::Voters(voters) => message.voters = Some((&voters).into()),
            Payload::Command(command) => message.command = Some(command),
            Payload::Outcome(outcome) => message.outcome = Some(outcome),
        }
        let payload = Bytes::from(message.encode_to_vec());
        Entry {
            term: position.term,
            checksum: checksum(position, previous_checksum, &payload),
            payload,
        }
    }

    /// Whether the entry's checksum matches this index and `previous_checksum`.
    pub(super) fn checksum_matches(&self, index: u64, previous_checksum: u32) -> bool {
        let position = Position {
            term: self.term,
            index,
        };
        self.checksum == checksum(position, previous_checksum, &self.payload)
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.payload.len()
    }

    /// Decodes the command, if the entry holds one.
    pub(super) fn command(&self) -> Result<Option<Command>, MetadataError> {
        let command = self.read()?.command;
        command
            .map(|command| decode_command(&command))
            .transpose()
            .map_err(decode_error)
    }

    /// Decodes the outcome, if the entry holds one.
    pub(super) fn outcome(&self) -> Result<Option<Outcome>, MetadataError> {
        let outcome = self.read()?.outcome.map(|bytes| Outcome::decode(&bytes));
        outcome.transpose().map_err(decode_error)
    }

    /// Decodes the new voters, if the entry is a membership change.
    pub(super) fn voters(&self) -> Result<Option<Voters>, MetadataError> {
        Ok(self.read()?.voters.map(Voters::from))
    }

    fn read(&self) -> Result<pb::EntryPayload, MetadataError> {
        pb::EntryPayload::decode(self.payload.clone()).map_err(|error| decode_error(error.into()))
    }
}

/// Converts the failure to decode an entry whose checksum is valid.
pub(super) fn decode_error(error: WireError) -> MetadataError {
    match error {
        WireError::UnsupportedVersion {
            what,
            found,
            supported_max: known,
        } => unsupported_version(what, found, known),
        WireError::Malformed(detail) => unreadable(&detail),
    }
}

fn checksum(position: Position, previous_checksum: u32, payload: &[u8]) -> u32 {
    let crc = crc32c(&previous_checksum.to_le_bytes());
    let crc = crc32c_append(crc, &position.index.to_le_bytes());
    let crc = crc32c_append(crc, &position.term.to_le_bytes());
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
