//! Chooses the broker that a report should come from.

use std::collections::BTreeSet;
use std::future::pending;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::{sleep, timeout};

use super::Admin;
use crate::brokers::Brokers;
use crate::config::ClientConfig;
use crate::error::Error;
use crate::limits;
use crate::types::GetClusterResponse;

type Reporter = (Admin, GetClusterResponse);

impl Admin {
    /// An `Admin` whose broker is in contact with the metadata quorum, and that broker's description of the cluster.
    ///
    /// A broker that is cut off from the others still answers, from stale metadata. If the present one is cut off, silent or
    /// too old to report on other brokers, this tries the configured and the advertised addresses. If none is better, it
    /// returns the present one: check [`GetClusterResponse::in_quorum`].
    pub async fn reporter(&self) -> Result<(Admin, GetClusterResponse), Error> {
        let configured: BTreeSet<_> = self.brokers.config().addresses()?.into_iter().collect();
        let fallback = async {
            sleep(limits::BROKER_SILENCE).await;
            match self.first_in_quorum(&configured, None).await {
                Some(reporter) => reporter,
                None => pending().await,
            }
        };
        let cluster = tokio::select! {
            cluster = self.cluster() => cluster,
            reporter = fallback, if configured.len() > 1 => return Ok(reporter),
        };
        let cluster = match cluster {
            Ok(cluster) if cluster.in_quorum == Some(true) || cluster.brokers < 2 => {
                return Ok((self.clone(), cluster));
            }
            Ok(cluster) => cluster,
            Err(error) if error.is_transient() && configured.len() > 1 => {
                return self.first_in_quorum(&configured, None).await.ok_or(error);
            }
            Err(error) => return Err(error),
        };
        let mut addresses = configured;
        let advertised = self.brokers().await.unwrap_or_default();
        addresses.extend(advertised.into_iter().map(|broker| broker.address));
        let better = self.first_in_quorum(&addresses, Some(&cluster.cluster_id));
        Ok(better.await.unwrap_or_else(|| (self.clone(), cluster)))
    }

    /// Moves the first connection to a broker that is in the quorum, if its present one is not. Returns whether it moved.
    pub(crate) async fn leave_isolated_broker(&self) -> bool {
        let Ok((better, _)) = self.reporter().await else {
            return false;
        };
        if better.any().is(self.any()) {
            return false;
        }
        let address = &better.brokers.config().endpoint;
        tracing::warn!(
            address,
            "the broker has lost the quorum; switching to another one"
        );
        self.any().redirect(self.brokers.config(), address);
        true
    }

    /// Behind a forwarded port, an advertised address may lead to another cluster than `cluster_id`.
    async fn first_in_quorum(
        &self,
        addresses: &BTreeSet<String>,
        cluster_id: Option<&str>,
    ) -> Option<Reporter> {
        let patience = limits::LEADER_SILENCE.min(self.any().request_timeout() / 2);
        let probes = addresses.iter().map(|it| timeout(patience, self.probe(it)));
        let mut probes: FuturesUnordered<_> = probes.collect();
        while let Some(probed) = probes.next().await {
            if let Ok(Ok((admin, cluster))) = probed
                && cluster.in_quorum == Some(true)
                && cluster_id.is_none_or(|id| id == cluster.cluster_id)
            {
                return Some((admin, cluster));
            }
        }
        None
    }

    async fn probe(&self, address: &str) -> Result<Reporter, Error> {
        let config = ClientConfig {
            endpoint: address.to_owned(),
            ..self.brokers.config().clone()
        };
        let admin = Admin::new(Brokers::lazy(&config)?);
        let cluster = admin.cluster().await?;
        Ok((admin, cluster))
    }
}
