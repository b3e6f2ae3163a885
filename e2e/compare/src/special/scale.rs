//! Three Headwater brokers with many idle partitions or groups.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use headwater_client::types::TopicConfig;
use headwater_client::{Position, ResetTo};
use headwater_e2e::BrokerOptions;
use headwater_wait::Wait;

use super::failover::kill_and_restart;
use crate::bench::Bench;
use crate::clusters::Session;
use crate::java_client::JavaClient;
use crate::metrics::{Metric, Sample};
use crate::process::usage;
use crate::rounds::{Outcome, Rounds};
use crate::scenario::{Scenario, Target, Workload};
use crate::systems::{DurabilityClass, Headwater, System, SystemKind, block_on_with_timeout};

const FEW: &str = "Headwater, 1,000 partitions";
const MANY: &str = "Headwater, 10,000 partitions";
const GROUPS: u64 = 10_000;
const CONCURRENT_REQUESTS: usize = 64;

const SETTLE_MS: u64 = 5_000;
const IDLE_MS: u64 = 10_000;

const fn linear(metric: Metric, label: &'static str) -> Target {
    Target::RatioAtMost {
        label,
        numerator: (MANY, metric),
        denominator: (FEW, metric),
        max: 10.0,
    }
}

pub(crate) const SCALE: Scenario = Scenario {
    id: "S19",
    title: "Many partitions of three replicas",
    description: "Three brokers hold one empty topic. CPU and memory are their sums. Then the quorum's \
         leader is killed as in S18, while 30 evenly spaced partitions are written, and is restarted.",
    work: Workload::Special(partitions),
    classes: &[],
    is_single_run: true,
    columns: &[
        Metric::IdleCpuPercent,
        Metric::ResidentMib,
        Metric::LeaderGapSeconds,
        Metric::RejoinSeconds,
    ],
    plotted_column_count: 4,
    floors: &[],
    targets: &[
        linear(
            Metric::IdleCpuPercent,
            "10,000 partitions to 1,000: idle CPU",
        ),
        linear(Metric::ResidentMib, "10,000 partitions to 1,000: memory"),
        linear(
            Metric::LeaderGapSeconds,
            "10,000 partitions to 1,000: failover",
        ),
        linear(Metric::RejoinSeconds, "10,000 partitions to 1,000: restart"),
    ],
};

pub(crate) const IDLE_GROUPS: Scenario = Scenario {
    id: "S20",
    title: "10,000 idle groups",
    description: "Three brokers hold 10,000 topics of one partition. Each topic then gets a group with a \
         committed offset and no members. CPU and memory are the sums of all brokers.",
    work: Workload::Special(|bench, rounds| {
        rounds.disable_memory_touching();
        rounds.measure("Headwater", || measure_groups(bench));
    }),
    columns: &[
        Metric::IdleCpuPercent,
        Metric::WithoutGroupsCpuPercent,
        Metric::ResidentMib,
    ],
    plotted_column_count: 1,
    targets: &[Target::AtMost {
        label: "10,000 idle groups and topics: CPU of three brokers, % of a core",
        of: ("Headwater", Metric::IdleCpuPercent),
        max: 3.0,
    }],
    ..SCALE
};

fn start(bench: &Bench, kind: SystemKind) -> Headwater {
    Headwater::start_cluster(&BrokerOptions {
        // The default leaves no capacity for the groups topic.
        settings: vec!["limits.partitions_max=20000".to_owned()],
        ..kind.broker_options(bench.tools())
    })
}

fn partitions(bench: &mut Bench, rounds: &mut Rounds) {
    rounds.disable_memory_touching();
    let mut client = JavaClient::for_clusters(bench.tools());
    let subjects = [
        (FEW, SystemKind::Headwater, 1_000),
        (MANY, SystemKind::Headwater, 10_000),
        (
            "Previous release, 1,000 partitions",
            SystemKind::Previous,
            1_000,
        ),
    ];
    for (subject, kind, count) in subjects.into_iter().filter(|it| bench.has(it.1)) {
        rounds.measure(subject, || {
            let mut session = Session {
                cluster: &mut start(bench, kind),
                client: &mut client,
                topic: "many".to_owned(),
                ca_file: None,
            };
            session.create(
                bench.scaled_count(count).try_into()?,
                DurabilityClass::Fsynced,
            )?;
            // Wait until every leader has opened its partitions.
            session.run("probe", "")?;
            let mut sample = measure_idle(bench, &session.cluster.pids(), IDLE_MS)?;
            let outage = kill_and_restart(&mut session, true)?;
            sample.insert(Metric::LeaderGapSeconds, outage.gap_seconds);
            sample.insert(Metric::RejoinSeconds, outage.rejoin_seconds);
            Ok((sample, "count, offsets, CRC of each batch"))
        });
    }
}

fn measure_groups(bench: &Bench) -> Outcome {
    let headwater = start(bench, SystemKind::Headwater);
    let names = || stream::iter(0..bench.scaled_count(GROUPS)).map(|it| Ok(format!("idle-{it}")));
    block_on_with_timeout(async {
        let admin = headwater.broker.client().await.admin();
        let create = async |name: String| {
            admin
                .create_topic(&name, 1, TopicConfig::default(), false)
                .await?;
            Ok(())
        };
        names()
            .try_for_each_concurrent(CONCURRENT_REQUESTS, create)
            .await
    })?;
    let without_groups = measure_idle(bench, &headwater.pids(), IDLE_MS)?[&Metric::IdleCpuPercent];
    block_on_with_timeout(async {
        let admin = headwater.broker.client().await.admin();
        let create = async |name: String| {
            let topics = [(name.clone(), Vec::new())];
            let commit = async || {
                let earliest = ResetTo::Position(Position::Earliest);
                let offsets = admin.reset_offsets(&name, &topics, earliest, false).await?;
                ensure!(offsets.iter().all(|it| it.error.is_none()), "{offsets:?}");
                Ok(())
            };
            Ok(Wait::seconds(60)
                .try_until("the group has an offset", commit)
                .await?)
        };
        names()
            .try_for_each_concurrent(CONCURRENT_REQUESTS, create)
            .await
    })?;
    // A longer period includes more of the groups' periodic work.
    let mut sample = measure_idle(bench, &headwater.pids(), 3 * IDLE_MS)?;
    sample.insert(Metric::WithoutGroupsCpuPercent, without_groups);
    Ok((sample, "every commit is acknowledged"))
}

fn measure_idle(bench: &Bench, pids: &[u32], period_ms: u64) -> Result<Sample> {
    sleep(Duration::from_millis(bench.scaled_count(SETTLE_MS)));
    let (before, started) = (usage(pids)?, Instant::now());
    sleep(Duration::from_millis(bench.scaled_count(period_ms)));
    let after = usage(pids)?;
    let share = (after.cpu_seconds - before.cpu_seconds) / started.elapsed().as_secs_f64();
    Ok(Sample::from([
        (Metric::IdleCpuPercent, 100.0 * share),
        (Metric::ResidentMib, after.resident_mib),
    ]))
}
