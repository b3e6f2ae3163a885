//! `ReplicaService` and its clients.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::join_all;
use headwater_boxed::boxed;
use headwater_core::group::LogEnds;
use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::LogEnd;
use headwater_core::placement::{Copies, LogCopy};
use headwater_log::{ActiveProducer, PartitionKey};
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::replica_service_client::ReplicaServiceClient;
use headwater_proto::internal::v1::replica_service_server::ReplicaService;
use headwater_proto::v1::UnansweredBroker;
use headwater_record::{LeaderEpoch, Offset};
use tonic::{Request, Response, Status};
use uuid::Uuid;

use super::fan_out::RemoteBrokers;
use crate::runtime::limits::{LIST_REPORT_TIMEOUT, REPORT_BYTES_MAX, REPORT_TIMEOUT};

/// A broker's data directory.
pub struct LogDir {
    /// Absolute path on that broker.
    pub path: String,
    /// Size of the file system.
    pub total_bytes: u64,
    /// Free space on the file system.
    pub free_bytes: u64,
    /// Size in bytes of each open replica, excluding segments that are only in the tier.
    pub sizes: BTreeMap<PartitionKey, u64>,
}

/// A group's lag in one topic, as of its coordinator's last sample.
pub type TopicLag = v1::TopicLag;

/// Selects the lags that have one of these topics or groups, each as `namespace/name`.
#[derive(Default)]
pub struct LagSelection {
    pub topics: BTreeSet<String>,
    pub groups: BTreeSet<String>,
}

pub type LogPosition = (PartitionKey, Offset);

/// Maximum number of positions in a request, which keeps it below the default size limit of 4 MiB.
const POSITIONS_MAX: usize = 50_000;

#[tonic::async_trait]
pub trait LocalReplicas: Send + Sync {
    fn log_dir(&self) -> LogDir;
    fn lags(&self, selection: &LagSelection) -> Vec<TopicLag>;
    fn log_ends(&self) -> LogEnds;

    /// Offsets per second in the partitions that this broker leads. Omits idle topics.
    fn led_rates(&self) -> BTreeMap<TopicId, f64>;

    /// Returns the append time of the first record at or after each position, where it is known.
    async fn append_times(&self, positions: Vec<LogPosition>) -> BTreeMap<LogPosition, i64>;

    /// Describes this broker's copy of the partition's log. The log may be left over from a time
    /// when this broker was a replica. Returns `None` if the broker has no open log of the
    /// partition.
    fn log_copy(&self, key: PartitionKey) -> Option<LogCopy>;

    /// `None` if this broker has no open replica of the partition.
    async fn active_producers(&self, key: PartitionKey) -> Option<Vec<ActiveProducer>>;
}

pub struct ReplicaServer(pub Arc<dyn LocalReplicas>);

#[boxed]
impl ReplicaService for ReplicaServer {
    async fn describe_log_dir(
        &self,
        _: Request<v1::DescribeLogDirRequest>,
    ) -> Result<Response<v1::DescribeLogDirResponse>, Status> {
        let dir = self.0.log_dir();
        let size = |(key, size_bytes)| v1::ReplicaSize {
            key: Some(key_to_wire(key)),
            size_bytes,
        };
        Ok(Response::new(v1::DescribeLogDirResponse {
            path: dir.path,
            total_bytes: dir.total_bytes,
            free_bytes: dir.free_bytes,
            replicas: dir.sizes.into_iter().map(size).collect(),
        }))
    }

    async fn describe_copies(
        &self,
        request: Request<v1::DescribeCopiesRequest>,
    ) -> Result<Response<v1::DescribeCopiesResponse>, Status> {
        let describe = |wire| {
            let key = key_from_wire(Some(wire))?;
            Some(copy_to_wire(key, self.0.log_copy(key)?))
        };
        let keys = request.into_inner().keys.into_iter();
        let copies = keys.filter_map(describe).collect();
        Ok(Response::new(v1::DescribeCopiesResponse { copies }))
    }

    async fn list_lags(
        &self,
        request: Request<v1::ListLagsRequest>,
    ) -> Result<Response<v1::ListLagsResponse>, Status> {
        let v1::ListLagsRequest { topics, groups } = request.into_inner();
        let selection = LagSelection {
            topics: topics.into_iter().collect(),
            groups: groups.into_iter().collect(),
        };
        Ok(Response::new(v1::ListLagsResponse {
            lags: self.0.lags(&selection),
        }))
    }

