//! The consumer for manually selected topics and partitions.

mod config;
mod failure;
mod followers;
mod leaders;
mod partition;
mod start;
mod streams;
mod subscription;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::Stream;
use headwater_proto::v1;
use headwater_record::Batch;

pub use config::{ConsumerBuilder, OnOutOfRange};

use self::followers::FollowerLookup;
use self::partition::DecodedRecords;
pub(crate) use self::partition::PartitionCursor;
use self::start::Topic;
use self::streams::Streams;
use self::subscription::Event;
use crate::admin::Admin;
use crate::error::Error;
use crate::record::{ConsumerRecord, Position};

/// Reads records from topics or individual partitions, without a consumer group.
///
/// Records of a partition are returned in offset order. The consumer keeps one stream to each
/// leader, and after a connection failure it reconnects and resumes at the same position. It does
/// not commit offsets; use a [`GroupConsumer`](crate::GroupConsumer) for that.
///
/// With a [`rack`](crate::ClientConfig::rack), it reads from the nearest in-sync replica.
///
/// Created by [`Client::consumer`](crate::Client::consumer).
///
/// # Examples
///
/// ```no_run
/// use headwater_client::Position;
///
/// # async fn example(client: headwater_client::Client) -> Result<(), headwater_client::Error> {
/// let mut consumer = client.consumer().topic("orders", Position::Earliest).build().await?;
/// while let Some(batch) = consumer.next_batch().await? {
///     for record in &batch.records {
///         println!("{}/{}: {:?}", record.partition, record.offset, record.value);
///     }
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Consumer {
    admin: Admin,
    streams: Streams,
    /// Sorted by topic and partition.
    cursors: Vec<PartitionCursor>,
    /// Topics whose partitions are all subscribed. Partitions that are added to them later are also
    /// read, unless the consumer has end offsets.
    subscribed_topics: Vec<Topic>,
    /// The last time `subscribed_topics` were checked for new partitions.
    refreshed_at: Instant,
    refresh_interval: Duration,
    /// `None` if the client has no rack.
    follower_lookup: Option<FollowerLookup>,
    on_out_of_range: OnOutOfRange,
    skip_data_loss: bool,
    decoded_bytes_max: usize,
    /// The time at which to retry the partitions that were excluded after an error.
    retry_at: Option<Instant>,
}

impl Consumer {
    /// Returns the next records of one partition. The batch is never empty.
    ///
    /// Returns `None` once all partitions are read to their end, if
    /// [`until_latest`](ConsumerBuilder::until_latest) is set. Otherwise it waits for new records.
    ///
    /// # Cancel safety
    ///
    /// This method is cancel safe. If it is dropped before it completes, for example in `select!`,
    /// no records are lost.
    ///
    /// # Errors
    ///
    /// [`Error::OffsetOutOfRange`] and [`Error::DataLoss`] stop the affected partition until you
    /// [`seek`](Consumer::seek) it; the next call continues with the other partitions. A partition
    /// that fails for another reason is retried every few seconds while the others continue.
    ///
    /// Transient failures, such as a broken connection or a broker restart, are not returned. The
    /// consumer reconnects instead.
    pub async fn next_batch(&mut self) -> Result<Option<ConsumerBatch>, Error> {
        loop {
            match self.next_progress().await? {
                Some(batch) if batch.records.is_empty() => {}
                batch => return Ok(batch),
            }
        }
    }

    /// Like [`next_batch`](Consumer::next_batch), but also returns a batch without records when a
    /// partition's position has passed only offsets that compaction has removed. Use it to wait
    /// for a position.
    ///
    /// # Errors
    ///
    /// The same as for [`next_batch`](Consumer::next_batch).
    pub async fn next_progress(&mut self) -> Result<Option<ConsumerBatch>, Error> {
        loop {
            let Some(data) = self.next_data().await? else {
                return Ok(None);
            };
            let cursor = &mut self.cursors[data.cursor];
            let bytes = data.message.batches.clone();
            let DecodedRecords {
                records,
                next_offset,
            } = match cursor.decode_unread_records(bytes, self.decoded_bytes_max) {
                Ok(decoded) => decoded,
                Err(error) => return Err(self.on_unreadable(data.cursor, error)),
            };
            let previous_position = cursor.position;
            cursor.advance(next_offset.unwrap_or(data.next_offset));
            if next_offset.is_some() {
                self.streams.push_back(data.message);
            }
            if cursor.position > previous_position || !records.is_empty() {
                return Ok(Some(ConsumerBatch {
                    topic: Arc::clone(&cursor.topic),
                    partition: cursor.partition,
                    records,
                    next_offset: cursor.position,
                    high_watermark: data.high_watermark,
                }));
            }
        }
    }

