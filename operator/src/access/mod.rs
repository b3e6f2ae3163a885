//! The passwords, rules and quotas that resources declare. The brokers store each entry with its
//! owner, so a resource needs no finalizer: the entries of a deleted one are found and removed here.

pub(crate) mod changes;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::join_all;
use futures::{Stream, TryStreamExt as _};
use headwater_crds::{Cluster, Topic, User};
use kube::runtime::reflector::{ObjectRef, Store, store};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Resource, ResourceExt as _};
use serde::de::DeserializeOwned;

use crate::brokers::BrokerError;
use crate::context::{ClusterLookup, Context};
use crate::directory::ClusterKey;

/// Interval at which declarations are repeated. Secrets and token keys are not watched.
pub(crate) const RESYNC_INTERVAL: Duration = Duration::from_secs(60);
/// Ends the owner of a User's password, which is declared apart from its rules.
pub(crate) const PASSWORD_OWNER_SUFFIX: &str = " (password)";
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// Limits the cost of a burst of changes.
const PAUSE_MIN: Duration = Duration::from_millis(250);

/// A resource that declares entries in the Cluster that it refers to.
pub(crate) trait Declarer:
    Resource<DynamicType = ()> + Clone + Send + Sync + 'static
{
    fn cluster_ref(&self) -> (&str, &str);

    /// Returns false if it declares nothing.
    fn has_entries(&self) -> bool;

    fn owner(&self) -> String {
        let namespace = self.namespace().unwrap_or_default();
        format!("{} {namespace}/{}", Self::kind(&()), self.name_any())
    }

    fn may_declare_in(&self, cluster: &Cluster) -> bool {
        let (namespace, name) = (cluster.namespace().unwrap_or_default(), cluster.name_any());
        let own_namespace = self.namespace().unwrap_or_default();
        self.meta().deletion_timestamp.is_none()
            && self.cluster_ref() == (&namespace, &name)
            && cluster.spec.allows_topics_from(&own_namespace, &namespace)
    }
}

impl Declarer for User {
    fn cluster_ref(&self) -> (&str, &str) {
        self.cluster()
    }

    fn has_entries(&self) -> bool {
        true
    }
}

impl Declarer for Topic {
    fn cluster_ref(&self) -> (&str, &str) {
        self.cluster()
    }

    fn has_entries(&self) -> bool {
        !self.spec.allow.is_empty()
    }
}

/// Watches a kind in all namespaces. Sets `cache` after the first list, and notifies
/// `access_changed` of changes.
pub(crate) fn watch<K>(
    context: Arc<Context>,
    cache: fn(&Context) -> &OnceLock<Store<K>>,
) -> (
    Store<K>,
    impl Stream<Item = watcher::Result<K>> + Send + 'static,
)
where
    K: Declarer + DeserializeOwned + std::fmt::Debug,
{
    let (store, writer) = store();
    let all: Api<K> = Api::all(context.client.clone());
    let events = watcher(all, watcher::Config::default()).reflect(writer);
    // An object of a relist reaches the cache only when the list is complete.
    let (mut listed, synced) = (Vec::new(), store.clone());
    let events = events.map_ok(move |event| {
        let (is_relevant, applied) = match event {
            watcher::Event::Init => {
                listed.clear();
                (false, Vec::new())
            }
            watcher::Event::InitApply(object) => {
                listed.push(object);
                (false, Vec::new())
            }
            watcher::Event::InitDone => {
                cache(&context).get_or_init(|| synced.clone());
                (true, std::mem::take(&mut listed))
            }
            watcher::Event::Apply(object) => (object.has_entries(), vec![object]),
            watcher::Event::Delete(_) => (true, Vec::new()),
        };
        if is_relevant {
            context.access_changed.notify_one();
        }
        futures::stream::iter(applied.into_iter().map(Ok))
    });
    (store, events.try_flatten())
}

/// Removes the entries of resources that were deleted, or that their Cluster no longer accepts.
pub(crate) async fn revoke_forever(context: &Context) {
    loop {
        let clusters = context.directory.clusters();
        let results = join_all(clusters.iter().map(|key| revoke(context, key))).await;
        let mut interval = RESYNC_INTERVAL;
        for error in results.into_iter().filter_map(Result::err) {
            tracing::debug!(%error, "cannot remove the entries of deleted resources; retrying");
            interval = RETRY_AFTER;
        }
        tokio::time::sleep(PAUSE_MIN).await;
        drop(tokio::time::timeout(interval, context.access_changed.notified()).await);
    }
}

/// Ignores `spec.paused`, because a revocation must not wait.
async fn revoke(context: &Context, key: &ClusterKey) -> Result<(), BrokerError> {
    let (ClusterLookup::Present(cluster), brokers) =
        (context.cluster(&key.0, &key.1), context.directory.get(key))
    else {
        return Ok(());
    };
    let Some(endpoint) = brokers
        .endpoint()
        .filter(|_| cluster.spec.security.is_some())
    else {
        return Ok(());
    };
    for owner in context.brokers.security(endpoint).await?.owners {
        if is_revoked(context.users.get(), &owner, &cluster)
            || is_revoked(context.topics.get(), &owner, &cluster)
        {
            context
                .brokers
                .declare_security(endpoint, owner.clone(), Vec::new(), Default::default())
                .await?;
            tracing::info!(owner, cluster = key.1, "removed the entries of a resource");
        }
    }
    Ok(())
}

/// Returns false for an owner of another kind, and until the cache has its first list.
fn is_revoked<K: Declarer>(store: Option<&Store<K>>, owner: &str, cluster: &Cluster) -> bool {
    let owner = owner.trim_end_matches(PASSWORD_OWNER_SUFFIX);
    let name = owner.strip_prefix(&format!("{} ", K::kind(&())));
    let Some((store, (namespace, name))) = store.zip(name.and_then(|it| it.split_once('/'))) else {
        return false;
    };
    let object = store.get(&ObjectRef::new(name).within(namespace));
    !object.is_some_and(|it| it.has_entries() && it.may_declare_in(cluster))
}
