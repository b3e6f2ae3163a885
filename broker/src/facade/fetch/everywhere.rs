//! Fetches partitions that are led by different brokers.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{join_all, select_all};
use headwater_core::ids::BrokerId;
use tokio::time::Instant;

use super::super::{Broker, Route};
use super::fill::Fill;
use super::{FetchEntry, FetchRequest, FetchedPartition, Payload};
use crate::memory::AnswerMemory;
use crate::net::Cutoff;
use crate::partition::fetch::ReadTerms;
use crate::partition::read::{PartitionRef, Position};

/// The entries of one leader, with their indexes in the response.
type Part = Vec<(usize, FetchEntry)>;

impl Broker {
    /// Fetches from all leaders. If that yields too little, waits until one leader has enough or
    /// can add nothing, then fetches again. If one broker leads all partitions, the wait happens
    /// there.
    pub(super) async fn fetch_everywhere(
        &self,
        request: FetchRequest,
        mut memory: AnswerMemory,
    ) -> (Vec<FetchedPartition>, AnswerMemory) {
        let deadline = Instant::now() + request.wait.min(self.settings.limits.fetch_wait_max);
        let mut draining = self.draining();
        let mut answers: Vec<_> = request.entries.iter().map(|_| None).collect();
        let mut parts: BTreeMap<BrokerId, Part> = BTreeMap::new();
        for (place, entry) in request.entries.into_iter().enumerate() {
            match entry {
                Ok(entry) => {
                    let leader = match &entry.partition {
                        Route::Here(_) => self.identity.broker_id,
                        Route::At(elsewhere) => elsewhere.leader,
                    };
                    parts.entry(leader).or_default().push((place, entry));
                }
                Err(error) => answers[place] = Some(FetchedPartition::failed(error)),
            }
        }
        let bytes_max = request.bytes_max / parts.len();
        let terms = |wait| ReadTerms {
            bytes_min: if wait == Duration::ZERO {
                0
            } else {
                request.bytes_min
            },
            bytes_max,
            wait,
            records: request.records,
        };
        let reader = &request.reader;
        let mut has_waited = false;
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            let is_draining = *draining.borrow_and_update();
            let leader_waits = parts.len() == 1 && !is_draining;
            let now = terms(if leader_waits { left } else { Duration::ZERO });
            let reads = parts
                .iter()
                .map(|(leader, part)| self.read_part(*leader, part, &now, reader));
            let read = tokio::select! {
                read = join_all(reads) => read,
                Ok(()) = draining.changed() => continue,
            };
            let all = || read.iter().flatten();
            let bytes = all().map(FetchedPartition::bytes).sum::<usize>();
            let failed = all().any(|fetched| fetched.result.is_err());
            let left = deadline.saturating_duration_since(Instant::now());
            let mut fill = Fill::new(request.bytes_min, request.bytes_max);
            // Leaders whose result can still grow. The others would respond immediately.
            let mut growing = Vec::new();
            for ((leader, part), read) in parts.iter().zip(&read) {
                let mut part_fill = Fill::new(request.bytes_min, bytes_max);
                for ((_, entry), fetched) in part.iter().zip(read) {
                    fill.add(fetched, entry.bytes_max);
                    part_fill.add(fetched, entry.bytes_max);
                }
                if !part_fill.is_complete() {
                    growing.push(*leader);
                }
            }
            let is_complete = fill.is_complete() || growing.is_empty() || has_waited;
            if is_complete || left.is_zero() || is_draining || leader_waits || failed {
                for (part, read) in parts.values().zip(read) {
                    for ((place, _), fetched) in part.iter().zip(read) {
                        answers[*place] = Some(fetched);
                    }
                }
                memory.keep(bytes);
                return (answers.into_iter().flatten().collect(), memory);
            }
            for (part, read) in parts.values_mut().zip(read) {
                for ((_, entry), fetched) in part.iter_mut().zip(read) {
                    // Pin a resolved position so that it is not looked up again. Partitions that
                    // returned data are read again from the same position, with any new records.
                    if fetched.bytes() == 0 {
                        entry.position = Position::Offset(fetched.next_offset.to_i64());
                    }
                }
            }
            let later = terms(left);
            let wait = |leader| self.read_part(leader, &parts[&leader], &later, reader);
            let waits = growing.into_iter().map(|leader| wait(leader).boxed());
            tokio::select! {
                _ = select_all(waits) => has_waited = true,
                Ok(()) = draining.changed() => {}
            }
        }
    }

    async fn read_part(
        &self,
        leader: BrokerId,
        part: &Part,
        terms: &ReadTerms,
        reader: &Cutoff,
    ) -> Vec<FetchedPartition> {
        let entries = part.iter().map(|(_, entry)| entry);
        if leader != self.identity.broker_id {
            let entries: Vec<_> = entries.collect();
            return self.forwarding().fetch(leader, &entries, terms).await;
        }
        let request = FetchRequest {
            entries: entries.map(|entry| Ok(entry.clone())).collect(),
            bytes_min: terms.bytes_min,
            bytes_max: terms.bytes_max,
            wait: terms.wait,
            records: terms.records,
            reader: reader.clone(),
        };
        // The caller holds the memory.
        self.fetch_here(request.here(), AnswerMemory::default())
            .await
            .0
    }
}

impl FetchRequest {
    /// Converts the request to local partitions. This broker must lead all of them.
    pub(super) fn here(self) -> FetchRequest<PartitionRef> {
        let here = |entry: FetchEntry| FetchEntry {
            partition: match entry.partition {
                Route::Here(partition) => partition,
                Route::At(_) => unreachable!("the caller checked that all partitions are local"),
            },
            position: entry.position,
            leader_epoch: entry.leader_epoch,
            bytes_max: entry.bytes_max,
        };
        let entries = self.entries.into_iter().map(|entry| entry.map(here));
        FetchRequest {
            entries: entries.collect(),
            bytes_min: self.bytes_min,
            bytes_max: self.bytes_max,
            wait: self.wait,
            records: self.records,
            reader: self.reader,
        }
    }
}

impl FetchedPartition {
    /// Approximate size in a response.
    pub(super) fn bytes(&self) -> usize {
        match &self.result {
            Ok(Payload::Batches(batches)) => batches.len(),
            Ok(Payload::Records(records)) => {
                let len =
                    |bytes: &Option<bytes::Bytes>| bytes.as_ref().map_or(0, bytes::Bytes::len);
                let records = records.iter().map(|stored| &stored.record);
                records
                    .map(|record| 1 + len(&record.key) + len(&record.value))
                    .sum()
            }
            Err(_) => 0,
        }
    }
}
