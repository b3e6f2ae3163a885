//! The Headwater operator: Cluster and Topic resources in, brokers and topics out.
//!
//! Each kind has one loop that reads like a story: dereference (all reading), validate and build or
//! plan (pure), apply, status. [`run`] elects one operator by a Lease and starts the loops. The
//! operator holds desired state only; what brokers know they are asked for, on their internal
//! listener.

pub mod apply;
pub mod args;
pub mod brokers;
pub mod cluster;
pub mod context;
pub mod directory;
pub mod events;
#[cfg(test)]
mod fake;
mod finalizers;
mod follow;
pub mod http;
pub mod lease;
pub mod metrics;
pub mod program;
pub mod topic;

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
pub use finalizers::release as release_finalizers;
use futures::FutureExt as _;
use futures::future::{BoxFuture, join, join_all};
use kube::client::ClientBuilder;
use tokio::sync::watch;

use crate::args::Args;
use crate::brokers::Tonic;
use crate::context::{Context, Settings};
use crate::follow::Follower;
use crate::lease::Lease;
use crate::metrics::{CountRequests, Metrics};

/// How long one look at one resource may take. Every step may be repeated.
const RECONCILE_TIMEOUT: Duration = Duration::from_secs(120);
/// How long what was begun may take to end when the operator is told to stop.
const STOP_TIMEOUT: Duration = Duration::from_secs(20);

/// Operates whenever it holds the Lease, until `shutdown` is done. An operator that loses the Lease, as in an outage of the
/// API server, stops acting and asks for it again.
///
/// # Errors
/// When there is no configuration for Kubernetes, an address cannot be listened on, or a loop ends by itself.
// Boxed, or the whole operator would be compiled once more in the program.
pub fn run(args: Args, shutdown: BoxFuture<'static, ()>) -> BoxFuture<'static, anyhow::Result<()>> {
    Box::pin(hold_lease_and_operate(args, shutdown))
}

async fn hold_lease_and_operate(
    args: Args,
    shutdown: BoxFuture<'static, ()>,
) -> anyhow::Result<()> {
    let mut registry = prometheus_client::registry::Registry::default();
    let metrics = Metrics::register(&mut registry);
    let mut config = kube::Config::infer()
        .await
        .context("neither inside of Kubernetes nor with a kubeconfig")?;
    // Every look is repeated, and a refusal such as that of an eviction is to be told, not waited out.
    config.default_retry = false;
    let client = ClientBuilder::try_from(config)?
        .with_layer(&CountRequests(metrics.clone()))
        .build();
    let listener = http::listen(args.http_listen).await?;
    let server = tokio::spawn(http::serve(listener, Arc::new(registry)));

    let shutdown = shutdown.shared();
    let lease = Lease::new(
        client.clone(),
        &args.namespace,
        &args.lease_name,
        args.identity(),
    );
    let settings = Settings {
        namespace: args.namespace.clone(),
        cluster_namespaces: args.cluster_namespaces(),
        default_image: args.default_image.clone(),
    };
    let brokers = Arc::new(Tonic::default());
    let outcome = loop {
        tokio::select! {
            () = lease.acquire() => {}
            () = shutdown.clone() => break Ok(()),
        }
        metrics.leader.set(1);
        tracing::info!("holds the lease and operates");
        // Nothing is kept from an earlier term: another operator may have acted since.
        let context = Context::new(
            client.clone(),
            settings.clone(),
            brokers.clone(),
            metrics.clone(),
        );
        let ended = operate_under(&lease, context, shutdown.clone()).await;
        metrics.leader.set(0);
        match ended {
            ControlFlow::Break(outcome) => break outcome,
            ControlFlow::Continue(()) => tracing::warn!(
                lease = args.lease_name,
                "the lease is lost; waits to take it again"
            ),
        }
    };
    server.abort();
    outcome
}

/// Operates until the Lease is lost (continue) or the process has to end (break).
async fn operate_under(
    lease: &Lease,
    context: Arc<Context>,
    shutdown: impl Future<Output = ()>,
) -> ControlFlow<anyhow::Result<()>> {
    let (stop, stopped) = watch::channel(false);
    let mut operating = tokio::spawn(operate(context, stopped));
    let keeping = lease.keep(lease::boot_time);
    tokio::pin!(keeping);
    let ended = tokio::select! {
        () = shutdown => {
            stop.send_replace(true);
            // The lease is kept while what was begun ends.
            tokio::select! {
                _ = tokio::time::timeout(STOP_TIMEOUT, &mut operating) => {}
                () = &mut keeping => {}
            }
            ControlFlow::Break(Ok(()))
        }
        () = &mut keeping => ControlFlow::Continue(()),
        ended = &mut operating => ControlFlow::Break(Err(anyhow::anyhow!("a loop has ended by itself: {ended:?}"))),
    };
    operating.abort();
    if ended.is_break() {
        lease.release().await;
    }
    ended
}

async fn operate(context: Arc<Context>, stopped: watch::Receiver<bool>) {
    let (mut follower, woken_topics) = Follower::new(context.clone());
    let namespaces = context.settings.cluster_namespaces.iter();
    let watches: Vec<_> = namespaces
        .map(|namespace| follower.watch(namespace))
        .collect();
    let following = follower.run(context.directory.changes());
    let clusters = watches
        .into_iter()
        .map(|watch| cluster::run(context.clone(), watch, stopped.clone()));
    let clusters = join_all(clusters);
    let topics = topic::run(context.clone(), woken_topics, stopped.clone());
    let beside = async {
        tokio::select! {
            _ = join(following, finalizers::release_not_operated(&context)) => {}
            () = until(stopped) => {}
        }
    };
    futures::join!(clusters, topics, beside);
}

/// Done when the operator is told to stop.
pub(crate) async fn until(mut stopped: watch::Receiver<bool>) {
    drop(stopped.wait_for(|stopped| *stopped).await);
}
