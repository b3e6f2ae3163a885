//! The conformance suite of the SDKs: the same faults and checks for each, on three brokers that
//! require TLS and a login.
#![allow(clippy::print_stderr, reason = "tests print diagnostics")]

mod consumers;
mod driver;
mod examples;
mod producers;
mod queues;
mod racks;
mod released;
mod silence;
mod workload;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use headwater_client::{Client, ClientConfig, Credentials};
use headwater_e2e::{AuthenticatedCluster, endpoints};
use headwater_wait::{Wait, observe};

use self::driver::Sdk;
use self::workload::{Workload, read_log};

const USER: &str = "app";
const TIMEOUT: Duration = Duration::from_secs(150);
const WAIT: Wait = Wait::up_to(TIMEOUT).every_ms(250);
/// The number of new records that counts as progress. It exceeds the number of keys that a driver
/// uses, so each partition gets some.
const PROGRESS_RECORDS: usize = 100;

struct Site {
    cluster: AuthenticatedCluster,
    /// The clients' rack. Only the last broker is in this rack. The clients are not given that
    /// broker's address, so they must discover it.
    rack: Option<&'static str>,
    /// Programs to run instead of an SDK's usual `driver`, by the SDK's directory.
    drivers: BTreeMap<&'static str, PathBuf>,
    /// Whether the drivers keep their SDK's request timeout.
    has_default_timeouts: bool,
}

impl Site {
    fn start() -> Site {
        Site::in_racks([None; 3])
    }

