//! Partitions: who leads them, and how far they reach.

use headwater_proto::v1;

use super::Admin;
use crate::error::Error;
use crate::record::Position;
use crate::types::{DeletedRecords, ListPartitionsResponse, Partition, PartitionOffset};
use crate::wire::{partition_number, wire_offset};

impl Admin {
    /// The partitions of a topic: leaders, replicas, offsets, sizes. A partition without an answer from its leader is
    /// [`unreported`](Partition::unreported), and its offsets and sizes are 0.
    pub async fn list_partitions(&self, topic: &str) -> Result<Vec<Partition>, Error> {
        Ok(self.describe_partitions(topic).await?.partitions)
    }

    /// The same, with the leaders that did not answer.
    pub async fn describe_partitions(&self, topic: &str) -> Result<ListPartitionsResponse, Error> {
        let topic = topic.to_owned();
        let request = self.any().unary(v1::ListPartitionsRequest { topic });
        self.answer(self.any().topic_service().list_partitions(request).await)
    }

    /// Turns positions into offsets; answers come in the order of the questions, and each may
    /// hold an error of its own.
    pub async fn list_offsets(
        &self,
        topic: &str,
        questions: &[(u32, Position)],
    ) -> Result<Vec<PartitionOffset>, Error> {
        let question = |(partition, position): &(u32, Position)| v1::ListOffsetsPartition {
            partition: partition_number(*partition),
            position: Some((*position).into()),
        };
        let request = self.any().unary(v1::ListOffsetsRequest {
            topic: topic.to_owned(),
            partitions: questions.iter().map(question).collect(),
        });
        let answer = self.any().topic_service().list_offsets(request).await;
        one_for_each(questions.len(), self.answer(answer)?.offsets)
    }

    /// Moves log starts forward to the given offsets, or to the high watermark (`None`). Answers
    /// come in the order of the request, and each may hold an error of its own.
    pub async fn delete_records(
        &self,
        topic: &str,
        before: &[(u32, Option<u64>)],
    ) -> Result<Vec<DeletedRecords>, Error> {
        let question = |(partition, offset): &(u32, Option<u64>)| v1::DeleteRecordsPartition {
            partition: partition_number(*partition),
            before_offset: offset.map_or(-1, wire_offset),
        };
        let request = self.any().unary(v1::DeleteRecordsRequest {
            topic: topic.to_owned(),
            partitions: before.iter().map(question).collect(),
        });
        let answer = self.any().topic_service().delete_records(request).await;
        one_for_each(before.len(), self.answer(answer)?.partitions)
    }
}

fn one_for_each<A>(questions: usize, answers: Vec<A>) -> Result<Vec<A>, Error> {
    match answers.len() == questions {
        true => Ok(answers),
        false => Err(Error::protocol(
            "the response does not have one entry for each request",
        )),
    }
}
