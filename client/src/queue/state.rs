//! A worker's deliveries. Each is prefetched, then held by the application, then acknowledged.
//!
//! If the process crashes, every delivery that the worker has locked counts as failed. A record
//! that has failed often may be the cause of such crashes, so the broker asks the worker to run it
//! alone. The worker then *isolates* that record: it returns all other prefetched deliveries to the
//! queue, withdraws its credit (which *drains* the stream), and waits until the application has
//! finished its held jobs. Only then does the application get the record.

mod calls;

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use headwater_proto::v1::{self, DeliveryOutcome};
use tokio::sync::oneshot;

use crate::clock::BootTime;
use crate::error::Error;
use crate::limits;
use crate::record::ConsumerRecord;

const OVERDUE: &str = "the job exceeded the worker's processing_max";

#[derive(Debug, Default)]
pub(super) struct State {
    prefetch: u32,
    processing_max: Duration,
    prefetched: VecDeque<Prefetched>,
    held: BTreeMap<JobId, Held>,
    /// Jobs that the application still holds although their locks are lost, each with the cause of
    /// the loss.
    lost: BTreeMap<JobId, &'static str>,
    last_id: u64,
    unsent: VecDeque<Pending>,
    calls_in_flight: usize,
    /// The number of deliveries that the broker may still send. This number plus the length of
    /// `prefetched` is at most `prefetch`, or at most 1 if `prefetch` is 0.
    credit: u32,
    /// The part of `credit` that the worker has not yet sent to the broker.
    credit_unsent: u32,
    /// Whether deliveries can arrive: a stream is open, and its credit was not withdrawn with
    /// `drain`.
    is_receiving: bool,
    /// Set when the broker asks the worker to run a delivery alone. Cleared after the outcome of
    /// that delivery is confirmed.
    is_isolating: bool,
    /// Set if the last delivery had to run alone. The next delivery may have to run alone too, so
    /// the worker grants a credit of only 1. No credit is then left to withdraw, so the stream need
    /// not be drained and reopened.
    is_cautious: bool,
    is_closed: bool,
    failure: Option<Error>,
    warnings: VecDeque<Error>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct JobId(u64);

#[derive(Debug)]
pub(super) struct Prefetched {
    pub(super) record: ConsumerRecord,
    pub(super) delivery_count: u32,
    pub(super) lock: Lock,
}

#[derive(Debug)]
pub(super) struct Started {
    pub(super) id: JobId,
    pub(super) record: ConsumerRecord,
    pub(super) delivery_count: u32,
}

#[derive(Clone, Debug)]
pub(super) struct Lock {
    pub(super) receipt: Bytes,
    /// The time at which the delivery, or the response to its last renewal, arrived. At the broker,
    /// the lock began slightly earlier.
    pub(super) confirmed_at: BootTime,
    pub(super) duration: Duration,
}

#[derive(Debug)]
struct Held {
    lock: Lock,
    /// The time of the lock's next renewal. `None` while a renewal is in flight, and after the
    /// broker has rejected a renewal.
    renew_at: Option<BootTime>,
    release_at: BootTime,
}

/// An acknowledgement that has no result yet.
#[derive(Debug)]
pub(super) struct Pending {
    pub(super) message: v1::Acknowledgement,
    expires_at: BootTime,
    purpose: Purpose,
    is_retry: bool,
}

#[derive(Debug)]
enum Purpose {
    Renew(JobId),
    Finish(Option<Reply>),
}

pub(super) type Reply = oneshot::Sender<Result<(), Unconfirmed>>;

#[derive(Debug)]
pub(super) enum Unconfirmed {
    LockLost(String),
    Rejected(Box<Error>),
}

impl State {
    pub(super) fn new(prefetch: u32, processing_max: Duration) -> State {
        State {
            prefetch,
            processing_max,
            ..State::default()
        }
    }

    /// Hands the oldest prefetched delivery to the application.
    pub(super) fn start(&mut self, now: BootTime) -> Option<Started> {
        self.return_stale(now);
        if self.is_isolating && !self.is_isolated() {
            return None;
        }
        let Prefetched {
            record,
            delivery_count,
            lock,
        } = self.prefetched.pop_front()?;
        self.last_id += 1;
        let id = JobId(self.last_id);
        let held = Held {
            renew_at: Some(lock.renew_at()),
            release_at: now.after(self.processing_max),
            lock,
        };
        self.held.insert(id, held);
        Some(Started {
            id,
            record,
            delivery_count,
        })
    }

