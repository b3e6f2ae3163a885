//! One produce stream: its flow-control credit, and the task that reads its responses.

use std::pin::pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::FutureExt as _;
use headwater_proto::framing::Receiving;
use headwater_proto::v1;
use headwater_proto::v1::produce_stream_request::Message as Request;
use headwater_proto::v1::produce_stream_response::Message as Response;
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;

use super::config::Acks;
use crate::backoff::Backoff;
use crate::brokers::{Brokers, Leader};
use crate::error::Error;
use crate::task::Task;
use crate::transport::Transport;

/// Capacity of the event channel. Events are small and handled promptly.
const EVENTS_MAX: usize = 256;

/// Path of the gRPC method.
const PRODUCE_STREAM: &str = "/headwater.v1.ProducerService/ProduceStream";

/// An event on a produce stream.
#[derive(Debug)]
pub(super) enum Event {
    /// Outcomes of batches.
    Acks(v1::ProduceStreamAcks),
    /// The broker is shutting down: wait for outstanding batches, then reconnect after this delay.
    Draining(Duration),
    /// The stream is forwarded through another broker, and the leader is now reachable directly.
    DirectRouteReady,
    /// The stream has ended.
    Ended(Error),
}

/// An open stream.
#[derive(Debug)]
pub(super) struct ProduceStream {
    /// The channel is unbounded, but flow control limits its contents to `credit_bytes`.
    requests: mpsc::UnboundedSender<v1::ProduceStreamRequest>,
    events: mpsc::Receiver<Event>,
    /// Maximum unacknowledged bytes.
    credit_bytes: i64,
    /// Unacknowledged bytes. They exceed `credit_bytes` only if a single oversized batch is in
    /// flight.
    outstanding_bytes: i64,
    /// Set when the stream is about to be replaced, to the delay before the next stream opens. No
    /// more batches are sent on this stream from then on.
    reconnect_delay: Option<Duration>,
    /// Whether this stream is forwarded through another broker and will be replaced by a direct
    /// stream to the leader.
    pub(super) has_direct_route: bool,
    /// Reads responses as soon as they arrive. Otherwise many small unread frames would exceed h2's
    /// limit for buffered frames.
    _reader: Task<()>,
}

impl ProduceStream {
    /// Opens a stream to a leader after `delay`, retrying transient failures.
    pub(super) async fn open(
        brokers: Brokers,
        leader: Leader,
        acks: Acks,
        delay: Duration,
        mut backoff: Backoff,
    ) -> Result<ProduceStream, Error> {
        let mut delay = delay;
        loop {
            tokio::time::sleep(std::mem::take(&mut delay)).await;
            let transport = brokers.leader_transport(leader.as_deref()).await;
            let direct_route = || brokers.direct_route_ready(&transport, leader.as_deref());
            let opened = tokio::select! {
                opened = ProduceStream::open_once(&transport, acks, direct_route()) => opened,
                () = direct_route() => continue,
            };
            match opened {
                // The connection was re-established while the stream was opening, and now leads to
                // a different broker. Try again.
                Ok(_) if !brokers.still_reaches(&transport, leader.as_deref()) => {}
                Err(error) if error.is_transient() => {
                    tracing::debug!(%error, "no produce stream yet");
                    delay = backoff.next_delay();
                }
                result => return result,
            }
        }
    }

