//! Wall clocks that are wrong by hours or by 400 days, and the operator who corrects and confirms them.
//!
//! The checks use the true time. No record may be deleted before its retention has passed, and after
//! the confirmation every record must expire.

use std::collections::BTreeMap;
use std::ops::Range;

use headwater_core::ids::TopicId;
use headwater_core::metadata::{Command, ConfirmClocks, Retention, TopicConfig};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::cluster::clock::WALL_MS;
use crate::cluster::machine::{Exit, MachineId};
use crate::cluster::simulation::Simulation;

const ERROR_MS: i64 = 400 * 86_400_000;
/// Short enough to look like an ordinary downtime.
const TIME_ZONE_ERROR_MS: i64 = 9 * 3_600_000;
const POLL_INTERVAL_MS: u64 = 1_000;
/// Less than the shortest downtime, so that a stopped broker is seen before it starts again.
const SHUTDOWN_POLL_INTERVAL_MS: u64 = 50;
/// Far more than a restart, the longest retention and the tier's next check need together.
const TIMEOUT_MS: u64 = 120_000;

/// For each partition and log end offset, the last time at which no replica was known to be past it.
#[derive(Default)]
pub(in crate::cluster) struct LogEndSamples(BTreeMap<PartitionKey, BTreeMap<Offset, u64>>);

impl Simulation {
    pub(super) fn keep_only_time_retention(&mut self, config: &mut TopicConfig) {
        if self.scenario.has_wrong_clocks {
            config.retention_ms = Some(Retention::Bounded(self.rng.within(15_000, 30_000)));
            config.retention_bytes = None;
        }
    }

    /// Returns the time by which the checks judge the age of the records on a machine. A small error
    /// of a clock goes unnoticed, so that is normally the machine's own time.
    pub(in crate::cluster) fn reference_wall_ms(&self, id: MachineId) -> i64 {
        if self.scenario.has_wrong_clocks {
            self.true_wall_ms()
        } else {
            self.machine(id).clock.wall_ms()
        }
    }

    fn true_wall_ms(&self) -> i64 {
        WALL_MS.saturating_add_unsigned(self.now_ms)
    }

    pub(in crate::cluster) fn run_wrong_clocks(&mut self) {
        for _ in 0..2 {
            self.run_for(10_000, 30_000);
            let victims = match self.rng.below(2) {
                0 => self.machine_ids(),
                _ => vec![self.random_machine()],
            };
            let offset_ms = *self.rng.choose(&[ERROR_MS, -ERROR_MS]);
            self.set_clocks(&victims, offset_ms);
            self.poll_until("the wrong clock is recorded", |it| {
                it.check.image.clock().is_suspect()
            });
            self.run_for(3_000, 10_000);
            self.restart_all(&victims);
            self.run_for(5_000, 15_000);
            self.set_clocks(&victims, 0);
            self.run_for(0, 5_000);
            self.poll_until("the clocks are trusted", Simulation::confirm_clocks);
        }
        if self.machines.len() > 1 {
            self.reboot_into_wrong_time_zone();
        }
    }

    fn reboot_into_wrong_time_zone(&mut self) {
        // Once the delays of the earlier corrections have ended, only the probation protects records.
        self.run_for(30_000, 35_000);
        let victims = [self.random_machine()];
        self.restart_all(&victims);
        self.shift_clocks(&victims, TIME_ZONE_ERROR_MS);
        self.poll_until("the wrong time zone is recorded", |it| {
            it.check.image.clock().is_suspect()
        });
        self.set_clocks(&victims, 0);
        self.poll_until("the clocks are trusted", Simulation::confirm_clocks);
    }

    fn run_for(&mut self, min_ms: u64, max_ms: u64) {
        let end_ms = self.now_ms + self.rng.within(min_ms, max_ms);
        self.run_until(end_ms);
    }

    fn poll_until(&mut self, goal: &str, is_reached: impl Fn(&mut Simulation) -> bool) {
        let deadline_ms = self.now_ms + TIMEOUT_MS;
        while !is_reached(self) {
            assert!(self.now_ms < deadline_ms, "timed out waiting until {goal}");
            self.run_until(self.now_ms + POLL_INTERVAL_MS);
        }
    }

