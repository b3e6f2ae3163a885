//! The scenario of a run: producers, consumers and chaos, followed by a quiet phase in which
//! everything must converge.

use bytes::Bytes;
use headwater_core::replica::{Acks, Append, DuplicateMatch, Input, PipelinePosition, Ticket};
use headwater_log::sim::SimDisk;
use headwater_record::{Batch, BatchBuilder, Compression, Offset, Record};

use crate::faults::Fault;
use crate::simulation::{ProcessId, Simulation};

/// Approximate base of record timestamps.
pub(crate) const TIMESTAMP_MS: i64 = 1_600_000_000_000;

impl Simulation {
    /// Starts the brokers, producers, consumers and chaos.
    pub fn begin(&mut self) {
        let seed = self.world.draw(|rng| rng.bits());
        for broker in 2..=self.settings.brokers {
            let running = self.register(broker);
            self.following.insert(broker, running);
        }
        self.start_process(1, SimDisk::new(seed));
        self.world.after(0, Simulation::produce);
        self.world.after(0, Simulation::consume);
        self.world.after(0, Simulation::chaos);
    }

    fn produce(&mut self) {
        if self.is_quiet {
            return;
        }
        // A deposed leader that does not know it yet also keeps accepting records, which are never
        // acknowledged.
        let leading = self
            .processes
            .iter()
            .filter(|(_, process)| !process.has_heard);
        let ids: Vec<ProcessId> = leading.map(|(id, _)| *id).collect();
        for id in ids {
            let deposed = self
                .processes
                .get(&id)
                .is_some_and(|process| process.is_deposed);
            if !deposed || self.world.draw(|rng| rng.below(4) == 0) {
                self.append(id);
            }
        }
        let pause_ms = self.world.draw(|rng| match rng.below(30) {
            0 => rng.within(10_000, 200_000),
            _ => rng.within(50, 4_000),
        });
        self.world.after(pause_ms, Simulation::produce);
    }

    /// A producer sends a batch.
    pub(crate) fn append(&mut self, id: ProcessId) {
        let now_ms = self.world.now_ms();
        let batch = self.world.draw(|rng| {
            let mut builder = BatchBuilder::new(Compression::None);
            for _ in 0..rng.within(1, 3) {
                let value: Vec<u8> = (0..rng.within(1, 120)).map(|_| rng.bits() as u8).collect();
                let timestamp_ms = TIMESTAMP_MS + now_ms as i64 - rng.below(20_000) as i64;
                let record = Record {
                    value: Some(Bytes::from(value)),
                    timestamp_ms,
                    ..Record::default()
                };
                builder.push(&record).expect("a small record");
            }
            builder.build().expect("a small batch")
        });
        let number = self.world.draw(|rng| rng.bits());
        self.in_process(id, move |simulation| {
            simulation.append_batch(id, number, batch)
        });
    }

    fn append_batch(&mut self, id: ProcessId, number: u64, batch: Batch) {
        let Some(process) = self.processes.get_mut(&id) else {
            return;
        };
        process.appends.insert(number, batch.clone());
        let append = Append {
            ticket: Ticket(number),
            batch,
            acks: Acks::All,
            expected_offset: None,
            order: None,
            duplicate_match: DuplicateMatch::SameBytes,
            pipeline: PipelinePosition::Unknown,
        };
        self.turn(id, vec![Input::Append(append)]);
    }

    fn consume(&mut self) {
        if self.is_quiet {
            return;
        }
        self.start_reader();
        let pause_ms = self.world.draw(|rng| rng.within(500, 20_000));
        self.world.after(pause_ms, Simulation::consume);
    }

    fn chaos(&mut self) {
        if self.is_calm {
            return;
        }
        match self.world.draw(|rng| rng.below(16)) {
            0 => self.stop_leader(Fault::PowerLoss),
            1 => self.stop_leader(Fault::Kill),
            2 | 3 => self.depose_leader(),
            4 | 5 => self.freeze(self.leader),
            6 => self.outage(),
            7 | 8 => self.reconfigure(),
            9 | 10 => self.delete_records(),
            11 => self.fill_disk(),
            12 => self.doubt_clock(),
            13 if self.settings.damage => self.damage_an_object(),
            _ => {}
        }
        let pause_ms = self.world.draw(|rng| rng.within(2_000, 90_000));
        self.world.after(pause_ms, Simulation::chaos);
    }

