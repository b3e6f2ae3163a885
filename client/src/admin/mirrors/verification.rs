//! Compares many partitions of a mirror with their source.

use headwater_proto::v1;

use crate::admin::Admin;
use crate::error::Error;
use crate::limits;
use crate::wire::{partition_number, unsigned};

/// A partition of a mirror's source.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SourcePartition {
    /// The topic's name at the source.
    pub topic: String,
    /// The partition index.
    pub partition: u32,
}

impl SourcePartition {
    /// Names a partition by its topic's name at the source.
    pub fn new(topic: impl Into<String>, partition: u32) -> SourcePartition {
        SourcePartition {
            topic: topic.into(),
            partition,
        }
    }
}

/// The result of comparing one partition with its source.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct VerifiedPartition {
    /// The first compared offset.
    pub start_offset: u64,
    /// The offset after the last compared one.
    pub end_offset: u64,
    /// The number of records that were equal in the source and the copy.
    pub equal_records: u64,
    /// The first offset at which the source and the copy differ.
    pub difference_offset: Option<u64>,
    /// A description of the difference at `difference_offset`. Empty if there is none.
    pub difference: String,
    /// The offsets that could not be compared.
    pub uncompared: Vec<UncomparedOffsets>,
    /// The reason why the comparison has failed. No other field is then set.
    pub error: Option<String>,
}

/// A range of offsets that a verification could not compare.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UncomparedOffsets {
    /// The first offset.
    pub start_offset: u64,
    /// The offset after the last one.
    pub end_offset: u64,
    /// The cause, with the remedy if there is one.
    pub cause: String,
}

impl VerifiedPartition {
    /// Whether all offsets were compared, and none differs.
    pub fn is_copied(&self) -> bool {
        self.difference_offset.is_none() && self.uncompared.is_empty() && self.error.is_none()
    }

    fn from_wire(partition: v1::VerifiedPartition) -> VerifiedPartition {
        let uncompared = partition.uncompared.into_iter();
        let uncompared = uncompared.map(|it| UncomparedOffsets {
            start_offset: unsigned(it.start_offset),
            end_offset: unsigned(it.end_offset),
            cause: it.cause,
        });
        VerifiedPartition {
            start_offset: unsigned(partition.start_offset),
            end_offset: unsigned(partition.end_offset),
            equal_records: unsigned(partition.equal_records),
            difference_offset: partition.difference_offset.map(unsigned),
            difference: partition.difference,
            uncompared: uncompared.collect(),
            error: partition.error,
        }
    }
}

impl Admin {
    /// Compares up to 100 partitions with their source, in parallel, and returns one result for
    /// each. It compares up to the source's ends at the start of the call, and waits up to 10
    /// seconds for the copy to reach them.
    ///
    /// The broker reads all records of both sides, so the deadline is a day, not the request
    /// timeout. A broker that reports no [inventory](Admin::get_mirror_with_inventory) is too old
    /// for this call, and rejects it.
    pub async fn verify_mirror_partitions(
        &self,
        name: &str,
        partitions: &[SourcePartition],
    ) -> Result<Vec<VerifiedPartition>, Error> {
        if partitions.is_empty() {
            return Ok(Vec::new());
        }
        let partitions = partitions.iter().map(|it| v1::SourcePartition {
            topic: it.topic.clone(),
            partition: partition_number(it.partition),
        });
        let transport = self.transport().with_timeout(limits::MIRROR_SCAN_TIMEOUT);
        let request = transport.unary_request(v1::VerifyMirrorRequest {
            name: name.to_owned(),
            partitions: partitions.collect(),
            ..v1::VerifyMirrorRequest::default()
        });
        let response = transport.mirror_service().verify_mirror(request).await;
        let response = response.map_err(|it| transport.error(it))?.into_inner();
        let results = response.partitions.into_iter();
        Ok(results.map(VerifiedPartition::from_wire).collect())
    }
}
