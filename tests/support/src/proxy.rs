//! A TCP proxy that injects network faults.

#[cfg(test)]
mod tests;

use std::io;
use std::net::{self, Ipv4Addr, SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;

const BUFFER_BYTES: usize = 64 << 10;

/// A TCP proxy. Dropping it closes its connections and its listener.
///
/// One thread serves all connections and executes the commands, and each method waits for that
/// thread. A fault therefore applies to every byte that is sent after the method has returned.
pub struct Proxy {
    address: SocketAddr,
    forwarded_bytes: Arc<AtomicU64>,
    requests: mpsc::UnboundedSender<Request>,
    thread: Option<JoinHandle<()>>,
}

enum Command {
    DisconnectAll,
    Stall,
    Resume,
    Exit,
}

struct Request {
    command: Command,
    executed: std::sync::mpsc::Sender<()>,
}

impl Proxy {
    /// Forwards from a free port of 127.0.0.1 to `target`.
    pub fn start(target: impl ToSocketAddrs) -> Proxy {
        Proxy::start_on((Ipv4Addr::LOCALHOST, 0), target)
    }

    /// Forwards from `address` to `target`, which need not be listening yet.
    pub fn start_on(address: impl ToSocketAddrs, target: impl ToSocketAddrs) -> Proxy {
        let mut targets = target.to_socket_addrs().expect("the target is an address");
        let target = targets.next().expect("the target is an address");
        let forwarded_bytes = Arc::<AtomicU64>::default();
        let counter = Arc::clone(&forwarded_bytes);
        let mut proxy = Proxy::start_with(address, move |client| {
            forward(client, target, Arc::clone(&counter))
        });
        proxy.forwarded_bytes = forwarded_bytes;
        proxy
    }

    /// Passes each connection to `handler`, for a test that inspects, delays or routes the bytes.
    /// The handler must not spawn tasks, because faults would not apply to them.
    pub fn start_with<F: Future<Output = io::Result<()>>>(
        address: impl ToSocketAddrs,
        handler: impl FnMut(TcpStream) -> F + Send + 'static,
    ) -> Proxy {
        let listener = net::TcpListener::bind(address).expect("the address is free");
        listener.set_nonblocking(true).expect("it is a socket");
        let address = listener.local_addr().expect("it is bound");
        let (requests, received) = mpsc::unbounded_channel();
        let thread = std::thread::spawn(move || serve(listener, handler, received));
        Proxy {
            address,
            forwarded_bytes: Arc::default(),
            requests,
            thread: Some(thread),
        }
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the bytes forwarded in both directions. Those of a [`Proxy::start_with`] handler are
    /// not counted.
    pub fn forwarded_bytes(&self) -> u64 {
        self.forwarded_bytes.load(Ordering::Relaxed)
    }

    /// Closes all connections. A client can reconnect at once, unless the proxy is stalled.
    pub fn disconnect_all(&self) {
        self.execute(Command::DisconnectAll);
    }

    /// Stops forwarding, like a network partition. Current and new connections stay open.
    pub fn stall(&self) {
        self.execute(Command::Stall);
    }

    /// Ends a stall, if there is one. The stalled connections are closed, and their bytes are lost.
    pub fn resume(&self) {
        self.execute(Command::Resume);
    }

    fn execute(&self, command: Command) {
        assert!(
            self.try_execute(command),
            "the proxy's handler has panicked"
        );
    }

    fn try_execute(&self, command: Command) -> bool {
        let (executed, confirmation) = std::sync::mpsc::channel();
        let request = Request { command, executed };
        self.requests.send(request).is_ok() && confirmation.recv().is_ok()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        let was_serving = self.try_execute(Command::Exit);
        drop(self.thread.take().map(JoinHandle::join));
        if !std::thread::panicking() {
            assert!(was_serving, "the proxy's handler has panicked");
        }
    }
}

#[tokio::main(flavor = "current_thread")]
async fn serve<F: Future<Output = io::Result<()>>>(
    backlog: net::TcpListener,
    mut handler: impl FnMut(TcpStream) -> F,
    mut requests: mpsc::UnboundedReceiver<Request>,
) {
    let listener = backlog.try_clone().and_then(TcpListener::from_std);
    let listener = listener.expect("the listener can be shared");
    let mut connections = FuturesUnordered::new();
    let mut is_stalled = false;
    let mut is_exiting = false;
    while !is_exiting {
        tokio::select! {
            accepted = listener.accept() => {
                // Ignore an error of `accept`. It concerns only one connection, such as one that
                // its client has reset.
                connections.extend(accepted.map(|(client, _)| handler(client)));
            }
            Some(_) = connections.next(), if !is_stalled => {}
            Some(Request { command, executed }) = requests.recv() => {
                let mut disconnect_all = || {
                    connections.clear();
                    // Also close the connections that wait to be accepted. To their clients, they
                    // are already open.
                    while backlog.accept().is_ok() {}
                };
                match command {
                    Command::DisconnectAll => disconnect_all(),
                    Command::Stall => is_stalled = true,
                    Command::Resume if is_stalled => {
                        disconnect_all();
                        is_stalled = false;
                    }
                    Command::Resume => {}
                    Command::Exit => is_exiting = true,
                }
                executed.send(()).expect("the caller waits");
            }
        }
    }
}

async fn forward(
    mut client: TcpStream,
    target: SocketAddr,
    forwarded_bytes: Arc<AtomicU64>,
) -> io::Result<()> {
    let mut server = TcpStream::connect(target).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (from_client, to_client) = client.split();
    let (from_server, to_server) = server.split();
    tokio::try_join!(
        copy(from_client, to_server, &forwarded_bytes),
        copy(from_server, to_client, &forwarded_bytes)
    )?;
    Ok(())
}

async fn copy(
    mut from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    forwarded_bytes: &AtomicU64,
) -> io::Result<()> {
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let count = from.read(&mut buffer).await?;
        if count == 0 {
            return to.shutdown().await;
        }
        forwarded_bytes.fetch_add(count as u64, Ordering::Relaxed);
        to.write_all(&buffer[..count]).await?;
    }
}
