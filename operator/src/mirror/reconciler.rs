//! Reconciles the Mirrors of one Cluster: removes deleted ones, publishes the sources, and then
//! converges each mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use headwater_crds::{Cluster, Mirror, Readiness, Reason};
use kube::ResourceExt as _;

use super::converge::{Outcome, Target};
use super::promotion::Promotion;
use super::secret::SourcesSecret;
use super::{source, status};
use crate::RECONCILE_TIMEOUT;
use crate::brokers::MirrorService;
use crate::context::{ClusterLookup, Context, cluster_not_ready};
use crate::directory::{ClusterKey, Endpoints};

/// Interval between reconciliations. Polling is needed because brokers do not publish changes of
/// the lag, and Secrets are not watched.
const POLL_INTERVAL: Duration = Duration::from_secs(15);
const RETRY_AFTER: Duration = Duration::from_secs(3);

/// The UID and generation of each Mirror.
type Versions = BTreeSet<(Option<String>, Option<i64>)>;

pub(super) struct Reconciler {
    cluster: ClusterKey,
    service: Arc<dyn MirrorService>,
    versions: Versions,
    /// The time of the next reconciliation. `None` if the Cluster has no Mirrors, and no deleted
    /// one is left to clean up.
    due_at: Option<Instant>,
    /// The promotion of each Mirror, by the Mirror's UID.
    promotions: BTreeMap<Option<String>, Promotion>,
}

impl Reconciler {
    pub(super) fn new(cluster: ClusterKey, service: Arc<dyn MirrorService>) -> Reconciler {
        Reconciler {
            cluster,
            service,
            versions: Versions::new(),
            due_at: Some(Instant::now()),
            promotions: BTreeMap::new(),
        }
    }

    /// Whether a reconciliation is due. Also collects the results of finished promotion attempts.
    pub(super) fn is_due(&mut self, mirrors: &[Arc<Mirror>]) -> bool {
        self.promotions.values_mut().any(Promotion::poll)
            || self.versions != versions(mirrors)
            || self.due_at.is_some_and(|at| at <= Instant::now())
    }

    pub(super) async fn reconcile(&mut self, context: &Context, mirrors: &[Arc<Mirror>]) {
        let started = Instant::now();
        self.versions = versions(mirrors);
        let mut previous = std::mem::take(&mut self.promotions);
        for mirror in mirrors {
            let promotion = previous
                .remove(&mirror.uid())
                .filter(|it| it.is_requested_by(mirror));
            self.promotions.insert(
                mirror.uid(),
                promotion.unwrap_or_else(|| Promotion::new(mirror)),
            );
        }
        // Cancels the promotions of deleted Mirrors.
        drop(previous);
        let result =
            tokio::time::timeout(RECONCILE_TIMEOUT, self.reconcile_once(context, mirrors)).await;
        let result = result.unwrap_or_else(|elapsed| Err(kube::Error::Service(elapsed.into())));
        if !mirrors.is_empty() {
            context
                .metrics
                .record_reconciliation("Mirror", result.is_ok(), started.elapsed());
        }
        let delay = result.unwrap_or_else(|error| {
            tracing::warn!(cluster = self.cluster.1, %error, "cannot reconcile the Mirrors; retrying");
            Some(RETRY_AFTER)
        });
        self.due_at = delay.map(|delay| Instant::now() + delay);
    }

