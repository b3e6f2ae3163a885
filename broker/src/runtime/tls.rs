//! The broker's certificate and trusted CAs, reloaded when their files change.

mod expiry;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, ensure};
use arc_swap::{ArcSwap, ArcSwapOption};
use headwater_tls::{ALPN_HTTP2, Connector, ServerCertificate};

use self::expiry::expiry_finding;
use super::findings::{Finding, FindingReason};
use super::limits::TLS_SILENCE_MAX;
use super::metrics::TlsMetrics;
use super::net::TlsOffer;
use super::secret::warn_if_world_readable;

/// The TLS settings of a broker that has a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsSettings {
    pub cert_file: PathBuf,
    pub key_file: PathBuf,
    /// The CAs of the brokers' certificates; `None` means the operating system's.
    pub ca_file: Option<PathBuf>,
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
#[derive(Clone, Copy)]
pub(crate) enum Listener {
    Client,
    Internal,
    Kafka,
    Http,
}

pub(crate) struct Tls {
    settings: TlsSettings,
    /// The address under which other brokers reach this one.
    internal_address: Option<String>,
    loaded: ArcSwap<Loaded>,
    reload_error: ArcSwapOption<String>,
    metrics: TlsMetrics,
}

struct Loaded {
    certificate: ServerCertificate,
    /// `None` if this broker connects to others in plain text.
    connector: Option<Connector>,
}

impl Tls {
    pub(crate) fn load(
        settings: TlsSettings,
        internal_address: Option<String>,
        metrics: TlsMetrics,
    ) -> anyhow::Result<Tls> {
        let loaded = Loaded::read(&settings, internal_address.as_deref())?;
        warn_if_world_readable(&settings.key_file);
        metrics
            .expiry_seconds
            .set(*loaded.certificate.validity.end());
        Ok(Tls {
            settings,
            internal_address,
            loaded: ArcSwap::from_pointee(loaded),
            reload_error: ArcSwapOption::empty(),
            metrics,
        })
    }

    pub(crate) fn offer(self: &Arc<Tls>, listener: Listener) -> TlsOffer {
        let protocols: &[&[u8]] = match listener {
            Listener::Client | Listener::Internal => &[ALPN_HTTP2],
            Listener::Http => &[b"http/1.1"],
            Listener::Kafka => &[],
        };
        let tls = self.clone();
        let certificate = move || tls.loaded.load().certificate.clone();
        TlsOffer {
            acceptor: headwater_tls::acceptor(certificate, protocols),
            silence_max: matches!(listener, Listener::Client).then_some(TLS_SILENCE_MAX),
            failed_handshakes: self.metrics.failed_handshakes.clone(),
        }
    }

    /// Returns `None` if this broker connects to others in plain text.
    pub(crate) fn peer_connector(&self) -> Option<Connector> {
        self.loaded.load().connector.clone()
    }

    /// Rereads the files forever. Open connections are unaffected.
    pub(crate) async fn watch(self: Arc<Tls>) {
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
        let new = Loaded::read(&self.settings, self.internal_address.as_deref())?;
        let old = self.loaded.load_full();
        let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() as i64;
        let is_valid = |it: &Loaded| it.certificate.validity.contains(&now);
        let file = self.settings.cert_file.display();
        ensure!(
            is_valid(&new) || !is_valid(&old),
            "{file} has expired or is not valid yet"
        );
        if !new.certificate.has_same_chain(&old.certificate) {
            tracing::info!(%file, "loaded a new TLS certificate");
        }
        let expiry = *new.certificate.validity.end();
        self.loaded.store(Arc::new(new));
        self.metrics.expiry_seconds.set(expiry);
        Ok(())
    }

    pub(crate) fn findings(&self, now_ms: i64) -> impl Iterator<Item = Finding> {
        let file = self.settings.cert_file.display().to_string();
        let expiry = expiry_finding(&file, &self.loaded.load().certificate.validity, now_ms);
        let error = self.reload_error.load_full();
        let failed = error.map(|it| Finding::new(FindingReason::TlsReloadFailed, file, &*it));
        expiry.into_iter().chain(failed)
    }
}

impl Loaded {
    /// Blocking.
    fn read(settings: &TlsSettings, internal_address: Option<&str>) -> anyhow::Result<Loaded> {
        let certificate = ServerCertificate::read(&settings.cert_file, &settings.key_file)
            .context("cannot load tls.cert_file and tls.key_file")?;
        let connects = settings.internal != InternalTls::Accept;
        let load =
            || Connector::new(settings.ca_file.as_deref()).context("cannot load tls.ca_file");
        let connector = (connects || settings.ca_file.is_some()).then(load);
        let connector = connector.transpose()?.filter(|_| connects);
        if let Some((connector, address)) = connector.as_ref().zip(internal_address) {
            // Otherwise a wrong file would go unnoticed until some connection has to be reopened.
            connector.verify(&certificate, address).with_context(|| {
                format!("brokers with this tls.ca_file would reject tls.cert_file at {address}")
            })?;
        }
        Ok(Loaded {
            certificate,
            connector,
        })
    }
}
