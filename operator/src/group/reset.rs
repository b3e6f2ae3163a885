//! Applies `spec.reset` once. It is repeated only if the operator stops before it has written the
//! status, and the group is empty again by then.

use headwater_crds::{AppliedReset, ConsumerGroup, OffsetReset, Readiness, Reason, ResetTarget};
use headwater_proto::v1;
use headwater_proto::v1::position::Position;
use headwater_proto::v1::reset_offsets_request::To;
use headwater_settings::reason::Reason as BrokerReason;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt as _;

use super::{Target, invalid};
use crate::cluster::digest;
use crate::context::Context;
use crate::{events, parse_time};

/// Maximum length of `status.reset.offsets`.
const OFFSETS_SHOWN_MAX: usize = 32;

fn request_digest(reset: &OffsetReset) -> String {
    digest(&serde_json::json!(reset).to_string())
}

/// Whether the spec has a reset that the status does not record.
pub(super) fn is_due(group: &ConsumerGroup) -> bool {
    let applied = group
        .status
        .as_ref()
        .and_then(|it| Some(&it.reset.as_ref()?.request));
    let requested = group.spec.reset.as_ref().map(request_digest);
    requested.is_some_and(|requested| Some(&requested) != applied)
}

pub(super) fn check_deadline(reset: &OffsetReset, now: &Time) -> Result<(), Readiness> {
    if now.0 <= parse_time("spec.reset.deadline", &reset.deadline).map_err(invalid)? {
        return Ok(());
    }
    Err(Readiness::Stalled {
        reason: Reason::ResetExpired,
        message: format!(
            "spec.reset is not applied, because its deadline {} has passed; remove spec.reset, or \
             set a later deadline to reset the offsets now",
            reset.deadline
        ),
    })
}

/// Applies `spec.reset`. Returns `None` if no reset is due.
pub(super) async fn apply(
    context: &Context,
    group: &ConsumerGroup,
    target: &Target,
    observed: &v1::GetGroupResponse,
    now: &Time,
) -> Result<Option<AppliedReset>, Readiness> {
    let Some(reset) = group.spec.reset.as_ref().filter(|_| is_due(group)) else {
        return Ok(None);
    };
    check_deadline(reset, now)?;
    let request = request(group, reset, target, observed).map_err(invalid)?;
    let mut offsets = Vec::new();
    // The dry run keeps an error in one partition from leaving the others reset.
    for validate_only in [true, false] {
        let request = v1::ResetOffsetsRequest {
            validate_only,
            ..request.clone()
        };
        offsets = match context
            .brokers
            .reset_offsets(&target.endpoint, request)
            .await
        {
            Err(error) if error.has_reason(BrokerReason::GroupNotEmpty) => {
                return Err(Readiness::Reconciling {
                    reason: Reason::GroupNotEmpty,
                    message: format!(
                        "the reset waits until {} for the group's consumers to stop",
                        reset.deadline
                    ),
                });
            }
            result => result.map_err(|error| error.readiness())?,
        };
        if let Some((offset, error)) = offsets.iter().find_map(|it| Some((it, it.error.as_ref()?)))
        {
            return Err(Readiness::Stalled {
                reason: Reason::Refused,
                message: format!(
                    "cannot reset {}/{}: {}",
                    offset.topic, offset.partition, error.message
                ),
            });
        }
    }
    let shown: Vec<String> = offsets
        .iter()
        .take(OFFSETS_SHOWN_MAX)
        .map(describe)
        .collect();
    let note = format!(
        "reset the offsets of {} partitions: {}",
        offsets.len(),
        shown.join(", ")
    );
    events::normal(context, group, "OffsetsReset", note).await;
    Ok(Some(AppliedReset {
        request: request_digest(reset),
        applied_at: now.clone(),
        partitions: offsets.len() as i32,
        offsets: shown,
    }))
}

fn describe(offset: &v1::ResetOffset) -> String {
    let from = offset
        .from_offset
        .map_or("none".to_owned(), |it| it.to_string());
    format!(
        "{}/{} from {from} to {}",
        offset.topic, offset.partition, offset.to_offset
    )
}

pub(super) fn request(
    group: &ConsumerGroup,
    reset: &OffsetReset,
    target: &Target,
    observed: &v1::GetGroupResponse,
) -> Result<v1::ResetOffsetsRequest, String> {
    let position = match reset.to {
        ResetTarget::Earliest => Position::Bound(v1::Bound::Earliest.into()),
        ResetTarget::Latest => Position::Bound(v1::Bound::Latest.into()),
        ResetTarget::Offset => {
            Position::Offset(reset.offset.ok_or("spec.reset.offset is required")?)
        }
        ResetTarget::Time => {
            let time = parse_time("spec.reset.time", reset.time.as_deref().unwrap_or_default())?;
            Position::TimestampMs(time.as_millisecond())
        }
    };
    let committed = || {
        observed
            .partitions
            .iter()
            .filter(|it| it.committed.is_some())
    };
    if reset.topics.is_empty() && committed().next().is_none() {
        return Err("spec.reset.topics is required, because the group has no offsets".to_owned());
    }
    let own_prefix = format!("{}/", group.namespace().unwrap_or_default());
    let select = |name: &String| {
        let topic = if name.contains('/') {
            name.clone()
        } else {
            format!("{own_prefix}{name}")
        };
        if !topic.starts_with(&own_prefix) && !committed().any(|it| it.topic == topic) {
            return Err(format!(
                "spec.reset.topics: {topic} is in another namespace, and the group has no offsets in it; remove it"
            ));
        }
        let partitions = reset.partitions.clone();
        Ok(v1::TopicPartitions { topic, partitions })
    };
    Ok(v1::ResetOffsetsRequest {
        namespace: target.namespace.clone(),
        group: target.name.clone(),
        partitions: reset.topics.iter().map(select).collect::<Result<_, _>>()?,
        to: Some(To::Position(v1::Position {
            position: Some(position),
        })),
        validate_only: true,
    })
}
