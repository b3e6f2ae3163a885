//! A delivery that the application holds, and the confirmation of its outcome.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use headwater_proto::v1::{self, DeliveryOutcome};
use tokio::sync::oneshot;

use super::state::{JobId, Reply, Started, Unconfirmed, acknowledgement};
use super::task::Shared;
use crate::clock::BootTime;
use crate::error::Error;
use crate::record::ConsumerRecord;
use crate::wire::wire_millis;

/// One delivery of a record. The record stays locked while the job is held, for up to
/// [`processing_max`](crate::WorkerBuilder::processing_max). Dropping the job releases it.
///
/// [`release`](Job::release) and [`reject`](Job::reject) take a `reason`. If the call makes the
/// record a dead letter, that reason is stored as the dead letter's message. The reason is
/// truncated to 256 bytes.
#[must_use = "a dropped job is released"]
#[non_exhaustive]
pub struct Job {
    record: ConsumerRecord,
    delivery_count: u32,
    /// `None` once the job has an outcome.
    id: Option<JobId>,
    shared: Arc<Shared>,
}

/// Resolves once the broker has replicated a job's outcome.
///
/// The outcome is sent even if this future is dropped. The outcomes of several jobs can share one
/// request, so for throughput, take further jobs before awaiting a confirmation. Transient failures
/// are retried until the lock ends.
///
/// # Errors
///
/// After [`Error::LockLost`] the record may be delivered again, and the worker remains usable.
#[derive(Debug)]
#[non_exhaustive]
pub struct Confirmation {
    result: oneshot::Receiver<Result<(), Unconfirmed>>,
    topic: Arc<str>,
    partition: u32,
    offset: u64,
}

impl Job {
    pub(super) fn new(started: Started, shared: Arc<Shared>) -> Job {
        Job {
            record: started.record,
            delivery_count: started.delivery_count,
            id: Some(started.id),
            shared,
        }
    }

    /// Returns the record. Its topic has the form `namespace/name`.
    pub fn record(&self) -> &ConsumerRecord {
        &self.record
    }

    /// Returns how often the record has been delivered, including this time. It starts at 1.
    pub fn delivery_count(&self) -> u32 {
        self.delivery_count
    }

    /// Returns whether the lock is known to be lost, so that a long job can stop early.
    pub fn is_lock_lost(&self) -> bool {
        let state = self.shared.state.lock();
        !self
            .id
            .is_some_and(|id| state.is_locked(id, BootTime::now()))
    }

    /// Marks the record as done. Once that is confirmed, it is never delivered again.
    pub fn accept(self) -> Confirmation {
        self.confirm(acknowledgement(DeliveryOutcome::Accept, ""))
    }

    /// Reports that this delivery has failed. The record is delivered again after the queue's
    /// backoff. If it has reached the delivery limit, it becomes a dead letter instead.
    pub fn release(self, reason: impl AsRef<str>) -> Confirmation {
        self.confirm(acknowledgement(DeliveryOutcome::Release, reason.as_ref()))
    }

    /// Like [`release`](Job::release), with a delay of up to 24 hours instead of the backoff.
    pub fn release_after(self, delay: Duration, reason: impl AsRef<str>) -> Confirmation {
        self.confirm(v1::Acknowledgement {
            delay_ms: Some(wire_millis(delay)),
            ..acknowledgement(DeliveryOutcome::Release, reason.as_ref())
        })
    }

    /// Makes the record a dead letter, without further deliveries.
    pub fn reject(self, reason: impl AsRef<str>) -> Confirmation {
        self.confirm(acknowledgement(DeliveryOutcome::Reject, reason.as_ref()))
    }

    /// Returns the record to the queue, where it is available at once. This delivery does not count
    /// towards the delivery limit.
    pub fn return_unstarted(self) -> Confirmation {
        self.confirm(acknowledgement(DeliveryOutcome::Return, ""))
    }

    fn confirm(mut self, outcome: v1::Acknowledgement) -> Confirmation {
        let (reply, result) = oneshot::channel();
        self.finish(outcome, Some(reply));
        Confirmation {
            result,
            topic: Arc::clone(&self.record.topic),
            partition: self.record.partition,
            offset: self.record.offset,
        }
    }

    fn finish(&mut self, outcome: v1::Acknowledgement, reply: Option<Reply>) {
        if let Some(id) = self.id.take() {
            self.shared.state.lock().finish(id, outcome, reply);
            self.shared.wake_acknowledger.notify_one();
        }
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        if self.id.is_some() {
            let reason = "the worker dropped the job";
            self.finish(acknowledgement(DeliveryOutcome::Release, reason), None);
        }
    }
}

/// Omits the shared state, which would print all of the worker's other jobs.
impl fmt::Debug for Job {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Job")
            .field("record", &self.record)
            .field("delivery_count", &self.delivery_count)
            .finish_non_exhaustive()
    }
}

impl Future for Confirmation {
    type Output = Result<(), Error>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        Poll::Ready(match ready!(Pin::new(&mut self.result).poll(cx)) {
            Ok(Ok(())) => Ok(()),
            Ok(Err(Unconfirmed::LockLost(cause))) => Err(Error::LockLost {
                topic: self.topic.to_string(),
                partition: self.partition,
                offset: self.offset,
                cause,
            }),
            Ok(Err(Unconfirmed::Rejected(error))) => Err(*error),
            Err(_) => Err(Error::Closed),
        })
    }
}
