//! Encodes and decodes the envelope around every record in a coordinator's log, for groups and
//! transactions alike. Protobuf tags and numbers must not change; `docs/internals/format/groups.md`
//! describes them.

use prost::Message as _;

use crate::ids::TopicId;
use crate::metadata::WireError;
use crate::pb::group::Record;
use crate::pb::group::record::Body;

/// The record version that this build writes, and the highest it can read.
const VERSION: u32 = 1;

/// Encodes the value of a record in the coordinator's log. For a group's record, `key` names the
/// group. `key` is empty if `body` itself names the subject of the record.
pub(crate) fn encode_envelope(key: String, body: Body) -> Vec<u8> {
    let envelope = Record {
        version: VERSION,
        group: key,
        body: Some(body),
    };
    envelope.encode_to_vec()
}

/// Returns the key and the body.
pub(crate) fn decode_envelope(value: &[u8]) -> Result<(String, Body), WireError> {
    let envelope = Record::decode(value)?;
    if envelope.version > VERSION {
        return Err(WireError::UnsupportedVersion {
            what: "the version of a group's record,",
            found: envelope.version.into(),
            supported_max: VERSION.into(),
        });
    }
    let body = envelope
        .body
        .ok_or_else(|| malformed("the body of a group's record", "missing"))?;
    Ok((envelope.group, body))
}

pub(crate) fn topic_id(bytes: &[u8]) -> Result<TopicId, WireError> {
    TopicId::from_slice(bytes).ok_or_else(|| malformed("the id of a topic", bytes))
}

pub(crate) fn malformed(what: &str, value: impl std::fmt::Debug) -> WireError {
    WireError::Malformed(format!("{what} is {value:?}"))
}