    /// Sets the clocks, either during a restart or while the brokers run.
    fn set_clocks(&mut self, ids: &[MachineId], offset_ms: i64) {
        if self.rng.below(3) > 0 {
            self.restart_all(ids);
        }
        self.shift_clocks(ids, offset_ms);
    }

    fn shift_clocks(&mut self, ids: &[MachineId], offset_ms: i64) {
        self.note(format_args!(
            "the clocks of {ids:?} are off by {offset_ms} ms"
        ));
        for id in ids {
            self.machine(*id).clock.wall_offset_ms.set(offset_ms);
        }
    }

    fn restart_all(&mut self, ids: &[MachineId]) {
        // Only a clean shutdown keeps the time of a log's last append. After a crash, the last
        // records count as new.
        if self.rng.below(2) == 0 {
            let stopping: Vec<MachineId> = ids
                .iter()
                .copied()
                .filter(|id| self.begin_shutdown(*id))
                .collect();
            let is_stopping =
                |it: &mut Simulation, id| it.process(id).is_some_and(|it| it.shutdown.is_some());
            while stopping.iter().any(|id| is_stopping(self, *id)) {
                self.run_until(self.now_ms + SHUTDOWN_POLL_INTERVAL_MS);
            }
        }
        for id in ids {
            self.exit(*id, Exit::Process);
        }
    }

    /// Clears the findings. Returns whether all brokers serve and trust their clocks.
    fn confirm_clocks(&mut self) -> bool {
        let image = self.check.image.clone();
        if image.clock().is_suspect() {
            if let Some(id) = self.random_accepting_machine() {
                let confirm = ConfirmClocks {
                    revision: image.revision(),
                    time_ms: self.true_wall_ms(),
                };
                self.submit_command(id, Command::ConfirmClocks(confirm));
            }
            return false;
        }
        self.machines.iter().all(|machine| {
            let process = machine.process.as_ref();
            process.is_some_and(|it| it.serving.is_some() && !it.clock.is_suspect())
        })
    }

    /// Returns the highest log start and the highest log end among the open replicas.
    fn highest_offsets(&self, key: PartitionKey) -> Option<Range<Offset>> {
        let processes = self.machines.iter().filter_map(|it| it.process.as_ref());
        let replicas = processes.filter_map(|it| it.serving.as_ref()?.replicas.replica(key));
        let ranges = replicas.map(|it| it.log().log_start()..it.log().end());
        ranges.reduce(|a, b| a.start.max(b.start)..a.end.max(b.end))
    }

    pub(in crate::cluster) fn check_age_of_deleted_records(&mut self) {
        if !self.scenario.has_wrong_clocks {
            return;
        }
        for key in self.check.user_partitions() {
            if self.tier.is_none() {
                self.allow_local_retention(key);
            }
            let Some(offsets) = self.highest_offsets(key) else {
                continue;
            };
            let topic = self.check.image.topic_by_id(TopicId(key.topic));
            let Some(Retention::Bounded(retention_ms)) =
                topic.and_then(|it| it.config.retention_ms)
            else {
                panic!("{key:?} has no retention");
            };
            let are_all_open = self.machines.iter().all(|machine| {
                let process = machine.process.as_ref();
                process.is_some_and(|it| it.serving.is_some())
            });
            let samples = self.log_end_samples.0.entry(key).or_default();
            // A broker that is down may have a longer log.
            if are_all_open
                && samples
                    .last_key_value()
                    .is_none_or(|(end, _)| *end <= offsets.end)
            {
                samples.insert(offsets.end, self.now_ms);
            }
            // The last deleted record was appended after every sample that ends below the log start.
            if let Some((_, appended_after_ms)) = samples.range(..offsets.start).next_back() {
                let age_ms = self.now_ms - appended_after_ms;
                assert!(
                    age_ms >= retention_ms,
                    "{key:?} has deleted a record after at most {age_ms} of {retention_ms} ms"
                );
            }
        }
    }

    /// Call this once the producers have stopped.
    pub(in crate::cluster) fn await_expiry_of_all_records(&mut self) {
        self.poll_until("all records have expired", |it| {
            // A broker that was isolated or down may report its clock only now.
            let is_empty =
                |it: &Simulation, key| it.highest_offsets(key).is_some_and(|it| it.is_empty());
            it.confirm_clocks()
                && it
                    .check
                    .user_partitions()
                    .into_iter()
                    .all(|key| is_empty(it, key))
        });
    }
}