    async fn find_append_times(
        &self,
        request: Request<v1::FindAppendTimesRequest>,
    ) -> Result<Response<v1::FindAppendTimesResponse>, Status> {
        let positions = request
            .into_inner()
            .positions
            .into_iter()
            .filter_map(position_from_wire);
        let times = self.0.append_times(positions.collect()).await;
        let to_wire = |(position, time_ms)| v1::AppendTime {
            position: Some(position_to_wire(position)),
            time_ms,
        };
        let times = times.into_iter().map(to_wire).collect();
        Ok(Response::new(v1::FindAppendTimesResponse { times }))
    }

    async fn list_topic_rates(
        &self,
        _: Request<v1::ListTopicRatesRequest>,
    ) -> Result<Response<v1::ListTopicRatesResponse>, Status> {
        let to_wire = |(id, offsets_per_second): (TopicId, f64)| v1::TopicRate {
            topic_id: id.0.as_bytes().to_vec().into(),
            offsets_per_second,
        };
        let rates = self.0.led_rates().into_iter().map(to_wire).collect();
        Ok(Response::new(v1::ListTopicRatesResponse { rates }))
    }

    async fn list_log_ends(
        &self,
        _: Request<v1::ListLogEndsRequest>,
    ) -> Result<Response<v1::ListLogEndsResponse>, Status> {
        let log_ends = self.0.log_ends().into_report().into();
        Ok(Response::new(v1::ListLogEndsResponse { log_ends }))
    }

    async fn list_producers(
        &self,
        request: Request<v1::ListProducersRequest>,
    ) -> Result<Response<v1::ListProducersResponse>, Status> {
        let key = key_from_wire(request.into_inner().key);
        let key = key.ok_or_else(|| Status::invalid_argument("key: a topic id has 16 bytes"))?;
        let producers = self
            .0
            .active_producers(key)
            .await
            .ok_or_else(|| Status::not_found("the replica is not open"))?;
        let to_wire = |producer: ActiveProducer| v1::ActiveProducer {
            id: producer.id,
            epoch: producer.epoch.into(),
            last_sequence: producer.last_sequence,
            append_time_ms: producer.append_time_ms,
            transaction_start: producer.transaction_start.map(Offset::to_i64),
        };
        let producers = producers.into_iter().map(to_wire).collect();
        Ok(Response::new(v1::ListProducersResponse { producers }))
    }
}

