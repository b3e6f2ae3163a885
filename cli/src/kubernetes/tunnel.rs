//! The tunnel through which a command reaches a Cluster in Kubernetes.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use headwater_client::Credentials;
use tokio::net::TcpListener;
use tokio::sync::OnceCell;

use super::Kubernetes;
use super::brokers::{Brokers, ReadyPod};
use super::forward::{EventHandler, ForwardEvent, PortForward, bind_free_port};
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
    brokers: Brokers,
    pod: ReadyPod,
    /// The forward to a second port of the same pod, started by [`Tunnel::forward`].
    second: OnceCell<PortForward>,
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
    pub(crate) async fn admin_credentials(
        &self,
        lifetime: Duration,
    ) -> Outcome<Option<Credentials>> {
        match self.0.get().filter(|it| it.pod.is_secured) {
            Some(opened) => opened.brokers.admin_credentials(lifetime).await.map(Some),
            None => Ok(None),
        }
    }

    /// Forwards a local port to `port` of the tunnel's pod. The local port has the same number if
    /// that is free.
    pub(crate) async fn forward(&self, port: u16, session: &Session) -> Outcome<SocketAddr> {
        let opened = self
            .0
            .get()
            .ok_or_else(|| Failure::new("the tunnel is not open"))?;
        let start = async || {
            let listener = match TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await {
                Ok(listener) => listener,
                Err(_) => bind_free_port().await?,
            };
            PortForward::start(
                opened.brokers.clone(),
                listener,
                port,
                opened.pod.clone(),
                report(session),
            )
        };
        Ok(opened.second.get_or_try_init(start).await?.address())
    }
}

async fn open(cluster: &KubernetesCluster, session: &Session) -> Outcome<Opened> {
    let brokers = Brokers {
        kubernetes: Kubernetes::connect(&cluster.args(), session.timeout).await?,
        namespace: cluster.namespace.clone(),
        cluster: cluster.cluster.clone(),
    };
    let pod = ready_pod(&brokers, session).await?;
    let forward = PortForward::start_grpc(brokers.clone(), pod.clone(), report(session)).await?;
    Ok(Opened {
        forward,
        brokers,
        pod,
        second: OnceCell::new(),
    })
}

fn report(session: &Session) -> impl EventHandler {
    let (ui, verbose) = (session.ui, session.verbose > 0);
    move |event: ForwardEvent| match (&event, event.error_message()) {
        (_, Some(message)) => ui.note(message),
        (ForwardEvent::PodChanged { pod, .. }, None) if verbose => {
            ui.note(format!("switched to pod {pod}"));
        }
        _ => {}
    }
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
