//! The activity at the source: its producers, its log cleaner, and the job that copies `INPUT` to
//! `OUTPUT`.

use bytes::Bytes;
use headwater_core::metadata::GAPS_LEVEL;
use headwater_record::{
    BatchBuilder, Compression, Header, ProducerIdentity, Record, TransactionOutcome,
};

use super::{INPUT, JobCommit, JobOffset, OUTPUT, PassedRecord, SourceCluster, SourceLog};
use crate::cluster::clock::WALL_MS;
use crate::cluster::simulation::{Phase, Simulation};
use crate::rng::Rng;

/// The job's producer id. Other producers with transactions have the ids that follow it.
const JOB_PRODUCER: i64 = 0;
const CODECS: [Compression; 4] = [
    Compression::Gzip,
    Compression::Snappy,
    Compression::Lz4,
    Compression::Zstd,
];

pub(super) struct Workload {
    interval_ms_max: u64,
    record_count: u64,
    /// The input offset that the job's open transaction will commit.
    pub(super) pending: Option<JobOffset>,
    /// The producer id, epoch and sequence that a producer of the Headwater cluster will use next.
    /// The source sometimes uses them too. Such a collision is realistic, because both clusters
    /// count producer ids from 0.
    colliding: Option<ProducerIdentity>,
}

impl Workload {
    pub(super) fn new(rng: &mut Rng) -> Workload {
        Workload {
            interval_ms_max: *rng.choose(&[150, 300, 1_000]),
            record_count: 0,
            pending: None,
            colliding: None,
        }
    }
}

impl Simulation {
    pub(in super::super) fn step_source(&mut self) {
        let is_stopped = self.is_source_stopped();
        let world = self.mirrors.as_mut().expect("the run has a mirror");
        let source = &mut world.source;
        world.runtime.after(
            source.rng.within(1, source.workload.interval_ms_max),
            Simulation::step_source,
        );
        let has_queue = self.check.image.feature_level() >= GAPS_LEVEL;
        source.version += u64::from(source.has_queue != has_queue);
        source.has_queue = has_queue;
        if is_stopped {
            return source.end_transactions(self.now_ms);
        }
        let producer = self
            .producers
            .get(source.rng.below(self.producers.len() as u64) as usize);
        source.workload.colliding = producer.and_then(|it| it.next_identity());
        // The second argument is a margin for clock drift. It is needed because the mirror measures
        // the age of tombstones with the clocks of different brokers.
        source.step(
            self.now_ms,
            2 * self.scenario.clock_drift_max * self.now_ms / 1_000,
        );
    }

    pub(super) fn is_source_stopped(&mut self) -> bool {
        matches!(self.phase, Phase::Settling | Phase::Draining)
            || self.now_ms < self.mirror_world().source.stopped_until_ms
    }
}

impl SourceCluster {
    fn log_mut(&mut self, name: &str, index: usize) -> &mut SourceLog {
        self.version += 1;
        &mut self.topics.get_mut(name).expect("the topic exists").logs[index]
    }

    fn step(&mut self, now_ms: u64, skew_ms: u64) {
        let name = *self.rng.choose(&[INPUT, INPUT, OUTPUT]);
        let topic = self.topics.get_mut(name).expect("the topic exists");
        let index = self.rng.below(topic.logs.len() as u64) as usize;
        let producer = JOB_PRODUCER + self.rng.within(1, 2) as i64;
        let outcome = *self
            .rng
            .choose(&[TransactionOutcome::Commit, TransactionOutcome::Abort]);
        match (self.rng.below(20), topic.delete_retention_ms) {
            (0, Some(retention_ms)) => {
                topic.logs[index].clean(now_ms, retention_ms + skew_ms, &mut self.rng)
            }
            (0..6, _) => self.write(name, index, None, now_ms),
            (6..9, _) => self.write(name, index, Some(producer), now_ms),
            (9..14, _) => {
                let open = topic.logs[index]
                    .open_producers()
                    .pop()
                    .filter(|it| *it != JOB_PRODUCER);
                self.log_mut(name, index).end_transaction(
                    open.unwrap_or(producer),
                    outcome,
                    wall_ms(now_ms),
                );
            }
            (14, _) => self.end_transactions(now_ms),
            _ if now_ms < self.job_paused_until_ms => {}
            _ => self.step_job(now_ms),
        }
    }