impl RemoteBrokers<'_> {
    /// Describes every broker's data directory, sorted by id; `None` for a broker that does not
    /// respond.
    #[boxed]
    pub async fn all_log_dirs(&self, local: LogDir) -> Vec<(BrokerId, Option<LogDir>)> {
        let call = |channel, request| async move {
            let client = ReplicaServiceClient::new(channel);
            let mut client = client.max_decoding_message_size(REPORT_BYTES_MAX);
            client.describe_log_dir(request).await
        };
        let others = self.other_brokers();
        let request = v1::DescribeLogDirRequest {};
        let responses = self.fan_out(others, REPORT_TIMEOUT, request, call).await;
        let mut dirs = vec![(self.metadata.own_id(), Some(local))];
        for (id, response) in responses.succeeded {
            let size =
                |replica: v1::ReplicaSize| Some((key_from_wire(replica.key)?, replica.size_bytes));
            let dir = LogDir {
                path: response.path,
                total_bytes: response.total_bytes,
                free_bytes: response.free_bytes,
                sizes: response.replicas.into_iter().filter_map(size).collect(),
            };
            dirs.push((id, Some(dir)));
        }
        let unresponsive = responses.failed.iter();
        dirs.extend(unresponsive.map(|broker| (BrokerId(broker.broker_id as u32), None)));
        dirs.sort_by_key(|(id, _)| *id);
        dirs
    }

    /// Asks each of `brokers` to describe its logs of the partitions `keys`. Fails unless all of
    /// these brokers respond.
    pub(crate) async fn copies(
        self,
        brokers: Vec<BrokerId>,
        keys: &[PartitionKey],
    ) -> Result<Copies, UnansweredBroker> {
        let call = |channel, request| async move {
            let client = ReplicaServiceClient::new(channel);
            let mut client = client.max_decoding_message_size(REPORT_BYTES_MAX);
            client.describe_copies(request).await
        };
        let keys = keys.iter().copied().map(key_to_wire).collect();
        let request = v1::DescribeCopiesRequest { keys };
        let mut responses = self.fan_out(brokers, REPORT_TIMEOUT, request, call).await;
        let mut copies = Copies::default();
        for (broker, response) in responses.succeeded {
            for (key, copy) in response.copies.into_iter().filter_map(copy_from_wire) {
                copies.insert(key, broker, copy);
            }
        }
        responses.failed.pop().map_or(Ok(copies), Err)
    }

    /// Returns the log ends of all tiered partitions. Omits those whose leader does not respond.
    pub(crate) async fn all_log_ends(self, local: &dyn LocalReplicas) -> LogEnds {
        let call = |channel, request| async move {
            let mut client =
                ReplicaServiceClient::new(channel).max_decoding_message_size(REPORT_BYTES_MAX);
            client.list_log_ends(request).await
        };
        let mut ends = local.log_ends();
        let others = self.other_brokers();
        let request = v1::ListLogEndsRequest {};
        for (broker, response) in self
            .fan_out(others, REPORT_TIMEOUT, request, call)
            .await
            .succeeded
        {
            match LogEnds::from_report(&response.log_ends) {
                Ok(reported) => ends.merge(reported),
                Err(error) => tracing::warn!(%broker, %error, "cannot read a broker's log ends"),
            }
        }
        ends
    }

    /// Like [`LocalReplicas::append_times`], and queries the leaders for the remaining positions.
    pub(crate) async fn append_times(
        self,
        local: &dyn LocalReplicas,
        positions: Vec<LogPosition>,
    ) -> BTreeMap<LogPosition, i64> {
        let mut times = local.append_times(positions.clone()).await;
        let image = self.metadata.image();
        let mut requests = BTreeMap::<BrokerId, v1::FindAppendTimesRequest>::new();
        for position in positions
            .into_iter()
            .filter(|it| !times.contains_key(it))
            .take(POSITIONS_MAX)
        {
            if let Some(leader) = image.partition(position.0).and_then(|it| it.leader) {
                requests
                    .entry(leader)
                    .or_default()
                    .positions
                    .push(position_to_wire(position));
            }
        }
        requests.remove(&self.metadata.own_id());
        let call = |channel, request| async move {
            ReplicaServiceClient::new(channel)
                .find_append_times(request)
                .await
        };
        let calls = requests
            .into_iter()
            .map(|(leader, request)| self.fan_out([leader], REPORT_TIMEOUT, request, call));
        for (_, response) in join_all(calls)
            .await
            .into_iter()
            .flat_map(|it| it.succeeded)
        {
            let from_wire =
                |it: v1::AppendTime| Some((position_from_wire(it.position?)?, it.time_ms));
            times.extend(response.times.into_iter().filter_map(from_wire));
        }
        times
    }

    /// Returns [`LocalReplicas::led_rates`] of the other brokers that respond.
    pub(crate) async fn led_rates(self) -> BTreeMap<BrokerId, BTreeMap<TopicId, f64>> {
        let call = |channel, request| async move {
            ReplicaServiceClient::new(channel)
                .list_topic_rates(request)
                .await
        };
        let others = self.other_brokers();
        let request = v1::ListTopicRatesRequest {};
        let responses = self
            .fan_out(others, LIST_REPORT_TIMEOUT, request, call)
            .await;
        let from_wire = |it: v1::TopicRate| {
            Some((
                TopicId(Uuid::from_slice(&it.topic_id).ok()?),
                it.offsets_per_second,
            ))
        };
        responses
            .succeeded
            .into_iter()
            .map(|(id, it)| (id, it.rates.into_iter().filter_map(from_wire).collect()))
            .collect()
    }

    /// Returns the selected lags of the other brokers that respond.
    pub(crate) async fn lags(self, selection: LagSelection) -> BTreeMap<BrokerId, Vec<TopicLag>> {
        let call = |channel, request| async move {
            let mut client =
                ReplicaServiceClient::new(channel).max_decoding_message_size(REPORT_BYTES_MAX);
            client.list_lags(request).await
        };
        let request = v1::ListLagsRequest {
            topics: Vec::from_iter(selection.topics),
            groups: Vec::from_iter(selection.groups),
        };
        let responses = self
            .fan_out(self.other_brokers(), LIST_REPORT_TIMEOUT, request, call)
            .await;
        responses
            .succeeded
            .into_iter()
            .map(|(id, it)| (id, it.lags))
            .collect()
    }

    /// Returns the producers known to another broker's replica, or `None` if the request fails.
    #[boxed]
    pub async fn remote_producers(
        &self,
        broker: BrokerId,
        key: PartitionKey,
    ) -> Option<Vec<ActiveProducer>> {
        let call = |channel, request| async move {
            let client = ReplicaServiceClient::new(channel);
            let mut client = client.max_decoding_message_size(REPORT_BYTES_MAX);
            client.list_producers(request).await
        };
        let key = Some(key_to_wire(key));
        let request = v1::ListProducersRequest { key };
        let responses = self.fan_out([broker], REPORT_TIMEOUT, request, call);
        let (_, response) = responses.await.succeeded.pop()?;
        let from_wire = |producer: v1::ActiveProducer| ActiveProducer {
            id: producer.id,
            epoch: producer.epoch as i16,
            transaction_start: producer.transaction_start.and_then(Offset::from_i64),
            last_sequence: producer.last_sequence,
            append_time_ms: producer.append_time_ms,
        };
        Some(response.producers.into_iter().map(from_wire).collect())
    }
}

