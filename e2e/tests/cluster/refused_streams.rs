//! The quorum replaces a leader that serves its open HTTP/2 streams, but accepts no new one.

use std::io;

use headwater_e2e::{Broker, BrokerOptions, Proxy, free_port, headwater, start_cluster};
use headwater_wait::observe;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::sync::watch;

use crate::fixture::{WAIT, wait_until_live};
use crate::quorum::{await_voters, set};

const FRAME_HEADER_BYTES: usize = 9;
/// A GOAWAY frame without an error. It names the highest possible id as the last accepted stream,
/// so all open streams keep working.
const GOAWAY: [u8; 17] = [
    0, 0, 8, 7, 0, 0, 0, 0, 0, 0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0,
];

/// Forwards a connection like an HTTP/2 proxy. Once `is_draining` is set, the proxy sends GOAWAY on
/// open connections, and closes new connections.
async fn forward(
    mut client: TcpStream,
    target: String,
    is_draining: watch::Receiver<bool>,
) -> io::Result<()> {
    if *is_draining.borrow() {
        return Ok(());
    }
    let mut server = TcpStream::connect(target).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (mut from_client, to_client) = client.split();
    let (from_server, mut to_server) = server.split();
    tokio::select! {
        copied = tokio::io::copy(&mut from_client, &mut to_server) => copied.map(drop),
        copied = copy_frames(from_server, to_client, is_draining) => copied,
    }
}

async fn copy_frames(
    mut from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    mut is_draining: watch::Receiver<bool>,
) -> io::Result<()> {
    loop {
        let mut frame = vec![0; FRAME_HEADER_BYTES];
        tokio::select! {
            Ok(()) = is_draining.changed() => {
                to.write_all(&GOAWAY).await?;
                continue;
            }
            peeked = from.peek(&mut frame) => peeked?,
        };
        from.read_exact(&mut frame).await?;
        let length = u32::from_be_bytes([0, frame[0], frame[1], frame[2]]);
        frame.resize(FRAME_HEADER_BYTES + length as usize, 0);
        from.read_exact(&mut frame[FRAME_HEADER_BYTES..]).await?;
        to.write_all(&frame).await?;
    }
}

/// Restarts a broker so that its peers reach it through a proxy. Sending `true` on the returned
/// channel makes the proxy refuse new streams and connections.
fn restart_behind_proxy(broker: &mut Broker) -> (Proxy, watch::Sender<bool>) {
    let target = broker.setting("listen.internal").to_owned();
    let address = target.replace("127.0.0.1", "127.0.0.2");
    let (drain, is_draining) = watch::channel(false);
    let proxy = Proxy::start_with(address, move |client| {
        forward(client, target.clone(), is_draining.clone())
    });
    // A broker advertises the same host to its peers as to clients. So change the client address,
    // to make the peers connect to the proxy's host.
    let advertised = format!("127.0.0.2:{}", free_port());
    set(broker.options_mut(), "listen.advertised", &advertised);
    assert!(broker.stop().success());
    broker.restart();
    (proxy, drain)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_quorum_leader_that_accepts_no_new_streams_is_replaced() {
    let (mut brokers, _secret) = start_cluster(vec![BrokerOptions::default(); 3]);
    await_voters(&brokers[0], &[1, 2, 3]).await;
    let proxies: Vec<_> = brokers.iter_mut().map(restart_behind_proxy).collect();
    wait_until_live(&brokers[0], 3);
    let leads = |broker: &Broker| broker.metric("headwater_quorum_leader") == 1.0;
    let leader = WAIT.until_blocking("the quorum has a leader", || brokers.iter().position(leads));

    let (_, drain) = &proxies[leader];
    drain.send_replace(true);
    let _running = brokers.remove(leader);
    WAIT.until_blocking("another broker leads the quorum", || {
        brokers.iter().any(leads)
    });
    for (number, broker) in brokers.iter().enumerate() {
        let topic = format!("t{number}");
        let create = [
            "topic",
            "create",
            &topic,
            "--replication-factor",
            "1",
            "--if-not-exists",
        ];
        WAIT.until_blocking("a change succeeds", || {
            observe(headwater(&broker.endpoint(), &create), |it| {
                it.status.success()
            })
        });
    }
}