    /// Returns the delay until the next reconciliation, if one is needed.
    async fn reconcile_once(
        &mut self,
        context: &Context,
        mirrors: &[Arc<Mirror>],
    ) -> kube::Result<Option<Duration>> {
        let (namespace, name) = &self.cluster;
        let reference = (namespace.as_str(), name.as_str());
        let lookup = context.cluster(namespace, name);
        let brokers = context.directory.get(&self.cluster);
        let is_managed = !matches!(lookup, ClusterLookup::NamespaceNotManaged);
        let serving = match (&lookup, brokers.endpoint()) {
            (ClusterLookup::CacheNotSynced, _) => return Ok(Some(RETRY_AFTER)),
            (ClusterLookup::Present(_), _) if brokers == Endpoints::Unknown => {
                return Ok(Some(RETRY_AFTER));
            }
            (ClusterLookup::Present(cluster), Some(endpoint)) => Ok((cluster, endpoint)),
            (ClusterLookup::Present(_), None) => {
                Err(cluster_not_ready(reference, "is not serving yet"))
            }
            _ if mirrors.is_empty() => return Ok(None),
            _ => Err(cluster_missing(reference, is_managed)),
        };
        let mut accepted = Vec::new();
        for mirror in mirrors {
            match foreign_namespace(mirror).or(serving.as_ref().err().cloned()) {
                // This operator does not manage the namespace. Another operator may, so do not
                // overwrite an existing status.
                Some(_) if !is_managed && mirror.status.is_some() => {}
                Some(cause) => drop(status::report(context, mirror, Outcome::from(cause)).await?),
                None => accepted.push(&**mirror),
            }
        }
        let Ok((cluster, endpoint)) = serving else {
            return Ok(Some(RETRY_AFTER));
        };
        let target = Target {
            context,
            service: &*self.service,
            endpoint,
        };
        let published = publish_sources(&target, cluster, &accepted).await;
        let mut reconciliations = Vec::new();
        for (uid, promotion) in &mut self.promotions {
            let Some(&mirror) = accepted.iter().find(|it| it.uid() == *uid) else {
                continue;
            };
            let source_problem = match &published {
                Ok(problems) => problems.get(&mirror.name_any()).cloned(),
                Err(problem) => Some(problem.clone()),
            };
            let converged = target.converge(mirror, source_problem, promotion);
            reconciliations
                .push(async move { status::report(context, mirror, converged.await).await });
        }
        let mut delay = (!mirrors.is_empty() || published.is_err()).then_some(POLL_INTERVAL);
        for readiness in join_all(reconciliations).await {
            if matches!(readiness?, Readiness::Reconciling { .. }) {
                delay = Some(RETRY_AFTER);
            }
        }
        Ok(delay)
    }
}

fn versions(mirrors: &[Arc<Mirror>]) -> Versions {
    mirrors
        .iter()
        .map(|it| (it.uid(), it.metadata.generation))
        .collect()
}

/// Writes the files of each Mirror's source to the Secret. If a source's files cannot be rendered,
/// the Secret keeps its previous files. Returns the rendering errors by Mirror name.
async fn publish_sources(
    target: &Target<'_>,
    cluster: &Cluster,
    mirrors: &[&Mirror],
) -> Result<BTreeMap<String, Readiness>, Readiness> {
    let stored = SourcesSecret::read(target.context, cluster).await?;
    let mut secret = stored.clone();
    for name in stored.deleted_mirrors(mirrors) {
        // Delete the mirror before its entry in the Secret, because that entry is the only record
        // that the deletion is pending.
        target.delete(&name).await.map_err(|it| it.readiness())?;
        secret.remove(&name);
    }
    let mut problems = BTreeMap::new();
    for mirror in mirrors {
        match source::render(target.context, mirror).await {
            Ok(files) => secret.insert(mirror, files),
            Err(problem) => drop(problems.insert(mirror.name_any(), problem)),
        }
    }
    if secret != stored {
        secret.write(target.context, cluster).await?;
    }
    Ok(problems)
}

/// Rejects a Mirror outside its Cluster's namespace. A Mirror can direct the brokers to any
/// address, and it writes topics of the Cluster's namespace.
fn foreign_namespace(mirror: &Mirror) -> Option<Readiness> {
    let (namespace, _) = mirror.cluster();
    (mirror.metadata.namespace.as_deref() != Some(namespace)).then(|| Readiness::Stalled {
        reason: Reason::NamespaceNotAllowed,
        message: format!("a Mirror is valid only in the namespace of its Cluster; declare it in namespace {namespace}"),
    })
}

fn cluster_missing((namespace, name): (&str, &str), is_managed: bool) -> Readiness {
    let remedy = "or declare the Mirror in the namespace of its Cluster";
    if is_managed {
        return Readiness::Reconciling {
            reason: Reason::ClusterNotFound,
            message: format!(
                "there is no Cluster {name} in namespace {namespace}; create it, {remedy}"
            ),
        };
    }
    Readiness::Stalled {
        reason: Reason::ClusterNotOperated,
        message: format!(
            "no operator manages Clusters in namespace {namespace}; add it to clusterNamespaces in \
             the chart's values, {remedy}"
        ),
    }
}