fn copy_to_wire(key: PartitionKey, copy: LogCopy) -> v1::LogCopy {
    v1::LogCopy {
        key: Some(key_to_wire(key)),
        last_epoch: copy.end.leader_epoch.map(|epoch| epoch.0),
        end_offset: copy.end.offset.to_i64(),
        intact: copy.is_intact,
        epoch_start_offset: copy.epoch_start.to_i64(),
        committed_epoch: copy.committed.and_then(|end| Some(end.leader_epoch?.0)),
        committed_offset: copy.committed.map_or(0, |end| end.offset.to_i64()),
    }
}

fn copy_from_wire(wire: v1::LogCopy) -> Option<(PartitionKey, LogCopy)> {
    let end = LogEnd {
        leader_epoch: wire.last_epoch.map(LeaderEpoch),
        offset: Offset::from_i64(wire.end_offset)?,
    };
    let committed = LogEnd {
        leader_epoch: wire.committed_epoch.map(LeaderEpoch),
        offset: Offset::from_i64(wire.committed_offset)?,
    };
    let copy = LogCopy {
        end,
        epoch_start: Offset::from_i64(wire.epoch_start_offset)?,
        committed: wire.committed_epoch.map(|_| committed),
        is_intact: wire.intact,
    };
    Some((key_from_wire(wire.key)?, copy))
}

fn position_to_wire((key, offset): LogPosition) -> v1::RecordPosition {
    v1::RecordPosition {
        key: Some(key_to_wire(key)),
        offset: offset.to_i64(),
    }
}

fn position_from_wire(wire: v1::RecordPosition) -> Option<LogPosition> {
    key_from_wire(wire.key).zip(Offset::from_i64(wire.offset))
}

fn key_to_wire(key: PartitionKey) -> v1::ReplicaKey {
    v1::ReplicaKey {
        topic_id: key.topic.as_bytes().to_vec().into(),
        partition: key.index,
    }
}

fn key_from_wire(wire: Option<v1::ReplicaKey>) -> Option<PartitionKey> {
    let wire = wire?;
    Some(PartitionKey {
        topic: Uuid::from_slice(&wire.topic_id).ok()?,
        index: wire.partition,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_copy_keeps_its_fields_on_the_wire() {
        let key = PartitionKey {
            topic: Uuid::from_u128(7),
            index: 3,
        };
        let end = |epoch, offset| LogEnd {
            leader_epoch: Some(LeaderEpoch(epoch)),
            offset: Offset::new(offset),
        };
        for committed in [None, Some(end(0, 20)), Some(end(4, 20))] {
            let copy = LogCopy {
                end: end(5, 40),
                epoch_start: Offset::new(30),
                committed,
                is_intact: true,
            };
            assert_eq!(copy_from_wire(copy_to_wire(key, copy)), Some((key, copy)));
        }
    }
}