    /// Freezes the leader, possibly long enough for another broker to take over.
    fn freeze(&mut self, process: Option<ProcessId>) {
        let Some(leader) = process.filter(|_| process == self.leader) else {
            return;
        };
        let now_ms = self.world.now_ms();
        let for_ms = self.world.draw(|rng| match rng.below(2) {
            0 => rng.within(100, 20_000),
            _ => rng.within(20_000, 900_000),
        });
        let own = self
            .processes
            .get(&leader)
            .map(|process| process.running.own);
        for process in self.processes.values_mut() {
            if Some(process.running.own) == own {
                process.frozen_until_ms = now_ms + for_ms;
            }
        }
        self.world.struck(Fault::Frozen);
        if for_ms > 20_000 {
            let after_ms = self.world.draw(|rng| rng.below(20_000));
            self.world.after(after_ms, move |simulation| {
                if simulation.leader == Some(leader) && !simulation.is_calm {
                    simulation.depose_leader();
                }
            });
        }
    }

    /// Randomly freezes a process that is starting a garbage collection, when a pause is most
    /// dangerous.
    pub(crate) fn perhaps_freeze(&mut self, process: ProcessId) {
        if !self.is_calm && self.world.draw(|rng| rng.per_mille(50)) {
            let after_ms = self.world.draw(|rng| rng.below(300));
            self.world.after(after_ms, move |simulation| {
                if !simulation.is_calm {
                    simulation.freeze(Some(process));
                }
            });
        }
    }

    fn outage(&mut self) {
        let for_ms = self.world.draw(|rng| match rng.below(3) {
            0 => rng.within(600_000, 3_600_000),
            _ => rng.within(1_000, 300_000),
        });
        self.take_store_away(for_ms);
    }

    /// Makes the store unreachable for `for_ms`.
    pub(crate) fn take_store_away(&self, for_ms: u64) {
        let until_ms = self.world.now_ms() + for_ms;
        self.world.struck(Fault::Outage);
        self.world
            .change_weather(|weather| weather.outage_until_ms = until_ms);
    }

    fn reconfigure(&mut self) {
        let mut settings = self.settings.clone();
        self.world.draw(|rng| settings.redraw(rng));
        self.settings = settings;
        self.configure();
    }

    /// Sends the topic's settings to the leader.
    pub(crate) fn configure(&mut self) {
        let config = self.settings.replica();
        let settings = format!("{:?}", self.settings);
        self.world.trace(format_args!("settings {settings}"));
        if let Some(leader) = self.leader {
            self.in_process(leader, move |simulation| {
                simulation.turn(leader, vec![Input::Configure(config)]);
            });
        }
    }

    fn delete_records(&mut self) {
        let Some(leader) = self.leader else { return };
        let (start, end) = (self.check.log_start(), self.check.history.end());
        let before = self.world.draw(|rng| match rng.below(8) {
            0 => end.get(),
            _ => rng.within(start.get(), start.get() + (end.get() - start.get()) / 4),
        });
        let number = self.world.draw(|rng| rng.bits());
        self.world
            .trace(format_args!("deletes records before {before}"));
        self.in_process(leader, move |simulation| {
            let before = Some(Offset::new(before));
            let ticket = Ticket(number);
            simulation.turn(leader, vec![Input::DeleteRecords { ticket, before }]);
        });
    }

    fn fill_disk(&mut self) {
        self.settings.storage_full = true;
        self.world.struck(Fault::DiskFull);
        let for_ms = self.world.draw(|rng| rng.within(1_000, 60_000));
        self.world.after(for_ms, |simulation| {
            simulation.settings.storage_full = false
        });
    }

    fn doubt_clock(&mut self) {
        self.settings.clock_suspect = true;
        self.world.struck(Fault::ClockSuspect);
        let for_ms = self.world.draw(|rng| rng.within(1_000, 300_000));
        self.world.after(for_ms, |simulation| {
            simulation.settings.clock_suspect = false
        });
    }
}
