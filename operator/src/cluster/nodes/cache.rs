//! One watch of all Nodes. It keeps a [`NodeInfo`] for each, and triggers the Clusters that a change
//! can affect.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::{Stream, StreamExt as _, TryStreamExt as _, stream};
use headwater_crds::{Cluster, is_ready};
use k8s_openapi::api::core::v1::Node;
use kube::api::Api;
use kube::runtime::reflector::{ObjectRef, Store};
use kube::runtime::watcher::{self, Event};
use tokio::sync::broadcast::{self, error::RecvError};

use super::{NodeInfo, Nodes, PAGE_SIZE};
use crate::context::Context;

/// Delay before a failed watch starts again with a list of all Nodes.
const RETRY_AFTER: Duration = Duration::from_secs(15);
/// A receiver that falls further behind than this reconciles all of its Clusters.
const CHANGES_MAX: usize = 256;

pub(crate) struct NodeCache {
    state: Mutex<State>,
    /// The names of the Nodes that were added, changed or deleted.
    changes: broadcast::Sender<String>,
}

#[derive(Default)]
struct State {
    nodes: Arc<Nodes>,
    /// The list in progress, which replaces `nodes` when it is complete.
    listed: Nodes,
    /// False from a failure of the watch to the end of the next list.
    is_current: bool,
}

impl Default for NodeCache {
    fn default() -> NodeCache {
        NodeCache {
            state: Mutex::default(),
            changes: broadcast::Sender::new(CHANGES_MAX),
        }
    }
}

