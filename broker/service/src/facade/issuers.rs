//! Fetches the keys of OIDC issuers into the metadata, so that logins do not depend on them.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_auth::PublicKey;
use headwater_boxed::boxed;
use headwater_core::health::security_findings;
use headwater_core::security::{Issuer, IssuerKind, SecurityChange};
use parking_lot::Mutex;
use tokio::time::{Instant, timeout};

use super::Broker;
use crate::runtime::auth::Principal;
use crate::runtime::findings::Finding;
use crate::runtime::limits::{ISSUER_FETCH_INTERVAL, ISSUER_FETCH_TIMEOUT};

/// This broker's last attempt for each issuer, by name.
#[derive(Default)]
pub(super) struct IssuerFetches(Mutex<HashMap<String, Arc<Attempt>>>);

struct Attempt {
    /// The URL and the CAs. A corrected issuer is tried again at once.
    source: (String, String),
    started: Instant,
    /// Concurrent logins wait for the same fetch.
    result: tokio::sync::OnceCell<Result<(), String>>,
}

impl Broker {
    /// Fetches the keys that are missing or old. The quorum's leader does so for the cluster.
    #[boxed]
    pub async fn refresh_due_keys(&self) {
        let image = self.image();
        let issuers = || image.security().issuers();
        let is_known = |name: &String| issuers().any(|it| it.name == *name);
        self.shared
            .issuer_fetches
            .0
            .lock()
            .retain(|name, _| is_known(name));
        if self.metadata.leadership().is_quorum_leader {
            let due = issuers().filter(|it| it.is_refresh_due(self.now().wall_ms));
            futures::future::join_all(due.map(|it| self.refresh_keys(it))).await;
        }
    }

    /// Fetches an issuer's keys, unless this broker has just done so.
    pub(super) async fn refresh_keys(&self, issuer: &Issuer) {
        if issuer.kind != IssuerKind::Oidc {
            return;
        }
        let attempt = {
            let (mut attempts, source) = (
                self.shared.issuer_fetches.0.lock(),
                (issuer.url.clone(), issuer.ca.clone()),
            );
            // An issuer that was deleted and added again has lost the keys of a successful attempt.
            let is_current = |it: &Attempt| {
                it.source == source
                    && it.started.elapsed() < ISSUER_FETCH_INTERVAL
                    && !(issuer.keys.is_empty() && it.result.get() == Some(&Ok(())))
            };
            attempts.retain(|name, it| *name != issuer.name || is_current(it));
            let new = || Attempt {
                source,
                started: Instant::now(),
                result: Default::default(),
            };
            attempts
                .entry(issuer.name.clone())
                .or_insert_with(|| Arc::new(new()))
                .clone()
        };
        let fetch = async || {
            let stored = timeout(ISSUER_FETCH_TIMEOUT, self.store_keys(issuer)).await;
            let stored = stored.unwrap_or_else(|_| {
                Err(anyhow::anyhow!(
                    "no response within {ISSUER_FETCH_TIMEOUT:?}"
                ))
            });
            stored
                .map_err(|error| format!("{error:#}"))
                .inspect_err(|error| {
                    tracing::warn!(issuer = issuer.name, error, "cannot fetch an issuer's keys");
                })
        };
        attempt.result.get_or_init(fetch).await;
    }

    async fn store_keys(&self, issuer: &Issuer) -> anyhow::Result<()> {
        let change = SecurityChange::SetIssuerKeys {
            name: issuer.name.clone(),
            url: issuer.url.clone(),
            keys: discover_keys(issuer).await?,
        };
        self.change_security(&Principal::local(), vec![change])
            .await?;
        Ok(())
    }

    pub(super) fn security_findings(&self) -> Vec<Finding> {
        let attempts = self.shared.issuer_fetches.0.lock();
        let error = |name: &str| attempts.get(name)?.result.get()?.clone().err();
        let is_exposed = self.settings.listen.is_exposed();
        security_findings(
            self.image().security(),
            is_exposed,
            self.now().wall_ms,
            error,
        )
    }
}

#[cfg(feature = "clouds")]
async fn discover_keys(issuer: &Issuer) -> anyhow::Result<Vec<PublicKey>> {
    use anyhow::{Context as _, anyhow, ensure};

    let roots = (!issuer.ca.is_empty())
        .then(|| reqwest::Certificate::from_pem_bundle(issuer.ca.as_bytes()));
    let roots = roots.transpose().context("its CA is not PEM")?;
    let client = super::blocking(|| crate::runtime::http::client(roots)).await?;
    let get = async |url: &str| {
        let mut response = client.get(url).send().await?;
        ensure!(
            response.status().is_success(),
            "{url} responds with {}",
            response.status()
        );
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await? {
            body.extend_from_slice(&chunk);
            ensure!(
                body.len() <= headwater_auth::KEY_SET_BYTES_MAX,
                "{url} is larger than 256 KiB"
            );
        }
        Ok(body)
    };
    let url = format!(
        "{}/.well-known/openid-configuration",
        issuer.url.trim_end_matches('/')
    );
    let document = serde_json::from_slice::<serde_json::Value>(&get(&url).await?);
    let document = document.with_context(|| format!("{url} is not JSON"))?;
    let announced = &document["issuer"];
    ensure!(
        *announced == *issuer.url,
        "{url} announces the issuer {announced}; use exactly that URL"
    );
    let is_safe = |it: &&str| {
        it.starts_with("https://") || (issuer.url.starts_with("http://") && Issuer::is_safe_url(it))
    };
    let keys_url = document["jwks_uri"].as_str().filter(is_safe);
    let keys_url = keys_url.with_context(|| format!("{url} has no jwks_uri with https"))?;
    headwater_auth::parse_key_set(&get(keys_url).await?)
        .map_err(|problem| anyhow!("{keys_url}: {problem}"))
}

#[cfg(not(feature = "clouds"))]
async fn discover_keys(_: &Issuer) -> anyhow::Result<Vec<PublicKey>> {
    anyhow::bail!(
        "this build has no HTTP client; supply the keys, or build with the feature clouds"
    )
}
