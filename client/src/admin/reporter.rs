//! Chooses the broker that should serve a cluster-wide report.

use std::collections::BTreeSet;
use std::future::pending;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::{sleep, timeout};

use super::Admin;
use crate::brokers::Brokers;
use crate::error::Error;
use crate::limits;
use crate::types::GetClusterResponse;

type Reporter = (Admin, GetClusterResponse);

impl Admin {
    /// Returns an `Admin` connected to a broker that can reach the metadata quorum, together with
    /// that broker's description of the cluster. Use it for cluster-wide reports.
    ///
    /// A broker that is partitioned from the others still responds, but from stale metadata. If the
    /// current broker is partitioned, unresponsive, or too old to report on other brokers, this
    /// method tries the configured and advertised addresses. If it finds no better broker, it
    /// returns the current one, so check [`GetClusterResponse::in_quorum`].
    pub async fn reporter(&self) -> Result<(Admin, GetClusterResponse), Error> {
        let configured: BTreeSet<_> = self.brokers.config().addresses()?.into_iter().collect();
        let fallback = async {
            sleep(limits::METADATA_HEDGE_DELAY).await;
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

    /// If the bootstrap connection's broker has lost the quorum, redirects the connection to a
    /// broker that can reach it. Returns whether the connection was redirected.
    pub(crate) async fn leave_isolated_broker(&self) -> bool {
        let Ok((better, _)) = self.reporter().await else {
            return false;
        };
        if better.transport().is_same_connection(self.transport()) {
            return false;
        }
        let Ok(address) = &better.brokers.config().address() else {
            return false;
        };
        tracing::warn!(
            address,
            "the broker has lost the quorum; switching to another one"
        );
        self.transport().redirect(self.brokers.config(), address);
        true
    }

    /// Probes `addresses` concurrently and returns the first broker to respond that can reach the
    /// quorum. If `cluster_id` is given, brokers of other clusters are ignored: when the client
    /// connects through a forwarded port, an advertised address may reach a different cluster.
    async fn first_in_quorum(
        &self,
        addresses: &BTreeSet<String>,
        cluster_id: Option<&str>,
    ) -> Option<Reporter> {
        let probe_timeout =
            limits::LEADER_SUSPECT_AFTER.min(self.transport().request_timeout() / 2);
        let mut probes: FuturesUnordered<_> = addresses
            .iter()
            .map(|it| timeout(probe_timeout, self.probe(it)))
            .collect();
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
        let config = self.brokers.config().for_broker(address);
        let admin = Admin::new(Brokers::lazy(&config)?);
        let cluster = admin.cluster().await?;
        Ok((admin, cluster))
    }
}