    /// Like [`next_batch`](Consumer::next_batch), but returns the batches as stored, without
    /// decoding them.
    ///
    /// The first batch may start before the consumer's position, the last may extend past its end
    /// offset, and control batches are included. A compacted batch has fewer records than offsets.
    ///
    /// # Errors
    ///
    /// The same as for [`next_batch`](Consumer::next_batch).
    pub async fn next_raw(&mut self) -> Result<Option<RawBatches>, Error> {
        loop {
            let Some(data) = self.next_data().await? else {
                return Ok(None);
            };
            let cursor = &mut self.cursors[data.cursor];
            let batches = match cursor.unread_batches(data.message.batches) {
                Ok(batches) => batches,
                Err(error) => return Err(self.on_unreadable(data.cursor, error)),
            };
            cursor.advance(data.next_offset);
            if !batches.is_empty() {
                return Ok(Some(RawBatches {
                    topic: Arc::clone(&cursor.topic),
                    partition: cursor.partition,
                    batches,
                    next_offset: cursor.position,
                    high_watermark: data.high_watermark,
                }));
            }
        }
    }

    /// Converts the consumer into a stream of individual records.
    ///
    /// The stream ends when [`next_batch`](Consumer::next_batch) would return `None`, or after the
    /// first error.
    pub fn into_stream(self) -> impl Stream<Item = Result<ConsumerRecord, Error>> + Send {
        let state = (Some(self), Vec::new().into_iter());
        futures::stream::unfold(state, |(mut consumer, mut records)| async move {
            loop {
                if let Some(record) = records.next() {
                    return Some((Ok(record), (consumer, records)));
                }
                match consumer.as_mut()?.next_batch().await {
                    Ok(batch) => records = batch?.records.into_iter(),
                    Err(error) => return Some((Err(error), (None, records))),
                }
            }
        })
    }

    /// Moves a partition to a new position.
    ///
    /// This also resumes a partition that was stopped by an error, and adds the partition if the
    /// consumer was not reading it.
    ///
    /// # Errors
    ///
    /// Fails if `position` cannot be resolved to an offset.
    pub async fn seek(
        &mut self,
        topic: &str,
        partition: u32,
        position: Position,
    ) -> Result<(), Error> {
        let topic = start::lookup_topic(&self.admin, topic).await?;
        let starts = BTreeMap::from([(partition, position)]);
        let new = start::create_cursors(&self.admin, &topic, &starts, false).await?;
        for new in new {
            match self.cursor_index(&topic.full_name, partition) {
                Some(index) => {
                    let cursor = &mut self.cursors[index];
                    cursor.position = new.position;
                    cursor.leader = new.leader;
                    cursor.stop_error = None;
                    cursor.is_excluded = false;
                }
                None => self.add_cursors(vec![new]),
            }
        }
        self.streams.restart();
        Ok(())
    }

    /// Stops reading a partition.
    pub(crate) fn remove_partition(&mut self, full_name: &str, partition: u32) {
        if let Some(index) = self.cursor_index(full_name, partition) {
            self.cursors.remove(index);
            self.streams.restart();
        }
    }

    /// Moves the end offsets to the current high watermarks. The consumer reads one topic.
    pub(crate) async fn extend_to_latest(&mut self) -> Result<(), Error> {
        let bounds = start::bounds(&self.admin, &self.cursors).await?;
        for (cursor, (_, high_watermark)) in self.cursors.iter_mut().zip(bounds) {
            cursor.end_offset = Some(high_watermark);
        }
        self.streams.restart();
        Ok(())
    }

