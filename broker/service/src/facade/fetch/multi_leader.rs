//! Fetches partitions that are led by different brokers.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{join_all, select_all};
use headwater_boxed::boxed;
use headwater_core::ids::BrokerId;
use headwater_record::Offset;
use tokio::time::Instant;

use super::super::{Broker, Route};
use super::memory::Reserve;
use super::progress::FetchProgress;
use super::{FetchEntry, FetchRequest, FetchedPartition, Payload};
use crate::runtime::error::BrokerError;
use crate::runtime::memory::{ResponseMemory, Tenant};
use crate::runtime::net::CloseHandle;
use crate::storage::partition::fetch::FetchParams;
use crate::storage::partition::read::{PartitionRef, Position};

/// The entries of one leader, with their indexes in the response.
type LeaderEntries = Vec<(usize, FetchEntry)>;

impl Broker {
    /// Fetches from all leaders without waiting. If that yields too few bytes, long-polls the
    /// leaders until the first of them responds, and then fetches from all of them again.
    ///
    /// If one broker leads all partitions and memory is plentiful, a single long poll to that
    /// broker replaces these steps.
    #[boxed]
    pub(super) async fn fetch_from_leaders(
        &self,
        request: FetchRequest,
        reserve: Reserve<'_>,
    ) -> (Vec<FetchedPartition>, ResponseMemory) {
        let deadline = Instant::now() + request.wait.min(self.settings.limits.fetch_wait_max);
        let mut draining = self.draining();
        let mut responses: Vec<_> = request.entries.iter().map(|_| None).collect();
        let mut entries_by_leader: BTreeMap<BrokerId, LeaderEntries> = BTreeMap::new();
        for (index, entry) in request.entries.into_iter().enumerate() {
            match entry {
                Ok(entry) => {
                    let leader = match &entry.partition {
                        Route::Local(_) => self.identity.broker_id,
                        Route::Remote(remote) => remote.leader,
                    };
                    entries_by_leader
                        .entry(leader)
                        .or_default()
                        .push((index, entry));
                }
                Err(error) => responses[index] = Some(FetchedPartition::failed(error)),
            }
        }
        let (mut response_bytes, mut memory) = reserve();
        let tenant = &memory.tenant().clone();
        let mut has_waited = false;
        loop {
            let remaining = deadline.saturating_duration_since(Instant::now());
            let is_draining = *draining.borrow_and_update();
            let bytes_max = response_bytes / entries_by_leader.len();
            let params = |wait: Duration| FetchParams {
                bytes_min: if wait.is_zero() { 0 } else { request.bytes_min },
                bytes_max,
                wait,
                format: request.format,
            };
            let leader_waits = entries_by_leader.len() == 1
                && !is_draining
                && !has_waited
                && self.memory.responses.may_hold_idle(&memory);
            let read_params = params(if leader_waits {
                remaining
            } else {
                Duration::ZERO
            });
            let reads = entries_by_leader
                .iter()
                .map(|(leader, part)| self.fetch_from_leader(*leader, part, &read_params, tenant));
            let read_all = async {
                let _permit = self.shared.starved_reads.admit_forwarded(&memory).await;
                join_all(reads).await
            };
            let read = tokio::select! {
                read = read_all => read,
                Ok(()) = draining.changed() => continue,
            };
            let all = || read.iter().flatten();
            let bytes = all().map(FetchedPartition::bytes).sum::<usize>();
            let failed = all().any(|fetched| fetched.result.is_err());
            let remaining = deadline.saturating_duration_since(Instant::now());
            let mut progress = FetchProgress::new(request.bytes_min, response_bytes);
            // Leaders that could return more data after a wait. The other leaders are not polled,
            // because they would respond immediately and end the wait.
            let mut incomplete_leaders = Vec::new();
            for ((leader, part), read) in entries_by_leader.iter().zip(&read) {
                let mut leader_progress = FetchProgress::new(request.bytes_min, bytes_max);
                for ((_, entry), fetched) in part.iter().zip(read) {
                    progress.add(fetched, entry.bytes_max);
                    leader_progress.add(fetched, entry.bytes_max);
                }
                if !leader_progress.is_complete() {
                    incomplete_leaders.push(*leader);
                }
            }
            let is_complete = progress.is_complete() || incomplete_leaders.is_empty() || has_waited;
            if is_complete || remaining.is_zero() || is_draining || leader_waits || failed {
                if !self.memory.responses.cover(&mut memory, bytes) {
                    let entries = entries_by_leader.values().flatten();
                    for ((index, entry), fetched) in entries.zip(read.into_iter().flatten()) {
                        responses[*index] = Some(without_records(entry, fetched));
                    }
                    has_waited = self
                        .wait_for_memory(&mut memory, bytes, &request.reader)
                        .await;
                    if has_waited {
                        response_bytes = response_bytes.min(bytes);
                        continue;
                    }
                    return (responses.into_iter().flatten().collect(), memory);
                }
                for (part, read) in entries_by_leader.values().zip(read) {
                    for ((index, _), fetched) in part.iter().zip(read) {
                        responses[*index] = Some(fetched);
                    }
                }
                return (responses.into_iter().flatten().collect(), memory);
            }
            for (part, read) in entries_by_leader.values_mut().zip(read) {
                for ((_, entry), fetched) in part.iter_mut().zip(read) {
                    // Pin a resolved position so that it is not looked up again. Partitions that
                    // returned data are read again from the same position, with any new records.
                    if fetched.bytes() == 0 {
                        entry.position = Position::Offset(fetched.next_offset.to_i64());
                    }
                }
            }
            memory.release();
            let wait_params = params(remaining);
            let wait = |leader| {
                self.wait_for_leader(leader, &entries_by_leader[&leader], &wait_params, tenant)
            };
            let waits = incomplete_leaders
                .into_iter()
                .map(|leader| wait(leader).boxed());
            tokio::select! {
                _ = select_all(waits) => has_waited = true,
                Ok(()) = draining.changed() => {}
            }
            (response_bytes, memory) = reserve();
        }
    }

