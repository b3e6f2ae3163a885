//! Forwards clients' requests to the partitions' leaders, mostly through the public services.

use std::time::Duration;

use headwater_core::group::queue::RecentEpochs;
use headwater_core::ids::BrokerId;
use headwater_core::reason::Reason;
use headwater_proto::internal::v1::FindEpochEndRequest;
use headwater_proto::internal::v1::forward_service_client::ForwardServiceClient;
use headwater_proto::v1;
use headwater_proto::v1::consumer_service_client::ConsumerServiceClient;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use headwater_record::{LeaderEpoch, Offset};
use tonic::metadata::MetadataValue;
use tonic::{Request, Status};

use super::Forwarding;
use super::wire::Proto as _;
use crate::peer::rpc::convert;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::FORWARD_TIMEOUT;
use crate::storage::partition::fetch::{
    FetchEntry, FetchParams, FetchedPartition, Payload, ReadFormat,
};
use crate::storage::partition::read::{Bounds, Isolation, Position, ResolvedPosition};
use crate::storage::partition::route::{RemotePartition, Route};

/// This header requests a fetch response without records. Brokers before version 0.2.0 ignore it.
pub const WAIT_ONLY_HEADER: &str = "headwater-wait-only";
/// The limit of [`ReadFormat::FirstRecords`]. Brokers before version 0.3.0 ignore it.
pub const FIRST_RECORDS_HEADER: &str = "headwater-first-records";
/// The caller's rack. Between brokers, it asks a follower to serve the fetch. Brokers before version
/// 0.3.0 ignore that, and respond with `NOT_LEADER`.
pub const RACK_HEADER: &str = "headwater-rack";

fn fetch_request(entries: &[&FetchEntry], params: &FetchParams) -> Request<v1::FetchRequest> {
    let saturate = |value: usize| i32::try_from(value).unwrap_or(i32::MAX);
    let partitions = entries.iter().map(|entry| v1::FetchPartition {
        topic: entry.partition.topic().to_string(),
        topic_id: entry.partition.key().topic.to_string(),
        partition: entry.partition.key().index as i32,
        position: Some(convert::position_to_wire(entry.position)),
        max_bytes: saturate(entry.bytes_max),
        leader_epoch: entry.leader_epoch.map(|epoch| epoch.0 as i32),
    });
    let encoding = match params.format {
        ReadFormat::Records | ReadFormat::FirstRecords(_) => v1::Encoding::Records,
        ReadFormat::Stored | ReadFormat::Dense => v1::Encoding::Batches,
    };
    let request = v1::FetchRequest {
        partitions: partitions.collect(),
        max_wait_ms: saturate(params.wait.as_millis() as usize),
        min_bytes: saturate(params.bytes_min),
        max_bytes: saturate(params.bytes_max.max(1)),
        encoding: encoding.into(),
        accepts_gaps: params.format == ReadFormat::Stored,
        // All entries come from one request.
        isolation: entries
            .first()
            .map_or(0, |it| isolation_to_wire(it.partition.isolation())),
    };
    let mut request = with_timeout(params.wait, request);
    if let ReadFormat::FirstRecords(count) = params.format {
        let headers = request.metadata_mut();
        headers.insert(FIRST_RECORDS_HEADER, count.into());
    }
    let follower_rack = entries.iter().find_map(|entry| match &entry.partition {
        Route::Remote(remote) => remote.follower_rack.as_deref(),
        Route::Local(_) => None,
    });
    if let Some(rack) = follower_rack.and_then(|it| it.parse().ok()) {
        request.metadata_mut().insert(RACK_HEADER, rack);
    }
    request
}

impl Forwarding {
    /// Fetches partitions from their leader.
    pub(crate) async fn fetch(
        &self,
        leader: BrokerId,
        entries: &[&FetchEntry],
        params: &FetchParams,
    ) -> Vec<FetchedPartition> {
        let request = fetch_request(entries, params);
        let mut fetched = self.call_fetch(leader, request).await.into_iter();
        entries
            .iter()
            .map(|entry| match fetched.next() {
                Some(data) => fetched_partition(data, entry),
                None => FetchedPartition::failed(leader_unreachable(
                    entry.partition.topic(),
                    entry.partition.key().index,
                )),
            })
            .collect()
    }