impl NodeCache {
    /// Returns `None` unless the watch is working.
    pub(super) fn snapshot(&self) -> Option<Arc<Nodes>> {
        let state = self.state();
        state.is_current.then(|| state.nodes.clone())
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn apply(&self, event: Event<Node>) {
        let changed = self.state().apply(event);
        for name in changed {
            // Sending fails only while no controller is running.
            drop(self.changes.send(name));
        }
    }
}

impl State {
    /// Returns the names of the Nodes whose [`NodeInfo`] the event has changed.
    fn apply(&mut self, event: Event<Node>) -> Vec<String> {
        match event {
            Event::Init => {
                self.is_current = false;
                self.listed.clear();
                Vec::new()
            }
            Event::InitApply(node) => {
                let node = NodeInfo::from(node);
                self.listed.insert(node.name.clone(), Arc::new(node));
                Vec::new()
            }
            Event::InitDone => {
                let new = Arc::new(std::mem::take(&mut self.listed));
                let old = std::mem::replace(&mut self.nodes, new.clone());
                self.is_current = true;
                let deleted = old.keys().filter(|name| !new.contains_key(*name));
                let changed = new.keys().filter(|name| old.get(*name) != new.get(*name));
                deleted.chain(changed).cloned().collect()
            }
            Event::Apply(node) => {
                let node = Arc::new(NodeInfo::from(node));
                if self.nodes.get(&node.name) == Some(&node) {
                    return Vec::new();
                }
                let name = node.name.clone();
                Arc::make_mut(&mut self.nodes).insert(name.clone(), node);
                vec![name]
            }
            Event::Delete(node) => {
                let name = node.metadata.name.unwrap_or_default();
                Arc::make_mut(&mut self.nodes).remove(&name);
                vec![name]
            }
        }
    }
}

/// Keeps the cache current. A watcher can resume after an error, but gives no sign when it has
/// caught up, so each error starts a new one.
pub(crate) async fn watch_forever(context: &Context) {
    loop {
        let config = watcher::Config::default().page_size(PAGE_SIZE);
        let events = watcher::watcher(Api::<Node>::all(context.client.clone()), config);
        let watch = events.try_for_each(|event| {
            context.nodes.apply(event);
            std::future::ready(Ok(()))
        });
        if let Err(error) = watch.await {
            tracing::warn!(%error, "cannot watch Nodes; each reconciliation lists them instead");
        }
        context.nodes.state().is_current = false;
        tokio::time::sleep(RETRY_AFTER).await;
    }
}

/// Returns the Clusters of `store` to reconcile as Nodes change.
pub(in crate::cluster) fn affected_clusters(
    cache: &NodeCache,
    store: Store<Cluster>,
) -> impl Stream<Item = ObjectRef<Cluster>> + Send + use<> {
    let changes = stream::unfold(cache.changes.subscribe(), |mut changes| async move {
        match changes.recv().await {
            Ok(name) => Some((Some(name), changes)),
            Err(RecvError::Lagged(_)) => Some((None, changes.resubscribe())),
            Err(RecvError::Closed) => None,
        }
    });
    changes.flat_map(move |node| {
        let mut clusters = store.state();
        clusters.retain(|cluster| node.as_ref().is_none_or(|node| is_affected(cluster, node)));
        stream::iter(clusters).map(|cluster| ObjectRef::from_obj(&*cluster))
    })
}

/// A Cluster that is not ready may be waiting for any node. A ready one depends only on its own.
fn is_affected(cluster: &Cluster, node: &str) -> bool {
    cluster.status.as_ref().is_none_or(|status| {
        let mut brokers = status.brokers.iter();
        !is_ready(&status.conditions, cluster.metadata.generation)
            || brokers.any(|broker| broker.node.as_deref() == Some(node))
    })
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use kube::runtime::reflector;
    use serde_json::json;

    use super::*;
    use crate::fake;

    fn node(name: &str, ready: &str, heartbeat: u8) -> Node {
        let time = format!("2026-01-01T00:00:0{heartbeat}Z");
        let ready = json!({"type": "Ready", "status": ready, "lastHeartbeatTime": time});
        let node = json!({
            "metadata": {"name": name, "resourceVersion": heartbeat.to_string()},
            "status": {"conditions": [ready]},
        });
        serde_json::from_value(node).unwrap()
    }

    fn list(state: &mut State, nodes: Vec<Node>) -> Vec<String> {
        state.apply(Event::Init);
        for node in nodes {
            state.apply(Event::InitApply(node));
        }
        assert!(!state.is_current);
        state.apply(Event::InitDone)
    }

    #[test]
    fn a_new_list_reports_only_what_changed_since_the_last() {
        let mut state = State::default();
        list(
            &mut state,
            ["a", "b", "c"].map(|it| node(it, "True", 0)).into(),
        );
        let now = vec![
            node("a", "True", 1),
            node("c", "False", 1),
            node("d", "True", 1),
        ];
        assert_eq!(list(&mut state, now), ["b", "c", "d"]);
        assert!(state.is_current);
    }

    #[tokio::test]
    async fn a_change_triggers_the_clusters_on_its_node_and_those_that_are_not_ready() {
        let (store, mut writer) = reflector::store();
        for (name, ready, node) in [("on-a", "True", "a"), ("waiting", "False", "b")] {
            let mut cluster = fake::deleted_cluster();
            cluster.metadata.name = Some(name.to_owned());
            let status = json!({
                "brokers": [{"pod": "p", "node": node}],
                "conditions": [{
                    "type": "Ready", "status": ready, "reason": "", "message": "",
                    "lastTransitionTime": "2026-01-01T00:00:00Z",
                }],
            });
            cluster.status = serde_json::from_value(status).unwrap();
            writer.apply_watcher_event(&Event::Apply(cluster));
        }
        let cache = NodeCache::default();
        let mut triggered = affected_clusters(&cache, store).boxed();
        let mut after = |events: Vec<Event<Node>>| {
            events.into_iter().for_each(|event| cache.apply(event));
            let ready = std::iter::from_fn(|| triggered.next().now_or_never()?);
            let mut names: Vec<String> = ready.map(|cluster| cluster.name).collect();
            names.sort();
            names.join(" ")
        };
        assert_eq!(
            after(vec![Event::Apply(node("a", "True", 0))]),
            "on-a waiting"
        );
        assert_eq!(after(vec![Event::Apply(node("a", "True", 1))]), "");
        assert_eq!(after(vec![Event::Apply(node("c", "True", 1))]), "waiting");
        assert_eq!(
            after(vec![Event::Delete(node("a", "True", 2))]),
            "on-a waiting"
        );
        let flood = (0..=CHANGES_MAX).map(|it| Event::Apply(node(&it.to_string(), "True", 0)));
        assert_eq!(after(flood.collect()), "on-a waiting");
    }
}
