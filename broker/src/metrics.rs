//! Numbers for Prometheus, with the terms of `docs/concepts.md` and units in their names.
//!
//! [`Metrics`] is a bundle of cheap handles that share their values when cloned. It registers with
//! a registry that is passed in, so that two brokers in one process do not share numbers.

mod cluster;
mod findings;
mod groups;
mod process;
#[cfg(test)]
mod tests;

use std::time::Duration;

use headwater_core::reason::Reason;
use headwater_log::RecoveryReport;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::{Metric, Registry, Unit};

use cluster::ClusterMetrics;
use findings::FindingMetrics;
pub use groups::{GroupLag, GroupMetrics, GroupTopic};
use process::ProcessCollector;

/// The reason of an error: one of the stable words in the answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ReasonLabel {
    reason: &'static str,
}

/// A method of the API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct MethodLabel {
    method: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct VersionLabel {
    version: &'static str,
}

/// All numbers of one broker.
#[derive(Clone, Debug)]
pub struct Metrics {
    produced: Traffic,
    fetched: Traffic,
    /// Batches that were refused.
    refused: Counter,
    errors: Family<ReasonLabel, Counter>,
    request_seconds: Family<MethodLabel, Histogram>,
    append_seconds: Histogram,
    sync_seconds: Histogram,
    sync_partitions: Histogram,
    recovery: Recovery,
    /// Segments that retention or delete-records has unlinked.
    pub segments_deleted: Counter,
    /// Bytes of those segments.
    pub deleted_bytes: Counter,
    /// Topics of the cluster.
    pub topics: Gauge,
    /// Partitions with a replica here.
    pub partitions: Gauge,
    /// Partitions that this broker leads.
    pub leaders: Gauge,
    /// Partitions whose log could not be opened.
    pub partitions_offline: Gauge,
    /// 1 while this broker leads the quorum that decides the metadata.
    pub quorum_leader: Gauge,
    /// Bytes of all segments here.
    pub log_bytes: Gauge,
    /// Segments here.
    pub segments: Gauge,
    /// Free bytes on the file system of the data directory.
    pub disk_free_bytes: Gauge,
    /// Size of that file system.
    pub disk_size_bytes: Gauge,
    /// 1 while produce is refused with STORAGE_FULL.
    pub storage_full: Gauge,
    /// Client connections.
    pub connections: Gauge,
    /// Connections closed at once because there were too many.
    pub connections_refused: Counter,
    /// Bytes of batches received and not yet answered.
    pub produce_in_flight_bytes: Gauge,
    /// Bytes of batches read and not yet taken.
    pub fetch_in_flight_bytes: Gauge,
    /// An estimate, which the groups' share of the memory limits.
    pub groups_memory_bytes: Gauge,
    /// Findings that GetHealth would tell now.
    pub findings: FindingMetrics,
    /// Brokers, partitions and quorum of the whole cluster.
    pub cluster: ClusterMetrics,
    /// Segments that are in the tier's store and verified.
    pub tier_segments_uploaded: Counter,
    /// Bytes of those segments.
    pub tier_uploaded_bytes: Counter,
    /// Bytes of batches that readers were given from the tier.
    pub tier_read_bytes: Counter,
    /// Objects that nothing named any more and that were deleted.
    pub tier_objects_deleted: Counter,
    /// Objects that a check found missing or altered.
    pub tier_problems: Counter,
    /// Bytes of sealed segments that are not in the tier.
    pub tier_backlog_bytes: Gauge,
    /// Segments of them.
    pub tier_backlog_segments: Gauge,
    /// How long the oldest of them has waited.
    pub tier_backlog_age_seconds: Gauge,
    /// Consumer groups that this broker coordinates, and how far behind they are.
    pub groups: GroupMetrics,
    /// 1 while the tier's store does not do as asked.
    pub tier_unreachable: Gauge,
    /// Bytes of what was read from the tier that are kept in memory.
    pub tier_cache_bytes: Gauge,
}

/// What went one way.
#[derive(Clone, Debug)]
struct Traffic {
    records: Counter,
    batches: Counter,
    bytes: Counter,
}

/// What was found when logs were opened.
#[derive(Clone, Debug)]
struct Recovery {
    scanned_bytes: Counter,
    cut_bytes: Counter,
    cut_partitions: Counter,
    damaged_ranges: Counter,
    /// The sum of the times; opening runs on several threads.
    seconds: Counter<f64, std::sync::atomic::AtomicU64>,
}

