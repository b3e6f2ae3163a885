//! `Consume`: the stream of one group member.
//!
//! Each member has a task that receives the client's messages, calls the group's coordinator and
//! forwards the member's assignment. Records are read separately, by the response stream
//! ([`responses`]), so that heartbeats and commits are processed even if the client reads slowly.

mod event;
mod member;
mod offline;
mod open;
mod pause;
mod responses;
mod session;

use std::sync::Arc;

use futures::{Stream, TryStreamExt as _};
use headwater_broker_service::facade::Broker;
use headwater_broker_service::runtime::auth::Principal;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::memory::HeldMemory;
use headwater_proto::framing::Receiving;
use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as ClientMessage;
use tokio::sync::mpsc;
use tonic::Status;

use self::member::Member;
use self::open::ConsumeOptions;
use self::responses::Responses;
use super::status;
use super::transport::ConnectionInfo;

/// Maximum number of events queued for the response stream. While the queue is full, the client's
/// messages are not read.
const EVENTS_MAX: usize = 64;

/// Serves one stream.
pub(super) fn run(
    broker: Arc<Broker>,
    principal: Principal,
    origin: ConnectionInfo,
    held_memory: HeldMemory,
    requests: Receiving<v1::ConsumeRequest>,
) -> impl Stream<Item = Result<v1::ConsumeResponse, Status>> + Send {
    futures::stream::once(join(broker, principal, origin, held_memory, requests)).try_flatten()
}

/// Joins the group, then runs the request and response sides independently.
async fn join(
    broker: Arc<Broker>,
    principal: Principal,
    origin: ConnectionInfo,
    held_memory: HeldMemory,
    mut requests: Receiving<v1::ConsumeRequest>,
) -> Result<impl Stream<Item = Result<v1::ConsumeResponse, Status>> + Send, Status> {
    let initial_assignment = requests
        .message()
        .await
        .map_err(status::from_decode_error)?;
    let Some(ClientMessage::Open(open)) =
        initial_assignment.and_then(|initial_assignment| initial_assignment.message)
    else {
        let message = "it must be the first message of a stream";
        return Err(BrokerError::invalid("open", message).into());
    };
    let options = ConsumeOptions::parse(&broker, &principal, origin, held_memory, open)?;
    let response = options.response(&broker);
    let ConsumeOptions {
        group,
        join,
        start,
        positions,
        cursor_reader,
        credit_bytes,
    } = options;
    let (events, receiver) = mpsc::channel(EVENTS_MAX);
    let joined = Member::join(
        broker.clone(),
        principal,
        group,
        join,
        start,
        positions,
        events,
    );
    let (member, initial_assignment) = joined.await?;
    tokio::spawn(member.run(initial_assignment, requests));
    Ok(Responses::new(broker, response, cursor_reader, credit_bytes, receiver).into_stream())
}
