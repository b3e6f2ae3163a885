//! Checks that a majority of the voters runs at all times.
//!
//! The drill takes down one broker at a time. So only the operator can take the majority away: by
//! an eviction, a deletion, or a disruption budget that admits a drain.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use headwater_client::Admin;
use headwater_e2e::kubernetes::NAMESPACE;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::fixture::{Fixture, REQUEST_TIMEOUT};

/// Shorter than any restart of a pod.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(400);

type Pods = BTreeSet<String>;
type Samples = Vec<(Instant, Pods)>;

/// Samples the running pods and the voters separately, because a broker may not respond just when
/// the quorum is lost.
pub(super) struct QuorumMonitor {
    running: JoinHandle<Samples>,
    voters: JoinHandle<Samples>,
    stop: watch::Sender<()>,
}

impl QuorumMonitor {
    pub(super) fn start(fixture: &Fixture<'_>) -> QuorumMonitor {
        let (stop, stopped) = watch::channel(());
        let api = fixture.kube.api::<Pod>(NAMESPACE);
        let name = fixture.cluster.name;
        let has_fault = fixture.nodes.fault_check();
        let running = sample_running(api, name, has_fault, stopped.clone());
        QuorumMonitor {
            running: tokio::spawn(running),
            voters: tokio::spawn(sample_voters(fixture.client.admin(), stopped)),
            stop,
        }
    }

    /// Asserts that the quorum had a majority in every sample, and returns their number.
    pub(super) async fn finish(self) -> usize {
        drop(self.stop);
        let running = self.running.await.unwrap();
        let voters = self.voters.await.unwrap();
        assert!(!running.is_empty() && !voters.is_empty());
        let losses = losses(&running, &voters);
        assert!(losses.is_empty(), "the quorum was lost: {losses:#?}");
        running.len()
    }
}

/// Describes each sample without a majority. The voters may change between two of their samples, so
/// a majority of either is enough.
fn losses(running: &Samples, voters: &Samples) -> Vec<String> {
    let describe = |(at, pods): &(Instant, Pods)| {
        let next = voters.partition_point(|(sampled_at, _)| sampled_at < at);
        let nearest = &voters[next.saturating_sub(1)..voters.len().min(next + 1)];
        let has_majority = |voters: &Pods| 2 * voters.intersection(pods).count() > voters.len();
        let is_lost = !nearest.iter().any(|(_, voters)| has_majority(voters));
        is_lost.then(|| {
            let elapsed = *at - running[0].0;
            let voters = &nearest[0].1;
            format!("after {elapsed:.1?} only {pods:?} ran, and the voters were {voters:?}")
        })
    };
    running.iter().filter_map(describe).collect()
}

async fn sample_running(
    api: Api<Pod>,
    cluster: &str,
    has_fault: impl Fn(&str) -> bool,
    mut stopped: watch::Receiver<()>,
) -> Samples {
    let params = ListParams::default().labels(&format!("app.kubernetes.io/instance={cluster}"));
    let is_running = |pod: &&Pod| {
        let node = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref());
        let statuses = pod.status.iter().flat_map(|it| &it.container_statuses);
        let mut states = statuses.flatten().flat_map(|it| &it.state);
        pod.metadata.deletion_timestamp.is_none()
            && node.is_some_and(|node| !has_fault(node))
            && states.any(|state| state.running.is_some())
    };
    let mut samples = Samples::new();
    loop {
        let pods = api.list(&params).await.expect("pods can be listed");
        let names = pods.iter().filter(is_running).map(Pod::name_any);
        samples.push((Instant::now(), names.collect()));
        if timeout(SAMPLE_INTERVAL, stopped.changed()).await.is_ok() {
            return samples;
        }
    }
}

async fn sample_voters(admin: Admin, mut stopped: watch::Receiver<()>) -> Samples {
    let mut samples = Samples::new();
    loop {
        if let Ok(Some(pods)) = timeout(REQUEST_TIMEOUT, voter_pods(&admin)).await {
            samples.push((Instant::now(), pods));
        }
        if timeout(SAMPLE_INTERVAL, stopped.changed()).await.is_ok() {
            return samples;
        }
    }
}

async fn voter_pods(admin: &Admin) -> Option<Pods> {
    let quorum = admin.quorum().await.ok().filter(|it| it.leader >= 0)?;
    let brokers = admin.brokers().await.ok()?;
    let addresses: BTreeMap<_, _> = brokers
        .iter()
        .map(|it| (it.broker_id, &it.address))
        .collect();
    // A broker's address starts with the name of its pod.
    let pod = |id| Some(addresses.get(id)?.split('.').next()?.to_owned());
    quorum.voters.iter().map(pod).collect()
}

#[test]
fn a_sample_without_a_majority_of_the_nearest_voters_is_a_loss() {
    let start = Instant::now();
    let samples = |list: &[(u64, &str)]| -> Samples {
        let sample = |(second, pods): &(u64, &str)| {
            let pods = pods.chars().map(String::from).collect();
            (start + Duration::from_secs(*second), pods)
        };
        list.iter().map(sample).collect()
    };
    let voters = samples(&[(1, "abc"), (3, "abc"), (5, "bcd")]);
    for (second, running, loss_count) in [
        (0, "a", 1),
        (2, "ab", 0),
        (2, "cd", 1),
        (4, "cd", 0),
        (6, "ab", 1),
    ] {
        let found = losses(&samples(&[(second, running)]), &voters);
        assert_eq!(found.len(), loss_count, "{running} at {second}");
    }
}
