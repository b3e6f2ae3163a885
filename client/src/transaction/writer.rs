//! Batches the records of one transaction, and sends each partition's batches in order.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_proto::v1;
use headwater_record::{BatchBuilder, BatchHeader, ProducerIdentity, Record, partition_for_key};
use tokio::task::JoinSet;

use super::calls::Calls;
use crate::brokers::{Leader, leaders};
use crate::clock::{BootTime, wall_clock_ms};
use crate::error::Error;
use crate::rack::keyless_partitions;
use crate::record::ProducerRecord;

/// A batch is sent at this size, unless the topic's limit is lower.
const BATCH_BYTES: usize = 512 * 1024;
/// All batches are sent once the unsent ones have this size.
const BUFFER_BYTES_MAX: usize = 16 * 1024 * 1024;
const BATCHES_IN_FLIGHT_MAX: usize = 64;
/// Upper bound on the encoded size of a record or header, excluding its data.
const OVERHEAD_BYTES: usize = 32;
/// The age at which a topic's partitions and leaders are looked up again.
const METADATA_AGE_MAX: Duration = Duration::from_secs(30);

#[derive(Debug)]
struct Topic {
    full_name: Arc<str>,
    leaders: Vec<Leader>,
    keyless_partitions: Vec<u32>,
    batch_bytes_max: usize,
    fetched_at: BootTime,
}

/// The metadata that a producer keeps across transactions, by the name in the records.
#[derive(Debug, Default)]
pub(super) struct Topics {
    topics: HashMap<Arc<str>, Topic>,
    /// Selects the partition of records without a key. It advances with each transaction.
    rotation: u32,
}

impl Topics {
    pub(super) fn rotate(&mut self) {
        self.rotation = self.rotation.wrapping_add(1);
    }

    async fn look_up(&mut self, calls: &Calls, name: &Arc<str>) -> Result<(), Error> {
        let is_fresh = |topic: &Topic| BootTime::now().since(topic.fetched_at) < METADATA_AGE_MAX;
        if self.topics.get(name).is_some_and(is_fresh) {
            return Ok(());
        }
        let metadata = calls.metadata(name).await?;
        let found = metadata
            .topics
            .first()
            .filter(|it| !it.partitions.is_empty());
        let found = found.ok_or_else(|| Error::NoSuchTopic {
            topic: name.to_string(),
        })?;
        let topic = Topic {
            full_name: found.name.as_str().into(),
            leaders: leaders(&metadata.brokers, found),
            keyless_partitions: keyless_partitions(
                &metadata.brokers,
                found,
                calls.preferred_rack(),
            ),
            batch_bytes_max: usize::try_from(found.message_bytes_max)
                .map_or(BATCH_BYTES, |max| max.min(BATCH_BYTES)),
            fetched_at: BootTime::now(),
        };
        self.topics.insert(name.clone(), topic);
        Ok(())
    }
}

/// The full topic name and the partition.
type PartitionName = (Arc<str>, u32);

#[derive(Debug, Default)]
struct Partition {
    unsent: Option<BatchBuilder>,
    next_sequence: i32,
    leader: Leader,
    is_sending: bool,
}

#[derive(Debug)]
pub(super) struct Writer {
    calls: Calls,
    identity: v1::Producer,
    partitions: HashMap<PartitionName, Partition>,
    unsent_bytes: usize,
    /// Each task returns its partition, its result, and whether the leader has served the first attempt.
    in_flight: JoinSet<(PartitionName, Result<(), Error>, bool)>,
}

impl Writer {
    pub(super) fn new(calls: Calls, identity: v1::Producer) -> Writer {
        Writer {
            calls,
            identity,
            partitions: HashMap::new(),
            unsent_bytes: 0,
            in_flight: JoinSet::new(),
        }
    }

