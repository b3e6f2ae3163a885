//! The task that runs a group member's stream for as long as the membership lasts.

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
use crate::transport::Transport;

/// Path of the gRPC method.
const CONSUME: &str = "/headwater.v1.ConsumerService/Consume";

/// The member state shared by the application and the task.
#[derive(Debug)]
pub(super) struct Shared {
    member: Mutex<Member>,
    /// Wakes the task after the application has changed the state.
    acted: Notify,
    /// Wakes the application after the task has changed the state.
    heard: Notify,
}

/// The reason a stream ended without an error.
enum Ended {
    /// The member has left, permanently or until the application polls again.
    Left,
    /// The broker is shutting down. Reconnect after this delay.
    Draining(Duration),
}

impl Shared {
    /// Starts the task, which ends once the member has left.
    pub(super) fn start(member: Member, client: Client, decoded_bytes_max: usize) -> Arc<Shared> {
        let shared = Arc::new(Shared {
            member: Mutex::new(member),
            acted: Notify::new(),
            heard: Notify::new(),
        });
        tokio::spawn(run(Arc::clone(&shared), client, decoded_bytes_max));
        shared
    }

    /// Mutates the member and wakes the task.
    pub(super) fn change(&self, change: impl FnOnce(&mut Member)) {
        change(&mut self.member.lock());
        self.acted.notify_one();
    }

    /// Reads the member's state.
    pub(super) fn look<T>(&self, look: impl FnOnce(&Member) -> T) -> T {
        look(&self.member.lock())
    }

    /// Waits until `poll` returns a result.
    pub(super) async fn wait<T>(
        &self,
        mut look: impl FnMut(&mut Member) -> Option<Result<T, Error>>,
    ) -> Result<T, Error> {
        loop {
            let heard = self.heard.notified();
            let seen = look(&mut self.member.lock());
            if let Some(seen) = seen {
                self.acted.notify_one();
                return seen;
            }
            heard.await;
        }
    }
}

async fn run(shared: Arc<Shared>, client: Client, decoded_bytes_max: usize) {
    let brokers = client.brokers();
    let mut backoff = Backoff::new(client.config());
    let mut coordinator: Leader = None;
    loop {
        let (wants_stream, is_over) =
            shared.look(|member| (member.wants_stream(), member.is_over()));
        if is_over {
            shared.heard.notify_waiters();
            return;
        }
        if !wants_stream {
            shared.acted.notified().await;
            continue;
        }
        let transport = match coordinator.as_deref() {
            None => brokers.any().clone(),
            coordinator => brokers.reach(coordinator).await,
        };
        let reader = Reader::new(client.clone(), decoded_bytes_max);
        let pause = match stream(&shared, &transport, reader, &mut backoff).await {
            Ok(Ended::Left) => Duration::ZERO,
            Ok(Ended::Draining(pause)) => {
                coordinator = None;
                pause
            }
            Err(error) => {
                let named: Leader = error.leader().map(Arc::from);
                let mut is_elsewhere = named.is_some() && named != coordinator;
                if named.is_none() && error.reason() == "NOT_COORDINATOR" {
                    // An isolated broker never learns of its successor.
                    is_elsewhere = client.admin().leave_isolated_broker().await;
                    coordinator = None;
                } else if named.is_some() || error.broker().is_none() {
                    coordinator = named;
                }
                let mut member = shared.member.lock();
                if error.reason() == "UNKNOWN_MEMBER" {
                    member.lose(&error.to_string());
                } else if is_elsewhere {
                    tracing::debug!(?coordinator, "another broker coordinates the group");
                } else if member.is_new() || member.is_leaving() || !error.is_transient() {
                    member.end(Some(error));
                    continue;
                } else {
                    tracing::info!(%error, "the group member's stream has ended; reconnecting");
                }
                backoff.next_pause()
            }
        };
        tokio::select! {
            () = sleep(pause) => {}
            () = left(&shared) => {}
        }
    }
}

/// Waits until the application closes or drops the consumer.
async fn left(shared: &Shared) {
    while !shared.look(|member| member.is_leaving()) {
        shared.acted.notified().await;
    }
}

/// Runs one stream from opening to end.
async fn stream(
    shared: &Shared,
    transport: &Transport,
    mut reader: Reader,
    backoff: &mut Backoff,
) -> Result<Ended, Error> {
    let (say, said) = mpsc::unbounded_channel();
    drop(say.send(shared.member.lock().begin()));
    let requests = UnboundedReceiverStream::new(said);
    let opening = transport.opening(transport.stream(CONSUME, requests));
    let mut answers: Receiving<v1::ConsumeResponse> = opening.await?;
    // The broker sends a message every few seconds, so silence means that it is gone.
    let silence_max = transport.request_timeout();
    let mut silent_at = Instant::now() + silence_max;
    loop {
        let (look_at, has_room) = {
            let mut member = shared.member.lock();
            for request in member.say(Instant::now()) {
                drop(say.send(request));
            }
            reader.order(member.orders())?;
            (member.next_look(), member.has_room())
        };
        shared.heard.notify_waiters();
        let message = tokio::select! {
            answer = answers.message() => match answer.map_err(|status| transport.error(status))? {
                Some(answer) => answer.message,
                None => {
                    let mut member = shared.member.lock();
                    if member.is_leaving() {
                        member.end(None);
                    }
                    return Ok(Ended::Left);
                }
            },
            () = shared.acted.notified() => continue,
            arrival = reader.next(), if has_room => {
                shared.member.lock().arrive(arrival);
                continue;
            }
            () = sleep_until(look_at.min(silent_at)) => {
                if Instant::now() >= silent_at {
                    return Err(transport.timeout());
                }
                continue;
            }
        };
        silent_at = Instant::now() + silence_max;
        backoff.reset();
        match message {
            Some(ResponseMessage::Draining(draining)) => {
                let pause_ms = u64::try_from(draining.reconnect_after_ms).unwrap_or_default();
                return Ok(Ended::Draining(Duration::from_millis(pause_ms)));
            }
            Some(message) => shared.member.lock().hear(message, Instant::now())?,
            None => {
                return Err(Error::protocol(
                    "the group stream contains an empty message",
                ));
            }
        }
    }
}