impl Metrics {
    /// Makes the numbers, all zero, and registers them.
    pub fn register(registry: &mut Registry) -> Metrics {
        let ours = &mut Names(registry.sub_registry_with_prefix("headwater"));
        let build: Family<VersionLabel, Gauge> =
            ours.add("build_info", "Always 1; the version is in the label");
        let version = env!("CARGO_PKG_VERSION");
        build.get_or_create(&VersionLabel { version }).set(1);
        let metrics = Metrics {
            produced: Traffic::register(ours, "produced", "appended for clients"),
            fetched: Traffic::register(ours, "fetched", "sent to clients"),
            refused: ours.add("refused_batches", "Batches that were not appended"),
            errors: ours.add("errors", "Errors told to clients, by reason"),
            request_seconds: ours.add_seconds(
                "request_duration",
                "Time from a call's arrival to its answer, by method; not for streams",
                Family::new_with_constructor(latency_histogram),
            ),
            append_seconds: ours.add_seconds(
                "append_duration",
                "Time to write one turn's batches",
                latency_histogram(),
            ),
            sync_seconds: ours.add_seconds(
                "sync_duration",
                "Time of one group commit",
                latency_histogram(),
            ),
            sync_partitions: ours.add_as(
                "sync_partitions",
                "Partitions in a group commit",
                Histogram::new(exponential_buckets(1.0, 2.0, 12)),
            ),
            recovery: Recovery::register(ours),
            segments_deleted: ours.add("segments_deleted", "Segments unlinked"),
            deleted_bytes: ours.add_bytes("segments_deleted", "Bytes of the segments unlinked"),
            topics: ours.add("topics", "Topics of the cluster"),
            partitions: ours.add("partitions", "Partitions with a replica here"),
            leaders: ours.add("leaders", "Partitions that this broker leads"),
            partitions_offline: ours.add(
                "partitions_offline",
                "Partitions whose log could not be opened",
            ),
            quorum_leader: ours.add(
                "quorum_leader",
                "1 while this broker leads the quorum that decides the metadata",
            ),
            log_bytes: ours.add_bytes("log", "Bytes in the segments of all logs here"),
            segments: ours.add("segments", "Segments of all logs here"),
            disk_free_bytes: ours
                .add_bytes("disk_free", "Free on the file system of the data directory"),
            disk_size_bytes: ours
                .add_bytes("disk_size", "Size of the file system of the data directory"),
            storage_full: ours.add(
                "storage_full",
                "1 while produce is refused with STORAGE_FULL",
            ),
            connections: ours.add("connections", "Client connections"),
            connections_refused: ours.add(
                "connections_refused",
                "Connections closed at once because there were too many",
            ),
            produce_in_flight_bytes: ours
                .add_bytes("produce_in_flight", "Batches received and not yet answered"),
            fetch_in_flight_bytes: ours.add_bytes(
                "fetch_in_flight",
                "Batches read and not yet taken by the client",
            ),
            groups_memory_bytes: ours.add_bytes(
                "groups_memory",
                "Estimated memory of the consumer groups that this broker coordinates",
            ),
            findings: FindingMetrics::register(ours),
            cluster: ClusterMetrics::register(ours),
            tier_segments_uploaded: ours.add(
                "tier_segments_uploaded",
                "Segments that are in the tier's store and verified",
            ),
            tier_uploaded_bytes: ours.add_bytes(
                "tier_uploaded",
                "Segments that are in the tier's store and verified",
            ),
            tier_read_bytes: ours
                .add_bytes("tier_read", "Batches that readers were given from the tier"),
            tier_objects_deleted: ours.add(
                "tier_objects_deleted",
                "Objects of the tier that nothing named any more and that were deleted",
            ),
            tier_problems: ours.add(
                "tier_problems",
                "Objects of the tier that a check found missing or altered",
            ),
            tier_backlog_bytes: ours
                .add_bytes("tier_backlog", "Sealed segments that are not in the tier"),
            tier_backlog_segments: ours.add(
                "tier_backlog_segments",
                "Sealed segments that are not in the tier",
            ),
            tier_backlog_age_seconds: ours.add_seconds(
                "tier_backlog_age",
                "How long the oldest sealed segment that is not in the tier has waited",
                Gauge::default(),
            ),
            groups: GroupMetrics::register(ours),
            tier_unreachable: ours.add(
                "tier_unreachable",
                "1 while the tier's store does not do as asked",
            ),
            tier_cache_bytes: ours.add_bytes(
                "tier_cache",
                "What was read from the tier and is kept in memory",
            ),
        };
        registry.register_collector(Box::new(ProcessCollector));
        metrics
    }

