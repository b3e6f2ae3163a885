//! Closes a Cluster's disruption budget as soon as the quorum fences a broker. A reconciliation
//! would do that too, but only after its requests to the dead broker have timed out.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use futures::channel::mpsc::{UnboundedSender, unbounded};
use futures::stream::BoxStream;
use futures::{FutureExt as _, Stream, StreamExt as _, stream};
use headwater_crds::Cluster;
use headwater_proto::v1::{Broker, BrokerState};
use kube::runtime::reflector::ObjectRef;
use tokio::task::{AbortHandle, JoinSet};

use super::disruption;
use crate::brokers::{BrokerEndpoint, BrokerError};
use crate::context::{ClusterLookup, Context};
use crate::directory::{ClusterKey, Endpoints};

/// Number of brokers to watch in each cluster. A dead broker's stream only falls silent, so another
/// must report it. A quorum survives at most two failures.
const WATCHES_MAX: usize = 3;
/// Interval at which the watches are matched to the directory, and broken ones are reopened.
const REFRESH_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout for closing a budget. The reconciliation that follows tries again.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

type Trigger = UnboundedSender<ObjectRef<Cluster>>;

/// Streams the Clusters of a namespace in which a broker has failed, each after its budget is closed.
/// The watches end when the stream is dropped.
pub(super) fn failures(
    context: Arc<Context>,
    namespace: String,
) -> impl Stream<Item = ObjectRef<Cluster>> + Send + 'static {
    let (trigger, triggered) = unbounded();
    let watches = keep_watches(context, namespace, trigger).into_stream();
    stream::select(triggered, watches.flat_map(|()| stream::empty()))
}

async fn keep_watches(context: Arc<Context>, namespace: String, trigger: Trigger) {
    let mut tasks = JoinSet::new();
    let mut watches: HashMap<(ClusterKey, BrokerEndpoint), AbortHandle> = HashMap::new();
    loop {
        let wanted = brokers_to_watch(&context, &namespace);
        for (_, task) in watches.extract_if(|key, _| !wanted.contains(key)) {
            task.abort();
        }
        while tasks.try_join_next().is_some() {}
        for key in wanted {
            watches.entry(key).or_insert_with_key(|key| {
                tasks.spawn(watch(context.clone(), key.clone(), trigger.clone()))
            });
        }
        tokio::time::sleep(REFRESH_INTERVAL).await;
    }
}

fn brokers_to_watch(context: &Context, namespace: &str) -> HashSet<(ClusterKey, BrokerEndpoint)> {
    let mut wanted = HashSet::new();
    for cluster in context.directory.clusters() {
        if context.settings.scope_of(&cluster.0) == Some(namespace)
            && let Endpoints::Serving(brokers) = context.directory.get(&cluster)
        {
            let first = brokers.into_iter().take(WATCHES_MAX);
            wanted.extend(first.map(|endpoint| (cluster.clone(), endpoint)));
        }
    }
    wanted
}

async fn watch(
    context: Arc<Context>,
    (cluster, endpoint): (ClusterKey, BrokerEndpoint),
    trigger: Trigger,
) {
    let mut fenced = BTreeSet::new();
    loop {
        let updates = context.brokers.watch_brokers(&endpoint);
        follow(&context, &cluster, updates, &mut fenced, &trigger).await;
        tokio::time::sleep(REFRESH_INTERVAL).await;
    }
}

/// Reads one stream to its end. `fenced` holds the brokers whose failure has been handled.
async fn follow(
    context: &Context,
    cluster: &ClusterKey,
    mut updates: BoxStream<'static, Result<Vec<Broker>, BrokerError>>,
    fenced: &mut BTreeSet<i32>,
    trigger: &Trigger,
) {
    // A single broker's budget stays open whatever happens to it.
    let mut has_peers = false;
    while let Some(Ok(brokers)) = updates.next().await {
        has_peers = brokers.len() > 1;
        let before = std::mem::replace(fenced, fenced_ids(&brokers));
        if has_peers && !fenced.is_subset(&before) {
            close_and_trigger(context, cluster, trigger).await;
        }
    }
    // A majority that fails at once is never fenced. Only the end of its streams shows that.
    if has_peers {
        close_and_trigger(context, cluster, trigger).await;
    }
}

