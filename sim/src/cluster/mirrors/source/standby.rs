//! The source as a standby of the simulated cluster, which takes over with a part of its records.

use headwater_record::{Batch, Offset};

use super::{INPUT, JobOffset, OUTPUT, SourceCluster, SourceLog};

/// The part of a partition that the standby has copied when the primary crashes.
pub(in super::super) struct Copied {
    pub(in super::super) start: Offset,
    pub(in super::super) end: Offset,
    /// The batches below `end` that have committed records.
    pub(in super::super) batches: Vec<Batch>,
}

impl SourceCluster {
    /// Replaces a topic's partitions with copies, and writes other records after them.
    pub(in super::super) fn take_over(&mut self, name: &str, copies: Vec<Copied>, now_ms: u64) {
        let topic = self.topics.get_mut(name).expect("the topic exists");
        topic.logs = copies.iter().map(restore).collect();
        topic.elect(&mut self.rng);
        self.connection += 1;
        self.version += 1;
        for (index, copy) in copies.iter().enumerate() {
            // A real standby has a filler for trailing offsets without records. This log has
            // none, so a fetch can pass those offsets only if a batch follows.
            let last_end = copy.batches.last().map(|it| it.header().end_offset());
            let count_min = u64::from(last_end != Some(copy.end));
            for _ in 0..self.rng.within(count_min, 6) {
                self.write(name, index, None, now_ms);
            }
        }
    }

    /// Starts the job at an offset that a checkpoint has copied. In half of the runs, it then makes
    /// no progress for a while, so that an offset which is too high stays visible.
    pub(in super::super) fn resume_job(&mut self, end_of: impl Fn(&str) -> Offset, now_ms: u64) {
        self.restart_job();
        self.job_commits.clear();
        let lag = self.rng.below(20);
        self.job = Some(JobOffset {
            input: Offset::new(end_of(INPUT).get().saturating_sub(lag)),
            output_end: end_of(OUTPUT),
        });
        self.job_paused_until_ms = now_ms + self.rng.below(2) * 60_000;
        self.stopped_until_ms = 0;
    }
}

fn restore(copy: &Copied) -> SourceLog {
    let mut log = SourceLog::default();
    for batch in &copy.batches {
        log.end = batch.header().base_offset;
        log.append(&batch.clone().with_transactional(false));
    }
    log.start = copy.start;
    log.end = copy.end;
    log
}
