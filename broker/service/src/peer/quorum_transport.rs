//! Sends quorum messages to other brokers, and forwards commands to the quorum's leader.

use std::collections::HashMap;
use std::error::Error as _;
use std::io;
use std::sync::Arc;

use bytes::Bytes;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::EncodedCommand;
use headwater_core::node::ForwardOutcome;
use headwater_core::quorum::{Message, Position};
use headwater_core::step::Ticket;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::quorum_service_client::QuorumServiceClient;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status};

use crate::metadata::{Outgoing, QuorumLink, StartTransport};
use crate::peer::Peers;
use crate::runtime::limits::{
    QUORUM_IDLE_RECONNECTS_MAX, QUORUM_MESSAGES_WAITING_MAX, QUORUM_PROPOSE_TIMEOUT,
    QUORUM_RECONNECT_BACKOFF, QUORUM_STREAM_LIFETIME,
};
use crate::runtime::log_limit::LogLimit;
use crate::runtime::task::spawn;

/// Returns a callback that spawns the quorum's transport task. `address` is this broker's internal
/// listener, as `host:port`.
pub fn transport_factory(peers: Arc<Peers>, address: String) -> StartTransport {
    Box::new(|link, outgoing| {
        let transport = Transport {
            peers,
            address,
            link,
        };
        spawn(transport.run(outgoing));
    })
}

/// Sends outgoing messages until its channel is closed.
struct Transport {
    peers: Arc<Peers>,
    /// This broker's internal address.
    address: String,
    link: QuorumLink,
}

impl Transport {
    async fn run(self, mut outgoing: mpsc::UnboundedReceiver<Outgoing>) {
        let transport = Arc::new(self);
        let mut queues: HashMap<BrokerId, mpsc::Sender<Message>> = HashMap::new();
        while let Some(item) = outgoing.recv().await {
            match item {
                Outgoing::Message { to, message } => {
                    let queue = queues.entry(to).or_insert_with(|| {
                        let (queue, messages) = mpsc::channel(QUORUM_MESSAGES_WAITING_MAX);
                        spawn(transport.clone().deliver(to, messages));
                        queue
                    });
                    // Drop the message if the peer's queue is full. Raft resends it.
                    drop(queue.try_send(message));
                }
                Outgoing::Command {
                    to,
                    ticket,
                    command,
                } => drop(spawn(transport.clone().propose(to, ticket, command))),
            }
        }
    }

    fn client(&self, to: BrokerId) -> Option<QuorumServiceClient<crate::peer::PeerChannel>> {
        let channel = self.peers.quorum_channel(&self.link.image.load(), to)?;
        Some(QuorumServiceClient::new(channel))
    }

    /// Streams messages to one broker, reopening the stream whenever it ends. A follower only
    /// responds, so it must reconnect without a message to find out that its leader has stopped.
    async fn deliver(self: Arc<Self>, to: BrokerId, mut messages: mpsc::Receiver<Message>) {
        let warnings = LogLimit::default();
        let mut idle_reconnects = 0;
        while !(messages.is_closed() && messages.is_empty()) {
            let mut first = if idle_reconnects < QUORUM_IDLE_RECONNECTS_MAX {
                idle_reconnects += 1;
                messages.try_recv().ok()
            } else {
                messages.recv().await
            };
            let mut has_expired = false;
            if let Some(mut client) = self.client(to) {
                let expiry = Instant::now() + QUORUM_STREAM_LIFETIME;
                let (sender, requests) = mpsc::channel(1);
                let delivery = client.deliver(ReceiverStream::new(requests));
                let send_messages = async {
                    while let Some(message) = match first.take() {
                        None => messages.recv().await,
                        first => first,
                    } {
                        idle_reconnects = 0;
                        let request = v1::DeliverRequest {
                            broker_id: self.link.own_id.0 as i32,
                            address: self.address.clone(),
                            message: message.encode().into(),
                            recipient_id: to.0 as i32,
                        };
                        if sender.send(request).await.is_err() {
                            // Give the call time to return its error, which may be a refused connection.
                            return tokio::time::sleep(QUORUM_RECONNECT_BACKOFF).await;
                        }
                        if expiry <= Instant::now() {
                            has_expired = true;
                            // End the stream, and wait for the `deliver` call to return. It returns
                            // once the peer has read all messages, so the messages of the next
                            // stream cannot arrive before those of this stream.
                            drop(sender);
                            return std::future::pending().await;
                        }
                    }
                };
                tokio::select! {
                    ended = delivery => if let Err(error) = ended {
                        if io_error_kind(&error) == Some(io::ErrorKind::ConnectionRefused) {
                            // A process that has ended has also closed its own stream.
                            if !self.peers.inbound.is_open(to) {
                                self.link.report_refused(to);
                            }
                        } else if error.code() == Code::Unauthenticated && warnings.is_due() {
                            let response = error.message();
                            tracing::warn!(%to, response, "a broker rejects this one's calls");
                        }
                        tracing::debug!(%to, %error, "cannot reach a broker of the quorum");
                    },
                    () = send_messages => {}
                }
            }
            if !has_expired {
                tokio::time::sleep(QUORUM_RECONNECT_BACKOFF).await;
            }
        }
    }

    /// Forwards a command to the quorum's leader.
    async fn propose(self: Arc<Self>, to: BrokerId, ticket: Ticket, command: EncodedCommand) {
        let forwarded = match self.client(to) {
            None => ForwardOutcome::NotAppended,
            Some(mut client) => {
                let command = Bytes::from(command);
                let request = v1::ProposeRequest { command };
                let call = client.propose(request);
                match tokio::time::timeout(QUORUM_PROPOSE_TIMEOUT, call).await {
                    Ok(Ok(response)) => match response.into_inner().position {
                        Some(at) => ForwardOutcome::Appended(Position {
                            term: at.term as u64,
                            index: at.index as u64,
                        }),
                        None => ForwardOutcome::NotAppended,
                    },
                    Ok(Err(status)) if was_never_sent(&status) => ForwardOutcome::NotAppended,
                    Ok(Err(_)) | Err(_) => ForwardOutcome::Unknown,
                }
            }
        };
        if matches!(forwarded, ForwardOutcome::NotAppended) {
            // Back off, because the next leader is not known immediately.
            tokio::time::sleep(QUORUM_RECONNECT_BACKOFF).await;
        }
        self.link.complete(ticket, forwarded);
    }
}

/// Whether the call failed to connect, so that the peer cannot have received it.
fn was_never_sent(status: &Status) -> bool {
    use io::ErrorKind::{ConnectionRefused, HostUnreachable, NetworkUnreachable};
    matches!(
        io_error_kind(status),
        Some(ConnectionRefused | HostUnreachable | NetworkUnreachable)
    )
}

fn io_error_kind(status: &Status) -> Option<io::ErrorKind> {
    std::iter::successors(status.source(), |error| (*error).source())
        .find_map(|error| error.downcast_ref().map(io::Error::kind))
}
