//! Findings about past events, such as a loss of records. A cluster at feature level 14 keeps them
//! until they are cleared.

use headwater_proto::v1;

use super::Admin;
use crate::error::Error;

/// The result of [`Admin::recorded_findings`] and [`Admin::clear_findings`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecordedFindings {
    /// The selected findings, newest first. At most 10,000 are listed, so one topic always fits.
    pub findings: Vec<RecordedFinding>,
    /// The number of selected findings, including those that are not listed.
    pub selected_count: i64,
    /// The metadata revision of the last event among the selected findings, or 0 if there are none.
    pub revision: i64,
    /// The number of findings that were not selected, because they have a later event.
    pub newer_count: i64,
}

/// The events with one reason in one partition, since the finding was last cleared.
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
}

impl Admin {
    /// Lists the findings about past events, of one topic or of all. With a `revision`, it selects
    /// the findings that [`Admin::clear_findings`] would clear.
    pub async fn recorded_findings(
        &self,
        topic: Option<&str>,
        revision: Option<i64>,
    ) -> Result<RecordedFindings, Error> {
        self.select_findings(topic, revision.unwrap_or(0), true)
            .await
    }

    /// Clears the findings about past events, of one topic or of all, and returns them.
    ///
    /// Pass the `revision` of an earlier [`Admin::recorded_findings`]. A finding with a later event
    /// stays, so nothing is cleared unseen.
    pub async fn clear_findings(
        &self,
        topic: Option<&str>,
        revision: i64,
    ) -> Result<RecordedFindings, Error> {
        self.select_findings(topic, revision, false).await
    }

    async fn select_findings(
        &self,
        topic: Option<&str>,
        revision: i64,
        validate_only: bool,
    ) -> Result<RecordedFindings, Error> {
        let request = self.transport().unary_request(v1::ClearFindingsRequest {
            revision,
            topic: topic.unwrap_or_default().to_owned(),
            validate_only,
        });
        let mut service = self.transport().cluster_service();
        let response = self.unwrap_response(service.clear_findings(request).await)?;
        Ok(RecordedFindings {
            findings: response.findings.into_iter().map(from_wire).collect(),
            selected_count: response.selected_count,
            revision: response.revision,
            newer_count: response.newer_count,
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
    }
}
