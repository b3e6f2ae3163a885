//! A topic read as a table: the latest record of each key.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::consumer::{Consumer, ConsumerBatch, ConsumerBuilder};
use crate::error::Error;
use crate::limits;
use crate::record::{ConsumerRecord, Position};

/// Approximate memory of a record besides its content: its fields, its entry in the map, and the
/// allocator's bookkeeping.
const RECORD_OVERHEAD_BYTES: usize = 320;

/// The same for a header.
const HEADER_OVERHEAD_BYTES: usize = 96;

/// A builder for a [`Table`], created by [`Client::table`](crate::Client::table).
#[derive(Clone, Debug)]
pub struct TableBuilder {
    consumer: ConsumerBuilder,
    topic: String,
    partitions: Vec<u32>,
    bytes_max: usize,
}

impl TableBuilder {
    pub(crate) fn new(consumer: ConsumerBuilder, topic: String) -> TableBuilder {
        TableBuilder {
            consumer,
            topic,
            partitions: Vec::new(),
            bytes_max: limits::TABLE_BYTES_DEFAULT,
        }
    }

    /// Reads only these partitions.
    ///
    /// Default: all, as with an empty list.
    pub fn partitions(mut self, partitions: impl IntoIterator<Item = u32>) -> TableBuilder {
        self.partitions = partitions.into_iter().collect();
        self
    }

    /// Limits the table's memory. Each record counts with its key, value and headers, plus 320
    /// bytes. A table that grows beyond the limit fails with [`Error::TableTooLarge`].
    ///
    /// Default: 256 MiB.
    pub fn bytes_max(mut self, bytes: usize) -> TableBuilder {
        self.bytes_max = bytes;
        self
    }

    /// Reads the topic from its start to its current end.
    ///
    /// # Errors
    ///
    /// Returns [`Error::TableTooLarge`], or an error of [`ConsumerBuilder::build`] or
    /// [`Consumer::next_batch`].
    pub async fn build(self) -> Result<Table, Error> {
        let mut consumer = self.consumer.until_latest(true);
        if self.partitions.is_empty() {
            consumer = consumer.topic(&self.topic, Position::Earliest);
        }
        for partition in self.partitions {
            consumer = consumer.partition(&self.topic, partition, Position::Earliest);
        }
        let mut table = Table {
            consumer: consumer.build().await?,
            rows: BTreeMap::new(),
            bytes: 0,
            bytes_max: self.bytes_max,
            keyless_records: 0,
            overflow: None,
        };
        while table.apply_next().await?.is_some() {}
        // During a long read, compaction can remove an unread record in favour of one after the
        // end. Its key would be missing without the records that have arrived since.
        table.consumer.extend_to_latest().await?;
        while table.apply_next().await?.is_some() {}
        table.consumer.follow();
        Ok(table)
    }
}

/// The latest record of each key of a topic, held in memory.
///
/// A tombstone, which is a record with a null value, deletes its key. Records without a key are
/// ignored. The contents are the same whether or not the topic has been compacted.
///
/// As in compaction, a record replaces or deletes only the records of its own partition. If a key
/// has a value in several partitions, the table returns the one with the latest timestamp.
///
/// The table changes only in [`next_changes`](Table::next_changes). If it falls behind by more
/// than the topic's `delete_retention_ms`, it can miss tombstones.
///
/// Created by [`Client::table`](crate::Client::table).
///
/// # Examples
///
/// ```no_run
/// # async fn example(client: headwater_client::Client) -> Result<(), headwater_client::Error> {
/// let mut prices = client.table("prices").build().await?;
/// loop {
///     println!("{} prices, apples: {:?}", prices.len(), prices.get("apples"));
///     prices.next_changes().await?;
/// }
/// # }
/// ```
#[derive(Debug)]
pub struct Table {
    consumer: Consumer,
    /// Each key's live records: at least one, and at most one per partition.
    rows: BTreeMap<Bytes, Vec<ConsumerRecord>>,
    bytes: usize,
    bytes_max: usize,
    keyless_records: u64,
    /// Once set, records are missing from `rows`.
    overflow: Option<Error>,
}

