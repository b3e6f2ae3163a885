//! The server side of TLS for each listener.

use std::path::Path;
use std::sync::Arc;

use anyhow::Context as _;
use headwater_tls::{ALPN_HTTP2, ClientAuthorities, Pem, ServerCertificate};
use tokio_rustls::TlsAcceptor;

use super::{Listener, TlsSettings};

const ALPN_HTTP1: &[u8] = b"http/1.1";

#[derive(PartialEq)]
pub(super) struct Certificates {
    pub(super) server: ServerCertificate,
    external: Option<ServerCertificate>,
    pub(super) clients: Option<Arc<ClientAuthorities>>,
}

impl Certificates {
    /// Blocking.
    pub(super) fn read(settings: &TlsSettings) -> anyhow::Result<Certificates> {
        let server = ServerCertificate::read(&settings.cert_file, &settings.key_file);
        let external = settings.external_files.as_ref();
        let external = external.map(|(certificate, key)| ServerCertificate::read(certificate, key));
        let clients = settings.client_ca_file.as_deref();
        let clients = clients.map(|file| ClientAuthorities::new(Pem::read(file)?).map(Arc::new));
        Ok(Certificates {
            server: server.context("cannot load tls.cert_file and tls.key_file")?,
            external: external
                .transpose()
                .context("cannot load tls.external_cert_file and tls.external_key_file")?,
            clients: clients
                .transpose()
                .context("cannot load tls.client_ca_file")?,
        })
    }

    /// Returns each server certificate with its file.
    pub(super) fn servers<'a>(
        &'a self,
        settings: &'a TlsSettings,
    ) -> impl Iterator<Item = (&'a Path, &'a ServerCertificate)> {
        let external_file = settings
            .external_files
            .as_ref()
            .map(|(file, _)| file.as_path());
        let external = external_file.zip(self.external.as_ref());
        std::iter::once((settings.cert_file.as_path(), &self.server)).chain(external)
    }

    /// Returns the earliest end of validity, in seconds since the Unix epoch.
    pub(super) fn expiry(&self) -> i64 {
        let end = |it: &ServerCertificate| *it.validity.end();
        end(&self.server).min(self.external.as_ref().map_or(i64::MAX, end))
    }
}

pub(super) struct Acceptors {
    pub(super) certificates: Certificates,
    client: TlsAcceptor,
    internal: TlsAcceptor,
    kafka: TlsAcceptor,
    http: TlsAcceptor,
    external: TlsAcceptor,
}

impl Acceptors {
    pub(super) fn new(certificates: Certificates) -> Acceptors {
        let server = &certificates.server;
        let clients = certificates.clients.as_deref();
        if let Some(clients) = clients {
            tracing::info!(authorities = ?clients.subjects, "accepting client certificates");
            if clients.has_chain {
                tracing::warn!(
                    "tls.client_ca_file holds a CA and its issuer, so certificates of the issuer's \
                     other CAs log in too; keep only the CA that issues the clients'"
                );
            }
        }
        let external = certificates.external.as_ref().unwrap_or(server);
        Acceptors {
            client: server.acceptor(clients, &[ALPN_HTTP2, ALPN_HTTP1]),
            internal: server.acceptor(None, &[ALPN_HTTP2]),
            kafka: server.acceptor(clients, &[]),
            http: server.acceptor(clients, &[ALPN_HTTP1]),
            external: external.acceptor(clients, &[ALPN_HTTP2, ALPN_HTTP1]),
            certificates,
        }
    }

    pub(super) fn get(&self, listener: Listener) -> TlsAcceptor {
        let acceptor = match listener {
            Listener::Client => &self.client,
            Listener::Internal => &self.internal,
            Listener::Kafka => &self.kafka,
            Listener::Http => &self.http,
            Listener::External => &self.external,
        };
        acceptor.clone()
    }
}
