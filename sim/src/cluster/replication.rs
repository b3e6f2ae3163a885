//! Follower fetches and leader responses, modelled on `broker/src/peer/replication`, with one
//! message per partition.

use std::collections::BTreeMap;

use headwater_core::ids::{BrokerId, Peer};
use headwater_core::replica::{Fetch, FetchedRecords, Input, UnverifiedLeader};
use headwater_log::PartitionKey;
use headwater_record::{Offset, batches};

use super::broker::ProcessId;
use super::network::Message;
use super::simulation::Simulation;

/// Maximum size of the records in one response.
const RESPONSE_BYTES: usize = 4_000;

/// A replica's current fetch, and the latest reports of its own followers.
#[derive(Default)]
pub(super) struct Following {
    fetch: Option<Fetch>,
    reports: BTreeMap<BrokerId, Report>,
}

struct Report {
    by: Peer,
    process: ProcessId,
    fetch: Fetch,
    /// Whether the follower is waiting for a response.
    asks: bool,
    /// The high watermark and log start last sent to the follower.
    told: (Offset, Offset),
}

impl Following {
    /// Returns the followers' latest reports as inputs.
    pub(super) fn reports(&self) -> Vec<Input> {
        self.reports
            .values()
            .map(|&Report { by, fetch, .. }| Input::FetchReceived {
                follower: by,
                fetch,
            })
            .collect()
    }
}

impl Simulation {
    /// Sends a follower's changed fetch position or progress.
    pub(super) fn fetch(&mut self, id: BrokerId, key: PartitionKey, fetch: Fetch) {
        let storage = self.storage(id).expect("it has just taken a turn");
        let slot = storage.slots.get_mut(&key).expect("it is open");
        let before = slot.following.fetch.replace(fetch);
        let asks = before.is_none_or(|before| !before.is_same_request(&fetch));
        self.ask_leader(id, key, fetch, asks);
    }

    /// Resends a follower's fetch periodically, because messages get lost.
    pub(super) fn fetch_again(&mut self, id: BrokerId, key: PartitionKey) {
        let storage = self.storage(id).expect("it is open");
        let slot = &storage.slots[&key];
        if let Some(fetch) = slot
            .following
            .fetch
            .filter(|_| slot.role.leading_epoch().is_none())
        {
            self.ask_leader(id, key, fetch, true);
        }
    }

    fn ask_leader(&mut self, id: BrokerId, key: PartitionKey, fetch: Fetch, asks: bool) {
        let process = self.process(id).expect("it is up");
        let (by, process_id) = (process.peer().expect("it is open"), process.id);
        let storage = process.storage().expect("it is open");
        if let Some(leader) = storage.slots[&key].role.leader() {
            let message = Message::Fetch {
                key,
                by,
                process: process_id,
                fetch,
                asks,
            };
            self.send(id, leader, message);
        }
    }

    /// Handles a follower's fetch or progress report on the leader.
    pub(super) fn fetched(
        &mut self,
        id: BrokerId,
        key: PartitionKey,
        by: Peer,
        process: ProcessId,
        fetch: Fetch,
        asks: bool,
    ) {
        let storage = self.storage(id);
        let Some(slot) = storage.and_then(|storage| storage.slots.get_mut(&key)) else {
            return;
        };
        let reports = &mut slot.following.reports;
        let known = reports
            .remove(&by.broker)
            .filter(|known| known.process == process);
        let report = Report {
            by,
            process,
            fetch,
            asks: asks || known.as_ref().is_some_and(|known| known.asks),
            // A follower that repeats its request may have missed the last response.
            told: known
                .filter(|_| !asks)
                .map(|known| known.told)
                .unwrap_or_default(),
        };
        reports.insert(by.broker, report);
        self.turn(
            id,
            key,
            vec![Input::FetchReceived {
                follower: by,
                fetch,
            }],
        );
    }

    /// Responds to waiting followers. A new high watermark is sent with the next records, or alone
    /// if `tells_bounds` is set.
    pub(super) fn answer_followers(&mut self, id: BrokerId, key: PartitionKey, tells_bounds: bool) {
        let now_ms = self.now_ms;
        let process = self.process(id).expect("it is up");
        let append_time_ms = process.now(now_ms).wall_ms;
        let storage = process.storage().expect("it is open");
        let slot = storage.slots.get_mut(&key).expect("it is open");
        if slot.role.leading_epoch().is_none() {
            return;
        }
        let (view, high_watermark) = (slot.replica.view(), slot.replica.high_watermark());
        let bounds = (high_watermark, view.log_start());
        let unverified = slot.replica.unverified_leader();
        let mut responses = Vec::new();
        for report in slot.following.reports.values_mut() {
            let (fetch, process) = (report.fetch, report.process);
            if fetch.leader_epoch != slot.role.epoch() {
                continue;
            }
            if let Some(diverged) = fetch.divergence_in(&view) {
                let is_behind = |leader: &UnverifiedLeader| leader.is_behind_follower(&fetch);
                if report.asks
                    && !unverified.as_ref().is_some_and(is_behind)
                    && let Ok(diverged) = diverged.with_producers(&view)
                {
                    report.asks = false;
                    responses.push(Message::Diverged(process, key, diverged));
                }
                continue;
            }
            let has_records = report.asks && fetch.fetch_offset < view.end() && !fetch.is_leaving;
            let has_bounds = tells_bounds && (report.told != bounds || fetch.is_leaving);
            if !has_records && !has_bounds {
                continue;
            }
            let bytes_max = if has_records { RESPONSE_BYTES } else { 0 };
            let read = if has_records {
                view.read_copy(fetch.fetch_offset, bytes_max)
                    .expect("it is there")
                    .bytes
            } else {
                bytes::Bytes::new()
            };
            report.asks &= !has_records;
            report.told = bounds;
            let records = FetchedRecords {
                leader_epoch: fetch.leader_epoch,
                batches: batches(read)
                    .map(|batch| batch.expect("it is well"))
                    .collect(),
                append_time_ms,
                high_watermark,
                log_start: view.log_start(),
            };
            responses.push(Message::Records(process, key, records));
        }
        for response in responses {
            let to = match &response {
                Message::Diverged(process, ..) | Message::Records(process, ..) => process.broker,
                _ => unreachable!("these are answers"),
            };
            self.send(id, to, response);
        }
    }

    /// Delivers the leader's response, only to the process that fetched.
    pub(super) fn fetch_answered(&mut self, process: ProcessId, key: PartitionKey, input: Input) {
        let present = self.process(process.broker).map(|present| present.id);
        if present == Some(process) {
            self.turn(process.broker, key, vec![input]);
        }
    }
}
