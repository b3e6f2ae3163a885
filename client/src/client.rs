//! The entry point of the SDK.

use std::sync::Arc;

use headwater_proto::v1;
use headwater_record::{BatchBuilder, Compression, Record};

use crate::admin::Admin;
use crate::brokers::Brokers;
use crate::config::ClientConfig;
use crate::consumer::ConsumerBuilder;
use crate::error::Error;
use crate::group::GroupBuilder;
use crate::producer::{Pipelines, Producer, ProducerConfig};
use crate::queue::WorkerBuilder;
use crate::record::BatchAck;
use crate::table::TableBuilder;
use crate::transaction::{TransactionConfig, TransactionalProducer};
use crate::wire::{partition_number, wire_offset};

/// A handle to a Headwater cluster, used to create producers, consumers and admin clients.
///
/// It is cheap to clone, and clones share their connections.
///
/// # Examples
///
/// ```no_run
/// use headwater_client::{Client, ClientConfig};
///
/// # async fn example() -> Result<(), headwater_client::Error> {
/// let config = ClientConfig::new("localhost:7650").client_id("billing");
/// let client = Client::connect(config).await?;
/// println!("connected to {}", client.admin().cluster().await?.cluster_id);
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Client {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    config: ClientConfig,
    brokers: Brokers,
    pipelines: Pipelines,
}

impl Client {
    /// Connects to the cluster, and fails if no broker is reachable.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Connect`] if no connection can be established, and [`Error::InvalidConfig`]
    /// if the endpoint is invalid.
    pub async fn connect(config: ClientConfig) -> Result<Client, Error> {
        let brokers = Brokers::connect(&config).await?;
        Ok(Client::new(config, brokers))
    }

    /// Creates a client that connects on first use. Must be called within a Tokio runtime.
    ///
    /// # Errors
    ///
    /// Returns [`Error::InvalidConfig`] if the endpoint is invalid.
    pub fn connect_lazy(config: ClientConfig) -> Result<Client, Error> {
        let brokers = Brokers::lazy(&config)?;
        Ok(Client::new(config, brokers))
    }

    fn new(config: ClientConfig, brokers: Brokers) -> Client {
        let inner = Inner {
            config,
            brokers,
            pipelines: Pipelines::default(),
        };
        Client {
            inner: Arc::new(inner),
        }
    }

    /// Returns the configuration this client was created with.
    pub fn config(&self) -> &ClientConfig {
        &self.inner.config
    }

    /// The connections that clones share.
    pub(crate) fn brokers(&self) -> Brokers {
        self.inner.brokers.clone()
    }

    /// Returns an [`Admin`] client that shares this client's connections.
    pub fn admin(&self) -> Admin {
        Admin::new(self.brokers())
    }

    /// Creates a [`Producer`] with its own connections, which it opens when the first record is
    /// sent. Must be called within a Tokio runtime.
    ///
    /// Create one producer and clone it: records keep their order only within a producer. A loop
    /// that creates and drops a producer for each record also keeps the order: if a dropped
    /// producer had the same settings, the new producer takes over its buffer, connections and
    /// producer id. This does not apply to producers with a `name` or with `stop_on_failure`.
    ///
    /// # Errors
    ///
    /// Returns [`Error::InvalidConfig`] if `config` is invalid.
    pub fn producer(&self, config: ProducerConfig) -> Result<Producer, Error> {
        Producer::start(&self.inner.config, &self.inner.pipelines, config)
    }

    /// Starts a [`TransactionalProducer`]. Earlier producers with the same id are fenced, and their
    /// open transaction is aborted.
    ///
    /// # Errors
    ///
    /// Fails if the broker rejects the id or the timeout, or stays unreachable.
    pub async fn transactional_producer(
        &self,
        config: TransactionConfig,
    ) -> Result<TransactionalProducer, Error> {
        TransactionalProducer::start(self.brokers(), config).await
    }

    /// Returns a builder for a [`Consumer`](crate::Consumer). Select topics or partitions, then
    /// call [`build`](ConsumerBuilder::build). The consumer has its own connections.
    pub fn consumer(&self) -> ConsumerBuilder {
        ConsumerBuilder::new(self.clone())
    }

    /// Returns a builder for a [`GroupConsumer`](crate::GroupConsumer) in the group `name` or
    /// `namespace/name`. Select topics, then call [`build`](GroupBuilder::build).
    pub fn group(&self, group: impl Into<String>) -> GroupBuilder {
        GroupBuilder::new(self.clone(), group.into())
    }

    /// Returns a builder for a [`Worker`](crate::Worker) of an existing queue. `queue` has the form
    /// `name` or `namespace/name`.
    pub fn worker(&self, queue: impl Into<String>) -> WorkerBuilder {
        WorkerBuilder::new(self.clone(), queue.into())
    }

    /// Returns a builder for a [`Table`](crate::Table): the latest record of each key of `topic`.
    pub fn table(&self, topic: impl Into<String>) -> TableBuilder {
        TableBuilder::new(self.consumer(), topic.into())
    }

    /// Appends `records` to one partition as a single batch, without a [`Producer`].
    ///
    /// With `expected_offset` the append is conditional: it is rejected with the reason
    /// `OFFSET_MISMATCH` unless that is the partition's next offset.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Broker`] if the broker rejects the batch. The request is not retried. After
    /// [`Error::Connection`] or [`Error::Timeout`] the outcome is unknown; `expected_offset` makes
    /// a retry safe.
    pub async fn append(
        &self,
        topic: &str,
        partition: u32,
        expected_offset: Option<u64>,
        records: Vec<Record>,
    ) -> Result<BatchAck, Error> {
        let mut builder = BatchBuilder::new(Compression::None);
        for record in &records {
            builder.push(record)?;
        }
        let request = v1::ProduceRequest {
            topic: topic.to_owned(),
            partition: Some(partition_number(partition)),
            acks: v1::Acks::All.into(),
            expected_offset: expected_offset.map(wire_offset),
            batch: builder.build()?.bytes().clone(),
            ..v1::ProduceRequest::default()
        };
        let admin = self.admin();
        let request = admin.transport().unary_request(request);
        let response = admin.transport().producer_service().produce(request).await;
        let mut acks = admin.unwrap_response(response)?.acks;
        let Some(ack) = acks.pop() else {
            return Err(Error::protocol(
                "the Produce response has no acknowledgement",
            ));
        };
        match ack.error {
            Some(error) => Err(error.into()),
            None => Ok(BatchAck::from_wire(partition, &ack)),
        }
    }
}
