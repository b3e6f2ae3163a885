//! `ConsumerService`.

use std::time::Duration;

use futures::stream::Empty;
use headwater_boxed::boxed;
use headwater_broker_service::facade::{FetchEntry, FetchRequest, FetchedPartition, ReadFormat};
use headwater_broker_service::peer::forward::{FIRST_RECORDS_HEADER, WAIT_ONLY_HEADER};
use headwater_broker_service::runtime::auth::Principal;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::RESPONSE_BYTES_DEFAULT;
use headwater_broker_service::runtime::memory::HeldMemory;
use headwater_broker_service::storage::partition::read::Isolation;
use headwater_core::security::QuotaKind;
use headwater_proto::v1;
use headwater_proto::v1::consumer_service_server::ConsumerService;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, Streaming};

use super::fetched::{PartitionName, isolation, partition_data, read_format};
use super::transport::{self, ConnectionInfo};
use super::{Service, convert, poll, subscribe};

#[boxed]
impl ConsumerService for Service {
    async fn fetch(
        &self,
        request: Request<v1::FetchRequest>,
    ) -> Result<Response<v1::FetchResponse>, Status> {
        let principal = self.principal(&request);
        let deadline = transport::deadline(request.metadata());
        let reader = ConnectionInfo::of(&request).close_handle;
        let is_wait_only = request.metadata().contains_key(WAIT_ONLY_HEADER);
        let first_records = request.metadata().get(FIRST_RECORDS_HEADER);
        // A read with this header is left out of the metrics, because the forwarding broker counts
        // it. A client could thus hide its reads, so accept the header only on the internal
        // listener.
        let first_records = first_records.filter(|_| principal.is_internal());
        let first_records = first_records.and_then(|it| it.to_str().ok()?.parse().ok());
        let request = request.into_inner();
        convert::check_count("partitions", request.partitions.len())?;
        let requested = convert::non_negative_or("max_wait_ms", request.max_wait_ms, 0)?;
        let wait = Duration::from_millis(requested as u64);
        let isolation = isolation(request.isolation)?;
        let fetch = FetchRequest {
            bytes_min: convert::non_negative_or("min_bytes", request.min_bytes, 0)?,
            bytes_max: convert::non_negative_or(
                "max_bytes",
                request.max_bytes,
                RESPONSE_BYTES_DEFAULT,
            )?,
            wait: deadline.map_or(wait, |deadline| wait.min(deadline)),
            format: match first_records {
                Some(count) => ReadFormat::FirstRecords(count),
                None => read_format(request.encoding, request.accepts_gaps)?,
            },
            reader,
            entries: request
                .partitions
                .iter()
                .map(|entry| self.fetch_entry(&principal, entry, isolation))
                .collect(),
            upcoming: Vec::new(),
        };
        let names: Vec<PartitionName> = request
            .partitions
            .into_iter()
            .zip(&fetch.entries)
            .map(|(requested, entry)| match entry {
                Ok(entry) => PartitionName::from(&entry.partition),
                Err(_) => PartitionName {
                    topic: match self.broker.topic_name("topic", &requested.topic) {
                        Ok(name) => name.to_string(),
                        Err(_) => requested.topic,
                    },
                    topic_id: String::new(),
                    partition: requested.partition,
                },
            })
            .collect();
        self.broker
            .throttle(&principal, QuotaKind::ConsumeBytes, 0)
            .await;
        let (mut fetched, mut memory) = if fetch.wait.is_zero() || fetch.bytes_min == 0 {
            // A fetch that does not wait may be a lookup of the partition's end offset. A follower's
            // end can lag, so the leader serves it.
            self.broker.fetch_for(&principal, fetch).await
        } else {
            self.broker.fetch_nearest(&principal, fetch).await
        };
        self.broker
            .check_session(&principal)
            .map_err(BrokerError::from)?;
        if is_wait_only {
            for partition in fetched.iter_mut().filter(|it| it.result.is_ok()) {
                *partition = FetchedPartition::empty(partition.next_offset, partition.bounds);
            }
            memory.release();
        }
        let partitions = fetched
            .into_iter()
            .zip(names)
            .map(|(fetched, name)| {
                if !is_wait_only && let Err(error) = &fetched.result {
                    self.broker.observe_error(error);
                }
                partition_data(name, fetched)
            })
            .collect();
        let held = HeldMemory::default();
        held.hold(memory);
        let mut response = Response::new(v1::FetchResponse { partitions });
        response.extensions_mut().insert(held);
        Ok(response)
    }

    async fn poll(
        &self,
        request: Request<v1::PollRequest>,
    ) -> Result<Response<v1::PollResponse>, Status> {
        let principal = self.proxied_principal(&request);
        transport::before_timeout(transport::timeout(request.metadata()), async {
            let response = poll::respond(&self.broker, &principal, request).await;
            Ok(response.inspect_err(|error| self.broker.observe_error(error))?)
        })
        .await
    }

    type SubscribeStream = BoxStream<v1::SubscribeResponse>;

    async fn subscribe(
        &self,
        request: Request<v1::SubscribeRequest>,
    ) -> Result<Response<BoxStream<v1::SubscribeResponse>>, Status> {
        let principal = self.principal(&request);
        let reader = ConnectionInfo::of(&request).close_handle;
        let request = request.into_inner();
        let held = HeldMemory::default();
        let broker = self.broker.clone();
        let stream = subscribe::start(broker, principal, reader, held.clone(), request).await?;
        let mut response: Response<BoxStream<v1::SubscribeResponse>> =
            Response::new(Box::pin(stream));
        response.extensions_mut().insert(held);
        Ok(response)
    }

    type ConsumeStream = Empty<Result<v1::ConsumeResponse, Status>>;

    /// Never called: `ZeroCopyRoutes` handles this method.
    async fn consume(
        &self,
        _: Request<Streaming<v1::ConsumeRequest>>,
    ) -> Result<Response<Empty<Result<v1::ConsumeResponse, Status>>>, Status> {
        Err(Status::unimplemented(
            "Consume is served by a separate route",
        ))
    }
}

impl Service {
    fn fetch_entry(
        &self,
        principal: &Principal,
        entry: &v1::FetchPartition,
        isolation: Isolation,
    ) -> Result<FetchEntry, BrokerError> {
        let v1::FetchPartition {
            topic, partition, ..
        } = entry;
        // A client's rack does not let this broker respond as a follower, because only a broker that
        // forwards the fetch is known to retry at the leader.
        let rack = principal.rack().filter(|_| principal.is_internal());
        let partition = self.broker.authorized_read_route(
            principal,
            topic,
            *partition,
            rack.unwrap_or_default(),
        )?;
        partition.check_topic(&entry.topic_id)?;
        Ok(FetchEntry {
            position: convert::position(entry.position)?,
            leader_epoch: convert::leader_epoch(entry.leader_epoch)?,
            bytes_max: convert::non_negative_or(
                "partitions.max_bytes",
                entry.max_bytes,
                usize::MAX,
            )?,
            partition: partition.with_isolation(isolation),
        })
    }
}
