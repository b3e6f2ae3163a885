//! Fetching from the disk and the tier, and decoding batches for clients that want plain records.

mod cold;
mod everywhere;
mod fill;
mod hot;
mod open;
mod tier;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use headwater_core::metadata::Condition;
use headwater_log::LogError;
use headwater_record::Offset;
pub(super) use open::Openings;
use tokio::time::{Instant, timeout_at};

use self::fill::Fill;
use super::{Broker, Route, blocking};
use crate::error::BrokerError;
use crate::findings::Finding;
use crate::memory::AnswerMemory;
use crate::net::Cutoff;
use crate::partition::fetch::{FetchEntry, FetchedPartition, Payload};
use crate::partition::read::{PartitionRef, Resolved};
use crate::partition::wait::Waiter;

/// A fetch of several partitions.
pub struct FetchRequest<P = Route> {
    /// The partitions to read. An entry that could not be resolved carries its error.
    pub entries: Vec<Result<FetchEntry<P>, BrokerError>>,
    /// Wait until there are this many bytes.
    pub bytes_min: usize,
    /// Maximum response size. At least one batch is always returned.
    pub bytes_max: usize,
    /// Maximum time to wait.
    pub wait: Duration,
    /// Whether to decode the batches into records.
    pub records: bool,
    /// Closes the reader's connection if its unread response holds memory that other requests are
    /// waiting for.
    pub reader: Cutoff,
}

/// The state of one partition in an in-flight fetch.
struct Read {
    entry: Option<(FetchEntry<PartitionRef>, Offset)>,
    fetched: FetchedPartition,
}

impl Read {
    fn begin(resolved: Result<(FetchEntry<PartitionRef>, Resolved), BrokerError>) -> Read {
        match resolved {
            Ok((entry, Resolved { offset, bounds, .. })) => Read {
                fetched: FetchedPartition::nothing(offset, Some(bounds)),
                entry: Some((entry, offset)),
            },
            Err(error) => Read {
                entry: None,
                fetched: FetchedPartition::failed(error),
            },
        }
    }

    fn watch(&self, waiter: &Arc<Waiter>, place: usize) {
        if let Some((entry, _)) = &self.entry {
            entry.partition.handle.shown.watch(waiter, place);
        }
    }
}

/// Totals of a read, for the metrics and the response size limit.
#[derive(Clone, Copy, Default)]
struct Traffic {
    records: u64,
    batches: u64,
    bytes: usize,
}

impl Traffic {
    fn of(batches: &Bytes) -> Traffic {
        let mut traffic = Traffic {
            bytes: batches.len(),
            ..Traffic::default()
        };
        for header in headwater_record::headers(batches) {
            traffic.records += u64::from(header.record_count);
            traffic.batches += 1;
        }
        traffic
    }

    fn plus(self, other: Traffic) -> Traffic {
        Traffic {
            records: self.records + other.records,
            batches: self.batches + other.batches,
            bytes: self.bytes + other.bytes,
        }
    }
}

impl Broker {
    /// Fetches records, waiting for more if fewer than `bytes_min` are available.
    pub async fn fetch(&self, mut request: FetchRequest) -> (Vec<FetchedPartition>, AnswerMemory) {
        let bytes_max = request.bytes_max.min(self.settings.limits.fetch_bytes_max);
        let memory;
        (request.bytes_max, memory) = self.memory.answers.take(bytes_max);
        let mut routes = request
            .entries
            .iter()
            .flatten()
            .map(|entry| &entry.partition);
        match routes.any(|route| matches!(route, Route::At(_))) {
            true => self.fetch_everywhere(request, memory).await,
            false => self.fetch_here(request.here(), memory).await,
        }
    }

