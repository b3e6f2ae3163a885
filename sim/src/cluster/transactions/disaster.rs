//! Checks the jobs that continue after a disaster. A job that copies a partition may then repeat
//! input, but must skip none.

use std::collections::BTreeSet;

use headwater_record::Offset;

use crate::cluster::simulation::Simulation;

impl Simulation {
    pub(in crate::cluster) fn stop_jobs(&mut self) {
        self.stop_instances(|_, _| true);
        for job in &mut self.transactions.jobs {
            job.first_transaction = self.transactions.ledger.transactions.len();
            job.first_position = None;
        }
    }

    /// Checks that no job has skipped input. All input below the position at which a job resumed in
    /// the rebuilt cluster must have its output.
    pub(in crate::cluster) fn check_resumed_copies(&mut self) {
        if self.disasters.count == 0 {
            return;
        }
        let mut missing = self.disasters.lost_batches.clone();
        for key in self.check.user_partitions() {
            missing.extend(self.check.history(key).aborted_batches());
        }
        let ledger = &self.transactions.ledger;
        let incomplete: BTreeSet<usize> =
            missing.iter().map(|batch| ledger.owners[batch]).collect();
        for (index, job) in self.transactions.jobs.iter().enumerate() {
            let Some((source, position)) = self.copy_source(index).zip(job.first_position) else {
                continue;
            };
            let earlier = ledger.transactions[..job.first_transaction]
                .iter()
                .enumerate();
            let mut copied: Vec<_> = earlier
                .filter(|(number, transaction)| {
                    transaction.job == index
                        && transaction.may_commit
                        && !incomplete.contains(number)
                })
                .filter_map(|(_, transaction)| transaction.copied.clone())
                .collect();
            copied.sort_by_key(|range| range.start);
            let input = self.check.history(source.input);
            // A gap holds no input, so a job skips nothing by passing over it.
            let reaches = |end, offset| offset <= end || input.gaps.joins(end, offset);
            let mut end: Offset = input.deletable_end;
            for range in copied {
                if reaches(end, range.start) {
                    end = end.max(range.end);
                }
            }
            assert!(
                reaches(end, position),
                "{} resumes at {position}, but the output for {end} is lost",
                source.group
            );
            self.check
                .counts
                .count("disasters: copies that skip no input");
        }
    }
}
