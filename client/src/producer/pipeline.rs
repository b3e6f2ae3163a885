//! A pipeline is a producer's buffer, connections and producer id. It is kept for a while after the
//! producer is dropped.
//!
//! A loop may create a producer for each record. If each producer had its own pipeline, the records
//! could overtake each other. A new producer therefore takes over the pipeline of a dropped
//! producer.

use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::runtime;

use super::accumulator::Accumulator;
use super::config::ProducerConfig;
use super::driver::Driver;
use crate::brokers::Brokers;
use crate::config::ClientConfig;
use crate::error::Error;

#[derive(Debug)]
pub(super) struct Pipeline {
    pub(super) accumulator: Arc<Accumulator>,
    pub(super) brokers: Brokers,
    /// The runtime on which the driver task runs. A producer on another runtime must not take over
    /// this pipeline, because the driver's runtime could stop while that producer still needs it.
    runtime: runtime::Id,
}

/// The pipelines of one client.
#[derive(Debug, Default)]
pub(crate) struct Pipelines(Mutex<Vec<Weak<Pipeline>>>);

impl Pipelines {
    /// Returns the pipeline of the last dropped producer with these settings, or else starts one.
    pub(super) fn acquire(
        &self,
        client: &ClientConfig,
        config: ProducerConfig,
    ) -> Result<Arc<Pipeline>, Error> {
        let runtime = runtime::Handle::current().id();
        let mut pipelines = self.0.lock();
        pipelines.retain(|it| it.strong_count() > 0);
        let last_dropped = pipelines
            .iter()
            .filter_map(Weak::upgrade)
            .filter(|it| it.runtime == runtime && *it.accumulator.config() == config)
            .max_by_key(|it| it.accumulator.released_at());
        if let Some(pipeline) = last_dropped
            && pipeline.accumulator.take_over()
        {
            return Ok(pipeline);
        }
        let pipeline = Arc::new(Pipeline {
            accumulator: Arc::new(Accumulator::new(config)),
            brokers: Brokers::lazy(client)?,
            runtime,
        });
        pipelines.push(Arc::downgrade(&pipeline));
        let accumulator = Arc::clone(&pipeline.accumulator);
        let driver = Driver::new(accumulator, pipeline.brokers.clone(), client.clone());
        let kept_alive = Arc::clone(&pipeline);
        tokio::spawn(async move {
            driver.run().await;
            drop(kept_alive);
        });
        Ok(pipeline)
    }
}
