//! Encoding of the identity file.

use headwater_log::{crc32c, crc32c_append};
use prost::Message as _;

use super::IdentityState;
use crate::ids::{BrokerId, ClusterId, IncarnationId, StorageId};
use crate::limits::{BOOT_ID_BYTES_MAX, INCARNATIONS_MAX};
use crate::pb::metadata as pb;

/// Size of the header that precedes the message. The header holds the magic bytes, the format
/// version (u32), the message length (u32), and a CRC-32C (u32) of the other header fields and the
/// message. Integers are little-endian.
const HEADER_BYTES: usize = 20;
/// The version that this build writes, and the newest it can read.
pub(super) const FORMAT_VERSION: u32 = 1;
const MAGIC: &[u8; 8] = b"HWIDENTY";

/// A failure to decode the identity file.
pub(super) enum FileError {
    /// Written by a newer version.
    UnsupportedVersion {
        version: u32,
    },
    Damaged {
        position: usize,
        detail: String,
    },
}

pub(super) fn encode(state: &IdentityState) -> Vec<u8> {
    let message = pb::Identity {
        storage: state.storage.0.into(),
        cluster: state
            .cluster
            .map_or_else(Vec::new, |cluster| cluster.0.into()),
        broker: state.broker.map_or(0, |broker| broker.0),
        boot_id: state.boot_id.clone(),
        incarnations: state.incarnations.iter().map(|id| id.0.into()).collect(),
        last_write_time_ms: state.last_wall_ms,
        clean_shutdown: state.clean_shutdown,
    };
    let message = message.encode_to_vec();
    let len = u32::try_from(message.len()).expect("an identity's parts are bounded");
    let mut bytes = Vec::with_capacity(HEADER_BYTES + message.len());
    bytes.extend(MAGIC);
    bytes.extend(FORMAT_VERSION.to_le_bytes());
    bytes.extend(len.to_le_bytes());
    let crc = crc32c_append(crc32c(&bytes), &message);
    bytes.extend(crc.to_le_bytes());
    bytes.extend(message);
    bytes
}

pub(super) fn decode(bytes: &[u8]) -> Result<IdentityState, FileError> {
    let damaged = |position, detail: &str| FileError::Damaged {
        position,
        detail: detail.into(),
    };
    let truncated = || damaged(bytes.len(), "the file is truncated");
    let (header_without_crc, rest) = bytes
        .split_at_checked(HEADER_BYTES - 4)
        .ok_or_else(truncated)?;
    let (crc, message) = rest.split_first_chunk::<4>().ok_or_else(truncated)?;
    let (magic, rest) = header_without_crc
        .split_first_chunk::<8>()
        .ok_or_else(truncated)?;
    let (version, len) = rest.split_first_chunk::<4>().ok_or_else(truncated)?;
    if magic != MAGIC {
        return Err(damaged(0, "the file is not an identity file"));
    }
    let computed = crc32c_append(crc32c(header_without_crc), message);
    if computed != u32::from_le_bytes(*crc) {
        return Err(damaged(HEADER_BYTES - 4, "its CRC-32C differs"));
    }
    let version = u32::from_le_bytes(*version);
    if version > FORMAT_VERSION {
        return Err(FileError::UnsupportedVersion { version });
    }
    if len != (message.len() as u32).to_le_bytes() {
        return Err(damaged(bytes.len(), "its length differs"));
    }
    read_message(message).map_err(|detail| damaged(HEADER_BYTES, &detail))
}

fn read_message(bytes: &[u8]) -> Result<IdentityState, String> {
    let message = pb::Identity::decode(bytes).map_err(|error| error.to_string())?;
    let incarnation = |id: &Vec<u8>| IncarnationId::from_slice(id).ok_or("bad incarnation id");
    if message.incarnations.len() > INCARNATIONS_MAX {
        return Err(format!("{} incarnations", message.incarnations.len()));
    }
    if message.boot_id.len() > BOOT_ID_BYTES_MAX {
        return Err(format!("a boot id of {} bytes", message.boot_id.len()));
    }
    let cluster = match message.cluster.as_slice() {
        [] => None,
        id => Some(ClusterId::from_slice(id).ok_or("bad cluster id")?),
    };
    Ok(IdentityState {
        storage: StorageId::from_slice(&message.storage).ok_or("bad storage id")?,
        cluster,
        broker: (message.broker != 0).then_some(BrokerId(message.broker)),
        boot_id: message.boot_id,
        incarnations: message
            .incarnations
            .iter()
            .map(incarnation)
            .collect::<Result<_, _>>()?,
        last_wall_ms: message.last_write_time_ms,
        clean_shutdown: message.clean_shutdown,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::golden::check;
    use crate::metadata::testing::{CLUSTER, STORAGE, incarnation};

    #[test]
    fn identity_encoding_matches_golden_bytes() {
        let state = IdentityState {
            storage: STORAGE,
            cluster: Some(CLUSTER),
            broker: Some(BrokerId(3)),
            boot_id: "boot".into(),
            incarnations: vec![incarnation(7), incarnation(8)],
            last_wall_ms: Some(0),
            clean_shutdown: true,
        };
        check(
            "metadata.Identity",
            &[state],
            |state| encode(state).split_off(HEADER_BYTES),
            |bytes| read_message(bytes).unwrap(),
        );
    }
}
