//! `Poll`: converts its request and its response.

use std::time::Duration;

use headwater_broker_service::facade::{Broker, PollRequest, ReadFormat};
use headwater_broker_service::peer::forward::ASSIGNMENT_POLL_INTERVAL;
use headwater_broker_service::runtime::auth::Principal;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::{
    PLAIN_RECORDS_MAX, POLL_PROCESSING_MS_DEFAULT, POLL_RECORDS_DEFAULT, POLL_WAIT_DEFAULT,
    RESPONSE_BYTES_DEFAULT,
};
use headwater_broker_service::runtime::memory::HeldMemory;
use headwater_broker_service::storage::partition::read::Position;
use headwater_core::group::limits::SESSION_TIMEOUT_MS;
use headwater_core::group::{Assignor, GroupEpoch, Join};
use headwater_proto::v1;
use tonic::{Request, Response};

use super::transport::{self, ConnectionInfo};
use super::{convert, fetched, join, offsets, status};

pub(super) async fn respond(
    broker: &Broker,
    principal: &Principal,
    request: Request<v1::PollRequest>,
) -> Result<Response<v1::PollResponse>, BrokerError> {
    let request = parse(broker, principal, request)?;
    let wants_batches = request.wants_batches;
    let polled = broker.poll(principal, request).await?;
    let mut partitions = Vec::new();
    let mut first_offsets = Vec::new();
    for it in polled.partitions {
        partitions.push(fetched::partition_data((&it.route).into(), it.fetched));
        if wants_batches {
            first_offsets.push(it.first_offset.to_i64());
        }
    }
    let mut response = Response::new(v1::PollResponse {
        partitions,
        first_offsets,
        cursor: polled.cursor,
        assignment: offsets::by_topic(broker, &polled.assignment),
        warnings: polled.warnings.iter().map(status::entry_error).collect(),
    });
    let held = HeldMemory::default();
    held.hold(polled.memory);
    response.extensions_mut().insert(held);
    Ok(response)
}

fn parse(
    broker: &Broker,
    principal: &Principal,
    request: Request<v1::PollRequest>,
) -> Result<PollRequest, BrokerError> {
    let timeout = transport::deadline(request.metadata());
    let origin = ConnectionInfo::of(&request);
    let request = request.into_inner();
    if request.leave && request.cursor.is_empty() && request.member_id.is_empty() {
        return Err(BrokerError::invalid(
            "leave",
            "it needs `cursor` or `member_id`",
        ));
    }
    if request.topics.is_empty() {
        return Err(BrokerError::invalid("topics", "at least one is required"));
    }
    let session_timeout_ms = session_timeout_ms(request.processing_timeout_ms)?;
    let records_max =
        convert::non_negative_or("max_records", request.max_records, POLL_RECORDS_DEFAULT)?;
    Ok(PollRequest {
        group: broker.group_key(&request.namespace, &request.group)?,
        join: Join {
            member: join::member_id(&request.member_id)?,
            epoch: GroupEpoch::default(),
            instance: None,
            client: join::client(request.client_id, &origin),
            subscription: join::subscription(broker, principal, &request.topics, "")?,
            assignor: Assignor::Sticky,
            session_timeout_ms,
            // A rebalance takes two calls: one learns of a revocation, and the next one confirms
            // it.
            rebalance_timeout_ms: 2 * session_timeout_ms,
        },
        cursor: request.cursor,
        is_leaving: request.leave,
        start: match request.start {
            None => Position::Earliest,
            start => convert::position(start)?,
        },
        isolation: fetched::isolation(request.isolation)?,
        wants_batches: fetched::read_format(request.encoding, true)? == ReadFormat::Stored,
        records_max: records_max.min(PLAIN_RECORDS_MAX),
        bytes_max: convert::non_negative_or(
            "max_bytes",
            request.max_bytes,
            RESPONSE_BYTES_DEFAULT,
        )?,
        wait: match request.max_wait_ms {
            None => POLL_WAIT_DEFAULT,
            Some(ms) => {
                Duration::from_millis(convert::non_negative_or("max_wait_ms", ms, 0)? as u64)
            }
        },
        timeout,
        reader: origin.close_handle,
    })
}

/// Converts a client's processing timeout to the group's session timeout. The session timeout must
/// be longer, because it starts earlier. It runs from the call's last heartbeat, after which the
/// call may still wait for records. The processing timeout starts only with the response.
fn session_timeout_ms(processing_timeout_ms: i32) -> Result<u32, BrokerError> {
    let (min, max) = SESSION_TIMEOUT_MS.into_inner();
    let processing_ms = match u32::try_from(processing_timeout_ms) {
        Ok(0) => POLL_PROCESSING_MS_DEFAULT,
        Ok(ms) if SESSION_TIMEOUT_MS.contains(&ms) => ms,
        _ => {
            let message = format!("{processing_timeout_ms} is not in the range {min} to {max}");
            return Err(BrokerError::invalid("processing_timeout_ms", message));
        }
    };
    Ok(max.min(processing_ms + 2 * ASSIGNMENT_POLL_INTERVAL.as_millis() as u32))
}
