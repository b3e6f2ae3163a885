//! Builder and options of a [`Worker`].

use std::time::Duration;

use super::Worker;
use super::state::State;
use super::task::Shared;
use crate::admin::Admin;
use crate::client::Client;
use crate::error::Error;
use crate::limits;

/// A builder for a [`Worker`], created by [`Client::worker`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct WorkerBuilder {
    client: Client,
    queue: String,
    prefetch: u32,
    processing_max: Duration,
}

impl WorkerBuilder {
    pub(crate) fn new(client: Client, queue: String) -> WorkerBuilder {
        WorkerBuilder {
            client,
            queue,
            prefetch: limits::PREFETCH_DEFAULT,
            processing_max: Duration::from_secs(60 * 60),
        }
    }

    /// Sets the number of jobs that are locked and buffered ahead of [`Worker::next`], up to 10,000.
    ///
    /// Raise it for short jobs. With 0, a job is requested only while `next` waits. A prefetched
    /// job returns to the queue after 10 seconds, or after a third of the lock duration if that is
    /// shorter. If the process crashes, each prefetched job counts as a failed delivery.
    ///
    /// Default: 4.
    pub fn prefetch(mut self, jobs: u32) -> WorkerBuilder {
        self.prefetch = jobs;
        self
    }

    /// Sets the maximum time for which the application may hold a job. After that time, the worker
    /// releases the job, and a later acknowledgement of it fails with [`Error::LockLost`].
    ///
    /// Default: 1 h.
    pub fn processing_max(mut self, time: Duration) -> WorkerBuilder {
        self.processing_max = time;
        self
    }

    /// Connects to the queue. The worker has its own connection, and locks no record before the
    /// application first asks for a job.
    ///
    /// # Errors
    ///
    /// Fails if an option is invalid, the queue does not exist or may not be read, or no broker is
    /// reachable.
    pub async fn build(self) -> Result<Worker, Error> {
        if self.prefetch > limits::PREFETCH_MAX {
            return Err(Error::invalid_config(format!(
                "prefetch is {}, above the limit of {}; lower it",
                self.prefetch,
                limits::PREFETCH_MAX
            )));
        }
        if self.processing_max.is_zero() {
            return Err(Error::invalid_config(
                "processing_max is 0; set it above the time of the longest job",
            ));
        }
        let brokers = self
            .client
            .brokers()
            .with_window(limits::STREAM_WINDOW_BYTES)?;
        let state = State::new(self.prefetch, self.processing_max);
        let shared = Shared::start(
            Admin::new(brokers),
            self.client.config(),
            &self.queue,
            state,
        )
        .await?;
        Ok(Worker { shared })
    }
}