    /// Fetches from partitions that this broker leads.
    async fn fetch_here(
        &self,
        request: FetchRequest<PartitionRef>,
        mut memory: AnswerMemory,
    ) -> (Vec<FetchedPartition>, AnswerMemory) {
        let FetchRequest {
            entries,
            bytes_min,
            bytes_max,
            wait,
            records,
            reader,
        } = request;
        let deadline = Instant::now() + wait.min(self.settings.limits.fetch_wait_max);
        let mut draining = self.draining();
        let mut reads = self.begin_reads(entries).await;
        let waiter = Arc::new(Waiter::default());
        // Partitions that have no waiter registered, so their next update would not wake this
        // fetch.
        let mut unwatched: Vec<usize> = (0..reads.len()).collect();
        loop {
            let mut traffic = match hot::read_now(&mut reads, bytes_max, &self.shared.tails) {
                Some(traffic) => traffic,
                None => {
                    let traffic;
                    (reads, traffic) = blocking(move || hot::read_all(reads, bytes_max)).await;
                    traffic
                }
            };
            self.read_cold(&mut reads, &mut traffic, bytes_max, &mut memory)
                .await;
            let failed = reads.iter().any(|read| read.fetched.result.is_err());
            let late = Instant::now() >= deadline || *draining.borrow();
            let mut fill = Fill::new(bytes_min, bytes_max);
            for Read { entry, fetched } in &reads {
                fill.add(fetched, entry.as_ref().map_or(0, |(it, _)| it.bytes_max));
            }
            if fill.is_complete() || failed || late {
                self.metrics
                    .observe_fetch(traffic.records, traffic.batches, traffic.bytes);
                if records {
                    (reads, memory) = self.open(reads, bytes_max, memory, &reader).await;
                } else {
                    memory.keep(traffic.bytes);
                }
                let fetched = reads.into_iter().map(|read| self.finish(read));
                return (fetched.collect(), memory);
            }
            memory.release_cold();
            if unwatched.is_empty() {
                tokio::select! {
                    news = timeout_at(deadline, waiter.news()) => unwatched = news.unwrap_or_default(),
                    _ = draining.changed() => {}
                }
            } else {
                // Updates before the registration wake no waiter, so the next iteration reads once
                // more.
                for place in unwatched.drain(..) {
                    reads[place].watch(&waiter, place);
                }
            }
        }
    }

    /// Resolves the start positions. Only timestamp lookups need the disk or the tier.
    async fn begin_reads(
        &self,
        entries: Vec<Result<FetchEntry<PartitionRef>, BrokerError>>,
    ) -> Vec<Read> {
        let begin = |entry: Result<FetchEntry<PartitionRef>, BrokerError>| async {
            let entry = entry?;
            entry.partition.handle.shown.opened().await;
            entry.partition.check_epoch(entry.leader_epoch)?;
            let resolved = self.resolve_one(&entry.partition, entry.position).await?;
            Ok((entry, resolved))
        };
        let begun = join_all(entries.into_iter().map(begin)).await;
        begun.into_iter().map(Read::begin).collect()
    }

    /// Finalises one partition's result. Data loss is not reported if another replica is about to
    /// take over, because the reader might skip those records.
    fn finish(&self, Read { entry, mut fetched }: Read) -> FetchedPartition {
        self.note_damage(&fetched);
        // The error replaces records that were read before it.
        if let (Some((_, from)), Err(_)) = (&entry, &fetched.result) {
            fetched.next_offset = *from;
        }
        if let Some((FetchEntry { partition, .. }, _)) = entry
            && let Err(BrokerError::Read {
                source: LogError::DataLoss { .. },
                ..
            }) = fetched.result
            && self.gives_way(&partition)
        {
            fetched.result = Err(partition.offline());
        }
        fetched
    }

    /// Whether this broker's replica is damaged and another replica leads or will lead.
    fn gives_way(&self, partition: &PartitionRef) -> bool {
        let Ok(published) = partition.published() else {
            return true;
        };
        let (key, own) = (partition.handle.key, self.identity.broker_id);
        published.view.is_damaged() && self.image().repair(key, own, Condition::Damaged).is_some()
    }

    /// Raises a finding for damage detected by a read.
    fn note_damage(&self, fetched: &FetchedPartition) {
        if let Err(BrokerError::Read {
            topic,
            partition,
            source: LogError::DataLoss { range },
        }) = &fetched.result
        {
            self.findings.add(Finding::damage(topic, *partition, range));
        }
    }
}
