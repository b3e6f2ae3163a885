//! Admin operations on partitions: leaders, offsets and record deletion.

use headwater_proto::v1;

use super::Admin;
use crate::error::Error;
use crate::record::Position;
use crate::types::{DeletedRecords, ListPartitionsResponse, Partition, PartitionOffset};
use crate::wire::{partition_number, wire_offset};

impl Admin {
    /// Lists a topic's partitions with their leaders, replicas, offsets and sizes.
    ///
    /// A partition whose leader did not respond is marked [`unreported`](Partition::unreported),
    /// and its offsets and sizes are 0.
    pub async fn list_partitions(&self, topic: &str) -> Result<Vec<Partition>, Error> {
        Ok(self.describe_partitions(topic).await?.partitions)
    }

    /// Like [`list_partitions`](Admin::list_partitions), but also lists the leaders that did not
    /// respond.
    pub async fn describe_partitions(&self, topic: &str) -> Result<ListPartitionsResponse, Error> {
        let topic = topic.to_owned();
        let request = self
            .transport()
            .unary_request(v1::ListPartitionsRequest { topic });
        self.unwrap_response(
            self.transport()
                .topic_service()
                .list_partitions(request)
                .await,
        )
    }

    /// Resolves a position to an offset for each of the given partitions.
    ///
    /// The results are in the order of `queries`, and each may carry its own error.
    pub async fn list_offsets(
        &self,
        topic: &str,
        queries: &[(u32, Position)],
    ) -> Result<Vec<PartitionOffset>, Error> {
        let to_wire = |(partition, position): &(u32, Position)| v1::ListOffsetsPartition {
            partition: partition_number(*partition),
            position: Some((*position).into()),
        };
        let request = self.transport().unary_request(v1::ListOffsetsRequest {
            topic: topic.to_owned(),
            partitions: queries.iter().map(to_wire).collect(),
            isolation: self.brokers.config().isolation(),
        });
        let response = self.transport().topic_service().list_offsets(request).await;
        check_entry_count(queries.len(), self.unwrap_response(response)?.offsets)
    }

    /// Deletes the records before an offset in each of the given partitions, by advancing the log
    /// start offset.
    ///
    /// An offset of `None` means the high watermark, which deletes all records. The results are in
    /// the order of `before`, and each may carry its own error.
    pub async fn delete_records(
        &self,
        topic: &str,
        before: &[(u32, Option<u64>)],
    ) -> Result<Vec<DeletedRecords>, Error> {
        let to_wire = |(partition, offset): &(u32, Option<u64>)| v1::DeleteRecordsPartition {
            partition: partition_number(*partition),
            before_offset: offset.map_or(-1, wire_offset),
        };
        let request = self.transport().unary_request(v1::DeleteRecordsRequest {
            topic: topic.to_owned(),
            partitions: before.iter().map(to_wire).collect(),
        });
        let response = self
            .transport()
            .topic_service()
            .delete_records(request)
            .await;
        check_entry_count(before.len(), self.unwrap_response(response)?.partitions)
    }
}

fn check_entry_count<A>(expected: usize, responses: Vec<A>) -> Result<Vec<A>, Error> {
    if responses.len() == expected {
        Ok(responses)
    } else {
        Err(Error::protocol(
            "the response does not have one entry for each request",
        ))
    }
}
