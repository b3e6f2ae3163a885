//! Findings raised when the data directory is opened.

use headwater_core::metadata::{
    Durability, GAPS_LEVEL, Image, MetadataReport, StartupState, Topic,
};

use crate::config::Settings;
use crate::runtime::findings::{Finding, FindingReason, Findings};

pub(super) fn add_findings(
    findings: &Findings,
    last_run: &StartupState,
    report: &MetadataReport,
    node_name: &str,
) {
    if let Some(reason) = &last_run.poison_reason {
        let reason = match reason.as_str() {
            "" => "its error could not be saved, so see the output of that run",
            saved => saved,
        };
        findings.add(Finding::new(
            FindingReason::WasPoisoned,
            node_name,
            format!(
                "an fsync failed in an earlier run ({reason}); the log was read again from the \
                 disk"
            ),
        ));
    }
    if report.truncated_nonzero_bytes > 0 || report.mark_slot_lost {
        let MetadataReport {
            truncated_bytes: truncated,
            mark_slot_lost,
            ..
        } = report;
        findings.add(Finding::new(
            FindingReason::MetadataRecovered,
            node_name,
            format!(
                "{truncated} bytes of unacknowledged metadata were truncated; sync mark slot \
                 lost: {mark_slot_lost}"
            ),
        ));
    }
}

/// Raises a finding if records may have been lost in a power failure. Single-replica topics with
/// durability `replicated` acknowledge records before they are synced. Those records may be lost if
/// the host reboots without a clean shutdown. That is the accepted trade-off of this durability,
/// but the loss must be reported.
///
/// If the cluster's feature level is at least `GAPS_LEVEL`, the metadata records such a loss, and
/// this function does nothing.
pub(super) fn add_loss_finding(
    findings: &Findings,
    last_run: &StartupState,
    image: &Image,
    settings: &Settings,
) {
    let lost_power = last_run.host_rebooted && !last_run.clean_shutdown && !last_run.newly_created;
    if !lost_power || image.feature_level() >= GAPS_LEVEL {
        return;
    }
    let defaults = settings.topics.effective();
    let replicated = |topic: &&Topic| {
        image.effective_config(topic, &defaults).durability == Durability::Replicated
    };
    let names: Vec<&str> = image
        .topics()
        .filter(|topic| topic.final_replica_count() < 2)
        .filter(replicated)
        .map(|topic| topic.name.as_str())
        .take(16)
        .collect();
    if !names.is_empty() {
        let interval = settings.storage.background_sync_interval;
        findings.add(Finding::unrecorded_loss(
            names.join(", "),
            format!(
                "the host went down without a clean shutdown; in topics with durability \
                 `replicated`, records acknowledged in the last {interval:?} before that may be \
                 missing"
            ),
        ));
    }
}