    /// Waits as [`Self::fetch`] would, but returns only the bounds, and so needs no memory for
    /// records. A partition with an error has no bounds.
    pub(crate) async fn wait_for_records(
        &self,
        leader: BrokerId,
        entries: &[&FetchEntry],
        params: &FetchParams,
    ) -> Vec<Option<Bounds>> {
        let mut request = fetch_request(entries, params);
        request
            .metadata_mut()
            .insert(WAIT_ONLY_HEADER, MetadataValue::from_static("true"));
        let mut fetched = self.call_fetch(leader, request).await.into_iter();
        let bounds = |entry: &&FetchEntry| {
            let data = fetched.next().filter(|it| it.error.is_none())?;
            fetched_partition(data, entry).bounds
        };
        entries.iter().map(bounds).collect()
    }

    /// Asks the leader for the end offset of `epoch` and for its log's most recent leader epochs.
    /// Returns `None` unless it responds and its current epoch is `leader_epoch`.
    pub(crate) async fn epoch_end(
        &self,
        partition: &RemotePartition,
        epoch: LeaderEpoch,
        leader_epoch: LeaderEpoch,
    ) -> Option<(Offset, RecentEpochs)> {
        let request = FindEpochEndRequest {
            partition: partition.key.to_proto(),
            epoch: epoch.0,
            leader_epoch: leader_epoch.0,
        };
        let mut service = ForwardServiceClient::new(self.channel(partition.leader).ok()?);
        let response = service
            .find_epoch_end(with_timeout(Duration::ZERO, request))
            .await;
        let response = response.ok()?.into_inner();
        let end = Offset::from_proto(response.end_offset?).ok()?;
        Some((end, RecentEpochs::from_proto(response.epochs).ok()?))
    }

    /// Returns no partitions if the call fails.
    async fn call_fetch(
        &self,
        leader: BrokerId,
        request: Request<v1::FetchRequest>,
    ) -> Vec<v1::PartitionData> {
        let fetched = async {
            let service = ConsumerServiceClient::new(self.channel(leader)?);
            let mut service = service.max_decoding_message_size(usize::MAX);
            Ok::<_, Status>(service.fetch(request).await?.into_inner().partitions)
        };
        fetched.await.unwrap_or_else(|status| {
            tracing::info!(%leader, %status, "cannot fetch from the partitions' leader");
            Vec::new()
        })
    }

    /// Resolves a position on the partition's leader.
    pub(crate) async fn resolve(
        &self,
        partition: &RemotePartition,
        position: Position,
    ) -> Result<ResolvedPosition, BrokerError> {
        let request = v1::ListOffsetsRequest {
            topic: partition.topic.to_string(),
            partitions: vec![v1::ListOffsetsPartition {
                partition: partition.key.index as i32,
                position: Some(convert::position_to_wire(position)),
            }],
            isolation: isolation_to_wire(partition.isolation),
        };
        let (response, last_stable_offset) = self
            .call_topic_service(partition.leader, |mut service| async move {
                let response = service
                    .list_offsets(with_timeout(Duration::ZERO, request))
                    .await?;
                let mut response = response.into_inner();
                Ok(response
                    .offsets
                    .pop()
                    .map(|it| (it, response.stable_ends.pop())))
            })
            .await
            .flatten()
            .ok_or_else(|| leader_unreachable(&partition.topic, partition.key.index))?;
        if let Some(error) = response.error {
            return Err(remote_error(error, position));
        }
        let offset = |offset| Offset::from_i64(offset).unwrap_or_default();
        Ok(ResolvedPosition {
            offset: offset(response.offset),
            timestamp_ms: response.timestamp_ms,
            bounds: Bounds {
                log_start: offset(response.log_start_offset),
                high_watermark: offset(response.high_watermark),
                last_stable_offset: offset(last_stable_offset.unwrap_or(response.high_watermark)),
                isolation: partition.isolation,
                leader_epoch: LeaderEpoch(response.leader_epoch as u32),
            },
        })
    }

