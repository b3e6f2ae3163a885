//! The broker's certificate and trusted CAs, reloaded when their files change.

mod acceptors;
mod expiry;

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, ensure};
use arc_swap::{ArcSwap, ArcSwapOption};
use headwater_tls::{Connector, Pem};
use tokio::sync::watch;

use self::acceptors::{Acceptors, Certificates};
use self::expiry::expiry_finding;
use super::findings::{Finding, FindingReason};
use super::limits::TLS_SILENCE_MAX;
use super::metrics::TlsMetrics;
use super::net::{RejectionHandler, TlsOffer};
use super::secret::warn_if_world_readable;

/// The TLS settings of a broker that has a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsSettings {
    pub cert_file: PathBuf,
    pub key_file: PathBuf,
    /// The CAs of the brokers' certificates; `None` means the operating system's.
    pub ca_file: Option<PathBuf>,
    /// The CAs of client certificates; `None` requests none.
    pub client_ca_file: Option<PathBuf>,
    /// The certificate and key of the external listener; `None` means those of the others.
    pub external_files: Option<(PathBuf, PathBuf)>,
    pub internal: InternalTls,
    /// Always [`crate::runtime::limits::TLS_RELOAD_INTERVAL`], except in tests.
    pub reload_interval: Duration,
}

/// The use of TLS between brokers. Brokers in adjacent modes can talk to each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InternalTls {
    /// Connects in plain text, and accepts both.
    Accept,
    /// Connects with TLS, and accepts both.
    Prefer,
    /// Connects with TLS, and rejects plain text.
    Require,
}

/// The listeners differ in what their clients expect before the first request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Listener {
    Client,
    Internal,
    Kafka,
    Http,
    External,
}

pub struct Tls {
    settings: TlsSettings,
    /// The address under which other brokers reach this one.
    internal_address: Option<String>,
    loaded: ArcSwap<Loaded>,
    reload_error: ArcSwapOption<String>,
    metrics: TlsMetrics,
    /// Signals each reload of the certificates.
    reloads: watch::Sender<()>,
    pub on_rejection: OnceLock<RejectionHandler>,
}

struct Loaded {
    acceptors: Arc<Acceptors>,
    ca_fingerprints: Vec<String>,
    /// `None` if this broker connects to others in plain text.
    connector: Option<Connector>,
}

impl Tls {
    pub fn load(
        settings: TlsSettings,
        internal_address: Option<String>,
        metrics: TlsMetrics,
    ) -> anyhow::Result<Tls> {
        let loaded = Loaded::read(&settings, internal_address.as_deref(), None)?;
        warn_if_world_readable(&settings.key_file);
        metrics
            .expiry_seconds
            .set(loaded.acceptors.certificates.expiry());
        Ok(Tls {
            settings,
            internal_address,
            loaded: ArcSwap::from_pointee(loaded),
            reload_error: ArcSwapOption::empty(),
            metrics,
            reloads: watch::Sender::default(),
            on_rejection: OnceLock::new(),
        })
    }

    pub fn offer(self: &Arc<Tls>, listener: Listener) -> TlsOffer {
        let tls = self.clone();
        let reporter = self.clone();
        TlsOffer {
            acceptor: Arc::new(move || {
                let acceptors = &tls.loaded.load().acceptors;
                (
                    acceptors.get(listener),
                    acceptors.certificates.clients.clone(),
                )
            }),
            on_rejection: Arc::new(move |client, cause| {
                if let Some(report) = reporter.on_rejection.get() {
                    report(client, cause);
                }
            }),
            allows_plain_text: listener != Listener::External,
            silence_max: matches!(listener, Listener::Client).then_some(TLS_SILENCE_MAX),
            failed_handshakes: self.metrics.failed_handshakes.clone(),
        }
    }

    /// Whether `tls.client_ca_file` still has the CA of a client's certificate.
    pub(crate) fn trusts(&self, authority: &str) -> bool {
        let loaded = self.loaded.load();
        loaded
            .acceptors
            .certificates
            .clients
            .as_ref()
            .is_some_and(|it| it.contains(authority))
    }

    pub(crate) fn watch_reloads(&self) -> watch::Receiver<()> {
        self.reloads.subscribe()
    }