    /// Once half of the prefetched jobs are used up, grants the broker credit to replace them.
    /// Returns whether credit was added.
    ///
    /// This is called only when the application asks for a job. So if the application is stuck, the
    /// worker stops taking records.
    pub(super) fn grant_credit(&mut self, is_waiting: bool) -> bool {
        if self.is_isolated() && self.prefetched.is_empty() {
            self.is_isolating = false;
        }
        if self.is_isolating {
            return false;
        }
        let prefetch_max = if self.is_cautious { 1 } else { u32::MAX };
        let target = self.prefetch.min(prefetch_max).max(is_waiting.into());
        let missing = target.saturating_sub(self.credit + self.prefetched.len() as u32);
        let is_due = missing > 0 && missing >= target / 2;
        if is_due {
            self.credit += missing;
            self.credit_unsent += missing;
        }
        is_due
    }

    pub(super) fn take_credit(&mut self) -> u32 {
        std::mem::take(&mut self.credit_unsent)
    }

    pub(super) fn is_locked(&self, id: JobId, now: BootTime) -> bool {
        self.held
            .get(&id)
            .is_some_and(|it| now < it.lock.expires_at())
    }

    pub(super) fn finish(&mut self, id: JobId, outcome: v1::Acknowledgement, reply: Option<Reply>) {
        if let Some(held) = self.held.remove(&id) {
            self.unsent
                .push_back(held.lock.pending(outcome, Purpose::Finish(reply)));
        } else if let (Some(cause), Some(reply)) = (self.lost.remove(&id), reply) {
            drop(reply.send(Err(Unconfirmed::LockLost(cause.to_owned()))));
        }
    }

    pub(super) fn on_stream_open(&mut self) {
        self.is_receiving = true;
    }

    pub(super) fn on_deliveries(
        &mut self,
        mut deliveries: Vec<Prefetched>,
        run_alone: bool,
    ) -> Result<(), Error> {
        if deliveries.len() > self.credit as usize {
            return Err(Error::protocol("the deliveries exceed the worker's credit"));
        }
        self.credit -= deliveries.len() as u32;
        if deliveries.is_empty() {
            return Ok(());
        }
        if run_alone && !self.is_isolating {
            self.is_isolating = true;
            self.credit -= std::mem::take(&mut self.credit_unsent).min(self.credit);
            self.return_prefetched();
            // `run_alone` applies to the whole response, which may also have records of other
            // partitions that have never failed. Keep only the record with the most deliveries.
            deliveries.sort_by_key(|it| Reverse(it.delivery_count));
            self.prefetched.push_back(deliveries.remove(0));
        }
        self.is_cautious = self.is_isolating;
        if self.is_isolating {
            let returned = deliveries.into_iter().map(Prefetched::returned);
            self.unsent.extend(returned);
        } else {
            self.prefetched.extend(deliveries);
        }
        if self.is_closed {
            self.return_prefetched();
        }
        Ok(())
    }

    /// Whether the stream's credit must be withdrawn.
    pub(super) fn needs_drain(&self) -> bool {
        self.is_closed || (self.is_isolating && self.credit > 0)
    }

    pub(super) fn on_drained(&mut self) {
        self.is_receiving = false;
        self.credit = 0;
        self.credit_unsent = 0;
    }

    /// Whether the worker wants deliveries again after it has drained its stream. A drained stream
    /// delivers nothing more, so the worker must open a new one. The old stream holds no locks by
    /// then, and can be closed.
    pub(super) fn needs_deliveries(&self) -> bool {
        !self.is_closed && !self.is_isolating
    }

    /// Whether the worker must run a delivery alone, and nothing else is in progress: there is no
    /// held job, no credit and no pending acknowledgement. That is true just before the application
    /// gets that delivery, and again after the delivery has ended.
    pub(super) fn is_isolated(&self) -> bool {
        self.is_isolating
            && self.credit == 0
            && self.held.is_empty()
            && self.unsent.is_empty()
            && self.calls_in_flight == 0
    }

    /// Handles the end of the stream. If the worker's side has ended the stream, the broker
    /// releases the worker's locks. If the broker has ended the stream or has died, the locks
    /// remain. To find out whether a held job is still locked, renew its lock at once.
    pub(super) fn on_stream_end(&mut self, now: BootTime) {
        self.on_drained();
        self.return_prefetched();
        for held in self.held.values_mut() {
            held.renew_at = held.renew_at.and(Some(now));
        }
    }

