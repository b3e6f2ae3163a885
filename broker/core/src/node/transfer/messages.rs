//! The messages with which a leader offers transfer objects to a follower, and the follower reports
//! its downloads. They travel on the replication stream.

use std::ops::Range;

use crc_fast::CrcAlgorithm;

use crate::ids::Peer;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ObjectId {
    /// The leader process that packed the object.
    pub leader: Peer,
    pub sequence: u64,
}

/// A reference to whole batches within a transfer object that the stream's leader has uploaded.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ObjectRange {
    pub sequence: u64,
    pub bytes: Range<usize>,
}

/// A request to download the part of an object that holds all batches for one follower.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Offer {
    pub object: ObjectId,
    pub bytes: Range<usize>,
    /// The checksum of the whole range. A batch's own CRC is not enough, because it covers neither
    /// the batch's offset nor its epoch.
    pub checksum: u32,
}

/// A follower's response to an [`Offer`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Download {
    pub sequence: u64,
    pub error: Option<String>,
}

/// Tells a follower which objects to download, and which to drop.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Notices {
    pub offers: Vec<Offer>,
    /// The sequence numbers of objects that the follower can drop, because no later response
    /// references them.
    pub released: Vec<u64>,
}

impl Notices {
    pub fn is_empty(&self) -> bool {
        self.offers.is_empty() && self.released.is_empty()
    }
}

pub(super) fn checksum(bytes: &[u8]) -> u32 {
    crc_fast::checksum(CrcAlgorithm::Crc32Iscsi, bytes) as u32
}