    /// Takes the job's next step. It commits the open transaction, if there is one. Otherwise it
    /// writes one output batch that stands for all new input.
    fn step_job(&mut self, now_ms: u64) {
        if let Some(pending) = self.workload.pending.take() {
            self.job = Some(pending);
            self.log_mut(OUTPUT, 0).end_transaction(
                JOB_PRODUCER,
                TransactionOutcome::Commit,
                wall_ms(now_ms),
            );
            self.record_commit(pending, now_ms);
        } else {
            self.write(OUTPUT, 0, Some(JOB_PRODUCER), now_ms);
            self.workload.pending = Some(JobOffset {
                input: self.topics[INPUT].logs[0].last_stable_offset(),
                output_end: self.topics[OUTPUT].logs[0].end,
            });
        }
    }

    fn record_commit(&mut self, offset: JobOffset, time_ms: u64) {
        let last_before = |(name, end)| {
            let topic = Some(&self.topics[name]).filter(|it| it.delete_retention_ms.is_none())?;
            let (&offset, record) = topic.logs[0].committed.range(..end).next_back()?;
            Some(PassedRecord {
                topic: name,
                former_count: self.former_count(name),
                offset,
                record: record.clone(),
            })
        };
        let ends = [(INPUT, offset.input), (OUTPUT, offset.output_end)];
        let passed = ends.into_iter().filter_map(last_before).collect();
        self.job_commits.push(JobCommit {
            offset,
            time_ms,
            passed,
        });
    }

    pub(super) fn restart_job(&mut self) {
        self.job = None;
        self.workload.pending = None;
    }

    /// Aborts all open transactions, as their timeouts would.
    fn end_transactions(&mut self, now_ms: u64) {
        self.workload.pending = None;
        for log in self.topics.values_mut().flat_map(|it| &mut it.logs) {
            for producer in log.open_producers() {
                log.end_transaction(producer, TransactionOutcome::Abort, wall_ms(now_ms));
                self.version += 1;
            }
        }
    }

    /// Appends a batch. If `transactional` has a producer id, the batch is part of that producer's
    /// transaction.
    pub(super) fn write(
        &mut self,
        name: &str,
        index: usize,
        transactional: Option<i64>,
        now_ms: u64,
    ) {
        let rng = &mut self.rng;
        let codec = CODECS.get(rng.below(24) as usize);
        let mut builder = BatchBuilder::new(codec.copied().unwrap_or(Compression::None));
        let identity = transactional.map(|id| ProducerIdentity {
            id,
            epoch: 0,
            base_sequence: 0,
        });
        if let Some(identity) = identity.or(self.workload.colliding) {
            builder = builder.producer(identity);
        }
        for _ in 0..rng.within(1, 5) {
            self.workload.record_count += 1;
            let value = Some(Bytes::from(self.workload.record_count.to_string()));
            let record = Record {
                // Shift the range of keys over time. Old keys are then not written again, so their
                // tombstones get old enough to be removed.
                key: Some((now_ms / 2_000 + rng.below(4)).to_string().into()),
                value: value.clone().filter(|_| rng.below(4) > 0),
                headers: vec![Header {
                    name: "number".to_owned(),
                    value,
                }],
                timestamp_ms: wall_ms(now_ms) - rng.below(50) as i64,
            };
            builder.push(&record).expect("the record is small");
        }
        let mut batch = builder.build().expect("the batch has records");
        if rng.below(10) == 0 {
            batch = batch.with_append_time(wall_ms(now_ms));
        }
        self.log_mut(name, index)
            .append(&batch.with_transactional(transactional.is_some()));
    }
}

fn wall_ms(now_ms: u64) -> i64 {
    WALL_MS.saturating_add_unsigned(now_ms)
}
