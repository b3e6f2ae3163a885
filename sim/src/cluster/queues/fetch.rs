//! Simulates the broker's side of a worker's fetch. It replaces the production code in
//! `broker/service/src/facade/queue`.

use headwater_core::epoch_history::EpochHistory;
use headwater_core::group::MemberId;
use headwater_core::group::queue::limits::WATCH_MS_MAX;
use headwater_core::group::queue::{
    Acquire, Align, FetchStep, Holder, Read, Request, recent_epochs,
};
use headwater_core::node::PublishedState;
use headwater_log::{PartitionKey, ReadSlice};
use headwater_record::{Batch, LeaderEpoch, Offset, batches};

use super::QueueCase;
use super::connection::Call;
use crate::cluster::check::{Isolation, records_of};
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

const TIMEOUT_MS: u64 = 1_000;

/// A read in progress.
#[derive(Clone, Copy)]
struct Fetch {
    session: u64,
    partition: PartitionKey,
    leader_epoch: LeaderEpoch,
    from: Offset,
    isolation: Isolation,
}

impl Simulation {
    /// Takes the next step of a worker's fetch from a partition. The leader that serves it may
    /// already have been replaced.
    pub(super) fn fetch_for_worker(&mut self, index: usize, partition: PartitionKey) -> Option<()> {
        let worker = &self.queues.workers[index];
        let position = worker.positions.get(&partition).copied();
        let session = worker.session;
        let settings = self.queues.queues[worker.queue].settings;
        let is_waiting = worker.deadlines_ms.get(&partition) > Some(&self.now_ms);
        let leader = self.find_broker(|image| image.partition(partition)?.leader);
        if is_waiting || self.remaining_pause_ms(leader).is_some() {
            return None;
        }
        self.check.image.partition(partition)?;
        let state = self.accepting(leader)?.replicas.state(partition)?;
        let leader_epoch = state.serving_epoch?;
        let view = &state.view;
        let isolation = settings.isolation;
        let log_start = view.log_start();
        let end = isolation.end(&state);
        match position.map(|it| it.next_step(leader_epoch, log_start)) {
            None => self.send_as_worker(index, Request::Positions(vec![partition])),
            Some(FetchStep::Start { is_log_start }) => {
                let offset = if settings.starts_at_end && !is_log_start {
                    end
                } else {
                    log_start
                };
                self.send_as_worker(
                    index,
                    Request::Start {
                        partition,
                        offset,
                        leader_epoch,
                        epochs: recent_epochs(&EpochHistory::new(view, leader_epoch)),
                    },
                );
            }
            Some(FetchStep::Align { previous }) => {
                let mut history = EpochHistory::new(view, leader_epoch);
                let requested = previous.unwrap_or(leader_epoch);
                let metadata = self.check.image.partition(partition)?;
                if history.needs_tier(requested, metadata.loss_epoch)
                    && let Some(head) = metadata.tier
                {
                    // A real leader reads the tier through the manifest in its own metadata. The
                    // simulator has only the newest manifest, which a deposed leader may not know.
                    // So give up if this leader is deposed.
                    if metadata.leader_epoch != leader_epoch {
                        return None;
                    }
                    history.prepend(self.tiered_epochs(partition, head));
                }
                let (_, end) = history.end_of(requested)?;
                let end = previous.map_or(state.high_watermark, |_| end);
                self.send_as_worker(
                    index,
                    Request::Align(Align {
                        partition,
                        previous,
                        leader_epoch,
                        log_start,
                        end,
                        epochs: recent_epochs(&history),
                        gaps: self.check.image.gaps(partition),
                    }),
                );
            }
            Some(FetchStep::Read(from)) if from < end => {
                self.read_for_worker(
                    leader,
                    &state,
                    Fetch {
                        session,
                        partition,
                        leader_epoch,
                        from,
                        isolation,
                    },
                )?;
            }
            Some(FetchStep::Read(_) | FetchStep::Wait) => {
                self.watch_positions(index);
                return None;
            }
            Some(FetchStep::RefreshLeader) => return None,
        }
        self.queues.workers[index]
            .deadlines_ms
            .insert(partition, self.now_ms + TIMEOUT_MS);
        Some(())
    }

    fn watch_positions(&mut self, index: usize) {
        let worker = &mut self.queues.workers[index];
        if worker.watch_deadline_ms <= self.now_ms {
            let wait_ms = *self.rng.choose(&[500, WATCH_MS_MAX]);
            worker.watch_deadline_ms = self.now_ms + u64::from(wait_ms) + TIMEOUT_MS;
            let known = worker.positions.clone().into_iter().collect();
            self.send_as_worker(index, Request::Watch { known, wait_ms });
        }
    }

    fn read_for_worker(
        &mut self,
        leader: MachineId,
        state: &PublishedState,
        fetch: Fetch,
    ) -> Option<()> {
        let Fetch {
            partition,
            from,
            isolation,
            ..
        } = fetch;
        let end = isolation.end(state);
        if from < state.view.local_start() {
            return self.read_cold(
                leader,
                partition,
                (from, end),
                isolation,
                move |simulation, slice| {
                    simulation
                        .check
                        .counts
                        .count_queue_case(QueueCase::TieredRead);
                    simulation.acquire_read(fetch, slice);
                },
            );
        }
        let slice = isolation
            .read(&state.view, from..end, *self.rng.choose(&[300, 4_000]))
            .ok()?;
        let history = self.check.history(partition);
        let mut position = from;
        if history.covers(fetch.leader_epoch) {
            for batch in decode(&slice) {
                history.check_read(&batch, position, isolation);
                position = batch.header().end_offset();
            }
        }
        self.acquire_read(fetch, slice)
    }

    /// Asks the coordinator to lock the records that were read. A group member locks whole batches,
    /// as Kafka clients do. Any other worker locks single records.
    fn acquire_read(&mut self, fetch: Fetch, slice: ReadSlice) -> Option<()> {
        let batches = decode(&slice);
        let offsets = fetch.from..slice.next_offset;
        let token = self.next_id();
        let worker = self
            .queues
            .workers
            .iter()
            .find(|it| it.session == fetch.session)?;
        let (owner, read) = if let Some(member) = &worker.member {
            let headers = batches.iter().map(|it| *it.header());
            (
                member.id.clone(),
                Read::of_batches(fetch.leader_epoch, offsets, headers),
            )
        } else {
            let records = batches.iter().flat_map(records_of).map(|it| it.offset);
            let owner = MemberId::new(&format!("receipt-{token}")).expect("the id is valid");
            (
                owner,
                Read::of_records(fetch.leader_epoch, offsets, records),
            )
        };
        let acquire = Acquire {
            partition: fetch.partition,
            holder: Holder {
                owner,
                session: fetch.session,
            },
            read,
            records_max: *self.rng.choose(&[1, 10, 100, 100]),
            completes_batch: worker.member.is_some() && self.rng.below(3) > 0,
        };
        let call = Call {
            batches,
            ..worker.call(Request::Acquire(Box::new(acquire)))
        };
        self.send_queue_call(call);
        Some(())
    }
}

fn decode(slice: &ReadSlice) -> Vec<Batch> {
    batches(slice.bytes.clone())
        .map(|it| it.expect("the read has verified the batch"))
        .collect()
}
