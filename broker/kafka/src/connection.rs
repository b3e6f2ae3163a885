//! Serves one client connection: reads requests and writes their responses in the same order.
//!
//! Produce requests are pipelined: batches are appended on arrival and acknowledged later, so a
//! producer never waits for a sync before it sends the next one. All other requests are served one
//! at a time, as in Kafka.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Buf as _, Bytes, BytesMut};
use bytes_utils::SegmentedBuf;
use headwater_auth::AuthError;
use headwater_broker_service::config::Settings;
use headwater_broker_service::facade::Broker;
use headwater_broker_service::peer::contact::QuorumConnectivity;
use headwater_broker_service::runtime::auth::ClientInfo;
use headwater_broker_service::runtime::limits::{
    KAFKA_IDLE_MAX, KAFKA_ISOLATED_IDLE_MAX, KAFKA_RESPONSES_WAITING_MAX, KAFKA_UNRESERVED_BYTES,
    REQUEST_BYTES_MAX, REQUEST_STALL_MAX, REVOCATION_GRACE,
};
use headwater_broker_service::runtime::memory::Reservation;
use headwater_broker_service::runtime::net::{Connection, KAFKA_LISTENER};
use headwater_core::security::{LoginError, QuotaKind};
use headwater_kafka::messages::ProduceRequest;
use headwater_kafka::{
    ApiKey, CodecError, FrameError, HEAD_BYTES, Request, RequestError, RequestHeader, frame_bytes,
};
use tokio::io::{
    AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWriteExt as _, BufReader, ReadHalf,
    WriteHalf,
};
use tokio::sync::{Notify, mpsc};
use tokio::time::{sleep, timeout};

use super::address::Address;
use super::drain::Drain;
use super::login::{Head, log_in};
use super::reply::{HeldResponse, PendingReply, Reply};
use super::sasl::Sasl;
use super::software::Software;
use super::{Caller, produce, request};

/// Its small buffer lets [`wait_for_close`] read ahead. Larger reads bypass it.
type Reader = BufReader<ReadHalf<Connection>>;

