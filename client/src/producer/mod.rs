//! The producer.

mod accumulator;
mod config;
mod delivery;
mod driver;
mod identity;
mod leaders;
mod link;
mod partition_sender;
mod queue;
mod stream;
mod topics;

use std::sync::Arc;

use headwater_record::{Batch, Record};
use tokio::sync::SemaphorePermit;

pub use config::{Acks, ProducerConfig};
pub use delivery::{BatchDelivery, Delivery};

use self::accumulator::{Accumulator, PushError};
use self::driver::Driver;
use crate::backoff::Backoff;
use crate::brokers::Brokers;
use crate::clock::wall_clock_ms;
use crate::config::ClientConfig;
use crate::error::Error;
use crate::rack;
use crate::record::ProducerRecord;

/// Sends records to topics.
///
/// Records are batched per partition, optionally compressed, and pipelined. By default the producer
/// is idempotent: retries neither duplicate nor reorder records.
///
/// Created by [`Client::producer`](crate::Client::producer). It is cheap to clone; all clones share
/// one buffer and one stream to each broker. After the last clone is dropped, buffered records are
/// still sent in the background for as long as the runtime lives. Call [`close`](Producer::close)
/// to wait for them.
///
/// # Examples
///
/// ```no_run
/// use headwater_client::{ProducerConfig, ProducerRecord};
///
/// # async fn example(client: headwater_client::Client) -> Result<(), headwater_client::Error> {
/// let producer = client.producer(ProducerConfig::new())?;
/// let record = ProducerRecord::new("orders", "3 apples").key("customer-7");
/// let delivery = producer.send(record).await?; // the record is buffered
/// let metadata = delivery.await?; // the record is acknowledged
/// println!("partition {}, offset {:?}", metadata.partition, metadata.offset);
/// producer.close().await?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Producer {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    accumulator: Arc<Accumulator>,
    brokers: Brokers,
    client_config: ClientConfig,
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.accumulator.close(Error::Closed);
    }
}

impl Producer {
    pub(crate) fn start(client: &ClientConfig, config: ProducerConfig) -> Result<Producer, Error> {
        config.validate()?;
        rack::validate(client, config.rack_aware)?;
        let brokers = Brokers::lazy(client)?;
        let accumulator = Arc::new(Accumulator::new(config));
        let driver = Driver::new(Arc::clone(&accumulator), brokers.clone(), client.clone());
        tokio::spawn(driver.run());
        let inner = Inner {
            accumulator,
            brokers,
            client_config: client.clone(),
        };
        Ok(Producer {
            inner: Arc::new(inner),
        })
    }

    /// Adds a record to the producer's buffer, waiting while the buffer is full.
    ///
    /// The returned [`Delivery`] resolves when the broker acknowledges the record. Dropping it does
    /// not cancel the send; [`flush`](Producer::flush) then reports any failure.
    ///
    /// # Errors
    ///
    /// Returns the errors that are known before sending: the topic or partition does not exist, the
    /// record is too large, or the producer is closed. Later failures are returned by the
    /// [`Delivery`].
    pub async fn send(&self, record: ProducerRecord) -> Result<Delivery, Error> {
        let ProducerRecord {
            topic,
            partition,
            key,
            value,
            headers,
            timestamp_ms,
        } = record;
        let timestamp_ms = timestamp_ms.unwrap_or_else(wall_clock_ms);
        let record = Record {
            key,
            value,
            headers,
            timestamp_ms,
        };
        let bytes = queue::encoded_size_max(&record);
        let accumulator = &self.inner.accumulator;
        let permit = accumulator.reserve(bytes).await?;
        self.enqueue(&topic, permit, || {
            accumulator.push(&topic, partition, &record, bytes)
        })
        .await
    }

    /// Sends a prebuilt batch to one partition.
    ///
    /// If the producer is idempotent, it stamps the batch with its producer id and sequence number
    /// and recomputes the checksum.
    ///
    /// # Errors
    ///
    /// The same as for [`send`](Producer::send).
    pub async fn send_batch(
        &self,
        topic: &str,
        partition: u32,
        batch: Batch,
    ) -> Result<BatchDelivery, Error> {
        let topic = Arc::from(topic);
        let accumulator = &self.inner.accumulator;
        let permit = accumulator.reserve(batch.bytes().len()).await?;
        let push = || accumulator.push_batch(&topic, partition, batch.clone());
        self.enqueue(&topic, permit, push).await
    }

    /// Sends all buffered records immediately, and waits until each record submitted before this
    /// call is acknowledged or has failed.
    ///
    /// # Errors
    ///
    /// Returns the first failure of any batch since the previous flush.
    pub async fn flush(&self) -> Result<(), Error> {
        let accumulator = &self.inner.accumulator;
        let mut outcome = Ok(());
        for delivery in accumulator.start_flush() {
            outcome = outcome.and(delivery.await.map(drop));
        }
        // The accumulator also remembers failures of batches that completed earlier.
        accumulator.take_failure().map_or(outcome, Err)
    }

    /// Flushes the producer and closes it. All clones reject further records.
    ///
    /// # Errors
    ///
    /// The same as for [`flush`](Producer::flush).
    pub async fn close(self) -> Result<(), Error> {
        self.inner.accumulator.close(Error::Closed);
        self.flush().await
    }

    /// Calls `push`, looking up the topic first if necessary. On success, the buffer space in
    /// `reserved` stays reserved until the batch is acknowledged or fails.
    async fn enqueue<T>(
        &self,
        topic: &Arc<str>,
        reserved: SemaphorePermit<'_>,
        push: impl Fn() -> Result<T, PushError>,
    ) -> Result<T, Error> {
        let Inner {
            accumulator,
            brokers,
            client_config: client,
        } = &*self.inner;
        let mut looked_up = false;
        loop {
            match push() {
                Ok(delivery) => {
                    reserved.forget();
                    return Ok(delivery);
                }
                Err(PushError::UnknownTopic) => {}
                // The partition may have been added since the last lookup.
                Err(PushError::Rejected(Error::NoSuchPartition { .. })) if !looked_up => {}
                Err(PushError::Rejected(error)) => return Err(error),
            }
            topics::look_up_topic(brokers, Backoff::new(client), accumulator, topic).await?;
            looked_up = true;
        }
    }
}
