//! Health findings: problems, their causes and their remedies.

mod clock;
mod cluster;
mod damage;
mod finding;
mod imbalance;
mod reason;
mod recorded;
mod remedies;
mod report;
mod security;
mod summary;

pub use clock::{recorded_clock_finding, unrecorded_clock_finding};
pub use cluster::{ClusterView, cluster_findings};
pub use damage::DamagedReplica;
pub use finding::{Finding, Severity};
pub use imbalance::imbalance_finding;
pub use reason::FindingReason;
pub use recorded::{loss_finding, mirror_findings};
pub use report::{HealthReport, ReportedFinding};
pub use security::security_findings;
pub use summary::summarize;