    async fn wait_for_leader(
        &self,
        leader: BrokerId,
        part: &LeaderEntries,
        params: &FetchParams,
        tenant: &Tenant,
    ) {
        if leader == self.identity.broker_id {
            self.fetch_from_leader(leader, part, params, tenant).await;
        } else {
            let entries: Vec<_> = part.iter().map(|(_, entry)| entry).collect();
            self.forwarding()
                .wait_for_records(leader, &entries, params)
                .await;
        }
    }

    async fn fetch_from_leader(
        &self,
        leader: BrokerId,
        part: &LeaderEntries,
        params: &FetchParams,
        tenant: &Tenant,
    ) -> Vec<FetchedPartition> {
        let entries = part.iter().map(|(_, entry)| entry);
        if leader != self.identity.broker_id {
            let entries: Vec<_> = entries.collect();
            let fetched = self.forwarding().fetch(leader, &entries, params).await;
            self.observe_forwarded(leader, fetched.iter().map(FetchedPartition::bytes).sum());
            return fetched;
        }
        let request = FetchRequest {
            entries: entries.map(|entry| Ok(entry.clone())).collect(),
            bytes_min: params.bytes_min,
            bytes_max: params.bytes_max,
            wait: params.wait,
            format: params.format,
            reader: CloseHandle::default(),
            upcoming: Vec::new(),
        };
        let reserve = || (params.bytes_max, self.memory.responses.for_part(tenant));
        self.fetch_local(request.into_local(), &reserve).await.0
    }
}

fn without_records(entry: &FetchEntry, fetched: FetchedPartition) -> FetchedPartition {
    match entry.position {
        _ if fetched.bytes() == 0 => fetched,
        Position::Offset(from) => {
            FetchedPartition::empty(Offset::new(from.unsigned_abs()), fetched.bounds)
        }
        // An empty result must say at which offset to continue. That offset is unknown here: the
        // request named a position such as a timestamp, and the leader has not reported the offset
        // that it found.
        _ => FetchedPartition::failed(BrokerError::MemoryFull { what: "responses" }),
    }
}

impl FetchRequest {
    /// Converts the request to local partitions. This broker must lead all of them.
    pub(super) fn into_local(self) -> FetchRequest<PartitionRef> {
        let to_local = |entry: FetchEntry| FetchEntry {
            partition: match entry.partition {
                Route::Local(partition) => partition,
                Route::Remote(_) => {
                    unreachable!("the caller checked that all partitions are local")
                }
            },
            position: entry.position,
            leader_epoch: entry.leader_epoch,
            bytes_max: entry.bytes_max,
        };
        let entries = self.entries.into_iter().map(|entry| entry.map(to_local));
        FetchRequest {
            entries: entries.collect(),
            bytes_min: self.bytes_min,
            bytes_max: self.bytes_max,
            wait: self.wait,
            format: self.format,
            reader: self.reader,
            upcoming: self.upcoming,
        }
    }
}

impl FetchedPartition {
    /// Approximate size in a response. A decoded record counts at least one byte.
    pub(in crate::facade) fn bytes(&self) -> usize {
        match &self.result {
            Ok(Payload::Batches(batches)) => batches.len(),
            Ok(Payload::Records(records)) => {
                let len =
                    |bytes: &Option<bytes::Bytes>| bytes.as_ref().map_or(0, bytes::Bytes::len);
                records
                    .iter()
                    .map(|stored| &stored.record)
                    .map(|record| {
                        let headers = record
                            .headers
                            .iter()
                            .map(|it| it.name.len() + len(&it.value));
                        1 + len(&record.key) + len(&record.value) + headers.sum::<usize>()
                    })
                    .sum()
            }
            Err(_) => 0,
        }
    }
}
