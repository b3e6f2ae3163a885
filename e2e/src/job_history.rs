//! The events of a queue's workers, and the checks on them.
//!
//! All workers write `WORKER EVENT JOB...` to one pipe, each line in one atomic write. So the line
//! numbers are a total order that respects real time, and a kill loses no line.
//!
//! | Event | Written |
//! |---|---|
//! | `started` | before the worker connects; it has the prefetch in place of jobs, if that is bounded |
//! | `received` | after the client has returned the jobs |
//! | `accepting` | before the accepts are sent |
//! | `confirmed` | after a broker has confirmed them |
//!
//! A delivery happens when the coordinator locks the record: after the worker's request, and before
//! `received`. A delivered job may wait inside a client while its lock ends and another worker
//! accepts it. So a `received` after `confirmed` is not a violation in itself. Only these two cases
//! prove that a job was delivered after a confirmed accept:
//!
//! - The worker requested the job after `confirmed`. With a prefetch of N, a request comes after
//!   the worker has begun to take the Nth job before it. For Kafka's client, we only know that the
//!   request comes after `started`.
//! - Two accepts are confirmed. Workers accept every repeated delivery, so this also finds the
//!   repeats that Kafka's client receives.
//!
//! An accept without `confirmed` may have taken effect, even after an error, because clients retry.
//! Such a job may be delivered again. Otherwise it is counted as in doubt, and never as confirmed.

use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, Default)]
struct Job {
    is_accept_sent: bool,
    confirmed_at: Option<u64>,
    dead_letters: usize,
}

#[derive(Default)]
struct Worker {
    started_at: u64,
    last_line: u64,
    /// With a prefetch of N, a worker requests job number J + N only once it begins to take job
    /// number J. For each of the worker's next jobs, this holds the history's line at which the job
    /// can first have been requested. Empty if the prefetch is unbounded.
    requested_after: VecDeque<u64>,
    confirmed: usize,
}

#[derive(Default)]
pub struct History {
    line: u64,
    jobs: Vec<Job>,
    workers: BTreeMap<String, Worker>,
    violations: Vec<String>,
    /// The jobs for which an accept was sent.
    pub processed: usize,
    pub deliveries: usize,
    /// Deliveries that were received after `confirmed`, but may have been requested before it.
    pub concurrent_deliveries: usize,
}

/// The number of jobs with each result. Every job must be `confirmed`, `in_doubt`, `failed` or
/// `exhausted`. Any other result is a violation.
#[derive(Debug, Default, PartialEq)]
pub struct Totals {
    pub confirmed: usize,
    pub in_doubt: usize,
    pub failed: usize,
    /// Dead letters of jobs that would have succeeded, but whose deliveries were all used up by
    /// faults.
    pub exhausted: usize,
    pub repeated_dead_letters: usize,
}

pub fn always_fails(job: usize) -> bool {
    job % 100 == 99
}

impl History {
    pub fn new(jobs: usize) -> History {
        History {
            jobs: vec![Job::default(); jobs],
            ..History::default()
        }
    }

    pub fn record(&mut self, line: &str) {
        self.line += 1;
        let mut words = line.split_whitespace();
        let (name, event) = words.next().zip(words.next()).expect(line);
        let worker = self.workers.entry(name.to_owned()).or_default();
        let previous_line = std::mem::replace(&mut worker.last_line, self.line);
        let mut numbers = words.map(|it| it.parse::<usize>().expect(line));
        if event == "started" {
            worker.started_at = self.line;
            worker.requested_after = vec![self.line; numbers.next().unwrap_or(0)].into();
        }
        for id in numbers {
            let job = &mut self.jobs[id];
            match event {
                "received" => {
                    self.deliveries += 1;
                    let bound = worker.requested_after.pop_front();
                    worker.requested_after.extend(bound.map(|_| previous_line));
                    match job.confirmed_at {
                        Some(line) if line <= bound.unwrap_or(worker.started_at) => {
                            self.violations.push(format!(
                                "job {id} went to {name} after its confirmed accept"
                            ));
                        }
                        Some(_) => self.concurrent_deliveries += 1,
                        None => {}
                    }
                }
                "accepting" => {
                    self.processed += usize::from(!job.is_accept_sent);
                    job.is_accept_sent = true;
                }
                "confirmed" if job.confirmed_at.is_some() => {
                    self.violations
                        .push(format!("job {id} was accepted again by {name}"));
                }
                "confirmed" => {
                    job.confirmed_at = Some(self.line);
                    worker.confirmed += 1;
                }
                _ => panic!("unknown event: {line}"),
            }
        }
    }

    pub fn record_dead_letter(&mut self, job: usize) {
        self.jobs[job].dead_letters += 1;
    }

    /// Counts the confirmed accepts of the workers whose names start with `prefix`.
    pub fn confirmed_by(&self, prefix: &str) -> usize {
        let workers = self
            .workers
            .iter()
            .filter(|(name, _)| name.starts_with(prefix));
        workers.map(|(_, it)| it.confirmed).sum()
    }

    /// Checks the history. The queue must have no backlog by now, because only an empty backlog
    /// proves that the unconfirmed accepts have taken effect.
    pub fn check(&self) -> Result<Totals, Vec<String>> {
        let mut totals = Totals::default();
        let mut violations = self.violations.clone();
        for (id, job) in self.jobs.iter().enumerate() {
            totals.repeated_dead_letters += job.dead_letters.saturating_sub(1);
            match (job.confirmed_at, job.dead_letters) {
                (Some(_), 0) => totals.confirmed += 1,
                (Some(_), _) => violations.push(format!("job {id} is accepted and a dead letter")),
                (None, 0) if job.is_accept_sent => totals.in_doubt += 1,
                (None, 0) => violations.push(format!("job {id} is lost")),
                (None, _) if always_fails(id) => totals.failed += 1,
                (None, _) => totals.exhausted += 1,
            }
        }
        if violations.is_empty() {
            Ok(totals)
        } else {
            Err(violations)
        }
    }
}

#[test]
fn the_checks_find_each_violation_and_allow_a_concurrent_delivery() {
    let check = |events: &str, has_dead_letter: bool| {
        let mut history = History::new(2);
        let start = "a started,b started 1,a received 0,a accepting 1";
        for line in start.split(',').chain(events.split_terminator(',')) {
            history.record(line);
        }
        if has_dead_letter {
            history.record_dead_letter(0);
        }
        history
            .check()
            .map(|it| (it.confirmed, it.in_doubt))
            .map_err(|it| it.concat())
    };
    assert_eq!(check("a accepting 0", false), Ok((0, 2)));
    assert_eq!(
        check("a confirmed 0,b confirmed,b received 0", false),
        Ok((1, 1))
    );
    for (events, has_dead_letter, expected) in [
        ("", false, "is lost"),
        ("a confirmed 0", true, "and a dead letter"),
        (
            "a confirmed 0,b received 0,b confirmed 0",
            false,
            "accepted again",
        ),
        ("a confirmed 0,c started,c received 0", false, "went to c"),
        (
            "a confirmed 0,b confirmed,b received 1,b received 0",
            false,
            "went to b",
        ),
    ] {
        assert!(
            check(events, has_dead_letter)
                .unwrap_err()
                .contains(expected),
            "{events}"
        );
    }
}