    async fn open_once(
        transport: &Transport,
        acks: Acks,
        direct_route: impl Future<Output = ()> + Send + 'static,
    ) -> Result<ProduceStream, Error> {
        let (requests, receiver) = mpsc::unbounded_channel();
        let open = v1::ProduceStreamOpen {
            acks: v1::Acks::from(acks).into(),
            ..v1::ProduceStreamOpen::default()
        };
        let open = v1::ProduceStreamRequest {
            message: Some(Request::Open(open)),
        };
        requests.send(open).expect("the receiver is still alive");
        let (mut responses, opened) = transport
            .open_with_timeout(async {
                let receiver = UnboundedReceiverStream::new(receiver);
                let mut responses: Receiving<v1::ProduceStreamResponse> =
                    transport.stream(PRODUCE_STREAM, receiver).await?;
                let opened = responses.message().await?;
                Ok((responses, opened))
            })
            .await?;
        let Some(Response::Opened(opened)) = opened.and_then(|opened| opened.message) else {
            return Err(Error::protocol(
                "a produce stream does not begin with Opened",
            ));
        };
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        let transport = transport.clone();
        let reader = Task::spawn(async move {
            let mut direct_route = pin!(direct_route.fuse());
            loop {
                let event = tokio::select! {
                    event = next_event(&transport, &mut responses) => event,
                    () = &mut direct_route => Event::DirectRouteReady,
                };
                let is_last = matches!(event, Event::Ended(_));
                if sender.send(event).await.is_err() || is_last {
                    return;
                }
            }
        });
        Ok(ProduceStream {
            requests,
            events,
            credit_bytes: opened.credit_bytes,
            outstanding_bytes: 0,
            reconnect_delay: None,
            has_direct_route: false,
            _reader: reader,
        })
    }

    /// Polls for the next event.
    pub(super) fn poll_event(&mut self, context: &mut Context<'_>) -> Poll<Event> {
        let event = self.events.poll_recv(context);
        event.map(|event| event.unwrap_or(Event::Ended(Error::Closed)))
    }

    /// Returns the next event if one is ready.
    pub(super) fn try_next_event(&mut self) -> Option<Event> {
        self.events.try_recv().ok()
    }

    /// Whether a batch of this size may be sent now.
    pub(super) fn has_credit(&self, bytes: usize) -> bool {
        let fits = self.outstanding_bytes.saturating_add(wire_size(bytes)) <= self.credit_bytes;
        self.reconnect_delay.is_none() && (fits || self.outstanding_bytes == 0)
    }

    /// Sends a batch. The caller must have checked `has_credit`.
    pub(super) fn send(&mut self, batch: v1::ProduceStreamBatch) {
        let bytes = batch.batch.len();
        assert!(self.has_credit(bytes));
        self.outstanding_bytes += wire_size(bytes);
        // Ignore the error. If the stream has ended, `Event::Ended` reports that, and the
        // outstanding batches are resent.
        let _ = self.requests.send(v1::ProduceStreamRequest {
            message: Some(Request::Batch(batch)),
        });
    }

    /// Adds back the credit that the broker has returned.
    pub(super) fn return_credit(&mut self, bytes: i64) {
        self.outstanding_bytes = self.outstanding_bytes.saturating_sub(bytes.max(0)).max(0);
    }

    /// Stops sending on this stream. The next stream opens `delay` after the last outstanding batch
    /// is acknowledged.
    pub(super) fn drain(&mut self, delay: Duration) {
        self.reconnect_delay = Some(delay);
    }

    /// Returns the delay before the next stream may open, if this stream is draining and has no
    /// outstanding batches left.
    pub(super) fn reconnect_delay_if_drained(&self) -> Option<Duration> {
        self.reconnect_delay.filter(|_| self.outstanding_bytes == 0)
    }
}

async fn next_event(
    transport: &Transport,
    responses: &mut Receiving<v1::ProduceStreamResponse>,
) -> Event {
    let message = match responses.message().await {
        Ok(Some(response)) => response.message,
        Ok(None) => return Event::Ended(Error::protocol("the broker ended the stream")),
        Err(status) => return Event::Ended(transport.error(status)),
    };
    match message {
        Some(Response::Acks(acks)) => Event::Acks(acks),
        Some(Response::Draining(draining)) => {
            let delay_ms = u64::try_from(draining.reconnect_after_ms).unwrap_or(0);
            Event::Draining(Duration::from_millis(delay_ms))
        }
        Some(Response::Opened(_)) | None => Event::Ended(Error::protocol(
            "the produce stream contains a message that is neither Acks nor Draining",
        )),
    }
}

fn wire_size(bytes: usize) -> i64 {
    i64::try_from(bytes).unwrap_or(i64::MAX)
}

impl From<Acks> for v1::Acks {
    fn from(acks: Acks) -> v1::Acks {
        match acks {
            Acks::None => v1::Acks::None,
            Acks::Leader => v1::Acks::Leader,
            Acks::All => v1::Acks::All,
        }
    }
}
