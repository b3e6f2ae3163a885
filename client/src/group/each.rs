//! [`GroupConsumer::each`]: calls a handler for one record at a time, and commits only the records
//! that the handler has finished.

use std::future::pending;
use std::pin::pin;

use tokio::time::timeout;

use super::task::Shared;
use super::{GroupConsumer, GroupEvent};
use crate::error::Error;
use crate::log;
use crate::record::ConsumerRecord;

impl GroupConsumer {
    /// Calls `handler` for each record, one at a time, until the handler fails. A record counts as
    /// processed only once the handler has succeeded for it. Processed records are committed every
    /// few seconds, before a partition is released, and before this call returns, unless
    /// [`auto_commit`](crate::GroupBuilder::auto_commit) is off.
    ///
    /// [`processing_max`](crate::GroupBuilder::processing_max) applies to each record, and a
    /// rebalance waits only for the current record.
    ///
    /// # Cancel safety
    ///
    /// If the handler fails, panics or is cancelled, its record is delivered again, unless you
    /// skip it with [`commit_record`](GroupConsumer::commit_record).
    ///
    /// # Errors
    ///
    /// Returns the handler's error, or any error that [`next_batch`](GroupConsumer::next_batch) can
    /// return.
    pub async fn each<E: From<Error>, F: Future<Output = Result<(), E>>>(
        &mut self,
        handler: impl FnMut(ConsumerRecord) -> F,
    ) -> Result<(), E> {
        self.each_until(pending(), handler).await
    }

    /// Like [`each`](GroupConsumer::each), but also returns once `stop` has resolved and the
    /// current record is finished.
    ///
    /// # Errors
    ///
    /// The same as for [`each`](GroupConsumer::each). Also fails if the final commit fails or
    /// exceeds the request timeout.
    pub async fn each_until<E: From<Error>, F: Future<Output = Result<(), E>>>(
        &mut self,
        stop: impl Future<Output = ()>,
        handler: impl FnMut(ConsumerRecord) -> F,
    ) -> Result<(), E> {
        let handled = self.handle_records(stop, handler).await;
        let committed = self.commit_handled().await;
        if let (Err(_), Err(error)) = (&handled, &committed) {
            log::warn(format_args!(
                "processed records are not committed, and may be delivered again: {error}"
            ));
        }
        handled?;
        Ok(committed?)
    }

    async fn handle_records<E: From<Error>, F: Future<Output = Result<(), E>>>(
        &mut self,
        stop: impl Future<Output = ()>,
        mut handler: impl FnMut(ConsumerRecord) -> F,
    ) -> Result<(), E> {
        let mut stop = pin!(stop);
        self.shared.update(|member| member.finish_current());
        loop {
            // Yield now and then. Prefetched records are ready at once, so this loop could
            // otherwise starve the task that sends the heartbeats.
            tokio::task::coop::consume_budget().await;
            let event = tokio::select! {
                biased;
                () = &mut stop => return Ok(()),
                event = self.shared.wait(|member| member.poll_event_with(1)) => event?,
            };
            if let GroupEvent::Batch(mut batch) = event {
                let record = batch.records.pop().expect("a batch is never empty");
                let mut attempt = Attempt {
                    shared: &self.shared,
                    offset: record.offset,
                    is_finished: false,
                };
                handler(record).await?;
                attempt.is_finished = true;
            }
            self.shared.update(|member| member.finish_current());
        }
    }

    async fn commit_handled(&mut self) -> Result<(), Error> {
        if !self.shared.read(|member| member.has_auto_commit()) {
            return Ok(());
        }
        let transport = self.transport.clone();
        let committed = timeout(transport.request_timeout(), self.commit()).await;
        committed.unwrap_or_else(|_| Err(transport.timeout_error()))
    }
}

/// A guard around one call of the handler. If the handler fails, panics or is cancelled, dropping
/// the guard makes the member deliver the record again.
struct Attempt<'a> {
    shared: &'a Shared,
    offset: u64,
    is_finished: bool,
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        if !self.is_finished {
            self.shared
                .update(|member| member.repeat_current(self.offset));
        }
    }
}
