//! Cleanup (retention, compaction and garbage collection) is paused after a restore or a recovery.
//! This module reports and ends that pause.

use headwater_boxed::boxed;
use headwater_core::limits::CLEANUP_PAUSE_MS;
use headwater_core::metadata::Command;

use super::Broker;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::clock::format_timestamp;
use crate::runtime::error::BrokerError;
use crate::runtime::findings::{Finding, FindingReason};

impl Broker {
    /// Returns whether cleanup was paused. With `validate_only`, nothing is changed.
    #[boxed]
    pub async fn resume_cleanup(
        &self,
        principal: &Principal,
        validate_only: bool,
    ) -> Result<bool, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        // No metadata command starts a pause; commands only end one. So if this broker's metadata
        // shows no pause, there is none, even if that metadata is out of date.
        let was_paused = self.image().is_cleanup_paused();
        if was_paused && !validate_only {
            self.metadata
                .propose_idempotent(Command::ResumeCleanup)
                .await?;
            self.audit_change(principal, "ResumeCleanup");
        }
        Ok(was_paused)
    }

    pub(super) fn cleanup_finding(&self) -> Option<Finding> {
        let end = match self.image().cleanup_pause()?.end_time_ms {
            Some(end_ms) => format!("until {}", format_timestamp(end_ms)),
            None => format!("for {} hours", CLEANUP_PAUSE_MS / 3_600_000),
        };
        let message = format!(
            "the cluster was restored or recovered, so retention, compaction, garbage collection \
             and the expiry of group offsets are paused {end}"
        );
        Some(Finding::new(
            FindingReason::CleanupPaused,
            "cluster",
            message,
        ))
    }
}
