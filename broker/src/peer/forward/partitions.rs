//! Forwards clients' requests to other brokers through the public services.

use std::time::Duration;

use headwater_core::ids::BrokerId;
use headwater_core::reason::Reason;
use headwater_proto::v1;
use headwater_proto::v1::consumer_service_client::ConsumerServiceClient;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use headwater_record::{LeaderEpoch, Offset};
use tonic::{Request, Status};

use super::Forwarding;
use crate::error::BrokerError;
use crate::limits::FORWARD_TIMEOUT;
use crate::partition::fetch::{FetchEntry, FetchedPartition, Payload, ReadTerms};
use crate::partition::read::{Bounds, Position, Resolved};
use crate::partition::route::Elsewhere;
use crate::rpc::convert;

impl Forwarding {
    /// Fetches partitions from their leader.
    pub(crate) async fn fetch(
        &self,
        leader: BrokerId,
        entries: &[&FetchEntry],
        terms: &ReadTerms,
    ) -> Vec<FetchedPartition> {
        let wire = |bytes: usize| i32::try_from(bytes).unwrap_or(i32::MAX);
        let partitions = entries.iter().map(|entry| v1::FetchPartition {
            topic: entry.partition.topic().to_string(),
            topic_id: entry.partition.key().topic.to_string(),
            partition: entry.partition.key().index as i32,
            position: Some(convert::position_to_wire(entry.position)),
            max_bytes: wire(entry.bytes_max),
            leader_epoch: entry.leader_epoch.map(|epoch| epoch.0 as i32),
        });
        let encoding = match terms.records {
            true => v1::Encoding::Records,
            false => v1::Encoding::Batches,
        };
        let request = v1::FetchRequest {
            partitions: partitions.collect(),
            max_wait_ms: wire(terms.wait.as_millis() as usize),
            min_bytes: wire(terms.bytes_min),
            max_bytes: wire(terms.bytes_max.max(1)),
            encoding: encoding.into(),
        };
        let fetched = async {
            let service = ConsumerServiceClient::new(self.channel(leader)?);
            let mut service = service.max_decoding_message_size(usize::MAX);
            let fetched = service.fetch(within(terms.wait, request)).await?;
            Ok::<_, Status>(fetched.into_inner().partitions)
        };
        let fetched = fetched.await.unwrap_or_else(|status| {
            tracing::info!(%leader, %status, "cannot fetch from the partitions' leader");
            Vec::new()
        });
        let mut fetched = fetched.into_iter();
        let answers = entries.iter().map(|entry| match fetched.next() {
            Some(data) => fetched_partition(data, entry),
            None => FetchedPartition::failed(unreached(
                entry.partition.topic(),
                entry.partition.key().index,
            )),
        });
        answers.collect()
    }

    /// Resolves a position on the partition's leader.
    pub(crate) async fn resolve(
        &self,
        partition: &Elsewhere,
        position: Position,
    ) -> Result<Resolved, BrokerError> {
        let request = v1::ListOffsetsRequest {
            topic: partition.topic.to_string(),
            partitions: vec![v1::ListOffsetsPartition {
                partition: partition.key.index as i32,
                position: Some(convert::position_to_wire(position)),
            }],
        };
        let found = self.topics(partition.leader, |mut service| async move {
            let found = service
                .list_offsets(within(Duration::ZERO, request))
                .await?;
            Ok(found.into_inner().offsets.pop())
        });
        let found = found.await.flatten();
        let found = found.ok_or_else(|| unreached(&partition.topic, partition.key.index))?;
        if let Some(error) = found.error {
            return Err(told(error, position));
        }
        let offset = |offset| Offset::from_i64(offset).unwrap_or_default();
        Ok(Resolved {
            offset: offset(found.offset),
            timestamp_ms: found.timestamp_ms,
            bounds: Bounds {
                log_start: offset(found.log_start_offset),
                high_watermark: offset(found.high_watermark),
                leader_epoch: LeaderEpoch(found.leader_epoch as u32),
            },
        })
    }

