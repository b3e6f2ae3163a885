//! Findings about past events, such as a loss of records. A cluster at feature level 14 keeps them
//! until they are cleared.

use std::time::{SystemTime, UNIX_EPOCH};

use headwater_proto::v1;

use super::Admin;
use crate::error::Error;

/// The result of [`Admin::recorded_findings`] and [`Admin::clear_findings`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecordedFindings {
    /// The selected findings, newest first. At most 10,000 are listed, which is enough for all
    /// findings of one topic.
    pub findings: Vec<RecordedFinding>,
    /// The number of selected findings, including those that are not listed.
    pub selected_count: i64,
    /// The metadata revision of the last event among the selected findings, or 0 if there are none.
    pub revision: i64,
    /// The number of findings that were not selected, because one of their events was recorded
    /// after the requested revision.
    pub newer_count: i64,
    /// Whether the cluster still has findings about its clocks. See [`Admin::clock_findings`].
    pub is_clock_suspect: bool,
}

/// The events with one reason in one partition or broker, since the finding was last cleared.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecordedFinding {
    /// A stable identifier, such as `DATA_LOSS_POSSIBLE`.
    pub reason: String,
    /// The topic's name, as `namespace/name`.
    pub topic: String,
    /// The partition's index.
    pub partition: u32,
    /// The lowest offset that an event has affected.
    pub start_offset: i64,
    /// The offset after the highest affected one, if it is known. Offsets between two events may be
    /// unaffected.
    pub end_offset: Option<i64>,
    /// The number of events.
    pub event_count: i64,
    /// The time at which the first event was recorded, in Unix milliseconds.
    pub first_time_ms: i64,
    /// The time at which the last event was recorded, in Unix milliseconds.
    pub last_time_ms: i64,
    /// Set for a finding about a broker's clock, which has no topic, partition or offsets.
    pub broker_id: Option<u32>,
}

impl Admin {
    /// Lists the findings about past events, of one topic or of all. With a `revision`, it selects
    /// the findings that [`Admin::clear_findings`] would clear.
    pub async fn recorded_findings(
        &self,
        topic: Option<&str>,
        revision: Option<i64>,
    ) -> Result<RecordedFindings, Error> {
        self.select_findings(v1::ClearFindingsRequest {
            revision: revision.unwrap_or(0),
            topic: topic.unwrap_or_default().to_owned(),
            validate_only: true,
            ..v1::ClearFindingsRequest::default()
        })
        .await
    }

    /// Clears the findings about past events, of one topic or of all, and returns them.
    ///
    /// Pass the `revision` from an earlier [`Admin::recorded_findings`]. A finding that has gained
    /// an event since that revision is kept, so that no event is cleared before you have seen it.
    pub async fn clear_findings(
        &self,
        topic: Option<&str>,
        revision: i64,
    ) -> Result<RecordedFindings, Error> {
        self.select_findings(v1::ClearFindingsRequest {
            revision,
            topic: topic.unwrap_or_default().to_owned(),
            ..v1::ClearFindingsRequest::default()
        })
        .await
    }

    /// Lists the findings about the brokers' clocks. With a `revision`, it selects the findings that
    /// [`Admin::clear_clock_findings`] would clear.
    pub async fn clock_findings(&self, revision: Option<i64>) -> Result<RecordedFindings, Error> {
        self.select_findings(v1::ClearFindingsRequest {
            revision: revision.unwrap_or(0),
            validate_only: true,
            clock: true,
            ..v1::ClearFindingsRequest::default()
        })
        .await
    }

    /// Confirms that the brokers' clocks are right, and returns the cleared findings. Everything
    /// older than its retention then expires.
    ///
    /// Pass the `revision` of an earlier [`Admin::clock_findings`]. Fails if the responding broker's
    /// clock differs from this machine's by more than 10 minutes.
    pub async fn clear_clock_findings(&self, revision: i64) -> Result<RecordedFindings, Error> {
        let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH);
        self.select_findings(v1::ClearFindingsRequest {
            revision,
            clock: true,
            caller_time_ms: since_epoch.unwrap_or_default().as_millis() as i64,
            ..v1::ClearFindingsRequest::default()
        })
        .await
    }

    async fn select_findings(
        &self,
        request: v1::ClearFindingsRequest,
    ) -> Result<RecordedFindings, Error> {
        let request = self.transport().unary_request(request);
        let mut service = self.transport().cluster_service();
        let response = self.unwrap_response(service.clear_findings(request).await)?;
        Ok(RecordedFindings {
            findings: response.findings.into_iter().map(from_wire).collect(),
            selected_count: response.selected_count,
            revision: response.revision,
            newer_count: response.newer_count,
            is_clock_suspect: response.clock_suspect,
        })
    }
}

fn from_wire(finding: v1::RecordedFinding) -> RecordedFinding {
    RecordedFinding {
        reason: finding.reason,
        topic: finding.topic,
        partition: finding.partition as u32,
        start_offset: finding.start_offset,
        end_offset: finding.end_offset,
        event_count: finding.event_count,
        first_time_ms: finding.first_time_ms,
        last_time_ms: finding.last_time_ms,
        broker_id: finding.broker_id.map(|id| id as u32),
    }
}
