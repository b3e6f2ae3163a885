//! Lists and clears recorded findings. These are health findings about past events, such as a loss
//! of records, and the metadata keeps them until an administrator clears them.

use headwater_boxed::boxed;
use headwater_core::ids::{Revision, TopicId};
use headwater_core::limits::{CLOCK_JUMP_MAX_MS, TOPIC_PARTITIONS_MAX};
use headwater_core::metadata::{
    Applied, ClearFindings, ClockFinding, Command, ConfirmClocks, Image, RecordedFinding,
};
use headwater_proto::v1;

use super::Broker;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::clock::format_timestamp;
use crate::runtime::error::BrokerError;
use crate::runtime::findings::FindingReason;

/// Maximum number of findings in a response. A partition has at most one finding about lost
/// records, so this limit fits all such findings of the largest topic.
const LISTED_MAX: usize = TOPIC_PARTITIONS_MAX as usize;

impl Broker {
    #[boxed]
    pub async fn clear_findings(
        &self,
        principal: &Principal,
        request: v1::ClearFindingsRequest,
    ) -> Result<v1::ClearFindingsResponse, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        // Bring this broker's metadata up to date first. Outdated metadata may lack findings, and
        // the call would then wrongly report that there is nothing to clear.
        if !self.metadata.confirm_image().await {
            return Err(BrokerError::NoQuorum);
        }
        if request.clock {
            return self.clear_clock_findings(principal, &request).await;
        }
        let topic = match request.topic.as_str() {
            "" => None,
            name => Some(TopicId(
                self.administered_partition(principal, name, 0)?.topic,
            )),
        };
        let image = self.image();
        let revision = last_seen_revision(&request, &image)?;
        let (mut selected, mut newer): (Vec<_>, Vec<_>) = image
            .recorded_findings(topic)
            .into_iter()
            .partition(|finding| finding.revision <= revision);
        if !request.validate_only && !selected.is_empty() {
            let command = Command::ClearFindings(ClearFindings { revision, topic });
            self.metadata.propose_idempotent(command).await?;
            self.audit_change(principal, "ClearFindings");
            // The command clears only findings whose last event is at or before `revision`. A
            // selected finding survives if another event has been added to it meanwhile. So read
            // the findings again, and report a finding as cleared only if it is gone.
            newer = self.image().recorded_findings(topic);
            newer.sort_by_key(|finding| finding.key);
            selected.retain(|it| newer.binary_search_by_key(&it.key, |new| new.key).is_err());
        }
        let listed = selected.iter().take(LISTED_MAX);
        Ok(v1::ClearFindingsResponse {
            findings: listed.map(|finding| to_wire(&image, finding)).collect(),
            selected_count: selected.len() as i64,
            revision: selected.first().map_or(0, |it| it.revision.0 as i64),
            newer_count: newer.len() as i64,
            clock_suspect: self.image().clock().is_suspect(),
        })
    }

    /// Clearing these findings lets data expire, so a request must select them explicitly. They are
    /// cleared all at once or not at all.
    async fn clear_clock_findings(
        &self,
        principal: &Principal,
        request: &v1::ClearFindingsRequest,
    ) -> Result<v1::ClearFindingsResponse, BrokerError> {
        if !request.topic.is_empty() {
            let message = "a finding about a clock belongs to no topic; leave the topic out";
            return Err(BrokerError::invalid("topic", message));
        }
        let image = self.image();
        let (clock, revision) = (image.clock(), last_seen_revision(request, &image)?);
        let mut is_selected = clock.is_suspect() && clock.event_revision <= revision;
        if is_selected && !request.validate_only {
            let time_ms = self.wall_ms();
            check_caller_time(request.caller_time_ms, time_ms)?;
            let command = Command::ConfirmClocks(ConfirmClocks { revision, time_ms });
            let applied = self.metadata.propose_idempotent(command).await?;
            self.audit_change(principal, "ClearFindings");
            // A repeated proposal reports no change although the first one has cleared the findings.
            is_selected = applied == Applied::FindingsCleared || !self.image().clock().is_suspect();
        }
        let remaining_count = self.image().clock().findings.len();
        let mut response = v1::ClearFindingsResponse {
            clock_suspect: remaining_count > 0,
            ..v1::ClearFindingsResponse::default()
        };
        if is_selected {
            response.findings = clock.findings.iter().map(clock_to_wire).collect();
            response.selected_count = clock.findings.len() as i64;
            response.revision = clock.event_revision.0 as i64;
        } else {
            response.newer_count = remaining_count as i64;
        }
        Ok(response)
    }
}

/// The caller's clock is a second witness. It keeps an administrator from confirming a clock that is
/// still wrong.
fn check_caller_time(caller_ms: i64, own_ms: i64) -> Result<(), BrokerError> {
    if caller_ms.abs_diff(own_ms) <= CLOCK_JUMP_MAX_MS {
        return Ok(());
    }
    let message = format!(
        "your clock shows {}, but the broker's shows {}; they may differ by at most {} minutes, so \
         correct the wrong one first",
        format_timestamp(caller_ms),
        format_timestamp(own_ms),
        CLOCK_JUMP_MAX_MS / 60_000
    );
    Err(BrokerError::invalid("caller_time_ms", message))
}

fn clock_to_wire(finding: &ClockFinding) -> v1::RecordedFinding {
    v1::RecordedFinding {
        reason: FindingReason::ClockSuspect.name().to_owned(),
        broker_id: Some(finding.broker.0 as i32),
        event_count: finding.event_count as i64,
        first_time_ms: finding.first_time_ms,
        last_time_ms: finding.last.time_ms,
        ..v1::RecordedFinding::default()
    }
}

/// Returns the metadata revision up to which the caller has seen the findings. Rejects a revision
/// that the cluster has not reached yet, because clearing up to it could remove events that the
/// caller has never seen.
fn last_seen_revision(
    request: &v1::ClearFindingsRequest,
    image: &Image,
) -> Result<Revision, BrokerError> {
    let (requested, current) = (request.revision, image.revision());
    match u64::try_from(requested).map(Revision) {
        Ok(Revision(0)) if request.validate_only => Ok(current),
        Ok(revision) if (Revision(1)..=current).contains(&revision) => Ok(revision),
        _ => Err(BrokerError::invalid(
            "revision",
            format!(
                "{requested} is not a revision of this cluster, which is at {}; use the one that the finding states",
                current.0
            ),
        )),
    }
}

fn to_wire(image: &Image, finding: &RecordedFinding) -> v1::RecordedFinding {
    let partition = finding.key.partition;
    let topic = image.topic_by_id(TopicId(partition.topic));
    let topic = topic.expect("findings leave with their topic");
    v1::RecordedFinding {
        reason: FindingReason::from(finding.key.kind).name().to_owned(),
        topic: topic.name.to_string(),
        partition: partition.index as i32,
        start_offset: finding.start.get() as i64,
        end_offset: finding.end.map(|end| end.get() as i64),
        event_count: finding.event_count as i64,
        first_time_ms: finding.first_time_ms,
        last_time_ms: finding.last_time_ms,
        broker_id: None,
    }
}