    /// Advances a partition's log start offset to `before`, or to the high watermark if it is
    /// `None`.
    pub(crate) async fn delete_records(
        &self,
        partition: &Elsewhere,
        before: Option<Offset>,
    ) -> Result<Offset, BrokerError> {
        let request = v1::DeleteRecordsRequest {
            topic: partition.topic.to_string(),
            partitions: vec![v1::DeleteRecordsPartition {
                partition: partition.key.index as i32,
                before_offset: before.map_or(-1, Offset::to_i64),
            }],
        };
        let deleted = self.topics(partition.leader, |mut service| async move {
            let deleted = service
                .delete_records(within(Duration::ZERO, request))
                .await?;
            Ok(deleted.into_inner().partitions.pop())
        });
        let deleted = deleted.await.flatten();
        let deleted = deleted.ok_or_else(|| unreached(&partition.topic, partition.key.index))?;
        match deleted.error {
            Some(error) => Err(told(error, Position::Earliest)),
            None => Ok(Offset::from_i64(deleted.log_start_offset).unwrap_or_default()),
        }
    }

    /// Returns a broker's report on the partitions of `topic` that it leads. Empty if the broker is
    /// unreachable.
    pub(crate) async fn list_partitions(
        &self,
        leader: BrokerId,
        topic: &str,
    ) -> Vec<v1::Partition> {
        let topic = topic.to_owned();
        let listed = self.topics(leader, |mut service| async move {
            let request = within(Duration::ZERO, v1::ListPartitionsRequest { topic });
            Ok(service.list_partitions(request).await?.into_inner())
        });
        let mut partitions = listed.await.unwrap_or_default().partitions;
        partitions.retain(|partition| partition.leader == leader.0 as i32 && !partition.unreported);
        partitions
    }

    async fn topics<T, F: Future<Output = Result<T, Status>>>(
        &self,
        leader: BrokerId,
        ask: impl FnOnce(TopicServiceClient<crate::peer::PeerChannel>) -> F,
    ) -> Option<T> {
        let asked = async { ask(TopicServiceClient::new(self.channel(leader)?)).await };
        let answer = asked.await;
        answer
            .inspect_err(|status| tracing::info!(%leader, %status, "cannot reach a broker"))
            .ok()
    }
}

/// Builds a request whose timeout exceeds `wait` by the forwarding timeout.
fn within<T>(wait: Duration, message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(wait + FORWARD_TIMEOUT);
    request
}

/// The error for a leader that is stepping down or is unreachable from this broker.
fn unreached(topic: &str, partition: u32) -> BrokerError {
    BrokerError::PartitionOffline {
        topic: topic.to_owned(),
        partition,
    }
}

fn fetched_partition(data: v1::PartitionData, entry: &FetchEntry) -> FetchedPartition {
    let offset = |offset| Offset::from_i64(offset).unwrap_or_default();
    let next_offset = match (&data.error, entry.position) {
        // Older leaders report the end of the records that the error replaced.
        (Some(_), Position::Offset(asked)) => data.next_offset.min(asked),
        _ => data.next_offset,
    };
    let result = match (data.error, data.records.is_empty()) {
        (Some(error), _) => Err(told(error, entry.position)),
        (None, true) => Ok(Payload::Batches(data.batches)),
        (None, false) => Ok(Payload::Records(
            data.records
                .into_iter()
                .map(convert::stored_record)
                .collect(),
        )),
    };
    FetchedPartition {
        bounds: Some(Bounds {
            log_start: offset(data.log_start_offset),
            high_watermark: offset(data.high_watermark),
            leader_epoch: LeaderEpoch(data.leader_epoch as u32),
        }),
        next_offset: offset(next_offset),
        result,
    }
}

/// Converts another broker's error. An out-of-range offset gets its own variant, because callers
/// act on it.
fn told(error: v1::Error, asked: Position) -> BrokerError {
    let fact = |name: &str| error.metadata.get(name);
    let offset = |name: &str| Offset::from_i64(fact(name)?.parse().ok()?);
    let reason = Reason::of_name(&error.reason).unwrap_or(Reason::ReadFailed);
    if let (Reason::OffsetOutOfRange, Some(start), Some(end), Position::Offset(asked)) = (
        reason,
        offset("log_start_offset"),
        offset("high_watermark"),
        asked,
    ) {
        return BrokerError::OffsetOutOfRange {
            topic: fact("topic").cloned().unwrap_or_default(),
            partition: fact("partition")
                .and_then(|number| number.parse().ok())
                .unwrap_or_default(),
            asked,
            start,
            end,
        };
    }
    BrokerError::Told {
        lost: offset("from_offset")
            .zip(offset("to_offset"))
            .map(|(start, end)| start..end),
        reason,
        message: error.message,
        facts: error.metadata,
    }
}