impl Table {
    /// Returns the latest record of a key, unless that is a tombstone.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<&ConsumerRecord> {
        latest(self.rows.get(key.as_ref())?)
    }

    /// Iterates over the records in the byte order of their keys.
    pub fn iter(&self) -> impl Iterator<Item = &ConsumerRecord> {
        self.rows.values().filter_map(|records| latest(records))
    }

    /// Returns the number of keys.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Returns whether the table has no keys.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Returns the number of records that were ignored because they have no key.
    pub fn keyless_records(&self) -> u64 {
        self.keyless_records
    }

    /// Waits for new records of one partition, applies them, and returns them in offset order.
    /// They include tombstones, but no records without a key.
    ///
    /// # Cancel safety
    ///
    /// This method is cancel safe. If it is dropped before it completes, no records are lost.
    ///
    /// # Errors
    ///
    /// After [`Error::TableTooLarge`] the table is incomplete, and every call fails. Other errors
    /// are those of [`Consumer::next_batch`].
    pub async fn next_changes(&mut self) -> Result<Vec<ConsumerRecord>, Error> {
        loop {
            let changes = self.apply_next().await?.ok_or(Error::Closed)?;
            if !changes.is_empty() {
                return Ok(changes);
            }
        }
    }

    /// Applies the next batch, and returns its records that have a key.
    async fn apply_next(&mut self) -> Result<Option<Vec<ConsumerRecord>>, Error> {
        if let Some(error) = &self.overflow {
            return Err(error.clone());
        }
        let Some(ConsumerBatch {
            topic, mut records, ..
        }) = self.consumer.next_batch().await?
        else {
            return Ok(None);
        };
        for record in &records {
            self.apply(record);
            if self.bytes > self.bytes_max {
                let error = Error::TableTooLarge {
                    topic: topic.to_string(),
                    keys: self.len(),
                    limit: self.bytes_max,
                };
                return Err(self.overflow.insert(error).clone());
            }
        }
        records.retain(|record| record.key.is_some());
        Ok(Some(records))
    }

    fn apply(&mut self, record: &ConsumerRecord) {
        let Some(key) = &record.key else {
            self.keyless_records += 1;
            return;
        };
        let (key, mut row) = self
            .rows
            .remove_entry(key)
            .unwrap_or_else(|| (Bytes::copy_from_slice(key), Vec::with_capacity(1)));
        if let Some(index) = row.iter().position(|it| it.partition == record.partition) {
            self.bytes -= memory_bytes(&row.swap_remove(index));
        }
        if record.value.is_some() {
            self.bytes += memory_bytes(record);
            row.push(detached(record, key.clone()));
        }
        if !row.is_empty() {
            self.rows.insert(key, row);
        }
    }
}

fn latest(row: &[ConsumerRecord]) -> Option<&ConsumerRecord> {
    row.iter().max_by_key(|it| (it.timestamp_ms, it.partition))
}

/// Copies a record out of its response's buffer, which it would otherwise keep in memory.
fn detached(record: &ConsumerRecord, key: Bytes) -> ConsumerRecord {
    let mut copy = record.clone();
    copy.key = Some(key);
    let header_values = copy.headers.iter_mut().map(|header| &mut header.value);
    for bytes in header_values.chain([&mut copy.value]).flatten() {
        *bytes = Bytes::copy_from_slice(bytes);
    }
    copy
}

fn memory_bytes(record: &ConsumerRecord) -> usize {
    let len = |bytes: &Option<Bytes>| bytes.as_ref().map_or(0, Bytes::len);
    let headers = record.headers.iter();
    let headers = headers.map(|it| HEADER_OVERHEAD_BYTES + it.name.len() + len(&it.value));
    RECORD_OVERHEAD_BYTES + len(&record.key) + len(&record.value) + headers.sum::<usize>()
}
