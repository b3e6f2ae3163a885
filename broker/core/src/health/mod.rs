//! Health findings: problems, their causes and their remedies.

mod cluster;
mod finding;
mod reason;
mod recorded;
mod remedies;
mod report;
mod security;
mod summary;

pub use cluster::{ClusterView, cluster_findings};
pub use finding::{Finding, Severity};
pub use reason::FindingReason;
pub use recorded::loss_finding;
pub use report::{HealthReport, ReportedFinding};
pub use security::security_findings;
pub use summary::summarize;
