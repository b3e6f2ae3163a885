//! The producer.

mod accumulator;
mod config;
mod delivery;
mod driver;
mod failure_log;
mod failures;
mod identity;
mod leaders;
mod link;
mod partition_sender;
mod pending;
mod pipeline;
mod queue;
mod split;
mod stream;
mod topics;

use std::sync::Arc;
use std::time::Duration;

use headwater_record::{Batch, Record};

pub use config::{Acks, ProducerConfig};
pub use delivery::{BatchDelivery, Delivery};
pub use failures::FailedRecords;
pub(crate) use pipeline::Pipelines;

use self::accumulator::PushError;
use self::failures::Report;
use self::pipeline::Pipeline;
use crate::backoff::Backoff;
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
/// # Failures
///
/// To learn the outcome of one record, for example in a request handler, await its [`Delivery`].
/// The producer also logs an error for failed records, and for records that are still pending when
/// the runtime ends. It logs through `tracing`, or to standard error if the program has no
/// subscriber. After `std::process::exit` or a fatal signal, pending records are lost without a
/// message.
///
/// If the broker rejects a record for its key, timestamp or size, the other records of its batch do
/// not fail, unless [`stop_on_failure`](ProducerConfig#structfield.stop_on_failure) is set. If a
/// partition has no leader, only its own records are delayed, and new records without a key go to
/// other partitions.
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
    pipeline: Arc<Pipeline>,
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.pipeline.accumulator.release();
    }
}

impl Producer {
    pub(crate) fn start(
        client: &ClientConfig,
        pipelines: &Pipelines,
        config: ProducerConfig,
    ) -> Result<Producer, Error> {
        config.validate()?;
        rack::validate(client, config.rack_aware)?;
        let pipeline = pipelines.acquire(client, config)?;
        Ok(Producer {
            inner: Arc::new(Inner { pipeline }),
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
    pub async fn send(&self, mut record: ProducerRecord) -> Result<Delivery, Error> {
        let Pipeline {
            accumulator,
            brokers,
            ..
        } = &*self.inner.pipeline;
        brokers.config().inject_trace_context(&mut record);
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
        self.enqueue(&topic, bytes, || {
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
        let accumulator = &self.inner.pipeline.accumulator;
        let push = || accumulator.push_batch(&topic, partition, batch.clone());
        self.enqueue(&topic, batch.bytes().len(), push).await
    }

    /// Sends all buffered records immediately, and waits until each record submitted before this
    /// call, through any clone, is acknowledged or has failed. That takes at most the delivery
    /// timeout.
    ///
    /// # Errors
    ///
    /// Returns the error of the first of these records that has failed. Concurrent flushes all
    /// report that error. Later flushes do not, except for the next flush of the task that sent the
    /// record. So a task that sends and then flushes always learns of its own failures, and may
    /// also get those of other tasks. The producer remembers the failures of up to 10,000 tasks.
    pub async fn flush(&self) -> Result<(), Error> {
        let accumulator = &self.inner.pipeline.accumulator;
        let mut flush = accumulator.start_flush();
        flush.wait().await;
        let first = accumulator.finish_flush(flush).listed.into_iter().next();
        first.map_or(Ok(()), |failed| Err(failed.error))
    }

    /// Like [`flush`](Producer::flush), but with a deadline. Its errors tell how many records are
    /// pending or have failed.
    ///
    /// # Errors
    ///
    /// Returns [`Error::FlushTimeout`] if records are pending after `timeout`. They are still sent,
    /// and the next flush covers the same records. Otherwise returns [`Error::RecordsFailed`] if any
    /// have failed.
    pub async fn flush_within(&self, timeout: Duration) -> Result<(), Error> {
        let accumulator = &self.inner.pipeline.accumulator;
        let mut flush = accumulator.start_flush();
        if tokio::time::timeout(timeout, flush.wait()).await.is_err() {
            let pending = accumulator.pending_records(&flush);
            if pending > 0 {
                return Err(Error::FlushTimeout {
                    after: timeout,
                    pending,
                });
            }
            // No record is pending any more, so this returns at once and only collects the
            // outcomes.
            flush.wait().await;
        }
        let Report { records, listed } = accumulator.finish_flush(flush);
        if listed.is_empty() {
            return Ok(());
        }
        Err(Error::RecordsFailed {
            records,
            failures: listed,
        })
    }

    /// Flushes the producer and closes it. All clones reject further records.
    ///
    /// # Errors
    ///
    /// The same as for [`flush`](Producer::flush).
    pub async fn close(self) -> Result<(), Error> {
        self.inner.pipeline.accumulator.close(Error::Closed);
        self.flush().await
    }

    /// Reserves `bytes` of buffer space and calls `push`, looking up the topic first if necessary.
    /// On success, the space stays reserved until the batch is acknowledged or fails.
    async fn enqueue<T>(
        &self,
        topic: &Arc<str>,
        bytes: usize,
        push: impl Fn() -> Result<T, PushError>,
    ) -> Result<T, Error> {
        let Pipeline {
            accumulator,
            brokers,
            ..
        } = &*self.inner.pipeline;
        let mut reserved = accumulator.reserve(bytes).await?;
        let mut looked_up = false;
        loop {
            match push() {
                Ok(delivery) => {
                    reserved.forget();
                    return Ok(delivery);
                }
                Err(PushError::PartitionFull(notified)) => {
                    drop(reserved);
                    accumulator.wait_for_partition(notified).await;
                    reserved = accumulator.reserve(bytes).await?;
                    continue;
                }
                Err(PushError::UnknownTopic) => {}
                // The partition may have been added since the last lookup.
                Err(PushError::Rejected(Error::NoSuchPartition { .. })) if !looked_up => {}
                Err(PushError::Rejected(error)) => return Err(error),
            }
            let backoff = Backoff::new(brokers.config());
            topics::look_up_topic(brokers, backoff, accumulator, topic).await?;
            looked_up = true;
        }
    }
}
