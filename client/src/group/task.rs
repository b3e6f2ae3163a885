//! The task that runs a group member's stream for as long as the membership lasts.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use headwater_proto::framing::Receiving;
use headwater_proto::v1;
use headwater_proto::v1::consume_response::Message as ResponseMessage;
use parking_lot::Mutex;
use tokio::sync::{Notify, mpsc};
use tokio::time::{Instant, sleep, sleep_until};
use tokio_stream::wrappers::UnboundedReceiverStream;

use super::member::Member;
use super::reader::Reader;
use crate::backoff::Backoff;
use crate::brokers::Leader;
use crate::client::Client;
use crate::error::Error;
use crate::limits;
use crate::transport::Transport;

/// Path of the gRPC method.
const CONSUME_PATH: &str = "/headwater.v1.ConsumerService/Consume";

/// The member state shared by the application and the task.
#[derive(Debug)]
pub(super) struct Shared {
    member: Mutex<Member>,
    /// Wakes the task after the application has changed the state.
    wake_task: Notify,
    /// Wakes the application after the task has changed the state.
    wake_app: Notify,
}

/// The reason a stream ended without an error.
enum StreamEnd {
    /// The member has left, permanently or until the application polls again.
    Left,
    /// The member has dropped records that it must receive again. It needs a new stream, which
    /// starts at the member's read positions.
    Repositioned,
    /// Another broker has forwarded the stream, and the coordinator is now reachable directly.
    DirectRouteReady,
    /// The broker is shutting down. Reconnect after this delay.
    Draining(Duration),
}

impl Shared {
    /// Starts the task, which ends once the member has left.
    pub(super) fn start(member: Member, client: Client, decoded_bytes_max: usize) -> Arc<Shared> {
        let shared = Arc::new(Shared {
            member: Mutex::new(member),
            wake_task: Notify::new(),
            wake_app: Notify::new(),
        });
        tokio::spawn(run(Arc::clone(&shared), client, decoded_bytes_max));
        shared
    }

    /// Mutates the member and wakes the task.
    pub(super) fn update<T>(&self, update: impl FnOnce(&mut Member) -> T) -> T {
        let result = update(&mut self.member.lock());
        self.wake_task.notify_one();
        result
    }

    /// Reads the member's state.
    pub(super) fn read<T>(&self, read: impl FnOnce(&Member) -> T) -> T {
        read(&self.member.lock())
    }

    /// Waits until `poll` returns a result.
    pub(super) async fn wait<T>(
        &self,
        mut poll: impl FnMut(&mut Member) -> Option<Result<T, Error>>,
    ) -> Result<T, Error> {
        loop {
            let notified = self.wake_app.notified();
            let result = poll(&mut self.member.lock());
            if let Some(result) = result {
                self.wake_task.notify_one();
                return result;
            }
            notified.await;
        }
    }
}

async fn run(shared: Arc<Shared>, client: Client, decoded_bytes_max: usize) {
    let brokers = client.brokers();
    let mut backoff = Backoff::new(client.config());
    let mut coordinator: Leader = None;
    let mut handover_retries = 0;
    loop {
        let (wants_stream, is_ended) =
            shared.read(|member| (member.wants_stream(), member.is_ended()));
        if is_ended {
            shared.wake_app.notify_waiters();
            return;
        }
        if !wants_stream {
            shared.wake_task.notified().await;
            continue;
        }
        let transport = match coordinator.as_deref() {
            None => brokers.bootstrap().clone(),
            coordinator => brokers.leader_transport(coordinator).await,
        };
        let reader = Reader::new(client.clone(), decoded_bytes_max);
        let direct_route = brokers.direct_route_ready(&transport, coordinator.as_deref());
        let end = run_stream(&shared, &transport, direct_route, reader, &mut backoff);
        let delay = match end.await {
            Ok(StreamEnd::Left | StreamEnd::DirectRouteReady) => Duration::ZERO,
            // Whatever made the member ask for a new stream may happen again at once, so back off
            // to avoid a busy loop.
            Ok(StreamEnd::Repositioned) => backoff.next_delay(),
            Ok(StreamEnd::Draining(delay)) => {
                coordinator = None;
                delay
            }
            Err(error) => {
                let leader_hint: Leader = error.leader().map(Arc::from);
                let mut coordinator_changed = leader_hint.is_some() && leader_hint != coordinator;
                if leader_hint.is_none() && error.reason() == "NOT_COORDINATOR" {
                    // The broker named no new coordinator. It may be cut off from the quorum, in
                    // which case it will never learn of one, so try switching to another broker.
                    coordinator_changed = client.admin().leave_isolated_broker().await;
                    coordinator = None;
                } else if leader_hint.is_some() || error.broker().is_none() {
                    coordinator = leader_hint;
                }
                if !shared.read(|member| member.is_new() || member.is_leaving()) {
                    handover_retries = 0;
                } else if error.reason() == "NOT_COORDINATOR"
                    && !coordinator_changed
                    && handover_retries < limits::HANDOVER_RETRIES_MAX
                {
                    handover_retries += 1;
                    sleep(limits::LEADER_LOOKUP_INTERVAL).await;
                    continue;
                }
                let mut member = shared.member.lock();
                // The coordinator reports `MEMBER_REPLACED` after another join with the same member id
                // or instance id. Only this consumer knows its member id. Without an instance id, that
                // join is therefore one of its own earlier attempts, and it is safe to join again.
                let is_self_replaced = error.reason() == "MEMBER_REPLACED" && !member.is_static();
                if error.reason() == "UNKNOWN_MEMBER" || is_self_replaced {
                    member.lose_partitions(&error.to_string());
                } else if coordinator_changed {
                    tracing::debug!(?coordinator, "another broker coordinates the group");
                } else if error.reason() == "SESSION_ENDED" {
                    tracing::debug!("the session has ended; logging in again");
                } else if member.is_new() || member.is_leaving() || !error.is_transient() {
                    member.end(Some(error));
                    continue;
                } else {
                    tracing::info!(%error, "the group member's stream has ended; reconnecting");
                }
                backoff.next_delay()
            }
        };
        tokio::select! {
            () = sleep(delay) => {}
            () = wait_for_leave(&shared) => {}
        }
    }
}