    /// Removes the end offsets, so that the consumer waits for new records.
    pub(crate) fn follow(&mut self) {
        for cursor in &mut self.cursors {
            cursor.end_offset = None;
        }
        self.streams.follow();
    }

    /// Whether any partition is neither stopped nor at its end.
    pub(crate) fn is_reading(&self) -> bool {
        self.cursors.iter().any(PartitionCursor::is_active)
    }

    /// Returns the progress of every partition being read, sorted by topic and partition.
    pub fn partitions(&self) -> Vec<PartitionProgress> {
        let progress = |cursor: &PartitionCursor| PartitionProgress {
            topic: Arc::clone(&cursor.topic),
            partition: cursor.partition,
            position: cursor.position,
            log_start_offset: cursor.log_start_offset,
            high_watermark: cursor.high_watermark,
        };
        self.cursors.iter().map(progress).collect()
    }

    /// Returns the next offset to be read from a partition, or `None` if the consumer is not
    /// reading it.
    pub fn position(&self, topic: &str, partition: u32) -> Option<u64> {
        let named =
            |cursor: &&PartitionCursor| *cursor.topic == *topic || *cursor.full_name == *topic;
        let mut cursors = self.cursors.iter().filter(named);
        Some(
            cursors
                .find(|cursor| cursor.partition == partition)?
                .position,
        )
    }

    /// Returns the next data of an active partition, or `None` once all have reached their end.
    async fn next_data(&mut self) -> Result<Option<FetchedData>, Error> {
        loop {
            if !self.cursors.iter().any(PartitionCursor::is_subscribed) {
                if !self.cursors.iter().any(PartitionCursor::is_active) {
                    let stopped = self
                        .cursors
                        .iter()
                        .find_map(|cursor| cursor.stop_error.clone());
                    return stopped.map_or(Ok(None), Err);
                }
                self.retry_excluded();
            }
            self.discover_new_partitions().await?;
            self.refresh_followers().await;
            let event = match self.streams.next_event(&self.cursors).await {
                Ok(Some(event)) => event,
                Ok(None) => continue,
                Err(error) if self.leave_followers(&error) => continue,
                Err(error) => {
                    self.on_stream_error(error).await?;
                    continue;
                }
            };
            // Retry excluded partitions only after an event has arrived, so that the healthy
            // partitions make progress between any two retries.
            if self.retry_at.is_some_and(|at| at <= Instant::now()) {
                self.retry_excluded();
            }
            match event {
                Event::Data(data) => {
                    if let Some(data) = self.on_data(*data).await? {
                        return Ok(Some(data));
                    }
                }
                Event::Leaders(metadata) => self.update_leaders(&metadata),
                Event::Heartbeat(partitions) => {
                    for data in &partitions {
                        if let Some(index) =
                            self.cursor_index_from_wire(&data.topic, data.partition)
                        {
                            self.cursors[index].update_bounds(data);
                        }
                    }
                }
            }
        }
    }

    async fn on_data(&mut self, data: v1::PartitionData) -> Result<Option<FetchedData>, Error> {
        let index = self.cursor_index_from_wire(&data.topic, data.partition);
        if let Some(error) = data.error {
            let mut error = Error::from(error);
            if let Error::Broker(broker) = &mut error {
                broker.metadata.insert("topic".to_owned(), data.topic);
                broker
                    .metadata
                    .insert("partition".to_owned(), data.partition.to_string());
            }
            self.streams.close_last_stream(&error);
            self.on_stream_error(error).await?;
            return Ok(None);
        }
        let Some(index) = index else {
            let name = format!("{}/{}", data.topic, data.partition);
            self.streams.restart();
            return Err(Error::protocol(format!("{name} was not requested")));
        };
        self.cursors[index].update_bounds(&data);
        let (Ok(next_offset), Ok(high_watermark)) = (
            u64::try_from(data.next_offset),
            u64::try_from(data.high_watermark),
        ) else {
            return Err(self.on_unreadable(index, Error::protocol("an offset is negative")));
        };
        let is_active = self.cursors[index].is_active();
        let data = FetchedData {
            cursor: index,
            message: data,
            next_offset,
            high_watermark,
        };
        Ok(is_active.then_some(data))
    }

