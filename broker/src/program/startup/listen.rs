//! Binds the listeners, and derives their advertised addresses.

use std::net::SocketAddr;

use anyhow::Context as _;
use tokio::net::{TcpListener, TcpSocket};

use super::running::Addresses;
use crate::config::{OptionalListen, Settings};
use crate::facade::CLIENT_LISTENER;
use crate::runtime::limits::ACCEPT_BACKLOG;
use crate::runtime::net::{INTERNAL_LISTENER, KAFKA_LISTENER, Listeners};

pub(super) fn listen(name: &str, address: SocketAddr) -> anyhow::Result<(TcpListener, SocketAddr)> {
    let bind = || {
        let socket = match address {
            SocketAddr::V4(_) => TcpSocket::new_v4()?,
            SocketAddr::V6(_) => TcpSocket::new_v6()?,
        };
        // As `TcpListener::bind` does, so that sockets in `TIME_WAIT` do not block the address.
        #[cfg(unix)]
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        socket.listen(ACCEPT_BACKLOG)
    };
    let listener = bind().with_context(|| {
        format!("cannot listen on {address} for {name} connections; does another broker run there?")
    })?;
    let address = listener.local_addr()?;
    Ok((listener, address))
}

/// Binds the listener of the setting `key`, if there is one.
pub(super) fn listen_optionally(
    name: &str,
    key: &str,
    setting: OptionalListen,
) -> anyhow::Result<Option<(TcpListener, SocketAddr)>> {
    match setting {
        OptionalListen::Off => Ok(None),
        OptionalListen::At(address) => listen(name, address).map(Some),
        OptionalListen::IfFree(address) => Ok(listen(name, address)
            .inspect_err(|error| {
                tracing::warn!(
                    error = format!("{error:#}"),
                    "{name} clients are not served; set {key} to another address, or to none"
                );
            })
            .ok()),
    }
}

/// Returns the advertised addresses, by listener name.
pub(super) fn listeners(settings: &Settings, bound: &Addresses) -> Listeners {
    let listen = &settings.listen;
    let advertise = |bound: SocketAddr| match &listen.advertised {
        Some(address) => {
            let host = address.rsplit_once(':').map_or("", |(host, _)| host);
            format!("{host}:{}", bound.port())
        }
        None if bound.ip().is_unspecified() => format!("localhost:{}", bound.port()),
        None => bound.to_string(),
    };
    let client = listen.advertised.clone();
    let kafka = bound.kafka.map(advertise);
    let listeners = [
        (
            CLIENT_LISTENER,
            client.or_else(|| Some(advertise(bound.client))),
        ),
        (KAFKA_LISTENER, listen.kafka_advertised.clone().or(kafka)),
        (INTERNAL_LISTENER, bound.internal.map(advertise)),
    ];
    listeners
        .into_iter()
        .filter_map(|(name, address)| Some((name.to_owned(), address?)))
        .collect()
}