/// Waits until the application closes or drops the consumer.
async fn wait_for_leave(shared: &Shared) {
    while !shared.read(|member| member.is_leaving()) {
        shared.wake_task.notified().await;
    }
}

/// Runs one stream from opening to end.
///
/// A forwarded stream carries all records through the forwarding broker, also if they are in the
/// member's own rack. So it ends once `direct_route` resolves.
async fn run_stream(
    shared: &Shared,
    transport: &Transport,
    direct_route: impl Future<Output = ()>,
    mut reader: Reader,
    backoff: &mut Backoff,
) -> Result<StreamEnd, Error> {
    let (request_tx, request_rx) = mpsc::unbounded_channel();
    drop(request_tx.send(shared.member.lock().open_request()));
    let requests = UnboundedReceiverStream::new(request_rx);
    let opening = transport.open_with_timeout(transport.stream(CONSUME_PATH, requests));
    let mut responses: Receiving<v1::ConsumeResponse> = opening.await?;
    // The broker sends a message every few seconds, so a longer silence means that the broker or
    // the connection has failed.
    let silence_max = transport.request_timeout();
    let mut response_deadline = Instant::now() + silence_max;
    let mut direct_route = pin!(direct_route);
    loop {
        // A new member has no id to return with, and a leaving one needs no further stream.
        let can_reconnect = shared.read(|member| !member.is_new() && !member.is_leaving());
        let (wake_at, can_accept) = {
            let mut member = shared.member.lock();
            if member.needs_new_stream {
                return Ok(StreamEnd::Repositioned);
            }
            for request in member.take_requests(Instant::now()) {
                drop(request_tx.send(request));
            }
            reader.submit(member.take_commands())?;
            (member.next_deadline(), member.can_accept_batch())
        };
        shared.wake_app.notify_waiters();
        let message = tokio::select! {
            response = responses.message() => match response.map_err(|status| transport.error(status))? {
                Some(response) => response.message,
                None => {
                    let mut member = shared.member.lock();
                    if member.is_leaving() {
                        member.end(None);
                    }
                    return Ok(StreamEnd::Left);
                }
            },
            () = shared.wake_task.notified() => continue,
            () = &mut direct_route, if can_reconnect => return Ok(StreamEnd::DirectRouteReady),
            result = reader.next(), if can_accept => {
                shared.member.lock().on_remote_result(result);
                continue;
            }
            () = sleep_until(wake_at.min(response_deadline)) => {
                if Instant::now() >= response_deadline {
                    return Err(transport.timeout_error());
                }
                continue;
            }
        };
        response_deadline = Instant::now() + silence_max;
        backoff.reset();
        match message {
            Some(ResponseMessage::Draining(draining)) => {
                let delay_ms = u64::try_from(draining.reconnect_after_ms).unwrap_or_default();
                return Ok(StreamEnd::Draining(Duration::from_millis(delay_ms)));
            }
            Some(message) => shared.member.lock().on_message(message, Instant::now())?,
            None => {
                return Err(Error::protocol(
                    "the group stream contains an empty message",
                ));
            }
        }
    }
}