    /// Returns stale prefetched jobs to the queue, renews the locks that are due, and releases the
    /// jobs that have exceeded `processing_max`.
    pub(super) fn check_locks(&mut self, now: BootTime) {
        self.return_stale(now);
        self.held.retain(|id, held| {
            let mut send = |outcome, reason, purpose| {
                let message = acknowledgement(outcome, reason);
                self.unsent
                    .push_back(held.lock.clone().pending(message, purpose));
            };
            let cause = if now >= held.lock.expires_at() {
                "it expired before a renewal succeeded"
            } else if now >= held.release_at {
                send(DeliveryOutcome::Release, OVERDUE, Purpose::Finish(None));
                OVERDUE
            } else {
                if held.renew_at.take_if(|at| now >= *at).is_some() {
                    send(DeliveryOutcome::Renew, "", Purpose::Renew(*id));
                }
                return true;
            };
            self.lost.insert(*id, cause);
            false
        });
    }

    fn return_stale(&mut self, now: BootTime) {
        let stale = self
            .prefetched
            .iter()
            .take_while(|it| now >= it.lock.return_at());
        let count = stale.count();
        if count > 0 {
            self.return_oldest(count);
        }
    }

    fn return_prefetched(&mut self) {
        self.return_oldest(self.prefetched.len());
    }

    fn return_oldest(&mut self, count: usize) {
        let oldest = self.prefetched.drain(..count);
        self.unsent.extend(oldest.map(Prefetched::returned));
    }

    pub(super) fn warn(&mut self, error: Error) {
        let text = error.to_string();
        if self.warnings.iter().all(|it| it.to_string() != text) {
            tracing::warn!(%error, "the queue's worker continues after an error");
            if self.warnings.len() == limits::WORKER_WARNINGS_MAX {
                self.warnings.pop_front();
            }
            self.warnings.push_back(error);
        }
    }

    pub(super) fn take_warnings(&mut self) -> Vec<Error> {
        std::mem::take(&mut self.warnings).into()
    }

    pub(super) fn fail(&mut self, error: Error) {
        self.failure = Some(error);
    }

    pub(super) fn failure(&self) -> Option<Error> {
        self.failure.clone()
    }

    pub(super) fn close(&mut self) {
        self.is_closed = true;
        self.return_prefetched();
    }

    /// Resets the state after the background task has ended. That drops all reply channels, so no
    /// caller waits forever.
    pub(super) fn abort(&mut self) {
        *self = State {
            failure: Some(Error::Closed),
            ..State::default()
        };
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Whether no delivery can arrive, and every acknowledgement has its result.
    pub(super) fn is_flushed(&self) -> bool {
        !self.is_receiving && self.unsent.is_empty() && self.calls_in_flight == 0
    }

    /// Whether the worker has no jobs and no unsent acknowledgements, and so needs no timer.
    pub(super) fn is_idle(&self) -> bool {
        self.prefetched.is_empty() && self.held.is_empty() && self.unsent.is_empty()
    }
}

impl Prefetched {
    fn returned(self) -> Pending {
        let message = acknowledgement(DeliveryOutcome::Return, "");
        self.lock.pending(message, Purpose::Finish(None))
    }
}

impl Lock {
    fn expires_at(&self) -> BootTime {
        self.confirmed_at.after(self.duration)
    }

    /// A lock is renewed after a third of its duration, which leaves two thirds for retries.
    fn renew_at(&self) -> BootTime {
        self.confirmed_at.after(self.duration / 3)
    }

    fn return_at(&self) -> BootTime {
        self.renew_at()
            .min(self.confirmed_at.after(limits::PREFETCH_AGE_MAX))
    }

    fn pending(self, message: v1::Acknowledgement, purpose: Purpose) -> Pending {
        Pending {
            expires_at: self.expires_at(),
            message: v1::Acknowledgement {
                receipt: self.receipt,
                ..message
            },
            purpose,
            is_retry: false,
        }
    }
}

/// Returns an acknowledgement without a receipt. `Lock::pending` adds the receipt later.
pub(super) fn acknowledgement(outcome: DeliveryOutcome, reason: &str) -> v1::Acknowledgement {
    v1::Acknowledgement {
        outcome: outcome.into(),
        reason: reason[..reason.floor_char_boundary(limits::REASON_BYTES_MAX)].to_owned(),
        ..v1::Acknowledgement::default()
    }
}
