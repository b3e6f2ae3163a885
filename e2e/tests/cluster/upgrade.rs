//! Three brokers of a release upgrade one at a time, with data, a consumer group, a tier and load.
//!
//! `HEADWATER_RELEASED` names the directory with that release's programs. `cargo xtask prove upgrade` builds them.

mod classic_member;
mod compacted;
mod forwarded;
mod loss;

use std::path::{Path, PathBuf};
use std::process::Command;

use headwater_e2e::Program;
use headwater_wait::observe;

use crate::admin::fleet::{Fleet, WAIT, topic};
use crate::admin::operation::Operation;
use crate::admin::records::{BUSY_TOPIC, IDLE_TOPICS, Records};

/// The feature level that a cluster reaches automatically once all brokers are upgraded.
const AUTOMATIC_LEVEL: i32 = 9;
const COMPACTION_LEVEL: i32 = 11;
/// Records that the group reads after each step.
const GROUP_RECORDS: usize = 50;
const REPORTS: [&str; 10] = [
    "cluster info",
    "cluster brokers",
    "cluster partitions",
    "cluster health",
    "quorum status",
    "topic describe busy",
    "group describe readers",
    "group lag readers",
    "tier status",
    "tier verify",
];

mod long {
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs the programs of a release in HEADWATER_RELEASED"]
    async fn three_released_brokers_upgrade_one_at_a_time() {
        super::upgrade(super::released_programs_dir()).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs the programs of a release in HEADWATER_RELEASED"]
    async fn no_forwarded_request_fails_during_an_upgrade_or_a_rollback() {
        super::forwarded::upgrade(super::released_programs_dir().join("headwater-broker")).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs the programs of a release in HEADWATER_RELEASED"]
    async fn a_partition_loses_records_during_an_upgrade_and_after_it() {
        super::loss::upgrade(super::released_programs_dir().join("headwater-broker")).await;
    }
}

fn released_programs_dir() -> PathBuf {
    headwater_e2e::required_path(
        "HEADWATER_RELEASED",
        "a directory with the programs of a release, or run `cargo xtask prove upgrade`",
    )
}

async fn upgrade(released_dir: PathBuf) {
    let mut fleet = Fleet::start(true, Some(released_dir.join("headwater-broker"))).await;
    let mut records = Records::create(&fleet).await;
    let clis = [released_dir.join("headwater"), Program::Cli.path()];
    let mut group_offset = 0;
    consume_as_group(&fleet, &clis[0], &mut group_offset);
    wait_for_tiered_segments(&fleet).await;
    let endpoint = fleet.brokers[&1].endpoint();
    let create = "topic create lagging --cleanup-policy compact --min-compaction-lag 1d";
    let released_level = common_feature_level(&fleet).await;
    if released_level < COMPACTION_LEVEL {
        let error = run(&clis[1], &endpoint, create).unwrap_err();
        assert!(error.contains("the broker is too old"), "{error}");
    }

    for id in fleet.brokers.keys().copied().collect::<Vec<_>>() {
        assert_eq!(feature_levels(&fleet).await, [released_level; 3]);
        Operation::Upgrade(id)
            .run_checked(&mut fleet, &mut records)
            .await;
        move_replicas_and_drain(&mut fleet, &mut records, id).await;
        for tool in &clis {
            consume_as_group(&fleet, tool, &mut group_offset);
            assert_reports_succeed(&fleet, tool).await;
        }
    }

    finalize(&fleet, released_level).await;
    for operation in [
        Operation::Join,
        Operation::Decommission(1),
        Operation::Restart(2),
    ] {
        operation.run_checked(&mut fleet, &mut records).await;
    }
    consume_as_group(&fleet, &clis[1], &mut group_offset);
}

/// Moves replicas between old and upgraded brokers in both directions. Only the busy topic is
/// moved, because of a bug in release `cef6a7d`: a leader loses the records of an idle partition
/// whose replica is moved away and back.
async fn move_replicas_and_drain(fleet: &mut Fleet, records: &mut Records, upgraded: i32) {
    let ids: Vec<i32> = fleet.brokers.keys().copied().collect();
    let next = ids[(ids.iter().position(|id| *id == upgraded).unwrap() + 1) % ids.len()];
    let move_to = |partition, broker| Operation::Move {
        topic: BUSY_TOPIC,
        partition,
        to: vec![broker],
        kill: None,
    };
    for operation in [
        Operation::SetReplicationFactor(BUSY_TOPIC, 1),
        move_to(0, upgraded),
        move_to(1, next),
        move_to(0, next),
        move_to(1, upgraded),
        Operation::AwaitDeletion,
        Operation::SetReplicationFactor(BUSY_TOPIC, 3),
        Operation::Drain(next),
        Operation::Append(IDLE_TOPICS[0], 100),
        Operation::Undrain(next),
    ] {
        operation.run_checked(fleet, records).await;
    }
}

/// Waits for the automatic feature level, and then raises it to the newest one.
async fn finalize(fleet: &Fleet, released_level: i32) {
    wait_for_feature_level(fleet, released_level.max(AUTOMATIC_LEVEL)).await;
    let admin = fleet.client().await.admin();
    let upgraded = admin.upgrade_cluster(None, false).await.unwrap();
    let newest = upgraded.target_level;
    assert!(newest > released_level, "{upgraded:?}");
    wait_for_feature_level(fleet, newest).await;
}

async fn wait_for_feature_level(fleet: &Fleet, level: i32) {
    WAIT.until(&format!("feature level {level}"), async || {
        observe(feature_levels(fleet).await, |levels| *levels == [level; 3])
    })
    .await;
}

async fn common_feature_level(fleet: &Fleet) -> i32 {
    let level = feature_levels(fleet).await.into_iter().max().unwrap();
    wait_for_feature_level(fleet, level).await;
    level
}

async fn feature_levels(fleet: &Fleet) -> Vec<i32> {
    let mut levels = Vec::new();
    for broker in fleet.brokers.values() {
        let cluster = broker.client().await.admin().cluster().await.unwrap();
        levels.push(cluster.feature_level);
    }
    levels
}

/// Waits until an idle topic has uploaded segments, so that the upgrade runs with data already in
/// the tier.
async fn wait_for_tiered_segments(fleet: &Fleet) {
    let leader =
        topic(&fleet.wait_until_settled(|_| true).await, IDLE_TOPICS[1]).partitions[0].leader;
    let admin = fleet.brokers[&leader].client().await.admin();
    WAIT.until("an upload", async || {
        match admin.tier_status(&[IDLE_TOPICS[1]]).await {
            Ok(status) if status.partitions.iter().any(|it| it.tiered_segments > 0) => Ok(()),
            status => Err(format!("nothing is uploaded: {status:?}")),
        }
    })
    .await;
}

/// Consumes with the CLI as a group member, and asserts that the group resumes exactly at its
/// committed offset.
fn consume_as_group(fleet: &Fleet, tool: &Path, offset: &mut usize) {
    let endpoint = fleet.brokers.values().next().unwrap().endpoint();
    let line = format!(
        "consume {} -g readers --max {GROUP_RECORDS} -o template={{offset}}",
        IDLE_TOPICS[1]
    );
    let output = run(tool, &endpoint, &line).unwrap();
    let read: Vec<usize> = output.lines().map(|line| line.parse().unwrap()).collect();
    assert_eq!(read, Vec::from_iter(*offset..*offset + GROUP_RECORDS));
    *offset += GROUP_RECORDS;
}

async fn assert_reports_succeed(fleet: &Fleet, tool: &Path) {
    for broker in fleet.brokers.values() {
        for report in REPORTS {
            WAIT.until(report, async || run(tool, &broker.endpoint(), report))
                .await;
        }
    }
}

fn run(tool: &Path, endpoint: &str, line: &str) -> Result<String, String> {
    let home = tempfile::tempdir().unwrap();
    let mut command = Command::new(tool);
    command.env_clear().env("XDG_CONFIG_HOME", home.path());
    let output = command
        .args(["--endpoint", endpoint])
        .args(line.split(' '))
        .output()
        .unwrap();
    let [stdout, stderr] =
        [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    if output.status.success() {
        Ok(stdout.into_owned())
    } else {
        Err(format!("{command:?}: {}\n{stdout}{stderr}", output.status))
    }
}
