//! Updates of metrics on behalf of listeners and periodic tasks.

use super::Broker;
use crate::runtime::error::BrokerError;

impl Broker {
    /// Counts an error that is sent to a client.
    pub fn observe_error(&self, error: &BrokerError) {
        self.metrics.observe_error(error.reason());
    }

    /// Samples the gauges that take constant time.
    pub fn refresh_metrics(&self) {
        let (metrics, space) = (&self.metrics, self.storage.space());
        metrics.disk_free_bytes.set(space.free_bytes as i64);
        metrics.disk_size_bytes.set(space.total_bytes as i64);
        metrics.storage_full.set(i64::from(self.storage.is_full()));
        let memory = &self.memory;
        let ingest = memory.ingest.used_bytes();
        metrics.produce_in_flight_bytes.set(ingest as i64);
        let responses = memory.responses.used_bytes();
        metrics.fetch_in_flight_bytes.set(responses as i64);
        let groups = memory.groups.used_bytes();
        metrics.groups_memory_bytes.set(groups as i64);
        let is_quorum_leader = self.metadata.quorum().leader == Some(self.identity.broker_id);
        metrics.quorum_leader.set(i64::from(is_quorum_leader));
    }

    /// Samples the other gauges. Visits every partition, so it belongs on a blocking thread.
    pub fn refresh_partition_metrics(&self) {
        let published = self
            .registry
            .handles()
            .into_iter()
            .filter_map(|handle| handle.published());
        let sum = published.fold((0, 0), |(bytes, segments), published| {
            (
                bytes + published.size_bytes as i64,
                segments + published.segment_count as i64,
            )
        });
        let metrics = &self.metrics;
        metrics.log_bytes.set(sum.0);
        metrics.segments.set(sum.1);
        metrics.findings.update(&self.all_findings());
        self.refresh_mirror_metrics();
        let quorum = self.metadata.quorum();
        metrics.cluster.update(&self.image(), &quorum);
    }
}