    /// Returns `None` if this broker connects to others in plain text.
    pub(crate) fn peer_connector(&self) -> Option<Connector> {
        self.loaded.load().connector.clone()
    }

    /// Returns the fingerprints of the certificate and of the CAs in use.
    pub fn fingerprints(&self) -> (String, Vec<String>) {
        let loaded = self.loaded.load();
        let certificate = loaded.acceptors.certificates.server.fingerprint();
        (certificate, loaded.ca_fingerprints.clone())
    }

    /// Rereads the files forever. A reload ends no session, except those whose client CA was
    /// removed.
    pub async fn watch(self: Arc<Tls>) {
        loop {
            tokio::time::sleep(self.settings.reload_interval).await;
            let tls = self.clone();
            let Ok(result) = tokio::task::spawn_blocking(move || tls.reload()).await else {
                return;
            };
            let error = result.err().map(|it| Arc::new(format!("{it:#}")));
            let earlier = self.reload_error.swap(error.clone());
            if let Some(error) = error.filter(|it| earlier.as_ref() != Some(it)) {
                tracing::warn!(%error, "cannot reload the TLS files; keeping the earlier ones");
            }
        }
    }

    fn reload(&self) -> anyhow::Result<()> {
        let old = self.loaded.load_full();
        let new = Loaded::read(&self.settings, self.internal_address.as_deref(), Some(&old))?;
        let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() as i64;
        let [before, after] =
            [&*old, &new].map(|it| it.acceptors.certificates.servers(&self.settings));
        for ((_, before), (file, after)) in before.zip(after) {
            let file = file.display();
            ensure!(
                after.validity.contains(&now) || !before.validity.contains(&now),
                "{file} has expired or is not valid yet"
            );
            if before != after {
                tracing::info!(%file, "loaded a new TLS certificate");
            }
        }
        self.metrics
            .expiry_seconds
            .set(new.acceptors.certificates.expiry());
        let is_changed = !Arc::ptr_eq(&old.acceptors, &new.acceptors);
        self.loaded.store(Arc::new(new));
        self.reloads.send_if_modified(|()| is_changed);
        Ok(())
    }

    pub(crate) fn findings(&self, now_ms: i64) -> impl Iterator<Item = Finding> {
        let loaded = self.loaded.load();
        let servers = loaded.acceptors.certificates.servers(&self.settings);
        let expiry: Vec<Finding> = servers
            .filter_map(|(file, it)| {
                expiry_finding(&file.display().to_string(), &it.validity, now_ms)
            })
            .collect();
        let file = self.settings.cert_file.display().to_string();
        let error = self.reload_error.load_full();
        let failed = error.map(|it| Finding::new(FindingReason::TlsReloadFailed, file, &*it));
        expiry.into_iter().chain(failed)
    }
}

impl Loaded {
    /// Blocking.
    fn read(
        settings: &TlsSettings,
        internal_address: Option<&str>,
        old: Option<&Loaded>,
    ) -> anyhow::Result<Loaded> {
        let certificates = Certificates::read(settings)?;
        let connects = settings.internal != InternalTls::Accept;
        let ca = settings.ca_file.as_deref().map(Pem::read).transpose();
        let ca = ca.context("cannot load tls.ca_file")?;
        let load = || Connector::from_pem(ca.as_ref(), None).context("cannot load tls.ca_file");
        let connector = (connects || settings.ca_file.is_some()).then(load);
        let connector = connector.transpose()?.filter(|_| connects);
        if let Some((connector, address)) = connector.as_ref().zip(internal_address) {
            // Otherwise a wrong file would go unnoticed until some connection has to be reopened.
            connector
                .verify(&certificates.server, address)
                .with_context(|| {
                    format!("brokers with this tls.ca_file would reject tls.cert_file at {address}")
                })?;
        }
        // Unchanged acceptors are kept, with the sessions that clients can resume.
        let unchanged = old.filter(|it| it.acceptors.certificates == certificates);
        Ok(Loaded {
            acceptors: unchanged.map_or_else(
                || Arc::new(Acceptors::new(certificates)),
                |it| it.acceptors.clone(),
            ),
            ca_fingerprints: ca.map_or(Ok(Vec::new()), |it| it.fingerprints())?,
            connector,
        })
    }
}