    /// One batch that a client has sent, and whether it was appended.
    pub fn observe_produce(&self, records: u32, bytes: usize, appended: bool) {
        if appended {
            self.produced.observe(records.into(), 1, bytes);
        } else {
            self.refused.inc();
        }
    }

    /// Batches that a client was sent.
    pub fn observe_fetch(&self, records: u64, batches: u64, bytes: usize) {
        self.fetched.observe(records, batches, bytes);
    }

    /// An error that a client was told.
    pub fn observe_error(&self, reason: Reason) {
        let reason = reason.name();
        self.errors.get_or_create(&ReasonLabel { reason }).inc();
    }

    /// A call that was answered.
    pub fn observe_request(&self, method: &'static str, elapsed: Duration) {
        self.request_seconds
            .get_or_create(&MethodLabel { method })
            .observe(elapsed.as_secs_f64());
    }

    /// A turn has written batches.
    pub fn observe_append(&self, elapsed: Duration) {
        self.append_seconds.observe(elapsed.as_secs_f64());
    }

    /// A group commit of so many partitions.
    pub fn observe_sync(&self, elapsed: Duration, partitions: usize) {
        self.sync_seconds.observe(elapsed.as_secs_f64());
        self.sync_partitions.observe(partitions as f64);
    }

    /// A log was opened.
    pub fn observe_recovery(&self, report: &RecoveryReport, elapsed: Duration) {
        let recovery = &self.recovery;
        recovery.scanned_bytes.inc_by(report.scanned_bytes);
        if let Some(cut) = &report.cut {
            recovery.cut_partitions.inc();
            recovery.cut_bytes.inc_by(cut.bytes);
        }
        recovery.damaged_ranges.inc_by(report.damaged.len() as u64);
        recovery.seconds.inc_by(elapsed.as_secs_f64());
    }
}

/// Makes metrics under their names.
struct Names<'a>(&'a mut Registry);

impl Names<'_> {
    fn add<M: Metric + Clone + Default>(&mut self, name: impl Into<String>, help: &str) -> M {
        self.add_as(name, help, M::default())
    }

    fn add_as<M: Metric + Clone>(&mut self, name: impl Into<String>, help: &str, metric: M) -> M {
        self.0.register(name, help, metric.clone());
        metric
    }

    fn add_bytes<M: Metric + Clone + Default>(&mut self, name: &str, help: &str) -> M {
        self.add_with(name, help, Unit::Bytes, M::default())
    }

    fn add_seconds<M: Metric + Clone>(&mut self, name: &str, help: &str, metric: M) -> M {
        self.add_with(name, help, Unit::Seconds, metric)
    }

    fn add_with<M: Metric + Clone>(&mut self, name: &str, help: &str, unit: Unit, metric: M) -> M {
        self.0.register_with_unit(name, help, unit, metric.clone());
        metric
    }
}

impl Traffic {
    fn register(ours: &mut Names<'_>, way: &str, done: &str) -> Traffic {
        Traffic {
            records: ours.add(format!("{way}_records"), &format!("Records {done}")),
            batches: ours.add(format!("{way}_batches"), &format!("Batches {done}")),
            bytes: ours.add_bytes(way, &format!("Bytes of batches {done}")),
        }
    }

    fn observe(&self, records: u64, batches: u64, bytes: usize) {
        self.records.inc_by(records);
        self.batches.inc_by(batches);
        self.bytes.inc_by(bytes as u64);
    }
}

impl Recovery {
    fn register(ours: &mut Names<'_>) -> Recovery {
        Recovery {
            scanned_bytes: ours.add_bytes("recovery_scanned", "Read while logs were opened"),
            cut_bytes: ours.add_bytes(
                "recovery_cut",
                "Cut above sync marks while logs were opened",
            ),
            cut_partitions: ours.add(
                "recovery_cut_partitions",
                "Partitions whose log was cut above its sync mark",
            ),
            damaged_ranges: ours.add(
                "recovery_damaged_ranges",
                "Ranges below sync marks that were found damaged",
            ),
            seconds: ours.add_seconds(
                "recovery_duration",
                "Time spent opening logs, summed over threads",
                Counter::default(),
            ),
        }
    }
}

/// 10 us to 2.6 s: from a write into the page cache to a disk that stalls.
fn latency_histogram() -> Histogram {
    Histogram::new(exponential_buckets(0.000_01, 4.0, 10))
}