    pub(super) async fn push(
        &mut self,
        topics: &mut Topics,
        mut record: ProducerRecord,
    ) -> Result<(), Error> {
        self.calls
            .brokers
            .config()
            .inject_trace_context(&mut record);
        topics.look_up(&self.calls, &record.topic).await?;
        let topic = &topics.topics[&record.topic];
        let count = topic.leaders.len() as u32;
        let keyed = record.key.as_ref().map(|key| partition_for_key(key, count));
        let keyless = &topic.keyless_partitions;
        let index = record
            .partition
            .or(keyed)
            .unwrap_or(keyless[topics.rotation as usize % keyless.len()]);
        let name = (topic.full_name.clone(), index);
        let record = Record {
            key: record.key,
            value: record.value,
            headers: record.headers,
            timestamp_ms: record.timestamp_ms.unwrap_or_else(wall_clock_ms),
        };
        let bytes = size_bound(&record);
        let unsent = self.partitions.get(&name).and_then(|it| it.unsent.as_ref());
        if unsent.is_some_and(|it| it.size_bytes() + bytes > topic.batch_bytes_max) {
            self.send(&name).await?;
        }
        let partition = self.partitions.entry(name).or_insert_with(|| Partition {
            leader: topic.leaders.get(index as usize).cloned().flatten(),
            ..Partition::default()
        });
        partition
            .unsent
            .get_or_insert_with(|| BatchBuilder::new(self.calls.config.compression))
            .push(&record)?;
        self.unsent_bytes += bytes;
        if self.unsent_bytes > BUFFER_BYTES_MAX {
            self.send_all().await?;
        }
        Ok(())
    }

    /// Sends all batches, and waits until they are stored.
    pub(super) async fn flush(&mut self) -> Result<(), Error> {
        self.send_all().await?;
        while !self.in_flight.is_empty() {
            self.complete_one().await?;
        }
        Ok(())
    }

    /// Stops retrying the batches in flight.
    pub(super) fn cancel(&mut self) {
        self.in_flight.abort_all();
    }

    async fn send_all(&mut self) -> Result<(), Error> {
        let unsent = self.partitions.iter().filter(|(_, it)| it.unsent.is_some());
        for name in unsent
            .map(|(name, _)| name.clone())
            .collect::<Vec<PartitionName>>()
        {
            self.send(&name).await?;
        }
        self.unsent_bytes = 0;
        Ok(())
    }

    async fn send(&mut self, name: &PartitionName) -> Result<(), Error> {
        while self.partitions[name].is_sending || self.in_flight.len() >= BATCHES_IN_FLIGHT_MAX {
            self.complete_one().await?;
        }
        let partition = self
            .partitions
            .get_mut(name)
            .expect("the partition has a batch");
        let Some(builder) = partition.unsent.take() else {
            return Ok(());
        };
        let identity = ProducerIdentity {
            id: self.identity.id,
            epoch: self.identity.epoch as i16,
            base_sequence: partition.next_sequence,
        };
        self.unsent_bytes = self
            .unsent_bytes
            .saturating_sub(builder.size_bytes() - BatchHeader::SIZE_BYTES);
        let batch = builder.producer(identity).build()?;
        partition.next_sequence = identity.sequence_after(batch.header().record_count);
        partition.is_sending = true;
        let (calls, name, leader) = (self.calls.clone(), name.clone(), partition.leader.clone());
        self.in_flight.spawn(async move {
            let (result, attempts) = calls
                .produce(&name.0, name.1, leader.as_deref(), &batch)
                .await;
            (name, result, attempts == 1)
        });
        Ok(())
    }

    async fn complete_one(&mut self) -> Result<(), Error> {
        let Some(Ok((name, result, is_leader_current))) = self.in_flight.join_next().await else {
            return Err(Error::protocol("the task that sends a batch has stopped"));
        };
        if let Some(partition) = self.partitions.get_mut(&name) {
            partition.is_sending = false;
            partition.leader.take_if(|_| !is_leader_current);
        }
        result
    }
}

fn size_bound(record: &Record) -> usize {
    let len = |bytes: &Option<bytes::Bytes>| bytes.as_ref().map_or(0, bytes::Bytes::len);
    let headers = record
        .headers
        .iter()
        .map(|it| OVERHEAD_BYTES + it.name.len() + len(&it.value));
    OVERHEAD_BYTES + len(&record.key) + len(&record.value) + headers.sum::<usize>()
}
