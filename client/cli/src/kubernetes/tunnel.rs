//! The tunnel through which a command reaches a Cluster in Kubernetes.

use std::sync::Arc;

use headwater_client::Credentials;
use tokio::sync::OnceCell;

use super::Kubernetes;
use super::brokers::{Brokers, ReadyPod};
use super::forward::{ForwardEvent, PortForward};
use crate::failure::{Failure, Outcome};
use crate::location::KubernetesCluster;
use crate::session::Session;

/// A local port forwarded to a Cluster. It opens on first use and stays open until the command
/// exits.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tunnel(Arc<OnceCell<Opened>>);

#[derive(Debug)]
struct Opened {
    forward: PortForward,
    /// Set if the Cluster has `spec.security`.
    secured: Option<Brokers>,
}

impl Tunnel {
    /// Returns the local address, opening the tunnel if necessary.
    pub(crate) async fn address(
        &self,
        to: &KubernetesCluster,
        session: &Session,
    ) -> Outcome<String> {
        let opened = self.0.get_or_try_init(|| open(to, session)).await?;
        Ok(opened.forward.address().to_string())
    }

    /// Returns `None` unless the tunnel is open, and leads to a Cluster with `spec.security`.
    pub(crate) async fn admin_credentials(&self) -> Outcome<Option<Credentials>> {
        match self.0.get().and_then(|it| it.secured.as_ref()) {
            Some(brokers) => brokers.admin_credentials().await.map(Some),
            None => Ok(None),
        }
    }
}

async fn open(cluster: &KubernetesCluster, session: &Session) -> Outcome<Opened> {
    let brokers = Brokers {
        kubernetes: Kubernetes::connect(&cluster.args(), session.timeout).await?,
        namespace: cluster.namespace.clone(),
        cluster: cluster.cluster.clone(),
    };
    let pod = ready_pod(&brokers, session).await?;
    let (ui, verbose) = (session.ui, session.verbose > 0);
    let secured = pod.is_secured.then(|| brokers.clone());
    let forward = PortForward::start_grpc(brokers, pod, move |event| {
        match (&event, event.error_message()) {
            (_, Some(message)) => ui.note(message),
            (ForwardEvent::PodChanged { pod, .. }, None) if verbose => {
                ui.note(format!("switched to pod {pod}"));
            }
            _ => {}
        }
    })
    .await?;
    Ok(Opened { forward, secured })
}

/// Returns a ready pod, waiting briefly in case one is restarting.
pub(crate) async fn ready_pod(brokers: &Brokers, session: &Session) -> Outcome<ReadyPod> {
    let on_wait = |failure: &Failure| {
        let why = failure.why.as_deref().unwrap_or_default();
        session
            .ui
            .note(format!("{}: {why}; waiting", failure.summary));
    };
    Ok(brokers.first_ready(session.timeout, on_wait).await?)
}
