//! A TCP relay that can cut the network.

use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// Relays from a port of 127.0.0.2 to `target`. While `is_open` is false, connections stay open but
/// no bytes are forwarded. Once its sender is dropped, connections are closed and refused.
pub async fn relay(port: u16, target: String, is_open: watch::Receiver<bool>) {
    let listener = TcpListener::bind(("127.0.0.2", port)).await.unwrap();
    let mut sender = is_open.clone();
    let accept = async move {
        while let Ok((mut inbound, _)) = listener.accept().await {
            let (target, mut is_open) = (target.clone(), is_open.clone());
            tokio::spawn(async move {
                let mut outbound = TcpStream::connect(target).await.ok()?;
                inbound
                    .set_nodelay(true)
                    .and(outbound.set_nodelay(true))
                    .ok()?;
                tokio::select! {
                    biased;
                    _ = is_open.wait_for(|is_open| !is_open) => {}
                    _ = copy_bidirectional(&mut inbound, &mut outbound) => return None,
                }
                is_open.wait_for(|is_open| *is_open).await.ok().map(drop)
            });
        }
    };
    tokio::spawn(async move {
        tokio::select! {
            () = accept => {}
            _ = sender.wait_for(|_| false) => {}
        }
    });
}