    fn in_racks(racks: [Option<&'static str>; 3]) -> Site {
        let settings = racks.map(|rack| Vec::from_iter(rack.map(|it| format!("rack={it}"))));
        Site::on(AuthenticatedCluster::start(settings), racks[2])
    }

    /// Creates the users on `cluster`, and writes the clients' login files as they are in the
    /// Secret of a User resource.
    fn on(cluster: AuthenticatedCluster, rack: Option<&'static str>) -> Site {
        cluster.create_user("checker", "password", "--role admin --all");
        cluster.create_user(USER, "first password", "--role admin --all");
        let site = Site {
            cluster,
            rack,
            drivers: BTreeMap::new(),
            has_default_timeouts: false,
        };
        let context = format!(
            "current: test\ncontexts:\n- name: test\n  endpoint: {}\n  namespace: default\n  \
             ca_file: tls/ca.crt\n  login:\n    user: {USER}\n    password_file: {USER}.password\n",
            site.endpoints()
        );
        site.cluster.write("context.yaml", &context);
        site
    }

    fn endpoints(&self) -> String {
        let count = if self.rack.is_some() { 2 } else { 3 };
        endpoints(&self.cluster.brokers[..count])
    }

    async fn client(&self) -> Client {
        let config = ClientConfig::new(self.endpoints())
            .ca_file(self.cluster.path("tls/ca.crt"))
            .credentials(Credentials::password("checker", "password"));
        Client::connect(config).await.unwrap()
    }

    /// Creates each SDK's topic.
    fn create_topics(&self, flags: &str) {
        for sdk in Sdk::selected() {
            let name = sdk.name();
            self.cluster
                .administer(&format!("topic create {name} {flags}"));
        }
    }

    /// Waits until the cluster can lose another broker.
    async fn wait_until_in_sync(&self) {
        let admin = self.client().await.admin();
        WAIT.until("all replicas are in sync", async || {
            observe(admin.metadata(&[]).await, |metadata| {
                let topics = metadata.iter().flat_map(|it| &it.topics);
                let mut partitions = topics.flat_map(|it| &it.partitions);
                metadata.is_ok() && partitions.all(|it| it.in_sync_replicas.len() == 3)
            })
        })
        .await
        .unwrap();
    }
}

/// Waits until each SDK has stored new records in `partition_count` partitions, and consumed those
/// and all earlier ones.
async fn wait_for_progress(workloads: &[Workload], partition_count: usize, situation: &str) {
    let started = Instant::now();
    let counts: Vec<_> = workloads.iter().map(|it| it.acknowledged().len()).collect();
    let mut targets = Vec::new();
    for (workload, count) in workloads.iter().zip(counts) {
        let has_produced = async || {
            let acknowledged = workload.acknowledged();
            let partitions: BTreeSet<_> = acknowledged[count..]
                .iter()
                .map(|it| it.partition)
                .collect();
            let is_done = acknowledged.len() >= count + PROGRESS_RECORDS
                && partitions.len() == partition_count;
            is_done.then_some(acknowledged)
        };
        let event = format!("{:?} produces {situation}", workload.sdk);
        targets.push(WAIT.until(&event, has_produced).await);
    }
    for (workload, target) in workloads.iter().zip(targets) {
        let has_consumed = async || {
            let consumed = workload.consumed();
            observe(
                target.iter().find(|it| !consumed.contains(it)),
                Option::is_none,
            )
        };
        WAIT.until(
            &format!("{:?} consumes {situation}", workload.sdk),
            has_consumed,
        )
        .await;
    }
    eprintln!("progress {situation}: {:.1?}", started.elapsed());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn no_sdk_loses_duplicates_or_skips_a_record() {
    let mut site = Site::start();
    let mut workloads = Workload::for_each_sdk();
    site.create_topics("--partitions 3");
    site.wait_until_in_sync().await;
    workloads.iter_mut().for_each(|it| it.start(&site));
    wait_for_progress(&workloads, 3, "at the start").await;

    // Kill each broker in turn, because the test does not know which one a client is connected to.
    for broker in 0..3 {
        site.cluster.brokers[broker].kill();
        wait_for_progress(&workloads, 3, "after a kill").await;
        site.cluster.brokers[broker].restart();
        site.wait_until_in_sync().await;
    }
    for broker in 0..3 {
        site.cluster.brokers[broker].pause();
        wait_for_progress(&workloads, 3, "beside a frozen broker").await;
        site.cluster.brokers[broker].resume();
        site.wait_until_in_sync().await;
    }
    let admin = site.client().await.admin();
    for workload in &mut workloads {
        admin.add_partitions(&workload.sdk.name(), 5).await.unwrap();
        workload.kill_member();
    }
    wait_for_progress(&workloads, 5, "with added partitions and a killed member").await;

    site.cluster
        .administer(&format!("user delete {USER} --yes"));
    for workload in &mut workloads {
        let errors = workload.wait_for_failures();
        // A call that was in flight may fail because its session has ended, or may get no response
        // at all.
        let reasons = ["LOGIN_FAILED", "SESSION_ENDED", "OUTCOME_UNKNOWN"];
        let is_about_login = |it: &String| reasons.iter().any(|reason| it.ends_with(reason));
        assert!(
            errors.len() >= 2 && errors.iter().all(is_about_login),
            "{:?}: {errors:?}",
            workload.sdk
        );
    }
    site.cluster
        .create_user(USER, "second password", "--role admin --all");
    workloads.iter_mut().for_each(|it| it.start(&site));
    wait_for_progress(&workloads, 5, "with a new login").await;

    finish(&site, &mut workloads, 5).await;
}

/// Stops the workloads, and compares what they report with their topics and groups.
async fn finish(site: &Site, workloads: &mut [Workload], partition_count: usize) {
    let client = site.client().await;
    workloads.iter_mut().for_each(Workload::stop_producer);
    for workload in workloads {
        let log = read_log(&client, workload.sdk).await;
        let has_consumed_all = async || workload.consumed().len() >= log.len();
        WAIT.until(
            &format!("{:?} consumes all records", workload.sdk),
            has_consumed_all,
        )
        .await;
        workload.stop_members();
        workload.check(&log);
        let group = client
            .admin()
            .get_group(&workload.sdk.name())
            .await
            .unwrap();
        let lags: Vec<_> = group.partitions.iter().map(|it| it.lag).collect();
        assert_eq!(
            lags,
            vec![Some(0); partition_count],
            "{:?} has not committed on closing",
            workload.sdk
        );
        workload.check_other_calls(site, &log);
    }
}
