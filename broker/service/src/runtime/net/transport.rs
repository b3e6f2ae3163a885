//! A connection's byte stream. Its first byte decides between TLS and plain text, and the handshake
//! runs in the task that reads or writes, so that it cannot delay the listener.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use headwater_tls::{ClientAuthorities, Stream, certificate_rejection};
use prometheus_client::metrics::counter::Counter;
use tokio::io::{AsyncReadExt as _, Join, join};
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

use super::ConnectionStatus;
use super::socket::SocketReader;
use super::socket_writer::SocketWriter;
use crate::runtime::limits::{ADMISSION_BYTES_MAX, ADMISSION_TIMEOUT};

/// The content type of a TLS handshake record. No HTTP request and no Kafka request of an allowed
/// size starts with it.
const HANDSHAKE_BYTE: u8 = 0x16;

type CurrentAcceptor = (TlsAcceptor, Option<Arc<ClientAuthorities>>);

/// Receives the address of a client whose certificate was rejected, and the cause.
pub type RejectionHandler = Arc<dyn Fn(SocketAddr, String) + Send + Sync>;

/// TLS as a listener offers it.
#[derive(Clone)]
pub struct TlsOffer {
    /// Returns a TLS acceptor with the current certificates, and the CAs that it trusts for client
    /// certificates.
    pub(crate) acceptor: Arc<dyn Fn() -> CurrentAcceptor + Send + Sync>,
    pub(crate) on_rejection: RejectionHandler,
    pub(crate) allows_plain_text: bool,
    /// Time after which a silent client counts as a plain-text client that waits for the server.
    pub(crate) silence_max: Option<Duration>,
    pub(crate) failed_handshakes: Counter,
}

pub(super) enum Transport {
    Negotiating(BoxFuture<'static, io::Result<Transport>>),
    Plain(Join<SocketReader, SocketWriter>),
    Encrypted(Box<dyn Stream>),
    Failed,
}

impl Transport {
    pub(super) fn new(
        reader: SocketReader,
        writer: SocketWriter,
        offer: Option<TlsOffer>,
        status: Arc<ConnectionStatus>,
    ) -> Transport {
        match offer {
            Some(offer) => Transport::Negotiating(negotiate(reader, writer, offer, status).boxed()),
            None => Transport::Plain(join(reader, writer)),
        }
    }

    /// Completes the negotiation, and returns the stream.
    pub(super) fn poll_stream(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<&mut dyn Stream>> {
        if let Transport::Negotiating(negotiation) = self {
            let negotiated = ready!(negotiation.poll_unpin(context));
            *self = Transport::Failed;
            *self = negotiated?;
        }
        Poll::Ready(match self {
            Transport::Plain(stream) => Ok(stream),
            Transport::Encrypted(stream) => Ok(stream.as_mut()),
            Transport::Negotiating(_) | Transport::Failed => {
                Err(io::ErrorKind::NotConnected.into())
            }
        })
    }
}

async fn negotiate(
    mut reader: SocketReader,
    writer: SocketWriter,
    offer: TlsOffer,
    status: Arc<ConnectionStatus>,
) -> io::Result<Transport> {
    let mut first = [0];
    let peek = reader.half.peek(&mut first);
    match offer.silence_max {
        Some(limit) => timeout(limit, peek).await.unwrap_or(Ok(0))?,
        None => peek.await?,
    };
    if first != [HANDSHAKE_BYTE] && offer.allows_plain_text {
        return Ok(Transport::Plain(join(reader, writer)));
    }
    let client = writer.half.peer_addr()?;
    // Without a limit, rustls would buffer up to 64 KiB of a handshake message.
    let tcp = join(reader.take(ADMISSION_BYTES_MAX as u64), writer);
    let (acceptor, authorities) = (offer.acceptor)();
    let handshake = timeout(ADMISSION_TIMEOUT, acceptor.accept(tcp)).await;
    let handshake = handshake.unwrap_or_else(|elapsed| Err(elapsed.into()));
    let mut stream = handshake.inspect_err(|error| {
        offer.failed_handshakes.inc();
        if let Some(cause) = certificate_rejection(error) {
            (offer.on_rejection)(client, cause);
        }
        tracing::debug!(%client, %error, "a TLS handshake failed");
    })?;
    stream.get_mut().0.reader_mut().set_limit(u64::MAX);
    let chain = stream.get_ref().1.peer_certificates();
    status.set_encrypted(
        authorities
            .zip(chain)
            .and_then(|(it, chain)| it.identify(chain)),
    );
    Ok(Transport::Encrypted(Box::new(stream)))
}