    /// Checks subscribed topics for new partitions once the refresh interval has passed.
    async fn discover_new_partitions(&mut self) -> Result<(), Error> {
        let is_growing = !self.subscribed_topics.is_empty() && !self.streams.until_latest();
        if !is_growing || self.refreshed_at.elapsed() < self.refresh_interval {
            return Ok(());
        }
        self.refreshed_at = Instant::now();
        for index in 0..self.subscribed_topics.len() {
            let topic = &mut self.subscribed_topics[index];
            match new_partitions(&self.admin, topic).await {
                Ok(added) if added.is_empty() => {}
                // Add the cursors before the next await, because the caller may cancel the future
                // there and they would be lost.
                Ok(added) => {
                    self.add_cursors(added);
                    self.streams.restart();
                }
                Err(error) => {
                    tracing::debug!(%error, topic = %topic.name, "cannot refresh the topic's partitions")
                }
            }
        }
        Ok(())
    }

    fn add_cursors(&mut self, cursors: Vec<PartitionCursor>) {
        self.follower_lookup
            .iter_mut()
            .for_each(FollowerLookup::make_due);
        self.cursors.extend(cursors);
        self.cursors
            .sort_by(|a, b| (&a.full_name, a.partition).cmp(&(&b.full_name, b.partition)));
    }

    fn cursor_index(&self, full_name: &str, partition: u32) -> Option<usize> {
        let key = (full_name, partition);
        let compare = |cursor: &PartitionCursor| (&*cursor.full_name, cursor.partition).cmp(&key);
        self.cursors.binary_search_by(compare).ok()
    }

    fn cursor_index_from_wire(&self, full_name: &str, partition: i32) -> Option<usize> {
        self.cursor_index(full_name, u32::try_from(partition).ok()?)
    }
}

/// One partition's data from a fetch response.
struct FetchedData {
    /// Index of the partition's cursor.
    cursor: usize,
    message: v1::PartitionData,
    next_offset: u64,
    high_watermark: u64,
}

/// Creates cursors at the earliest offset for partitions that were added to a topic.
async fn new_partitions(
    admin: &Admin,
    subscribed: &mut Topic,
) -> Result<Vec<PartitionCursor>, Error> {
    let current = start::lookup_topic(admin, &subscribed.name).await?;
    let starts = (subscribed.partitions..current.partitions)
        .map(|it| (it, Position::Earliest))
        .collect();
    let cursors = start::create_cursors(admin, &current, &starts, false).await?;
    subscribed.partitions = subscribed.partitions.max(current.partitions);
    Ok(cursors)
}

/// Consecutive records of one partition, returned by [`Consumer::next_batch`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerBatch {
    /// The topic name, as given in the subscription.
    pub topic: Arc<str>,
    /// The partition number.
    pub partition: u32,
    /// The records in offset order. Empty only from [`Consumer::next_progress`].
    pub records: Vec<ConsumerRecord>,
    /// The offset at which reading continues after this batch.
    pub next_offset: u64,
    /// The partition's high watermark at the time of the response. All records below it are
    /// committed.
    pub high_watermark: u64,
}

/// Undecoded batches of one partition, returned by [`Consumer::next_raw`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RawBatches {
    /// The topic name, as given in the subscription.
    pub topic: Arc<str>,
    /// The partition number.
    pub partition: u32,
    /// The batches in offset order. Never empty.
    pub batches: Vec<Batch>,
    /// The offset at which reading continues after these batches.
    pub next_offset: u64,
    /// The partition's high watermark at the time of the response. All records below it are
    /// committed.
    pub high_watermark: u64,
}

/// A consumer's progress in one partition, returned by [`Consumer::partitions`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionProgress {
    /// The topic name, as given in the subscription.
    pub topic: Arc<str>,
    /// The partition number.
    pub partition: u32,
    /// The next offset to be read.
    pub position: u64,
    /// The oldest readable offset, as last reported by the broker. `None` before the first
    /// response.
    pub log_start_offset: Option<u64>,
    /// The high watermark, as last reported by the broker. All records below it are committed.
    /// `None` before the first response.
    pub high_watermark: Option<u64>,
}