    /// Advances a partition's log start offset to `before`, or to the high watermark if it is
    /// `None`.
    pub(crate) async fn delete_records(
        &self,
        partition: &RemotePartition,
        before: Option<Offset>,
    ) -> Result<Offset, BrokerError> {
        let request = v1::DeleteRecordsRequest {
            topic: partition.topic.to_string(),
            partitions: vec![v1::DeleteRecordsPartition {
                partition: partition.key.index as i32,
                before_offset: before.map_or(-1, Offset::to_i64),
            }],
        };
        let deleted = self
            .call_topic_service(partition.leader, |mut service| async move {
                let deleted = service
                    .delete_records(with_timeout(Duration::ZERO, request))
                    .await?;
                Ok(deleted.into_inner().partitions.pop())
            })
            .await
            .flatten()
            .ok_or_else(|| leader_unreachable(&partition.topic, partition.key.index))?;
        match deleted.error {
            Some(error) => Err(remote_error(error, Position::Earliest)),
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
        let listed = self.call_topic_service(leader, |mut service| async move {
            let request = with_timeout(Duration::ZERO, v1::ListPartitionsRequest { topic });
            Ok(service.list_partitions(request).await?.into_inner())
        });
        let mut partitions = listed.await.unwrap_or_default().partitions;
        partitions.retain(|partition| partition.leader == leader.0 as i32 && !partition.unreported);
        partitions
    }

    async fn call_topic_service<T, F: Future<Output = Result<T, Status>>>(
        &self,
        leader: BrokerId,
        call: impl FnOnce(TopicServiceClient<crate::peer::PeerChannel>) -> F,
    ) -> Option<T> {
        let response = async { call(TopicServiceClient::new(self.channel(leader)?)).await };
        response
            .await
            .inspect_err(|status| tracing::info!(%leader, %status, "cannot reach a broker"))
            .ok()
    }
}

fn isolation_to_wire(isolation: Isolation) -> i32 {
    match isolation {
        Isolation::Committed => v1::Isolation::Committed.into(),
        Isolation::Uncommitted => v1::Isolation::Uncommitted.into(),
    }
}

/// Builds a request whose timeout exceeds `wait` by the forwarding timeout.
fn with_timeout<T>(wait: Duration, message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(wait + FORWARD_TIMEOUT);
    request
}

/// The error for a leader that is stepping down or is unreachable from this broker.
fn leader_unreachable(topic: &str, partition: u32) -> BrokerError {
    BrokerError::PartitionOffline {
        topic: topic.to_owned(),
        partition,
    }
}

fn fetched_partition(data: v1::PartitionData, entry: &FetchEntry) -> FetchedPartition {
    let offset = |offset| Offset::from_i64(offset).unwrap_or_default();
    let next_offset = match (&data.error, entry.position) {
        // On an error, older leaders report the offset after records that they read but did not
        // return. Resume at the requested offset instead, so that no records are skipped.
        (Some(_), Position::Offset(requested)) => data.next_offset.min(requested),
        _ => data.next_offset,
    };
    let result = match (data.error, data.records.is_empty()) {
        (Some(error), _) => Err(remote_error(error, entry.position)),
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
            last_stable_offset: offset(data.stable_end.unwrap_or(data.high_watermark)),
            isolation: entry.partition.isolation(),
            leader_epoch: LeaderEpoch(data.leader_epoch as u32),
        }),
        next_offset: offset(next_offset),
        result,
    }
}

/// Converts another broker's error. An out-of-range offset gets its own variant, because callers
/// act on it.
fn remote_error(error: v1::Error, requested: Position) -> BrokerError {
    let detail = |name: &str| error.metadata.get(name);
    let offset = |name: &str| Offset::from_i64(detail(name)?.parse().ok()?);
    let reason = Reason::from_name(&error.reason).unwrap_or(Reason::ReadFailed);
    if let (Reason::OffsetOutOfRange, Some(start), Some(end), Position::Offset(requested)) = (
        reason,
        offset("log_start_offset"),
        offset("high_watermark"),
        requested,
    ) {
        return BrokerError::OffsetOutOfRange {
            topic: detail("topic").cloned().unwrap_or_default(),
            partition: detail("partition")
                .and_then(|number| number.parse().ok())
                .unwrap_or_default(),
            requested,
            start,
            end,
        };
    }
    BrokerError::Remote {
        lost_range: offset("from_offset")
            .zip(offset("to_offset"))
            .map(|(start, end)| start..end),
        reason,
        message: error.message,
        details: error.metadata,
    }
}
