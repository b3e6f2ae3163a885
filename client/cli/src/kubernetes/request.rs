//! Requests to the broker in one particular pod.

use headwater_client::{Admin, Client, Error};

use super::Kubernetes;
use super::brokers::CLIENT_PORT;
use super::connection::PodConnection;
use super::forward::bind_free_port;
use crate::failure::{Failure, Outcome};
use crate::session::Session;

/// Maximum pods that one command queries concurrently. Each needs a connection to the API server.
pub(crate) const CONCURRENT_PODS_MAX: usize = 8;

/// Runs `request` against the broker in `pod`, without failing over to another pod.
pub(crate) async fn call_broker<T>(
    kubernetes: &Kubernetes,
    session: &Session,
    namespace: &str,
    pod: &str,
    request: impl AsyncFnOnce(Admin) -> Result<T, Error>,
) -> Outcome<T> {
    let mut connection = PodConnection::open(kubernetes, namespace, pod, CLIENT_PORT).await?;
    connection.wait_for_broker().await?;
    let listener = bind_free_port().await?;
    let config = session.client_config(&listener.local_addr()?.to_string());
    let relay = async move {
        let (local, _) = listener.accept().await.map_err(|error| error.to_string())?;
        connection.relay(local).await
    };
    let response = async { request(Client::connect(config).await?.admin()).await };
    let action = format!("ask the broker in pod {pod}");
    tokio::select! {
        response = response => response.map_err(|error| Failure::from_client(&action, &error)),
        Err(why) = relay => Err(Failure::new(format!("cannot {action}")).why(why)),
    }
}
