//! A proxy in front of a broker, which injects one fault into Kafka's protocol.

use std::io;
use std::net::Ipv4Addr;

use headwater_e2e::Proxy;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::watch;

/// API keys, which follow a request's length prefix.
const PRODUCE: &[u8] = &[0, 0];
const OFFSET_FETCH: &[u8] = &[0, 9];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// Closes the connection after the broker has responded to the first `Produce` request.
    DropProduceResponse,
    /// Delays the first `OffsetFetch` request until [`KafkaProxy::disarm`].
    HoldOffsetFetch,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Armed(Fault),
    Triggered,
    Disarmed,
}

/// Stops when dropped.
pub(crate) struct KafkaProxy {
    state: watch::Sender<State>,
    _proxy: Proxy,
}

impl KafkaProxy {
    pub(crate) fn start(port: u16, broker_port: u16, fault: Fault) -> KafkaProxy {
        let state = watch::Sender::new(State::Armed(fault));
        let shared = state.clone();
        let handler = move |client| forward(client, broker_port, shared.clone());
        KafkaProxy {
            state,
            _proxy: Proxy::start_with((Ipv4Addr::LOCALHOST, port), handler),
        }
    }

    pub(crate) fn is_triggered(&self) -> bool {
        *self.state.borrow() == State::Triggered
    }

    pub(crate) fn disarm(&self) {
        self.state.send_replace(State::Disarmed);
    }
}

/// Forwards one request at a time, until either side closes the connection.
async fn forward(
    mut client: TcpStream,
    broker_port: u16,
    state: watch::Sender<State>,
) -> io::Result<()> {
    let mut broker = TcpStream::connect((Ipv4Addr::LOCALHOST, broker_port)).await?;
    let trigger = |fault| {
        state.send_if_modified(|state| {
            let is_armed = *state == State::Armed(fault);
            if is_armed {
                *state = State::Triggered;
            }
            is_armed
        })
    };
    loop {
        let request = read_frame(&mut client).await?;
        if request[4..].starts_with(OFFSET_FETCH) && trigger(Fault::HoldOffsetFetch) {
            let mut changes = state.subscribe();
            changes.wait_for(|it| *it == State::Disarmed).await.unwrap();
        }
        broker.write_all(&request).await?;
        let response = read_frame(&mut broker).await?;
        if request[4..].starts_with(PRODUCE) && trigger(Fault::DropProduceResponse) {
            return Ok(());
        }
        client.write_all(&response).await?;
    }
}

/// A request or a response, with its length prefix.
async fn read_frame(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let length = stream.read_u32().await?;
    let mut frame = length.to_be_bytes().to_vec();
    stream.take(length.into()).read_to_end(&mut frame).await?;
    Ok(frame)
}
