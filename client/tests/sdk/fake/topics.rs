//! The parts of TopicService and ClusterService that clients need.

use std::sync::Arc;

use headwater_proto::v1;
use headwater_proto::v1::cluster_service_server::ClusterService;
use headwater_proto::v1::position::Position;
use headwater_proto::v1::topic_service_server::TopicService;
use tonic::{Request, Response, Status};

use super::{FakePartition, Shared, State};

pub(crate) struct Topics(pub(crate) Arc<Shared>, pub(crate) i32);
pub(crate) struct Cluster(pub(crate) Arc<Shared>, pub(crate) i32);

pub(crate) fn full_name(name: &str) -> String {
    if name.contains('/') {
        name.to_owned()
    } else {
        format!("default/{name}")
    }
}

fn resolve_position(log: &FakePartition, position: v1::Position) -> u64 {
    let end = log.end();
    match position.position.expect("set") {
        Position::Offset(offset) => offset as u64,
        Position::LastN(count) => end.saturating_sub(count as u64).max(log.log_start),
        Position::Bound(bound) if bound == v1::Bound::Earliest as i32 => log.log_start,
        Position::Bound(_) => end,
        Position::TimestampMs(timestamp_ms) => {
            let records = log
                .batches
                .iter()
                .flat_map(|batch| batch.records(1 << 30).expect("valid"));
            let mut found = records.filter(|stored| stored.record.timestamp_ms >= timestamp_ms);
            found.next().map_or(end, |stored| stored.offset.get())
        }
    }
}

#[tonic::async_trait]
impl TopicService for Topics {
    async fn list_topics(
        &self,
        request: Request<v1::ListTopicsRequest>,
    ) -> Result<Response<v1::ListTopicsResponse>, Status> {
        // Each page has two topics.
        let token = request.into_inner().page_token;
        let state = self.0.state();
        let mut remaining = state
            .topics
            .iter()
            .filter(|(name, _)| **name > token)
            .peekable();
        let mut topics = Vec::new();
        while let Some((name, partitions)) = remaining.next_if(|_| topics.len() < 2) {
            let (name, partitions) = (name.clone(), partitions.len() as i32);
            topics.push(v1::Topic {
                name,
                partitions,
                ..v1::Topic::default()
            });
        }
        let last = topics
            .last()
            .map(|topic| topic.name.clone())
            .unwrap_or_default();
        let next_page_token = if remaining.peek().is_some() {
            last
        } else {
            String::new()
        };
        Ok(Response::new(v1::ListTopicsResponse {
            topics,
            next_page_token,
            ..Default::default()
        }))
    }

    async fn list_offsets(
        &self,
        request: Request<v1::ListOffsetsRequest>,
    ) -> Result<Response<v1::ListOffsetsResponse>, Status> {
        let broker_id = super::broker_id_if_direct(&request, self.1);
        let request = request.into_inner();
        let state = self.0.state();
        let name = full_name(&request.topic);
        let topic = &state.topics[&name];
        let response = |query: v1::ListOffsetsPartition| v1::PartitionOffset {
            partition: query.partition,
            offset: resolve_position(
                &topic[query.partition as usize],
                query.position.expect("set"),
            ) as i64,
            error: state.not_leader_error(broker_id, &name, query.partition),
            ..v1::PartitionOffset::default()
        };
        let offsets = request.partitions.into_iter().map(response).collect();
        Ok(Response::new(v1::ListOffsetsResponse {
            stable_ends: Vec::new(),
            offsets,
        }))
    }
}

fn brokers(state: &State) -> Vec<v1::Broker> {
    let brokers = (1..).zip(&state.brokers);
    let broker = |(broker_id, address): (i32, &String)| v1::Broker {
        broker_id,
        address: address.clone(),
        ..v1::Broker::default()
    };
    brokers.map(broker).collect()
}

#[tonic::async_trait]
impl ClusterService for Cluster {
    type WatchMetadataStream = futures::stream::Empty<Result<v1::WatchMetadataResponse, Status>>;

    async fn get_metadata(
        &self,
        request: Request<v1::GetMetadataRequest>,
    ) -> Result<Response<v1::GetMetadataResponse>, Status> {
        let mut state = self.0.state();
        state.metadata_requests += 1;
        let mut metadata = v1::Metadata {
            cluster_id: state.cluster_id.clone(),
            brokers: brokers(&state),
            ..v1::Metadata::default()
        };
        for requested in request.into_inner().topics {
            let name = full_name(&requested);
            let Some(partitions) = state.topics.get(&name) else {
                metadata.missing_topics.push(requested);
                continue;
            };
            let partition = |(partition, log): (usize, &FakePartition)| v1::PartitionMetadata {
                partition: partition as i32,
                leader: if log.is_offline {
                    -1
                } else {
                    log.leader as i32 + 1
                },
                ..v1::PartitionMetadata::default()
            };
            metadata.topics.push(v1::TopicMetadata {
                name,
                topic_id: String::new(),
                partitions: partitions.iter().enumerate().map(partition).collect(),
                message_bytes_max: 16 << 20,
                revision: 1,
            });
        }
        Ok(Response::new(v1::GetMetadataResponse {
            metadata: Some(metadata),
            ..Default::default()
        }))
    }

    async fn list_brokers(
        &self,
        _request: Request<v1::ListBrokersRequest>,
    ) -> Result<Response<v1::ListBrokersResponse>, Status> {
        let brokers = brokers(&self.0.state());
        let names = Vec::new();
        Ok(Response::new(v1::ListBrokersResponse { brokers, names }))
    }

    async fn get_cluster(
        &self,
        _request: Request<v1::GetClusterRequest>,
    ) -> Result<Response<v1::GetClusterResponse>, Status> {
        Ok(Response::new(v1::GetClusterResponse {
            cluster_id: self.0.state().cluster_id.clone(),
            broker_id: self.1,
            ..v1::GetClusterResponse::default()
        }))
    }
}
