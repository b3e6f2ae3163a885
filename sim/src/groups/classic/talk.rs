//! Messages between classic members and the broker.

use headwater_core::group::classic::{GenerationId, MemberAssignment};
use headwater_core::group::{Rejection, Request, Response};
use headwater_log::PartitionKey;
use uuid::Uuid;

/// A member's request, as the checks need it.
#[derive(Clone, Debug)]
pub(in crate::groups) enum Question {
    Join,
    Sync(GenerationId),
    Heartbeat,
    Leave,
    Fetch,
    Commit {
        number: u64,
        generation: GenerationId,
        places: Vec<(PartitionKey, u64)>,
    },
}

/// A request in flight.
#[derive(Debug)]
pub(in crate::groups) struct ClassicAsked {
    pub(super) place: usize,
    pub(super) connection: u64,
    pub(super) question: Question,
    pub(super) request: Request,
}

/// A response in flight.
#[derive(Debug)]
pub(in crate::groups) struct ClassicSaid {
    pub(super) connection: u64,
    pub(super) result: Result<Response, Rejection>,
}

/// Encodes a member's assignment: the number of the whole assignment, and the member's partitions.
pub(super) fn write_assignment(number: u64, partitions: Vec<PartitionKey>) -> MemberAssignment {
    let mut bytes = number.to_be_bytes().to_vec();
    for partition in &partitions {
        bytes.extend(partition.topic.as_bytes());
        bytes.extend(partition.index.to_be_bytes());
    }
    MemberAssignment {
        bytes: bytes.into(),
        partitions,
    }
}

/// Decodes the output of [`write_assignment`].
pub(super) fn read_assignment(bytes: &[u8]) -> (u64, Vec<PartitionKey>) {
    let (number, partitions) = bytes.split_at(8);
    let partitions = partitions.chunks(20).map(|partition| {
        let (topic, index) = partition.split_at(16);
        PartitionKey {
            topic: Uuid::from_slice(topic).expect("it has 16 bytes"),
            index: u32::from_be_bytes(index.try_into().expect("it has 4 bytes")),
        }
    });
    let number = u64::from_be_bytes(number.try_into().expect("it has 8 bytes"));
    (number, partitions.collect())
}