fn fenced_ids(brokers: &[Broker]) -> BTreeSet<i32> {
    let fenced = brokers
        .iter()
        .filter(|broker| broker.state() == BrokerState::Fenced);
    fenced.map(|broker| broker.broker_id).collect()
}

async fn close_and_trigger(context: &Context, (namespace, name): &ClusterKey, trigger: &Trigger) {
    let ClusterLookup::Present(cluster) = context.cluster(namespace, name) else {
        return;
    };
    let closing = disruption::close_budget(context, &cluster);
    let closed = tokio::time::timeout(CLOSE_TIMEOUT, closing).await;
    let failure = match closed {
        Ok(result) => result.err().map(|error| error.to_string()),
        Err(timeout) => Some(timeout.to_string()),
    };
    if let Some(error) = failure {
        tracing::warn!(cluster = name, error, "cannot close the disruption budget");
    }
    // Sending fails only if the controller has stopped.
    drop(trigger.unbounded_send(ObjectRef::from_obj(&*cluster)));
}

#[cfg(test)]
mod tests {
    use futures::channel::oneshot;
    use kube::runtime::{reflector, watcher};
    use serde_json::json;

    use super::*;
    use crate::cluster::budget::Budget;
    use crate::cluster::build;
    use crate::fake;

    const BUDGET: &str = "/apis/policy/v1/namespaces/headwater/poddisruptionbudgets/demo";
    const LIVE: BrokerState = BrokerState::Live;
    const FENCED: BrokerState = BrokerState::Fenced;

    /// Returns how often a budget that is always open gets closed, while the stream with these
    /// broker states is open and after its end.
    async fn closings(updates: &[&[BrokerState]]) -> (usize, usize) {
        let cluster = fake::deleted_cluster();
        let open = build::disruption_budget(&cluster, &Budget::AnyOne { max_unavailable: 1 });
        let (context, log) = fake::context(vec![(BUDGET.to_owned(), json!(open))]);
        let (store, mut writer) = reflector::store();
        writer.apply_watcher_event(&watcher::Event::Apply(cluster));
        context.clusters["headwater"].set(store).unwrap();

        let to_brokers = |states: &&[BrokerState]| {
            let brokers = (1..).zip(*states).map(|(broker_id, state)| Broker {
                broker_id,
                state: (*state).into(),
                ..Broker::default()
            });
            Ok(brokers.collect())
        };
        let (report, before_end) = oneshot::channel();
        let log_at_end = log.clone();
        let end = stream::once(async move {
            report.send(log_at_end.writes().len()).unwrap();
            Err(BrokerError::Unreachable("no response to a ping".to_owned()))
        });
        let updates = stream::iter(Vec::from_iter(updates.iter().map(to_brokers))).chain(end);
        let (trigger, triggered) = unbounded();
        let key = ("headwater".to_owned(), "demo".to_owned());
        follow(
            &context,
            &key,
            updates.boxed(),
            &mut BTreeSet::new(),
            &trigger,
        )
        .await;

        drop(trigger);
        let writes = log.writes();
        assert_eq!(triggered.count().await, writes.len());
        for (_, path, body) in &writes {
            let written = Budget::of(&serde_json::from_value(body.clone()).unwrap());
            assert_eq!((path.as_str(), written), (BUDGET, Budget::Closed));
        }
        let before_end = before_end.await.unwrap();
        (before_end, writes.len() - before_end)
    }

    #[tokio::test]
    async fn each_new_fencing_closes_the_budget_without_a_request_to_any_broker() {
        let up = &[LIVE, LIVE, LIVE];
        let down = &[LIVE, FENCED, LIVE];
        assert_eq!(closings(&[up, down, down, up]).await.0, 1);
        assert_eq!(closings(&[down, &[FENCED, LIVE, LIVE], down]).await.0, 3);
    }

    #[tokio::test]
    async fn a_stream_that_breaks_closes_the_budget_but_one_that_never_opened_does_not() {
        assert_eq!(closings(&[&[LIVE, LIVE, LIVE]]).await, (0, 1));
        assert_eq!(closings(&[]).await, (0, 0));
    }

    #[tokio::test]
    async fn the_budget_of_a_single_broker_stays_open() {
        assert_eq!(closings(&[&[LIVE], &[FENCED]]).await, (0, 0));
    }
}