/// An error that makes the broker close a connection.
#[derive(Debug, thiserror::Error)]
pub(super) enum ConnectionError {
    #[error(transparent)]
    Connection(#[from] io::Error),
    #[error(transparent)]
    Frame(#[from] FrameError),
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error("cannot encode a response: {0}")]
    Encode(#[from] CodecError),
    #[error("the rest of a request did not arrive within {} s", .0.as_secs())]
    RequestTimeout(Duration),
    #[error("the client did not read a response within {} s", .0.as_secs())]
    ResponseTimeout(Duration),
    #[error("the client sent another request during a SASL exchange")]
    Sasl,
    #[error("{}", AuthError::TooLarge { bytes: *.0 })]
    LoginTooLarge(usize),
    #[error("{0}")]
    MappedAddress(String),
    /// The audit log has the cause.
    #[error("the login failed")]
    Rejected,
}

/// An undecoded request, with its memory reservation if it is large.
struct Frame {
    bytes: Bytes,
    memory: Option<Reservation>,
}

/// The buffer of a request with many batches, together with its memory reservation. Each batch is a
/// slice that keeps the whole buffer alive, so the reservation is released only when the last batch
/// is dropped.
struct LargeFrame {
    frame: BytesMut,
    _memory: Reservation,
}

impl AsRef<[u8]> for LargeFrame {
    fn as_ref(&self) -> &[u8] {
        &self.frame
    }
}

/// Serves one client until it disconnects or violates the protocol.
pub(super) async fn serve(
    broker: Arc<Broker>,
    settings: Arc<Settings>,
    drain: Arc<Drain>,
    connection: Connection,
) {
    let client = connection.peer_address;
    match serve_client(broker, settings, drain, connection).await {
        Ok(()) | Err(ConnectionError::Connection(_) | ConnectionError::Rejected) => {}
        Err(error) => tracing::warn!(%client, %error, "closed a Kafka client's connection"),
    }
}

async fn serve_client(
    broker: Arc<Broker>,
    settings: Arc<Settings>,
    drain: Arc<Drain>,
    mut connection: Connection,
) -> Result<(), ConnectionError> {
    let (local_address, client) = (connection.local_address, connection.peer_address);
    let mut sasl = Sasl::new(ClientInfo {
        address: Some(client),
        protocol: "kafka",
        status: connection.status.clone(),
    });
    let mut software = Software::Unnamed;
    let head = tokio::select! {
        head = timeout(KAFKA_IDLE_MAX, log_in(&broker, &mut connection, &mut sasl, &mut software)) => head.map_err(io::Error::from)??,
        () = drain.wait(&broker) => return Ok(()),
    };
    let principal = sasl.principal().expect("the login has succeeded").clone();
    let close_handle = connection.close_handle.clone();
    let listen = &settings.listen;
    // Clients of the mapped and the external listener know only that listener's address.
    let only_address = match (&listen.kafka_mapped, &listen.external) {
        (Some(mapped), _) if connection.is_mapped => {
            let address = mapped.advertised.read().await;
            Address::parse(&address.map_err(ConnectionError::MappedAddress)?)
        }
        (_, Some(external)) if principal.is_external() => Address::parse(&external.advertised),
        _ => None,
    };
    let image = broker.image();
    let registration = image.broker(broker.id());
    let registered =
        registration.and_then(|registration| registration.addresses.get(KAFKA_LISTENER));
    let is_proxy = only_address.is_some()
        || Address::is_proxy(listen, local_address, registered.map(String::as_str));
    drop(image);
    let caller = Caller {
        advertised_address: only_address
            .unwrap_or_else(|| Address::for_client(listen, local_address)),
        is_proxy,
        principal: principal.with_direct(!is_proxy),
        client_address: Some(client),
        close_handle: close_handle.clone(),
        pipelines: Arc::default(),
        redirects: Default::default(),
        last_heartbeat: Default::default(),
        last_added: Default::default(),
        watched_transaction: Default::default(),
        software,
        drain,
        fetch_session: Default::default(),
        share_session: Default::default(),
        filler_runs: Default::default(),
        records_fetched: Notify::new(),
        broker,
        settings,
    };
    let (read, write) = tokio::io::split(connection);
    let read = BufReader::with_capacity(HEAD_BYTES, read);
    let (responses, pending_responses) = mpsc::channel(KAFKA_RESPONSES_WAITING_MAX);
    let exchange = async {
        tokio::try_join!(
            receive(&caller, sasl, head, read, responses),
            send(&caller, write, pending_responses)
        )
    };
    let revoked = async {
        caller.broker.wait_for_revocation(&caller.principal).await;
        sleep(REVOCATION_GRACE).await;
    };
    tokio::select! {
        ended = exchange => ended.map(drop),
        () = close_handle.wait() => Ok(()),
        () = idle_while_isolated(&caller) => Ok(()),
        () = revoked => Ok(()),
    }
}

/// Resolves when this broker is isolated from the quorum and the client has fetched no records for
/// a while. The connection is then closed so that the client tries another broker: Kafka's protocol
/// cannot mark metadata as stale, but clients refresh theirs after a disconnect.
///
/// A client that still receives records stays connected, because this broker may be the only one
/// left.
async fn idle_while_isolated(caller: &Caller) {
    let mut contact = caller.broker.watch_quorum_contact();
    loop {
        drop(
            contact
                .wait_for(|it| *it == QuorumConnectivity::Isolated)
                .await,
        );
        let fetched = timeout(KAFKA_ISOLATED_IDLE_MAX, caller.records_fetched.notified()).await;
        if fetched.is_err() && *contact.borrow() == QuorumConnectivity::Isolated {
            return;
        }
    }
}

/// Reads requests until the client disconnects or the broker starts shutting down.
async fn receive(
    caller: &Caller,
    mut sasl: Sasl,
    mut first_head: Option<Head>,
    mut read: Reader,
    responses: mpsc::Sender<(RequestHeader, PendingReply)>,
) -> Result<(), ConnectionError> {
    let mut drained = std::pin::pin!(caller.wait_until_drained());
    loop {
        let frame = tokio::select! {
            frame = next_frame(caller, first_head.take(), &mut read) => frame?,
            () = &mut drained => None,
            () = caller.wait_for_stalled_offsets() => None,
        };
        let Some(Arrival {
            frame: Frame { bytes, memory },
            delay,
            is_expired,
        }) = frame
        else {
            return Ok(());
        };
        let frame_bytes = bytes.len();
        let (mut header, request) = Request::read(bytes)?;
        let (broker, principal) = (&caller.broker, &caller.principal);
        // The response to a second login queues behind those of pending produce requests.
        if let Some(reply) = sasl.handle(broker, &request).await {
            let pending = Box::pin(std::future::ready(Reply::Respond(Box::new(
                reply.response.into(),
            ))));
            if responses.send((header, pending)).await.is_err() || reply.is_failure {
                return Ok(());
            }
            continue;
        }
        if sasl.is_in_progress() {
            return Err(ConnectionError::Sasl);
        }
        // As in Kafka, an expired session lasts until a request other than a login arrives.
        let is_revoked = !matches!(
            broker.check_session(principal),
            Ok(()) | Err(LoginError::Expired)
        );
        if is_expired || is_revoked {
            return Ok(());
        }
        broker.observe_caller(principal, header.client_id.as_deref().unwrap_or_default());
        caller.observe_member(&request);
        caller.watch_offsets(&request);
        let pending: PendingReply = match request {
            Request::Produce(mut request) => {
                if frame_bytes > KAFKA_UNRESERVED_BYTES {
                    copy_strings(&mut header, &mut request);
                }
                let memory = match memory {
                    Some(memory) => memory,
                    None => {
                        caller
                            .broker
                            .memory()
                            .ingest
                            .take(caller.principal.tenant(), frame_bytes)
                            .await
                    }
                };
                let pending = produce::append(caller, header.version, request, memory).await;
                Box::pin(async move { pending.await.with_throttle_time(delay) })
            }
            request => {
                // Responses other than produce responses may be queued without a memory
                // reservation. Wait until the response queue is empty, so that they cannot pile up
                // for a client that does not read them.
                let response = async {
                    drop(responses.reserve_many(KAFKA_RESPONSES_WAITING_MAX).await);
                    request::dispatch(caller, &header, request).await
                };
                let response = tokio::select! {
                    response = response => response,
                    () = wait_for_close(&mut read) => return Ok(()),
                };
                let Some(response) = response else {
                    return Ok(());
                };
                let delay = match header.api {
                    ApiKey::Fetch | ApiKey::ShareFetch => {
                        delay.max(broker.charge(principal, QuotaKind::ConsumeBytes, 0))
                    }
                    _ => delay,
                };
                let reply = Reply::Respond(Box::new(response));
                Box::pin(std::future::ready(reply.with_throttle_time(delay)))
            }
        };
        if responses.send((header, pending)).await.is_err() {
            return Ok(());
        }
    }
}

/// Replaces the strings that are needed until the response is sent with copies. The originals are
/// slices of the request's buffer, and would keep all of it alive.
fn copy_strings(header: &mut RequestHeader, request: &mut ProduceRequest) {
    let names = request.topic_data.iter_mut().map(|topic| &mut topic.name);
    for text in names.chain(&mut header.client_id) {
        *text = text.to_string().into();
    }
}

/// A request that is within its quotas.
struct Arrival {
    frame: Frame,
    /// The time for which the client should pause afterwards.
    delay: Duration,
    /// Whether the session had expired before the request waited for the quotas. If the wait counted,
    /// a debt that outlasts sessions would drop every retry.
    is_expired: bool,
}

/// Reads the next request and waits for the quotas. Returns `None` if the client has disconnected or
/// has been idle too long.
async fn next_frame(
    caller: &Caller,
    known_head: Option<Head>,
    read: &mut Reader,
) -> Result<Option<Arrival>, ConnectionError> {
    let mut head = known_head.unwrap_or_default();
    if known_head.is_none() {
        match timeout(KAFKA_IDLE_MAX, read.read_exact(&mut head)).await {
            Err(_) => return Ok(None),
            Ok(Err(error)) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
            Ok(done) => done?,
        };
    }
    let bytes = frame_bytes(head, caller.settings.memory.kafka_produce_bytes_max())?;
    let is_expired = caller.broker.check_session(&caller.principal).is_err();
    let api = i16::from_be_bytes([head[4], head[5]]);
    let throttled = async {
        let throttle = |kind, amount| caller.broker.throttle(&caller.principal, kind, amount);
        let delay = throttle(QuotaKind::Requests, 1).await;
        delay.max(match api {
            _ if is_expired => Duration::ZERO,
            _ if api == ApiKey::Produce as i16 => throttle(QuotaKind::ProduceBytes, bytes).await,
            _ if api == ApiKey::Fetch as i16 => throttle(QuotaKind::ConsumeBytes, 0).await,
            _ => Duration::ZERO,
        })
    };
    let (frame, delay) = if api == ApiKey::Produce as i16 || bytes > KAFKA_UNRESERVED_BYTES {
        let delay = throttled.await;
        (read_frame(caller, head, bytes, read).await?, delay)
    } else {
        // Read first, so that a client that gives up stops counting as a connection.
        let frame = read_frame(caller, head, bytes, read).await?;
        tokio::select! {
            biased;
            delay = throttled => (frame, delay),
            () = wait_for_close(read) => return Ok(None),
        }
    };
    Ok(Some(Arrival {
        frame,
        delay,
        is_expired,
    }))
}

async fn read_frame(
    caller: &Caller,
    head: Head,
    bytes: usize,
    read: &mut Reader,
) -> Result<Frame, ConnectionError> {
    let mut frame = BytesMut::with_capacity(bytes.min(KAFKA_UNRESERVED_BYTES));
    frame.extend_from_slice(&head[size_of::<i32>()..]);
    fill(
        &mut *read,
        &mut frame,
        bytes.min(KAFKA_UNRESERVED_BYTES),
        REQUEST_STALL_MAX,
    )
    .await?;
    let memory = if bytes > KAFKA_UNRESERVED_BYTES {
        let mut memory = caller
            .broker
            .memory()
            .ingest
            .take(caller.principal.tenant(), bytes)
            .await;
        frame.reserve(bytes - frame.len());
        fill(read, &mut frame, bytes, REQUEST_STALL_MAX).await?;
        if bytes > REQUEST_BYTES_MAX {
            let permits = memory.split(memory.amount());
            return Ok(Frame {
                bytes: Bytes::from_owner(LargeFrame {
                    frame,
                    _memory: permits,
                }),
                memory: Some(memory),
            });
        }
        Some(memory)
    } else {
        None
    };
    Ok(Frame {
        bytes: frame.freeze(),
        memory,
    })
}

/// Reads until `frame` holds `bytes` bytes. The time limit covers all of them, so that a slow
/// sender cannot hold memory indefinitely.
async fn fill(
    read: impl AsyncRead + Unpin,
    frame: &mut BytesMut,
    bytes: usize,
    time_limit: Duration,
) -> Result<(), ConnectionError> {
    let mut rest = read.take((bytes - frame.len()) as u64);
    let filled = async {
        while frame.len() < bytes {
            if rest.read_buf(frame).await? == 0 {
                return Err(io::Error::from(io::ErrorKind::UnexpectedEof));
            }
        }
        Ok(())
    };
    let filled = timeout(time_limit, filled).await;
    Ok(filled.map_err(|_| ConnectionError::RequestTimeout(time_limit))??)
}

/// Resolves when the client closes the connection. That cannot be detected while unread data is
/// pending.
async fn wait_for_close(read: &mut Reader) {
    if let Ok([_, ..]) = read.fill_buf().await {
        std::future::pending().await
    }
}

/// Sends responses in request order.
async fn send(
    caller: &Caller,
    mut write: WriteHalf<Connection>,
    mut pending_responses: mpsc::Receiver<(RequestHeader, PendingReply)>,
) -> Result<(), ConnectionError> {
    while let Some((header, pending)) = pending_responses.recv().await {
        match pending.await {
            Reply::Respond(response) => {
                let HeldResponse {
                    response,
                    mut memory,
                } = *response;
                let mut parts: SegmentedBuf<Bytes> = response.write(&header)?.into_iter().collect();
                if !matches!(header.api, ApiKey::Fetch | ApiKey::ShareFetch) {
                    let bytes = parts.remaining().saturating_sub(KAFKA_UNRESERVED_BYTES);
                    memory.release();
                    if bytes > 0 {
                        memory = caller
                            .broker
                            .memory()
                            .responses
                            .charge_list(caller.principal.tenant(), bytes);
                        memory.await_reader(&caller.close_handle);
                    }
                }
                let written = async {
                    write.write_all_buf(&mut parts).await?;
                    write.flush().await
                };
                timeout(KAFKA_IDLE_MAX, written)
                    .await
                    .map_err(|_| ConnectionError::ResponseTimeout(KAFKA_IDLE_MAX))??;
                drop(memory);
            }
            Reply::NoResponse => {}
            Reply::Close => return Err(io::Error::from(io::ErrorKind::Other).into()),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_request_that_trickles_in_times_out() {
        let (mut client, server) = tokio::io::duplex(64);
        tokio::spawn(async move {
            while client.write_u8(0).await.is_ok() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        });
        let filled = fill(
            server,
            &mut BytesMut::new(),
            1_000,
            Duration::from_millis(200),
        )
        .await;
        assert!(
            matches!(filled, Err(ConnectionError::RequestTimeout(_))),
            "{filled:?}"
        );
    }
}
