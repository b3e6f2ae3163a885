//! `Consume`: the stream of one group member.
//!
//! A task acts for the member: it receives the client's messages, calls the group's coordinator and
//! passes on the member's assignment. Records are read by the response stream ([`responses`]), so
//! that heartbeats and commits are processed however slowly the client reads.

mod answers;
mod member;
mod news;
mod open;

use std::sync::Arc;

use futures::{Stream, TryStreamExt as _};
use headwater_proto::framing::Receiving;
use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as ClientMessage;
use tokio::sync::mpsc;
use tonic::Status;

use self::answers::Answers;
use self::member::Member;
use self::open::Opened;
use super::limit::Origin;
use super::status;
use crate::auth::Principal;
use crate::error::BrokerError;
use crate::facade::Broker;
use crate::memory::Held;

/// Maximum number of events queued for the response stream. While the queue is full, the client's
/// messages are not read.
const NEWS_MAX: usize = 64;

/// Serves one stream.
pub(super) fn run(
    broker: Arc<Broker>,
    principal: Principal,
    origin: Origin,
    held: Held,
    requests: Receiving<v1::ConsumeRequest>,
) -> impl Stream<Item = Result<v1::ConsumeResponse, Status>> + Send {
    futures::stream::once(join(broker, principal, origin, held, requests)).try_flatten()
}

/// Joins the group, then runs the request and response sides independently.
async fn join(
    broker: Arc<Broker>,
    principal: Principal,
    origin: Origin,
    held: Held,
    mut requests: Receiving<v1::ConsumeRequest>,
) -> Result<impl Stream<Item = Result<v1::ConsumeResponse, Status>> + Send, Status> {
    let first = requests.message().await.map_err(status::of_request)?;
    let Some(ClientMessage::Open(open)) = first.and_then(|first| first.message) else {
        let message = "it must be the first message of a stream";
        return Err(BrokerError::invalid("open", message).into());
    };
    let opened = Opened::read(&broker, &principal, origin, held, open)?;
    let answer = opened.answer();
    let Opened {
        group,
        join,
        start,
        positions,
        reading,
        credit_bytes,
    } = opened;
    let (say, news) = mpsc::channel(NEWS_MAX);
    let joined = Member::join(
        broker.clone(),
        principal,
        group,
        join,
        start,
        positions,
        say,
    );
    let (member, first) = joined.await?;
    tokio::spawn(member.run(first, requests));
    Ok(Answers::new(broker, answer, reading, credit_bytes, news).into_stream())
}
