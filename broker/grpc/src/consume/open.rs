//! Parses the message that opens a member's stream.

use std::collections::HashMap;

use headwater_broker_service::facade::Broker;
use headwater_broker_service::runtime::auth::{Action, Principal};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::RESPONSE_BYTES_DEFAULT;
use headwater_broker_service::runtime::memory::HeldMemory;
use headwater_broker_service::storage::partition::read::Position;
use headwater_core::group::limits::{REBALANCE_TIMEOUT_MS_DEFAULT, SESSION_TIMEOUT_MS_DEFAULT};
use headwater_core::group::{Assignor, GroupEpoch, InstanceId, Join};
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_proto::v1;
use headwater_record::Offset;

use super::super::cursors::CursorReader;
use super::super::transport::ConnectionInfo;
use super::super::{convert, fetched, join};

/// Number of heartbeats per session timeout, chosen so that a session survives two missed
/// heartbeats.
pub(super) const HEARTBEATS_PER_SESSION: u32 = 3;

/// The validated options of a `ConsumeOpen` message.
pub(super) struct ConsumeOptions {
    pub(super) group: GroupKey,
    pub(super) join: Join,
    /// Start position for partitions in which the group has no offset.
    pub(super) start: Position,
    /// The offsets that a rejoining member had reached before it reconnected.
    pub(super) positions: HashMap<PartitionKey, Offset>,
    pub(super) cursor_reader: CursorReader,
    pub(super) credit_bytes: i64,
}

impl ConsumeOptions {
    pub(super) fn parse(
        broker: &Broker,
        principal: &Principal,
        origin: ConnectionInfo,
        held_memory: HeldMemory,
        open: v1::ConsumeOpen,
    ) -> Result<ConsumeOptions, BrokerError> {
        let start = match open.start {
            None => Position::Latest,
            start => convert::position(start)?,
        };
        let buffer_bytes = broker.limits().subscribe_buffer_bytes;
        let credit_bytes = match open.credit_bytes {
            0 => RESPONSE_BYTES_DEFAULT as i64,
            bytes if bytes > 0 => bytes,
            bytes => {
                return Err(BrokerError::invalid(
                    "credit_bytes",
                    format!("{bytes} is negative"),
                ));
            }
        };
        let positions = open.positions.iter().filter_map(|position| {
            let (topic, partition) = (&position.topic, position.partition);
            // Ignore partitions that no longer exist.
            let key = broker.partition_key(principal, Action::Read, topic, partition);
            Some((key.ok()?, Offset::from_i64(position.offset)?))
        });
        Ok(ConsumeOptions {
            group: broker.group_key(&open.namespace, &open.group)?,
            start,
            positions: positions.collect(),
            cursor_reader: CursorReader {
                isolation: fetched::isolation(open.isolation)?,
                principal: principal.clone(),
                format: fetched::read_format(open.encoding, open.accepts_gaps)?,
                bytes_max: convert::non_negative_or(
                    "max_bytes",
                    open.max_bytes,
                    RESPONSE_BYTES_DEFAULT,
                )?
                .min(buffer_bytes),
                close_handle: origin.close_handle.clone(),
                held_memory,
            },
            credit_bytes,
            join: Join {
                member: join::member_id(&open.member_id)?,
                epoch: GroupEpoch(u64::try_from(open.epoch).unwrap_or_default()),
                instance: match open.instance_id.as_str() {
                    "" => None,
                    id => {
                        Some(InstanceId::new(id).map_err(|error| {
                            BrokerError::invalid("instance_id", error.to_string())
                        })?)
                    }
                },
                client: join::client(open.client_id, &origin),
                subscription: join::subscription(broker, principal, &open.topics, &open.pattern)?,
                assignor: parse_assignor(open.assignor)?,
                session_timeout_ms: parse_timeout_ms(
                    "session_timeout_ms",
                    open.session_timeout_ms,
                    SESSION_TIMEOUT_MS_DEFAULT,
                )?,
                rebalance_timeout_ms: parse_timeout_ms(
                    "rebalance_timeout_ms",
                    open.rebalance_timeout_ms,
                    REBALANCE_TIMEOUT_MS_DEFAULT,
                )?,
            },
        })
    }

    /// Builds the response that the member receives once it has joined.
    pub(super) fn response(&self, broker: &Broker) -> v1::ConsumeOpened {
        let image = broker.image();
        let topics = self.join.subscription.topics().iter();
        let missing = topics.filter(|name| image.topic(name).is_none());
        let session_timeout_ms = self.join.session_timeout_ms;
        v1::ConsumeOpened {
            member_id: self.join.member.to_string(),
            heartbeat_interval_ms: (session_timeout_ms / HEARTBEATS_PER_SESSION) as i32,
            session_timeout_ms: session_timeout_ms as i32,
            rebalance_timeout_ms: self.join.rebalance_timeout_ms as i32,
            missing_topics: missing.map(|name| name.to_string()).collect(),
        }
    }
}

fn parse_assignor(assignor: i32) -> Result<Assignor, BrokerError> {
    match v1::Assignor::try_from(assignor) {
        Ok(v1::Assignor::Unspecified | v1::Assignor::Sticky) => Ok(Assignor::Sticky),
        Ok(v1::Assignor::Range) => Ok(Assignor::Range),
        Ok(v1::Assignor::RoundRobin) => Ok(Assignor::RoundRobin),
        Err(_) => {
            let message = format!("{assignor} is not in the range 0 to 3");
            Err(BrokerError::invalid("assignor", message))
        }
    }
}

fn parse_timeout_ms(field: &str, requested_ms: i32, default_ms: u32) -> Result<u32, BrokerError> {
    match u32::try_from(requested_ms) {
        Ok(0) => Ok(default_ms),
        Ok(requested_ms) => Ok(requested_ms),
        Err(_) => Err(BrokerError::invalid(
            field,
            format!("{requested_ms} is negative"),
        )),
    }
}
