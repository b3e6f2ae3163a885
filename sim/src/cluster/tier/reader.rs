//! Reads and timestamp lookups in the tier.

use std::sync::Arc;

use headwater_log::{PartitionKey, ReadSlice};
use headwater_record::Offset;
use headwater_tier::{ReadPosition, Tier};

use super::check::ReadRequest;
use super::runtime::SPEEDUP;
use crate::cluster::check::Isolation;
use crate::cluster::clock::WALL_MS;
use crate::cluster::machine::MachineId;
use crate::cluster::process::ProcessId;
use crate::cluster::simulation::Simulation;

/// A client of the tier: a broker process, or an operator's command.
pub(super) type Reader = (Option<ProcessId>, Arc<Tier>);

impl Simulation {
    /// Reads records below `limit` with the broker's current head. `respond` is not called if the
    /// read fails.
    pub(in crate::cluster) fn read_cold(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        (from, limit): (Offset, Offset),
        isolation: Isolation,
        respond: impl FnOnce(&mut Simulation, ReadSlice) + Send + 'static,
    ) -> Option<()> {
        let head = self.metadata(id)?.image.partition(key)?.tier?;
        let reader = self
            .reader(id)
            .filter(|_| (head.start..head.end).contains(&from))?;
        let request = ReadRequest {
            key,
            head,
            from,
            isolation,
        };
        self.spawn_read(reader, request, limit, respond);
        Some(())
    }

    pub(super) fn random_isolation(&mut self) -> Isolation {
        match self.scenario.transactions {
            Some(_) => *self
                .rng
                .choose(&[Isolation::Committed, Isolation::Uncommitted]),
            None => Isolation::Uncommitted,
        }
    }

    fn reader(&mut self, id: MachineId) -> Option<Reader> {
        let process = self.process(id)?.id;
        let tier = self.tier_world().processes.get(&process)?.tier.clone();
        Some((Some(process), tier))
    }

    pub(super) fn spawn_read(
        &mut self,
        (process, tier): Reader,
        request: ReadRequest,
        limit: Offset,
        respond: impl FnOnce(&mut Simulation, ReadSlice) + Send + 'static,
    ) {
        let ReadRequest {
            key,
            head,
            from,
            isolation,
        } = request;
        let (number, limit) = (head.number, limit.min(head.end));
        let runtime = self.tier_world().runtime.clone();
        let bytes_max = runtime.within(1, 8_000) as usize;
        if runtime.within(0, 3) == 0 {
            let offsets = from..limit.min(from.plus(runtime.within(1, 100)));
            let position = ReadPosition {
                key,
                manifest: number,
                offsets,
            };
            let plan = tier.plan_read_ahead(&mut [position].into_iter(), bytes_max as u64);
            let tier = tier.clone();
            let runtime = runtime.clone();
            self.spawn_tier_task(process, async move {
                tier.read_ahead(plan, &|| runtime.now_ms() * SPEEDUP).await;
            });
        }
        self.spawn_tier_task(process, async move {
            let result = match isolation {
                Isolation::Committed => {
                    tier.read_committed(key, number, from, limit, bytes_max)
                        .await
                }
                Isolation::Uncommitted => tier.read(key, number, from, limit, bytes_max).await,
            };
            runtime.after(0, move |simulation| {
                let now_ms = simulation.store_now_ms();
                let (world, history) = simulation.tier_and_history(key);
                match &result {
                    // `limit` can be at or below `from`, and the read must then be empty. Normally
                    // the tier holds only finished transactions, but after a loss of records a
                    // transaction can be open below the tier's end.
                    Ok(slice) if limit <= from => {
                        assert!(slice.bytes.is_empty(), "{request:?} exceeds {limit}")
                    }
                    _ => world.check.on_read(history, request, &result, now_ms),
                }
                if let Ok(slice) = result {
                    simulation.check.counts.count("reads from the tier");
                    respond(simulation, slice);
                }
            });
        });
    }

    /// Reads at a random offset, or looks up a random time. Consumers rarely lag enough for that.
    pub(super) fn start_cold_reader(&mut self) {
        let runtime = self.tier_world().runtime.clone();
        runtime.after(runtime.within(100, 1_000), Simulation::start_cold_reader);
        let keys = self.check.user_partitions();
        if !keys.is_empty() {
            self.read_randomly(runtime.random(|rng| *rng.choose(&keys)));
        }
    }

    fn read_randomly(&mut self, key: PartitionKey) -> Option<()> {
        let id = self.machine_of(self.check.image.partition(key)?.leader?)?;
        let head = self.metadata(id)?.image.partition(key)?.tier;
        let head = head.filter(|head| head.start < head.end)?;
        let (reader, runtime) = (self.reader(id)?, self.tier_world().runtime.clone());
        let from = Offset::new(runtime.within(head.start.get(), head.end.get() - 1));
        let isolation = self.random_isolation();
        let request = ReadRequest {
            key,
            head,
            from,
            isolation,
        };
        if runtime.within(0, 4) > 0 {
            self.spawn_read(reader, request, head.end, |_, _| {});
            return Some(());
        }
        let timestamp_ms = WALL_MS.saturating_add_unsigned(runtime.within(0, self.now_ms));
        let (process, tier) = reader;
        self.spawn_tier_task(process, async move {
            let result = tier
                .find_time(key, head.number, from, timestamp_ms, 1 << 20)
                .await;
            runtime.after(0, move |simulation| {
                let now_ms = simulation.store_now_ms();
                let (world, history) = simulation.tier_and_history(key);
                world
                    .check
                    .on_lookup(history, (request, timestamp_ms), &result, now_ms);
            });
        });
        Some(())
    }
}
