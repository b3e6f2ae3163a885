//! Delivery futures. All records of a batch share one channel.

use std::fmt;
use std::future::Future;
use std::ops::Range;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures::FutureExt;
use futures::future::Shared;
use tokio::sync::oneshot;

use crate::error::Error;
use crate::record::{BatchAck, RecordMetadata};

/// The result of sending a batch.
pub(crate) type Outcome = Result<BatchAck, Error>;

/// The parts of a batch, in order. There are several only if the batch was split after a rejection.
pub(super) type Outcomes = Arc<[Part]>;

/// Consecutive records of a batch that have the same outcome: all were stored, or all have failed.
#[derive(Debug)]
pub(super) struct Part {
    pub(super) records: Range<u32>,
    pub(super) outcome: Outcome,
}

/// A future that resolves when a batch is acknowledged or has failed. Returned by
/// [`Producer::send_batch`](crate::Producer::send_batch).
///
/// Dropping it does not cancel the send.
#[derive(Clone)]
#[must_use = "await the delivery, or drop it explicitly and call flush"]
pub struct BatchDelivery {
    outcome: Shared<oneshot::Receiver<Outcomes>>,
}

impl BatchDelivery {
    /// Creates a delivery and the sender that completes it.
    pub(super) fn channel() -> (oneshot::Sender<Outcomes>, BatchDelivery) {
        let (sender, receiver) = oneshot::channel();
        (
            sender,
            BatchDelivery {
                outcome: receiver.shared(),
            },
        )
    }

    pub(super) fn has_clones(&self) -> bool {
        self.outcome.strong_count().is_some_and(|count| count > 1)
    }

    pub(super) fn poll_outcomes(&mut self, cx: &mut Context<'_>) -> Poll<Outcomes> {
        let outcomes = ready!(self.outcome.poll_unpin(cx));
        Poll::Ready(outcomes.expect("the driver completes each batch, at the latest on its drop"))
    }
}

impl Future for BatchDelivery {
    type Output = Outcome;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Outcome> {
        // A caller awaits a whole batch only if the application has built that batch itself. The
        // producer never splits such a batch, so it has exactly one part.
        Poll::Ready(ready!(self.poll_outcomes(cx))[0].outcome.clone())
    }
}

impl fmt::Debug for BatchDelivery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BatchDelivery")
            .field("outcome", &self.outcome.peek())
            .finish()
    }
}

/// A future that resolves when a record is acknowledged or has failed. Returned by
/// [`Producer::send`](crate::Producer::send).
///
/// Dropping it does not cancel the send.
#[derive(Clone, Debug)]
#[must_use = "await the delivery, or drop it explicitly and call flush"]
pub struct Delivery {
    pub(super) batch: BatchDelivery,
    pub(super) topic: Arc<str>,
    /// The record's index in its batch.
    pub(super) index: u32,
}

impl Future for Delivery {
    type Output = Result<RecordMetadata, Error>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let parts = ready!(self.batch.poll_outcomes(cx));
        let part = &parts[parts.partition_point(|part| part.records.end <= self.index)];
        let ack = part.outcome.clone()?;
        let index = self.index - part.records.start;
        Poll::Ready(Ok(RecordMetadata {
            topic: Arc::clone(&self.topic),
            partition: ack.partition,
            offset: ack.base_offset.map(|base| base + u64::from(index)),
            append_time_ms: ack.append_time_ms,
            duplicate: ack.duplicate,
        }))
    }
}
